package collection

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestChangedPagesAreInOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var table pageTable
		var want, got []uint64
		n := rapid.IntRange(0, 4*fewIDs).Draw(t, "pages")
		for i, id := range rapid.SliceOfNDistinct(rapid.Uint64Min(1), n, n, rapid.ID).Draw(t, "numbers") {
			table.set(&page{id: id, dirty: i%5 > 0})
			if i%5 > 0 {
				want = append(want, id)
			}
		}
		for _, p := range table.changed(nil) {
			got = append(got, p.id)
		}
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}
