package coordinator

import (
	"slices"
	"strconv"
	"testing"
)

// TestIncrsThroughFiveOwners has clients count one key through all five owners at once, without the logs.
func TestIncrsThroughFiveOwners(t *testing.T) {
	var answered, failed int
	seeds(t, 60, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, simOptions{nodes: 5, n: 5, r: 3, w: 3})
		var counts []int
		var count func(x *simNode, left int)
		count = func(x *simNode, left int) {
			x.incr("n", func(n int, err error) {
				if err == nil {
					counts = append(counts, n)
				} else {
					failed++
				}
				if left > 1 {
					s.after(1, func() { count(x, left-1) })
				}
			})
		}
		for _, x := range s.nodes {
			count(x, 8)
		}
		s.run()
		answered += len(counts)
		slices.Sort(counts)
		last, _ := strconv.Atoi(s.mustGet(0, "n"))
		if len(slices.Compact(slices.Clone(counts))) < len(counts) || last < slices.Max(counts) {
			t.Errorf("the answers are %v, and the counter is %d", counts, last)
		}
	})
	t.Logf("%d INCRs were answered, and %d have failed", answered, failed)
	if failed > answered/10 {
		t.Error("too many have failed")
	}
}
