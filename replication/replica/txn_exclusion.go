package replica

import (
	"slices"
	"sync"
	"sync/atomic"
)

// exclusion lets one transaction without locks hold back the writes of others, so that its next run meets no
// conflict. Reads go on meanwhile. The writes that are held back begin in the order of their arrival.
//
// The queue has no bound of its own: it holds the started commands of clients, which are bounded for each client.
type exclusion struct {
	// scope is nil unless writes are held back: from begin until end has started all of them. It is stored with mu held.
	// Txn.Decide reads it while its keys are locked. So a write that has missed it is stored before the excluding
	// transaction can read these keys.
	scope atomic.Pointer[scope]

	mu      sync.Mutex      // guards the fields below
	running *sync.WaitGroup // the writes that were admitted since the last call of awaitAdmitted; nil if there are none
	held    []heldWrite
	next    []chan struct{} // of the transactions that wait in begin
}

// scope says which writes an exclusion holds back. It is a set of hashes, in which one bit stands for many. So it may hold
// back a few writes needlessly.
type scope struct {
	all  bool
	bits [128]atomic.Uint64 // the keys of the excluding transaction, and the clients that have a write held back
}

func (s *scope) add(hash uint64) { s.bits[hash>>6%uint64(len(s.bits))].Or(1 << (hash & 63)) }

func (s *scope) has(hash uint64) bool {
	return s.bits[hash>>6%uint64(len(s.bits))].Load()&(1<<(hash&63)) != 0
}

// addClient adds the client of a transaction, because its later writes must not overtake that.
func (s *scope) addClient(t *Txn) { s.add(uint64(t.Origin)) }

// covers reports whether a write must wait. s may be nil.
func (s *scope) covers(t *Txn) bool {
	if s == nil {
		return false
	}
	for i := range t.eng.Keys {
		if s.has(t.eng.Keys[i].Hash) {
			return true
		}
	}
	return s.all || s.has(uint64(t.Origin))
}

// heldWrite is a write that an exclusion has held back.
type heldWrite struct {
	t       *Txn
	resumed chan struct{} // nil unless a goroutine waits; otherwise the engine gets t
}

func (w heldWrite) resume() {
	if w.resumed != nil {
		close(w.resumed)
		return
	}
	w.t.store.eng.Start(&w.t.eng)
}

// admit reports whether a write may begin now. Otherwise it resumes the write later. In both cases the write must call
// finished at its end.
func (x *exclusion) admit(w heldWrite) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if s := x.scope.Load(); s.covers(w.t) {
		s.addClient(w.t)
		x.held = append(x.held, w)
		return false
	}
	x.count(w.t)
	return true
}

// count makes awaitAdmitted wait for a write. The caller must hold mu.
func (x *exclusion) count(t *Txn) {
	if x.running == nil {
		x.running = new(sync.WaitGroup)
	}
	x.running.Add(1)
	t.admitted = x.running
}

// await waits until a write may begin. The write must call finished at its end.
func (x *exclusion) await(t *Txn) {
	w := heldWrite{t, make(chan struct{})}
	if !x.admit(w) {
		<-w.resumed
	}
}

// finished ends a write, if it was admitted.
func (t *Txn) finished() {
	if running := t.admitted; running != nil {
		t.admitted = nil
		running.Done()
	}
}

// begin holds back the writes in a scope until end. It waits for earlier exclusions, and for the writes that have begun.
func (x *exclusion) begin(s *scope) {
	x.mu.Lock()
	if x.scope.Load() != nil {
		turn := make(chan struct{})
		x.next = append(x.next, turn)
		x.mu.Unlock()
		<-turn
		x.mu.Lock()
	}
	for _, w := range x.held {
		s.addClient(w.t)
	}
	x.scope.Store(s)
	x.mu.Unlock()
	x.awaitAdmitted()
}

// awaitAdmitted waits for the writes that were admitted so far. Only the transaction that excludes others may call it.
func (x *exclusion) awaitAdmitted() {
	x.mu.Lock()
	running := x.running
	x.running = nil
	x.mu.Unlock()
	if running != nil {
		running.Wait()
	}
}

// resumeAtOnce is the number of held writes that are started together. It is well below the engines' queues.
const resumeAtOnce = 1024

// end starts the writes that were held back. Only then can the next exclusion begin, or Try execute a write, which would
// otherwise overtake them.
func (x *exclusion) end() {
	x.mu.Lock()
	backlog := len(x.held)
	x.mu.Unlock()
	for held := x.takeHeld(); len(held) > 0; held = x.takeHeld() {
		for _, w := range held {
			w.resume()
		}
		backlog -= len(held)
		if backlog > 0 { // writes that have arrived since are no more than the engine gets anyway
			x.awaitAdmitted()
		}
	}
}

// takeHeld admits the next writes that were held back. If there are none, it ends the exclusion.
func (x *exclusion) takeHeld() []heldWrite {
	x.mu.Lock()
	defer x.mu.Unlock()
	n := min(len(x.held), resumeAtOnce)
	if n > 0 {
		held := x.held[:n]
		x.held = x.held[n:]
		for _, w := range held {
			x.count(w.t)
		}
		return held
	}
	x.held = nil
	if len(x.next) == 0 {
		x.scope.Store(nil)
		return nil
	}
	close(x.next[0])
	x.next = x.next[1:]
	return nil
}

// mustWait reports whether an exclusion keeps the transaction from changing entries now.
func (t *Txn) mustWait() bool {
	s := t.store.exclusion.scope.Load()
	return s != nil && t.admitted == nil && !t.exempt && !t.unlocked && s.covers(t)
}

// changesValues reports whether the step has changed a key.
func (t *Txn) changesValues() bool {
	return slices.ContainsFunc(t.vals, func(v val) bool { return v.changed })
}

// changesEntries reports whether the step has changed a key, or the transaction would remove an expired one.
func (t *Txn) changesEntries() bool {
	for i := range t.vals {
		if t.Lapsed(i) {
			return true
		}
	}
	return t.changesValues()
}
