package resp

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// crew has the loops of a server and an equal number of runners that serve them. If it adapts to
// the load, a goroutine measures the load ten times a second and decides how many runners serve.
// With n of them, loop i belongs to runner i modulo n.
type crew struct {
	loops     []*loop
	runners   []*runner
	active    atomic.Int64  // number of runners that serve
	traffic   func() int64  // returns the bytes received and sent since the start
	began     time.Duration // as returned by sinceStart
	stop      chan struct{}
	measuring sync.WaitGroup // waits for the goroutine that measures the load
	wg        sync.WaitGroup // waits for the runners
}

// newCrew starts n loops. With adapt, one runner serves them at first.
func newCrew(srv *Server, n int, adapt bool) (*crew, error) {
	c := &crew{stop: make(chan struct{}), traffic: srv.traffic, began: sinceStart()}
	for i := range n {
		l, err := newLoop(srv, i)
		if err == nil {
			c.loops = append(c.loops, l)
			var r *runner
			r, err = newRunner()
			if err == nil {
				c.runners = append(c.runners, r)
			}
		}
		if err != nil {
			for _, l := range c.loops {
				l.release()
			}
			for _, r := range c.runners {
				r.release()
			}
			return nil, err
		}
	}
	adapt = adapt && n > 1
	serving := n
	if adapt {
		serving = 1
	}
	c.assign(serving)
	for i, l := range c.loops {
		r := c.runners[i%serving]
		r.inbox = append(r.inbox, l)
	}
	for _, r := range c.runners {
		c.wg.Go(r.serve)
	}
	if adapt {
		c.measuring.Go(c.adapt)
	}
	return c, nil
}

// assign distributes the loops over the first n runners.
func (c *crew) assign(n int) {
	for i, l := range c.loops {
		l.owner.Store(c.runners[i%n])
	}
	for _, r := range c.runners {
		r.wake()
	}
	c.active.Store(int64(n))
}

// choose returns the loop for a new client: the first one of those with the fewest.
func (c *crew) choose() *loop {
	return slices.MinFunc(c.loops, func(a, b *loop) int { return cmp.Compare(a.clients.Load(), b.clients.Load()) })
}

// serving returns the number of runners that serve.
func (c *crew) serving() int { return int(c.active.Load()) }

// work returns the number of rounds of all runners, and the time for which they were awake.
func (c *crew) work() (rounds int64, busy time.Duration) {
	now := sinceStart()
	for _, r := range c.runners {
		rounds += r.rounds.Load()
		busy += max(0, now-c.began-time.Duration(r.sleptUntil(int64(now))))
	}
	return rounds, busy
}

// adapt adapts the number of serving runners to the load.
func (c *crew) adapt() {
	tick := time.NewTicker(spreadWindow)
	defer tick.Stop()
	p := spreading{most: len(c.runners), active: 1}
	m := newMeter(c.runners, c.traffic)
	for {
		select {
		case <-c.stop:
			return
		case <-tick.C:
			before := p.active
			n := p.next(m.window(before))
			if n != before {
				c.assign(n)
			}
		}
	}
}

// halt ends all loops and runners, and waits for them.
func (c *crew) halt() {
	close(c.stop)
	c.measuring.Wait()
	for _, l := range c.loops {
		l.halt()
	}
	for _, r := range c.runners {
		r.halt()
	}
	c.wg.Wait()
}
