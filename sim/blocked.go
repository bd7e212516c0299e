package sim

import (
	"time"
)

// A blocked client waits at its own node. The node runs its command again when the leader says that elements have
// arrived, and at intervals. Package command does that in the product; here the clients do it themselves.

const (
	blockedClients = 5
	blockedPoll    = 500 * time.Millisecond
)

// waiter is a client that takes items from a list with BLPOP.
type waiter struct {
	c      *cluster
	at     *node
	key    string
	last   bool // it ends with its next item
	served bool
	trying bool
}

// try runs the command, unless that is under way or the node is not there.
func (x *waiter) try() {
	p := x.at.process
	if x.served || x.trying || !x.at.running() || !p.time.ready() {
		return
	}
	x.trying = true
	o := &operation{verb: pop, keys: []string{x.key}}
	o.then = func() {
		x.trying = false
		if o.end != ok || o.result == 0 {
			return
		}
		x.served = x.last
		x.c.w.after(time.Millisecond, x.try)
	}
	o.startAt(p, x.c.history)
}

func (x *waiter) poll() {
	x.try()
	if !x.served {
		x.c.w.after(blockedPoll, x.poll)
	}
}

// block lets clients wait for the items of a list while faults are injected. Each item goes to one of them at most, as
// the final checks show. In the end each client must get one.
func (c *cluster) block() {
	w, key := c.w, allObjects()[4+c.w.chance.IntN(2)]
	c.harm.note("blocked clients", "%d clients wait for %s", blockedClients, key)
	var all []*waiter
	for range blockedClients {
		x := &waiter{c: c, at: c.ownersOf(key)[w.chance.IntN(c.o.N)], key: key}
		all = append(all, x)
		w.after(w.between(0, blockedPoll), x.poll)
	}
	item := 1_000_000 * len(c.history.ops) // above those of other clients
	push := func() {
		n := c.ownersOf(key)[w.chance.IntN(c.o.N)]
		if n.running() && n.process.time.ready() {
			item++
			c.await(&operation{verb: add, keys: []string{key}, item: item}, n.process, patience)
		}
		for _, x := range all {
			if !w.one(4) { // the others miss the message
				x.try()
			}
		}
		w.run(w.now + w.between(0, finaleWork/10))
	}
	c.workWithFaults()
	for end := w.now + finaleWork; w.now < end; {
		push()
	}
	w.run(w.now + patience)
	c.harm.end()
	for _, x := range all {
		x.last = true
	}
	for range all {
		push()
	}
	w.run(w.now + 2*blockedPoll)
	for _, x := range all {
		if !x.served {
			w.fault("a client at n%d still waits for %s", x.at.number, key)
		}
		x.served = true
	}
	c.checkAtRest()
}
