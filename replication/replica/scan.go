package replica

import (
	"bytes"
	"errors"
	"math"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// Cursor is a position in the order of a database's keys: the slot, followed by the top hashBits
// bits of the key's hash. In a database with one slot, that counts as 0. Keys with the same cursor are never
// split. A cursor stays below 2^53, because clients written in JavaScript need that. 0 is the start.
type Cursor uint64

const (
	hashBits  = 39
	hashShift = 64 - hashBits
)

// EndCursor is greater than all cursors.
const EndCursor = Cursor(engine.Slots) << hashBits

// CursorAt returns the cursor of a slot's first key.
func CursorAt(slot uint16) Cursor { return Cursor(slot) << hashBits }

// Slot returns the slot of a cursor that is less than EndCursor.
func (c Cursor) Slot() int { return int(c >> hashBits) }

// ErrWait means that a call would have to wait for a disk, but must not.
var ErrWait = errors.New("replica: it takes a while")

// Visit is called with a key and the type of its value. The key is locked, so Visit must not block.
// name is valid until it returns.
type Visit func(name []byte, kind record.Type)

// Scan visits at least count keys of some slots from a cursor on, or all remaining ones. It returns
// the cursor to continue from, or 0 at the end. An iteration visits every key exactly once that
// exists from its first call to its last. If Scan would have to wait for a disk and wait is not
// set, it returns ErrWait, but it may have visited some keys before.
func (s *Store) Scan(slots *SlotSet, from Cursor, count int, now int64, wait bool, visit Visit) (Cursor, error) {
	v := visitor{now: now, count: count, visit: visit}
	hash := uint64(from) << hashShift
	for r := range s.regions(slots, int(from>>hashBits)) {
		start := r.cursor()
		if start>>hashBits != from>>hashBits {
			hash = 0
		}
		switch {
		case s.entries(r) == 0 && s.loggedIn(r) == 0:
			continue
		case v.seen >= v.count:
			return start, nil
		}
		if err := s.visitAll(r, hash, &v, wait); err != nil {
			return 0, err
		}
		if v.more {
			return start | Cursor(v.prefix), nil
		}
	}
	return 0, nil
}

// cursor returns the cursor of the region's first key.
func (r region) cursor() Cursor {
	if !ByName(r.space()) {
		return 0
	}
	return CursorAt(r.slot())
}

// loggedIn returns the number of logged keys in a region.
func (s *Store) loggedIn(r region) int64 {
	if s.Logged() == nil {
		return 0
	}
	return s.Logged().store.entries(r)
}

// visitAll is visit for the plain and the logged keys of a region. It visits both up to the same cursor. The plain ones
// come first, so that it misses no key that is moved to the log meanwhile.
func (s *Store) visitAll(r region, from uint64, v *visitor, wait bool) error {
	if s.loggedIn(r) == 0 {
		return s.visit(r, from, v, wait)
	}
	if s.sealed.Load() {
		return ErrSealed
	}
	stores, count, end := []*Store{s, s.Logged().store}, v.count, uint64(0)
	for _, store := range stores {
		if v.hard || store.entries(r) <= int64(count-v.seen) {
			continue
		}
		probe := visitor{now: v.now, count: count - v.seen, end: end, visit: func([]byte, record.Type) {}}
		if err := store.visit(r, from, &probe, wait); err != nil {
			return err
		}
		if probe.more {
			end = probe.prefix
		}
	}
	v.end = end
	if !v.hard {
		v.count = math.MaxInt
	}
	for _, store := range stores {
		if store.entries(r) == 0 {
			continue
		}
		if err := store.visit(r, from, v, wait); err != nil {
			return err
		}
	}
	v.count = count
	v.end = 0
	v.prefix = end
	v.more = end != 0
	return nil
}

// visit passes the keys of a region to the visitor, from a hash on, until it has seen enough. It
// unlocks the region regularly while it skips many entries.
func (s *Store) visit(r region, from uint64, v *visitor, wait bool) error {
	if s.sealed.Load() {
		return ErrSealed
	}
	for {
		v.prefix = from >> hashShift
		v.more = false
		v.passed = 0
		v.paused = false
		scan := s.scanOf(r, from, v)
		s.scan(&scan, wait)
		if scan.Err != nil || !v.paused {
			return scan.Err
		}
		from = v.prefix << hashShift
	}
}

// ScanSlot visits up to count keys of one slot of database 0. See Scan for wait.
func (s *Store) ScanSlot(slot uint16, count int, now int64, wait bool, visit Visit) error {
	return s.visitAll(region(slot), 0, &visitor{now: now, count: count, visit: visit, hard: true}, wait)
}

type visitor struct {
	now    int64
	count  int
	visit  Visit
	hard   bool   // stop exactly at count, even between keys with the same cursor
	end    uint64 // stop at this prefix, unless it is 0
	seen   int
	prefix uint64
	more   bool
	passed int  // entries without a visible value since the slot was locked
	paused bool // continue at prefix
}

// maxPassed bounds the entries without a visible value that are skipped while a slot is locked.
// Entries with the same cursor are never split.
const maxPassed = 1024

func (v *visitor) Visit(k engine.Key, e engine.Entry) bool {
	prefix := k.Hash >> hashShift
	if v.end != 0 && prefix >= v.end {
		return false
	}
	v.more = v.seen >= v.count && (v.hard || prefix != v.prefix)
	v.paused = !v.more && v.passed >= maxPassed && prefix != v.prefix
	v.prefix = prefix
	if v.more || v.paused {
		return false
	}
	if !absentAt(shownOf(&e.Meta), v.now) {
		v.seen++
		v.visit(k.Name, typeOf(&e.Meta))
	} else {
		v.passed++
	}
	return true
}

// pager ends a page of a scan, so that the slot is not locked for long. It counts entries, and stops
// only between two hashes, so that the next page can start there.
type pager struct {
	seen int    // on this page
	last uint64 // hash of the last entry
	next uint64 // hash at which the next page starts
	more bool   // there is a next page
}

// full reports whether the page ends before k, because it has enough entries. Otherwise it counts k.
func (p *pager) full(k *engine.Key, enough bool) bool {
	if enough && k.Hash != p.last {
		p.next, p.more = k.Hash, true
		return true
	}
	p.seen, p.last = p.seen+1, k.Hash
	return false
}

// keyPage collects the keys of a page, with copies of their names.
type keyPage struct {
	pager
	keys []engine.Key
}

// Visit implements engine.Visitor.
func (p *keyPage) Visit(k engine.Key, _ engine.Entry) bool {
	if p.full(&k, p.seen >= sweepPage) {
		return false
	}
	k.Name = bytes.Clone(k.Name)
	p.keys = append(p.keys, k)
	return true
}

// pages scans a region page by page. p must be part of visit. After each page, when nothing is
// locked, it calls after.
func (s *Store) pages(r region, p *pager, visit engine.Visitor, wait bool, after func() error) error {
	for p.next, p.more = 0, true; p.more; {
		p.seen, p.more = 0, false
		scan := s.scanOf(r, p.next, visit)
		s.scan(&scan, wait)
		if scan.Err != nil {
			return scan.Err
		}
		if err := after(); err != nil {
			return err
		}
	}
	return nil
}

// scan runs a scan to its end. If it would have to wait for a disk and wait is not set, it fails
// with ErrWait.
func (s *Store) scan(x *engine.Scan, wait bool) {
	if s.eng.TryScan(x) {
		return
	}
	if !wait {
		x.Err = ErrWait
		return
	}
	ended := make(chan struct{})
	x.Done = func(*engine.Scan) { close(ended) }
	s.eng.StartScan(x)
	<-ended
}

// startScan calls done at the end of a scan, before it returns or later from any goroutine.
func (s *Store) startScan(x *engine.Scan, done func(*engine.Scan)) {
	if s.eng.TryScan(x) {
		done(x)
		return
	}
	x.Done = done
	s.eng.StartScan(x)
}

// CursorOf returns the cursor at which a scan of a database finds a key.
func (s *Store) CursorOf(database uint8, name []byte) Cursor {
	k := s.ordered().stored(KeyIn(database, name))
	return regionOf(&k).cursor() | Cursor(k.Hash>>hashShift)
}
