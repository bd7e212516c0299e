package exact

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// slot is this node's state of the log of one slot. Each change of it must be followed by drive.
type slot struct {
	l     *Log
	n     uint16
	open  atomic.Int32 // jobs
	keeps atomic.Bool  // it has recent writes

	notices       atomic.Bool // its leader may have notices to remove
	largeReceipts atomic.Bool // it has some that dropReceipts would drop

	likely atomic.Pointer[leadership] // lead, for Prefetch

	// These four belong to the job, request or task that has acquired the slot.
	tentative, undoable bool // for the journal of the running job

	pos    engine.Position // of the last write here
	buffer *[]byte         // of the running job: see changeBuffers

	mu      sync.Mutex // guards the fields below
	state   slotlog.State
	asked   slotlog.Term // the last term that this node has promised in a fresh election
	highest slotlog.Term // that another owner has reported
	copy    uint64       // the number of the copy that this node is getting in the promised term; 0: none
	backout backout
	recent  []chunk
	writing writing

	receipts    slotlog.Receipts
	heard       slotlog.Version // the last version of a leader that this node has learned
	fence       slotlog.Version // of the forwarded jobs, if they have one; it does not change while they are away
	wrongFences uint8           // batches in a row that were refused for their fences

	driving   bool     // a goroutine is in drive
	acquired  bool     // a job, request or task may change the entries
	acquirers []action // requests and tasks that wait to acquire the slot; they go before all jobs

	// Jobs that other nodes have sent never wait for this node's own, because those may be waiting at these nodes.
	own, sent  queue
	ownFirst   bool  // the two queues alternate
	urgent     queue // sent jobs that go before both: see op.urgent
	floor      floor
	lead       *leadership
	preparing  bool         // a task elects or moves keys, or the slot pauses, so no job runs here
	forwarding bool         // own jobs are at another node, or wait to be sent again
	early      *earlyAnswer // for the forwarded jobs; may be nil
	doubts     int          // tasks that find out what has become of own jobs
	failures   int          // attempts in a row that have brought no job further
	needsAll   bool         // the next election must wait for all owners

	// via is an owner that leads in place of the primary, up to the tick viaUntil. If this node is behind it, that
	// holds until it has caught up.
	via      ring.ID
	viaUntil int64
	behind   bool
	avoided  []ring.ID // owners that have refused the waiting jobs
}

// action is work that was decided on with mu held, and begins without it. If the slot was acquired for an action, the
// action must release it.
type action interface{ begin() }

type actionFunc func()

func (f actionFunc) begin() { f() }

const (
	// maxSteps is the number of actions that a goroutine begins for a slot before it leaves the rest to a task.
	maxSteps = 1024
	// viaTicks is how long an owner leads in place of the primary before that is asked again.
	viaTicks = 3
)

// stateNow returns the state, including whether it is lost. The caller must hold mu.
func (s *slot) stateNow() slotlog.State {
	state := s.state
	state.Lost = s.l.lost.Has(s.n)
	return state
}

func (s *slot) queueOf(j *Job) *queue {
	switch {
	case j.Batch == nil:
		return &s.own
	case j.op.urgent() && !(j.op == opCommit && s.l.planted(CommitWaits)):
		return &s.urgent
	}
	return &s.sent
}

// free reports whether the slot can be acquired at once. The caller must hold mu.
func (s *slot) free() bool { return !s.acquired && !s.driving && len(s.acquirers) == 0 }

// acquireFor acquires the slot for x, at once or later, and then begins x.
func (s *slot) acquireFor(x action) {
	s.mu.Lock()
	if s.free() {
		s.acquired = true
		s.mu.Unlock()
		x.begin()
		return
	}
	s.acquirers = append(s.acquirers, x)
	s.drive()
}

// acquire waits until the calling task has acquired the slot.
func (s *slot) acquire(t task.Tasks) {
	got := t.NewSignal()
	s.acquireFor(actionFunc(got.Set))
	got.Wait(context.Background(), -1)
}

// release releases the slot, and drives on.
func (s *slot) release() {
	s.mu.Lock()
	s.acquired = false
	s.drive()
}

// change makes a change with mu held, and drives on.
func (s *slot) change(f func()) {
	s.mu.Lock()
	f()
	s.drive()
}

// drive begins actions until there are no more. The caller must hold mu, which drive releases. If another goroutine is
// driving, or this one further up its stack, the work is left to that.
func (s *slot) drive() {
	if s.driving {
		s.mu.Unlock()
		return
	}
	s.driving = true
	for range maxSteps {
		x := s.next()
		if x == nil {
			s.driving = false
			s.mu.Unlock()
			return
		}
		s.mu.Unlock()
		x.begin()
		s.mu.Lock()
	}
	s.mu.Unlock()
	s.l.goTask(func(task.Tasks) { s.change(func() { s.driving = false }) })
}

