package syntax

import (
	"math"

	"github.com/rldb/rldb/lua/internal/number"
)

// precedence is greater for operators that bind more tightly, and 0 for tokens that are no binary operators.
var precedence = [len(spellings)]int{
	Or: 1, And: 2, Equal: 3, NotEqual: 3, Less: 3, LessEqual: 3, Greater: 3, GreaterEqual: 3,
	Concat: 4, Plus: 5, Minus: 5, Times: 6, Divide: 6, Modulo: 6, Power: 8,
}

const unaryPrecedence = 7

func (p *parser) expression() Expr { return p.above(0) }

func (p *parser) expressions() (all []Expr) {
	for len(all) == 0 || p.accept(tComma) {
		all = append(all, p.expression())
	}
	return all
}

// above reads an expression up to the first operator that has at most the given precedence.
func (p *parser) above(limit int) (e Expr) {
	p.descend()
	if op := p.token; op == Minus || op == Not || op == Length {
		p.next()
		x := p.above(unaryPrecedence)
		e = unary(op, x, p.lastLine)
	} else {
		e = p.operand()
	}
	for op := p.token; precedence[op] > limit; op = p.token {
		if op == And || op == Or || op == Concat {
			e = p.series(op, e)
			continue
		}
		p.next()
		y := p.above(min(precedence[op], unaryPrecedence)) // a power groups to the right
		e = binary(op, e, y, p.lastLine)
	}
	p.depth--
	return e
}

// series reads all operands that one operator joins to the first one.
func (p *parser) series(op Token, first Expr) Expr {
	parts, depth := []Expr{first}, p.depth
	for p.accept(op) {
		if op == Concat { // its operands are needed at the same time
			p.descend()
		} else if truth, ok := Truth(parts[len(parts)-1]); ok && truth == (op == And) {
			parts = parts[:len(parts)-1] // a constant that decides nothing
		}
		parts = append(parts, p.above(precedence[op]))
	}
	p.depth = depth
	if len(parts) == 1 {
		return single(parts[0])
	}
	return &Series{op, parts, p.lastLine}
}

func single(e Expr) Expr {
	if IsMultiple(e) {
		return &Single{e}
	}
	return e
}

// unary returns an operation, or its result if that is a constant.
func unary(op Token, x Expr, line int) Expr {
	if n, ok := x.(Number); ok && op == Minus {
		return -n
	}
	if truth, ok := Truth(x); ok && op == Not {
		return Bool(!truth)
	}
	return &Unary{op, x, line}
}

// binary returns an operation, or its result if that is a constant.
func binary(op Token, x, y Expr, line int) Expr {
	a, ok1 := x.(Number)
	b, ok2 := y.(Number)
	if ok1 && ok2 && !op.IsComparison() && (op != Divide || b != 0) {
		if f := calculate(op, float64(a), float64(b)); !math.IsNaN(f) {
			return Number(f)
		}
	}
	return &Binary{op, x, y, line}
}

func calculate(op Token, a, b float64) float64 {
	switch op {
	case Plus:
		return a + b
	case Minus:
		return a - b
	case Times:
		return a * b
	case Divide:
		return a / b
	case Modulo:
		return number.Remainder(a, b)
	}
	return number.Power(a, b)
}

func (p *parser) operand() (e Expr) {
	switch p.token {
	case tNumber:
		e = Number(p.number)
	case tString:
		e = String(p.intern(p.text))
	case tNil:
		e = Nil{}
	case tTrue, tFalse:
		e = Bool(p.token == tTrue)
	case tDots:
		if !p.scope.function.IsVararg {
			p.fail("cannot use '...' outside a vararg function")
		}
		p.scope.function.HasDots = true
		e = Vararg{}
	case tOpenBrace:
		return p.table()
	case tFunction:
		p.next()
		return p.function(p.line, false)
	default:
		e, _ = p.suffixed()
		return e
	}
	p.next()
	return e
}

// suffixed reads a name or an expression in parentheses, and the indexes and arguments that follow it.
func (p *parser) suffixed() (e Expr, assignable bool) {
	switch line := p.line; {
	case p.token == tName:
		e, assignable = p.variable(), true
	case p.accept(tOpenParen):
		e = single(p.expression())
		p.expectClosing(tCloseParen, tOpenParen, line)
	default:
		p.fail("unexpected symbol")
	}
	for {
		switch {
		case p.accept(tDot):
			key := String(p.name())
			e, assignable = &Index{e, key, p.lastLine}, true
		case p.accept(tOpenBracket):
			key := p.expression()
			p.expect(tCloseBracket)
			e, assignable = &Index{e, key, p.lastLine}, true
		case p.accept(tColon):
			e, assignable = p.call(e, p.name()), false
		case p.token == tOpenParen, p.token == tOpenBrace, p.token == tString:
			e, assignable = p.call(e, ""), false
		default:
			return e, assignable
		}
	}
}

// call reads the arguments of a call.
func (p *parser) call(x Expr, method string) Expr {
	c := &Call{X: x, Method: method, Line: p.line}
	switch p.token {
	case tString, tOpenBrace:
		c.Args = []Expr{p.operand()}
	case tOpenParen:
		if p.line != p.lastLine {
			p.fail("ambiguous syntax (function call x new statement)")
		}
		p.next()
		if p.token != tCloseParen {
			c.Args = p.expressions()
		}
		p.expectClosing(tCloseParen, tOpenParen, c.Line)
	default:
		p.fail("function arguments expected")
	}
	return c
}

func (p *parser) table() Expr {
	t, line := new(Table), p.line
	p.next()
	for more := true; more && p.token != tCloseBrace; more = p.accept(tComma) || p.accept(tSemicolon) {
		var f Field
		switch {
		case p.accept(tOpenBracket):
			f.Key = p.expression()
			p.expect(tCloseBracket)
			p.expect(tAssign)
		case p.token == tName && p.following() == tAssign:
			f.Key = String(p.name())
			p.next()
		}
		f.Value = p.expression()
		f.Line = p.lastLine
		t.Fields = append(t.Fields, f)
	}
	p.expectClosing(tCloseBrace, tOpenBrace, line)
	return t
}

// following returns the token after the current one. As in Lua, the current one then counts as being in the same line,
// which allows a line break in {f (1)}.
func (p *parser) following() Token {
	ahead := p.scanner
	ahead.next()
	p.aheadLine = ahead.line
	return ahead.token
}
