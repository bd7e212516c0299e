package exact

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/prefetch"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

// delivery is a message with requests, while this node carries them out. It is reused.
type delivery struct {
	l       *Log
	items   []item
	runs    []*item         // the first item of each
	last    [256]uint16     // by the lowest byte of a slot, the index of its last item so far; any number if it has none
	later   [][]byte        // memory for Sent.Later
	group   []*replica.Sent // of items that have acquired their slots, and will be stored together
	left    atomic.Int32
	answer  func([]byte, error)
	out     []byte
	durable func(error) // the method reply, allocated once
}

var deliveries sync.Pool // of *delivery

// Bounds of a run, unless it has only one request.
const (
	runRequests = 128
	runBytes    = 32 << 10
)

// item is one request of a delivery. Writes and confirmations that follow each other in a term form a run. A run
// acquires its slot once, is stored as one write, and has one answer for all its requests.
type item struct {
	request slotlog.Request
	next    *item // in its run
	first   *item // of its run

	// These are only used in the first item of a run.
	d               *delivery
	s               *slot
	requests, bytes int
	answer          slotlog.Answer
	sent            replica.Sent
	pos             engine.Position
}

// follow carries out requests. It answers when all of them are durable. They all fail unless readable is set.
func (l *Log) follow(r *slotlog.Reader, readable bool, answer func([]byte, error)) {
	d, _ := deliveries.Get().(*delivery)
	if d == nil {
		d = new(delivery)
		d.durable = d.reply
	}
	d.l, d.answer, d.items = l, answer, d.items[:0]
	var latest record.HLC
	for r.More() && len(d.items) < parcelRequests {
		d.items = slices.Grow(d.items, 1)[:len(d.items)+1] // reply has cleared it
		x := &d.items[len(d.items)-1]
		r.Request(&x.request)
		x.d, latest = d, max(latest, x.request.Time)
	}
	if err := r.End(); err != nil {
		d.reply(err)
		return
	}
	d.findRuns()
	d.left.Store(int32(len(d.runs)) + 1)
	if l.usable() && readable {
		l.o.Store.Clock().Observe(latest)
		for some := range slices.Chunk(d.runs, prefetch.Items) {
			d.start(some)
		}
	} else {
		for _, x := range d.runs {
			x.answer.Status = slotlog.Failed
			d.runDone()
		}
	}
	d.runDone()
}

// findRuns divides the items into runs.
func (d *delivery) findRuns() {
	for i := range d.items {
		x := &d.items[i]
		last := &d.last[uint8(x.request.Slot)]
		if int(*last) < i && d.items[*last].precedes(&x.request) {
			d.items[*last].next, x.first = x, d.items[*last].first
		} else {
			d.runs, x.first = append(d.runs, x), x
		}
		x.first.requests++
		x.first.bytes += len(x.request.Body)
		*last = uint16(i)
	}
	for _, x := range d.runs {
		from := len(d.later)
		for y := x.next; y != nil; y = y.next {
			if y.request.Kind == slotlog.Append {
				d.later = append(d.later, y.request.Body)
			}
		}
		x.sent.Later = d.later[from:]
	}
}

// precedes reports whether a request can follow the item in its run.
func (x *item) precedes(r *slotlog.Request) bool {
	return r.Continues(&x.request) && x.first.requests < runRequests && x.first.bytes+len(r.Body) <= runBytes
}

// start starts a few runs. Those that acquire their slots at once are stored in one transaction, which waits for the
// memory of all their entries together.
func (d *delivery) start(items []*item) {
	var slots [prefetch.Items]prefetch.Lines
	for i := range items {
		items[i].s = d.l.slot(items[i].request.Slot)
		slots[i] = prefetch.Of(items[i].s)
	}
	prefetch.ForWriting(slots[:len(items)])
	for _, x := range items {
		x.s.mu.Lock()
		if x.s.free() {
			x.s.acquired = true
			if x.judge() {
				d.group = append(d.group, &x.sent)
			}
			continue
		}
		x.s.mu.Unlock()
		d.store() // an earlier item may have acquired this slot
		x.s.acquireFor(x)
	}
	d.store()
}

// store stores the group.
func (d *delivery) store() {
	if len(d.group) > 0 {
		d.l.logged.Apply(d.group...)
		clear(d.group)
		d.group = d.group[:0]
	}
}

func (d *delivery) runDone() {
	if d.left.Add(-1) > 0 {
		return
	}
	var pos engine.Position
	for _, x := range d.runs {
		pos = max(pos, x.pos)
	}
	d.l.commit(pos, d.durable)
}

// reply sends the answers, or an error. d may be in use again then.
func (d *delivery) reply(err error) {
	if err != nil {
		d.answer(nil, err)
	} else {
		d.out = append(d.out[:0], kindRequests, version)
		for i := range d.items {
			d.out = d.items[i].appendAnswer(d.out)
		}
		d.answer(d.out, nil)
	}
	clear(d.items)
	clear(d.runs)
	clear(d.later)
	d.runs, d.later = d.runs[:0], d.later[:0]
	if cap(d.out) <= parcelBytes {
		d.l, d.answer = nil, nil
		deliveries.Put(d)
	}
}

// appendAnswer appends the answer of the item's run. Only a write is covered, because a leader may take the answer to a
// confirmation for that to an earlier write: see copying.resume.
func (x *item) appendAnswer(b []byte) []byte {
	a := x.first.answer
	if x.request.Kind != slotlog.Append {
		a.Covered, a.Current = false, false
	}
	return a.Append(b)
}

