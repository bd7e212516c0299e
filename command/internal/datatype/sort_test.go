package datatype

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// TestFirstOrdered compares the first elements with those of all that are sorted.
func TestFirstOrdered(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		numbers := rapid.SliceOf(rapid.IntRange(0, 50)).Draw(t, "numbers")
		o := sorting{desc: rapid.Bool().Draw(t, "descending")}
		all := make([]weighted, len(numbers))
		for i, n := range numbers {
			all[i] = weighted{text: fmt.Append(nil, n), at: i}
		}
		want := slices.Clone(all)
		slices.SortFunc(want, o.compare)
		n := rapid.IntRange(0, len(all)).Draw(t, "n")
		got := firstOrdered(all, n, o.compare)
		if !slices.EqualFunc(got, want[:n], func(a, b weighted) bool { return a.at == b.at }) {
			t.Fatalf("%v, want %v", got, want[:n])
		}
	})
}

func FuzzKeyPattern(f *testing.F) {
	f.Add([]byte("a*b->c"), []byte("x"))
	f.Fuzz(func(t *testing.T, text, element []byte) {
		p := newKeyPattern(text)
		n := len(p.before) + len(p.after) + len(p.field)
		if n > len(text) || p.constant && len(p.field) > 0 {
			t.Fatalf("%q is parsed as %+v", text, p)
		}
	})
}
