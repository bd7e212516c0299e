package change

import (
	"slices"

	"github.com/rldb/rldb/ring"
)

// Next returns the decision that a steward should propose next, if there is one, given what is known
// about the members. facts must be sorted by ID. Two stewards that know different facts may
// propose different decisions, but the members agree on one.
//
// A change under way ends when the owners in its target hold their slots, or is reverted or amended. Otherwise,
// once the former ring is no longer needed, the next change begins. The first of these that applies
// is chosen: replace a member that is down; remove all forgotten members at once, because none of
// them can take over slots from another; let one member join; let one member leave.
func (x *Rings) Next(r, w int, facts []Fact) (Decision, bool) {
	d := x.Decision
	next := Decision{Number: d.Number + 1, Current: d.Current}
	switch {
	case d.Number == 0:
		return Decision{}, false
	case d.Target != nil && x.mustRevert(facts):
		next.Target, next.Gone = x.amended(facts)
		return next, true
	case d.Target != nil:
		next.Current, next.Former, next.Gone = d.Target, d.Current, d.Gone
		return next, x.targetReady(facts)
	case x.FormerNeeded(r, w, facts):
		return Decision{}, false
	}
	next.Target, next.Gone = nextTarget(d, facts)
	return next, next.Target != nil
}

// targetReady reports whether the members of the target ring hold the data of their slots.
//
// If the slots lose a copy, no member gains any. The change then waits for all that remain, because one of them may lack
// writes that only the others have.
func (x *Rings) targetReady(facts []Fact) bool {
	awaited := x.Gaining
	d := x.Decision
	if len(d.Target) < min(len(d.Current), x.Copies) {
		awaited = nil
		for _, m := range d.Target {
			awaited = append(awaited, m.ID)
		}
	}
	return !slices.ContainsFunc(awaited, func(id ring.ID) bool {
		f, _ := factOf(facts, id)
		return f.Equal != x.Decision.Number
	})
}

// mustRevert reports whether a change must be reverted. It must be if a member of the current ring
// was forgotten or replaced after the change began, because the change could wait for it forever.
// It must also be if a member that joins was itself forgotten or replaced, or wants to leave.
//
// A member of the current ring that wants to leave still gains slots while another one leaves.
// Otherwise two leaving members would block each other.
func (x *Rings) mustRevert(facts []Fact) bool {
	d := x.Decision
	for _, id := range departed(d, facts) {
		if !slices.Contains(d.Gone, id) {
			return true
		}
	}
	return slices.ContainsFunc(d.Target, func(m ring.Member) bool { return withdrawn(d, m.ID, facts) })
}

// withdrawn reports whether a member outside the current ring must not join it any more.
func withdrawn(d Decision, id ring.ID, facts []Fact) bool {
	f, known := factOf(facts, id)
	_, replaced := newcomerFor(d, f, facts)
	return known && !in(d.Current, id) && (f.Wish == Forget || f.Wish == Leave || replaced)
}

// amended returns the target and the members that are gone if a change must go on instead of being
// reverted, and otherwise nil. It must go on if so many members are forgotten that slots may have lost
// their majority. A member that gains such a slot may have its newest copy, and a revert would drop that.
func (x *Rings) amended(facts []Fact) (target []ring.Member, gone []ring.ID) {
	d := x.Decision
	gone = departed(d, facts)
	forgotten := slices.DeleteFunc(slices.Clone(gone), func(id ring.ID) bool {
		f, _ := factOf(facts, id)
		return f.Wish != Forget
	})
	target = slices.DeleteFunc(without(d.Target, gone), func(m ring.Member) bool { return withdrawn(d, m.ID, facts) })
	if 2*len(forgotten) < min(x.Copies, len(d.Current)) || len(target) == 0 {
		return nil, nil
	}
	return target, gone
}

// departed returns the members of the current ring that were forgotten or replaced, ascending.
func departed(d Decision, facts []Fact) (ids []ring.ID) {
	for _, m := range d.Current {
		f, known := factOf(facts, m.ID)
		if _, replaced := newcomerFor(d, f, facts); known && (f.Wish == Forget || replaced) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// nextTarget returns the ring of the first change that the members need, and the members that are
// gone then. The ring is nil if there is nothing to change.
func nextTarget(d Decision, facts []Fact) (target []ring.Member, gone []ring.ID) {
	gone = departed(d, facts)
	var forgotten []ring.ID
	for _, id := range gone {
		f, _ := factOf(facts, id)
		if newcomer, replaced := newcomerFor(d, f, facts); replaced {
			at, _ := search(d.Current, id)
			return with(without(d.Current, []ring.ID{id}), memberOf(newcomer, d.Current[at].Tokens)), gone
		}
		forgotten = append(forgotten, id)
	}
	if len(forgotten) > 0 && len(forgotten) < len(d.Current) {
		return without(d.Current, forgotten), gone
	}
	for _, f := range facts {
		if f.Wish == Join && !f.Down && !in(d.Current, f.ID) && Hindrance(d, f, facts) == "" {
			return with(d.Current, memberOf(f, ring.Allocate(d.Current, f.ID, f.Zone, f.Weight))), gone
		}
	}
	for _, f := range facts {
		if f.Wish == Leave && !f.Down && in(d.Current, f.ID) && len(d.Current) > 1 {
			return without(d.Current, []ring.ID{f.ID}), gone
		}
	}
	return nil, nil
}

func memberOf(f Fact, tokens []ring.Token) ring.Member {
	return ring.Member{ID: f.ID, Zone: f.Zone, Weight: min(max(f.Weight, 0), maxWeight), Tokens: tokens}
}

// Hindrance returns the reason why a member cannot join the ring, or "" if it can join after the
// members before it.
func Hindrance(d Decision, f Fact, facts []Fact) string {
	for _, other := range facts {
		if other.ID != f.ID && other.Peer == f.Peer && !other.Down {
			return "another member that is alive has its peer address: " + other.ID.String()
		}
	}
	switch {
	case f.Peer == "":
		return "it has not announced its address"
	case len(d.Current) >= ring.MaxMembers:
		return "the ring has its maximum number of members"
	}
	return ""
}
