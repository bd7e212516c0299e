package compile

import (
	"github.com/rldb/rldb/lua/internal/syntax"
	"github.com/rldb/rldb/lua/internal/vm"
)

// push evaluates an expression into a new register.
func (c *compiler) push(e syntax.Expr) int {
	r := c.free
	c.evaluate(e, r)
	return c.reserve(1)
}

// operand returns a register with the value of an expression: that of a local variable, or a new one.
func (c *compiler) operand(e syntax.Expr) int {
	if v, ok := e.(*syntax.Local); ok {
		return int(v.Register)
	}
	return c.push(e)
}

// evaluate puts the value of an expression into a register: the first free one, or that of a variable. The expression
// may use the variable, so only the last instruction writes to it. The number of registers in use stays the same.
func (c *compiler) evaluate(e syntax.Expr, to int) {
	free := c.free
	c.reserve(1)
	c.free = free
	switch e := e.(type) {
	case syntax.Nil:
		c.emit(vm.OpNil, to, 1, 0, 0)
	case syntax.Bool:
		c.emit(vm.OpBool, to, bit(bool(e)), 0, 0)
	case syntax.Number, syntax.String:
		k, _ := c.constant(e)
		c.emit(vm.OpConstant, to, 0, 0, k)
	case syntax.Vararg:
		c.emit(vm.OpVararg, to, 1, 0, 0)
	case *syntax.Local:
		c.move(to, int(e.Register))
	case *syntax.Upvalue:
		c.emit(vm.OpGetUpvalue, to, e.Index, 0, 0)
	case *syntax.Global:
		c.line = e.Line
		c.emit(vm.OpGetGlobal, to, 0, 0, c.text(e.Name))
	case *syntax.Function:
		c.emit(vm.OpClosure, to, 0, 0, len(c.p.Protos))
		c.p.Protos = append(c.p.Protos, function(e, c.p.Source, c.line))
	case *syntax.Table:
		c.move(to, c.table(e))
	case *syntax.Single:
		c.evaluate(e.X, to)
	case *syntax.Unary:
		c.unary(e, to)
	case *syntax.Series:
		if e.Op == syntax.Concat {
			c.concat(e, to)
		} else {
			c.move(to, c.logical(e))
		}
	default:
		c.operations(e, to)
	}
	c.free = free
}

func (c *compiler) move(to, from int) {
	if to != from {
		c.emit(vm.OpMove, to, from, 0, 0)
	}
}

// firstOperand returns the operand that an operation evaluates first, or nil.
func firstOperand(e syntax.Expr) syntax.Expr {
	switch e := e.(type) {
	case *syntax.Binary:
		return e.X
	case *syntax.Index:
		return e.X
	case *syntax.Call:
		return e.X
	}
	return nil
}

// operations evaluates a chain such as a.b(c).d + e, from the innermost operation on. It uses a loop, because the
// length of a chain has no limit.
func (c *compiler) operations(e syntax.Expr, to int) {
	temporary, outer := c.free, len(c.chain)
	for ; firstOperand(e) != nil; e = firstOperand(e) {
		c.chain = append(c.chain, e)
	}
	from := c.operand(e)
	for len(c.chain) > outer {
		e = c.chain[len(c.chain)-1]
		c.chain = c.chain[:len(c.chain)-1]
		result := temporary
		if len(c.chain) == outer {
			result = to
		}
		switch e := e.(type) {
		case *syntax.Binary:
			c.binary(e, from, result)
		case *syntax.Index:
			c.index(e, from, result)
		case *syntax.Call:
			c.call(vm.OpCall, e, from, temporary, 1)
			c.move(result, temporary)
		}
		c.free = temporary
		from = c.reserve(1)
	}
}

func (c *compiler) unary(e *syntax.Unary, to int) {
	x := c.operand(e.X)
	c.line = e.Line
	switch e.Op {
	case syntax.Not:
		c.emit(vm.OpNot, to, x, 0, 0)
	case syntax.Minus:
		c.describe(x, e.X)
		c.emit(vm.OpNegate, to, x, x, 0)
	default:
		c.describe(x, e.X)
		c.emit(vm.OpLength, to, x, 0, 0)
	}
}

// binary applies an operator to the first operand, which is in register x.
func (c *compiler) binary(e *syntax.Binary, x, to int) {
	if e.Op.IsComparison() {
		var holds label
		c.compare(e, x, true, &holds)
		c.emit(vm.OpBool, to, 0, 0, 1)
		c.place(holds)
		c.emit(vm.OpBool, to, 1, 0, 0)
		return
	}
	op := vm.Op(e.Op - syntax.Plus) // both packages list the operations in the same order
	if n, ok := e.Y.(syntax.Number); ok {
		k, _ := c.constant(n)
		c.line = e.Line
		c.describe(x, e.X)
		c.emit(vm.OpAddK+op, to, x, 0, k)
		return
	}
	y := c.operand(e.Y)
	c.line = e.Line
	c.describe(x, e.X)
	c.describe(y, e.Y)
	c.emit(vm.OpAdd+op, to, x, y, 0)
}

