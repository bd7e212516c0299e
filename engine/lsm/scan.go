package lsm

import (
	"github.com/cockroachdb/pebble/v2"

	"github.com/rldb/rldb/engine"
)

// scan executes sc. As the interface promises, the slot is locked against changes until the visitor
// ends the scan, also while the disk is read. Other reads continue.
func (r *reader) scan(sc *engine.Scan) {
	lock := &r.engine.locks[sc.Slot]
	lock.RLock()
	defer lock.RUnlock()
	sc.Err = r.visit(sc)
	if sc.Err != nil {
		sc.Err = r.engine.health.readFailed(sc.Err)
	}
}

func (r *reader) visit(sc *engine.Scan) error {
	if r.engine.Len(sc.Slot, sc.Space) == 0 {
		return nil
	}
	it, err := r.engine.db.NewIter(&pebble.IterOptions{
		LowerBound: appendKey(nil, &engine.Key{Slot: sc.Slot, Space: sc.Space, Hash: sc.From}),
		UpperBound: placeEnd(sc.Slot, sc.Space),
	})
	if err != nil {
		return err
	}
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		b, err := it.ValueAndErr()
		if err != nil {
			return err
		}
		k, keyOK := parseKey(it.Key())
		old, valueOK := parseValue(b)
		if !keyOK || !valueOK {
			return errShort
		}
		if !sc.Values {
			old.Value = nil
		}
		if !sc.Visit.Visit(k, old) {
			break
		}
	}
	return it.Error()
}

// Drop removes all entries of a slot in a space by a single tombstone for their range. So its cost does not
// grow with their number. Compactions free the disk space.
func (e *Engine) Drop(slot uint16, space uint8) error {
	if e.closed.Load() {
		return engine.ErrClosed
	}
	if err := e.health.Refusal(); err != nil {
		return err
	}
	lock := &e.locks[slot]
	lock.Lock()
	defer lock.Unlock()
	if e.Len(slot, space) == 0 {
		return nil
	}
	b := e.db.NewBatch()
	if err := b.DeleteRange(appendPlace(nil, slot, space), placeEnd(slot, space), nil); err != nil {
		return err
	}
	e.commit(b)
	e.counts.clear(slot, space)
	lock.last = e.flusher.committed()
	return b.Close()
}
