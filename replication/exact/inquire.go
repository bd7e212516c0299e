package exact

import (
	"errors"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

// This file ends what a group has left behind. A leader whose jobs wait for a hold asks the sequencer. The sweep makes a
// job wait for each old intent, and finishes the groups of old commit entries.

const (
	// askTicks is the age of a hold from which its leader asks the sequencer.
	askTicks = 2
	// lockTicks is how long a lock lasts while that question has no answer. An intent never ends by time.
	lockTicks = 4
)

// vouched reports whether the jobs behind a hold may wait as long as it takes, because its group is known to run.
func (h *hold) vouched(now int64) bool { return h.held() && now-h.since <= askTicks+lockTicks }

// inquire returns the action that asks the sequencer about the hold, or nil if that is not due. It ends a lock that
// nobody vouches for. The caller must hold mu.
func (l *leadership) inquire(now int64) action {
	h := &l.hold
	switch {
	case !h.held() || now-h.since < askTicks || l.s.l.planted(NobodyAsks):
		return nil
	case h.asking && !h.intent && now-h.asked >= lockTicks:
		*h = hold{}
		return nil
	case h.asking:
		return nil
	}
	h.asking, h.asked = true, now
	g := h.group
	return actionFunc(func() { l.s.l.inline(func(t task.Tasks) { l.ask(t, g) }) })
}

// ask asks the sequencer about a group, and acts on the verdict.
func (l *leadership) ask(t task.Tasks, g slotlog.Group) {
	s, log := l.s, l.s.l
	verdict, err := log.verdict(t, g)
	if err != nil && log.planted(AbortByTime) {
		verdict, err = slotlog.Aborted, nil
	}
	if err == nil && verdict != slotlog.Running {
		log.finishAll(t, []uint16{s.n}, g, verdict) // if that fails, the next tick asks again
	}
	s.change(func() {
		h := &l.hold
		if h.group != g {
			return
		}
		h.asking = false
		switch {
		case err == nil && verdict == slotlog.Running:
			h.since = log.ticks.Load()
		case err != nil && !h.intent:
			*h = hold{}
		}
	})
}

// finishAll has the leaders of some slots end the holds of a group, and reports whether all have.
func (l *Log) finishAll(t task.Tasks, slots []uint16, g slotlog.Group, verdict slotlog.Verdict) bool {
	errs := callAll(t, len(slots), func(i int, done func(error)) {
		l.call(slots[i], l.newPart(opFinish, slotlog.GroupMessage{Group: g}, nil, uint64(verdict)), done)
	}, nil)
	return errors.Join(errs...) == nil
}

// verdict asks the sequencer about a group.
func (l *Log) verdict(t task.Tasks, g slotlog.Group) (slotlog.Verdict, error) {
	j := l.newPart(opVerdict, slotlog.GroupMessage{Group: g}, nil, 0)
	err := awaitErr(t, func(done func(error)) { l.call(slotlog.SequencerSlot, j, done) })
	return slotlog.Verdict(j.number), err
}

// sweepGroups takes care of the intent of a slot, or of commit entries, as far as they are due.
func (s *slot) sweepGroups(t task.Tasks, items []replica.Item) error {
	l, now := s.l, s.l.now()
	var finished []slotlog.Group
	for i := range items {
		x := &items[i]
		if x.Due > now {
			l.logged.DueBy(s.n, x.Key.Space, x.Due)
			continue
		}
		l.logged.DueBy(s.n, x.Key.Space, now+sweepRetry)
		switch g, isCommit := x.Commit(); {
		case !isCommit:
			l.CatchUp(s.n, func(int, error) {})
		case l.finishAgain(t, g):
			finished = append(finished, g)
		}
	}
	if len(finished) == 0 {
		return nil
	}
	removal := slotlog.Commit{Finished: finished}
	j := l.newPart(opCommit, slotlog.GroupMessage{Body: removal.Append(nil)}, nil, 0)
	return awaitErr(t, func(done func(error)) { l.call(s.n, j, done) })
}

// finishCommitted finishes the groups whose commit entries this node has. The sweep takes care of those that fail.
func (l *Log) finishCommitted(t task.Tasks) {
	_ = l.slot(slotlog.SequencerSlot).pages(t, replica.CommitSpace, func(items []replica.Item) error {
		for i := range items {
			g, isCommit := items[i].Commit()
			if isCommit && !l.sequencer.hasFinished(g) && l.finishAgain(t, g) {
				l.sequencer.noteFinished(g)
			}
		}
		return nil
	})
}

// finishAgain finishes a group whose commit entry this node has, and reports whether the entry can go. The sequencer must
// confirm the entry, because this node's copy may be one that was never committed.
func (l *Log) finishAgain(t task.Tasks, g slotlog.Group) bool {
	if l.sequencer.hasFinished(g) {
		return true
	}
	slots, err := await(t, func(done func([]uint16, error)) { l.logged.Committed(g, done) })
	if err != nil || len(slots) == 0 {
		return false
	}
	verdict, err := l.verdict(t, g)
	return err == nil && verdict == slotlog.Committed && l.finishAll(t, slots, g, verdict)
}
