package replica

import (
	"errors"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// TryRecords is Try for Records.
func (s *Store) TryRecords(r *Records) bool {
	if r.endIfSealed() {
		return true
	}
	if r.Len() > 1 {
		r.prefetch()
	}
	for {
		r.begin()
		r.paged.trying = true
		if !s.eng.Try(&r.eng) || r.paged.large {
			return false
		}
		switch r.nextStep() {
		case finished:
			r.report()
			return true
		case salvaging:
			if !r.salvage.try() {
				r.restart()
				return false
			}
			if r.eng.Err != nil {
				return true
			}
		}
	}
}

// prefetch loads what the transaction needs besides its entries. The memory engine loads those by itself.
func (r *Records) prefetch() {
	s := r.store
	if s.replicated && r.mode != Read {
		s.prefetchCounters(r.eng.Keys)
	}
	if !s.volatile {
		s.eng.Prefetch(r.eng.Keys, r.mode)
	}
	if s.Logged() != nil && !r.inside {
		s.Logged().prefetchPlain(r.eng.Keys)
	}
}

// StartRecords is Start for Records.
func (s *Store) StartRecords(r *Records, step RecordStep) {
	r.step = step
	if r.endIfSealed() {
		step.Done(r)
		return
	}
	r.start()
}

func (r *Records) start() {
	r.begin()
	r.store.eng.Start(&r.eng)
}

// DoRecords is Do for Records.
func (s *Store) DoRecords(r *Records) {
	if s.TryRecords(r) {
		return
	}
	w := waiter[*Records]{r.step, make(chan struct{})}
	s.StartRecords(r, w)
	<-w.ended
}

// begin prepares r for a call of the engine.
func (r *Records) begin() {
	r.now = r.store.clock.Milli()
	r.unhashed, r.stale = false, false
	r.paged = pagedRecords{}
	if r.salvage != nil {
		r.eng.Mode = MetaOnly
	}
}

// restart resets r to the state before the first call of the engine.
func (r *Records) restart() { r.salvage, r.eng.Mode = nil, r.mode }

// nextStep says how a transaction continues after a call of the engine.
type nextStep uint8

const (
	finished nextStep = iota
	again
	salvaging // salvage the values, then run it again
)

func (r *Records) nextStep() nextStep {
	err := r.eng.Err
	if err != nil {
		r.fail()
	}
	switch {
	case r.moved && err == nil:
		r.reorder()
		return again
	case r.stale && r.tries < maxTries:
		r.restart()
		return again
	case r.stale:
		r.eng.Err = engine.ErrCorrupt
	case r.unhashed && err == nil:
		r.eng.Mode = Write
		return again
	case r.salvage == nil && r.store.replicated && errors.Is(err, engine.ErrCorrupt):
		r.tries++
		r.salvage = newSalvage(r)
		return salvaging
	case r.salvage != nil && err != nil && r.mode == Read:
		r.eng.Err = engine.ErrCorrupt // a read must not fail because writes are refused
	}
	return finished
}

// Decide implements engine.Step. It calls the step, and converts the resulting records to entries.
func (r *Records) Decide(e *engine.Txn) {
	r.moved = r.outdated()
	if r.moved {
		return
	}
	r.stale = r.salvage != nil && r.salvage.stale()
	if r.stale {
		return
	}
	r.unhashed = e.Mode == MetaOnly && r.salvage == nil && unhashed(e.Old)
	if r.unhashed {
		return
	}
	n := len(e.Keys)
	if cap(r.recs) < n {
		r.recs = append(r.recs[:cap(r.recs)], make([]rec, n-cap(r.recs))...)
	}
	r.recs, r.bytes = r.recs[:n], r.bytes[:0]
	for i := range r.recs {
		x := &r.recs[i]
		w := record.Versioned{Vector: x.versioned.Vector[:0], Values: x.versioned.Values[:0]}
		*x = rec{versioned: w}
		if r.salvage != nil && e.Old[i].Found && r.salvage.got[i].damaged {
			r.damage(i)
		}
		if r.isPaged(i) && !r.readPaged(i) {
			return
		}
		if l := r.store.Logged(); l != nil && !r.inside {
			var ok bool
			x.logged, ok = l.holds(e, &e.Keys[i])
			if !ok {
				return
			}
		}
	}
	r.step.Decide(r)
	if r.mode != Read && r.removePages() {
		r.counted = true
		for i := range r.recs {
			r.save(i, &e.Old[i], &e.New[i])
		}
	}
}

// unhashed reports whether the meta of an entry lacks the hash.
func unhashed(old []engine.Entry) bool {
	for i := range old {
		if old[i].Found && hashOf(&old[i].Meta) == 0 {
			return true
		}
	}
	return false
}

// save sets the change of key i and updates the counters.
func (r *Records) save(i int, old *engine.Entry, c *engine.Change) {
	x, s, k := &r.recs[i], r.store, &r.eng.Keys[i]
	if x.action == engine.Keep || x.action == engine.Delete && !old.Found {
		return
	}
	if old.Found {
		s.intact(k) // the new record is not damaged
		x.before = s.stateOf(k, &old.Meta)
	}
	c.Action = x.action
	if x.action == engine.Put {
		c.Meta, c.Head, c.Body = x.meta, r.bytes[x.from:x.to], x.body
		x.after = s.stateOf(k, &x.meta)
		if x.state == unreadable && hashOf(&x.meta) != hashOf(&old.Meta) {
			s.status.forget()
		}
	}
	was, is := old.Found && x.before.shown >= 0, x.action == engine.Put && x.after.shown >= 0
	x.differs = was != is || x.action == engine.Put && x.before != x.after
	if is && !was {
		c.Use = s.policy.Load().Fresh(r.now)
	}
	s.countersOf(k).changed.Add(1) // must precede entryChanged: see filler.next
	s.count(k, &x.tally, r.now)
}

// fail reverts the counters after the engine has rejected the changes. A damaged record that was to
// be replaced will be found again at the next read.
func (r *Records) fail() {
	if !r.counted {
		return
	}
	r.counted = false
	for i := range r.recs {
		r.store.uncount(&r.eng.Keys[i], &r.recs[i].tally)
	}
}

// report reports the changes, and logs newly found damage. It may wait, so no key may be locked.
func (r *Records) report() {
	if r.paged.frees {
		r.store.garbage.Store(true)
	}
	r.reportChanges()
	for i := range r.found {
		r.store.log.Error("a record is damaged", "slot", r.found[i].Slot, "hash", r.found[i].Hash)
	}
	r.found = r.found[:0]
}

// Done implements engine.Step. It continues or ends a started transaction.
func (r *Records) Done(*engine.Txn) {
	switch r.nextStep() {
	case finished:
		r.report()
		r.step.Done(r)
	case again:
		r.start()
	case salvaging:
		r.salvage.start()
	}
}