// index reads a field of the table in register t.
func (c *compiler) index(e *syntax.Index, t, to int) {
	key := c.key(e.Key)
	c.line = e.Line
	c.describe(t, e.X)
	if key.constant {
		c.emit(vm.OpGetField, to, t, 0, key.index)
	} else {
		c.emit(vm.OpGetIndex, to, t, key.index, 0)
	}
}

// key is the key of a field: a string among the constants, or a register.
type key struct {
	constant bool
	index    int
}

func (c *compiler) key(e syntax.Expr) key {
	if s, ok := e.(syntax.String); ok {
		return key{true, c.text(string(s))}
	}
	return key{false, c.operand(e)}
}

func (c *compiler) setField(t int, k key, value int) {
	if k.constant {
		c.emit(vm.OpSetField, t, 0, value, k.index)
	} else {
		c.emit(vm.OpSetIndex, t, k.index, value, 0)
	}
}

func (c *compiler) concat(e *syntax.Series, to int) {
	first := c.free
	for _, part := range e.Parts {
		c.push(part)
	}
	c.line = e.Line
	for i, part := range e.Parts {
		c.describe(first+i, part)
	}
	c.emit(vm.OpConcat, to, first, len(e.Parts), 0)
}

// call calls the function in register f, or a method of the value there. The results begin at register base.
func (c *compiler) call(op vm.Op, e *syntax.Call, f, base, results int) {
	c.free = base
	c.reserve(1)
	if e.Method == "" {
		c.move(base, f)
	} else {
		c.reserve(1)
		c.line = e.Line
		c.describe(f, e.X)
		c.emit(vm.OpMethod, base, f, 0, c.text(e.Method))
	}
	args := c.pushAll(e.Args)
	if e.Method == "" {
		c.describe(base, e.X)
	} else {
		c.name(base, vm.MethodName, e.Method)
		args = min(args+1, vm.All)
	}
	c.line = e.Line
	c.emit(op, base, args, results, 0)
}

// pushValues evaluates a call or "..." to n values in new registers. n may be vm.All, which reserves none.
func (c *compiler) pushValues(e syntax.Expr, n int) {
	base := c.free
	if call, ok := e.(*syntax.Call); ok {
		c.call(vm.OpCall, call, c.operand(call.X), base, n)
	} else {
		c.emit(vm.OpVararg, c.reserve(1), n, 0, 0)
	}
	c.free = base
	if n != vm.All {
		c.reserve(n)
	}
}

// pushAll evaluates a list into new registers. It returns the number of values, or vm.All.
func (c *compiler) pushAll(list []syntax.Expr) int {
	for i, e := range list {
		if i == len(list)-1 && syntax.IsMultiple(e) {
			c.pushValues(e, vm.All)
			return vm.All
		}
		c.push(e)
	}
	return len(list)
}

// pushExactly evaluates a list to n values, and returns the first of their registers.
func (c *compiler) pushExactly(list []syntax.Expr, n int) int {
	first := c.reserve(n)
	c.free = first
	for i, e := range list {
		if i == len(list)-1 && syntax.IsMultiple(e) {
			c.pushValues(e, max(n-i, 0))
		} else {
			c.push(e)
		}
	}
	if missing := first + n - c.free; missing > 0 {
		c.emit(vm.OpNil, c.free, missing, 0, 0)
	}
	c.free = first + n
	return first
}

// listBatch is the number of a constructor's elements that wait in registers before they are stored.
const listBatch = 50

// table evaluates a constructor into a new register.
func (c *compiler) table(e *syntax.Table) int {
	t, start := c.reserve(1), len(c.p.Code)
	c.emit(vm.OpNewTable, t, 0, 0, 0)
	stored, waiting, keyed := 0, 0, 0
	store := func(n int) {
		c.emit(vm.OpSetList, t, n, 0, stored)
		stored += waiting
		waiting, c.free = 0, t+1
	}
	for i, f := range e.Fields {
		switch {
		case f.Key != nil:
			k := c.key(f.Key)
			value := c.operand(f.Value)
			c.line = f.Line
			c.setField(t, k, value)
			c.free = t + 1 + waiting
			keyed++
		case i == len(e.Fields)-1 && syntax.IsMultiple(f.Value):
			c.pushValues(f.Value, vm.All)
			store(vm.All)
		default:
			c.push(f.Value)
			waiting++
			if waiting == listBatch {
				store(waiting)
			}
		}
	}
	if waiting > 0 {
		store(waiting)
	}
	c.p.Code[start].X, c.p.Code[start].B = int32(roundSize(stored)), vm.HashOrder(keyed)
	return t
}

// roundSize rounds the length of a list up to four significant bits. Lua does so, and # shows it if the list has holes.
func roundSize(n int) int {
	shift := 0
	for ; n >= 16; shift++ {
		n = (n + 1) / 2
	}
	return n << shift
}
