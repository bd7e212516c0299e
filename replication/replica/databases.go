package replica

import (
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/ring"
)

// Databases is the number of databases. Each has keys of its own.
const Databases = 16

// The keys of database 0 are in the slots of their names. All keys of another database are in one
// slot, so that a cluster can keep them together. The engine tells them apart by their space, which
// is the number of the database until databases are swapped: see order. The factor is odd, so that the databases are in different shards
// of the memory engine.
const slotFactor = 1049

// Exchange returns the number of a database after 0 and another number were exchanged.
func Exchange(database, other uint8) uint8 {
	switch database {
	case 0:
		return other
	case other:
		return 0
	}
	return database
}

// KeyIn returns the key with a name in a database. It refers to name.
func KeyIn(database uint8, name []byte) (k engine.Key) {
	SetKey(&k, database, name)
	return k
}

// SetKey sets k to the result of KeyIn. It is faster than copying that.
func SetKey(k *engine.Key, database uint8, name []byte) {
	k.Space, k.Hash, k.Name = database, engine.Hash(name), name
	if ByName(database) {
		k.Slot = ring.Slot(name)
	} else {
		k.Slot = slotFactor * uint16(database)
	}
}

// SlotsOf returns the first slot that may have keys of a database, and the one after the last.
func SlotsOf(database uint8) (from, end int) {
	if ByName(database) {
		return 0, engine.Slots
	}
	return slotFactor * int(database), slotFactor*int(database) + 1
}

// KeysAt returns the number of keys that a database has in a slot of a replicated store. It reads no key.
func (s *Store) KeysAt(database uint8, slot uint16) int64 {
	switch from, _ := SlotsOf(database); {
	case database == 0:
		return s.SlotKeys(slot)
	case IsSpread(database):
		return s.shownIn(spreadRegion(database, slot))
	case int(slot) == from:
		return s.KeysIn(Database(database))
	}
	return 0
}

// region is a part of the keys that is counted separately: a slot of space 0, or another space. Regions
// up to 16383 are the slots, and region 16383+n is space n. See also spreadRegion.
type region uint32

const regions = engine.Slots - 1 + Databases

// regionOf returns the region whose counters in Store.slots belong to a key. Spread keys share those of database 0, but
// are counted elsewhere.
func regionOf(k *engine.Key) region {
	if k.Space == 0 || k.Space == loggedSpace || IsSpreadSpace(k.Space) {
		return region(k.Slot)
	}
	return regionOfSpace(k.Space)
}

func regionOfSpace(n uint8) region { return engine.Slots - 1 + region(n) }

// space returns the space that contains the region.
func (r region) space() uint8 {
	if r.isSpread() {
		return uint8(r >> spreadShift)
	}
	return uint8(max(r, engine.Slots-1) - (engine.Slots - 1))
}

// slot returns the slot of the region's keys.
func (r region) slot() uint16 {
	if n := r.space(); !ByName(n) {
		return slotFactor * uint16(n)
	}
	return uint16(r)
}

// spaceOf returns the space in which the engine has a region of this store.
func (s *Store) spaceOf(r region) uint8 {
	if r < engine.Slots && s.ordered() == inLog {
		return loggedSpace
	}
	return r.space()
}

// scanOf returns a scan of a region, from a hash on.
func (s *Store) scanOf(r region, from uint64, visit engine.Visitor) engine.Scan {
	return engine.Scan{Slot: r.slot(), Space: s.spaceOf(r), From: from, Visit: visit}
}

// entries returns the number of entries in a region. In a cluster, the other databases belong to the logs.
func (s *Store) entries(r region) int64 {
	if s.replicated && r >= engine.Slots {
		return 0
	}
	return s.eng.Len(r.slot(), s.spaceOf(r))
}

// shownIn returns the number of keys in a region, including the logged ones.
func (s *Store) shownIn(r region) int64 {
	if s.Logged() != nil && s.Logged().Used(r.slot()) {
		return s.keysIn(r) + s.Logged().store.keysIn(r)
	}
	return s.keysIn(r)
}

// keysIn returns the number of keys in a region. It combines two counters that are read one after
// the other.
func (s *Store) keysIn(r region) int64 {
	if r.isSpread() { // a log has no dead entries
		return s.entries(r)
	}
	return max(s.entries(r)-s.slots[r].dead.Load(), 0)
}

// versionOfMissing returns the count of changes that serves as the version of a missing key. The keys of
// all databases share the counters of the slots, so that few changes of other keys count. The counter
// stays the same when databases are swapped.
func (s *Store) versionOfMissing(k *engine.Key) *atomic.Uint64 {
	slot := k.Slot
	if !s.replicated {
		slot = uint16((k.Hash + uint64(s.ordered().database(k.Space))) % engine.Slots)
	}
	return &s.slots[slot].changed
}

// missingVersion returns the version of a missing key. It changes with each term that this node leads, because a copy does
// not show the keys that have come and gone under other leaders.
func (s *Store) missingVersion(k *engine.Key) uint64 {
	version := s.versionOfMissing(k).Load()
	if s.terms != nil {
		version += uint64(s.terms[k.Slot].Load())
	}
	return version
}

// countersOf returns the counters that include a key.
func (s *Store) countersOf(k *engine.Key) *slot { return &s.slots[regionOf(k)] }
