package replica

import (
	"errors"
	"iter"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// In a cluster, each database from 1 to 15 has a spread form: another database, whose keys are in the slots of their names
// and always logged. A cluster uses one form at a time, and changes only from the first to the second.
//
// That change is one entry, the mark, in the log of the first form's slot. The log rejects every later transaction on keys
// of the first form. So a node that has not learned of the change can neither write such a key nor miss a spread one.

// ErrSpread ends a transaction that has had no effect, because the database of a key has been spread.
var ErrSpread = errors.New("replica: the database has been spread")

// Spread returns the spread form of a database from 1 to 15.
func Spread(database uint8) uint8 { return markSpace + database }

// IsSpread reports whether a database is the spread form of another one.
func IsSpread(database uint8) bool { return database-markSpace-1 < Databases-1 }

// Unspread is the inverse of Spread. It returns other databases as they are.
func Unspread(database uint8) uint8 {
	if IsSpread(database) {
		return database - markSpace
	}
	return database
}

// IsDatabase reports whether a number is that of a database, in either form.
func IsDatabase(n uint8) bool { return n < Databases || IsSpread(n) }

// ByName reports whether the keys of a database are in the slots of their names.
func ByName(database uint8) bool { return database == 0 || IsSpread(database) }

// IsSpreadSpace reports whether a space has marks or spread keys. Version 0.2.0 does not know these spaces.
func IsSpreadSpace(space uint8) bool { return space-markSpace < Databases }

var markName = []byte("spread")

// MarkKey returns the key of the mark of a database from 1 to 15. Its value means nothing.
func MarkKey(database uint8) engine.Key {
	return engine.Key{Slot: slotFactor * uint16(database), Space: markSpace, Hash: engine.Hash(markName), Name: markName}
}

// HasMark reports whether this node has a copy of a database's mark. That may not be committed.
func (s *Store) HasMark(database uint8) bool {
	return database-1 < Databases-1 && s.eng.Len(slotFactor*uint16(database), markSpace) > 0
}

// OnSpreadError sets a function that is called whenever the log rejects a transaction with ErrSpread. It must not block.
func (s *Store) OnSpreadError(f func()) { s.onSpreadError.Store(&f) }

// rejectsSpread fails a transaction if its key i is in a database that has a mark.
func (l *Logged) rejectsSpread(t *Txn, i int) bool {
	if !l.store.HasMark(t.eng.Keys[i].Space) {
		return false
	}
	t.parts.err = ErrSpread
	if f := l.plain.onSpreadError.Load(); f != nil {
		(*f)()
	}
	return true
}

// spreadShift is the position of the space in a region of spread keys. Such a region has its slot in the lower bits. Its
// counters are not those of Store.slots.
const spreadShift = 16

func spreadRegion(database uint8, slot uint16) region {
	return region(database)<<spreadShift | region(slot)
}

func (r region) isSpread() bool { return r >= 1<<spreadShift }

// everyRegion returns all regions that may have keys, including the spread ones.
func everyRegion(yield func(region) bool) {
	for r := range region(regions) {
		if !yield(r) {
			return
		}
	}
	for d := uint8(1); d < Databases; d++ {
		for slot := range uint16(engine.Slots) {
			if !yield(spreadRegion(Spread(d), slot)) {
				return
			}
		}
	}
}

// spreadCensus has the counters of a spread database. It exists from the database's first key on.
type spreadCensus struct {
	all   liveCounts
	slots [engine.Slots]liveCounts
}

// liveCounts are counts that many goroutines change.
type liveCounts struct{ keys, expiring, sum atomic.Int64 }

func (c *liveCounts) add(more counts) {
	c.keys.Add(more.keys)
	c.expiring.Add(more.expiring)
	c.sum.Add(more.sum)
}

func (c *liveCounts) load() counts { return counts{c.keys.Load(), c.expiring.Load(), c.sum.Load()} }

// spreadChanged is entryChanged for a spread key.
func (s *Store) spreadChanged(k *engine.Key, from, to entryState) {
	more := counts{one(to.visible) - one(from.visible), one(to.shown > 0) - one(from.shown > 0), max(to.shown, 0) - max(from.shown, 0)}
	if more == (counts{}) {
		return
	}
	at := &s.spread[Unspread(k.Space)]
	if at.Load() == nil {
		at.CompareAndSwap(nil, new(spreadCensus))
	}
	c := at.Load()
	c.all.add(more)
	c.slots[k.Slot].add(more)
	s.expiring.Add(more.expiring)
}

// spreadCounts returns the counts of a set of spread keys.
func (s *Store) spreadCounts(set *SlotSet) (sum counts) {
	c := s.spread[Unspread(set.database)].Load()
	if c == nil {
		return sum
	}
	if set.Len() == engine.Slots {
		return c.all.load()
	}
	for slot := range uint16(engine.Slots) {
		if set.Has(slot) {
			sum.add(c.slots[slot].load())
		}
	}
	return sum
}

// allSpreadCounts returns the counts of all spread keys.
func (s *Store) allSpreadCounts() (sum counts) {
	for d := range s.spread {
		if c := s.spread[d].Load(); c != nil {
			sum.add(c.all.load())
		}
	}
	return sum
}

// HasSpreadKeys reports whether this node has keys in the spread form of a database from 0 to 15.
func (s *Store) HasSpreadKeys(database uint8) bool {
	if s.Logged() == nil {
		return false
	}
	c := s.Logged().store.spread[database].Load()
	return c != nil && c.all.keys.Load() > 0
}

// usedSpreadRegions returns the spread regions that have keys, with their counts.
func (s *Store) usedSpreadRegions() iter.Seq2[region, counts] {
	return func(yield func(region, counts) bool) {
		for d := range uint8(Databases) {
			c := s.spread[d].Load()
			for slot := uint16(0); c != nil && slot < engine.Slots; slot++ {
				if n := c.slots[slot].load(); n.keys > 0 && !yield(spreadRegion(Spread(d), slot), n) {
					return
				}
			}
		}
	}
}

// loadSpread counts the spread keys. Nobody may write meanwhile.
func (l *Logged) loadSpread() {
	x := l.store
	for d := uint8(1); d < Databases; d++ {
		x.spread[d].Store(nil)
		for slot := range uint16(engine.Slots) {
			if !l.Used(slot) || x.eng.Len(slot, Spread(d)) == 0 {
				continue
			}
			scan := x.scanOf(spreadRegion(Spread(d), slot), 0, loader{x})
			x.scan(&scan, true)
			if scan.Err != nil {
				x.log.Error("cannot read all entries of a slot", "database", d, "slot", slot, "err", scan.Err)
			}
		}
	}
}
