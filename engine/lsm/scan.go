package lsm

import (
	"github.com/cockroachdb/pebble/v2"

	"github.com/rldb/rldb/engine"
)

// scan executes sc. As the interface promises, the slot is locked against changes until the visitor
// ends the scan, also while the disk is read. Other reads continue.
func (e *Engine) scan(sc *engine.Scan) {
	lock := &e.locks[sc.Slot]
	lock.wait(true)
	defer lock.leave(true)
	sc.Err = e.visit(sc)
	if sc.Err != nil {
		sc.Err = e.health.readFailed(sc.Err)
	}
}

func (e *Engine) visit(sc *engine.Scan) error {
	if e.Len(sc.Slot, sc.Space) == 0 {
		return nil
	}
	if uint64(e.locks[sc.Slot].last) > e.committer.stored.Load() { // the slot has dirty keys
		e.committer.commit(nil)
	}
	it, err := e.db.NewIter(&pebble.IterOptions{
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
	lock.wait(false)
	defer lock.leave(false)
	if e.Len(slot, space) == 0 {
		return nil
	}
	b := e.db.NewBatch()
	if err := b.DeleteRange(appendPlace(nil, slot, space), placeEnd(slot, space), nil); err != nil {
		return err
	}
	lock.last = e.committer.commit(b)
	e.counts.clear(slot, space)
	e.values.drop(slot)
	e.flusher.wake.Send()
	return nil
}
