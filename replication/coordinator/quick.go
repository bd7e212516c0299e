package coordinator

import (
	"encoding/binary"
	"math/bits"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
)

// A quick read or write is one of a single key, or of several keys that are commands of their own: see Call.Parts. It
// handles the usual case for all of its keys together, and passes each other key on to a general operation.

// MaxParts is the number of Parts that a Call can have.
const MaxParts = 32

// Parts are the commands of a Call. Unless they are an ExactBatch, command i has key i of the transaction.
type Parts interface {
	// Len returns their number.
	Len() int
	// Part returns a Call for command i alone. Its outcome takes the place of what the step has decided about that
	// command. Part is called at most once for each, on any goroutine, and before the step's Done.
	Part(i int) *Call
}

// part returns the call of command i alone.
func (x *Call) part(i int) *Call {
	if x.Parts == nil {
		return x
	}
	p := x.Parts.Part(i)
	if x.number != 0 && p.Written == x.Written {
		p.reserved = x.number + uint64(i)
	}
	return p
}

// startParts starts a call that has parts.
func (c *Coordinator) startParts(x *Call) {
	if x.Txn.Writes() && !x.Overwrite {
		c.startExactBatch(x, x.Parts.(ExactBatch))
		return
	}
	r, err := c.routeOf(x.Txn.SlotAt(0), x.Quorum, true)
	if err == nil && !x.Overwrite {
		r.askWitnesses(x)
	}
	if err == nil && c.counts.UnderWay.Load() < maxUnderWay &&
		(x.Overwrite && c.startQuickWrite(x, r) || !x.Overwrite && c.startQuickRead(x, r)) {
		return
	}
	for i := range x.Txn.Len() {
		c.Start(x.part(i))
	}
	x.Txn.Finish(nil, 0, 0)
}

// keySet has bit i for key i of a call.
type keySet uint32

func allOf(t *replica.Txn) keySet { return keySet(uint64(1)<<t.Len() - 1) }

func (s keySet) has(i int) bool { return s&(1<<i) != 0 }
func (s keySet) last() int      { return bits.Len32(uint32(s)) - 1 }
func (s keySet) len() int       { return bits.OnesCount32(uint32(s)) }

// each yields the keys in ascending order.
func (s keySet) each(yield func(int) bool) {
	for ; s != 0 && yield(bits.TrailingZeros32(uint32(s))); s &= s - 1 {
	}
}

// at returns the route of another slot, by the same members.
func (r route) at(slot uint16) route {
	if slot != r.slot {
		r.slot = slot
		r.findOwners()
	}
	return r
}

// contact is another node that a quick operation may call.
type contact struct {
	node  Node
	state State
	order uint64 // its distance from this node in the circle of IDs
	keys  keySet // that it is called for
}

// contacts are the other owners of the keys of a quick operation.
type contacts []contact

// others appends the indexes of the other owners of a key. It returns false unless this node is an owner, and there is
// only one ring for the key.
func (all *contacts) others(r *route, k *engine.Key, to []int) (_ []int, ok bool) {
	if r.members.Second(k.Slot) != nil {
		return to, false
	}
	for _, n := range r.members.Owners(k.Slot) {
		if n == r.self {
			ok = true
		} else {
			to = append(to, all.find(r, &n))
		}
	}
	return to, ok
}

// find returns the index of a node, which it adds if necessary.
func (all *contacts) find(r *route, n *Node) int {
	order := binary.BigEndian.Uint64(n[:]) - binary.BigEndian.Uint64(r.self[:])
	for i := range *all {
		if x := &(*all)[i]; x.order == order && x.node == *n {
			return i
		}
	}
	*all = append(*all, contact{node: *n, state: r.c.o.Peers.State(*n), order: order})
	return len(*all) - 1
}
