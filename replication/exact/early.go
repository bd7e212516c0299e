package exact

import (
	"encoding/binary"
	"slices"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

// If a leader and the follower that has sent a batch are a quorum, the follower knows first that the writes are committed:
// when it has stored them. So the leader sends it the results at once, which saves two messages on the way. Such an
// answer is early. It has a 2, the term, and the outcome, in which the number of each result is that of its write, or 0.
//
// A follower that does not get the writes asks the present leader how far that term has got, as a deposed leader does.

const (
	// early is the first byte of an early answer.
	early = 2
	// hopeTicks is how long a follower waits for the writes.
	hopeTicks = 2
)

// Foreseer is the step of a job that another node has sent, and whose result may be known before its end.
type Foreseer interface {
	// Foresee returns what the step will pass to the done of Options.Serve if its last run counts, or nil. It must have
	// no effect. It may return a result only if Options.Serve has started the job before it returned.
	Foresee() [][]byte
}

// foresee notes the result of a job that is about to be published, and answers early after the last one of its batch. The
// caller must have the turn.
func (l *leadership) foresee(j *Job, journal *replica.Journal) {
	b := j.Batch
	step, ok := j.Step.(Foreseer)
	if !ok || !b.inOrder || journal.Undoable || journal.Notice != nil || b.foreseen > 0 && b.term != l.term {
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
	b.foreseen++
	if b.foreseen == 1 {
		b.term = l.term
		b.early = append(binary.AppendUvarint(append(make([]byte, 0, 256), kindRun, version, early), uint64(l.term)), 0)
	}
	// A read counts only with a later write.
	b.early = r.append(b.early)
	if b.foreseen == len(b.results) && journal.Wrote && len(b.early) <= outcomePart {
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

// hope is an early answer that waits for the writes.
type hope struct {
	results
	since int64 // tick
	done  func(results)
}

// await calls done with the results of an early answer that have turned out to count.
func (s *slot) await(r results, done func(results)) {
	s.change(func() { s.hope = &hope{r, s.l.ticks.Load(), done} })
}

// fulfil decides on the slot's hope. It returns nil if that must wait. The caller must hold mu, and nobody may have the turn.
func (s *slot) fulfil() turn {
	h, state, pos := s.hope, s.stateNow(), s.pos
	// A write that a later leader has sent again may still be undone.
	counts := state.Promised <= h.term && !state.Lost && !state.Incomplete
	stored := counts && state.Version.Term == h.term && state.Version.N >= h.all[len(h.all)-1].number || s.l.o.Faults.NoWait
	if !stored && counts && s.l.ticks.Load()-h.since < hopeTicks && !s.l.closed() {
		return nil
	}
	s.hope = nil
	ask := func() { s.l.inline(func(t task.Tasks) { h.done(s.verify(t, h.results)) }) }
	if !stored {
		return turnFunc(ask)
	}
	return turnFunc(func() {
		s.l.commit(pos, func(err error) {
			if err != nil {
				ask()
				return
			}
			h.done(h.results)
		})
	})
}

// verify finds out which jobs of an early answer have taken effect. The others count as refused.
func (s *slot) verify(t task.Tasks, r results) results {
	end, err := s.outcome(t, r.term)
	r.lost = err != nil
	for i, x := range slices.Backward(r.all) {
		if x.number != 0 && x.number <= end {
			break
		}
		r.all[i] = result{code: refused}
	}
	return r
}
