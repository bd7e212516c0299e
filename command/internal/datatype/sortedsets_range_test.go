package datatype

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/collection"
)

// TestRangeModel compares ranges with a search through all members.
func TestRangeModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		z, _ := collection.OpenSortedSet(nil)
		for _, n := range rapid.SliceOfN(rapid.IntRange(0, 30), 0, 30).Draw(t, "members") {
			z.Set(fmt.Appendf(nil, "%02d", n), float64(n/4))
		}
		r := zrange{rev: rapid.Bool().Draw(t, "rev"), by: byScore}
		r.offset, r.count = rapid.Int64Range(-1, 8).Draw(t, "offset"), rapid.Int64Range(-1, 8).Draw(t, "count")
		least, most := rapid.IntRange(-1, 9).Draw(t, "least"), rapid.IntRange(-1, 9).Draw(t, "most")
		openLeast, openMost := rapid.Bool().Draw(t, "openLeast"), rapid.Bool().Draw(t, "openMost")
		r.from, r.to = scoreCut{float64(least), openLeast}, scoreCut{float64(most), !openMost}

		var want []string
		for member, score := range z.From(0) {
			if n := int(score); n >= least && n <= most && !(openLeast && n == least) && !(openMost && n == most) {
				want = append(want, string(member))
			}
		}
		if r.rev {
			slices.Reverse(want)
		}
		want = want[min(len(want), int(uint8(r.offset))):] // a negative offset skips all
		if r.count >= 0 {
			want = want[:min(len(want), int(r.count))]
		}
		var got []string
		for member := range r.span(z).members(z, r.rev) {
			got = append(got, string(member))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	})
}

func TestRankSpan(t *testing.T) {
	for _, x := range []struct {
		size, first, last int64
		want              span
	}{
		{5, 0, -1, span{0, 5}},
		{5, -2, 100, span{3, 5}},
		{5, -100, -5, span{0, 1}},
		{5, 3, 2, span{}},
		{5, 5, 9, span{}},
		{0, 0, -1, span{}},
		{5, -1 << 63, 1<<63 - 1, span{0, 5}},
	} {
		if got := rankSpan(x.size, x.first, x.last); got != x.want {
			t.Errorf("%d to %d of %d: %v, want %v", x.first, x.last, x.size, got, x.want)
		}
	}
}
