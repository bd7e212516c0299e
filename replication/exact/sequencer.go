package exact

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// Jobs on several slots wait in Log.spanning. That is a slot without a log, which has the owners of slotlog.SequencerSlot.
// So its jobs are forwarded, refused and timed out like any others. Where another slot would run a job, this one takes all
// that wait, and runs them as a group: see group.go.

// spanningSlot stands for Log.spanning in a message of kindRun.
const spanningSlot = engine.Slots

const (
	// A group has up to groupJobs jobs, and more than one only within groupKeys keys.
	groupJobs = 512
	groupKeys = 4096
	// leastAttempts is how often jobs are tried at least. After that they are tried until their patience ends.
	leastAttempts = 4
	// maxFinished bounds the finished groups that wait for the removal of their commit entries. The sweep finds any others.
	maxFinished = 1024
)

// sequencer is what a node keeps from one group to the next.
type sequencer struct {
	running atomic.Pointer[slotlog.Group] // the group that may still commit; may be nil

	// These three belong to the task that has acquired Log.spanning.
	last  uint64 // the number of the last group
	hot   replica.HotPages
	ended task.Signal // is set when the jobs of the last committed group have ended; may be nil

	mu       sync.Mutex // guards finished
	finished []slotlog.Group
}

// noteFinished notes that all slots of a group have stored its changes.
func (q *sequencer) noteFinished(g slotlog.Group) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.finished) < maxFinished {
		q.finished = append(q.finished, g)
	}
}

func (q *sequencer) hasFinished(g slotlog.Group) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return slices.Contains(q.finished, g)
}

func (q *sequencer) takeFinished() []slotlog.Group {
	q.mu.Lock()
	defer q.mu.Unlock()
	all := q.finished
	q.finished = nil
	return all
}

// spans reports whether the slot is Log.spanning.
func (s *slot) spans() bool { return s == &s.l.spanning }

// address returns the number of the slot in a message of kindRun.
func (s *slot) address() uint16 {
	if s.spans() {
		return spanningSlot
	}
	return s.n
}

// maySpan returns an error unless all members know groups. An older one would ignore an intent.
func (l *Log) maySpan(v *View) error {
	if l.advanced.Load() {
		return nil
	}
	l.mu.Lock()
	err := errRetry
	for _, id := range v.Members {
		switch {
		case id == v.Self || slices.Contains(v.Gone, id) || l.saved.Load().stage == advanced:
		case l.older[id] || l.stages[id] == absent:
			l.mu.Unlock()
			return errSlots
		case !l.up(v, id):
			err = &Error{fmt.Sprintf("CLUSTERDOWN member %s must answer once before the first command on several slots, "+
				"because it may run an older version; nothing was applied", id)}
		}
	}
	l.mu.Unlock()
	if err == errRetry {
		l.surveyNow.Set()
	}
	return err
}

// sequence acquires Log.spanning, and returns the action that runs its jobs here. The caller must hold mu.
func (s *slot) sequence(v *View) action {
	switch err := s.l.maySpan(v); {
	case err == errRetry, err == nil && !s.l.ready.Load():
		return s.pause(&s.preparing)
	case err != nil:
		return s.failAll(err)
	}
	queues := []*queue{&s.sent}
	if !s.forwarding && s.target(v) == v.Self {
		queues = append(queues, &s.own)
	}
	if s.ownFirst {
		slices.Reverse(queues)
	}
	var jobs []*Job
	keys := 0
	for _, q := range queues {
		for q.head != nil && (len(jobs) == 0 || len(jobs) < groupJobs && keys+q.head.own <= groupKeys && !q.head.alone && !jobs[0].alone) {
			keys += q.head.own
			jobs = append(jobs, q.pop())
		}
	}
	s.acquired = true
	return actionFunc(func() { s.l.goTask(func(t task.Tasks) { s.runGroups(t, jobs) }) })
}

// runGroups tries to commit some jobs, until each has ended or waits in its queue again. It releases Log.spanning.
func (s *slot) runGroups(t task.Tasks, jobs []*Job) {
	l, since := s.l, s.l.ticks.Load()
	for attempt := 0; len(jobs) > 0; attempt++ {
		if attempt > 1 {
			_ = task.Pause(l.ctx, t, l.backOff(attempt))
		}
		term, via, err := l.leadGroups(t, attempt > 0)
		if err == ErrElsewhere {
			s.handOver(jobs, via)
			return
		}
		if err == nil && (l.closed() || attempt >= leastAttempts && l.ticks.Load()-since > patience) {
			err = errNotCommitted
		}
		if err != nil {
			endAll(jobs, err)
			break
		}
		jobs = l.admitted(jobs, term)
		if len(jobs) == 0 {
			break
		}
		g := l.newGroup(t, term, jobs)
		if g.run() {
			g.finish()
			return
		}
		jobs = g.abort()
	}
	s.releaseSpanning()
}

