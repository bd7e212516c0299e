package membership

import (
	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/ring"
)

// compute computes the view of a snapshot. last is the previous view, or nil. It reuses the rings
// of last where they are the same.
func compute(s snapshot, q Quorum, cut isolation, last *View) *View {
	if last == nil || last.Cluster != s.cluster {
		last = new(View)
	}
	d := s.state.decision
	rings := change.Compute(d, q.N, last.rings)
	v := &View{
		Epoch: s.state.epoch, Cluster: s.cluster, Name: s.name, Self: s.self, Parted: s.parted, Met: s.met,
		Decision: d.Number, Followed: true, Gone: d.Gone,
		Ring: rings.Current, Second: rings.Target, Moving: rings.Target != nil,
		Quorum: q, rings: rings, replaced: make(chan struct{}),
	}
	healths, reporters := verdict(s.state, s.self, cut), s.state.reporters(cut)
	for _, id := range s.state.ids() {
		e := s.state.entries[id]
		if e.status == Left {
			v.left = append(v.left, id)
			continue
		}
		v.Members = append(v.Members, Member{
			ID: id, Info: e.info.Info, Status: e.status, Forgotten: e.forgotten, Health: healths[id], Reporters: reporters[id],
		})
		if id != s.self && healths[id] != Down && e.progress.Follows < d.Number {
			v.Followed = false
		}
	}
	// Once writes do not need the former ring any more, it stays dropped.
	dropped := last.Decision == d.Number && last.Second == nil
	if rings.Former != nil && !dropped && rings.FormerNeeded(q.R, q.W, s.state.facts(v)) {
		v.Second = rings.Former
	}
	v.assign()
	return v
}

// facts returns what change.Rings.Next needs to know about the members, ascending by ID. v says which of
// them are down. A member that has left, but is still in a ring, counts as forgotten, and does not
// use the former ring any more.
func (s state) facts(v *View) (facts []change.Fact) {
	for _, id := range s.ids() {
		e := s.entries[id]
		m, _ := v.Find(id)
		f := change.Fact{
			ID: id, Zone: e.info.Zone, Weight: e.info.Weight, Peer: e.info.Peer, Down: m.Health == Down,
			Adopted: e.progress.Adopted, Equal: e.progress.Equal,
		}
		switch {
		case e.status == Left && !s.decision.Has(id, true):
			continue
		case e.status == Left:
			f.Wish, f.Down, f.Adopted = change.Forget, true, s.decision.Number
		case e.forgotten:
			f.Wish = change.Forget
		case e.status == Joining:
			f.Wish = change.Join
		case e.status == Leaving:
			f.Wish = change.Leave
		}
		facts = append(facts, f)
	}
	return facts
}

// assign sets the primary of each slot. All slots between two tokens have the same one.
func (v *View) assign() {
	for _, m := range v.Ring.Members() {
		v.fromRing = append(v.fromRing, int16(v.Index(m.ID)))
	}
	v.primary = make([]int16, ring.Slots)
	for from := 0; from < ring.Slots; {
		to := v.Ring.RunEnd(uint16(from))
		best := v.best(v.Ring.Owners(uint16(from)))
		if best < 0 { // this is rare, and visits all tokens
			best = v.best(v.Ring.Order(uint16(from), nil))
		}
		for slot := from; slot <= to; slot++ {
			v.primary[slot] = int16(best)
		}
		if n := len(v.Ranges); best >= 0 && n > 0 && v.Ranges[n-1].Member == best && int(v.Ranges[n-1].To)+1 == from {
			v.Ranges[n-1].To = uint16(to)
		} else if best >= 0 {
			v.Ranges = append(v.Ranges, Range{uint16(from), uint16(to), best})
		}
		from = to + 1
	}
}

// best returns the first member to advertise of some members of the ring, or -1. Draining members
// come last.
func (v *View) best(order []uint16) int {
	draining := -1
	for _, i := range order {
		at := int(v.fromRing[i])
		switch {
		case at < 0 || !v.Members[at].Serves(): // at is -1 if the member has left, but is still in the ring
		case !v.Members[at].Draining:
			return at
		case draining < 0:
			draining = at
		}
	}
	return draining
}
