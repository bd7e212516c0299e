package replica

import "errors"

// ErrSealed means that the Store is sealed. Nothing was read or changed.
var ErrSealed = errors.New("replica: this node does not know yet whether its data is a copy that was restored")

// Seal(true) makes all calls fail with ErrSealed that read, change or list records, because nobody
// may use the data of this node. Seal(false) ends this. Seal(true) must be called before anybody
// uses the Store.
func (s *Store) Seal(sealed bool) { s.sealed.Store(sealed) }

// Sealed reports whether the Store is sealed.
func (s *Store) Sealed() bool { return s.sealed.Load() }

// endIfSealed ends r with ErrSealed and returns true if a seal forbids it.
func (r *Records) endIfSealed() bool {
	if !r.store.sealed.Load() || r.inside {
		return false
	}
	r.eng.Err, r.eng.Pos = ErrSealed, 0
	return true
}

// Empty removes all entries and syncs, even in a sealed store. It may wait for a disk. If it fails,
// some entries remain. The counters are correct at every moment. Therefore it uses the engine's
// Drop only as a last resort, for a slot that cannot be listed.
func (s *Store) Empty() error {
	var all error
	for r := range region(regions) {
		e := emptier{store: s}
		if err := e.region(r); err != nil {
			all = errors.Join(all, err)
		}
		for _, space := range append(Spaces(r.slot()), orderSpace, stateSpace, BackoutSpace) {
			if (space >= Databases || s.replicated) && s.eng.Len(r.slot(), space) > 0 {
				all = errors.Join(all, s.eng.Drop(r.slot(), space))
			}
		}
	}
	s.countKeys() // Drop has counted nothing
	if s.Logged() != nil {
		s.Logged().recount()
	}
	return errors.Join(all, s.eng.Sync())
}

// emptier removes the entries of a region, one page at a time.
type emptier struct {
	keyPage
	store *Store
	recs  Records
}

func (e *emptier) region(r region) error {
	if e.store.entries(r) == 0 {
		return nil
	}
	err := e.store.pages(r, &e.pager, e, true, e.remove)
	if err == nil || e.recs.Err() != nil {
		return err
	}
	e.store.log.Warn("dropping a slot that must be emptied but cannot be read", "slot", r.slot(), "err", err)
	return e.store.eng.Drop(r.slot(), r.space())
}

// remove removes the entries of a page.
func (e *emptier) remove() error {
	e.recs.Reset(e.store, MetaOnly, e)
	e.recs.inside, e.recs.order = true, asStored
	for _, k := range e.keys {
		e.recs.Key(k)
	}
	e.keys = e.keys[:0]
	if e.recs.Len() > 0 {
		e.store.DoRecords(&e.recs)
	}
	return e.recs.Err()
}

// Decide implements RecordStep.
func (e *emptier) Decide(r *Records) {
	for i := range r.Len() {
		r.Drop(i)
	}
}

// Done implements RecordStep.
func (e *emptier) Done(*Records) {}
