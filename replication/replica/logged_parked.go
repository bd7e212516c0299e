package replica

import (
	"fmt"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// The value of a moving claim is parked if its bytes are in the key's logged entry, whose meta shows nothing. So no command
// sees them, and the write that settles the claim changes only the entry's head. A write that settles or replaces such a
// claim also changes the entry. Version 0.2.0 cannot read these claims.

var errNotParked = fmt.Errorf("%w: the value of a claim is missing", engine.ErrCorrupt)

// isParked reports whether a logged entry has the value of a claim.
func isParked(e *engine.Entry) bool { return e.Found && shownOf(&e.Meta) == nothing }

// unpark gives a claim the bytes of its value, if they are parked in the logged entry e. They are a part of e then.
func unpark(c *slotlog.Claim, e *engine.Entry) error {
	if !c.Parked {
		return nil
	}
	r, err := record.Decode(e.Value)
	if err != nil || !isParked(e) || r.Dot != c.Value.Dot || r.Verify() != nil {
		return errNotParked
	}
	c.Value = &r
	return nil
}

// Park parks the value of the key's next claim c, if the key has no logged value and c's value has at least least bytes.
// Otherwise it removes the value that an earlier claim has parked. It appends the change for that, which must be in one
// write with the claim.
func (s *Standing) Park(b []byte, k engine.Key, c *slotlog.Claim, least int) []byte {
	had := s.parked
	s.parked = s.vacant && c.Value != nil && !c.Value.Cut && len(c.Value.Value) >= least
	c.Parked = s.parked
	switch {
	case s.parked:
		meta := metaOf(nothing, 0)
		return slotlog.AppendChange(b, loggedSpace, k.Name, (*[16]byte)(&meta), nil, record.AppendHead(nil, c.Value), c.Value.Value)
	case had:
		return slotlog.AppendRemoval(b, loggedSpace, k.Name)
	}
	return b
}

// dropParked removes the parked value of key i, unless the write that settles its claim has replaced it.
func dropParked(t *Txn, i int) {
	if e := &t.eng; isParked(&e.Old[i]) && e.New[i].Action == engine.Keep {
		e.New[i].Action = engine.Delete
		t.vals[i].after = entryState{}
		t.store.count(&e.Keys[i], &t.vals[i].tally, t.now)
	}
}
