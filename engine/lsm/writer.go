package lsm

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/rldb/rldb/engine"
)

// bounds are the bounds of a round of writes. A single transaction may exceed them.
type bounds struct {
	txns  int
	keys  int
	bytes int64 // of old values, and also of new ones
	group int   // size of a batch that several transactions share
}

var roundBounds = bounds{txns: 128, keys: 1024, bytes: 64 * mib, group: 4 * mib}

// writer is the one goroutine that executes all writes, in the order in which they were started. In a
// round it takes all waiting transactions, up to the bounds. It locks their slots, lets several
// goroutines read the old entries at the same time, makes one transaction after another decide, and
// commits them together. So many commits cost as much as one, and whoever sees a change also sees all
// changes that were started before it.
//
//	take → lock → fetch → (decide, stage)* → commit → unlock → Done*
type writer struct {
	engine  *Engine
	bounds  bounds
	waiting []*engine.Txn // the transactions of the round, and those that are left for the next one
	held    held          // the locked slots
	slow    bool          // reads seem to wait for the disk

	helpers  sync.WaitGroup // goroutines that help to fetch
	work     chan *fetch
	fetchers []fetcher // the writer's own, and one for each helper

	// The changes of the round that were staged.
	changes []change
	last    map[uint64]int // by hash of the key: index in changes of the last one, plus 1
	batch   *pebble.Batch
	grouped []*engine.Txn   // transactions whose changes are in batch
	done    []*pebble.Batch // committed batches, whose memory changes refers to
}

// change is the entry that a transaction of the round has left under a key.
type change struct {
	key  *engine.Key
	now  engine.Entry
	prev int // the previous change of a key with the same hash, as in writer.last
}

// fetch is the reading of a round's old entries by several goroutines. Each takes the next
// transaction until none is left. So the transactions that were read are always the first ones.
type fetch struct {
	txns  []*engine.Txn
	limit int64        // number of bytes after which no further transaction is taken
	next  atomic.Int64 // number of transactions that were taken
	bytes atomic.Int64 // that were read
	spent atomic.Int64 // nanoseconds of all goroutines together
	done  sync.WaitGroup
}

func newWriter(e *Engine, workers int) *writer {
	w := &writer{
		engine: e, bounds: e.opts.round, last: map[uint64]int{}, work: make(chan *fetch), held: held{locks: &e.locks},
	}
	w.fetchers = make([]fetcher, workers)
	for i := range w.fetchers {
		w.fetchers[i].engine = e
	}
	return w
}

