package coordinator

import (
	"slices"
	"sync"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/exact"
)

// Written knows how many copies the writes of one connection have on other nodes. WAIT asks for those of the last
// write. Gates ask whether a write is safe even if this node fails to make its own copy durable. Written is safe for
// concurrent use. The zero Written is that of a connection that has written nothing.
type Written struct {
	mu struct {
		sync.Mutex
		started uint64          // number of writes that were started
		open    int             // those that are not answered yet
		last    acknowledged    // the newest write
		short   []acknowledged  // those that may still get the copies that they need
		lacking engine.Position // the position of the newest write that cannot get them any more
		newest  engine.Position // the greatest position of a write
		waits   []*wait
		heirs   []heir  // learn of further copies of the newest write
		joins   int     // calls of Join without their Unjoin
		joined  *joined // the writes since the last Join; nil if there was none
	}
}

// heir is a write of another Written: see Follow.
type heir struct {
	of     *Written
	number uint64
}

// Follow adds the last write of another Written, which has ended, as the next write of this one. It is for a call that
// has carried out the commands of several connections. slot is that of this connection's key. from may be nil.
func (w *Written) Follow(from *Written, slot uint16) {
	if from == nil {
		return
	}
	from.mu.Lock()
	defer from.mu.Unlock()
	a := from.mu.last
	if a.number == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.mu.started++
	a.number, a.slot = w.mu.started, slot
	w.add(a)
	if a.pending > 0 {
		from.mu.heirs = append(from.mu.heirs, heir{w, a.number})
	}
}

// acknowledged is a write that was answered OK.
type acknowledged struct {
	number  uint64
	pos     engine.Position // of this node's own copy
	others  int             // other nodes that hold the write
	pending int             // other nodes that may still report that they do
	need    int             // so many of them make the write safe without this node's copy
	// log is set for a write to the log of a slot, until that was asked for more copies.
	log   *exact.Log
	slot  uint16
	slots []uint16 // replaces slot for a write that a group has committed; it may have duplicates
}

func (a *acknowledged) reply(ok bool) {
	a.pending--
	if ok {
		a.others++
	}
}

// wait is a function to call once, when ready returns true.
type wait struct {
	ready func() bool
	f     func()
}

// Copies returns how many other nodes hold the last write. ended says that no more will.
func (w *Written) Copies() (others int, ended bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	others, pending := w.lastCopies()
	return others, w.mu.open == 0 && !pending && w.lastLogged().log == nil
}

// lastCopies returns how many other nodes hold the last write, and whether a reply is pending. The caller must hold mu.
func (w *Written) lastCopies() (others int, pending bool) {
	if w.mu.joined.has(w.mu.last.number) {
		return w.mu.joined.copies()
	}
	return w.mu.last.others, w.mu.last.pending > 0
}

// lastLogged returns the part of the last write that may be in logs. The caller must hold mu.
func (w *Written) lastLogged() *acknowledged {
	if w.mu.joined.has(w.mu.last.number) {
		return &w.mu.joined.logged
	}
	return &w.mu.last
}

// Notify has f called, once and from any goroutine, when n other nodes hold the last write, or no more will. cancel
// prevents that.
func (w *Written) Notify(n int, f func()) (cancel func()) {
	x := &wait{func() bool {
		others, pending := w.lastCopies()
		return w.mu.open == 0 && (others >= n || !pending)
	}, f}
	var asked acknowledged
	w.change(func() {
		w.mu.waits = append(w.mu.waits, x)
		if a := w.lastLogged(); a.log != nil {
			asked = *a
			a.log, a.pending = nil, 1
		}
	})
	if asked.log != nil {
		startCatchUp(&asked, func(others int) {
			w.change(func() {
				if a := w.lastLogged(); a.number == asked.number {
					a.others, a.pending = max(a.others, others), 0
				}
			})
		})
	}
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.mu.waits = slices.DeleteFunc(w.mu.waits, func(y *wait) bool { return x == y })
	}
}

// Elsewhere reports whether every write whose own copy lies between durable and last has W copies on other nodes. If
// that is not known yet, known is false, and f is called later, from any goroutine, when it is.
func (w *Written) Elsewhere(durable, last engine.Position, f func()) (yes, known bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.mu.lacking > durable || w.mu.newest < last {
		return false, true
	}
	if !slices.ContainsFunc(w.mu.short, func(a acknowledged) bool { return a.pos > durable }) {
		return true, true
	}
	started := w.mu.started
	w.mu.waits = append(w.mu.waits, &wait{func() bool {
		return !slices.ContainsFunc(w.mu.short, func(a acknowledged) bool { return a.number <= started })
	}, f})
	return false, false
}

