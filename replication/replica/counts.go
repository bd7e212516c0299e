package replica

import (
	"math/bits"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// groupSlots is the number of slots of a group: those of one word of a SlotSet.
const groupSlots = 64

// counts are the numbers that DBSIZE and INFO show for some slots.
type counts struct {
	keys     int64
	expiring int64 // keys with an expiry
	sum      int64 // of their expiries in Unix ms, modulo 2^64
}

func (c *counts) add(more counts) {
	c.keys += more.keys
	c.expiring += more.expiring
	c.sum += more.sum
}

// census adds up the counters of slots. It remembers the sums for each group of slots, and reads the counters of a
// group again only after one of them has changed. So a write pays for no total that all processors would share.
type census struct {
	keys [regions]atomic.Int64 // entries with a visible value, including expired ones
	// fresh says that the sums of a group include all changes. A writer clears it after its change, and a reader sets
	// it before it reads the counters.
	fresh [regions/groupSlots + 1]atomic.Bool
	// totalFresh is the same for total. A writer clears it after fresh.
	totalFresh atomic.Bool

	mu     sync.Mutex // guards the fields below
	groups [engine.Slots / groupSlots]groupSums
	total  counts // of all groups
	read   int    // slots whose counters were read; tests measure the work by it
}

// groupSums has the sums for all slots of a group, and for the part of them that was last asked for.
type groupSums struct {
	all, part counts
	slots     uint64 // of the part
}

// changed must be called after the counters of a region have changed. added is the change of its number of keys.
func (c *census) changed(r region, added int64) {
	if added != 0 {
		c.keys[r].Add(added)
	}
	if fresh := &c.fresh[r/groupSlots]; fresh.Load() {
		fresh.Store(false)
	}
	if c.totalFresh.Load() {
		c.totalFresh.Store(false)
	}
}

// countKeys takes the numbers of keys from the engine. Nobody may write meanwhile.
func (s *Store) countKeys() {
	for r := range region(regions) {
		s.census.changed(r, s.keysIn(r)-s.census.keys[r].Load())
	}
}

// countsIn returns the counts of a set, including the logged keys.
func (s *Store) countsIn(set *SlotSet) (c counts) {
	s.both(func(x *Store) { c.add(x.ownCounts(set)) })
	c.keys = max(c.keys, 0)
	return c
}

// ownCounts is countsIn without the logged keys.
func (s *Store) ownCounts(set *SlotSet) counts {
	if set == All {
		c := s.countsOfSlots(nil)
		c.add(s.allSpreadCounts())
		for space := uint8(1); space < Databases; space++ {
			c.add(s.countsOf(regionOfSpace(space)))
		}
		return c
	}
	if IsSpread(set.databaseOf()) {
		return s.spreadCounts(set)
	}
	if set != nil && set.database == 0 {
		return s.countsOfSlots(set)
	}
	if space := s.ordered().space(set.databaseOf()); space > 0 {
		return s.countsOf(regionOfSpace(space))
	}
	return s.countsOfSlots(nil)
}

// countsOfSlots returns the counts of some slots of space 0.
func (s *Store) countsOfSlots(set *SlotSet) counts {
	c := &s.census
	c.mu.Lock()
	defer c.mu.Unlock()
	if set != nil {
		return s.sumGroups(set)
	}
	if !c.totalFresh.Load() {
		c.totalFresh.Store(true)
		c.total = s.sumGroups(nil)
	}
	return c.total
}

// sumGroups is countsOfSlots without the remembered total. The caller must hold census.mu.
func (s *Store) sumGroups(set *SlotSet) (sum counts) {
	c := &s.census
	for i := range c.groups {
		g := &c.groups[i]
		if set != nil && set.bits[i] != g.slots {
			g.slots = set.bits[i]
			c.fresh[i].Store(false)
		}
		if !c.fresh[i].Load() {
			c.fresh[i].Store(true)
			s.sumGroup(g, region(i*groupSlots))
		}
		if set == nil {
			sum.add(g.all)
		} else {
			sum.add(g.part)
		}
	}
	return sum
}

// sumGroup computes the sums of the group that begins with a slot. The caller must hold census.mu.
func (s *Store) sumGroup(g *groupSums, first region) {
	g.part = s.sumSlots(first, g.slots)
	g.all = s.sumSlots(first, ^g.slots)
	g.all.add(g.part)
	s.census.read += groupSlots
}

// sumSlots returns the counts of the slots first+i, for each bit i of a word.
func (s *Store) sumSlots(first region, slots uint64) (c counts) {
	for ; slots != 0; slots &= slots - 1 {
		c.add(s.countsOf(first + region(bits.TrailingZeros64(slots))))
	}
	return c
}

// countsOf returns the counts of a region.
func (s *Store) countsOf(r region) counts {
	x := &s.slots[r]
	return counts{s.census.keys[r].Load(), x.expiring.Load(), x.expirySum.Load()}
}