// serve executes the calls of a pool until the pool stops.
func (w *writer) serve(p *engine.Pool) {
	for i := range w.fetchers[1:] {
		w.helpers.Go(func() {
			for f := range w.work {
				f.run(&w.fetchers[1+i])
				f.done.Done()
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
	txns := w.admitted()
	for _, t := range txns {
		w.held.add(t.Keys)
	}
	w.held.lock()
	txns, again := w.decideAll(txns[:w.fetch(txns)])
	w.commit()
	for _, t := range txns {
		if t.Err == nil {
			t.Pos = w.engine.position(t)
		}
	}
	w.held.unlock(again)
	w.release()
	for i, t := range txns {
		w.waiting[i] = nil
		t.Step.Done(t)
	}
	w.waiting = append(w.waiting[:0], w.waiting[len(txns):]...)
}

// admitted prepares and returns the transactions of a round.
func (w *writer) admitted() []*engine.Txn {
	keys := 0
	for n, t := range w.waiting {
		keys += len(t.Keys)
		if n > 0 && keys > w.bounds.keys {
			return w.waiting[:n]
		}
		t.Prepare()
		t.Err = w.engine.admit(t)
	}
	return w.waiting
}

// fetch reads the old entries, and returns the number of transactions that it has read. It uses more
// helpers if reads wait for the disk. Otherwise waking them would cost more than it wins.
func (w *writer) fetch(txns []*engine.Txn) int {
	f := &fetch{txns: txns, limit: w.bounds.bytes}
	help := len(txns) / 16
	if w.slow {
		help = len(txns) - 1
	}
	help = min(help, len(w.fetchers)-1)
	f.done.Add(help)
	for range help {
		w.work <- f
	}
	f.run(&w.fetchers[0])
	f.done.Wait()
	n := min(int(f.next.Load()), len(txns))
	w.slow = time.Duration(f.spent.Load()) > time.Duration(n)*slowRead
	return n
}

// slowRead is the average duration of a transaction's reads from which some probably wait for the disk.
const slowRead = 50 * time.Microsecond

func (f *fetch) run(by *fetcher) {
	began := time.Now()
	for f.bytes.Load() <= f.limit {
		i := int(f.next.Add(1)) - 1
		if i >= len(f.txns) {
			break
		}
		t := f.txns[i]
		if t.Err != nil {
			continue
		}
		var n int
		n, t.Err = by.read(t)
		f.bytes.Add(int64(n))
	}
	f.spent.Add(int64(time.Since(began)))
}

// decideAll makes one transaction after another decide, until the round has as much data as it may, or one
// must decide again. It returns those that have decided. The others are left for the next round.
func (w *writer) decideAll(txns []*engine.Txn) (decided []*engine.Txn, again bool) {
	held := int64(0)
	for i, t := range txns {
		if t.Err == nil {
			t.Err = w.engine.health.Refusal() // the disk may have become full since admit
		}
		if t.Err == nil {
			held += int64(w.decide(t))
		}
		if t.Again() && t.Err == nil {
			t.Restart()
			return txns[:i], true
		}
		if held > w.bounds.bytes {
			return txns[:i+1], false
		}
	}
	return txns, false
}

// decide makes t decide, stages its changes, and returns about how many bytes they have.
func (w *writer) decide(t *engine.Txn) (size int) {
	if len(w.changes) > 0 {
		w.overlay(t)
	}
	t.Source = w
	t.Step.Decide(t)
	if t.StoresElsewhere() {
		t.Upgrade()
	}
	if t.Again() {
		return 0
	}
	size, err := batchSize(t)
	if err != nil || size == 0 {
		t.Err = err
		return size
	}
	if w.batch != nil && w.batch.Len()+size > w.bounds.group {
		w.commit()
	}
	if w.batch == nil {
		w.batch = w.engine.db.NewBatchWithSize(size)
	}
	w.grouped = append(w.grouped, t)
	for i := range t.New {
		if err := w.stage(&t.Keys[i], &t.Old[i], &t.New[i]); err != nil {
			// A batch cannot give up half of a transaction.
			w.engine.log.Fatalf("a batch could not be made: %v", err)
		}
	}
	return size
}

// overlay replaces the old entries of t by what earlier transactions of the round have made of them.
func (w *writer) overlay(t *engine.Txn) {
	for i := range t.Keys {
		if c := w.changed(&t.Keys[i]); c != nil {
			t.Old[i] = c.now
		}
	}
}

// changed returns the last change of a key in the round, or nil.
func (w *writer) changed(k *engine.Key) *change {
	for n := w.last[k.Hash]; n > 0; n = w.changes[n-1].prev {
		if c := &w.changes[n-1]; c.key.Is(k) {
			return c
		}
	}
	return nil
}

// Entry implements engine.Source.
func (w *writer) Entry(t *engine.Txn, k engine.Key, _ bool) (engine.Entry, bool) {
	if c := w.changed(&k); c != nil {
		t.Pos = math.MaxUint64 // wait for the commit of the round: see position
		return c.now, true
	}
	return w.fetchers[0].entry(t, &k, &w.held)
}

// Upgrade implements engine.Source.
func (w *writer) Upgrade() error { return w.fetchers[0].Upgrade() }

// stage adds a change to the batch, and counts it.
func (w *writer) stage(k *engine.Key, old *engine.Entry, ch *engine.Change) error {
	var now engine.Entry
	switch {
	case ch.Action == engine.Put:
		op := w.batch.SetDeferred(keySize(k), valueHead+len(ch.Head)+len(ch.Body))
		appendKey(op.Key[:0], k)
		n := copy(op.Value, ch.Meta[:])
		n += copy(op.Value[n:], ch.Head)
		n += copy(op.Value[n:], ch.Body)
		if err := op.Finish(); err != nil {
			return err
		}
		now = engine.Entry{Found: true, Meta: ch.Meta, Value: op.Value[valueHead:n:n]}
	case ch.Action == engine.Delete && old.Found:
		op := w.batch.DeleteDeferred(keySize(k))
		appendKey(op.Key[:0], k)
		if err := op.Finish(); err != nil {
			return err
		}
	default:
		return nil
	}
	w.engine.counts.change(k, old, ch)
	w.changes = append(w.changes, change{key: k, now: now, prev: w.last[k.Hash]})
	w.last[k.Hash] = len(w.changes)
	return nil
}

// commit commits the batch.
func (w *writer) commit() {
	if w.batch == nil {
		return
	}
	if !w.batch.Empty() {
		w.engine.commit(w.batch)
		pos := w.engine.flusher.committed()
		for _, t := range w.grouped {
			for i := range t.New {
				if t.New[i].Action != engine.Keep {
					w.engine.locks[t.Keys[i].Slot].last = pos
				}
			}
		}
	}
	w.done = append(w.done, w.batch)
	clear(w.grouped)
	w.batch, w.grouped = nil, w.grouped[:0]
}

// release frees what the round has used.
func (w *writer) release() {
	for i := range w.fetchers {
		w.fetchers[i].release()
	}
	for i, b := range w.done {
		_ = b.Close() // it is committed, so nothing can fail
		w.done[i] = nil
	}
	w.done = w.done[:0]
	clear(w.changes)
	w.changes = w.changes[:0]
	clear(w.last)
}
