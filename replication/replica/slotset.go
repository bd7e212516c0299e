package replica

import (
	"iter"
	"math"
	"math/bits"
	"slices"

	"github.com/rldb/rldb/engine"
)

// SlotSet is a set of slots of database 0 or of a spread one, or one of the other databases. A nil set contains all
// slots of database 0. A set must not change after it was passed on.
type SlotSet struct {
	bits     [engine.Slots / 64]uint64
	database uint8 // unless ByName is true of it, the set has no slots
}

// Database returns the set of all keys of a database.
func Database(d uint8) *SlotSet {
	if d == 0 {
		return nil
	}
	set := &SlotSet{database: d}
	for i := 0; IsSpread(d) && i < len(set.bits); i++ {
		set.bits[i] = math.MaxUint64
	}
	return set
}

// In returns the set of the same slots in database 0 or in a spread one.
func (s *SlotSet) In(database uint8) *SlotSet {
	switch {
	case s == nil:
		return Database(database)
	case s.database == database:
		return s
	}
	return &SlotSet{s.bits, database}
}

// Within returns the set of the keys that a database has in some slots.
func Within(database uint8, slots []uint16) *SlotSet {
	set := new(SlotSet)
	if ByName(database) {
		set.database = database
		for _, slot := range slots {
			set.Add(slot)
		}
	} else if slices.Contains(slots, slotFactor*uint16(database)) {
		set.database = database
	}
	return set
}

// All is the set of all keys of all databases.
var All = new(SlotSet)

// regions returns the regions in which the keys of a set are, in ascending order. It begins at a slot,
// unless all keys are in one region.
func (s *Store) regions(set *SlotSet, from int) iter.Seq[region] {
	if set == All {
		return func(yield func(region) bool) {
			for r := region(0); r < regions && yield(r); r++ {
			}
		}
	}
	if IsSpread(set.databaseOf()) {
		return func(yield func(region) bool) {
			for slot := from; slot < engine.Slots; slot++ {
				if set.Has(uint16(slot)) && !yield(spreadRegion(set.database, uint16(slot))) {
					return
				}
			}
		}
	}
	space, all := uint8(0), set == nil || set.database > 0
	switch {
	case set == nil:
		space = s.ordered().space(0)
	case all:
		space = s.ordered().space(set.database)
	}
	return func(yield func(region) bool) {
		if space > 0 {
			yield(regionOfSpace(space))
			return
		}
		for slot := from; slot < engine.Slots; slot++ {
			if (all || set.Has(uint16(slot))) && !yield(region(slot)) {
				return
			}
		}
	}
}

// databaseOf returns the database of the set's keys.
func (s *SlotSet) databaseOf() uint8 {
	if s == nil {
		return 0
	}
	return s.database
}

// Add adds a slot.
func (s *SlotSet) Add(slot uint16) { s.bits[slot/64] |= 1 << (slot % 64) }

// Has reports whether a slot is in the set.
func (s *SlotSet) Has(slot uint16) bool { return s == nil || s.bits[slot/64]&(1<<(slot%64)) != 0 }

// Len returns the number of slots in the set.
func (s *SlotSet) Len() int {
	if s == nil {
		return engine.Slots
	}
	n := 0
	for _, b := range s.bits {
		n += bits.OnesCount64(b)
	}
	return n
}
