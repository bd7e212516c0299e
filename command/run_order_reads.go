package command

import (
	"slices"
	"sync/atomic"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// The reads of a pipeline run at the same time, and are checked afterwards. A read sees every write that was answered before
// it began. So it is in order if it began after the earlier reads had found their values. Most reads find theirs at once, in
// this node's memory, and at most wait for another owner to confirm it.
//
// A read that finds its value later does no harm either if that value is older than the pipeline. Otherwise the reads behind
// it run again, all together. One that finds the same version again counts as having found it the first time. So a second
// round is the last one, unless a key changes during it.

// maxReadRounds is the number of rounds in which reads run together. After that they run one at a time.
const maxReadRounds = 4

// readQueue has the running reads of a connection, in their order. Only the session's turn may use it, except begun.
type readQueue struct {
	first, last *started
	running     int           // reads that are not parked
	begun       atomic.Uint64 // the number of runs of reads that have begun
	horizon     uint64        // the runs up to this number may have missed what an accepted read has seen
}

// orderedRead is the state of a command in a readQueue, or of one of its parts.
type orderedRead struct {
	counted  bool    // its runs get numbers
	number   uint64  // of its last run
	seen     uint64  // the number of runs that had begun when it found its values
	previous finding // of the run before

	// Only the session's turn may use the fields below.
	queued   bool
	checked  bool // it may have overtaken an earlier read
	parked   bool // it has ended, and waits for the others
	next     *started
	old      int64 // a write before this time, in Unix ms, began before the read, whichever node's clock says so
	reruns   int
	accepted int // commands of a batch that are known to be in order
}

// finding says what a run of a read has found, and how many runs had begun by then.
type finding struct {
	sighting replica.Sighting
	seen     uint64
}

// horizon returns the number of the last run that may have missed a write which preceded the found values. old is as in
// orderedRead.
func (f finding) horizon(old int64) uint64 {
	if f.sighting.Before(old) {
		return 0
	}
	return f.seen
}

// begin prepares a read before its first run.
func (r *orderedRead) begin(c *call) { r.counted, r.old = true, c.Now-record.MaxAhead }

// count gives a run its number. It must precede the run.
func (x *started) count() {
	if x.read.counted {
		x.read.number = x.call.cl.inflight.order.reads.begun.Add(1)
	}
}

// found notes that a run has found its values, here or at another node.
func (x *started) found() {
	if x.read.counted {
		x.read.seen = x.call.cl.inflight.order.reads.begun.Load()
	}
}

// finding returns the finding of the last run, or that of an earlier one if the keys have not changed since.
func (x *started) finding() finding {
	f := finding{x.call.sighting, x.read.seen}
	coversAll := x.txn.Len() == 1 || x.split != nil && x.split.keys != nil // otherwise it is that of the newest key
	if f.sighting.Same(x.read.previous.sighting) && coversAll {
		return x.read.previous
	}
	return f
}

// add adds a read that shares some traits with the earlier ones.
func (q *readQueue) add(x *started, shared traits) {
	x.read.queued, x.read.checked = true, !shared.inSequence()
	if q.last == nil {
		q.first = x
	} else {
		q.last.read.next = x
	}
	q.last = x
	q.running++
}

// inOrder checks a read that has ended. If it returns false, the read waits or runs again, and ends once more.
func (x *started) inOrder() bool {
	o := &x.call.cl.inflight.order
	q := &o.reads
	q.running--
	if q.first == x && q.check(x) {
		q.removeFirst()
		return true
	}
	x.read.parked = true
	if q.first == x {
		o.shared = traits{} // new reads would have to run again, too
	}
	if q.running == 0 {
		q.nextRound()
	}
	return false
}

// removeFirst removes the first read, and lets the parked ones behind it be checked.
func (q *readQueue) removeFirst() {
	q.first = q.first.read.next
	if q.first == nil {
		q.last = nil
	}
	for x := q.first; x != nil && x.read.parked; x = x.read.next {
		x.read.parked = false
		q.running++
		x.later.Done()
	}
}

// check accepts the commands of the first read as far as they are in order, and reports whether all are.
func (q *readQueue) check(x *started) bool {
	r, parts := &x.read, x.parts.all
	commands := 1
	if len(parts) > 0 {
		commands = x.Len()
		slices.SortFunc(parts, byIndex)
	}
	horizon := q.horizon // without what the batch itself has found, because that came before its parts
	for ; r.accepted < commands; r.accepted++ {
		run := x
		if len(parts) > 0 && parts[0].index == r.accepted {
			run, parts = parts[0], parts[1:]
		}
		if r.checked && run.read.number <= horizon {
			return false
		}
		found := run.finding().horizon(r.old)
		q.horizon = max(q.horizon, found)
		if run != x {
			horizon = max(horizon, found)
		}
	}
	return true
}

// nextRound runs the reads again. All of them have ended, and the first one is not in order.
func (q *readQueue) nextRound() {
	together := q.first.read.reruns+1 < maxReadRounds
	for x := q.first; x != nil && (together || x == q.first); x = x.read.next {
		x.read.parked = false
		q.running++
		x.readAgain(together)
	}
}

// readAgain runs the commands of a read again that are not accepted, or only the first of them.
func (x *started) readAgain(all bool) {
	c, r := &x.call, &x.read
	var previous [coordinator.MaxSeries]finding
	for _, p := range x.parts.all {
		previous[p.index] = p.finding()
	}
	x.endParts()
	r.reruns++
	x.next.Store(nil)
	c.srv.inFlight.Add(1)
	if x.request.Parts == nil {
		r.previous = x.finding()
		c.Keys, c.pos, c.Failed = c.Keys[:0], c.pos[:0], false
		c.claim()
		x.prepare()
		x.launch()
		return
	}
	r.number = 0 // what the batch itself has found does not count any more
	x.parts.open.Store(1)
	for i := r.accepted; i < x.Len() && (all || i == r.accepted); i++ {
		p := x.newPart(i)
		p.read.previous = previous[i]
		c.srv.coordinator.Start(&p.request)
	}
	x.leave()
}
