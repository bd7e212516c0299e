// Package compile translates the tree of a script into instructions for package vm.
//
// Registers are used as a stack: local variables come first, then the temporary values of the current statement.
//
// Invariants: compiling takes linear time, and its recursion is bounded by syntax.MaxDepth. Only the instructions of
// loops jump backwards, because the machine counts steps there.
package compile

import (
	"slices"

	"github.com/rldb/rldb/lua/internal/syntax"
	"github.com/rldb/rldb/lua/internal/vm"
)

// maxRegisters is the number of registers that a function may use.
const maxRegisters = 254

// Compile compiles a script. The name is that of the script in run-time errors. The error is a *syntax.Error.
func Compile(text, name string) (p *vm.Proto, err error) {
	tree, err := syntax.Parse(text)
	if err != nil {
		return nil, err
	}
	defer syntax.Catch(&err)
	return function(tree, name, 1), nil
}

// compiler makes the code of one function.
type compiler struct {
	p       *vm.Proto
	line    int // of the next instruction
	free    int // the first unused register
	locals  []*syntax.Local
	loop    *loop         // the innermost one
	chain   []syntax.Expr // operations that wait for their first operands
	numbers map[float64]int
	strings map[string]int
}

func function(f *syntax.Function, source string, line int) *vm.Proto {
	p := &vm.Proto{Source: source, Params: len(f.Params), IsVararg: f.IsVararg}
	c := &compiler{p: p, line: line, numbers: map[float64]int{}, strings: map[string]int{}}
	for _, e := range f.Upvalues {
		if v, ok := e.(*syntax.Local); ok {
			p.Captures = append(p.Captures, vm.Capture{Local: true, Index: v.Register})
		} else {
			p.Captures = append(p.Captures, vm.Capture{Index: uint8(e.(*syntax.Upvalue).Index)})
		}
	}
	c.bind(f.Params, c.reserve(len(f.Params)))
	if f.Arg != nil {
		r := c.reserve(1)
		c.bind([]*syntax.Local{f.Arg}, r)
		if f.HasDots {
			c.emit(vm.OpNil, r, 1, 0, 0)
		} else {
			c.emit(vm.OpArgTable, r, 0, 0, 0)
		}
	}
	c.statements(f.Body)
	c.line = f.EndLine
	c.emit(vm.OpReturn, 0, 0, 0, 0)
	p.Code, p.Lines, p.Names = slices.Clone(p.Code), slices.Clone(p.Lines), slices.Clone(p.Names)
	p.Finish()
	return p
}

func (c *compiler) emit(op vm.Op, a, b, cc, x int) {
	c.p.Code = append(c.p.Code, vm.Instruction{Op: op, A: uint8(a), B: uint8(b), C: uint8(cc), X: int32(x)})
	c.p.Lines = append(c.p.Lines, int32(c.line))
}

// reserve returns the first of n new registers.
func (c *compiler) reserve(n int) int {
	c.free += n
	if c.free > maxRegisters {
		panic(&syntax.Error{Line: c.line, Text: "function or expression too complex"})
	}
	c.p.Registers = max(c.p.Registers, c.free)
	return c.free - n
}

// bind gives variables the registers from first on.
func (c *compiler) bind(all []*syntax.Local, first int) {
	for i, v := range all {
		v.Register = uint8(first + i)
	}
	c.locals = append(c.locals, all...)
}

// constant returns the index of a number or a string among the constants. ok is false for other expressions. As in
// Lua 5.1, 0 and -0 are one constant.
func (c *compiler) constant(e syntax.Expr) (index int, ok bool) {
	switch e := e.(type) {
	case syntax.Number:
		return addConstant(c.p, c.numbers, float64(e), vm.Number(float64(e))), true
	case syntax.String:
		return c.text(string(e)), true
	}
	return 0, false
}

func (c *compiler) text(s string) int { return addConstant(c.p, c.strings, s, vm.String(s)) }

func addConstant[K comparable](p *vm.Proto, known map[K]int, key K, v vm.Value) int {
	index, ok := known[key]
	if !ok {
		index = len(p.Constants)
		known[key] = index
		p.Constants = append(p.Constants, vm.Constant{Value: v})
	}
	return index
}

// describe notes how an error of the next instruction names the value of an expression in a register.
func (c *compiler) describe(r int, e syntax.Expr) {
	switch e := e.(type) {
	case *syntax.Local:
		c.name(r, vm.LocalName, e.Name)
	case *syntax.Upvalue:
		c.name(r, vm.UpvalueName, e.Name)
	case *syntax.Global:
		c.name(r, vm.GlobalName, e.Name)
	case *syntax.Index:
		key, ok := e.Key.(syntax.String)
		if !ok {
			key = "?"
		}
		c.name(r, vm.FieldName, string(key))
	}
}

func (c *compiler) name(r int, kind vm.NameKind, text string) {
	c.p.Names = append(c.p.Names, vm.Name{PC: int32(len(c.p.Code)), Register: uint8(r), Kind: kind, Text: text})
}

// label is a place further on in the code. It has the positions of the jumps that lead there.
type label []int

// jump emits an instruction that may jump to a label.
func (c *compiler) jump(to *label, op vm.Op, a, b int, when bool) {
	*to = append(*to, len(c.p.Code))
	c.emit(op, a, b, bit(when), 0)
}

// place puts a label before the next instruction.
func (c *compiler) place(l label) {
	for _, at := range l {
		c.p.Code[at].X = int32(len(c.p.Code) - at - 1)
	}
}

// jumpBack emits the instruction that repeats a loop.
func (c *compiler) jumpBack(op vm.Op, a, to int) { c.emit(op, a, 0, 0, to-len(c.p.Code)-1) }

func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}
