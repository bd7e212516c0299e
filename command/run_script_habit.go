package command

import (
	"sync/atomic"

	"github.com/rldb/rldb/replication/replica"
)

// habit predicts from the last runs of a script how its next one goes, so that a long script runs only once. A wrong
// prediction costs only time. So concurrent runs may overwrite each other's notes.
type habit struct {
	long atomic.Int32 // runs in a row that took more than quickTime, up to habitRuns
	// contention rises when others change the script's keys during a run, and falls by one at each call. Above habitRuns,
	// the writes of these keys wait for the first run.
	contention atomic.Int32
}

const (
	// habitRuns is the number of runs in a row that make a habit. A single one may be chance.
	habitRuns = 2
	// contendedCalls is the number of calls that hold writes back, before the next one tries whether that is still needed.
	contendedCalls = 15
)

// leavesAtOnce makes the transaction run again without locks, and returns true, if the script is likely to be long.
func (h *habit) leavesAtOnce(t *replica.Txn) bool {
	if h.long.Load() < habitRuns {
		return false
	}
	if h.expectsConflict() {
		t.LeaveContended()
	} else {
		t.Leave()
	}
	return true
}

// expectsConflict counts a call, and reports whether others are likely to change the keys during it.
func (h *habit) expectsConflict() bool {
	n := h.contention.Load()
	h.contention.Store(max(n-1, 0))
	return n > habitRuns
}

// noteConflict notes that others have changed the keys during a run.
func (h *habit) noteConflict() {
	if h.contention.Load() > 0 { // the previous call has met that too
		h.contention.Store(habitRuns + contendedCalls)
		return
	}
	h.contention.Store(habitRuns)
}

// noteRun notes whether a complete run took more than quickTime.
func (h *habit) noteRun(long bool) {
	switch n := h.long.Load(); {
	case long && n < habitRuns:
		h.long.Store(n + 1)
	case !long && n > 0:
		h.long.Store(0)
	}
}
