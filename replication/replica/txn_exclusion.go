package replica

import (
	"slices"
	"sync"
	"sync/atomic"
)

// exclusion lets one transaction without locks hold back the writes of all others, so that its next run meets no
// conflict. Reads go on meanwhile. The writes that are held back begin in the order of their arrival.
//
// The queue has no bound of its own: it holds the started commands of clients, which are bounded for each client.
type exclusion struct {
	// on says that writes are held back. Txn.Decide reads it while its keys are locked. So a write that has missed it is
	// stored before the excluding transaction can read these keys.
	on atomic.Bool

	mu      sync.Mutex    // guards the fields below
	taken   bool          // from begin until end has started all writes that were held back
	running int           // started writes that have not ended
	idle    chan struct{} // is closed when running reaches 0; nil if nobody waits for that
	held    []heldWrite
	next    []signal // of the transactions that wait in begin
}

// heldWrite is a write that an exclusion has held back.
type heldWrite interface{ resume() }

// signal is a heldWrite of a goroutine that waits.
type signal chan struct{}

func (c signal) resume() { close(c) }

// admission says whether an exclusion applies to a transaction.
type admission uint8

const (
	notAdmitted admission = iota // an exclusion holds it back
	admitted                     // it counts in exclusion.running
	exempt                       // no exclusion applies to it
)

// admit reports whether a write may begin now. Otherwise it calls w.resume later. In both cases the write must call
// finished at its end.
func (x *exclusion) admit(w heldWrite) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.taken {
		x.held = append(x.held, w)
		return false
	}
	x.running++
	return true
}

// await waits until a write may begin. The write must call finished at its end.
func (x *exclusion) await() {
	resumed := make(signal)
	if !x.admit(resumed) {
		<-resumed
	}
}

// finished ends a write that was admitted.
func (x *exclusion) finished() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.running--
	if x.running == 0 && x.idle != nil {
		close(x.idle)
		x.idle = nil
	}
}

// begin holds writes back until end. It waits for earlier exclusions, and for the writes that have begun.
func (x *exclusion) begin() {
	x.mu.Lock()
	if x.taken {
		turn := make(signal)
		x.next = append(x.next, turn)
		x.mu.Unlock()
		<-turn
		x.mu.Lock()
	}
	x.taken = true
	x.on.Store(true)
	x.mu.Unlock()
	x.awaitIdle()
}

// awaitIdle waits until no admitted write is running. Only the transaction that excludes others may call it.
func (x *exclusion) awaitIdle() {
	x.mu.Lock()
	idle := make(chan struct{})
	if x.running > 0 {
		x.idle = idle
	} else {
		close(idle)
	}
	x.mu.Unlock()
	<-idle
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
			x.awaitIdle()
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
		x.running += n
		return held
	}
	x.held = nil
	if len(x.next) == 0 {
		x.taken = false
		x.on.Store(false)
		return nil
	}
	x.next[0].resume()
	x.next = x.next[1:]
	return nil
}

// mustWait reports whether an exclusion keeps the transaction from changing entries now.
func (t *Txn) mustWait() bool {
	return t.store.exclusion.on.Load() && t.admission == notAdmitted && !t.unlocked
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

// heldTxn is a transaction that Store.Start has got during an exclusion.
type heldTxn Txn

func (t *heldTxn) resume() { t.store.eng.Start(&t.eng) }
