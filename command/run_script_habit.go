package command

import "sync/atomic"

// habit predicts from the last runs of a script how its next one goes, so that a long script runs only once. A wrong
// prediction costs only time. So concurrent runs may overwrite each other's notes.
type habit struct {
	long atomic.Int32 // runs in a row that took more than quickTime, up to habitRuns
}

// habitRuns is the number of runs in a row that make a habit. A single slow run may be due to the scheduler.
const habitRuns = 2

// isLong reports whether the script should run without locks from the start.
func (h *habit) isLong() bool { return h.long.Load() >= habitRuns }

// noteRun notes whether a complete run took more than quickTime.
func (h *habit) noteRun(long bool) {
	switch n := h.long.Load(); {
	case long && n < habitRuns:
		h.long.Store(n + 1)
	case !long && n > 0:
		h.long.Store(0)
	}
}
