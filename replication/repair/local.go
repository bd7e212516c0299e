package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
)

// Transactions on this node's own records.

// step calls functions for a transaction.
type step struct {
	decide func(*replica.Records)
	done   func(engine.Position, error)
}

func (s *step) Decide(t *replica.Records) { s.decide(t) }
func (s *step) Done(t *replica.Records)   { s.done(t.Pos(), t.Err()) }

// transact runs a transaction, whose changes are durable once the position that it returns is. It does not
// end with a context, because the engine uses the keys until the transaction has ended.
func (r *Repair) transact(mode engine.Mode, keys []engine.Key, decide func(*replica.Records)) (engine.Position, error) {
	return task.Await(context.Background(), r.o.Tasks, func(done func(engine.Position, error)) {
		var t replica.Records
		s := &step{decide, done}
		t.Reset(r.o.Store, mode, s)
		for _, k := range keys {
			t.Key(k)
		}
		if r.o.Store.TryRecords(&t) {
			s.Done(&t)
		} else {
			r.o.Store.StartRecords(&t, s)
		}
	})
}

// commit waits until everything up to a position is durable.
func (r *Repair) commit(pos engine.Position) error {
	if pos == 0 {
		return nil
	}
	_ = r.o.Store.Flush() // Await reports the error if it concerns pos
	_, err := task.Await(context.Background(), r.o.Tasks, func(done func(struct{}, error)) {
		r.o.Store.Await(pos, func(err error) { done(struct{}{}, err) })
	})
	return err
}

// change runs a transaction and waits until it is durable. If the engine finds a damaged record, each key
// gets its own transaction. first is the index in keys of the transaction's first key.
func (r *Repair) change(mode engine.Mode, keys []engine.Key, decide func(t *replica.Records, first int)) error {
	run := func(first, end int) error {
		pos, err := r.transact(mode, keys[first:end], func(t *replica.Records) { decide(t, first) })
		if err != nil {
			return err
		}
		return r.commit(pos)
	}
	err := run(0, len(keys))
	if len(keys) == 1 || !errors.Is(err, engine.ErrCorrupt) {
		return err
	}
	for i := range keys {
		if err := run(i, i+1); err != nil {
			return err
		}
	}
	return nil
}

// ownPage returns a page of this node's own records with hashes below end; 0: up to the end of the slot.
func (r *Repair) ownPage(slot uint16, from, end uint64) (page, error) {
	return task.Await(context.Background(), r.o.Tasks, func(done func(page, error)) {
		r.o.Store.StartRange(slot, from, end, pageRecords, pageDone(done))
	})
}

// batch is a group of records that are sent together.
type batch struct {
	since   time.Duration // when they were read, by the clock of ages
	entries []coordinator.Entry
	hashes  []uint64 // of the entries' vectors
	read    int      // number of keys that were processed, including those without an entry
	bytes   int
}

// read copies the first records of some keys, about most bytes of them, but at least one. It leaves out
// keys without a record, and those whose record is damaged.
func (r *Repair) read(keys []engine.Key, most int) (*batch, error) {
	b := &batch{since: r.o.Ages()}
	damaged := 0
	err := r.change(engine.Read, keys, func(t *replica.Records, _ int) {
		for i := 0; i < t.Len() && b.bytes < most; i++ {
			b.read++
			w, err := t.Versioned(i)
			if err != nil {
				damaged++
				continue
			}
			if w.IsZero() {
				continue
			}
			k, c := t.KeyAt(i), clone(w)
			b.entries = append(b.entries, coordinator.Entry{Key: k, Versioned: c})
			b.hashes = append(b.hashes, t.Hash(i))
			b.bytes += sizeOf(&c) + len(k.Name)
		}
	})
	if damaged > 0 {
		r.o.Log.Debug("damaged records are not sent", "slot", keys[0].Slot, "records", damaged)
	}
	return b, err
}

// clone returns a copy of w with its own memory.
func clone(w *record.Versioned) (c record.Versioned) {
	c.Vector, c.Values = slices.Clone(w.Vector), slices.Clone(w.Values)
	for i := range c.Values {
		c.Values[i].Value = slices.Clone(c.Values[i].Value)
	}
	return c
}

// sizeOf returns the approximate size of a record.
func sizeOf(w *record.Versioned) int {
	n := 16*len(w.Vector) + 32*len(w.Values)
	for i := range w.Values {
		n += len(w.Values[i].Value)
	}
	return n
}

var (
	errFetched = errors.New("repair: the number of records differs from that of the keys")
	errOld     = errors.New("repair: this node was paused for too long while it fetched records")
	errOwn     = errors.New("repair: this node cannot write")
)

// merge merges records that were fetched at since or later. It returns the hashes of the resulting vectors,
// and the number of records that have changed. A damaged own record counts as none. Records that were fetched
// long ago are rejected, because they may have been deleted and forgotten since.
func (r *Repair) merge(keys []engine.Key, got []record.Versioned, since time.Duration) (_ []uint64, n int, err error) {
	if len(got) != len(keys) {
		return nil, 0, errFetched
	}
	for i := range got {
		if slices.ContainsFunc(got[i].Values, func(v record.Value) bool { return !v.Cut && v.Verify() != nil }) {
			return nil, 0, fmt.Errorf("repair: a record as it was sent: %w", record.ErrCorrupt)
		}
		r.o.Store.Clock().Observe(got[i].Vector.Max())
	}
	hashes, late := make([]uint64, len(keys)), false
	err = r.change(engine.Write, keys, func(t *replica.Records, first int) {
		late = late || r.o.Ages()-since >= coordinator.MaxAge
		if late {
			return
		}
		for i := range t.Len() {
			theirs, hash := &got[first+i], t.Hash(i)
			hashes[first+i] = hash
			if theirs.IsZero() || theirs.Vector.Hash() == hash {
				continue
			}
			m := *theirs
			if ours, err := t.Versioned(i); err == nil {
				m = record.Merge(ours, theirs)
			}
			if h := m.Vector.Hash(); h != hash {
				t.Put(i, &m)
				hashes[first+i] = h
				n++
			}
		}
	})
	switch {
	case err == nil && late:
		err = errOld
	case err != nil && !errors.Is(err, engine.ErrCorrupt) && !errors.Is(err, engine.ErrTooLarge):
		err = fmt.Errorf("%w: %w", errOwn, err)
	}
	if err != nil {
		return nil, 0, err
	}
	r.pulled.Add(int64(n))
	return hashes, n, nil
}

// drop removes records that are exactly what was confirmed. It does nothing if the layout has changed since,
// because this node may own them now.
func (r *Repair) drop(l *layout, keys []engine.Key, hashes []uint64) error {
	if len(keys) == 0 {
		return nil
	}
	dropped := 0
	err := r.change(engine.MetaOnly, keys, func(t *replica.Records, first int) {
		if r.layout.Load() != l {
			return
		}
		for i := range t.Len() {
			if h := t.Hash(i); h != 0 && h == hashes[first+i] {
				t.Drop(i)
				dropped++
			}
		}
	})
	if err == nil {
		r.dropped.Add(int64(dropped))
	}
	return err
}
