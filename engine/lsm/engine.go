package lsm

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"

	"github.com/rldb/rldb/engine"
)

// Engine keeps entries in Pebble. Its pools execute every call that may touch the disk.
type Engine struct {
	opts   Options
	log    *pebbleLog
	health *health
	disk   *disk
	cache  *pebble.Cache // of blocks
	lock   *pebble.Lock
	format *engine.Format // of the directory
	db     *pebble.DB
	clean  bool   // the last process has closed the engine
	note   []byte // from the last process, or the one for the next process if noted is true
	noted  bool

	locks     locks
	counts    counts
	values    *valueCache
	committer committer
	tries     sync.Pool    // of *executor, for Try
	started   atomic.Int64 // writes that were started and are not executed yet
	flusher   *flusher
	readers   *engine.Pool
	writers   *engine.Pool

	fsync   atomic.Value // engine.Fsync
	setting sync.Mutex   // held by SetFsync, also while it waits for the disk

	compactor compactor

	reads   atomic.Int64                   // of single keys from Pebble
	metrics atomic.Pointer[pebble.Metrics] // at most a second old, unless the disk is full
	closed  atomic.Bool
	running sync.WaitGroup  // for the keeper, the looker and the compactor
	ctx     context.Context // ends them
	cancel  context.CancelFunc
}

var (
	_ engine.Engine   = (*Engine)(nil)
	_ engine.Ordered  = (*Engine)(nil)
	_ engine.Noter    = (*Engine)(nil)
	_ engine.Upgrader = (*Engine)(nil)
	_ engine.Refuser  = (*Engine)(nil)
)

// Open opens the engine in a directory, which it creates if necessary. No other process can use the
// directory until Close.
func Open(o Options) (*Engine, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	e := &Engine{opts: o, compactor: compactor{wanted: engine.NewSignal()}}
	e.ctx, e.cancel = context.WithCancel(context.Background())
	e.fsync.Store(o.Fsync)
	e.health = &health{}
	e.health.Log = o.Log
	e.log = &pebbleLog{log: o.Log, fatal: o.Fatal, health: e.health}
	e.disk = newDisk(o.FS, o.Fsync == engine.FsyncAlways, e.health)
	if err := e.open(); err != nil {
		return nil, errors.Join(err, e.release())
	}
	e.values = newValueCache(o.CacheBytes / 2)
	e.committer.engine = e
	e.tries.New = func() any { return e.newExecutor(false) }
	e.flusher = newFlusher(func() engine.Position { return e.committer.commit(nil) }, e.flushLog)
	e.readers, e.writers = engine.NewPool(o.Queue), engine.NewPool(o.Queue+1)
	for range o.Workers {
		x := e.newExecutor(true)
		e.readers.Serve(func(t *engine.Txn) { x.execute(t) }, e.scan)
	}
	e.writers.Go(func() { newWriter(e).serve(e.writers) })
	e.look()
	e.keep()
	e.disk.patient.Store(true)
	e.running.Go(func() { e.everySecond(e.keep) })
	e.running.Go(func() { e.everySecond(e.look) })
	e.running.Go(e.compactLoop)
	return e, nil
}

// open does the part of Open that can fail. release undoes it.
func (e *Engine) open() (err error) {
	o := e.opts
	if err := engine.MakeDir(files{o.FS}, o.Dir); err != nil {
		return fmt.Errorf("lsm: %w", err)
	}
	e.lock, err = lockDir(o.FS, o.Dir)
	if err != nil {
		return err
	}
	e.format, err = engine.CheckDir(files{o.FS}, o.Dir, Name, true)
	if err != nil {
		return err
	}
	last, err := readRun(o.FS, o.Dir)
	if err != nil {
		return err
	}
	e.cache = pebble.NewCache(o.CacheBytes)
	isNew, err := e.create()
	if err != nil {
		return openFailed(err)
	}
	e.db, err = pebble.Open(o.Dir, e.pebbleOptions())
	if err != nil && pebble.IsCorruptionError(err) && last.lostPower(o.boot) {
		err = cutLog(o.FS, o.Dir, o.Log)
		if err == nil {
			e.db, err = pebble.Open(o.Dir, e.pebbleOptions())
		}
	}
	if err != nil {
		return openFailed(err)
	}
	if err := e.writeRun(o.Fsync); err != nil {
		return err
	}
	return e.loadCounts(isNew)
}

// create creates a database if there is none, and closes it. The first log of a new database has an
// older format, in which damage and a torn end look the same.
func (e *Engine) create() (isNew bool, err error) {
	d, err := pebble.Peek(e.opts.Dir, e.opts.FS)
	if err != nil || d.Exists {
		return false, err
	}
	db, err := pebble.Open(e.opts.Dir, e.pebbleOptions())
	if err != nil {
		return false, err
	}
	return true, db.Close()
}

// loadCounts loads the counts of the last process, or counts all entries.
func (e *Engine) loadCounts(isNew bool) (err error) {
	e.note, e.clean, err = e.counts.load(e.db)
	if err == nil && !e.clean {
		err = e.counts.rebuild(e.db)
	}
	if err != nil {
		return openFailed(err)
	}
	keys, _ := e.counts.total()
	e.clean = e.clean || isNew
	e.opts.Log.Info("opened", "engine", Name, "dir", e.opts.Dir, "keys", keys, "clean", e.clean)
	return nil
}

