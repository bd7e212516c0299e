package integration

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"
)

// gaps measures for how long commands fail. It has a number of series, each for a key or for a client, and knows the
// longest time in which no command of one series succeeded.
type gaps struct {
	mu      sync.Mutex
	last    []time.Time // the last success of each series
	longest time.Duration
	good    int
	errs    []error
	lastErr time.Time
}

func newGaps(series int) *gaps {
	g := &gaps{last: make([]time.Time, series)}
	g.restart()
	return g
}

// restart begins a new measurement.
func (g *gaps) restart() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i := range g.last {
		g.last[i] = time.Now()
	}
	g.longest = 0
	g.good = 0
	g.errs = nil
	g.lastErr = time.Time{}
}

// record adds a command that ended at a moment.
func (g *gaps) record(series int, at time.Time, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err != nil {
		g.errs = append(g.errs, err)
		g.lastErr = at
		return
	}
	g.good++
	g.longest = max(g.longest, at.Sub(g.last[series]))
	g.last[series] = at
}

// longestUntil returns the longest gap, also if it had not ended at that moment.
func (g *gaps) longestUntil(at time.Time) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	longest := g.longest
	for _, last := range g.last {
		longest = max(longest, at.Sub(last))
	}
	return longest
}

// allSince returns an error unless every series has had a success since a moment.
func (g *gaps) allSince(at time.Time) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i, last := range g.last {
		if !last.After(at) {
			return fmt.Errorf("series %d has had no success for %v", i, time.Since(last))
		}
	}
	return nil
}

// anySince reports whether a series has had a success since a moment.
func (g *gaps) anySince(at time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.ContainsFunc(g.last, at.Before)
}

// errorsSince returns how long after a moment the last error came, 0 if there was none.
func (g *gaps) errorsSince(at time.Time) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	return max(0, g.lastErr.Sub(at))
}

// commands returns the number of recorded commands.
func (g *gaps) commands() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.good + len(g.errs)
}

func (g *gaps) String() string {
	longest := g.longestUntil(time.Now())
	g.mu.Lock()
	defer g.mu.Unlock()
	texts := map[string]int{}
	for _, err := range g.errs {
		texts[fmt.Sprintf("%.80s", err)]++
	}
	return fmt.Sprintf("%v without a success (%d successful commands, errors: %v)", longest.Round(time.Millisecond),
		g.good, texts)
}

func TestGaps(t *testing.T) {
	g := newGaps(2)
	start := g.last[0]
	at := func(ms int) time.Time { return start.Add(time.Duration(ms) * time.Millisecond) }
	g.last[1] = start
	for _, n := range []struct{ series, ms int }{{0, 10}, {1, 20}, {0, 30}, {0, 45}, {1, 70}} {
		g.record(n.series, at(n.ms), nil)
	}
	g.record(0, at(80), context.Canceled)
	if got := g.longest; got != 50*time.Millisecond {
		t.Errorf("the longest gap is %v, want 50ms", got)
	}
	if got := g.longestUntil(at(150)); got != 105*time.Millisecond {
		t.Errorf("the longest gap until 150ms is %v, want 105ms", got)
	}
	if got := g.errorsSince(at(60)); got != 20*time.Millisecond {
		t.Errorf("the last error came %v after 60ms, want 20ms", got)
	}
	if g.good != 5 || len(g.errs) != 1 {
		t.Errorf("%d successful commands and %d errors, want 5 and 1", g.good, len(g.errs))
	}
}
