package exact

import (
	"context"
	"slices"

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
		_, err := await(t, func(done func(int, error)) { l.CatchUp(n, done) })
		return err
	})
}
