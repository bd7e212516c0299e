package datatype

import (
	"math"
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

func TestParseFloat(t *testing.T) {
	for _, x := range []struct {
		text        string
		want        float64
		inRange, ok bool
	}{
		{"1.5", 1.5, true, true},
		{"+.5e1", 5, true, true},
		{"0x10", 16, true, true},
		{"-0X.8P1", -1, true, true},
		{"0x0", 0, true, true},
		{"0e999", 0, true, true},
		{"-Infinity", math.Inf(-1), true, true},
		{"1e400", math.Inf(1), false, true},
		{"1e-400", 0, false, true},
		{"0x1p-2000", 0, false, true},
		{"5e-324", 5e-324, true, true},
		{"nan", 0, false, false},
		{"0x", 0, false, false},
		{"0x1_0", 0, false, false},
		{"1e", 0, false, false},
		{" 1", 0, false, false},
		{"", 0, false, false},
	} {
		f, inRange, ok := parseFloat(x.text)
		if f != x.want || inRange != x.inRange || ok != x.ok {
			t.Errorf("%q: %g, %v, %v; want %g, %v, %v", x.text, f, inRange, ok, x.want, x.inRange, x.ok)
		}
	}
}

// TestFloatsSurvive checks that a score which a client reads and writes back does not change.
func TestFloatsSurvive(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := rapid.Float64().Draw(t, "f")
		if got, inRange, ok := parseFloat(string(AppendFloat(nil, f))); got != f || !inRange || !ok {
			t.Fatalf("%s becomes %s", strconv.FormatFloat(f, 'g', -1, 64), strconv.FormatFloat(got, 'g', -1, 64))
		}
	})
}
