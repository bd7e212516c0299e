package sim

import (
	"time"

	"github.com/rldb/rldb/membership/change"
)

// awaitThat runs the cluster until a condition holds. If that takes too long, it reports a fault and returns false.
func (c *cluster) awaitThat(what string, holds func() bool) bool {
	end := c.w.now + settleTime
	for !holds() {
		if c.w.now > end {
			c.w.fault("the operator waits in vain until %s", what)
			return false
		}
		c.w.run(c.w.now + 10*time.Millisecond)
	}
	return true
}

// shrink lets members leave until fewer than N are left, while one of those is behind. Then new members join.
func (c *cluster) shrink() {
	w, h, all := c.w, c.harm, c.members()
	left := 1 + w.chance.IntN(c.o.N-1)
	behind, leaving := all[0], all[left:]
	h.note("leave below N", "n%d misses writes, and then all but %d members leave", behind.number, left)
	behind.process.end()
	c.work(w.now + finaleWork/2)
	w.run(w.now + finaleWork/2)
	behind.start()
	behind.slow = true
	for _, n := range leaving {
		n.wish = change.Leave
	}
	c.workWithFaults()
	if !c.awaitThat("the members have left", func() bool { return len(c.members()) == left && h.away == 0 }) {
		return
	}
	for range c.o.N - left {
		n := c.addNode()
		h.join(n, n.peer)
		// Newcomers that have not heard the cluster's time can outvote it: see docs/BUGS.md.
		c.awaitThat("a newcomer has the time", func() bool { return !n.running() || n.process.time.last.Settled })
	}
	c.workWithFaults()
	c.endFinale()
}

// rollOver takes the data of each member in turn, as soon as the member says that it is safe to stop. It then starts the
// member again without data, like one with the memory engine, or replaces it.
func (c *cluster) rollOver() {
	w, h := c.w, c.harm
	h.note("rolling loss", "each member loses its data when it is safe to stop")
	var busyUntil time.Duration
	for _, n := range c.members() {
		if w.now > busyUntil {
			c.workWithFaults()
			busyUntil = w.now + finaleWork
		}
		safe := func() bool { return n.running() && (c.o.Bugs.AlwaysSafe || n.process.replication.Safety().Risk == "") }
		if !c.awaitThat("a member is safe to stop", safe) {
			return
		}
		w.tell("HARM n%d is safe to stop, and loses its data", n.number)
		next := n
		if w.one(2) {
			n.process.end()
			n.disk = n.disk.wiped()
		} else {
			n.die()
			next = c.addNode()
		}
		// The others notice the end of a process at once, because its connections close.
		for _, other := range c.nodes {
			if p := other.process; p != nil {
				p.do(p.links[n.number].drop)
			}
		}
		w.run(w.now + w.between(10*time.Millisecond, 200*time.Millisecond))
		if next == n {
			n.start()
		} else {
			h.join(next, n.peer)
		}
	}
	c.endFinale()
}
