package lsm

import (
	"errors"

	"github.com/rldb/rldb/engine"
)

// maxBatch bounds the number of bytes that a transaction writes. Pebble's batches end at 4 GiB.
const maxBatch = 3 << 30

// executor executes one transaction after another, and has the memory that it reuses. Each reader has one, and so
// has the writer. Try takes one from a pool.
type executor struct {
	fetcher
	held  held
	bytes int // of the values that the transaction has read and written

	damaged []int // indexes of its keys whose entries are lost: see readOwn
	damage  error // of the last one
}

// newExecutor returns an executor. If waits is false, it waits neither for the disk nor for those who do.
func (e *Engine) newExecutor(waits bool) *executor {
	return &executor{fetcher: fetcher{engine: e}, held: held{locks: &e.locks, waits: waits}}
}

// Try executes t if the cache knows all keys that it needs. A write also needs room in the open group, and must
// not overtake a started one.
func (e *Engine) Try(t *engine.Txn) bool {
	if e.closed.Load() || t.Mode != engine.Read && (e.started.Load() > 0 || e.backlogged()) {
		return false
	}
	x := e.tries.Get().(*executor)
	ended := x.execute(t)
	e.tries.Put(x)
	return ended
}

// backlogged reports whether the dirty keys have reached their bound.
func (e *Engine) backlogged() bool { return e.values.dirty.Load() >= e.opts.round.dirty }

// execute executes t. It returns false if it would have to wait, but must not. Nothing has changed then.
func (x *executor) execute(t *engine.Txn) (ended bool) {
	t.Prepare()
	t.Err = x.engine.admit(t)
	if t.Err != nil {
		return true
	}
	t.Source, x.held.shared = x, t.Mode == engine.Read
	for {
		ended = x.attempt(t)
		if !ended {
			t.Restart()
		}
		if ended || !x.held.waits {
			t.Source = nil
			return ended
		}
	}
}

// attempt returns false if t must be attempted again. It keeps the slots of the keys locked while it reads from
// the disk, so that t is atomic.
func (x *executor) attempt(t *engine.Txn) (ended bool) {
	x.bytes, x.damaged = 0, x.damaged[:0]
	defer func() {
		x.release()
		x.held.unlock(!ended)
	}()
	if !x.held.lock(t.Keys) {
		return false
	}
	for i := range t.Keys {
		var ok bool
		t.Old[i], ok = x.readOwn(t, &t.Keys[i], i, false)
		if !ok {
			return t.Err != nil
		}
	}
	t.Step.Decide(t)
	if t.StoresElsewhere() {
		t.Upgrade()
	}
	if t.Again() {
		return t.Err != nil
	}
	for _, i := range x.damaged {
		if !changes(t, i) {
			t.Err = x.damage
			return true
		}
	}
	if t.Mode != engine.Read {
		x.write(t)
	}
	t.Pos = x.engine.position(t)
	return true
}

// Entry implements engine.Source.
func (x *executor) Entry(t *engine.Txn, k engine.Key, change bool) (engine.Entry, bool) {
	if !x.held.try(k.Slot) {
		return engine.Entry{}, false
	}
	if change {
		return x.readOwn(t, &k, len(t.Keys), true)
	}
	return x.read(t, &k, true)
}

// Upgrade implements engine.Source.
func (x *executor) Upgrade() error { return x.engine.format.Upgrade() }

// read returns the entry of k, whose slot must be locked. If it returns false and t has no error, it would have
// to wait. For detach, see fetch.
func (x *executor) read(t *engine.Txn, k *engine.Key, detach bool) (e engine.Entry, ok bool) {
	t.Pos = max(t.Pos, x.engine.locks[k.Slot].last)
	value, ok := x.engine.known(k)
	if !ok && x.held.waits {
		value, t.Err = x.fetch(k, detach)
		ok = t.Err == nil
	}
	x.bytes += len(value)
	e, _ = parseValue(value)
	return e, ok && (x.held.waits || x.bytes < engine.Large)
}

// readOwn is read for key i of t. If an edit of k does not fit and t needs no values, the entry is found, with a zero
// meta. Then t fails unless it replaces or deletes the entry.
func (x *executor) readOwn(t *engine.Txn, k *engine.Key, i int, detach bool) (e engine.Entry, ok bool) {
	e, ok = x.read(t, k, detach)
	if ok || t.Mode != engine.MetaOnly || !errors.Is(t.Err, errShort) {
		return e, ok
	}
	x.damaged, x.damage, t.Err = append(x.damaged, i), t.Err, nil
	return engine.Entry{Found: true}, true
}

// write executes the changes of t, or sets its error.
func (x *executor) write(t *engine.Txn) {
	e := x.engine
	var size int
	size, t.Err = batchSize(t)
	if t.Err != nil || size == 0 {
		return
	}
	x.bytes += size
	if x.held.waits && size >= e.values.largest {
		t.Pos = e.committer.commitLarge(t, size)
	} else {
		t.Pos = e.values.stage(t)
	}
	for i := range t.New {
		if changes(t, i) {
			e.counts.change(&t.Keys[i], &t.Old[i], &t.New[i])
			e.locks[t.Keys[i].Slot].last = t.Pos
		}
	}
}

// position returns the position that the caller of a transaction must wait for. A read also waits until
// what it has read is durable. But while writes are refused, that may never happen, and reads continue.
func (e *Engine) position(t *engine.Txn) engine.Position {
	if t.Err != nil || e.flusher.reached(t.Pos) || t.Mode == engine.Read && e.health.Refusal() != nil {
		return 0
	}
	return t.Pos
}

// admit returns an error if t must not run.
func (e *Engine) admit(t *engine.Txn) error {
	for i := range t.Keys {
		if len(t.Keys[i].Name) > engine.MaxKey {
			return engine.ErrTooLarge
		}
	}
	if t.Mode == engine.Read {
		return nil
	}
	return e.health.Refusal()
}

// batchSize returns about how many bytes the changes of t have, or 0 if there are none. If they are too
// large, it stops counting there, and returns an error.
func batchSize(t *engine.Txn) (size int, err error) {
	for i := range t.New {
		if !changes(t, i) {
			continue
		}
		const head = 16 // of the batch or of an operation, at most
		size += head + keySize(&t.Keys[i])
		if ch := &t.New[i]; ch.Action == engine.Put {
			size += valueSize(ch)
			if len(ch.Head)+len(ch.Body) > engine.MaxValue {
				return size, engine.ErrTooLarge
			}
		}
		if size > maxBatch {
			return size, engine.ErrTooLarge
		}
	}
	return size, nil
}
