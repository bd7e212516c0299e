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

// KeyIn returns the key with a name in a database. It refers to name.
func KeyIn(database uint8, name []byte) (k engine.Key) {
	SetKey(&k, database, name)
	return k
}

// SetKey sets k to the result of KeyIn. It is faster than copying that.
func SetKey(k *engine.Key, database uint8, name []byte) {
	k.Space, k.Hash, k.Name = database, engine.Hash(name), name
	if database == 0 {
		k.Slot = ring.Slot(name)
	} else {
		k.Slot = slotFactor * uint16(database)
	}
}

// region is a part of the keys that is counted separately: a slot of space 0, or another space. Regions
// up to 16383 are the slots, and region 16383+n is space n.
type region uint16

const regions = engine.Slots - 1 + Databases

func regionOf(k *engine.Key) region {
	if k.Space == 0 || k.Space == loggedSpace {
		return region(k.Slot)
	}
	return regionOfSpace(k.Space)
}

func regionOfSpace(n uint8) region { return engine.Slots - 1 + region(n) }

// space returns the space that contains the region.
func (r region) space() uint8 { return uint8(max(r, engine.Slots-1) - (engine.Slots - 1)) }

// slot returns the slot of the region's keys.
func (r region) slot() uint16 {
	if n := r.space(); n > 0 {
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
func (s *Store) keysIn(r region) int64 { return max(s.entries(r)-s.slots[r].dead.Load(), 0) }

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

// countersOf returns the counters that include a key.
func (s *Store) countersOf(k *engine.Key) *slot { return &s.slots[regionOf(k)] }
