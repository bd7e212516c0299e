package resp

import (
	"bytes"
	"testing"
)

// TestLongRepliesReuseBuffers checks that a reply of 1 MB is right, and that it allocates no buffers the second time.
func TestLongRepliesReuseBuffers(t *testing.T) {
	element := bytes.Repeat([]byte("x"), 100)
	want := bytes.Repeat([]byte("$100\r\n"+string(element)+"\r\n"), 10_000)
	var pool bufferPool
	w := NewWriter(2, nil)
	w.pool = &pool
	allocs := testing.AllocsPerRun(20, func() {
		w.buf = pool.get(bufferSize)
		for range 10_000 {
			w.Bulk(element)
		}
		if !bytes.Equal(w.buf, want) {
			t.Fatal("the reply is wrong")
		}
		pool.put(w.buf)
	})
	if allocs > 3 { // of 8 sizes; the race detector makes pools drop a quarter of their buffers
		t.Errorf("%v allocations for each reply", allocs)
	}
}
