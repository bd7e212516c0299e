package resp

import "testing"

// TestPipelinesAreReadWhole checks that a client's equal pipelines soon need one read each.
func TestPipelinesAreReadWhole(t *testing.T) {
	for size := 1; size <= mostInput/2; size += 7 {
		var r reads
		for range 6 {
			first := min(size, r.room(leastInput))
			r.note(first)
			if first < size {
				r.note(size - first)
			}
		}
		if room := r.room(leastInput); room < size || room > mostInput {
			t.Fatalf("a pipeline of %d bytes gets %d", size, room)
		}
	}
}
