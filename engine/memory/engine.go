package memory

import (
	"math"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// Engine keeps entries in memory. The goroutine of the caller runs each call, except for
// transactions on large entries: see startedTxns.
type Engine struct {
	shards  [shards]shard
	arena   *arena
	started startedTxns
	closed  atomic.Bool
	index   bool // created by NewIndex

	upgraded atomic.Bool
}

var (
	_ engine.Engine   = (*Engine)(nil)
	_ engine.Cache    = (*Engine)(nil)
	_ engine.Upgrader = (*Engine)(nil)
)

// New returns an empty engine.
func New() *Engine { return newEngine(math.MaxInt64) }

// NewIndex returns an empty engine for use as the index of another engine. Its Try always returns
// true, because its entries are large only if their names are.
func NewIndex() *Engine {
	e := New()
	e.index, e.arena.unmapAtOnce = true, true
	return e
}

// newEngine returns an empty engine that uses at most limit bytes of memory.
func newEngine(limit int64) *Engine {
	e := &Engine{arena: newArena(limit)}
	e.started.init()
	for i := range e.shards {
		e.shards[i].heap.arena, e.shards[i].heap.slabs = e.arena, 1
	}
	return e
}

func (e *Engine) check() error {
	if e.closed.Load() {
		return engine.ErrClosed
	}
	return nil
}

// TryScan runs sc. The slot's shard stays locked meanwhile. A visitor must therefore end a long
// scan early; the caller can continue from the last hash.
func (e *Engine) TryScan(sc *engine.Scan) bool {
	sc.Err = e.check()
	if sc.Err != nil {
		return true
	}
	s := &e.shards[shardOf(sc.Slot)]
	s.mu.Lock()
	defer s.mu.Unlock()
	s.scan(&s.root(placeOf(sc.Slot, sc.Space)).link, 0, sc.From, sc)
	return true
}

// StartScan runs sc and calls its Done before it returns.
func (e *Engine) StartScan(sc *engine.Scan) {
	e.TryScan(sc)
	sc.Done(sc)
}

// Await calls done at once, because waiting makes nothing here more durable.
func (e *Engine) Await(_ engine.Position, done func(error)) { done(nil) }

// Flush does nothing, because nothing is on disk.
func (e *Engine) Flush() error { return e.check() }

// Len returns the number of entries of a slot in a space.
func (e *Engine) Len(slot uint16, space uint8) int64 {
	if r := e.shards[shardOf(slot)].rootIfAny(placeOf(slot, space)); r != nil {
		return r.len.Load()
	}
	return 0
}

// Stats adds up the shards. It locks one at a time.
func (e *Engine) Stats() engine.Stats {
	st := engine.Stats{UsedBytes: e.UsedBytes()}
	for i := range e.shards {
		s := &e.shards[i]
		s.mu.Lock()
		st.Keys += s.keys
		st.LiveBytes += s.live
		s.mu.Unlock()
	}
	return st
}

// UsedBytes returns Stats().UsedBytes, but is cheap enough to be called before every write.
func (e *Engine) UsedBytes() int64 { return e.arena.used.Load() }

// HeldBytes implements engine.Cache.
func (e *Engine) HeldBytes() int64 {
	n := e.arena.charged.Load()
	for i := range e.shards {
		n += e.shards[i].heap.held.Load()
	}
	return n
}

// CachedBytes returns the memory of the entries that were stored as Cached, which HeldBytes leaves out. used is their
// part of UsedBytes. Such entries cannot be edited.
func (e *Engine) CachedBytes() (held, used int64) {
	return e.arena.cached.Load(), e.arena.cachedRoom.Load()
}

// Use implements engine.Cache.
func (e *Engine) Use(k engine.Key, touch engine.Toucher) (u engine.Use, found bool) {
	if e.closed.Load() {
		return u, false
	}
	s := &e.shards[shardOf(k.Slot)]
	s.mu.Lock()
	defer s.mu.Unlock()
	var old engine.Entry
	s.read(s.find(&k), engine.MetaOnly, touch, &old)
	return old.Use, old.Found
}

// Sync does nothing, because nothing is on disk.
func (e *Engine) Sync() error { return e.check() }

// Barrier waits until every transaction and every step of a drop that holds a lock now has released
// it. A caller that has seen an effect of a Decide can use it to wait for the rest of that
// transaction.
func (e *Engine) Barrier() {
	for i := range e.shards {
		e.lock(1 << i)
		e.unlock(1 << i)
	}
}

// Close frees all memory.
func (e *Engine) Close() error {
	if e.closed.Swap(true) {
		return engine.ErrClosed
	}
	e.started.wg.Wait()
	for i := range e.shards {
		e.shards[i] = shard{}
	}
	e.arena.release()
	return nil
}
