package datatype

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestRandomPositions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		size, count := rapid.Int64Range(0, 50).Draw(t, "size"), rapid.Int64Range(-100, 100).Draw(t, "count")
		got := slices.Collect(randomPositions(size, count))
		want := min(max(count, -count), size)
		if count < 0 && size > 0 {
			want = -count
		}
		if int64(len(got)) != want || int64(len(got)) != randomLen(size, count) {
			t.Fatalf("%d positions, want %d", len(got), want)
		}
		if count >= size && !slices.IsSorted(got) {
			t.Fatalf("all positions are not in order: %v", got)
		}
		slices.Sort(got)
		if len(got) > 0 && (got[0] < 0 || got[len(got)-1] >= size) {
			t.Fatalf("%v are not all below %d", got, size)
		}
		if distinct := slices.Compact(slices.Clone(got)); count >= 0 && len(distinct) != len(got) {
			t.Fatalf("a position occurs twice: %v", got)
		}
	})
}

// TestRandomPositionsAreFair checks that each position is equally likely. A correct result differs
// from the mean by more than seven standard deviations once in 10^11 runs.
func TestRandomPositionsAreFair(t *testing.T) {
	const rounds = 20_000
	for _, x := range []struct{ size, count int64 }{{10, 1}, {10, 3}, {10, 9}, {10, -3}} {
		seen := make([]int, x.size)
		for range rounds {
			for i := range randomPositions(x.size, x.count) {
				seen[i]++
			}
		}
		mean := rounds * float64(max(x.count, -x.count)) / float64(x.size)
		for i, n := range seen {
			if d := float64(n) - mean; d*d > 49*mean {
				t.Errorf("size %d, count %d: position %d was chosen %d times, want about %v", x.size, x.count, i, n, mean)
			}
		}
	}
}