// begin implements action.
func (x *item) begin() {
	x.s.mu.Lock()
	if x.judge() {
		x.s.l.logged.Apply(&x.sent)
	}
}

// judge begins to carry out the run, by the verdict on its first request. It returns true if the caller must store x.sent.
// The caller must have acquired the slot, and hold mu, which judge releases.
func (x *item) judge() (stores bool) {
	s, r, l := x.s, &x.request, x.s.l
	if len(r.Receipts) > 0 {
		s.receipts.Prefetch()
	}
	from := s.stateNow()
	if l.o.Faults.NoPromise && r.Kind != slotlog.Promise {
		from.Promised = min(from.Promised, r.Term)
	}
	status := from.Judge(r, l.decision())
	switch {
	case !l.ready.Load() || l.closed():
		status = slotlog.Failed
	case status == slotlog.Accepted && r.Kind > slotlog.Begin && (r.Number != s.copy || r.Term != from.Promised):
		status = slotlog.Behind // it belongs to an earlier copy
	case status == slotlog.Accepted && r.Kind == slotlog.Promise && s.backsOutFor(r.Before):
		status = slotlog.Failed
	}
	if status != slotlog.Refused && status != slotlog.Failed && s.lead != nil {
		s.lead.ended = true
	}
	to := from
	for y := x; y != nil; y = y.next {
		to = to.After(&y.request, s.asked)
	}
	s.mu.Unlock()
	x.answer.Status = status
	switch {
	case status != slotlog.Accepted, r.Kind == slotlog.Confirm && len(x.sent.Later) == 0, r.Kind == slotlog.Begin:
		x.end()
	case r.Kind == slotlog.Compare:
		l.goTask(func(t task.Tasks) {
			var err error
			x.answer.Body, err = s.compare(t, r.Body)
			x.Applied(replica.Applied{Err: err})
		})
	default:
		w := &x.sent
		w.Slot = s.n
		if r.Kind != slotlog.Confirm {
			w.Changes = r.Body
		}
		w.From = from
		w.To = to
		w.Done = x
		if r.Kind != slotlog.Replace {
			return true
		}
		l.goTask(x.replace)
	}
	return false
}

// replace is the task that stores a piece of a copy.
func (x *item) replace(t task.Tasks) {
	err := x.s.saveReplaced(t, x.sent.From, x.sent.Changes)
	if err != nil {
		x.Applied(replica.Applied{Err: err})
		return
	}
	x.s.l.logged.Apply(&x.sent)
}

// decision returns the decision on the ring below which this node promises nothing.
func (l *Log) decision() uint64 {
	if l.o.Faults.OldDecisions {
		return 0
	}
	return max(l.view.Load().Decision, l.saved.Load().decision)
}

// Applied implements replica.Applier.
func (x *item) Applied(a replica.Applied) {
	switch s := x.s; {
	case errors.Is(a.Err, replica.ErrDiffers), errors.Is(a.Err, engine.ErrCorrupt):
		x.answer.Status = slotlog.Behind
		s.mu.Lock()
		s.state.Incomplete = true
		s.mu.Unlock()
	case a.Err != nil:
		x.answer.Status = slotlog.Failed
	}
	x.pos = a.Pos
	x.answer.Covered = a.Covered
	if x.answer.Covered {
		x.answer.Current = x.s.l.o.Store.Status().Current()
	}
	x.end()
}

// end takes the state that follows from the run, and releases the slot.
func (x *item) end() {
	s, r := x.s, &x.request
	s.mu.Lock()
	for y := x; y != nil && x.answer.Status == slotlog.Accepted; y = y.next {
		s.accept(&y.request)
	}
	x.answer.Tell(r, s.stateNow())
	if r.Kind == slotlog.Promise {
		x.answer.TellTime(s.l.o.Store.Clock().Report())
	}
	// The answer vouches for all that this node has, and an earlier delivery may not be durable yet.
	s.pos = max(s.pos, x.pos)
	x.pos, s.acquired = s.pos, false
	s.drive()
	x.d.runDone()
}

// accept changes the state after a request. The caller must hold mu.
func (s *slot) accept(r *slotlog.Request) {
	from := s.stateNow()
	to := from.After(r, s.asked)
	if from.Lost && !to.Lost {
		s.l.lost.Remove(s.n)
	}
	to.Incomplete = to.Incomplete && !s.l.o.Faults.HalfCounts
	s.state, s.state.Lost = to, false
	if r.Term != from.Promised {
		s.copy = 0
	}
	switch r.Kind {
	case slotlog.Promise:
		if r.Fresh(s.l.life.Load()) {
			s.asked = r.Term
		}
	case slotlog.Begin:
		s.copy = r.Number
		s.backout = min(s.backout, canBackOut)
	case slotlog.Append:
		s.remember(r)
		s.keepReceipts(r)
		s.heard = r.Version
		s.copy, s.behind = 0, s.behind && r.Version.Term != r.Term
	case slotlog.Confirm:
		s.behind = false
	case slotlog.Replace:
		s.forget(-1)
	case slotlog.Finish:
		s.forget(-1)
		s.keepReceipts(r)
		s.discardLater()
		s.copy, s.behind = 0, false
	}
}
