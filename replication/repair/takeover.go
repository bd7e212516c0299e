package repair

import (
	"slices"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// takeover is what this node must do before it may own the slots that the next ring gives it. It must make
// each of them equal with so many of its owners that it lacks no acknowledged write. It asks an owner only
// once that owner uses the decision which began the change, because what is acknowledged after that is on
// the owners of the next ring as well.
//
// An owner guarantees that it has what was acknowledged by being current, without a break from before the
// exchange until after it. What others keep for this node as fallbacks is delivered as hints.
type takeover struct {
	ring   uint64
	slots  []uint16
	groups []sources // the different sets of owners
	of     []uint16  // index in groups for each slot
	poor   int       // number of slots with fewer owners left than sources.need

	began    uint64 // event since which exchanges count
	met      map[ring.ID]*meeting
	complete bool // everything was fetched since then
	once     bool // complete was true before
}

// sources are the owners of a slot to take over.
type sources struct {
	ids  []ring.ID // without those that will not return
	need int       // number of current ones that suffices: any W owners include one of them
}

// meeting records which slots were made equal with an owner.
type meeting struct {
	slots       replica.SlotSet
	first, last uint64 // events
}

func newTakeover(l *layout, w int) *takeover {
	if len(l.incoming) == 0 {
		return nil
	}
	t := &takeover{ring: l.view.Ring, slots: l.incoming, met: map[ring.ID]*meeting{}}
	known := map[string]uint16{}
	for _, slot := range l.incoming {
		owners := slices.Clone(l.view.Owners(slot))
		slices.SortFunc(owners, ring.ID.Compare)
		name := nameOf(owners)
		n, ok := known[name]
		if !ok {
			n = uint16(len(t.groups))
			known[name] = n
			gone := func(id ring.ID) bool { return slices.Contains(l.view.Gone, id) }
			left := slices.DeleteFunc(slices.Clone(owners), gone)
			t.groups = append(t.groups, sources{ids: left, need: len(owners) - min(w, len(owners)) + 1})
		}
		t.of = append(t.of, n)
		if s := t.groups[n]; len(s.ids) < s.need && len(owners) > 0 {
			t.poor++
		}
	}
	return t
}

// same reports whether a layout asks for the same takeover.
func (t *takeover) same(l *layout) bool {
	return t.ring == l.view.Ring && slices.Equal(t.slots, l.incoming)
}

// restart discards all exchanges, because this node may have missed records of any slot since.
func (t *takeover) restart(number uint64) {
	t.began, t.complete = number, false
	clear(t.met)
}

// covers reports whether all of some slots were to be taken over.
func (t *takeover) covers(slots []uint16) bool {
	return t != nil && !slices.ContainsFunc(slots, func(slot uint16) bool {
		_, found := slices.BinarySearch(t.slots, slot)
		return !found
	})
}

// wasCurrent reports whether an owner was current during a whole meeting. If it is not sure, the owner need
// not have confirmed that yet.
func (f *freshness) wasCurrent(id ring.ID, met *meeting, sure bool) bool {
	m := f.members[id]
	return m != nil && m.current && m.run < met.first && (m.asked > met.last || !sure && m.reachable)
}

// fetched reports whether slot i was made equal with enough of its owners: see wasCurrent.
func (f *freshness) fetched(t *takeover, i int, sure bool) bool {
	from := &t.groups[t.of[i]]
	all, current := 0, 0
	for _, id := range from.ids {
		if met := t.met[id]; met != nil && met.slots.Has(t.slots[i]) {
			all++
			if f.wasCurrent(id, met, sure) {
				current++
			}
		}
	}
	return all == len(from.ids) || current >= from.need
}

// nextSource returns the owner to meet next, and the slots to make equal with it. Current owners come first,
// then those with the most slots.
func (f *freshness) nextSource(skip func(ring.ID) bool) (id ring.ID, slots []uint16) {
	t := f.takeover
	if t == nil || t.complete {
		return id, nil
	}
	wanted := map[ring.ID][]uint16{}
	for i, slot := range t.slots {
		if f.fetched(t, i, false) {
			continue
		}
		for _, id := range t.groups[t.of[i]].ids {
			m, met := f.members[id], t.met[id]
			if m == nil || !m.reachable || skip(id) {
				continue
			}
			if met != nil && m.current && m.run >= met.first {
				delete(t.met, id) // it was not current in between: once more
				met = nil
			}
			if met == nil || !met.slots.Has(slot) {
				wanted[id] = append(wanted[id], slot)
			}
		}
	}
	best := 0
	for _, other := range f.layout.others {
		n := len(wanted[other])
		if n > 0 && f.members[other].current {
			n += len(t.slots) // above all that are not current
		}
		if n > best {
			best, id, slots = n, other, wanted[other]
		}
	}
	return id, slots
}

// meet records that this node is about to make slots equal with an owner. It returns the event since which
// exchanges count.
func (f *freshness) meet(t *takeover, id ring.ID) (began uint64) {
	if t.met[id] == nil {
		n := f.next()
		t.met[id] = &meeting{first: n, last: n}
	}
	return t.began
}

// metIn records that a slot was made equal with an owner. It returns false if that does not count any more.
func (f *freshness) metIn(t *takeover, began uint64, id ring.ID, slot uint16) bool {
	met := t.met[id]
	if f.takeover != t || t.began != began || met == nil {
		return false
	}
	met.slots.Add(slot)
	met.last = f.next()
	return true
}

// takeoverEnded returns true when this node has all records of the slots to take over, once after each start.
func (f *freshness) takeoverEnded() bool {
	t := f.takeover
	if t == nil || t.complete {
		return false
	}
	heard := 0
	for _, m := range f.members {
		if !m.reachable {
			continue
		}
		if m.suspected && f.sloppy || m.delivered <= t.began || m.ring < t.ring {
			return false
		}
		heard++
	}
	if heard == 0 && len(f.members) > 0 || f.countFetched(true) < len(t.slots) {
		return false
	}
	t.complete, t.once = true, true
	return true
}

// countFetched returns the number of slots that are fetched.
func (f *freshness) countFetched(sure bool) (n int) {
	for i := range f.takeover.slots {
		if f.fetched(f.takeover, i, sure) {
			n++
		}
	}
	return n
}

// countMet returns the number of slots that were made equal with at least one owner, or have none.
func (t *takeover) countMet() (n int) {
	for i, slot := range t.slots {
		met := func(id ring.ID) bool { return t.met[id] != nil && t.met[id].slots.Has(slot) }
		if from := t.groups[t.of[i]].ids; len(from) == 0 || slices.ContainsFunc(from, met) {
			n++
		}
	}
	return n
}

// setTakeover begins the takeover of a new layout. It returns true if this node has become an owner of slots.
// If it had not taken them over completely, it lacks records and catches up.
func (f *freshness) setTakeover(previous *layout) (gained bool) {
	if previous != nil {
		slots := f.layout.gained(previous)
		gained = len(slots) > 0
		ready := f.takeover.covers(slots) && !f.layout.view.Joined
		if gained && !(ready && f.takeover.complete) {
			f.fallBehind("it has gained slots", !(ready && f.takeover.once))
		}
	}
	if f.takeover == nil || !f.takeover.same(f.layout) || f.layout.view.Joined {
		f.takeover = newTakeover(f.layout, f.w)
		if f.takeover != nil {
			f.takeover.restart(f.next())
		}
	}
	return gained
}