// admitted returns the jobs that may run in a term of the sequencer, and refuses the others.
func (l *Log) admitted(jobs []*Job, term slotlog.Term) []*Job {
	s := l.slot(slotlog.SequencerSlot)
	s.mu.Lock()
	at := s.state.Version
	s.mu.Unlock()
	if at.Term != term { // it has ended, so the group will fail
		at = slotlog.Version{Term: term}
	}
	return slices.DeleteFunc(jobs, func(j *Job) bool {
		refused := j.Batch != nil && !j.Batch.admits(at, &l.o.Faults)
		if refused {
			j.end(ErrElsewhere)
		}
		return refused
	})
}

func endAll(jobs []*Job, err error) {
	for _, j := range jobs {
		j.end(err)
	}
}

// leadGroups returns the term in which this node is the sequencer. If doubts is set, or it has no term, it asks a quorum. With
// ErrElsewhere it may name the owner that leads instead.
func (l *Log) leadGroups(t task.Tasks, doubts bool) (_ slotlog.Term, via ring.ID, _ error) {
	s, v := l.slot(slotlog.SequencerSlot), l.view.Load()
	if term := s.termIn(v); term != 0 && !doubts {
		return term, via, nil
	}
	j := l.newPart(opVerdict, slotlog.GroupMessage{}, nil, 0)
	r, err := l.runHere(t, j)
	if err != nil && err != errUnconfirmed && err != ErrInDoubt {
		return 0, r.via, err
	}
	if term := s.termIn(v); term != 0 && err == nil {
		return term, via, nil
	}
	return 0, via, ErrElsewhere
}

// runHere runs the job of a group in slotlog.SequencerSlot, if this node can lead that. Otherwise it returns ErrElsewhere.
func (l *Log) runHere(t task.Tasks, j *Job) (results, error) {
	r, err := await(t, func(done func(results, error)) {
		l.slot(slotlog.SequencerSlot).sendPart(l.view.Load().Self, j, func(r results) { done(r, nil) })
	})
	switch {
	case err != nil:
		return r, ErrInDoubt
	case r.refused(0):
		return r, ErrElsewhere
	}
	return r, r.give(0, j)
}

// termIn returns the term in which this node leads the slot by a view, or 0.
func (s *slot) termIn(v *View) slotlog.Term {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.lead; l != nil && !l.ended && l.term.Decision() == v.Decision && l.reaches() {
		return l.term
	}
	return 0
}

// putBack puts jobs before the others of Log.spanning.
func (s *slot) putBack(jobs []*Job) {
	s.change(func() {
		for _, j := range slices.Backward(jobs) {
			j.since = s.l.ticks.Load()
			s.queueOf(j).prepend(j)
		}
	})
}

// releaseSpanning lets the next group begin.
func (s *slot) releaseSpanning() {
	s.change(func() { s.acquired, s.failures, s.avoided = false, 0, nil })
}

// handOver leaves jobs to another sequencer, which may be zero, and releases Log.spanning.
func (s *slot) handOver(jobs []*Job, via ring.ID) {
	var sent queue
	s.mu.Lock()
	for _, j := range slices.Backward(jobs) {
		if j.Batch != nil {
			sent.prepend(j)
		} else {
			s.own.prepend(j)
		}
	}
	s.redirected(s.l.view.Load().Self, via)
	pause := s.pause(&s.preparing)
	s.acquired = false
	s.mu.Unlock()
	refuseAll(sent, via)
	pause.begin()
}

// widen moves a job of this node to Log.spanning, because its step needs other slots.
func (j *Job) widen() {
	from, l := j.s, j.s.l
	l.logged.Unbind(j.Txn, j.binding)
	from.mu.Lock()
	from.writing.add(j, -1)
	from.mu.Unlock()
	from.open.Add(-1)
	j.Wrote = false
	l.spanning.start(j)
	l.open.Add(-1)
}
