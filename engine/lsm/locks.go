package lsm

import (
	"slices"
	"sync"

	"github.com/rldb/rldb/engine"
)

// slotLock guards the entries and counts of a slot, and the position of their last change.
type slotLock struct {
	sync.RWMutex
	last engine.Position
}

// locks are the locks of all slots. There is one for each slot, with all spaces, because a round of writes
// holds many at once, and reads should rarely meet one of them. They are taken in ascending order, so that
// transactions cannot deadlock.
type locks [engine.Slots]slotLock

// last returns the position of the last change to the slots of keys. They must be locked.
func (l *locks) last(keys []engine.Key) (pos engine.Position) {
	for i := range keys {
		pos = max(pos, l[keys[i].Slot].last)
	}
	return pos
}

// held has the locks that one goroutine holds for its transactions. Other goroutines may hold a shared lock
// at the same time.
type held struct {
	locks  *locks
	shared bool
	slots  []uint16
	has    [engine.Slots / 64]uint64 // a set of the same slots

	needed []uint16 // must be locked at the next attempt, because a transaction has asked for them
	missed int      // number of attempts in a row that have missed a lock
}

// maxMissed is the number of attempts after which all slots are locked. So a transaction ends, whatever
// others do and whatever it asks for.
const maxMissed = 4

// add adds the slots of keys to those that lock will lock.
func (h *held) add(keys []engine.Key) {
	for i := range keys {
		h.slots = append(h.slots, keys[i].Slot)
	}
}

// lock locks the slots that were added, and those that the last attempt has missed.
func (h *held) lock() {
	h.slots = append(h.slots, h.needed...)
	if h.missed >= maxMissed {
		for slot := range uint16(engine.Slots) {
			h.slots = append(h.slots, slot)
		}
	}
	slices.Sort(h.slots)
	h.slots = slices.Compact(h.slots)
	for _, slot := range h.slots {
		if h.shared {
			h.locks[slot].RLock()
		} else {
			h.locks[slot].Lock()
		}
		h.has[slot/64] |= 1 << (slot % 64)
	}
}

// try locks one more slot, if it is not locked yet. It never waits, because that could be a deadlock. If it
// returns false, lock will lock the slot.
func (h *held) try(slot uint16) bool {
	if h.has[slot/64]&(1<<(slot%64)) != 0 {
		return true
	}
	l := &h.locks[slot]
	if h.shared && !l.TryRLock() || !h.shared && !l.TryLock() {
		h.needed = append(append(h.needed[:0], h.slots...), slot)
		return false
	}
	h.slots = append(h.slots, slot)
	h.has[slot/64] |= 1 << (slot % 64)
	return true
}

// unlock unlocks all slots. again says that a transaction must be attempted again.
func (h *held) unlock(again bool) {
	for _, slot := range h.slots {
		if h.shared {
			h.locks[slot].RUnlock()
		} else {
			h.locks[slot].Unlock()
		}
		h.has[slot/64] = 0
	}
	h.slots = h.slots[:0]
	if cap(h.slots) > 4*engine.Slots {
		h.slots = nil
	}
	if again {
		h.missed++
	} else {
		h.missed, h.needed = 0, h.needed[:0]
	}
}
