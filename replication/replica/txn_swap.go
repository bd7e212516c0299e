package replica

import (
	"iter"
	"slices"

	"github.com/rldb/rldb/engine"
)

// A cluster swaps two databases by moving their keys in one transaction on a Draft. This file has what that needs.

// Exchange gives each of two keys the value and the expiry of the other one. It copies no page.
func (t *Txn) Exchange(i, j int) {
	switch was := t.vals[i]; {
	case !t.Exists(j) && !was.found:
	case !t.Exists(j):
		t.Move(i, j)
	case !was.found:
		t.Move(j, i)
	default:
		t.Move(j, i)
		t.SetAs(was.kind, j, append(t.Scratch(len(was.data))[:0], was.data...), was.expireAt)
		to := &t.vals[j]
		to.paging, to.crc, to.summed = was.paging, was.crc, was.summed
	}
}

// RecordSize returns the length of the value of key i without its pages.
func (t *Txn) RecordSize(i int) int { return len(t.vals[i].data) }

// Drafted returns the keys that the step, or an earlier one on its Draft, has changed. No slot has these changes yet.
// A key may occur twice.
func (t *Txn) Drafted() iter.Seq[engine.Key] {
	return func(yield func(engine.Key) bool) {
		for _, x := range t.draft.changed {
			name := []byte(x.key.name)
			k := engine.Key{Slot: x.key.slot, Space: x.key.space, Hash: engine.Hash(name), Name: name}
			if isKeys(k.Space) && !yield(inLog.shown(k)) {
				return
			}
		}
		for i := range t.vals {
			if t.vals[i].changed && !yield(t.KeyAt(i)) {
				return
			}
		}
	}
}

// Lock makes the Draft of the step hold some slots. These have then finished all earlier groups. If Lock returns false,
// Decide must return at once.
func (t *Txn) Lock(slots []uint16) bool {
	keys := make([]engine.Key, len(slots))
	for i, slot := range slots {
		keys[i] = intentKey(slot)
	}
	t.eng.Ahead(slices.Values(keys))
	for _, k := range keys {
		if _, ok := t.eng.Peek(k); !ok {
			return false
		}
	}
	return true
}

// SlotsWithIntents returns the slots of which this node has an intent, in ascending order.
func (s *Store) SlotsWithIntents() (slots []uint16) {
	for slot := range uint16(engine.Slots) {
		if s.eng.Len(slot, IntentSpace) > 0 {
			slots = append(slots, slot)
		}
	}
	return slots
}