// next returns the next action, or nil if there is none for now. It acquires the slot for an action that changes
// entries. The caller must hold mu.
//
// Jobs that have their quorum end first, even while the slot is acquired. Then follow a leader that must step down, the
// acquirers, the tentative writes, and at last the waiting jobs.
func (s *slot) next() action {
	if l := s.lead; l != nil {
		if l.window.open() {
			if x := l.review(); x != nil {
				return x
			}
		}
		if x := l.finished(); x != nil {
			return x
		}
	}
	if s.early != nil && !s.acquired {
		if x := s.confirmEarly(); x != nil {
			return x
		}
	}
	switch {
	case s.acquired:
		return nil
	case s.lead != nil && s.lead.ended:
		return s.stepDown()
	case len(s.acquirers) > 0:
		x := s.acquirers[0]
		s.acquirers[0], s.acquirers, s.acquired = nil, s.acquirers[1:], true
		return x
	case s.lead != nil && s.lead.window.needsTending():
		return s.lead.tend()
	case s.own.head == nil && s.sent.head == nil && s.urgent.head == nil:
		return nil
	}
	epoch, v := s.l.epoch.Load(), s.l.view.Load()
	if v == nil || s.l.closed() {
		return s.failAll(ErrNoMajority)
	}
	if s.urgent.head != nil {
		return s.nextSent(v, &s.urgent)
	}
	if s.own.head != nil && s.own.head.op == opCommand && s.usual(v, epoch) {
		return s.runFirst(&s.own)
	}
	s.ownFirst = !s.ownFirst
	if s.ownFirst {
		if x := s.nextOwn(v); x != nil {
			return x
		}
		return s.nextSent(v, &s.sent)
	}
	if x := s.nextSent(v, &s.sent); x != nil {
		return x
	}
	return s.nextOwn(v)
}

// usual reports whether nextOwn would run a command here, because all is well. It looks at the other members only once
// in each epoch.
func (s *slot) usual(v *View, epoch uint64) bool {
	l := s.lead
	if l == nil || l.ended || s.sent.head != nil || l.full() || l.hold.held() || !s.via.IsZero() ||
		s.forwarding || s.preparing || s.needsAll || s.doubts > 0 || s.avoided != nil {
		return false
	}
	if l.checked != epoch && l.term.Decision() == v.Decision && v.Primary(s.n) == v.Self && s.target(v) == v.Self && l.reaches() {
		l.checked = epoch
	}
	return l.checked == epoch && l.streams()
}

// nextOwn decides on the first of this node's own jobs.
func (s *slot) nextOwn(v *View) action {
	if s.own.head == nil || s.forwarding || s.doubts > 0 {
		return nil
	}
	to := s.target(v)
	switch {
	case to == v.Self:
		return s.runHere(v, &s.own)
	case to.IsZero() && s.avoided == nil:
		return ending(s.own.take(anyJob), ErrNoMajority)
	case to.IsZero():
		s.avoided = nil
		return s.pause(&s.forwarding)
	case s.preparing || s.lead != nil && s.lead.own > 0: // the earlier ones must end first
		return nil
	}
	may := s.l.maySwitchOn
	if s.spans() {
		may = s.l.maySpan
	}
	switch err := may(v); err { // 0.1.0 would not say that it has done nothing
	case nil:
		return s.forward(to)
	case errRetry:
		return s.pause(&s.forwarding)
	default:
		return ending(s.own.take(anyJob), err)
	}
}

// nextSent decides on the first job of a queue that other nodes have sent. It runs here, or not at all.
func (s *slot) nextSent(v *View, q *queue) action {
	j := q.head
	if j == nil {
		return nil
	}
	if via := s.leadsInstead(v); !via.IsZero() && via != v.Self || !slices.Contains(s.l.leaders(v, s.n), v.Self) {
		j.Batch.refuse(via)
	}
	if j.Batch.refused.Load() {
		return ending(q.take(func(x *Job) bool { return x.Batch == j.Batch }), ErrElsewhere)
	}
	if x := s.yields(v, j); x != nil {
		return x
	}
	return s.runHere(v, q)
}

// leadsInstead returns the owner that leads in place of the primary, or zero.
func (s *slot) leadsInstead(v *View) ring.ID {
	if s.via.IsZero() {
		return s.via
	}
	if !s.behind && s.l.ticks.Load() > s.viaUntil || !s.l.up(v, s.via) || !slices.Contains(s.l.leaders(v, s.n), s.via) {
		s.via, s.behind = ring.ID{}, false
	}
	return s.via
}

// goVia makes an owner lead in place of the primary.
func (s *slot) goVia(id ring.ID, behind bool) {
	s.via, s.viaUntil, s.behind = id, s.l.ticks.Load()+viaTicks, behind
}

// target returns the owner that is to run this node's jobs, or zero.
func (s *slot) target(v *View) ring.ID {
	if via := s.leadsInstead(v); !via.IsZero() {
		return via
	}
	return s.l.first(v, s.n, s.avoided)
}

