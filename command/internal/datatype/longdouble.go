package datatype

import (
	"bytes"
	"math/big"
)

// Redis calculates with C's long double. On x86 this type has 64 bits of mantissa and binary
// exponents up to 16384. Redis shows such numbers with up to 17 decimals. A big.Float with the same
// precision rounds in the same way, so the digits are the same. Its exponents have a larger range,
// so this file checks the limits of a long double. Denormal numbers are more precise here than in a
// long double, but that is invisible because their first 17 decimals are zeros.
const (
	longDoublePrec   = 64
	longDoubleMaxExp = 16384  // exponent as in big.Float, where 0.5 <= mantissa < 1
	longDoubleMinExp = -16444 // of the smallest number above zero
	longDoubleDigits = 17     // after the decimal point

	// maxLongDoubleText is the length of the longest number that is accepted. Redis has the same
	// limit.
	maxLongDoubleText = 5*1024 - 1
	// Decimal exponents beyond these bounds are out of range, whatever the digits are.
	longDoubleMax10, longDoubleMin10 = 4940, -4980
)

// parseLongDouble parses a number as C's strtold does. It accepts decimals, exponents, hexadecimal
// numbers (0x1.8p3) and infinity. It rejects nan, spaces, and numbers that are too large or too
// small for a long double.
func parseLongDouble(b []byte) (*big.Float, bool) {
	if len(b) == 0 || len(b) > maxLongDoubleText {
		return nil, false
	}
	neg := b[0] == '-'
	if neg || b[0] == '+' {
		b = b[1:]
	}
	f := new(big.Float).SetPrec(longDoublePrec)
	if EqualFold(b, "INF") || EqualFold(b, "INFINITY") {
		return f.SetInf(neg), true
	}
	base := 10
	if len(b) > 2 && b[0] == '0' && b[1]|0x20 == 'x' {
		base, b = 16, b[2:]
	}
	digits, exp, ok := splitNumber(b, base)
	if !ok {
		return nil, false
	}
	digits = bytes.TrimLeft(digits, "0")
	if len(digits) == 0 {
		return f, true
	}
	m, _ := new(big.Int).SetString(string(digits), base)
	if base == 16 {
		f.SetMantExp(f.SetInt(m), exp)
	} else if !scale10(f, m, len(digits), exp) {
		return nil, false
	}
	if e := f.MantExp(nil); e > longDoubleMaxExp || e < longDoubleMinExp && isTiny(f, e) {
		return nil, false
	}
	if neg {
		f.Neg(f)
	}
	return f, true
}

// isTiny reports whether a number with an exponent below longDoubleMinExp rounds to zero. Numbers
// up to half of the smallest one do.
func isTiny(f *big.Float, exp int) bool {
	return exp < longDoubleMinExp-1 || f.MinPrec() == 1
}

// scale10 sets f to m*10^exp and rounds once. It returns false if the result is far out of range.
// digits is the number of digits of m.
func scale10(f *big.Float, m *big.Int, digits, exp int) bool {
	if digits+exp > longDoubleMax10 || digits+exp < longDoubleMin10 {
		return false
	}
	if exp >= 0 {
		f.SetInt(m.Mul(m, pow10(exp)))
		return true
	}
	// Quo rounds correctly because both operands are exact.
	f.Quo(new(big.Float).SetInt(m), new(big.Float).SetInt(pow10(-exp)))
	return true
}

func pow10(n int) *big.Int {
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil)
}

// splitNumber splits a number without a sign into its digits without the point, and the exponent of
// the last digit. The base of the exponent is 10, or 2 for hexadecimal numbers.
func splitNumber(b []byte, base int) (digits []byte, exp int, ok bool) {
	mark, bits := byte('e'), 1
	if base == 16 {
		mark, bits = 'p', 4
	}
	digits = make([]byte, 0, len(b))
	point := false
	i := 0
	for ; i < len(b); i++ {
		ch := b[i]
		switch {
		case ch >= '0' && ch <= '9', base == 16 && ch|0x20 >= 'a' && ch|0x20 <= 'f':
			digits = append(digits, ch)
			if point {
				exp -= bits
			}
			continue
		case ch == '.' && !point:
			point = true
			continue
		}
		break
	}
	if len(digits) == 0 {
		return nil, 0, false
	}
	if i == len(b) {
		return digits, exp, true
	}
	if b[i]|0x20 != mark {
		return nil, 0, false
	}
	n, ok := parseExponent(b[i+1:])
	return digits, exp + n, ok
}

// parseExponent parses an exponent with an optional sign. It limits values that are beyond any long
// double.
func parseExponent(b []byte) (n int, ok bool) {
	neg := len(b) > 0 && b[0] == '-'
	if neg || len(b) > 0 && b[0] == '+' {
		b = b[1:]
	}
	for _, ch := range b {
		if ch < '0' || ch > '9' {
			return 0, false
		}
		n = min(n*10+int(ch-'0'), 1_000_000)
	}
	if neg {
		n = -n
	}
	return n, len(b) > 0
}

// addLongDouble returns x+y, or nil if the sum is not finite.
func addLongDouble(x, y *big.Float) *big.Float {
	if x.IsInf() || y.IsInf() {
		return nil
	}
	sum := new(big.Float).SetPrec(longDoublePrec).Add(x, y)
	if sum.MantExp(nil) > longDoubleMaxExp {
		return nil
	}
	return sum
}

// appendLongDouble appends a finite number in decimal without an exponent. It has up to 17
// decimals, without trailing zeros.
func appendLongDouble(dst []byte, f *big.Float) []byte {
	from := len(dst)
	dst = f.Append(dst, 'f', longDoubleDigits)
	dst = bytes.TrimRight(dst, "0") // the point stops this
	dst = bytes.TrimSuffix(dst, []byte("."))
	if string(dst[from:]) == "-0" {
		dst = append(dst[:from], '0')
	}
	return dst
}

// maxLongDouble returns the largest finite long double.
func maxLongDouble() *big.Float {
	f := new(big.Float).SetPrec(longDoublePrec).SetUint64(1<<64 - 1)
	return f.SetMantExp(f, longDoubleMaxExp-64)
}
