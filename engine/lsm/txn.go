package lsm

import (
	"bytes"
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2"

	"github.com/rldb/rldb/engine"
)

// maxBatch bounds the number of bytes that a transaction writes. Pebble's batches end at 4 GiB.
const maxBatch = 3 << 30

// reader is one goroutine that executes reads and scans, and the memory that it reuses.
type reader struct {
	fetcher
	held held
}

// txn executes t.
func (r *reader) txn(t *engine.Txn) {
	t.Prepare()
	t.Err = r.engine.admit(t)
	if t.Err != nil {
		return
	}
	t.Source = r
	for !r.try(t) {
		t.Restart()
	}
}

// try makes an attempt to execute t. It returns false if t must be attempted again. It keeps the slots of
// the keys locked while it reads from the disk, so that t is atomic.
func (r *reader) try(t *engine.Txn) (ended bool) {
	r.held.add(t.Keys)
	r.held.lock()
	defer func() { r.held.unlock(!ended) }()
	defer r.release()
	_, t.Err = r.read(t)
	if t.Err != nil {
		return true
	}
	t.Step.Decide(t)
	if t.Again() {
		return t.Err != nil
	}
	t.Pos = r.engine.position(t)
	return true
}

// Entry implements engine.Source.
func (r *reader) Entry(t *engine.Txn, k engine.Key, _ bool) (engine.Entry, bool) {
	return r.entry(t, &k, &r.held)
}

// Upgrade implements engine.Source.
func (f *fetcher) Upgrade() error { return f.engine.format.Upgrade() }

// position returns the position that the caller of a transaction must wait for. A read also waits until
// what it has read is durable. But while writes are refused, that may never happen, and reads continue.
func (e *Engine) position(t *engine.Txn) engine.Position {
	pos := min(max(t.Pos, e.locks.last(t.Keys)), e.flusher.last())
	if e.flusher.reached(pos) || t.Mode == engine.Read && e.health.Refusal() != nil {
		return 0
	}
	return pos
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

// fetcher reads entries, and keeps their memory until release.
type fetcher struct {
	engine  *Engine
	key     []byte // the key that is being looked up
	closers []io.Closer
}

// read fills t.Old, and returns the number of bytes of the values.
func (f *fetcher) read(t *engine.Txn) (size int, err error) {
	for i := range t.Keys {
		old, closer, err := f.get(&t.Keys[i])
		if closer != nil {
			f.closers = append(f.closers, closer)
		}
		if err != nil {
			return size, err
		}
		t.Old[i] = old
		size += len(old.Value)
	}
	return size, nil
}

// get reads the entry of k. Its memory is valid until closer is closed, if that is not nil.
func (f *fetcher) get(k *engine.Key) (e engine.Entry, closer io.Closer, err error) {
	f.key = appendKey(f.key[:0], k)
	b, closer, err := f.engine.db.Get(f.key)
	if errors.Is(err, pebble.ErrNotFound) {
		return e, nil, nil
	}
	if err != nil {
		return e, nil, f.engine.health.readFailed(err)
	}
	e, ok := parseValue(b)
	if !ok {
		err = f.engine.health.readFailed(errShort)
	}
	return e, closer, err
}

// entry returns the entry of k to a transaction that asks for it while it decides. It copies the entry,
// because a closer keeps a whole block in memory.
func (f *fetcher) entry(t *engine.Txn, k *engine.Key, h *held) (engine.Entry, bool) {
	if !h.try(k.Slot) {
		return engine.Entry{}, false
	}
	t.Pos = max(t.Pos, h.locks[k.Slot].last)
	e, closer, err := f.get(k)
	if closer != nil {
		e.Value = bytes.Clone(e.Value)
		err = errors.Join(err, closer.Close())
	}
	t.Err = err
	return e, err == nil
}

// release frees the memory of t.Old.
func (f *fetcher) release() {
	for i, c := range f.closers {
		_ = c.Close() // read has seen its error already
		f.closers[i] = nil
	}
	f.closers = f.closers[:0]
	if cap(f.key) > keepBytes {
		f.key = nil
	}
}

// keepBytes is the size of the largest buffer for keys that is kept.
const keepBytes = 64 << 10

// batchSize returns about how many bytes the changes of t have, or 0 if there are none. If they are too
// large, it stops counting there, and returns an error.
func batchSize(t *engine.Txn) (size int, err error) {
	for i := range t.New {
		ch := &t.New[i]
		if ch.Action == engine.Keep {
			continue
		}
		const head = 16 // of the batch or of an operation, at most
		size += head + keySize(&t.Keys[i])
		if ch.Action == engine.Put {
			n := len(ch.Head) + len(ch.Body)
			size += valueHead + n
			if n > engine.MaxValue {
				return size, engine.ErrTooLarge
			}
		}
		if size > maxBatch {
			return size, engine.ErrTooLarge
		}
	}
	return size, nil
}

// commit commits a batch. Pebble may let it wait while the disk falls behind. If Pebble fails or panics
// here, it cannot continue, so the process ends: see Options.Fatal.
func (e *Engine) commit(b *pebble.Batch) {
	defer func() {
		if r := recover(); r != nil {
			e.log.Fatalf("the log could not be written: %v", r)
		}
	}()
	if err := b.Commit(pebble.NoSync); err != nil {
		e.log.Fatalf("the log could not be written: %v", err)
	}
}
