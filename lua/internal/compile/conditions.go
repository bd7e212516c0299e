package compile

import (
	"math"

	"github.com/rldb/rldb/lua/internal/syntax"
	"github.com/rldb/rldb/lua/internal/vm"
)

// branch jumps to a label if the truth of an expression equals when, and goes on otherwise.
func (c *compiler) branch(e syntax.Expr, when bool, to *label) {
	if truth, ok := syntax.Truth(e); ok {
		if truth == when {
			c.jump(to, vm.OpJump, 0, 0, false)
		}
		return
	}
	free := c.free
	if not, ok := e.(*syntax.Unary); ok && not.Op == syntax.Not {
		c.branch(not.X, !when, to)
	} else if b, ok := e.(*syntax.Binary); ok && b.Op.IsComparison() {
		c.compare(b, c.operand(b.X), when, to)
	} else if s, ok := e.(*syntax.Series); ok && s.Op != syntax.Concat {
		c.branchSeries(s, when, to)
	} else {
		c.jump(to, vm.OpTest, c.operand(e), 0, when)
	}
	c.free = free
}

func (c *compiler) branchSeries(e *syntax.Series, when bool, to *label) {
	var skip label
	deciding, early := e.Op == syntax.Or, &skip
	if deciding == when {
		early = to
	}
	last := len(e.Parts) - 1
	for _, part := range e.Parts[:last] {
		c.branch(part, deciding, early)
	}
	c.branch(e.Parts[last], when, to)
	c.place(skip)
}

// withConstant has the instructions that compare a register with a constant.
var withConstant = [...]vm.Op{
	syntax.Equal: vm.OpEqualK, syntax.NotEqual: vm.OpEqualK, syntax.Less: vm.OpLessK, syntax.LessEqual: vm.OpLessEqualK,
	syntax.Greater: vm.OpGreaterK, syntax.GreaterEqual: vm.OpGreaterEqualK,
}

// compare is branch for a comparison whose first operand is in register x.
func (c *compiler) compare(e *syntax.Binary, x int, when bool, to *label) {
	if e.Op == syntax.NotEqual {
		when = !when
	}
	op := withConstant[e.Op]
	_, isNumber := e.Y.(syntax.Number)
	if k, ok := c.constant(e.Y); ok && k <= math.MaxUint8 && (isNumber || op == vm.OpEqualK) {
		c.line = e.Line
		c.jump(to, op, x, k, when)
		return
	}
	y := c.operand(e.Y)
	c.line = e.Line
	switch e.Op {
	case syntax.Less:
		c.jump(to, vm.OpLess, x, y, when)
	case syntax.LessEqual:
		c.jump(to, vm.OpLessEqual, x, y, when)
	case syntax.Greater:
		c.jump(to, vm.OpLess, y, x, when)
	case syntax.GreaterEqual:
		c.jump(to, vm.OpLessEqual, y, x, when)
	default:
		c.jump(to, vm.OpEqual, x, y, when)
	}
}

// logical evaluates a series of "and" or "or" into the first free register, and returns that.
func (c *compiler) logical(e *syntax.Series) int {
	var end label
	r, last := c.free, len(e.Parts)-1
	for _, part := range e.Parts[:last] {
		var next label
		if and, ok := part.(*syntax.Series); ok && and.Op == syntax.And && e.Op == syntax.Or {
			// In "a and b or c" the value of a is never the result.
			for _, condition := range and.Parts[:len(and.Parts)-1] {
				c.branch(condition, false, &next)
			}
			part = and.Parts[len(and.Parts)-1]
		}
		c.evaluate(part, r)
		c.jump(&end, vm.OpTest, r, 0, e.Op == syntax.Or)
		c.place(next)
	}
	c.evaluate(e.Parts[last], r)
	c.place(end)
	return r
}
