package command

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/resp"
)

// waits holds the blocked clients: those that wait for copies (WAIT), and those that wait until a
// collection has elements.
type waits struct {
	awaited atomic.Int32   // number of queues
	wakers  sync.Pool      // of *waker
	stats   *stats         // counts the errors that end waits
	polls   sync.WaitGroup // counts pollTimer until it is stopped or its function has returned

	mu        sync.Mutex // guards the fields below
	of        map[int64]*waiting
	queues    map[place]*queue
	poll      func()      // see Server.poll; nil on a standalone node, and after stopPolling
	pollTimer *time.Timer // of the latest poll
	polling   bool        // a poll is due or running
	joined    uint64      // the number of clients that have ever joined
	blocked   int         // the number of clients in of whose later is set
}

// waiting is a blocked client. The lock of waits guards its fields.
type waiting struct {
	cl   *client
	row  *row   // the command
	turn uint64 // how many clients have joined up to this one
	// later is for the reply. It is nil while the command that blocks the client has not ended.
	later    *resp.Later
	timedOut func(*resp.Writer) // writes the reply after a timeout
	again    *repeated          // nil: the client waits for copies
	// These end the wait. nil: there is no timeout, or nothing to cancel.
	timer  *time.Timer
	cancel func()

	deadline time.Time // when timer ends the wait
}

// repeated is the command of a client that waits for elements.
type repeated struct {
	datatype.WaitFor
	call   call
	proto  int
	keys   []engine.Key    // of the command
	wishes []datatype.Wish // one for each key if it waits for streams, or else nil
	upTo   engine.Position
	in     []waiter // its places in queues

	// running says that the command is running, for the first time or again. If elements are added
	// meanwhile where it waits, missed notes the place.
	running bool
	missed  []place
	// trying says that it runs in a cluster. A wait that is to end meanwhile is overdue, and ends afterwards.
	trying, overdue, unblocked bool
}

// place is where clients wait: under a key, for one type of collection.
type place struct {
	database uint8
	name     string
	kind     record.Type
}

func placeAt(k *engine.Key, kind record.Type) place { return place{k.Space, string(k.Name), kind} }

// join adds a client whose command has not ended yet. It does nothing if the client has gone.
func (w *waits) join(x *waiting) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if x.cl.left {
		return
	}
	if w.of == nil {
		w.of = map[int64]*waiting{}
	}
	w.of[x.cl.s.ID()] = x
	if a := x.again; a != nil {
		w.joined++
		x.turn, a.running, a.in = w.joined, true, make([]waiter, 0, a.First)
		for i := range a.First {
			w.enqueue(x, i)
		}
	}
}

// queueAt returns the queue at a place, which it creates if there is none. The caller must hold mu.
func (w *waits) queueAt(at place) *queue {
	q := w.queues[at]
	if q == nil {
		q = (&queue{at: at})
		if w.queues == nil {
			w.queues = map[place]*queue{}
		}
		w.queues[at] = q
		w.awaited.Add(1)
		w.startPolling()
	}
	return q
}

// release removes a queue if nobody waits in it. The caller must hold mu.
func (w *waits) release(q *queue) {
	if q.n == 0 && len(q.watchers) == 0 {
		delete(w.queues, q.at)
		w.awaited.Add(-1)
	}
}

// has reports whether a client still waits.
func (w *waits) has(x *waiting) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.of[x.cl.s.ID()] == x
}

// enqueue adds a client to the queue of its i-th key. The caller must hold mu.
func (w *waits) enqueue(x *waiting, i int) {
	a := x.again
	entry := waiter{waiting: x, q: w.queueAt(placeAt(&a.keys[i], a.Kind))}
	if a.wishes != nil {
		entry.Wish = a.wishes[i]
	}
	if last := entry.q.lineOf(entry.Source).last; last != nil && last.waiting == x {
		return // the command names the key twice
	}
	a.in = append(a.in, entry) // it has room, so the waiters do not move
	entry.q.add(&a.in[len(a.in)-1])
}

// block begins the wait of a client that has joined. It returns the places where the client has
// missed new elements.
func (w *waits) block(x *waiting, later *resp.Later, timeout time.Duration) (missed []place) {
	later.UntilClosed()
	w.mu.Lock()
	defer w.mu.Unlock()
	x.later = later
	if w.of[x.cl.s.ID()] == x {
		w.blocked++
	}
	if timeout > 0 {
		x.deadline = time.Now().Add(timeout)
		x.timer = time.AfterFunc(timeout, func() { w.end(x, false) })
	}
	return x.again.rest()
}

