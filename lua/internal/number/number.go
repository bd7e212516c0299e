// Package number converts and calculates numbers as Lua 5.1 does with C's library on x86.
package number

import (
	"math"
	"strconv"
	"strings"
)

// Format converts a number as Lua 5.1 does, with the format %.14g.
func Format(f float64) string {
	var buf [32]byte
	return string(Append(buf[:0], f, 14))
}

// Append appends a number in the format of C's %.*g with at most 17 digits.
func Append(to []byte, f float64, digits int) []byte {
	if n := int64(f); float64(n) == f && (n != 0 || !math.Signbit(f)) && n > -1e14 && n < 1e14 && digits >= 14 {
		return strconv.AppendInt(to, n, 10)
	}
	if math.IsInf(f, 0) || math.IsNaN(f) {
		return append(to, Unusual(f)...)
	}
	return strconv.AppendFloat(to, f, 'g', digits, 64)
}

// Unusual returns an infinity or NaN as C writes it.
func Unusual(f float64) string {
	word := "inf"
	if math.IsNaN(f) {
		word = "nan"
	}
	if math.Signbit(f) {
		word = "-" + word
	}
	return word
}

// spaces are the bytes that C's isspace accepts.
const spaces = " \t\n\v\f\r"

// Parse converts a string as Lua does in arithmetic and in tonumber. As in C, a zero byte ends it.
func Parse(s string) (f float64, ok bool) {
	s, _, _ = strings.Cut(s, "\x00")
	if s != "" && (s[0] <= ' ' || s[len(s)-1] <= ' ') {
		s = strings.Trim(s, spaces)
	}
	digits, negative := strings.CutPrefix(s, "-")
	if !negative {
		digits = strings.TrimPrefix(s, "+")
	}
	if len(digits) == 0 || len(digits) < 16 && isDecimal(digits) {
		for i := range len(digits) {
			f = f*10 + float64(digits[i]-'0')
		}
		if negative {
			f = -f
		}
		return f, len(digits) > 0
	}
	switch isNaN := strings.EqualFold(digits, "nan"); {
	case isNaN && negative:
		return math.Copysign(math.NaN(), -1), true
	case isNaN:
		return math.NaN(), true
	case digits[0] == '-', digits[0] == '+':
		return 0, false
	case strings.EqualFold(digits, "inf"), strings.EqualFold(digits, "infinity"):
	case strings.HasPrefix(digits, "0x"), strings.HasPrefix(digits, "0X"):
		if strings.Trim(digits[2:], "0123456789abcdefABCDEF.pP+-") != "" {
			return 0, false
		}
		if !strings.ContainsAny(digits, "pP") {
			digits += "p0"
		}
	case strings.Trim(digits, "0123456789.eE+-") != "":
		return 0, false
	}
	f, err := strconv.ParseFloat(digits, 64)
	if err != nil && !math.IsInf(f, 0) {
		return 0, false
	}
	if negative {
		f = -f
	}
	return f, true
}

func isDecimal(s string) bool {
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' {
			return false
		}
	}
	return true
}

// ParseInBase converts a string of digits in a base other than 10, as C's strtoul does.
func ParseInBase(s string, base int) (f float64, ok bool) {
	s, _, _ = strings.Cut(s, "\x00")
	s = strings.Trim(s, spaces)
	digits, negative := strings.CutPrefix(s, "-")
	if !negative {
		digits = strings.TrimPrefix(s, "+")
	}
	if base == 16 && len(digits) > 2 && strings.EqualFold(digits[:2], "0x") {
		digits = digits[2:]
	}
	n, err := strconv.ParseUint(digits, base, 64)
	if err != nil && n != math.MaxUint64 { // a number that is too large counts as the largest
		return 0, false
	}
	if negative && err == nil {
		n = -n
	}
	return float64(n), true
}

// ToInt converts a number to an integer as C does on x86: without the fraction, and to the least
// integer if it is out of range.
func ToInt(f float64) int {
	if f >= -1<<63 && f < 1<<63 {
		return int(f)
	}
	return math.MinInt64
}

// Remainder is a%b as Lua defines it. It is not exact if a/b is above 2^53.
func Remainder(a, b float64) float64 { return a - float64(math.Floor(a/b)*b) }

// Invalid returns the result of a function of a and b. If the function has made a NaN, that is negative.
func Invalid(result, a, b float64) float64 {
	if math.IsNaN(result) && !math.IsNaN(a) && !math.IsNaN(b) {
		return math.Copysign(result, -1)
	}
	return result
}
