package datatype

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/collection"
)

// TestFind compares find with a search in a slice.
func TestFind(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		elements := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b"}), 0, 8).Draw(t, "elements")
		l, _ := collection.OpenList(nil)
		for _, e := range elements {
			l.Insert(l.Len(), []byte(e))
		}
		few := rapid.Int64Range(0, 4)
		s := search{element: []byte("a"), from: side(rapid.IntRange(0, 1).Draw(t, "from")), skip: few.Draw(t, "skip"),
			count: few.Draw(t, "count"), most: few.Draw(t, "most")}
		var want []int64
		order := make([]int, len(elements))
		for i := range order {
			order[i] = i
		}
		if s.from == right {
			slices.Reverse(order)
		}
		if s.most > 0 {
			order = order[:min(int(s.most), len(order))]
		}
		for _, i := range order {
			if elements[i] == "a" {
				want = append(want, int64(i))
			}
		}
		want = want[min(int(s.skip), len(want)):]
		if s.count > 0 {
			want = want[:min(int(s.count), len(want))]
		}
		if got := s.find(l); !slices.Equal(got, want) {
			t.Fatalf("%+v in %q finds %v, want %v", s, elements, got, want)
		}
	})
}
