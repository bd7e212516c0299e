package repair

import (
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// View says who owns what at one moment. Neither it nor what its functions return may change.
type View struct {
	Self    ring.ID
	Ring    uint64                      // the number of the decision that chose the ring
	Members []ring.ID                   // all, ascending
	Owners  func(slot uint16) []ring.ID // in the order of the ring
	Next    func(slot uint16) []ring.ID // the owners in the ring that a change leads to; nil: there is no change
	Gone    []ring.ID                   // owners that will not return: what only they held is lost
	// Joined: since the previous view this node has joined this cluster, or has got a new ID in it. So it
	// lacks what it owns now, whatever it holds. Options.Lost says this for the first view.
	Joined bool
	Second bool // writes need copies in another ring too, the next one or the previous one
	Alone  bool // the cluster has only ever had this member, so there are no other copies
}

// layout is what a view means for this node. It never changes.
type layout struct {
	view     *View
	member   bool // this node is a member
	others   []ring.ID
	owns     replica.SlotSet
	owned    []uint16             // the same slots, ascending
	shared   map[ring.ID][]uint16 // owned slots that another member owns too
	next     map[ring.ID][]uint16 // owned slots that another member owns only in the next ring
	groups   [][]ring.ID          // the different sets of other owners of owned slots
	incoming []uint16             // slots that this node owns only in the next ring
	foreign  []uint16             // slots that this node owns in neither ring
}

func newLayout(v *View) *layout {
	l := &layout{view: v, shared: map[ring.ID][]uint16{}, next: map[ring.ID][]uint16{}}
	l.member = slices.Contains(v.Members, v.Self)
	for _, id := range v.Members {
		if id != v.Self {
			l.others = append(l.others, id)
		}
	}
	if !l.member {
		return l
	}
	known := map[string]bool{}
	var run []uint16
	for slot := range uint16(engine.Slots) {
		run = append(run, slot)
		if slot == engine.Slots-1 || !v.alike(slot, slot+1) {
			l.add(run, known)
			run = run[:0]
		}
	}
	return l
}

// next returns the owners of a slot in the ring that a change leads to, or nil.
func (v *View) next(slot uint16) []ring.ID {
	if v.Next == nil {
		return nil
	}
	return v.Next(slot)
}

// alike reports whether two slots have the same owners in both rings.
func (v *View) alike(a, b uint16) bool {
	return slices.Equal(v.Owners(a), v.Owners(b)) && slices.Equal(v.next(a), v.next(b))
}

// add adds slots that are alike. known has the names of the groups that were added before.
func (l *layout) add(slots []uint16, known map[string]bool) {
	owners, next := l.view.Owners(slots[0]), l.view.next(slots[0])
	switch {
	case slices.Contains(owners, l.view.Self):
	case slices.Contains(next, l.view.Self):
		l.incoming = append(l.incoming, slots...)
		return
	default:
		l.foreign = append(l.foreign, slots...)
		return
	}
	for _, slot := range slots {
		l.owns.Add(slot)
	}
	l.owned = append(l.owned, slots...)
	for _, id := range next {
		if !slices.Contains(owners, id) {
			l.next[id] = append(l.next[id], slots...)
		}
	}
	var group []ring.ID
	for _, id := range owners {
		if id != l.view.Self {
			l.shared[id] = append(l.shared[id], slots...)
			group = append(group, id)
		}
	}
	slices.SortFunc(group, ring.ID.Compare)
	if name := nameOf(group); !known[name] {
		known[name] = true
		l.groups = append(l.groups, group)
	}
}

// differs reports whether the members or the owners differ.
func (l *layout) differs(m *layout) bool {
	if l.view.Ring != m.view.Ring || l.member != m.member || !slices.Equal(l.others, m.others) {
		return true
	}
	for slot := range uint16(engine.Slots) {
		if !slices.Equal(l.view.Owners(slot), m.view.Owners(slot)) {
			return true
		}
	}
	return false
}

// nameOf returns a name for some members in their order.
func nameOf(group []ring.ID) string {
	name := make([]byte, 0, len(group)*len(ring.ID{}))
	for _, id := range group {
		name = append(name, id[:]...)
	}
	return string(name)
}

// homes returns the members that the records of a slot belong to: its owners in both rings.
func (l *layout) homes(slot uint16) []ring.ID {
	owners := l.view.Owners(slot)
	all := slices.Clip(owners)
	for _, id := range l.view.next(slot) {
		if !slices.Contains(owners, id) {
			all = append(all, id)
		}
	}
	return all
}

// gained returns the slots that this node owns and did not own before. It may lack their records. A node
// that was alone owned all slots, but only for itself: View.Joined says whether it joined the others, or
// they joined it.
func (l *layout) gained(previous *layout) (slots []uint16) {
	if !l.member || len(l.others) == 0 {
		return nil
	}
	for _, slot := range l.owned {
		if l.view.Joined || !previous.owns.Has(slot) {
			slots = append(slots, slot)
		}
	}
	return slots
}
