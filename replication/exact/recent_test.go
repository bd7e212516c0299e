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
	s.forget(-1)
	if s.l.kept.Load() != 0 {
		t.Errorf("%d bytes are left", s.l.kept.Load())
	}
}

// TestWritesThatAllHave checks that a slot keeps a write while an owner may lack it, and not much longer.
func TestWritesThatAllHave(t *testing.T) {
	const open = 100
	s := &slot{l: new(Log), recent: []chunk{{}}}
	at := func(n uint64) slotlog.Version { return slotlog.Version{Term: 1, N: n} }
	for n := range uint64(2000) {
		stored := max(n, open) - open
		s.remember(&slotlog.Request{Kind: slotlog.Append, Before: at(n), Version: at(n + 1), Level: stored, Body: make([]byte, 3000)})
		if _, ok := between(s.recent, at(stored), at(n+1)); !ok {
			t.Fatalf("the writes from %d to %d are not there", stored, n+1)
		}
		if kept := s.l.kept.Load(); kept > open*3100+3*chunkBytes {
			t.Fatalf("%d bytes are kept", kept)
		}
	}
}

func TestStoredByAll(t *testing.T) {
	for _, tt := range []struct {
		name     string
		seq, n   uint64
		accepted [2]uint64
		want     uint64
	}{
		{"the slower follower counts", 10, 500, [2]uint64{9, 7}, 497},
		{"a follower may lack writes of earlier terms", 10, 500, [2]uint64{9, 0}, 0},
		{"most messages were reads", 1000, 5, [2]uint64{999, 2}, 0},
	} {
		l := leadership{seq: tt.seq, followers: []follower{{accepted: tt.accepted[0]}, {accepted: tt.accepted[1]}}}
		if got := l.storedByAll(tt.n); got != tt.want {
			t.Errorf("%s: the number is %d, want %d", tt.name, got, tt.want)
		}
	}
}
