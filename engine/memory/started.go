package memory

import (
	"bytes"
	"runtime"
	"sync"

	"github.com/rldb/rldb/engine"
)

// startedTxns runs started transactions: those that copy large entries, because other clients must
// not wait for the copying, and those that would have to wait for such a transaction.
//
// While a transaction runs, its keys are marked. This keeps other transactions away from the keys,
// but not from the shards: the locks are held only to find and link entries, and never while a
// value is copied.
//
// Transactions start in the order in which they arrived, at most maxRunning at a time. One that
// needs a marked key waits for it, and counts as running meanwhile.
type startedTxns struct {
	wg sync.WaitGroup

	mu        sync.Mutex // guards the fields below; no other lock is taken while it is held
	waiting   []*engine.Txn
	running   int
	ended     int // number of transactions that have ended
	endedCond sync.Cond
}

const (
	maxRunning = 4
	maxWaiting = 16384 // further transactions fail with engine.ErrBusy
	// maxMarked is the most keys that a transaction marks. A transaction with more keys holds the
	// locks of their shards instead.
	maxMarked = 64
)

func (a *startedTxns) init() { a.endedCond.L = &a.mu }

// Start runs t on a goroutine of startedTxns.
func (e *Engine) Start(t *engine.Txn) {
	a := &e.started
	a.mu.Lock()
	if len(a.waiting) == maxWaiting {
		a.mu.Unlock()
		t.Prepare()
		t.Err = engine.ErrBusy
		t.Step.Done(t)
		return
	}
	a.waiting = append(a.waiting, t)
	if a.running < maxRunning {
		a.running++
		a.wg.Go(e.work)
	}
	a.mu.Unlock()
}

// work runs waiting transactions until there are none.
func (e *Engine) work() {
	a := &e.started
	for {
		a.mu.Lock()
		if len(a.waiting) == 0 {
			a.waiting = nil
			a.running--
			a.mu.Unlock()
			return
		}
		t := a.waiting[0]
		a.waiting[0] = nil
		a.waiting = a.waiting[1:]
		a.mu.Unlock()
		if e.admit(t) {
			e.run(t)
			e.arena.unmapPending()
		}
		t.Step.Done(t)
		runtime.Gosched() // let the goroutine run for which the memory was copied
	}
}

// run executes t. It holds the locks of the shards if t has many keys, or asks for more.
func (e *Engine) run(t *engine.Txn) {
	if len(t.Keys) <= maxMarked && e.runMarked(t) {
		return
	}
	t.Locks.Wait = true
	for ended := e.started.endedCount(); !e.try(t); ended = e.started.endedCount() {
		e.started.wait(ended)
	}
}

// runMarked executes t with its keys marked. It returns false if t asks for more entries.
func (e *Engine) runMarked(t *engine.Txn) bool {
	set := shardsOf(t.Keys)
	for ended := e.started.endedCount(); !e.mark(t, set); ended = e.started.endedCount() {
		e.started.wait(ended)
	}
	defer e.unmark(t, set)
	t.Step.Decide(t)
	if t.Again() && t.Err == nil {
		t.Restart()
		return false
	}
	if t.Mode != engine.Read && t.Err == nil {
		t.Err = e.commit(t, set)
	}
	return true
}

func (a *startedTxns) endedCount() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.ended
}

// wait waits until the number of ended transactions is no longer ended.
func (a *startedTxns) wait(ended int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for a.ended == ended {
		a.endedCond.Wait()
	}
}

// mark marks the keys of t and fills t.Old. If a key is already marked, it marks none and returns
// false. Only objects of bigClass stay in place while their shard is unlocked, so the values of all
// others are copied.
func (e *Engine) mark(t *engine.Txn, set uint64) bool {
	e.lock(set)
	defer e.unlock(set)
	for i := range t.Keys {
		if k := &t.Keys[i]; e.shards[shardOf(k.Slot)].isMarked(k) {
			return false
		}
	}
	for i := range t.Keys {
		k := &t.Keys[i]
		s := &e.shards[shardOf(k.Slot)]
		s.marked = append(s.marked, *k)
		at := s.find(k)
		s.read(at, t.Mode, t.Touch, &t.Old[i])
		t.Old[i].Ref = 0 // the object may move while the shard is unlocked
		if at.ref != 0 && s.heap.slab(at.ref.slab()).class != bigClass {
			t.Old[i].Value = bytes.Clone(t.Old[i].Value)
		}
	}
	return true
}

func (s *shard) isMarked(k *engine.Key) bool {
	for i := range s.marked {
		if s.marked[i].Is(k) {
			return true
		}
	}
	return false
}

// unmark removes the marks of t's keys. It returns after the last use of their names, because the
// caller may change those then.
func (e *Engine) unmark(t *engine.Txn, set uint64) {
	e.lock(set)
	for i := range t.Keys {
		k := &t.Keys[i]
		s := &e.shards[shardOf(k.Slot)]
		for j := range s.marked {
			if s.marked[j].Is(k) {
				last := len(s.marked) - 1
				s.marked[j], s.marked[last] = s.marked[last], engine.Key{}
				s.marked = s.marked[:last]
				break
			}
		}
	}
	e.unlock(set)
	a := &e.started
	a.mu.Lock()
	a.ended++
	a.mu.Unlock()
	a.endedCond.Broadcast()
}

// commit applies the changes of a transaction whose keys are marked. It writes large entries
// without a lock, to objects that nothing refers to yet.
func (e *Engine) commit(t *engine.Txn, set uint64) error {
	large := make([]ref, len(t.Keys))
	for i := range t.Keys {
		var err error
		large[i], err = e.stageLarge(&t.Keys[i], &t.New[i])
		if err != nil {
			e.lock(set)
			defer e.unlock(set)
			e.discard(t, large, 0)
			return err
		}
	}
	e.lock(set)
	defer e.unlock(set)
	err := e.applyMany(t, large)
	e.tidy(set)
	return err
}

// stageLarge writes a Put to a new object if the entry is of bigClass. Otherwise it returns 0.
func (e *Engine) stageLarge(k *engine.Key, ch *engine.Change) (ref, error) {
	size := entrySize(len(k.Name), len(ch.Head)+len(ch.Body))
	switch {
	case ch.Action != engine.Put || entryClass(size) != bigClass:
		return 0, nil
	case tooLarge(ch):
		return 0, engine.ErrTooLarge
	}
	s := &e.shards[shardOf(k.Slot)]
	s.mu.Lock()
	r, err := s.heap.newEntry(size, ch.Cached)
	if err != nil {
		s.mu.Unlock()
		return 0, err
	}
	to := s.heap.entry(r)
	s.mu.Unlock()
	to.init(k)
	to.set(ch)
	return r, nil
}

// discard frees the staged objects from index from on.
func (e *Engine) discard(t *engine.Txn, large []ref, from int) {
	for i := from; i < len(large); i++ {
		if large[i] != 0 {
			e.shards[shardOf(t.Keys[i].Slot)].heap.free(large[i])
		}
	}
}
