package syntax

// block reads statements whose variables end with them.
func (p *parser) block(variables ...*Local) []Stmt {
	n := len(p.scope.locals)
	p.declare(variables...)
	body := p.statements()
	p.forget(n)
	return body
}

func (p *parser) atBlockEnd() bool {
	switch p.token {
	case tElse, tElseif, tEnd, tUntil, tEOF:
		return true
	}
	return false
}

func (p *parser) statements() (all []Stmt) {
	p.descend()
	for last := false; !last && !p.atBlockEnd(); {
		last = p.token == tReturn || p.token == tBreak
		all = append(all, p.statement())
		p.accept(tSemicolon)
	}
	p.depth--
	return all
}

func (p *parser) statement() Stmt {
	line := p.line
	switch {
	case p.token == tIf:
		return p.ifStatement(line)
	case p.accept(tWhile):
		s := &While{Condition: p.expression()}
		p.expect(tDo)
		s.Body = p.loopBody(tWhile, line)
		return s
	case p.accept(tDo):
		s := &Do{p.block()}
		p.expectClosing(tEnd, tDo, line)
		return s
	case p.accept(tFor):
		return p.forStatement(line)
	case p.accept(tRepeat):
		return p.repeatStatement(line)
	case p.accept(tFunction):
		return p.functionStatement(line)
	case p.accept(tLocal):
		return p.localStatement()
	case p.accept(tReturn):
		if p.atBlockEnd() || p.token == tSemicolon {
			return &Return{}
		}
		return &Return{p.expressions()}
	case p.accept(tBreak):
		if p.scope.loops == 0 {
			p.fail("no loop to break")
		}
		return Break{}
	}
	return p.callOrAssignment()
}

func (p *parser) ifStatement(line int) Stmt {
	s := new(If)
	for len(s.Clauses) == 0 || p.token == tElseif {
		p.next()
		condition := p.expression()
		p.expect(tThen)
		s.Clauses = append(s.Clauses, Clause{condition, p.block()})
	}
	if p.accept(tElse) {
		s.Else = p.block()
	}
	p.expectClosing(tEnd, tIf, line)
	return s
}

// loopBody reads what follows the "do" of a loop.
func (p *parser) loopBody(opening Token, line int, variables ...*Local) []Stmt {
	p.scope.loops++
	body := p.block(variables...)
	p.scope.loops--
	p.expectClosing(tEnd, opening, line)
	return body
}

func (p *parser) repeatStatement(line int) Stmt {
	n := len(p.scope.locals)
	p.scope.loops++
	s := &Repeat{Body: p.statements()}
	p.scope.loops--
	p.expectClosing(tUntil, tRepeat, line)
	s.Condition = p.expression()
	p.forget(n)
	return s
}

func (p *parser) forStatement(line int) Stmt {
	names := p.newLocals()
	if len(names) == 1 && p.accept(tAssign) {
		s := &NumericFor{Name: names[0], Start: p.expression(), Step: Number(1)}
		p.expect(tComma)
		s.Limit = p.expression()
		if p.accept(tComma) {
			s.Step = p.expression()
		}
		s.Line = p.line
		p.expect(tDo)
		s.Body = p.loopBody(tFor, line, s.Name)
		return s
	}
	if len(names) == 1 && p.token != tIn {
		p.fail("'=' or 'in' expected")
	}
	p.expect(tIn)
	s := &GenericFor{Names: names, Line: p.line}
	s.Values = p.expressions()
	p.expect(tDo)
	s.Body = p.loopBody(tFor, line, names...)
	return s
}

// newLocals reads the names of variables that are not visible yet.
func (p *parser) newLocals() (all []*Local) {
	for len(all) == 0 || p.accept(tComma) {
		all = append(all, &Local{Name: p.name()})
	}
	return all
}

func (p *parser) functionStatement(line int) Stmt {
	target, method := p.variable(), false
	for !method && (p.token == tDot || p.token == tColon) {
		method = p.token == tColon
		p.next()
		target = &Index{target, String(p.name()), line}
	}
	return &Assign{[]Expr{target}, []Expr{p.function(line, method)}, line}
}

func (p *parser) localStatement() Stmt {
	if p.accept(tFunction) {
		v := &Local{Name: p.name()}
		p.declare(v)
		return &Declare{[]*Local{v}, []Expr{p.function(p.line, false)}, true}
	}
	s := &Declare{Names: p.newLocals()}
	if p.accept(tAssign) {
		s.Values = p.expressions()
	}
	p.declare(s.Names...)
	return s
}

func (p *parser) callOrAssignment() Stmt {
	s := new(Assign)
	for len(s.Targets) == 0 || p.accept(tComma) {
		e, assignable := p.suffixed()
		if call, ok := e.(*Call); ok && len(s.Targets) == 0 {
			return call
		}
		if !assignable {
			p.fail("syntax error")
		}
		s.Targets = append(s.Targets, e)
	}
	p.expect(tAssign)
	s.Values = p.expressions()
	s.Line = p.lastLine
	return s
}