// change makes a change, and then calls the functions whose time has come.
func (w *Written) change(f func()) {
	w.mu.Lock()
	f()
	var due []func()
	w.mu.waits = slices.DeleteFunc(w.mu.waits, func(x *wait) bool {
		if !x.ready() {
			return false
		}
		due = append(due, x.f)
		return true
	})
	w.mu.Unlock()
	for _, f := range due {
		f()
	}
}

// enter counts a write that starts, and returns its number. Like all methods that operations call, it may be called on
// nil.
func (w *Written) enter() (number uint64) { return w.reserve(1) }

// reserve is enter for a write that takes n numbers. It returns the first one.
func (w *Written) reserve(n int) (first uint64) {
	if w == nil {
		return 0
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	first = w.mu.started + 1
	w.mu.started += uint64(n)
	w.mu.open++
	return first
}

// enter counts the write of a call, and returns its number. Parts have the numbers of their places in the pipeline,
// however late they start.
func (x *Call) enter() uint64 {
	switch {
	case x.Parts != nil:
		x.number = x.Written.reserve(x.Parts.Len())
		return x.number
	case x.reserved != 0:
		x.Written.reserve(0)
		return x.reserved
	}
	return x.Written.enter()
}

// wrote records that a write is acknowledged.
func (w *Written) wrote(a acknowledged) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.add(a)
}

// add is wrote for a caller that holds mu.
func (w *Written) add(a acknowledged) {
	if a.pos != 0 {
		w.mu.newest = max(w.mu.newest, a.pos)
		if !w.settled(&a) {
			w.mu.short = append(w.mu.short, a)
		}
	}
	if w.mu.joined.has(a.number) {
		w.mu.joined.add(a)
	}
	if a.number > w.mu.last.number {
		w.mu.last = a
	}
}

// settled reports whether a write has the copies that it needs, or cannot get them any more.
func (w *Written) settled(a *acknowledged) bool {
	if a.others+a.pending < a.need {
		w.mu.lacking = max(w.mu.lacking, a.pos)
		return true
	}
	return a.others >= a.need
}

// leave records that a write is answered, successfully or not.
func (w *Written) leave() {
	if w != nil {
		w.change(func() { w.mu.open-- })
	}
}

// late records a reply that arrives after the write was acknowledged.
func (w *Written) late(number uint64, ok bool) {
	if w == nil {
		return
	}
	var heirs []heir
	w.change(func() {
		if number == w.mu.last.number {
			w.mu.last.reply(ok)
			heirs = w.mu.heirs
		}
		w.mu.joined.reply(number, ok)
		i := slices.IndexFunc(w.mu.short, func(a acknowledged) bool { return a.number == number })
		if i < 0 {
			return
		}
		w.mu.short[i].reply(ok)
		if w.settled(&w.mu.short[i]) {
			w.mu.short = slices.Delete(w.mu.short, i, i+1)
		}
	})
	for _, h := range heirs {
		h.of.late(h.number, ok)
	}
}

// copies follows the copies of one write on other nodes, for a Written.
type copies struct {
	written         *Written
	number          uint64
	attempt         int // calls of earlier attempts do not count any more
	others, pending int // nodes that hold the write; calls under way
	answered        bool
}

func (c *copies) enter(w *Written) { c.written, c.number = w, w.enter() }

// again starts a new attempt.
func (c *copies) again() {
	c.attempt++
	c.others, c.pending = 0, 0
}

// sent counts a call to another node, and returns the attempt that it belongs to.
func (c *copies) sent() (attempt int) {
	c.pending++
	return c.attempt
}

// ended counts the end of a call. It returns false if the call belongs to an earlier attempt.
func (c *copies) ended(attempt int, ok bool) bool {
	if attempt != c.attempt {
		return false
	}
	c.pending--
	if ok {
		c.others++
	}
	if c.answered {
		c.written.late(c.number, ok)
	}
	return true
}

// answer reports the end of the write to Written. ok says that the write has succeeded; it needs `need` copies, and pos
// is its position in this node's log.
func (c *copies) answer(ok bool, need int, pos engine.Position) {
	c.answered = ok
	if ok {
		c.written.wrote(acknowledged{number: c.number, pos: pos, others: c.others, pending: c.pending, need: need})
	}
	c.written.leave()
}
