package coordinator

import (
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// result is what a quorum read of some keys of one slot has found.
type result struct {
	route // by which the keys were read
	keys  []engine.Key
	found []found         // parallel to the keys
	since time.Duration   // when the read began, on the clock of ages: no record was read earlier
	pos   engine.Position // the reply must wait until this node's engine is durable up to here
	// logged says that a replica has one of the keys in its log. Then the records are not what clients must see.
	logged bool
}

// found is what was read of one key.
type found struct {
	record         record.Versioned
	own            uint64 // the hash of the vector that this node's copy had, or 0
	damaged        bool   // this node's copy is damaged, and no quorum replaced it; record is empty
	heard, current int    // owners that replied, and how many of them are current
	err            *Error
}

// uncertain returns an error if the result of a client's read is not certain, because too few owners of the slot
// can be reached. The other owners may hold a value that was not found.
func (r *result) uncertain(now int64) error {
	for i := range r.found {
		if f := &r.found[i]; !f.damaged && !r.certain(f, now) {
			r.c.counts.ClusterDown.Add(1)
			return errUncertain
		}
	}
	return nil
}

// certain reports whether the plain record that was found may be returned to a client. An exact read needs more: see
// unwitnessed. One of these must hold:
//
//   - A current owner has replied, or so many owners that every set of W owners includes one of them.
//   - An owner that is catching up has replied, and there is a value. (Without a value, the owner may just lack it.)
//   - The value was written after this node lost contact with the last owner. Such a write went to the fallbacks, which
//     were read. This also holds for a value that has expired since. It does not hold for a tombstone, because an owner
//     may have a value that the deletion had not seen.
func (r *result) certain(f *found, now int64) bool {
	if f.current > 0 || f.heard >= min(r.R, len(r.owners)-r.W+1) {
		return true
	}
	if f.heard > 0 && f.record.Winner(now) != nil {
		return true
	}
	return len(f.record.Values) > 0 && f.record.Values[0].Dot.HLC > r.lastContact()
}

// lastContact returns the time at which this node last had contact with an owner of the slot.
func (r *result) lastContact() (last record.HLC) {
	for _, n := range r.owners {
		last = max(last, r.c.o.Peers.Reached(n))
	}
	return last
}
