package ring

import (
	"math/bits"
	"sync/atomic"
)

// Marks is a set of slots that several goroutines may use at once. It takes 2 KB, so it stays in the processor's caches.
// The zero Marks is empty.
type Marks struct{ words [Slots / 64]atomic.Uint64 }

// Has reports whether a slot is in the set.
func (m *Marks) Has(slot uint16) bool { return m.words[slot/64].Load()&(1<<(slot%64)) != 0 }

// Add adds a slot.
func (m *Marks) Add(slot uint16) {
	if !m.Has(slot) { // a read is cheaper than a write
		m.words[slot/64].Or(1 << (slot % 64))
	}
}

// Remove removes a slot.
func (m *Marks) Remove(slot uint16) { m.words[slot/64].And(^(uint64(1) << (slot % 64))) }

// SetAll adds all slots, or removes them.
func (m *Marks) SetAll(in bool) {
	var word uint64
	if in {
		word = ^word
	}
	for i := range m.words {
		m.words[i].Store(word)
	}
}

// Empty reports whether the set has no slots.
func (m *Marks) Empty() bool {
	for i := range m.words {
		if m.words[i].Load() != 0 {
			return false
		}
	}
	return true
}

// Take removes all slots, and calls f for each in ascending order. f may add its slot again.
func (m *Marks) Take(f func(slot uint16)) {
	for i := range m.words {
		for word := m.words[i].Swap(0); word != 0; word &= word - 1 {
			f(uint16(64*i + bits.TrailingZeros64(word)))
		}
	}
}
