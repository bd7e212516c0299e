package lsm

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/engine"
)

// bounds are the bounds of a round of started writes, and of all writes that wait for their commit. A single
// transaction may exceed them.
type bounds struct {
	txns  int
	keys  int   // that are read ahead
	bytes int   // of old and new values
	dirty int64 // bytes of the dirty keys in the cache
}

var roundBounds = bounds{txns: 128, keys: 1024, bytes: 64 * mib, dirty: 16 * mib}

// writer is the one goroutine that executes the started writes, in the order in which they were started. In a
// round it takes all waiting transactions, up to the bounds. It lets several goroutines read their keys into
// the cache at the same time, and then executes one transaction after another.
//
//	take → read ahead → execute* → sync → Done*
type writer struct {
	engine   *Engine
	bounds   bounds
	executor *executor
	waiting  []*engine.Txn // the transactions of the round, and those that are left for the next one
	missing  []*engine.Key // their keys that the cache does not know
	slow     bool          // reads seem to wait for the disk

	helpers sync.WaitGroup // goroutines that help to read ahead
	work    chan *readAhead
}

// readAhead is the reading of keys by several goroutines. Each takes the next key until none is left.
type readAhead struct {
	keys  []*engine.Key
	next  atomic.Int64 // number of keys that were taken
	bytes atomic.Int64 // that were read
	spent atomic.Int64 // nanoseconds of all goroutines together
	done  sync.WaitGroup
}

func newWriter(e *Engine) *writer {
	return &writer{engine: e, bounds: e.opts.round, executor: e.newExecutor(true), work: make(chan *readAhead)}
}

// startWrite queues a write. It checks the bound of the queue itself, because it must know whether the writer
// will get t. The write that is running does not count.
func (e *Engine) startWrite(t *engine.Txn) {
	if e.started.Add(1) <= int64(e.opts.Queue)+1 || e.closed.Load() {
		e.writers.Start(engine.Call{Txn: t})
		return
	}
	e.started.Add(-1)
	t.Prepare()
	t.Err = engine.ErrBusy
	t.Step.Done(t)
}

// serve executes the calls of a pool until the pool stops.
func (w *writer) serve(p *engine.Pool) {
	for range w.engine.opts.Workers - 1 {
		w.helpers.Go(func() {
			by := fetcher{engine: w.engine}
			for r := range w.work {
				r.run(&by)
				r.done.Done()
			}
		})
	}
	for w.take(p) {
		w.round()
	}
	close(w.work)
	w.helpers.Wait()
}

// take waits for a transaction, and takes those that wait already. It returns false when the pool has
// stopped.
func (w *writer) take(p *engine.Pool) bool {
	if len(w.waiting) == 0 {
		c, ok := p.Next()
		if !ok {
			return false
		}
		w.waiting = append(w.waiting, c.Txn)
	}
	for len(w.waiting) < w.bounds.txns {
		c, ok := p.Poll()
		if !ok {
			break
		}
		w.waiting = append(w.waiting, c.Txn)
	}
	return true
}

// round executes the first waiting transactions.
func (w *writer) round() {
	w.readAhead()
	n := 0
	for bytes := 0; n < len(w.waiting) && bytes <= w.bounds.bytes; n++ {
		if w.engine.backlogged() && w.engine.health.Refusal() == nil {
			w.engine.committer.commit(nil)
		}
		w.executor.execute(w.waiting[n])
		w.engine.started.Add(-1)
		bytes += w.executor.bytes
	}
	w.engine.flusher.wake.Send()
	for _, t := range w.waiting[:n] {
		t.Step.Done(t)
	}
	w.waiting = slices.Delete(w.waiting, 0, n)
}

// readAhead reads the keys of the waiting transactions into the cache. It uses more helpers if reads wait for
// the disk. Otherwise waking them would cost more than it wins.
func (w *writer) readAhead() {
	w.findMissing()
	defer clear(w.missing)
	if len(w.missing) < 2 {
		return
	}
	r := &readAhead{keys: w.missing}
	help := len(r.keys) / 16
	if w.slow {
		help = len(r.keys) - 1
	}
	help = min(help, w.engine.opts.Workers-1)
	r.done.Add(help)
	for range help {
		w.work <- r
	}
	r.run(&w.executor.fetcher)
	r.done.Wait()
	n := min(int(r.next.Load()), len(r.keys))
	w.slow = time.Duration(r.spent.Load()) > time.Duration(n)*slowRead
}

// slowRead is the average duration of reads from which some probably wait for the disk.
const slowRead = 50 * time.Microsecond

// findMissing sets missing.
func (w *writer) findMissing() {
	w.missing = w.missing[:0]
	for _, t := range w.waiting {
		for i := range t.Keys {
			k := &t.Keys[i]
			if len(w.missing) == w.bounds.keys {
				return
			}
			if len(k.Name) < w.engine.values.largest && w.engine.values.find(k) == nil {
				w.missing = append(w.missing, k)
			}
		}
	}
}

// run reads keys. It stops before they would displace each other from the cache.
func (r *readAhead) run(by *fetcher) {
	began, e := time.Now(), by.engine
	for r.bytes.Load() <= e.values.limit/4 {
		i := int(r.next.Add(1)) - 1
		if i >= len(r.keys) {
			break
		}
		k := r.keys[i]
		e.locks[k.Slot].wait(true)
		if _, ok := e.known(k); !ok {
			value, _ := by.fetch(k, false) // the transaction will get the error
			r.bytes.Add(int64(len(value)))
			by.release()
		}
		e.locks[k.Slot].leave(true)
	}
	r.spent.Add(int64(time.Since(began)))
}
