package replica

import (
	"bytes"
	"errors"
	"time"

	"github.com/rldb/rldb/engine"
)

// The sweep removes expired keys in the background. It needs no memory for each key. Instead, each
// slot has a time before which nothing in it expires, and only slots whose time has come are read.
// The sweep works for at most sweepWork in every sweepEvery, which is a quarter of one core.
// Expired keys that remain are invisible and wait for the next round.
const (
	sweepEvery = 100 * time.Millisecond
	sweepWork  = 25 * time.Millisecond
	// sweepPage is the number of entries that are read while a lock is held.
	sweepPage = 256
	// sweepKeys is the number of expired keys from which on they are removed together, because an
	// engine that waits for a disk needs the same time for one key as for all of them.
	sweepKeys = 64
)

func (s *Store) sweepLoop() {
	tick := time.NewTicker(sweepEvery)
	defer tick.Stop()
	sw, gr, ver := newSweeper(s), newGrower(s), verifier{store: s}
	for {
		select {
		case <-s.stop:
			return
		case start := <-tick.C:
			if s.sweeps() && !s.sealed.Load() && (s.replicated || s.expiring.Load() > 0) {
				sw.timedRound(start.Add(sweepWork))
			}
			if !s.replicated {
				until := time.Now().Add(sweepWork)
				s.collectGarbage(func() bool { return time.Now().After(until) })
			}
			if s.replicated {
				until := time.Now().Add(growWork)
				gr.round(func() bool { return time.Now().After(until) })
			}
			if verifying && s.replicated {
				ver.round(time.Now().Add(verifyWork))
			}
		}
	}
}

// sweeper is the state of the sweep: the next slot, and the expired keys that it has found but not
// yet removed, with their slots.
type sweeper struct {
	store *Store
	next  region
	page  page
	found []region
	txn   Txn
	recs  Records
	gone  remover
}

func newSweeper(s *Store) *sweeper { return &sweeper{store: s, page: page{store: s}} }

// Sweep processes all slots that are due, and adapts the digest trees to the sizes of their slots.
// It is for a Manual store. Only one task at a time may call it.
func (s *Store) Sweep() {
	if s.sweeps() {
		s.manual.round(func() bool { return false })
	}
	s.collectGarbage(func() bool { return false })
	s.grower.round(func() bool { return false })
}

// timedRound is a round that ends at a time. It is counted.
func (w *sweeper) timedRound(until time.Time) {
	began, cut := time.Now(), false
	w.round(func() bool {
		cut = time.Now().After(until)
		return cut
	})
	w.store.sweepTime.Add(int64(time.Since(began)))
	if cut {
		w.store.sweepsCut.Add(1)
	}
}

// round processes the slots that are due until late returns true.
func (w *sweeper) round(late func() bool) {
	s := w.store
	now := s.clock.Milli() // read the clock again only after work, because 16384 reads are expensive
	if !s.due.take(now) {
		return
	}
	for range regions {
		r := w.next
		w.next = (w.next + 1) % regions
		if at := s.slots[r].due.Load(); at > now {
			s.due.lower(at)
			continue
		}
		if !w.region(r) || late() {
			s.due.lower(0) // the other slots were not looked at
			break
		}
		now = s.clock.Milli()
	}
	w.remove()
}

// region finds the expired keys of a region. It returns false if some cannot be removed. It first
// sets the region's due time to never. So if an expiry is set meanwhile, which lowers the due time, it is
// not lost.
func (w *sweeper) region(r region) bool {
	s := w.store
	s.slots[r].due.Store(never)
	w.page.now = s.clock.Milli()
	w.page.earliest = never
	for from, more := uint64(0), true; more; {
		if n := len(w.found); n == 0 || w.found[n-1] != r {
			w.found = append(w.found, r)
		}
		w.page.seen, w.page.more = 0, false
		scan := s.scanOf(r, from, &w.page)
		s.scan(&scan, true)
		if scan.Err != nil {
			s.log.Error("cannot search a slot for expired keys", "slot", r.slot(), "err", scan.Err)
			s.dueBy(r, w.page.now+1000)
			return true
		}
		if len(w.page.ends) >= sweepKeys && !w.remove() {
			s.dueBy(r, w.page.now+1000)
			return false
		}
		from, more = w.page.next, w.page.more
	}
	s.dueBy(r, w.page.earliest)
	return true
}

