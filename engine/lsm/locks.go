package lsm

import (
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// slotLock guards the entries and counts of a slot, and the position of their last change.
type slotLock struct {
	mu   sync.RWMutex
	slow atomic.Int32 // number of goroutines that hold or want it, and may wait for the disk with it
	last engine.Position
}

// wait locks the slot for a goroutine that may wait for the disk. leave unlocks it.
func (l *slotLock) wait(shared bool) {
	l.slow.Add(1)
	if shared {
		l.mu.RLock()
	} else {
		l.mu.Lock()
	}
}

func (l *slotLock) leave(shared bool) {
	l.unlock(shared)
	l.slow.Add(-1)
}

// maxYields bounds how often try lets other goroutines run.
const maxYields = 200

// try locks the slot if it is free. It waits a moment for a holder that does not use the disk, because that
// costs less than to start the transaction.
func (l *slotLock) try(shared bool) bool {
	for range maxYields {
		if shared && l.mu.TryRLock() || !shared && l.mu.TryLock() {
			return true
		}
		if l.slow.Load() > 0 {
			break
		}
		runtime.Gosched()
	}
	return false
}

func (l *slotLock) unlock(shared bool) {
	if shared {
		l.mu.RUnlock()
	} else {
		l.mu.Unlock()
	}
}

// locks are the locks of all slots. There is one for each slot, with all spaces. Whoever waits for them takes
// them in ascending order, so that transactions cannot deadlock.
type locks [engine.Slots]slotLock

// held has the locks that one goroutine holds for its transaction. Other goroutines may hold a shared lock
// at the same time.
type held struct {
	locks  *locks
	shared bool
	waits  bool // the goroutine may wait for the disk, and for locks
	slots  []uint16
	has    [engine.Slots / 64]uint64 // a set of the same slots

	needed []uint16 // must be locked at the next attempt, because a transaction has asked for them
	missed int      // number of attempts in a row that have missed a lock
}

// maxMissed is the number of attempts after which all slots are locked. So a transaction ends, whatever
// others do and whatever it asks for.
const maxMissed = 4

// lock locks the slots of keys, and those that the last attempt has missed. It returns false if it would have
// to wait, but must not. The caller must call unlock in either case.
func (h *held) lock(keys []engine.Key) bool {
	if !h.waits {
		return !slices.ContainsFunc(keys, func(k engine.Key) bool { return !h.try(k.Slot) })
	}
	for i := range keys {
		h.slots = append(h.slots, keys[i].Slot)
	}
	h.slots = append(h.slots, h.needed...)
	if h.missed >= maxMissed {
		for slot := range uint16(engine.Slots) {
			h.slots = append(h.slots, slot)
		}
	}
	slices.Sort(h.slots)
	h.slots = slices.Compact(h.slots)
	for _, slot := range h.slots {
		h.locks[slot].wait(h.shared)
		h.has[slot/64] |= 1 << (slot % 64)
	}
	return true
}

// try locks one more slot, if it is not locked yet. It gives up soon, because waiting could be a deadlock. If it
// returns false, lock will lock the slot.
func (h *held) try(slot uint16) bool {
	if h.has[slot/64]&(1<<(slot%64)) != 0 {
		return true
	}
	l := &h.locks[slot]
	if !l.try(h.shared) {
		h.needed = append(append(h.needed[:0], h.slots...), slot)
		return false
	}
	if h.waits {
		l.slow.Add(1)
	}
	h.slots = append(h.slots, slot)
	h.has[slot/64] |= 1 << (slot % 64)
	return true
}

// unlock unlocks all slots. again says that a transaction must be attempted again.
func (h *held) unlock(again bool) {
	for _, slot := range h.slots {
		if h.waits {
			h.locks[slot].leave(h.shared)
		} else {
			h.locks[slot].unlock(h.shared)
		}
		h.has[slot/64] = 0
	}
	h.slots = h.slots[:0]
	if cap(h.slots) > 4*engine.Slots {
		h.slots = nil
	}
	if again && h.waits {
		h.missed++
	} else {
		h.missed, h.needed = 0, h.needed[:0]
	}
}
