package replica

import (
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// farthest holds for each slot the greatest time that this node has issued there without its clock
// following: see record.HLC.Far.
type farthest [engine.Slots]atomic.Uint64

// Mint returns a new dot for a write to a slot. Its time exceeds floor, and everything that this
// node has issued in the slot before. wall is the node's time in Unix milliseconds.
//
// The clock and the records here do not ensure this alone. If a record is too far ahead, the clock
// does not follow the time issued after it, and the record itself may have been removed since,
// because other nodes own its slot now. An entry of a vector means that all of this node's dots up
// to it were seen. So a write with a lower dot would count as overwritten wherever that record
// exists.
func (s *Store) Mint(slot uint16, floor record.HLC, wall int64) record.Dot {
	far := s.far.Load()
	if far != nil {
		floor = max(floor, record.HLC(far[slot].Load()))
	}
	t := s.clock.After(floor, wall)
	if t.Far() {
		if far == nil {
			s.far.CompareAndSwap(nil, new(farthest))
			far = s.far.Load()
		}
		raise(&far[slot], uint64(t))
	}
	return record.Dot{Actor: s.Actor(), HLC: t}
}

// raise increases x to at least to.
func raise(x *atomic.Uint64, to uint64) {
	for now := x.Load(); now < to && !x.CompareAndSwap(now, to); now = x.Load() {
	}
}
