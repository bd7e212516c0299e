package coordinator

import (
	"bytes"
	"context"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/task"
)

// Got is the result of Get.
type Got struct {
	Record record.Versioned // the receiver may keep the bytes of its values, but not change them
	Err    error
}

// Get reads a whole record by quorum (RLDB.GET).
func (c *Coordinator) Get(k engine.Key, q Quorum, done func(Got)) {
	c.counts.Reads.Add(1)
	c.readOne(k, q, true, func(r result, _ record.Value, err error) {
		if err == nil {
			err = r.uncertain(c.milli())
		}
		done(Got{r.found[0].record, err})
	})
}

// readOne reads a key after the earlier writes of it, and calls f in the task that has read it. If the key has a string
// in the log, that is among the values of the record.
func (c *Coordinator) readOne(k engine.Key, q Quorum, plain bool, f func(_ result, logged record.Value, _ error)) {
	r, err := c.routeOf(k.Slot, q, plain)
	if k.Space != 0 {
		err = errDatabase
	}
	if err != nil {
		f(result{found: make([]found, 1)}, record.Value{}, err)
		return
	}
	k.Name = bytes.Clone(k.Name)
	r.readAfterWrites([]engine.Key{k}, c.milli(), func(r result, err error) {
		var logged record.Value
		if r.logged {
			r, logged, err = r.withLogged()
		}
		if err == nil && r.found[0].damaged {
			err = r.found[0].err
		}
		f(r, logged, err)
	})
}

// contextWrite is a write over what a client has seen.
type contextWrite struct {
	c          *Coordinator
	context    record.Vector
	hasContext bool
	deletes    bool
	value      record.Value

	removed  int           // values that the write removed
	dropped  int           // values that the limit of siblings removed
	siblings int           // values that are left
	vector   record.Vector // from which the next context is made: see Put
}

// Put writes a value over what context has seen (RLDB.PUT). Without a context, the value is written beside those that
// are there. done gets the vector from which the next context is made. That is the new record's if the value has no
// siblings. Otherwise it is the given context, which the write has overtaken: a client that has not seen the siblings
// must read before it writes again.
func (c *Coordinator) Put(k engine.Key, context record.Vector, hasContext bool, value []byte, expireAt int64,
	q Quorum, w *Written, done func(record.Vector, error)) {
	m := &contextWrite{c: c, context: context, hasContext: hasContext, value: ownValue(value, expireAt)}
	m.start(k, q, w, func(err error) { done(m.vector, err) })
}

// Delete deletes what context has seen (RLDB.DEL), and keeps the rest. removed is the number of deleted values.
func (c *Coordinator) Delete(k engine.Key, context record.Vector, q Quorum, w *Written,
	done func(removed int, err error)) {
	m := &contextWrite{c: c, context: context, deletes: true}
	m.start(k, q, w, func(err error) { done(m.removed, err) })
}

// start reads the key first, because the context may have been overtaken on another node. Then it writes over the
// result.
func (m *contextWrite) start(k engine.Key, q Quorum, written *Written, done func(error)) {
	m.c.readOne(k, q, false, func(r result, logged record.Value, err error) {
		if err == nil && logged.Type != record.String {
			err = errCollection
		}
		if err == nil && m.overtaken(&r.found[0].record) {
			err = ErrStale
		}
		if err != nil {
			done(err)
			return
		}
		w := newOverwrite(r.route, r.keys, m.decide)
		w.read, w.since, w.logged = r.found, r.since, r.logged
		if f := &r.found[0].record; m.deletes && m.context.Has(logged.Dot) {
			w.replaces = logged.Dot.HLC
		} else if m.deletes { // it stays in the log, and must not get there again
			f.Values = slices.DeleteFunc(f.Values, func(v record.Value) bool { return v.Dot == logged.Dot })
		}
		err = w.runAlone(written)
		m.c.counts.SiblingsDropped.Add(int64(m.dropped))
		if m.siblings > 1 {
			m.c.counts.SiblingsMade.Add(1)
			m.vector = m.context
		}
		if err == nil {
			err = w.awaitDurable()
		}
		done(err)
		w.countRest()
	})
}

func (m *contextWrite) overtaken(w *record.Versioned) bool {
	return m.hasContext && w.Overtaken(m.context)
}

func (m *contextWrite) decide(old []found) ([]change, error) {
	w := &old[0].record
	if m.overtaken(w) {
		return nil, ErrStale
	}
	seen := func(v record.Value) bool { return m.context.Has(v.Dot) && !v.IsCover() }
	// The client may have seen, on another node, a value that has not arrived here yet. It must be deleted when it
	// does.
	if m.deletes && w.Vector.Covers(m.context) && !slices.ContainsFunc(w.Values, seen) {
		return nil, nil
	}
	return []change{{deletes: m.deletes, floor: m.context.Max(), merge: m.merge}}, nil
}

func (m *contextWrite) merge(old *record.Versioned, dot record.Dot) record.Versioned {
	var w record.Versioned
	if m.deletes {
		w, m.dropped = old.DeleteContext(m.context, dot, record.MaxSiblings)
		m.removed = max(countValues(old)-countValues(&w)-m.dropped, 0)
	} else {
		w, m.dropped = old.PutContext(m.context, dot, m.value, record.MaxSiblings)
	}
	m.siblings, m.vector = countValues(&w), w.Vector
	return cloned(&w)
}

// countValues returns the number of a record's values that are no covers.
func countValues(w *record.Versioned) (n int) {
	for i := range w.Values {
		if !w.Values[i].IsCover() {
			n++
		}
	}
	return n
}

// awaitDurable waits until this node's copy is durable. If it never is, the write succeeds with W copies on other
// nodes.
func (w *overwrite) awaitDurable() error {
	if w.pos == 0 {
		return nil
	}
	_ = w.c.store.Flush() // Await reports the error if it matters here
	_, err := task.Await(context.Background(), w.tasks, func(done func(struct{}, error)) {
		w.c.store.Await(w.pos, func(err error) { done(struct{}{}, err) })
	})
	if err == nil {
		return nil
	}
	for w.calls.Open() > 0 {
		w.count(w.calls.Next())
	}
	if w.copies.others >= w.elsewhere() {
		return nil
	}
	return w.c.inDoubt(err)
}
