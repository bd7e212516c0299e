package bitcask

import (
	"cmp"
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
)

// Engine keeps entries in a log of segments, and the place of each value in an index in memory.
//
// Open starts these goroutines, and Close ends them: the syncer, the keeper, the evictor, the scrubber,
// and the pools.
type Engine struct {
	opts Options
	fs   FS
	log  *slog.Logger
	lock io.Closer

	format *engine.Format // of the directory

	// index has a location under each key, and the values that are resident. It also provides the locks: an entry is appended
	// while the index has locked the slot of its key.
	index    *memory.Engine
	segments segments
	cache    cache
	hot      hotValues
	wal      *wal
	health   engine.Health
	keeper   *keeper
	problems problems
	figures  figures

	ledger   ledger
	marked   atomic.Int64 // memory for the marks of dead values
	dropping atomic.Int64 // drops that have not accounted for all removed values
	clean    bool
	readOnly bool     // see Read
	unlisted bool     // there was no list of segments, so some may be missing
	listed   []listed // the content of the list; used by the keeper only
	closed   atomic.Bool

	prefetchers prefetchers

	ops     sync.Pool
	readers *engine.Pool
	writers *engine.Pool
	quit    chan struct{}  // ends the keeper, the evictor and the scrubber
	running sync.WaitGroup // for them
	syncing sync.WaitGroup // for the syncer, which ends last
}

var (
	_ engine.Engine   = (*Engine)(nil)
	_ engine.Upgrader = (*Engine)(nil)
	_ engine.Refuser  = (*Engine)(nil)
)

// figures are counts for Stats.
type figures struct {
	merges, mergedBytes, scrubbed, scrubs, hintLoads, torn, writtenBack atomic.Int64
}

// Open opens the engine of a directory, or creates a new one.
func Open(o Options) (*Engine, error) {
	e, err := load(o)
	if err == nil {
		e.start()
	}
	return e, err
}

// load is Open without the goroutines.
func load(o Options) (*Engine, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	if err := engine.MakeDir(o.FS, o.Dir); err != nil {
		return nil, err
	}
	lock, err := o.FS.Lock(filepath.Join(o.Dir, engine.LockFile))
	if err != nil {
		return nil, err
	}
	e := &Engine{opts: o, fs: o.FS, log: o.Log, lock: lock, index: memory.NewIndex(), quit: make(chan struct{})}
	e.health.Log = o.Log
	e.problems.known = map[Problem]bool{}
	e.ops.New = func() any { return new(op) }
	e.readers, e.writers = engine.NewPool(o.ReadPool*queuePerRead), engine.NewPool(o.ReadPool*queuePerRead)
	e.ledger.limit = o.SegmentBytes
	e.cache.limit(min(max(o.CacheBytes, 0)/8, maxReadCache))
	e.hot.init(e.index, o)
	e.keeper = newKeeper(e)
	e.wal = &wal{
		fs: o.FS, dir: o.Dir, limit: o.SegmentBytes, segments: &e.segments, ledger: &e.ledger, health: &e.health, log: o.Log,
		wake: engine.NewSignal(), quit: make(chan struct{}), assess: e.keeper.assess, wakeKeeper: e.keeper.wake.Send,
	}
	e.wal.mu.policy = o.Fsync
	if err := e.recover(); err != nil {
		return nil, errors.Join(err, e.release())
	}
	return e, nil
}

func (e *Engine) start() {
	e.syncing.Go(e.wal.syncLoop)
	e.running.Go(e.keeper.run)
	e.running.Go(e.evict)
	if e.opts.ScrubBytesPerSecond > 0 {
		e.running.Go(e.scrub)
	}
	for range e.opts.ReadPool {
		e.readers.Serve(e.runTxn, e.runScan)
		e.writers.Serve(e.runTxn, nil)
	}
}

// Clean reports whether the previous process has closed the engine, so that no data can be missing.
func (e *Engine) Clean() bool { return e.clean && !e.unlisted }

func (e *Engine) check() error {
	if e.closed.Load() {
		return engine.ErrClosed
	}
	return nil
}

// Flush writes everything that was appended, except for large transactions of the pool and what
// follows them. Await reports when these are written.
func (e *Engine) Flush() error {
	if err := e.check(); err != nil {
		return err
	}
	return e.wal.flushSmall()
}

// Await calls done when everything up to pos is written, or durable if the fsync setting is always.
func (e *Engine) Await(pos engine.Position, done func(error)) {
	if pos == 0 {
		done(nil)
		return
	}
	if err := e.check(); err != nil {
		done(err)
		return
	}
	e.wal.await(pos, false, done)
}

// SetFsync changes the fsync setting of the running engine. It does not wait for the disk. Later calls
// of Await get what the new setting promises. Earlier ones get at least what the old one does.
func (e *Engine) SetFsync(f engine.Fsync) error {
	if err := errors.Join(e.check(), f.Check()); err != nil {
		return err
	}
	e.wal.setPolicy(f)
	return nil
}

// Fsync returns the fsync setting.
func (e *Engine) Fsync() engine.Fsync { return e.wal.fsyncPolicy() }

