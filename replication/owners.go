package replication

import (
	"slices"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/ring"
)

// owners are the owners of all slots in the rings of a view. It implements coordinator.Members, and never changes.
type owners struct {
	self     ring.ID
	decision uint64
	first    *table    // of the current ring
	second   *table    // of the other ring in which writes need copies; nil: there is none
	draining []ring.ID // members that are about to stop
	gone     []ring.ID // see View.Gone
}

// table has the owners of each slot in one ring. Neighbouring slots share a list.
type table struct {
	ring  *ring.Ring
	lists [][]coordinator.Node
	index [ring.Slots]uint16 // of each slot's list
}

// ownersOf reuses the tables of previous for rings that have not changed.
func ownersOf(v *View, previous *owners) *owners {
	o := &owners{self: v.Self, decision: v.Decision, gone: v.Gone, first: tableOf(v.Ring, previous)}
	if v.Second != nil {
		o.second = tableOf(v.Second, previous)
	}
	for _, m := range v.Members {
		if m.Draining {
			o.draining = append(o.draining, m.ID)
		}
	}
	return o
}

func tableOf(r *ring.Ring, previous *owners) *table {
	for _, t := range []*table{previous.first, previous.second} {
		if t != nil && t.ring == r {
			return t
		}
	}
	t := &table{ring: r}
	if r == nil {
		t.lists = make([][]coordinator.Node, 1)
		return t
	}
	for from := 0; from < ring.Slots; {
		end := r.RunEnd(uint16(from))
		for slot := from; slot <= end; slot++ {
			t.index[slot] = uint16(len(t.lists))
		}
		t.lists = append(t.lists, idsOf(r, r.Owners(uint16(from)), nil))
		from = end + 1
	}
	return t
}

// idsOf appends the IDs of some members of a ring.
func idsOf(r *ring.Ring, members []uint16, into []coordinator.Node) []coordinator.Node {
	for _, i := range members {
		into = append(into, r.Members()[i].ID)
	}
	return into
}

func (t *table) owners(slot uint16) []coordinator.Node { return t.lists[t.index[slot]] }

// Self implements coordinator.Members.
func (o *owners) Self() coordinator.Node { return o.self }

// Owners implements coordinator.Members.
func (o *owners) Owners(slot uint16) []coordinator.Node { return o.first.owners(slot) }

// Others implements coordinator.Members.
func (o *owners) Others(slot uint16, into []coordinator.Node) []coordinator.Node {
	r := o.first.ring
	if r == nil {
		return into
	}
	return idsOf(r, r.Order(slot, nil)[len(o.Owners(slot)):], into)
}

// Version implements coordinator.Members.
func (o *owners) Version() uint64 { return o.decision }

// Second implements coordinator.Members.
func (o *owners) Second(slot uint16) []coordinator.Node {
	if o.second == nil {
		return nil
	}
	first, second := o.first.owners(slot), o.second.owners(slot)
	added := func(n coordinator.Node) bool { return !slices.Contains(first, n) }
	if len(first) == len(second) && !slices.ContainsFunc(second, added) {
		return nil
	}
	return second
}

// next returns the slot's owners in the second ring.
func (o *owners) next(slot uint16) []ring.ID { return o.second.owners(slot) }

func (o *owners) owns(slot uint16) bool { return slices.Contains(o.Owners(slot), o.self) }
