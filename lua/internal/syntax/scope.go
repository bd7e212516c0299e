package syntax

import "fmt"

// scope has the variables of a function that is being read.
type scope struct {
	outer    *scope
	function *Function
	line     int // where it begins; 0 for the script
	locals   []*Local
	upvalues map[*Local]*Upvalue
	loops    int // around the current statement
}

func (p *parser) exceeded(s *scope, limit int, what string) {
	where := "main function"
	if s.line > 0 {
		where = fmt.Sprintf("function at line %d", s.line)
	}
	panic(&Error{p.line, fmt.Sprintf("%s has more than %d %s", where, limit, what)})
}

// declare makes variables visible.
func (p *parser) declare(all ...*Local) {
	s := p.scope
	for _, v := range all {
		if len(s.locals) == maxLocals {
			p.exceeded(s, maxLocals, "local variables")
		}
		v.owner, v.shadowed = s, p.visible[v.Name]
		p.visible[v.Name] = v
		s.locals = append(s.locals, v)
	}
}

// forget hides all but the first n variables of the function.
func (p *parser) forget(n int) {
	s := p.scope
	for i := len(s.locals) - 1; i >= n; i-- {
		p.visible[s.locals[i].Name] = s.locals[i].shadowed
	}
	s.locals = s.locals[:n]
}

// variable reads a name, and returns what it stands for.
func (p *parser) variable() Expr {
	name := p.name()
	v := p.visible[name]
	if v == nil {
		return &Global{name, p.lastLine}
	}
	v.used = true
	return p.reach(p.scope, v)
}

// reach returns a variable as a function sees it. All functions between it and the owner get an upvalue.
func (p *parser) reach(s *scope, v *Local) Expr {
	if v.owner == s {
		return v
	}
	if u := s.upvalues[v]; u != nil {
		return u
	}
	f := s.function
	if len(f.Upvalues) == maxUpvalues {
		p.exceeded(s, maxUpvalues, "upvalues")
	}
	if s.upvalues == nil {
		s.upvalues = map[*Local]*Upvalue{}
	}
	u := &Upvalue{v.Name, len(f.Upvalues)}
	s.upvalues[v], v.Captured = u, true
	f.Upvalues = append(f.Upvalues, p.reach(s.outer, v))
	return u
}

// function reads the parameters and the body of a function that begins in a line.
func (p *parser) function(line int, method bool) *Function {
	p.functions++
	if p.functions > maxFunctions {
		panic(&Error{p.line, fmt.Sprintf("chunk has too many functions (the limit is %d)", maxFunctions)})
	}
	f := new(Function)
	p.scope = &scope{outer: p.scope, function: f, line: line}
	if method {
		f.Params = append(f.Params, &Local{Name: "self"})
	}
	p.parameters(f)
	p.declare(f.Params...)
	arg := &Local{Name: "arg"}
	if f.IsVararg {
		p.declare(arg)
	}
	f.Body = p.block()
	if arg.used {
		f.Arg = arg
	}
	f.EndLine = p.line
	p.expectClosing(tEnd, tFunction, line)
	p.forget(0)
	p.scope = p.scope.outer
	return f
}

func (p *parser) parameters(f *Function) {
	p.expect(tOpenParen)
	for more := p.token != tCloseParen; more; more = !f.IsVararg && p.accept(tComma) {
		switch {
		case p.token == tName:
			f.Params = append(f.Params, &Local{Name: p.name()})
		case p.accept(tDots):
			f.IsVararg = true
		default:
			p.fail("<name> or '...' expected")
		}
	}
	p.expect(tCloseParen)
}
