package collection

import (
	"fmt"
	"testing"
)

// TestLongSeparators checks that trees stay shallow when one separator fills a branch.
func TestLongSeparators(t *testing.T) {
	const n, length = 503, 1000
	for order, step := range map[string]int{"ascending": 1, "descending": n - 1, "mixed": 101} {
		z, _ := OpenSortedSet(nil)
		s, _ := OpenStream(nil)
		s.Advance()
		s.AddGroup(nil, StreamID{}, 0)
		for i := range n {
			name := fmt.Appendf(nil, "%0*d", length, i*step%n)
			z.Set(name, 0)
			z.Rank(name) // so that the member is in the tree before the next one
			s.Group(nil).See(name, 1)
		}
		for _, v := range []Value{z, s} {
			if err, size := v.Check(nil), len(v.Append(nil)); err != nil || size > 4*n*length {
				t.Errorf("%T, %s: %d bytes of names have become %d: %v", v, order, n*length, size, err)
			}
		}
	}
}
