package exact

import (
	"bytes"
	"testing"

	"github.com/rldb/rldb/replication/slotlog"
)

// TestRecentWrites checks that lent writes stay as they are while the slot reuses the memory of others, and that all of
// it is accounted for.
func TestRecentWrites(t *testing.T) {
	s := &slot{l: new(Log), recent: []chunk{{}}}
	at := func(n int) slotlog.Version { return slotlog.Version{Term: 1, N: uint64(n)} }
	body := func(n int) []byte {
		return bytes.Repeat([]byte{byte(n)}, []int{10, 3000, 20_000, 40_000, 100_000}[n%5])
	}
	write := func(from, to int) {
		for n := from; n < to; n++ {
			s.remember(&slotlog.Request{Kind: slotlog.Append, Before: at(n), Version: at(n + 1), Body: body(n)})
			if kept := s.l.kept.Load(); kept > recentBytes {
				t.Fatalf("%d bytes are kept", kept)
			}
		}
	}
	check := func(chunks []chunk, from, to int) {
		t.Helper()
		writes, ok := between(chunks, at(from), at(to))
		if !ok {
			t.Fatalf("the writes from %d to %d are not there", from, to)
		}
		for i, w := range writes {
			if !bytes.Equal(w.Body, body(from+i)) {
				t.Fatalf("write %d has changed", from+i)
			}
		}
	}
	write(0, 100)
	lent := s.lendRecent()
	write(100, 2000)
	check(lent, 0, 100)
	check(s.lendRecent(), 1900, 2000)
	if s.forget(-1); s.l.kept.Load() != 0 {
		t.Errorf("%d bytes are left", s.l.kept.Load())
	}
}
