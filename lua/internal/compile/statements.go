package compile

import (
	"slices"

	"github.com/rldb/rldb/lua/internal/syntax"
	"github.com/rldb/rldb/lua/internal/vm"
)

// mark is the start of a scope.
type mark struct{ locals, free int }

// loop is a loop that is being compiled.
type loop struct {
	outer *loop
	scope mark
	end   label
}

func (c *compiler) mark() mark { return mark{len(c.locals), c.free} }

// captured returns the first variable of a scope that a closure uses, or nil.
func (c *compiler) captured(scope mark) *syntax.Local {
	for _, v := range c.locals[scope.locals:] {
		if v.Captured {
			return v
		}
	}
	return nil
}

// closeUpvalues gives closures their own copies of a scope's variables, because the code leaves the scope.
func (c *compiler) closeUpvalues(scope mark) {
	if v := c.captured(scope); v != nil {
		c.emit(vm.OpClose, int(v.Register), 0, 0, 0)
	}
}

func (c *compiler) endScope(scope mark) {
	c.closeUpvalues(scope)
	c.locals, c.free = c.locals[:scope.locals], scope.free
}

// block compiles statements in a new scope, which begins with some variables.
func (c *compiler) block(body []syntax.Stmt, variables ...*syntax.Local) {
	scope := c.mark()
	c.bind(variables, c.reserve(len(variables)))
	c.statements(body)
	c.endScope(scope)
}

func (c *compiler) statements(body []syntax.Stmt) {
	for _, s := range body {
		if d, ok := s.(*syntax.Declare); ok {
			c.declare(d)
			continue
		}
		free := c.free
		c.statement(s)
		c.free = free
	}
}

func (c *compiler) declare(s *syntax.Declare) {
	if s.Recursive {
		c.bind(s.Names, c.free)
		c.push(s.Values[0])
		return
	}
	c.bind(s.Names, c.pushExactly(s.Values, len(s.Names)))
}

func (c *compiler) statement(s syntax.Stmt) {
	switch s := s.(type) {
	case *syntax.Call:
		c.pushValues(s, 0)
	case *syntax.Assign:
		c.assign(s)
	case *syntax.Do:
		c.block(s.Body)
	case *syntax.If:
		c.ifStatement(s)
	case *syntax.Return:
		c.returnStatement(s.Values)
	case syntax.Break:
		c.closeUpvalues(c.loop.scope)
		c.jump(&c.loop.end, vm.OpJump, 0, 0, false)
	default:
		c.loopStatement(s)
	}
}

func (c *compiler) ifStatement(s *syntax.If) {
	var end label
	for i, clause := range s.Clauses {
		var next label
		c.branch(clause.Condition, false, &next)
		c.block(clause.Body)
		if i < len(s.Clauses)-1 || len(s.Else) > 0 {
			c.jump(&end, vm.OpJump, 0, 0, false)
		}
		c.place(next)
	}
	c.block(s.Else)
	c.place(end)
}

func (c *compiler) returnStatement(values []syntax.Expr) {
	first := c.free
	if len(values) == 1 {
		switch e := values[0].(type) {
		case *syntax.Call:
			c.call(vm.OpTailCall, e, c.operand(e.X), first, vm.All)
			c.emit(vm.OpReturn, first, vm.All, 0, 0)
			return
		case *syntax.Local:
			c.emit(vm.OpReturn, int(e.Register), 1, 0, 0)
			return
		}
	}
	c.emit(vm.OpReturn, first, c.pushAll(values), 0, 0)
}

func (c *compiler) loopStatement(s syntax.Stmt) {
	l := &loop{outer: c.loop, scope: c.mark()}
	c.loop = l
	start := len(c.p.Code)
	switch s := s.(type) {
	case *syntax.While:
		c.branch(s.Condition, false, &l.end)
		c.block(s.Body)
		c.jumpBack(vm.OpLoop, 0, start)
	case *syntax.Repeat:
		var done label
		c.statements(s.Body)
		c.branch(s.Condition, true, &done)
		c.closeUpvalues(l.scope)
		c.jumpBack(vm.OpLoop, 0, start)
		c.place(done)
		c.endScope(l.scope)
	case *syntax.NumericFor:
		c.numericFor(s)
	case *syntax.GenericFor:
		c.genericFor(s)
	}
	c.place(l.end)
	c.loop = l.outer
}

func (c *compiler) numericFor(s *syntax.NumericFor) {
	var test label
	base := c.push(s.Start)
	c.push(s.Limit)
	c.push(s.Step)
	c.line = s.Line
	c.jump(&test, vm.OpForStart, base, 0, false)
	body := len(c.p.Code)
	c.block(s.Body, s.Name)
	c.place(test)
	c.jumpBack(vm.OpForLoop, base, body)
}

func (c *compiler) genericFor(s *syntax.GenericFor) {
	var test label
	base := c.pushExactly(s.Values, 3)
	c.emit(vm.OpNil, c.reserve(1), 1, 0, 0)
	c.jump(&test, vm.OpJump, 0, 0, false)
	body := len(c.p.Code)
	c.block(s.Body, s.Names...)
	c.place(test)
	c.reserve(3) // for the call of the iterator
	c.line = s.Line
	c.emit(vm.OpIterate, base, 0, len(s.Names), 0)
	c.jumpBack(vm.OpIterateLoop, base, body)
}

// target is the left side of an assignment. table and key are set if it is a field.
type target struct {
	e     syntax.Expr
	table int
	key   key
}

// assign evaluates the tables and keys, then the values, and assigns them from the last one to the first.
func (c *compiler) assign(s *syntax.Assign) {
	if len(s.Targets) > maxRegisters {
		c.reserve(len(s.Targets)) // fails
	}
	targets := make([]target, len(s.Targets))
	for i, e := range s.Targets {
		targets[i].e = e
		switch e := e.(type) {
		case *syntax.Index:
			targets[i].table = c.operand(e.X)
			targets[i].key = c.key(e.Key)
		case *syntax.Local:
			c.preserve(targets[:i], int(e.Register))
		}
	}
	first, values := c.free, s.Values
	if last := len(targets) - 1; len(values) == len(targets) { // the last value needs no register of its own
		for _, e := range values[:last] {
			c.push(e)
		}
		if v, ok := targets[last].e.(*syntax.Local); ok {
			c.evaluate(values[last], int(v.Register))
		} else {
			c.store(targets[last], c.operand(values[last]), s.Line)
		}
		targets = targets[:last]
	} else {
		c.pushExactly(values, len(targets))
	}
	for i, t := range slices.Backward(targets) {
		c.store(t, first+i, s.Line)
	}
}

// preserve makes fields use a copy of a variable, because the variable is assigned before them.
func (c *compiler) preserve(targets []target, variable int) {
	used := false
	for i := range targets {
		t := &targets[i]
		if _, ok := t.e.(*syntax.Index); !ok {
			continue
		}
		if t.table == variable {
			t.table, used = c.free, true
		}
		if t.key == (key{false, variable}) {
			t.key.index, used = c.free, true
		}
	}
	if used {
		c.move(c.reserve(1), variable)
	}
}

func (c *compiler) store(t target, value, line int) {
	c.line = line
	switch e := t.e.(type) {
	case *syntax.Local:
		c.move(int(e.Register), value)
	case *syntax.Upvalue:
		c.emit(vm.OpSetUpvalue, value, e.Index, 0, 0)
	case *syntax.Global:
		c.emit(vm.OpSetGlobal, value, 0, 0, c.text(e.Name))
	case *syntax.Index:
		c.describe(t.table, e.X)
		c.setField(t.table, t.key, value)
	}
}