// cancelWith sets what is called when the wait of a client ends. It is called at once if that has
// already happened.
func (w *waits) cancelWith(x *waiting, cancel func()) {
	w.mu.Lock()
	over := w.of[x.cl.s.ID()] != x
	if !over {
		x.cancel = cancel
	}
	w.mu.Unlock()
	if over {
		cancel()
	}
}

// miss notes that elements may have been added at a place while the command is running.
func (a *repeated) miss(at place) {
	if !slices.Contains(a.missed, at) {
		a.missed = append(a.missed, at)
	}
}

// rest says that the command is not running any more. It returns what the client has missed.
func (a *repeated) rest() (missed []place) {
	if a != nil {
		missed, a.missed, a.running = a.missed, nil, false
	}
	return missed
}

// unblock ends the wait of a client, with an error or as after a timeout. It reports whether the
// client was blocked.
func (w *waits) unblock(id int64, failed bool) bool {
	w.mu.Lock()
	x := w.of[id]
	w.mu.Unlock()
	return w.holding(id) && w.end(x, failed)
}

// end replies to a blocked client. It returns false if the client was already answered or has
// disconnected.
func (w *waits) end(x *waiting, failed bool) bool {
	w.mu.Lock()
	if a := x.again; a != nil && a.trying && w.of[x.cl.s.ID()] == x {
		a.overdue, a.unblocked = true, failed
		w.mu.Unlock()
		return true
	}
	if !w.takeLocked(x) {
		return false
	}
	if failed {
		x.later.Writer().Error("UNBLOCKED client unblocked via CLIENT UNBLOCK")
		w.stats.failedLater(x.row, "UNBLOCKED")
	} else {
		x.timedOut(x.later.Writer())
	}
	x.later.Done()
	return true
}

// take removes a client. Only the caller that gets true may reply to it.
func (w *waits) take(x *waiting) bool {
	w.mu.Lock()
	return w.takeLocked(x)
}

// takeLocked is take for callers that hold mu, which it releases.
func (w *waits) takeLocked(x *waiting) bool {
	there := w.of[x.cl.s.ID()] == x
	if there {
		w.remove(x)
	}
	timer, cancel := x.timer, x.cancel
	w.mu.Unlock()
	if !there {
		return false
	}
	if timer != nil {
		timer.Stop()
	}
	if cancel != nil {
		cancel()
	}
	return true
}

func (w *waits) remove(x *waiting) {
	delete(w.of, x.cl.s.ID())
	if x.later != nil {
		w.blocked--
	}
	if x.again == nil {
		return
	}
	for i := range x.again.in {
		t := &x.again.in[i]
		t.q.remove(t)
		w.release(t.q)
	}
}

// forget drops the wait of a client that has disconnected, is being killed, or gets an error instead.
// It returns the places where the client was to look for elements; others must do that now.
func (w *waits) forget(cl *client) (missed []place) {
	w.mu.Lock()
	x := w.of[cl.s.ID()]
	w.mu.Unlock()
	if x == nil || !w.take(x) {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if x.later != nil {
		return nil // if its command is running, that is done by a waker, which will look there
	}
	return x.again.rest()
}

// leave is forget for a client that cannot be blocked any more.
func (w *waits) leave(cl *client) (missed []place) {
	w.mu.Lock()
	cl.left = true
	w.mu.Unlock()
	return w.forget(cl)
}

// holding reports whether a client is blocked.
func (w *waits) holding(id int64) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	x := w.of[id]
	return x != nil && x.later != nil
}

// count returns the number of blocked clients.
func (w *waits) count() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.blocked
}

// census returns the number of blocked clients with a timeout, the number of keys for which clients wait, and the
// number of those keys whose deletion ends a wait.
func (w *waits) census() (timed, keys, untilGone int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	ends := map[place]bool{}
	for _, x := range w.of {
		if x.later == nil {
			continue
		}
		timed += bit(x.timer != nil)
		if x.again == nil {
			continue
		}
		for _, t := range x.again.in {
			key := place{database: t.q.at.database, name: t.q.at.name} // of any type
			ends[key] = ends[key] || x.again.Gone != ""
		}
	}
	for _, yes := range ends {
		untilGone += bit(yes)
	}
	return timed, len(ends), untilGone
}
