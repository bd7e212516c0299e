package exact

import (
	"time"

	"github.com/rldb/rldb/replication/slotlog"
)

// A job waits for a majority, and a message costs more than the requests in it. So a leader sends a request at once only to
// the followers that it needs for that majority. The others get at most one message in each period of maxDelay, with all
// requests of that period. A request that follows a pause is not delayed.
//
// If a delayed follower answers first, it takes the place of those that it has overtaken. So a follower that is slow or
// has died costs the jobs under way maxDelay, and later jobs nothing.

// maxDelay is how long a request that no job needs may wait for further ones.
const maxDelay = 10 * time.Millisecond

// mayDelay reports whether the other followers are expected to complete the quorum for the next message. j waits for that,
// and may be nil. The caller must hold mu.
func (l *leadership) mayDelay(f *follower, j *Job) bool {
	if j != nil && j.op == opCatchUp || l.owners.Second != nil {
		return false
	}
	return l.enough(func(g *follower) bool { return g.streams && g.precedes(f, j) })
}

// decided tells the step of a job about its run, and reports whether all followers may get the request later.
func (j *Job) decided() bool {
	listener, ok := j.Step.(Listener)
	return ok && listener.Decided()
}

// precedes reports whether f gets the request of a job sooner than g. The sender of a job is first, because it may
// wait for the write: see early.go.
func (f *follower) precedes(g *follower, j *Job) bool {
	if j != nil && j.Batch != nil && (f.id == j.Batch.From || g.id == j.Batch.From) {
		return g.id != j.Batch.From
	}
	a, b := f.out.overtaken.Load(), g.out.overtaken.Load()
	return a < b || a == b && f.bit < g.bit
}

// noteOvertaken puts the followers that lack a message behind f, whose answer has committed it. The caller must hold mu.
func (l *leadership) noteOvertaken(f *follower, seq uint64) {
	for i := range l.followers {
		if g := &l.followers[i]; g.accepted < seq && g.precedes(f, nil) {
			g.out.overtaken.Store(l.s.l.overtakings.Add(1))
		}
	}
}

// sendLater is send for a request that may wait for up to maxDelay.
func (o *outbox) sendLater(r *slotlog.Request, w waiter) {
	if o.delaying.Load() || o.delaying.Swap(true) {
		o.add(r, w, true)
		return
	}
	o.send(r, w)
	o.l.o.Tasks.After(maxDelay, o.endPeriod)
}

// endPeriod sends the delayed requests. If there are any, the next period begins.
func (o *outbox) endPeriod() {
	o.mu.Lock()
	p := o.takeDelayed()
	o.delaying.Store(p != nil)
	o.mu.Unlock()
	if p != nil {
		p.start()
		o.l.o.Tasks.After(maxDelay, o.endPeriod)
	}
}

// hurry sends the delayed requests to all members at once.
func (l *Log) hurry() {
	if v := l.view.Load(); v != nil {
		for _, id := range v.Members {
			l.outbox(id).hurry()
		}
	}
}

// hurry sends the delayed requests at once.
func (o *outbox) hurry() {
	o.mu.Lock()
	p := o.takeDelayed()
	o.mu.Unlock()
	p.start()
}

// takeDelayed returns the parcel that the transport has not got yet, or nil. The caller must hold mu, and start the parcel.
func (o *outbox) takeDelayed() *parcel {
	p := o.delayed
	o.delayed = nil
	return p
}
