package exact

import (
	"math"
	"slices"

	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// stepDown ends the leadership. The jobs that have run and have no quorum are in doubt.
func (s *slot) stepDown() action {
	l := s.lead
	s.lead, l.ended = nil, true
	s.likely.Store(nil)
	s.notices.Store(false)
	open := l.window
	l.window = window{}
	var jobs []*Job
	var waits queue
	own := false
	for pending := l.giveUp(anyJob); pending.head != nil; {
		j := pending.pop()
		switch {
		case j.op == opWait:
			waits.push(j)
			continue
		case j.Batch != nil:
			j.Batch.refuse(ring.ID{}) // its later jobs must not overtake
		default:
			own = true
		}
		jobs = append(jobs, j)
	}
	// Jobs behind an intent cannot run here until its finish, which goes to the successor. They must not depose that.
	for j := s.sent.head; j != nil && l.hold.intent; j = j.next {
		j.Batch.refuse(ring.ID{})
	}
	awaitingAll := l.awaitingAll.take(anyJob)
	if own {
		s.doubts++
	}
	return actionFunc(func() {
		for i := range l.followers { // the next leader needs no copy if it has all writes
			l.followers[i].out.hurry()
		}
		waits.end(errDeposed)
		awaitingAll.end(nil)
		if len(jobs) > 0 {
			s.l.inline(func(t task.Tasks) { s.resolve(t, l.term, &open, jobs, own) })
		}
	})
}

// resolve finds out which jobs of a term have taken effect. These end as they have run, and the others run again.
//
// A read ends, too, if a later write is in the log. No other leader can have written before that write.
func (s *slot) resolve(t task.Tasks, term slotlog.Term, w *window, jobs []*Job, own bool) {
	var sure, end uint64
	toReads := errUnconfirmed
	if slices.ContainsFunc(jobs, func(j *Job) bool { return j.Wrote }) && !s.l.o.Faults.NoHistory {
		if inLog, err := s.outcome(t, term); err == nil {
			sure, end = s.counted(t, w, inLog)
		} else {
			end, toReads = math.MaxUint64, ErrNoMajority
		}
	}
	good, done := upTo(jobs, sure), upTo(jobs, end)
	for _, j := range jobs[:good] {
		j.Copies = max(len(s.l.view.Load().Owners(s.n))/2, 0)
		j.end(nil)
	}
	for _, j := range jobs[good:done] {
		j.endInDoubt(toReads)
	}
	var refused queue
	var again []*Job
	for _, j := range jobs[done:] {
		if j.Wrote {
			s.l.counts.reruns.Add(1)
		}
		again = j.appendReplacements(again)
	}
	s.mu.Lock()
	for _, j := range slices.Backward(again) {
		j.Here = false
		j.Wrote = false
		j.moves = 0
		j.since = s.l.ticks.Load()
		if j.Batch != nil {
			refused.prepend(j)
		} else {
			s.own.prepend(j)
		}
	}
	if own {
		s.doubts--
	}
	s.drive()
	refused.end(ErrElsewhere)
}

// upTo returns the number of jobs up to the last one whose write has at most the number n.
func upTo(jobs []*Job, n uint64) (count int) {
	for i, j := range jobs {
		if j.Wrote && j.version.N <= n {
			count = i + 1
		}
	}
	return count
}

// endInDoubt ends a job that has run and whose fate is unknown. toReads is the error if it has not written.
func (j *Job) endInDoubt(toReads error) {
	switch {
	case j.op == opWait:
		j.end(errDeposed)
	case j.Wrote:
		j.end(ErrInDoubt)
	default:
		j.end(toReads)
	}
}

// outcome asks the present leader for the number of the last write of a term that is in the log.
func (s *slot) outcome(t task.Tasks, term slotlog.Term) (end uint64, err error) {
	j := s.l.newJob(opOutcome, nil, uint64(term), func(*Job, error) {})
	err = s.askLeader(t, j)
	if err != nil || j.number == 0 {
		return 0, ErrInDoubt
	}
	return j.number - 1, nil
}

// askLeader has the present leader run a job that changes nothing. The job does not wait in the queue of this node's jobs,
// because those wait for its result.
func (s *slot) askLeader(t task.Tasks, j *Job) error {
	l := s.l
	for since := l.ticks.Load(); l.ticks.Load()-since <= patience && !l.closed(); {
		v := l.view.Load()
		s.mu.Lock()
		to := s.target(v)
		s.mu.Unlock()
		if owners := l.owners(v, s.n); to.IsZero() || !l.reaches(v, &owners) {
			break
		}
		r, _ := await(t, func(done func(results, error)) {
			l.send(to, s.n, nil, []*Job{j}, func(r results) { done(r, nil) })
		})
		if r.refused(0) {
			s.change(func() { s.redirected(to, r.via) })
		} else {
			err := r.give(0, j)
			if err == nil || err == ErrNoMajority {
				return err
			}
		}
		_ = task.Pause(l.ctx, t, l.tick()/20)
	}
	return ErrInDoubt
}
