package lsm

import (
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/rldb/rldb/engine"
)

// committer stores the groups of the cache in Pebble, one after another. It has no goroutine. The flusher calls
// it. Other goroutines call it when they need all changes to be in Pebble.
type committer struct {
	engine *Engine
	stored atomic.Uint64 // the position up to which Pebble has everything, in its memtable and its log
	edits  atomic.Int64  // number of changes that were stored as edits

	// mu orders the commits, and guards the fields below. It is held while Pebble stalls, so Try never takes it.
	// The caller may hold locks of slots.
	mu     sync.Mutex
	spare  []change
	editor editor
}

// keepChanges is the length of the longest list of changes that is reused.
const keepChanges = 8 << 10

// commit stores all changes that were staged before the call, and then last, unless that is nil. It returns a
// position that covers all of that.
func (c *committer) commit(last *pebble.Batch) engine.Position {
	c.mu.Lock()
	defer c.mu.Unlock()
	g, ok := c.engine.values.seal(c.spare, last != nil)
	if !ok {
		return engine.Position(c.stored.Load())
	}
	b := c.engine.db.NewBatch()
	for i := range g.changes {
		c.add(b, &g.changes[i])
	}
	c.apply(b)
	if last != nil {
		c.apply(last)
	}
	c.stored.Store(uint64(g.pos))
	c.engine.values.retire(g)
	c.spare = nil
	if cap(g.changes) <= keepChanges {
		c.spare = g.changes
	}
	return g.pos
}

// add adds a change to a batch.
func (c *committer) add(b *pebble.Batch, ch *change) {
	k := ch.of.key()
	if ch.after == nil {
		if ch.before != nil || !ch.known {
			c.finish(b.DeleteDeferred(keySize(&k)), &k)
		}
		return
	}
	begin, value := b.SetDeferred, ch.after
	if !ch.blind && c.engine.format.Edits() {
		if edit := c.editor.edit(ch.before, ch.after); edit != nil {
			begin, value = b.MergeDeferred, edit
			c.edits.Add(1)
		}
	}
	op := begin(keySize(&k), len(value))
	copy(op.Value, value)
	c.finish(op, &k)
}

// commitLarge commits a transaction of about size bytes by a batch of its own. That saves a copy of its values.
// The caller must hold the locks of its slots.
func (c *committer) commitLarge(t *engine.Txn, size int) engine.Position {
	b := c.engine.db.NewBatchWithSize(size)
	for i := range t.New {
		k, ch := &t.Keys[i], &t.New[i]
		if ch.Action == engine.Put {
			op := b.SetDeferred(keySize(k), valueSize(ch))
			appendValue(op.Value[:0], ch)
			c.finish(op, k)
		} else if changes(t, i) {
			c.finish(b.DeleteDeferred(keySize(k)), k)
		}
	}
	pos := c.commit(b)
	for i := range t.New {
		if changes(t, i) {
			c.engine.values.forget(&t.Keys[i])
		}
	}
	return pos
}

// finish completes an operation of a batch with its key.
func (c *committer) finish(op *pebble.DeferredBatchOp, k *engine.Key) {
	appendKey(op.Key[:0], k)
	if err := op.Finish(); err != nil {
		// A batch cannot give up half of a transaction.
		c.engine.log.Fatalf("a batch could not be made: %v", err)
	}
}

// apply commits a batch, and closes it. Pebble may let it wait while the disk falls behind. If Pebble fails or
// panics here, it cannot continue, so the process ends: see Options.Fatal.
func (c *committer) apply(b *pebble.Batch) {
	defer func() {
		if r := recover(); r != nil {
			c.engine.log.Fatalf("the log could not be written: %v", r)
		}
	}()
	if err := b.Commit(pebble.NoSync); err != nil {
		c.engine.log.Fatalf("the log could not be written: %v", err)
	}
	_ = b.Close() // it is committed, so nothing can fail
}
