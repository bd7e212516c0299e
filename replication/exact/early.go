package exact

import (
	"encoding/binary"
	"slices"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

// If the leader and the follower that has sent a batch are a quorum, the writes are committed as soon as that follower
// has stored them. So the leader sends it the results without waiting for the quorum, which saves two messages on the
// way. Such an early answer has a 2, the term, and the outcome (see forward.go). The number of each result is that of its
// write, or 0 for a read.
//
// A follower that does not get the writes asks the present leader how far that term has got, as a deposed leader does.

const (
	// early is the first byte of an early answer.
	early = 2
	// earlyTicks is how long a follower waits for the writes.
	earlyTicks = 2
)

// EarlyResult is the step of a forwarded job that can tell its result before the job has ended.
type EarlyResult interface {
	// Foresee returns the result that the step will pass to the done of Options.Serve if its last run is committed. It
	// must have no effect. It returns nil to prevent an early answer, and must do so if the job was started after
	// Options.Serve had returned.
	Foresee() [][]byte
}

// noteEarly notes the result of a job that is about to be published, and answers early after the last one of its batch. The
// caller must have acquired the slot.
func (l *leadership) noteEarly(j *Job, journal *replica.Journal) {
	b := j.Batch
	step, ok := j.Step.(EarlyResult)
	if !ok || !b.inOrder || journal.Undoable || journal.Notice != nil || b.earlyResults > 0 && b.term != l.term {
		return
	}
	l.s.mu.Lock()
	sender := func(f *follower) bool { return f.id == b.From && f.streams && f.vote == slotlog.Full }
	nobody := func(*follower) bool { return false }
	ok = !l.ended && l.enough(sender) && !l.enough(nobody)
	l.s.mu.Unlock()
	var r result
	if ok {
		r.words = step.Foresee()
	}
	if r.words == nil {
		return
	}
	if journal.Wrote {
		r.number = journal.Version.N
	}
	b.earlyResults++
	if b.earlyResults == 1 {
		b.term = l.term
		b.early = append(binary.AppendUvarint(append(make([]byte, 0, 256), kindRun, version, early), uint64(l.term)), 0)
		b.early = b.appendVersion(b.early)
	}
	// A read counts only with a later write.
	b.early = r.append(b.early)
	if b.earlyResults == len(b.results) && journal.Wrote && len(b.early) <= outcomePiece {
		b.l.commit(j.pos, b.answerEarly)
	}
}

// answerEarly sends the early answer, unless the jobs have ended meanwhile.
func (b *Batch) answerEarly(err error) {
	b.l.mu.Lock()
	answer := b.answer
	if err != nil || answer == nil || b.out != nil {
		b.l.mu.Unlock()
		return
	}
	b.answer = nil
	b.answered.Store(true)
	delete(b.l.batches, b.id)
	b.l.mu.Unlock()
	answer(b.early, nil)
}

// earlyAnswer is an early answer that waits for the writes.
type earlyAnswer struct {
	results
	since int64 // tick
	done  func(results)
}

// awaitWrites keeps an early answer until confirmEarly passes it to done.
func (s *slot) awaitWrites(r results, done func(results)) {
	s.change(func() { s.early = &earlyAnswer{r, s.l.ticks.Load(), done} })
}

// confirmEarly returns the action that delivers the slot's early answer: as it is if this node has stored its writes, and
// otherwise after verify. It returns nil while the writes may still arrive. The caller must hold mu, and the slot must
// not be acquired.
func (s *slot) confirmEarly() action {
	a, state, pos := s.early, s.stateNow(), s.pos
	// A write that a later leader has sent again may still be undone.
	counts := state.Promised <= a.term && !state.Lost && !state.Incomplete
	stored := counts && state.Version.Term == a.term && state.Version.N >= a.all[len(a.all)-1].number || s.l.o.Faults.NoWait
	if !stored && counts && s.l.ticks.Load()-a.since < earlyTicks && !s.l.closed() {
		return nil
	}
	s.early = nil
	ask := func() { s.l.inline(func(t task.Tasks) { a.done(s.verify(t, a.results)) }) }
	if !stored {
		return actionFunc(ask)
	}
	return actionFunc(func() {
		s.l.commit(pos, func(err error) {
			if err != nil {
				ask()
				return
			}
			a.done(a.results)
		})
	})
}

// verify finds out which jobs of an early answer have taken effect. The others count as refused.
func (s *slot) verify(t task.Tasks, r results) results {
	end, err := s.outcome(t, r.term)
	if err != nil {
		r.lost, r.all = true, nil
		return r
	}
	for i, x := range slices.Backward(r.all) {
		if x.number != 0 && x.number <= end {
			break
		}
		r.all[i] = result{code: refused}
	}
	return r
}
