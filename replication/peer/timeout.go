package peer

import (
	"sync"
	"time"
)

// A node that is slow itself reads answers late, and would blame its peers for that. So it measures its own stalls: a
// timer that fires late, or a connection loop that does not come to a ping. They are added to the timeout, and forgotten
// at a quarter of the speed of time. A node without stalls has exactly the timeout that was set.
const (
	leastStall   = 20 * time.Millisecond  // shorter delays are normal
	mostStall    = 500 * time.Millisecond // of one stall, because a single long pause does not make a node slow
	mostSlowness = 2 * time.Second
	forgetShare  = 4
)

// timeout says how long the links of a pool wait.
type timeout struct {
	mu        sync.Mutex // guards the fields below
	set       time.Duration
	previous  time.Duration // a longer one that still holds
	holds     time.Time     // until when
	stalls    time.Duration // the sum that was not forgotten at lastStall
	lastStall time.Time     // its end
}

// change sets the timeout. The previous one holds once more if it is longer, because peers rely on it until they have
// heard of the new one: see Pool.ShortestTimeout.
func (t *timeout) change(now time.Time, d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if d < t.set {
		t.previous = t.base(now)
		t.holds = now.Add(t.previous + defaultBeat)
	}
	t.set = d
}

// value returns the timeout that was set.
func (t *timeout) value() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.set
}

// limit returns how long to wait for a peer, and the part of it that this node's stalls have added.
func (t *timeout) limit(now time.Time) (all, slowness time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	slowness = t.slowness(now)
	return t.base(now) + slowness, slowness
}

// stalled records that this node could not do its work in a period. Several links may report the same one.
func (t *timeout) stalled(from, to time.Time) {
	if to.Sub(from) < leastStall {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !to.After(t.lastStall) {
		return
	}
	if from.Before(t.lastStall) {
		from = t.lastStall
	}
	t.stalls = min(t.slowness(from)+min(to.Sub(from), mostStall), mostSlowness)
	t.lastStall = to
}

// base returns the timeout without slowness. The caller must hold mu.
func (t *timeout) base(now time.Time) time.Duration {
	if now.Before(t.holds) {
		return max(t.set, t.previous)
	}
	return t.set
}

// slowness returns the stalls that are not forgotten yet. The caller must hold mu.
func (t *timeout) slowness(now time.Time) time.Duration {
	return max(0, t.stalls-max(0, now.Sub(t.lastStall))/forgetShare)
}

// SetTimeout replaces PoolOptions.Timeout, also for calls under way. A shorter timeout takes effect when the previous one
// has passed once more.
func (p *Pool) SetTimeout(d time.Duration) { p.timeout.change(time.Now(), d) }

// Timeout returns the timeout that was set last.
func (p *Pool) Timeout() time.Duration { return p.timeout.value() }

// Slowness returns how much longer than the timeout the pool waits at present, because this node is slow itself.
func (p *Pool) Slowness() time.Duration {
	_, slowness := p.timeout.limit(time.Now())
	return slowness
}

// ShortestTimeout returns the shortest timeout of this node and of the peers that answer. No peer takes a silent node
// for down earlier. A peer that does not tell its timeout is assumed to have PoolOptions.Timeout.
func (p *Pool) ShortestTimeout() time.Duration {
	shortest := p.Timeout()
	for _, l := range *p.links.Load() {
		told := time.Duration(l.told.Load())
		if told <= 0 {
			told = p.o.Timeout
		}
		if l.answers.Load() {
			shortest = min(shortest, told)
		}
	}
	return shortest
}
