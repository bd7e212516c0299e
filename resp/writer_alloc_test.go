package resp

import (
	"strconv"
	"testing"
)

// TestRepliesNeedNoMemory writes a text from the stack, and puts a head before it.
func TestRepliesNeedNoMemory(t *testing.T) {
	w := NewWriter(2, make([]byte, 0, 100))
	allocs := testing.AllocsPerRun(10, func() {
		var text [20]byte
		w.Truncate(0)
		w.Bulk(strconv.AppendInt(text[:0], 123, 10))
		body := w.Len()
		w.Array(1)
		w.Hoist(0, body)
	})
	if got := string(w.Bytes()); allocs > 0 || got != "*1\r\n$3\r\n123\r\n" {
		t.Errorf("%v allocations for %q", allocs, got)
	}
}
