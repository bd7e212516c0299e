package collection

import (
	"fmt"
	"testing"
)

// TestWalksNeedNoMemory reads more pages than a collection keeps.
func TestWalksNeedNoMemory(t *testing.T) {
	const members = 30_000
	z, _ := OpenSortedSet(nil)
	store := pageStore{}
	z.Use(store)
	for i := range members {
		z.Set(fmt.Append(nil, "member:", i), float64(i))
	}
	body := z.Append(nil)
	allocs := testing.AllocsPerRun(3, func() {
		if err := z.Reset(body); err != nil {
			t.Fatal(err)
		}
		z.Use(store)
		n := 0
		for _, score := range z.From(0) {
			if score == float64(n) {
				n++
			}
		}
		if n != members || z.used() != keepPages {
			t.Fatalf("%d members are in order, and %d pages are kept", n, z.used())
		}
	})
	if allocs > members/1000 { // the branches beyond keepPages
		t.Errorf("%v allocations", allocs)
	}
}
