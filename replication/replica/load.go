package replica

import (
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// load computes the counters of each slot when the engine is opened. It uses the note of the last
// stop, or else reads all entries, without their values. Nobody else may use the store yet.
func (s *Store) load() {
	defer s.countKeys()
	if e, ok := s.eng.(engine.Noter); ok && s.readNote(e.Note()) {
		return
	}
	var next atomic.Int64
	var wg sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		wg.Go(func() {
			for i := next.Add(1) - 1; i < regions; i = next.Add(1) - 1 {
				s.loadRegion(region(i))
			}
		})
	}
	wg.Wait()
}

// loadAll is load on a single goroutine, without a note.
func (s *Store) loadAll() {
	for r := range region(regions) {
		s.loadRegion(r)
	}
	s.countKeys()
}

// loadRegion counts the entries of a region. If some cannot be read, the readable ones are still
// served, and the sweep will read the region again.
func (s *Store) loadRegion(r region) {
	if s.entries(r) == 0 {
		return
	}
	s.use(r)
	if bits := s.bitsFor(s.entries(r), 0); bits > 0 {
		t := newTree(bits)
		t.full()
		s.slots[r].tree.Store(t)
	}
	scan := s.scanOf(r, 0, loader{s})
	s.scan(&scan, true)
	if scan.Err != nil {
		s.slots[r].forget()
		s.log.Error("cannot read all entries of a slot", "database", s.ordered().database(r.space()), "slot", r.slot(), "err", scan.Err)
		s.dueBy(r, 0)
		s.unread.Store(true)
	}
}

type loader struct{ store *Store }

func (l loader) Visit(k engine.Key, e engine.Entry) bool {
	l.store.entryChanged(&k, entryState{}, l.store.stateOf(&k, &e.Meta))
	if due := l.store.dueOf(&e.Meta); due != never {
		l.store.dueBy(regionOf(&k), due)
	}
	return true
}
