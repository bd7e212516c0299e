package coordinator

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
)

// local carries out a transaction on this node's records. It is startLocal for tasks.
func (c *Coordinator) local(t task.Tasks, mode engine.Mode, keys []engine.Key, decide func(*replica.Records)) (
	engine.Position, error) {
	x := c.newLocal(mode, keys, decide)
	if c.store.TryRecords(&x.records) {
		return x.end()
	}
	return task.Await(context.Background(), t, func(done func(engine.Position, error)) {
		x.done = done
		c.store.StartRecords(&x.records, x)
	})
}

// startLocal starts a transaction on this node's records. decide is called while the engine holds the keys, perhaps
// more than once. done is called at the end, perhaps on another goroutine.
func (c *Coordinator) startLocal(mode engine.Mode, keys []engine.Key, decide func(*replica.Records),
	done func(engine.Position, error)) {
	x := c.newLocal(mode, keys, decide)
	if c.store.TryRecords(&x.records) {
		done(x.end())
		return
	}
	x.done = done
	c.store.StartRecords(&x.records, x)
}

func (c *Coordinator) newLocal(mode engine.Mode, keys []engine.Key, decide func(*replica.Records)) *local {
	x, _ := c.locals.Get().(*local)
	if x == nil {
		x = new(local)
	}
	x.c, x.decide = c, decide
	x.records.Reset(c.store, mode, x)
	for i := range keys {
		x.records.Key(keys[i])
	}
	return x
}

// local is the step of such a transaction. It is reused.
type local struct {
	c       *Coordinator
	records replica.Records
	decide  func(*replica.Records)
	done    func(engine.Position, error)
}

// Decide implements replica.RecordStep.
func (x *local) Decide(r *replica.Records) { x.decide(r) }

// Done implements replica.RecordStep.
func (x *local) Done(*replica.Records) {
	done := x.done
	done(x.end())
}

// end returns the result of the transaction. x may be in use again then.
func (x *local) end() (engine.Position, error) {
	pos, err := x.records.Pos(), x.records.Err()
	x.records.Trim()
	x.decide, x.done = nil, nil
	x.c.locals.Put(x)
	return pos, err
}

// old reports whether records that were read at that time may not be stored any more.
func (c *Coordinator) old(since time.Duration) bool { return c.o.Ages()-since >= MaxAge }

// merge merges records of other nodes, none of them read before since, into this node's. The answers are parallel to
// them.
func (c *Coordinator) merge(records []Entry, since time.Duration, done func([]HeldAnswer, engine.Position, error)) {
	held, late := make([]HeldAnswer, len(records)), false
	c.startLocal(replica.Write, keysOf(records), func(x *replica.Records) {
		late = c.old(since)
		for i := 0; i < len(records) && !late; i++ {
			mergeInto(x, i, &records[i].Versioned, &held[i])
		}
	}, func(pos engine.Position, err error) {
		if late {
			err = ErrTooOld
		}
		done(held, pos, err)
	})
}

func keysOf(records []Entry) []engine.Key {
	keys := make([]engine.Key, len(records))
	for i := range records {
		keys[i] = records[i].Key
	}
	return keys
}

// mergeInto merges w into the record of key i, and reports what this node holds then. It replaces a damaged record.
func mergeInto(x *replica.Records, i int, w *record.Versioned, held *HeldAnswer) {
	m := *w
	if old, err := x.Versioned(i); err == nil && !old.IsZero() {
		if old.Vector.Covers(w.Vector) {
			m = *old
		} else {
			m = record.Merge(old, w)
			x.Put(i, &m)
		}
	} else {
		x.Put(i, &m)
	}
	held.Logged = x.Logged(i)
	held.Unseen = m.Unseen(nil, w)
	if len(held.Unseen) > 0 {
		held.Vector = slices.Clone(m.Vector)
	}
}

// cloned returns w in memory of its own.
func cloned(w *record.Versioned) (c record.Versioned) {
	c.Vector, c.Values = slices.Clone(w.Vector), slices.Clone(w.Values)
	for i := range c.Values {
		c.Values[i].Value = bytes.Clone(c.Values[i].Value)
	}
	return c
}

// dot returns a new dot, greater than floor, for a write in a slot.
func (c *Coordinator) dot(slot uint16, floor record.HLC) record.Dot {
	return c.store.Mint(slot, floor, c.o.Wall())
}

// ownValue returns a value in memory of its own.
func ownValue(data []byte, expireAt int64) record.Value {
	return record.NewValue(append([]byte{}, data...), expireAt)
}

// sizeOf returns the most bytes that a record takes in a frame.
func sizeOf(w *record.Versioned) int {
	size := len(w.Vector) * dotRoom
	for i := range w.Values {
		size += len(w.Values[i].Value) + entryRoom
	}
	return size
}

// The most bytes that a record and a dot take besides names and values.
const (
	entryRoom = 64
	dotRoom   = 16
)
