package command

import (
	"sync"
	"time"
)

// stopwatch measures for how long a condition holds.
type stopwatch struct {
	mu      sync.Mutex    // guards the fields below
	since   time.Time     // zero while it is stopped
	earlier time.Duration // the sum of the runs that have ended
}

// set starts or stops the stopwatch.
func (w *stopwatch) set(run bool, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case run && w.since.IsZero():
		w.since = now
	case !run && !w.since.IsZero():
		w.since, w.earlier = time.Time{}, w.earlier+now.Sub(w.since)
	}
}

func (w *stopwatch) running() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.since.IsZero()
}

// durations returns the time of the current run, and that of all runs.
func (w *stopwatch) durations(now time.Time) (current, total time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.since.IsZero() {
		current = max(0, now.Sub(w.since))
	}
	return current, w.earlier + current
}