// remove removes the keys that were found. If that fails, their slots are due again in a second. It
// returns false if the engine refuses writes, which the engine has logged.
func (w *sweeper) remove() bool {
	keys := w.page.keys()
	err := w.drop(keys)
	refused := err != nil && !errors.Is(err, engine.ErrCorrupt)
	if err != nil && !refused {
		for i := range keys { // a damaged key must not block the others
			_ = w.drop(keys[i : i+1])
		}
	}
	if err != nil {
		for _, r := range w.found {
			w.store.dueBy(r, w.page.now+1000)
		}
	}
	w.page.reset()
	w.found = w.found[:0]
	return !refused
}

// drop removes the keys that have expired.
func (w *sweeper) drop(keys []engine.Key) error {
	if len(keys) == 0 {
		return nil
	}
	if w.store.replicated {
		return w.mark(keys)
	}
	w.txn.resetRemoval(w.store, w.page.now, &w.gone)
	for _, k := range keys {
		w.txn.Key(k)
	}
	w.store.complete(&w.txn)
	w.gone.end()
	return w.txn.Err()
}

// page collects the expired keys among the next sweepPage entries of a slot, and keeps them until
// reset.
type page struct {
	pager
	store    *Store
	now      int64
	earliest int64        // earliest due time of the entries that remain
	found    []engine.Key // without their names
	names    bytes.Buffer
	ends     []int // end positions in names
}

func (p *page) reset() {
	p.names.Reset()
	p.found, p.ends = p.found[:0], p.ends[:0]
}

// Visit implements engine.Visitor.
func (p *page) Visit(k engine.Key, e engine.Entry) bool {
	if p.full(&k, p.seen >= sweepPage) {
		return false
	}
	if at := p.store.dueOf(&e.Meta); at <= p.now {
		p.names.Write(k.Name)
		p.ends = append(p.ends, p.names.Len())
		p.found = append(p.found, engine.Key{Slot: k.Slot, Space: k.Space, Hash: k.Hash})
	} else {
		p.earliest = min(p.earliest, at)
	}
	return true
}

// keys returns the expired keys. They are valid until reset.
func (p *page) keys() []engine.Key {
	from := 0
	for i, end := range p.ends {
		p.found[i].Name = p.names.Bytes()[from:end]
		from = end
	}
	return p.found
}

// reap removes expired entries that a read has found. If that would have to wait for a disk, it
// leaves them to the sweep. They are invisible in both cases.
func (s *Store) reap(t *Txn) {
	if t.eng.Mode != engine.Read || s.replicated || s.keeping.Load() {
		return // a write has removed them itself, or the sweep will
	}
	if t.order == inLog {
		return // only a write of the log may remove them
	}
	var w Txn
	var r remover
	w.resetRemoval(s, t.now, &r)
	for i := range t.eng.Keys {
		w.Key(t.eng.Keys[i])
	}
	if s.eng.Try(&w.eng) && !w.excluded {
		w.ended()
	} else {
		s.dueAll(t)
	}
	r.end()
}

// dueAll makes the slots of a transaction's keys due for the sweep.
func (s *Store) dueAll(t *Txn) {
	if t.eng.Mode != engine.Read || s.replicated {
		return
	}
	for i := range t.eng.Keys {
		s.dueBy(regionOf(&t.eng.Keys[i]), t.now)
	}
}

// markKeys bounds the number of records that the sweep of a replicated store holds in memory at a
// time, because it must read their values to write them again.
const markKeys = 8

// mark writes expired records again. Their metas then say that they have expired, bytes of values
// that expired long enough ago are cut, and missing hashes are added. No record is removed, and no
// version changes.
func (w *sweeper) mark(keys []engine.Key) error {
	for len(keys) > 0 {
		few := keys[:min(len(keys), markKeys)]
		keys = keys[len(few):]
		w.recs.Reset(w.store, Write, marker{&w.gone})
		for _, k := range few {
			w.recs.Key(k)
		}
		w.store.DoRecords(&w.recs)
		w.gone.end()
		err := w.recs.Err()
		w.recs.Trim()
		if err != nil {
			return err
		}
	}
	return nil
}

// marker is the step of mark. It changes the current record, so a record that was written meanwhile
// stays as it is.
type marker struct{ gone *remover }

// Decide implements RecordStep. It skips damaged records, which wait for repair.
func (m marker) Decide(r *Records) {
	m.gone.report(&r.transaction)
	for i := range r.Len() {
		w, err := r.Versioned(i)
		if err != nil {
			r.store.dueBy(regionOf(&r.eng.Keys[i]), r.now+cutAfter)
			continue
		}
		if w.IsZero() {
			continue
		}
		m, cut := w.CutExpired(r.now - cutAfter)
		if cut || r.store.metaBy(w, r.now) != r.eng.Old[i].Meta {
			r.Put(i, &m)
		}
	}
}

// Done implements RecordStep.
func (marker) Done(*Records) {}
