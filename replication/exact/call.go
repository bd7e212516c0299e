package exact

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// maxCalls is the number of slots that one step of a group calls at the same time.
const maxCalls = 256

// caller takes the job of a group to the leader of a slot. It waits in no queue of this node, because the jobs there may
// wait for the group.
type caller struct {
	s       *slot
	j       *Job
	done    func(error)
	since   int64 // tick
	tries   int
	avoided []ring.ID
}

// call has the leader of a slot run the job of a group.
func (l *Log) call(slot uint16, j *Job, done func(error)) {
	c := &caller{s: l.slot(slot), j: j, done: done, since: l.ticks.Load()}
	c.try()
}

// repeatable reports whether a job may be sent again if it may have run.
func (o op) repeatable() bool { return o == opFetch || o == opFinish || o == opVerdict }

func (c *caller) try() {
	s, l := c.s, c.s.l
	v := l.view.Load()
	s.mu.Lock()
	to := s.leadsInstead(v)
	s.mu.Unlock()
	if to.IsZero() {
		to = l.first(v, s.n, c.avoided)
	}
	if to.IsZero() {
		to, c.avoided = l.first(v, s.n, nil), nil
	}
	switch {
	case to.IsZero() || l.closed():
		c.done(ErrNoMajority)
	case l.ticks.Load()-c.since > patience:
		c.done(errLate)
	default:
		s.sendPart(to, c.j, func(r results) { c.answered(to, r) })
	}
}

// sendPart sends the job of a group to an owner of the slot.
func (s *slot) sendPart(to ring.ID, j *Job, done func(results)) {
	s.report(j, Sent, nil)
	s.l.send(to, s.n, nil, []*Job{j}, func(r results) {
		if !r.lost && !r.refused(0) {
			s.report(j, Answered, nil)
		}
		done(r)
	})
}

func (c *caller) answered(by ring.ID, r results) {
	s, l := c.s, c.s.l
	if !r.refused(0) {
		err := r.give(0, c.j)
		if !c.j.op.repeatable() || err != ErrInDoubt && err != errUnconfirmed {
			c.done(err)
			return
		}
	}
	c.tries++
	if c.tries > 3 && r.via.IsZero() && !slices.Contains(c.avoided, by) {
		c.avoided = append(c.avoided, by)
	}
	if !r.via.IsZero() || s.isVia(by) {
		s.change(func() { s.redirected(by, r.via) })
	}
	l.o.Tasks.After(l.backOff(c.tries-1), c.try)
}

// isVia reports whether an owner leads in place of the primary.
func (s *slot) isVia(id ring.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.via == id
}

// backOff returns a random pause, which grows with the number of failures in a row.
func (l *Log) backOff(failures int) time.Duration {
	most := min(time.Duration(failures)*time.Millisecond, l.tick()/2)
	if most == 0 {
		return 0
	}
	return most/4 + time.Duration(l.o.Random()%uint64(most))
}

// callAll makes n calls, and returns their errors. ended, which may be nil, is called in the task after
// each one. If it returns false, no more calls begin, and their errors are errGroupEnded.
func callAll(t task.Tasks, n int, call func(i int, done func(error)), ended func(i int, err error) bool) []error {
	type end struct {
		i   int
		err error
	}
	calls, errs := task.NewCalls[*end](t), slices.Repeat([]error{errGroupEnded}, n)
	for next, more := 0, true; calls.Open() > 0 || more && next < n; {
		if i := next; more && i < n && calls.Open() < maxCalls {
			next++
			calls.Start(func(done func(*end)) { call(i, func(err error) { done(&end{i, err}) }) })
			continue
		}
		x := calls.Next()
		if x == nil { // the tasks were stopped
			break
		}
		errs[x.i] = x.err
		more = (ended == nil || ended(x.i, x.err)) && more
	}
	return errs
}

// orAfter returns a function that calls done, unless some ticks have passed before. Then done is called with late instead.
func (l *Log) orAfter(ticks int, late error, done func(error)) func(error) {
	var called atomic.Bool
	once := func(err error) {
		if !called.Swap(true) {
			done(err)
		}
	}
	stop := l.o.Tasks.After(time.Duration(ticks)*l.tick(), func() { once(late) })
	return func(err error) {
		stop()
		once(err)
	}
}
