package datatype

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

// floatArg returns argument i as a floating-point number.
func (c *Call) floatArg(i int) float64 { return c.floatOr(i, errNotFloat) }

// floatOr returns argument i as a floating-point number. wrong is the error if it is not one.
func (c *Call) floatOr(i int, wrong string) float64 {
	if f, ok := smallWhole(c.Args[i]); ok {
		return f
	}
	f, inRange, ok := parseFloat(string(c.Args[i]))
	if !inRange || !ok {
		c.Fail(wrong)
	}
	return f
}

// smallWhole is a shortcut for the most common scores: it parses up to 15 digits.
func smallWhole(b []byte) (f float64, ok bool) {
	if len(b) == 0 || len(b) > 15 {
		return 0, false
	}
	n := int64(0)
	for _, digit := range b {
		if digit-'0' > 9 {
			return 0, false
		}
		n = n*10 + int64(digit-'0')
	}
	return float64(n), true
}

// parseFloat parses a number as C's strtod does. It accepts decimals, exponents, hexadecimal
// numbers (0x1.8p3) and infinity, but not nan and spaces. inRange is false if f is infinite or zero
// only because the number is too large or too small.
func parseFloat(text string) (f float64, inRange, ok bool) {
	if strings.Contains(text, "_") { // which Go would accept between digits
		return 0, false, false
	}
	unsigned, exponent := strings.TrimLeft(text, "+-"), "eE"
	if len(unsigned) > 2 && unsigned[0] == '0' && unsigned[1]|0x20 == 'x' {
		exponent = "pP"
		if !strings.ContainsAny(text, exponent) {
			text += "p0" // which Go requires
		}
	}
	f, err := strconv.ParseFloat(text, 64)
	if errors.Is(err, strconv.ErrRange) {
		return f, false, true
	}
	if err != nil || math.IsNaN(f) {
		return 0, false, false
	}
	if f == 0 {
		if end := strings.IndexAny(unsigned, exponent); end >= 0 {
			unsigned = unsigned[:end]
		}
		inRange = !strings.ContainsAny(unsigned, "123456789abcdefABCDEF")
		return f, inRange, true
	}
	return f, true, true
}

// AppendFloat appends a number as C's printf does with %.17g.
func AppendFloat(b []byte, f float64) []byte {
	switch {
	case math.IsInf(f, 1):
		return append(b, "inf"...)
	case math.IsInf(f, -1):
		return append(b, "-inf"...)
	case f >= 1 && f < 1e15 && f == math.Trunc(f):
		return strconv.AppendInt(b, int64(f), 10) // the same, but faster
	}
	return strconv.AppendFloat(b, f, 'g', 17, 64)
}

// replyFloat replies a floating-point number.
func (c *Call) replyFloat(f float64) { c.replyNumber(AppendFloat(c.digits[:0], f)) }

// replyNumber replies the text of a floating-point number: a double in RESP3, and a bulk string in
// RESP2.
func (c *Call) replyNumber(text []byte) {
	if c.W.Proto() == 3 {
		c.W.Raw(append(append(append(make([]byte, 0, 40), ','), text...), "\r\n"...))
		return
	}
	c.W.Bulk(text)
}