// Sync makes everything durable.
func (e *Engine) Sync() error {
	if err := e.check(); err != nil {
		return err
	}
	return e.wal.sync()
}

// Merge starts to merge everything that wins something.
func (e *Engine) Merge() {
	e.keeper.forced.Store(true)
	e.keeper.wake.Send()
}

// Len returns the number of entries of a slot in a space.
func (e *Engine) Len(slot uint16, space uint8) int64 { return e.index.Len(slot, space) }

// Upgraded implements engine.Upgrader.
func (e *Engine) Upgraded() bool { return e.format.Full() }

// Advance implements engine.Advancer.
func (e *Engine) Advance() { e.format.Advance() }

// Advanced implements engine.Advancer.
func (e *Engine) Advanced() bool { return e.format.Edits() }

// UsedBytes returns the memory of the index, the marks and the tail. The cache does not count, because it
// does not grow with the data.
func (e *Engine) UsedBytes() int64 { return e.indexBytes() + e.ledger.pending.Load() }

// HeldBytes implements engine.Cache.
func (e *Engine) HeldBytes() int64 {
	return e.index.HeldBytes() + e.hot.keyBytes.Load() + e.marked.Load()
}

// Use implements engine.Cache.
func (e *Engine) Use(k engine.Key, touch engine.Toucher) (engine.Use, bool) {
	return e.index.Use(k, touch)
}

// indexBytes returns the memory that grows with the number of keys.
func (e *Engine) indexBytes() int64 {
	_, cached := e.index.CachedBytes()
	return max(e.index.UsedBytes()-cached, 0) + e.hot.keyBytes.Load() + e.marked.Load()
}

// Close makes everything durable, and leaves nothing to recover.
func (e *Engine) Close() error {
	if e.closed.Swap(true) {
		return engine.ErrClosed
	}
	close(e.quit)
	e.readers.Stop()
	e.writers.Stop()
	e.running.Wait()
	unchecked := e.unpin(e.segments.ordered())
	close(e.wal.quit)
	e.syncing.Wait()
	err := cmp.Or(e.health.Refusal(), unchecked)
	if err == nil {
		err = e.finish()
	}
	return errors.Join(err, e.release())
}

// finish writes the missing hint files, and notes that the engine was closed.
func (e *Engine) finish() error {
	var all []*segment
	for _, s := range e.segments.ordered() {
		if s.size.Load() == 0 {
			continue // it has no file
		}
		all = append(all, s)
		if !s.hasHint {
			if err := e.keeper.writeHint(s); err != nil {
				return err
			}
		}
	}
	if err := e.writeList(all); err != nil {
		return err
	}
	return engine.ReplaceFile(e.fs, e.opts.Dir, cleanName, func(w io.Writer) error {
		_, err := io.WriteString(w, "closed\n")
		return err
	})
}

// release releases everything that load has acquired.
func (e *Engine) release() error {
	e.prefetchers.close()
	for _, s := range e.segments.all() {
		s.release()
	}
	e.segments.table.Store(nil)
	return errors.Join(e.index.Close(), e.lock.Close())
}

// Refusal implements engine.Refuser.
func (e *Engine) Refusal() error { return e.health.Refusal() }

// Stats implements engine.Engine.
func (e *Engine) Stats() engine.Stats {
	st := engine.Stats{LiveBytes: e.ledger.live.Load(), UsedBytes: e.UsedBytes(), Keys: e.index.Stats().Keys}
	all := e.segments.ordered()
	for _, s := range all {
		st.DiskBytes += s.disk()
	}
	st.Extra = []engine.Figure{
		{Name: "bitcask_segments", Value: int64(len(all))},
		{Name: "bitcask_dead_bytes", Value: e.wal.deadBytes(all)},
		{Name: "bitcask_tail_bytes", Value: e.ledger.pending.Load()},
		{Name: "bitcask_cache_bytes", Value: e.cache.bytes() + e.hot.bytes() + e.hot.edited.Load()},
		{Name: "bitcask_dirty_bytes", Value: e.ledger.dirty.Load()},
		{Name: "bitcask_written_back_bytes", Value: e.figures.writtenBack.Load()},
		{Name: "bitcask_merges", Value: e.figures.merges.Load()},
		{Name: "bitcask_merged_bytes", Value: e.figures.mergedBytes.Load()},
		engine.Flag("bitcask_merge_behind", e.keeper.behind()),
		{Name: "bitcask_scrubs", Value: e.figures.scrubs.Load()},
		{Name: "bitcask_scrubbed_bytes", Value: e.figures.scrubbed.Load()},
		{Name: "bitcask_corrupt_entries", Value: e.problems.count.Load()},
		{Name: "bitcask_torn_bytes", Value: e.figures.torn.Load()},
		{Name: "bitcask_fsyncs", Value: e.wal.fsyncs.Load()},
		{Name: "bitcask_last_fsync_us", Value: e.wal.lastFsyncNs.Load() / 1000},
		{Name: "bitcask_hint_loads", Value: e.figures.hintLoads.Load()},
		engine.Flag("bitcask_clean_start", e.clean),
		engine.Flag("bitcask_writes_refused", e.health.Refusal() != nil),
	}
	return st
}
