package replica

import (
	"iter"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// Listed is a record of a page, without its values.
type Listed struct {
	Key  engine.Key // Name is the page's own copy
	Hash uint64     // of its vector; 0 if it is unknown or the record is damaged, so that the record must be read
}

// StartRange lists the records of a slot in order, including tombstones, with hashes from `from` to
// below end. An end of 0 means no end. It lists about most records, but always all of the same hash.
// If there are more, next is the hash to continue from. It calls done once with the result, before
// it returns or later from any goroutine.
func (s *Store) StartRange(slot uint16, from, end uint64, most int, done listed) {
	l := &lister{store: s, end: end, most: max(most, 1)}
	l.start(slot, from, l, done)
}

// listed receives a page of records, and the hash at which the next page starts if there are more.
type listed = func(page []Listed, next uint64, more bool, err error)

// lister collects the records of a page.
type lister struct {
	pager
	store *Store
	end   uint64
	most  int
	page  []Listed
	names []byte // memory for names, which the page refers to
}

// start starts a scan with a visitor that collects records in l.
func (l *lister) start(slot uint16, from uint64, visit engine.Visitor, done listed) {
	if l.store.sealed.Load() {
		done(nil, 0, false, ErrSealed)
		return
	}
	l.store.startScan(&engine.Scan{Slot: slot, From: from, Visit: visit}, func(scan *engine.Scan) {
		if scan.Err != nil {
			done(nil, 0, false, scan.Err)
			return
		}
		done(l.page, l.next, l.more, nil)
	})
}

// Visit implements engine.Visitor.
func (l *lister) Visit(k engine.Key, e engine.Entry) bool {
	if l.end != 0 && k.Hash >= l.end || l.full(&k, len(l.page) >= l.most) {
		return false
	}
	hash := hashOf(&e.Meta)
	if l.store.damaged.has(&k) {
		hash = 0
	}
	l.list(k, hash)
	return true
}

// list adds a record to the page.
func (l *lister) list(k engine.Key, hash uint64) {
	n := len(k.Name)
	if cap(l.names)-len(l.names) < n {
		l.names = make([]byte, 0, max(n, 4096))
	}
	from := len(l.names)
	l.names = append(l.names, k.Name...)
	k.Name = l.names[from : from+n : from+n]
	l.page = append(l.page, Listed{k, hash})
}

// Digest returns the digest of a slot. Equal data gives equal digests on all engines; an empty slot
// has 0. Each write updates it, so the call reads no record. The Store must have
// Options.Replicated.
func (s *Store) Digest(slot uint16) uint64 { return s.slots[slot].digest.Load() }

// Used returns those of the given slots that have had records since the start, and possibly others,
// with their indexes. slots must be ascending. It makes repeated checks of all slots cheap, because
// it skips 64 unused slots at a time. The Store must have Options.Replicated.
func (s *Store) Used(slots []uint16) iter.Seq2[int, uint16] {
	return func(yield func(int, uint16) bool) {
		at, bits := -1, uint64(0)
		for i, slot := range slots {
			if n := int(slot / 64); n != at {
				at, bits = n, s.used[n].Load()
			}
			if bits&(1<<(slot%64)) != 0 && !yield(i, slot) {
				return
			}
		}
	}
}

// use marks a slot as used. This must happen before its digest changes.
func (s *Store) use(r region) {
	if w, bit := &s.used[r/64], uint64(1)<<(r%64); w.Load()&bit == 0 {
		w.Or(bit)
	}
}

// RecordsIn returns the number of records of a slot, including tombstones and expired ones.
func (s *Store) RecordsIn(slot uint16) int64 { return s.entries(region(slot)) }

// Clock returns the clock that issues the times of dots.
func (s *Store) Clock() *record.Clock { return s.clock }

// Actor returns this process's ID in dots.
func (s *Store) Actor() uint64 { return s.actor.Load() }

// NewActor gives this process a new random ID. An entry of a vector means that all dots up to it
// were seen. So a process that may have lost records must not continue with the ID that their dots
// have.
func (s *Store) NewActor() {
	for {
		if old, actor := s.actor.Load(), s.random(); actor != 0 && actor != old && s.actor.CompareAndSwap(old, actor) {
			return
		}
	}
}
