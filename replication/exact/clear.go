package exact

import (
	"context"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

// Reaches reports whether a majority of a slot's owners can be called.
func (l *Log) Reaches(slot uint16) bool {
	v := l.view.Load()
	if v == nil {
		return false
	}
	owners := l.owners(v, slot)
	return l.reaches(v, &owners)
}

// Discover makes this node get the logs of some slots that only other owners have begun, because Clear skips a slot without
// a log. The slots must be in ascending order. Discover waits, so it needs a goroutine of its own.
func (l *Log) Discover(slots []uint16) error {
	v, t := l.view.Load(), l.o.Tasks
	if v == nil {
		return ErrNoMajority
	}
	own := l.states()
	calls := task.NewCalls[*report](t)
	for _, id := range v.Members {
		if id != v.Self && l.up(v, id) {
			calls.Start(func(done func(*report)) { l.askSurvey(v, own, id, versionAdvanced, done) })
		}
	}
	var missed []uint16
	for calls.Open() > 0 {
		r := calls.Next()
		if r == nil { // the tasks were stopped
			return ErrNoMajority
		}
		for _, n := range slots {
			if r.ok && r.take(n).Version != (slotlog.Version{}) && !l.logged.Used(n) {
				missed = append(missed, n)
			}
		}
	}
	slices.Sort(missed)
	return task.Each(l.ctx, t, surveyWorkers, slices.Compact(missed), func(_ context.Context, n uint16) error {
		return l.catchUpSelf(t, n)
	})
}

// Clear deletes the logged keys of a slot in a database, a page at a time, and returns their number. Keys that are
// written meanwhile may stay. It waits, so it needs a goroutine of its own.
func (l *Log) Clear(slot uint16, database uint8) (n int64, err error) {
	if !l.On() || !l.logged.Used(slot) && l.caughtUp.Load() {
		return 0, nil
	}
	s, t := l.slot(slot), l.o.Tasks
	err = l.catchUpSelf(t, slot) // so this node knows the keys
	if err != nil {
		return 0, err
	}
	err = s.pages(t, replica.SpaceOf(database), func(items []replica.Item) error {
		keys := make([]engine.Key, len(items))
		for i := range items {
			keys[i], _ = items[i].Shown()
		}
		deleted, err := s.do(t, opDelete, keys)
		n += int64(deleted)
		return err
	})
	return n, err
}

// errBehind ends a flush at a node whose copy of a log may lack keys.
var errBehind = &Error{"CLUSTERDOWN the leader of a slot cannot bring this node up to date"}

// catchUpSelf waits until this node's copy of a slot is up to date. The leader may hear this node before it can call it.
func (l *Log) catchUpSelf(t task.Tasks, slot uint16) error {
	since := l.ticks.Load()
	for {
		current, err := await(t, func(done func(uint64, error)) {
			l.start(slot, l.newJob(opCatchUp, nil, forSender, func(j *Job, err error) { done(j.number, err) }))
		})
		if err != nil || current > 0 {
			return err
		}
		if l.closed() || l.ticks.Load()-since > patience {
			return errBehind
		}
		_ = task.Pause(l.ctx, t, l.tick()/2)
	}
}
