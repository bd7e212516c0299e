package ring

import "slices"

// This file keeps names of version 0.1.0 working.

// Copies returns the number of owners of each slot.
//
// Deprecated: Use the length of [Ring.Owners].
func (r *Ring) Copies() int { return r.n }

// Change is a run of slots whose owners differ between two rings in the same way.
//
// Deprecated: Use [Gains], or compare [Ring.Owners].
type Change struct {
	From, To uint16 // the first and the last slot
	Before   []ID   // the owners in the first ring, in preference order
	After    []ID   // the owners in the second ring
}

// Gains returns the members that own the slots only in the second ring.
func (c Change) Gains() []ID { return idsWithout(c.After, c.Before) }

// Loses returns the members that own the slots only in the first ring.
func (c Change) Loses() []ID { return idsWithout(c.Before, c.After) }

func idsWithout(list, except []ID) (rest []ID) {
	for _, id := range list {
		if !slices.Contains(except, id) {
			rest = append(rest, id)
		}
	}
	return rest
}

// Diff returns the longest runs of slots whose preference lists differ, in ascending order.
//
// Deprecated: Use [Gains], or compare [Ring.Owners].
func Diff(from, to *Ring) []Change {
	var changes []Change
	for slot := range uint16(Slots) {
		before, after := from.ownerIDs(slot), to.ownerIDs(slot)
		if slices.Equal(before, after) {
			continue
		}
		if n := len(changes); n > 0 {
			last := &changes[n-1]
			if last.To+1 == slot && slices.Equal(last.Before, before) && slices.Equal(last.After, after) {
				last.To = slot
				continue
			}
		}
		changes = append(changes, Change{slot, slot, before, after})
	}
	return changes
}

func (r *Ring) ownerIDs(slot uint16) (ids []ID) {
	for _, m := range r.Owners(slot) {
		ids = append(ids, r.members[m].ID)
	}
	return ids
}