// openFailed converts an error of opening Pebble.
func openFailed(err error) error {
	if pebble.IsCorruptionError(err) {
		return fmt.Errorf("lsm: %w: %w", engine.ErrCorrupt, err)
	}
	return fmt.Errorf("lsm: opening failed: %w", err)
}

// pebbleOptions returns Pebble's options.
func (e *Engine) pebbleOptions() *pebble.Options {
	o := &pebble.Options{
		FS:                          e.disk,
		Lock:                        e.lock,
		Cache:                       e.cache,
		Merger:                      merger,
		Logger:                      e.log,
		EventListener:               e.log.events(),
		MemTableSize:                uint64(e.opts.MemtableBytes),
		MemTableStopWritesThreshold: maxMemtables,
		L0CompactionThreshold:       4,
		L0StopWritesThreshold:       24,
		LBaseMaxBytes:               64 * mib,
		CompactionConcurrencyRange:  func() (int, int) { return 1, 2 },
		MaxOpenFiles:                MaxTables() + otherFiles,
		// The newest format of v2.1. It has checksums of footers, and logs in which damage and a torn end
		// look different.
		FormatMajorVersion: pebble.FormatTableFormatV6,
	}
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
	}
	return o
}

// Clean reports whether the last process has closed the engine, so that no data can be missing.
func (e *Engine) Clean() bool { return e.clean }

// TryScan returns false, because every scan may have to read the disk.
func (e *Engine) TryScan(*engine.Scan) bool { return false }

// Prefetch does nothing.
func (e *Engine) Prefetch([]engine.Key, engine.Mode) {}

// Note implements engine.Noter.
func (e *Engine) Note() []byte { return e.note }

// SetNote implements engine.Noter.
func (e *Engine) SetNote(note []byte) { e.note, e.noted = note, true }

// InOrder implements engine.Ordered: see writer and Try.
func (e *Engine) InOrder() bool { return true }

// Start queues t.
func (e *Engine) Start(t *engine.Txn) {
	if t.Mode == engine.Read {
		e.readers.Start(engine.Call{Txn: t})
	} else {
		e.startWrite(t)
	}
}

// StartScan queues sc.
func (e *Engine) StartScan(sc *engine.Scan) { e.readers.Start(engine.Call{Scan: sc}) }

// Await calls done when the system has everything up to pos, and, with fsync always, when it is
// durable: see the package's comment.
func (e *Engine) Await(pos engine.Position, done func(error)) { e.flusher.await(pos, done) }

// Flush leaves the work to the flusher, because Pebble may stall. Await reports when it is done.
func (e *Engine) Flush() error {
	if e.closed.Load() {
		return engine.ErrClosed
	}
	e.flusher.wake.Send()
	return nil
}

// Len returns the number of entries of a slot in a space.
func (e *Engine) Len(slot uint16, space uint8) int64 { return e.counts.keys(slot, space) }

// Upgraded implements engine.Upgrader.
func (e *Engine) Upgraded() bool { return e.format.Full() }

// Advance implements engine.Advancer.
func (e *Engine) Advance() { e.format.Advance() }

// Advanced implements engine.Advancer.
func (e *Engine) Advanced() bool { return e.format.Edits() }

// flushLog makes all commits as durable as the fsync setting promises.
func (e *Engine) flushLog() error {
	if err := e.db.LogData(nil, pebble.Sync); err != nil {
		e.log.Fatalf("the log could not be written: %v", err)
	}
	return e.disk.written()
}

// Sync makes everything durable.
func (e *Engine) Sync() error {
	if e.closed.Load() {
		return engine.ErrClosed
	}
	return e.sync()
}

func (e *Engine) sync() error {
	e.committer.commit(nil)
	if err := e.flushLog(); err != nil {
		return err
	}
	return e.disk.fsync()
}

// Close writes everything to tables, durably. So the next start has no log to replay.
func (e *Engine) Close() error {
	if e.closed.Swap(true) {
		return engine.ErrClosed
	}
	if e.health.Refusal() != nil {
		e.disk.giveUp() // a stop must not wait for room
	}
	e.readers.Stop()
	e.writers.Stop()
	e.stopKeeper()
	e.flusher.close()
	err := errors.Join(e.finish(), e.release())
	if err == nil {
		err = e.opts.FS.Remove(e.opts.FS.PathJoin(e.opts.Dir, runFile))
	}
	return err
}

// finish writes what a clean stop leaves. If writes are refused, the log stays as it is.
func (e *Engine) finish() error {
	if err := errors.Join(e.health.Refusal(), e.sync()); err != nil {
		return err
	}
	if !e.noted {
		e.note = nil
	}
	if err := e.counts.save(e.db, e.note); err != nil {
		return err
	}
	if err := e.flushTables(); err != nil {
		return err
	}
	return e.sync()
}

// flushTables writes all memtables. It returns an error where Pebble would try again and again.
func (e *Engine) flushTables() error {
	flushed, err := e.db.AsyncFlush()
	if err != nil {
		return err
	}
	tick := time.NewTicker(retryPause)
	defer tick.Stop()
	for {
		select {
		case <-flushed:
			return nil
		case <-tick.C:
			if err := e.health.Refusal(); err != nil {
				return err
			}
		}
	}
}

// release releases everything that open has acquired.
func (e *Engine) release() (err error) {
	e.disk.giveUp()
	e.cancel()
	if e.db != nil {
		err = e.db.Close()
	}
	if err == nil {
		err = e.disk.settle()
	}
	if e.cache != nil {
		e.cache.Unref()
	}
	if e.lock != nil {
		err = errors.Join(err, e.lock.Close())
	}
	return err
}
