package resp

import "testing"

// TestFlow checks that bytes and calls stay apart, also beyond what one word holds.
func TestFlow(t *testing.T) {
	var f flow
	for round := range int64(10) {
		for range 60 {
			f.add(1 << 30)
			f.add(0)
		}
		if bytes, calls := f.totals(); bytes != (round+1)*60<<30 || calls != (round+1)*60 {
			t.Fatalf("round %d: %d bytes in %d calls", round, bytes, calls)
		}
	}
}
