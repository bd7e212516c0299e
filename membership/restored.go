package membership

import "github.com/rldb/rldb/ring"

// This file keeps names of version 0.1.0 working.

// Self is what a node tells the others about itself.
//
// Deprecated: Use [Info].
type Self = Info

// Primary returns the member that serves a slot's clients. It returns false if there is none.
//
// Deprecated: Use [View.PrimaryIndex].
func (v *View) Primary(slot uint16) (Member, bool) {
	i := v.PrimaryIndex(slot)
	if i < 0 {
		return Member{}, false
	}
	return v.Members[i], true
}

// Mine reports whether this node is the primary of a slot.
//
// Deprecated: Compare [View.PrimaryIndex] with the [View.Index] of View.Self.
func (v *View) Mine(slot uint16) bool {
	m, ok := v.Primary(slot)
	return ok && m.ID == v.Self
}

// Gaining returns the members that gain slots by the change under way, in ascending order.
//
// Deprecated: Use [ring.Gains] with View.Ring and View.Second while View.Moving is true.
func (v *View) Gaining() []ring.ID {
	if v.rings == nil {
		return nil
	}
	return v.rings.Gaining
}

// SlotsServed returns the number of slots that have a primary.
//
// Deprecated: Add up View.Ranges.
func (v *View) SlotsServed() int {
	n := 0
	for _, r := range v.Ranges {
		n += int(r.To) - int(r.From) + 1
	}
	return n
}