// runHere decides on the first job of a queue, which this node is to run as the leader.
func (s *slot) runHere(v *View, q *queue) action {
	l, j := s.lead, q.head
	if s.preparing {
		return nil
	}
	if s.spans() {
		return s.sequence(v)
	}
	if j.op == opCatchUp && j.arg == afterElection {
		j.arg, s.needsAll = 0, true
	}
	if l == nil || l.term.Decision() != v.Decision || s.needsAll || j.endsTerm(l.term) {
		if l != nil && l.pending.head != nil {
			return nil
		}
		if l != nil {
			return s.stepDown()
		}
		s.preparing = true
		return actionFunc(func() { s.l.inline(func(t task.Tasks) { s.prepared(s.elect(t, v)) }) })
	}
	switch {
	case j.Batch != nil && !j.Batch.admits(s.state.Version, &s.l.o.Faults):
		return ending(q.take(func(x *Job) bool { return x.Batch == j.Batch }), ErrElsewhere)
	case !l.reaches():
		return ending(q.take(anyJob), ErrNoMajority)
	case !l.streams():
		return l.catchUp(true)
	case l.full(), l.hold.held() && q != &s.urgent && !l.passesByFault(j):
		return nil
	case j.op == opSync && j.moves == 0 && !l.window.open():
		return s.move(l, j, j.keys)
	}
	return s.runFirst(q)
}

// runFirst acquires the slot for the first job of a queue, unless that must wait for tentative writes.
func (s *slot) runFirst(q *queue) action {
	if w := &s.lead.window; w.open() && !q.head.followsTentative() {
		w.drain(q)
		return nil
	}
	if q.head.Receipt != 0 {
		s.receipts.Prefetch()
	}
	s.acquireForJob()
	return (*jobStep)(q.pop())
}

// acquireForJob acquires the slot for a job. The caller must hold mu.
func (s *slot) acquireForJob() {
	s.acquired, s.failures, s.avoided = true, 0, nil
	s.tentative, s.undoable = s.lead.allowsTentative(), s.lead.window.open()
}

// prepared ends an election.
func (s *slot) prepared(err error) {
	s.mu.Lock()
	var x action
	s.preparing = false
	switch {
	case err == errRetry:
		x = s.pause(&s.preparing)
	case err != nil:
		x = s.failAll(err)
	}
	if x != nil {
		s.mu.Unlock()
		x.begin()
		s.mu.Lock()
	}
	s.drive()
}

// pause sets a flag, and returns the action that clears it after a random time, which grows with each failure in a row.
func (s *slot) pause(flag *bool) action {
	*flag = true
	return s.later(func() { *flag = false })
}

// later counts a failure, and returns the action that makes a change after a pause.
func (s *slot) later(change func()) action {
	s.failures++
	failures := s.failures
	return actionFunc(func() { s.l.o.Tasks.After(s.l.backOff(failures), func() { s.change(change) }) })
}

// failAll ends all waiting jobs.
func (s *slot) failAll(err error) action {
	return ending(s.takeWaiting(anyJob), err)
}

// takeWaiting removes the first jobs of each queue that meet a condition, and returns them.
func (s *slot) takeWaiting(while func(*Job) bool) (taken queue) {
	for _, q := range [...]*queue{&s.own, &s.sent, &s.urgent} {
		for q.head != nil && while(q.head) {
			taken.push(q.pop())
		}
	}
	return taken
}

func ending(jobs queue, err error) action { return actionFunc(func() { jobs.end(err) }) }

// watch ends the jobs that have waited for too long. Those behind a long script or group may wait as long as it takes.
func (s *slot) watch() {
	now, closed := s.l.ticks.Load(), s.l.closed()
	late := func(j *Job) bool { return closed || now-j.since > patience }
	var pending queue
	var then, ask action
	s.mu.Lock()
	s.forget(now)
	s.dropReceipts(now - recentTicks)
	if s.acquired || s.forwarding && s.failures == 0 || s.lead != nil && s.lead.hold.vouched(now) {
		for _, q := range []queue{s.own, s.sent, s.urgent} {
			for j := q.head; j != nil; j = j.next {
				j.since++
			}
		}
	}
	waiting := s.takeWaiting(late)
	if l := s.lead; l != nil {
		pending, l.window.due = l.giveUp(late), len(l.window.confirmed) > 0
		l.ended = l.ended || closed || l.pending.head != nil && !l.reaches()
		if !l.ended {
			then, ask = l.catchUp(!l.streams()), l.inquire(now)
		}
	}
	s.drive()
	waiting.end(errLate)
	for pending.head != nil {
		pending.pop().endInDoubt(ErrNoMajority)
	}
	if then != nil {
		then.begin()
	}
	if ask != nil {
		ask.begin()
	}
}

// restart resets the slot to a state. The caller must have acquired the slot.
func (s *slot) restart(state slotlog.State) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lead != nil {
		s.lead.ended = true
	}
	s.state = state
	s.asked, s.highest = 0, 0
	s.copy = 0
	s.via, s.behind = ring.ID{}, false
	s.forget(-1)
	s.dropReceipts(math.MaxInt64)
	s.receipts, s.heard = slotlog.Receipts{}, slotlog.Version{}
	s.discardLater()
}
