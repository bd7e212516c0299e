package exact

import (
	"slices"
	"sync"

	"github.com/rldb/rldb/replication/slotlog"
)

const (
	// Slots from largeSlot entries on keep their writes until all owners have them, but only for recentTicks, and all
	// together up to recentBytes.
	largeSlot   = 256
	recentTicks = 50
	recentBytes = 16 << 20
	// chunkBytes is the size of a chunk. The first one of a slot, and one that begins with a large write, grow instead.
	chunkBytes = 64 << 10
)

// chunk has encoded writes that are kept for followers that have missed them.
type chunk struct {
	requests []byte
	tick     int64  // of the last one
	number   uint64 // likewise
	lent     bool   // somebody reads it without the lock, so its memory is not reused
}

var spareChunks = sync.Pool{New: func() any { return new([chunkBytes]byte) }}

// remember keeps a write. The caller must hold mu.
func (s *slot) remember(r *slotlog.Request) {
	if len(s.recent) == 0 && (len(r.Body) == 0 || r.Version.N%16 != 0 || s.l.logged.Size(s.n) < largeSlot) {
		return
	}
	for len(s.recent) > 1 && s.recent[0].number <= r.Level {
		s.forgetOne()
	}
	before := 0
	switch n := len(s.recent); {
	case n == 0:
		s.recent = []chunk{{}}
		s.keeps.Store(true)
		s.watchNextTick()
	case len(s.recent[n-1].requests)+r.MaxSize() <= chunkBytes:
		before = cap(s.recent[n-1].requests)
	case r.MaxSize() > chunkBytes/2:
		s.recent = append(s.recent, chunk{})
	default:
		s.recent = append(s.recent, chunk{requests: spareChunks.Get().(*[chunkBytes]byte)[:0]})
	}
	c := &s.recent[len(s.recent)-1]
	c.tick, c.number = s.l.ticks.Load(), r.Version.N
	c.requests = r.Append(c.requests)
	if cap(c.requests) == before {
		return
	}
	for kept := s.l.kept.Add(int64(cap(c.requests) - before)); kept > recentBytes && len(s.recent) > 0; {
		kept = s.forgetOne()
	}
}

// forget forgets the writes that are old at a tick, or all of them if it is negative. The caller must hold mu.
func (s *slot) forget(now int64) {
	for len(s.recent) > 0 && (now < 0 || now-s.recent[0].tick > recentTicks) {
		s.forgetOne()
	}
}

func (s *slot) forgetOne() (kept int64) {
	c := &s.recent[0]
	kept = s.l.kept.Add(-int64(cap(c.requests)))
	if cap(c.requests) == chunkBytes && !c.lent {
		spareChunks.Put((*[chunkBytes]byte)(c.requests[:chunkBytes]))
	}
	s.recent[0], s.recent = (chunk{}), s.recent[1:]
	if len(s.recent) == 0 {
		s.recent = nil
		s.keeps.Store(false)
	}
	return kept
}

// lendRecent returns the chunks. Their bytes will not change. The caller must hold mu.
func (s *slot) lendRecent() []chunk {
	for i := range s.recent {
		s.recent[i].lent = true
	}
	return slices.Clone(s.recent)
}

// between returns the writes that lead from one version to another. ok is false if the chunks do not have them.
func between(chunks []chunk, from, to slotlog.Version) (writes []slotlog.Request, ok bool) {
	for _, c := range chunks {
		for r := slotlog.NewReader(c.requests); r.More(); {
			var w slotlog.Request
			r.Request(&w)
			if w.Before == from {
				writes, from = append(writes, w), w.Version
			}
		}
	}
	return writes, from == to
}
