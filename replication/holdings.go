package replication

import (
	"context"
	"errors"

	"github.com/rldb/rldb/replication/holdings"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

var errNotLoaded = errors.New("it has not loaded its data as a member yet")

// Ring returns the owners of the slots in the latest view.
func (n *Node) Ring() *holdings.Ring {
	o := n.owners.Load()
	r := &holdings.Ring{Self: o.self, Decision: o.decision, Owners: func(uint16) []ring.ID { return nil }, Gone: o.gone, W: n.o.W}
	if o.first != nil {
		r.Owners = o.Owners
	}
	return r
}

// Holdings reports this node's copies of some slots. It reads no key, and waits for no job of a log.
func (n *Node) Holdings(q holdings.Query) (*holdings.Report, error) {
	o, store := n.owners.Load(), n.o.Store
	if o.first == nil || store.Sealed() || n.logs != nil && !n.logs.Loaded() {
		return nil, errNotLoaded
	}
	if store.HasMark(q.Database) {
		return nil, replica.ErrSpread
	}
	r := &holdings.Report{
		Member: o.self, Decision: o.decision, Current: store.Status().Current(), Lost: store.Status().Lost(), End: q.End,
	}
	for slot, keys := uint16(q.From), int64(0); int(slot) < q.End; slot++ {
		if !o.owns(slot) {
			continue
		}
		c := holdings.Copy{Slot: slot}
		if n.logs != nil {
			c.Log = n.logs.StateOf(slot)
			c.Log.Promised = 0
		}
		if q.Database == 0 {
			c.Digest = store.Digest(slot)
		}
		c.Keys = store.KeysAt(q.Database, slot)
		if c.Keys > 0 && keys >= q.Keys {
			r.End = int(slot)
			break
		}
		keys += c.Keys
		if c != (holdings.Copy{Slot: slot}) {
			r.Copies = append(r.Copies, c)
		}
	}
	return r, nil
}

// Pull fetches the plain records of some slots that another owner has, and waits for that.
func (n *Node) Pull(ctx context.Context, from ring.ID, slots []uint16) error {
	return n.repair.Pull(ctx, from, slots)
}
