package resp

import (
	"slices"
	"time"
)

// The epoll loops are served by runners: goroutines that each serve one or more loops. One more
// runner is a gain if the present ones are overloaded and a core is idle. It is a loss if no core
// is idle. The runners then compete for a core with each other, or with a benchmark's clients on
// the same machine, and each of their rounds serves fewer clients. Therefore one more runner is
// tried when it may help, and stays if it does: see crew.

// usage is what was measured in one window of time.
type usage struct {
	busiest float64 // the share of the window, 0 to 1, in which the busiest runner was awake
	cpu     float64 // number of cores that this process used
	idle    float64 // number of cores that were idle on this machine
	work    float64 // bytes received and sent per second
}

const (
	// spreadWindow is the length of a window.
	spreadWindow = 100 * time.Millisecond
	// One more runner is tried if the busiest runner is awake for at least this share of the time,
	// and if on average spareCore cores were idle during trialWindows. A trial is not free. With
	// two cores that also run the client, 0.25 cores are idle at pipeline depth 16, where one more
	// runner is a loss, and 0.5 at depth 64, where it is a gain.
	saturated = 0.95
	spareCore = 0.35
	// A trial of one more runner lasts for trialWindows, after a first window that does not count.
	// The runner stays if the work is at least worth times that of the same number of windows
	// before.
	trialWindows = 4
	worth        = 1.05
	// One runner is removed after quietWindows in which the process used no more CPU than fewer
	// runners can use, plus slack.
	quietWindows = 5
	slack        = 0.1
	// After a trial that did not help, there is no other trial for a number of windows. The number
	// doubles each time, from minPause to maxPause.
	minPause = 50
	maxPause = 600
)

// spreading decides how many runners serve. It only computes: next takes a measurement and returns
// the number.
type spreading struct {
	most   int // number of runners, at least 1
	active int // number of runners that serve
	quiet  int // number of windows in a row in which fewer runners would have been enough
	wait   int // number of windows before the next trial may begin
	pause  int // the last value that wait was set to

	recent [trialWindows]float64 // work in the last windows, latest first
	idle   [trialWindows]float64 // idle cores in the same windows
	trial  int                   // number of windows left in the current trial, or 0
	before float64               // average work per window before the trial
}

// next returns how many runners are to serve after a window.
func (p *spreading) next(u usage) int {
	copy(p.recent[1:], p.recent[:])
	copy(p.idle[1:], p.idle[:])
	p.recent[0], p.idle[0] = u.work, u.idle
	p.wait = max(p.wait-1, 0)
	calm := p.active > 1 && u.cpu <= float64(p.active-1)+slack
	if !calm {
		p.quiet = 0
	}
	switch {
	case p.trial > 0:
		p.trial--
		if p.trial == 0 && mean(p.recent) < worth*p.before {
			p.active--
			p.pause = min(max(2*p.pause, minPause), maxPause)
			p.wait = p.pause
		} else if p.trial == 0 {
			p.pause = 0
		}
	case calm:
		p.quiet++
		if p.quiet == quietWindows {
			p.active--
			p.quiet = 0
		}
	case p.active < p.most && p.wait == 0 && u.busiest >= saturated && mean(p.idle) >= spareCore && p.steady():
		p.before, p.trial = mean(p.recent), 1+trialWindows
		p.active++
	}
	return p.active
}

func mean(windows [trialWindows]float64) float64 {
	sum := 0.0
	for _, w := range windows {
		sum += w
	}
	return sum / trialWindows
}

// steady reports whether the load has lasted as long as a trial, so that the trial can be compared
// with it.
func (p *spreading) steady() bool { return slices.Min(p.recent[:]) > mean(p.recent)/2 }
