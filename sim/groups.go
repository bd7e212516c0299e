package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rldb/rldb/replication"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/replica"
)

// A run with groups tests the commands on several slots: see docs/internals/groups.md. Its parts:
//
//	groups_clients.go      what clients do
//	groups_transaction.go  how that gets to a node, and what is noted of each run
//	groups_harm.go         the faults, which are aimed at the steps of groups
//	groups_cases.go        which rare cases the run has reached
//	groups_order.go        the search for one order of all transactions

// OptionsWithGroups draws the options of a short run with groups.
func OptionsWithGroups(seed uint64) Options {
	r := rand.New(rand.NewPCG(seed, 0x677270))
	o := Options{
		Seed: seed, Nodes: 3 + r.IntN(3), N: 3, R: 2, W: 2, Logs: true, Groups: true, MostSpent: 1,
		Sloppy: r.IntN(3) == 0, Fsync: fsync(r.IntN(2)), SlowDisks: r.IntN(3) == 0, Overlap: r.IntN(2) == 0,
		Contest: r.IntN(8) == 0, Changes: seed%5 == 4, Long: r.IntN(2) == 0,
		Clients: 4 + r.IntN(4), Think: 80 * time.Millisecond, Work: 4 * time.Second, Pace: 300 * time.Millisecond,
	}
	if r.IntN(10) == 0 {
		o.Nodes = 5
		o.N, o.R, o.W = 5, 3, 3
	}
	return o
}

// groups is the state of a run with groups.
type groups struct {
	*cluster
	until        time.Duration // clients work and faults begin until then
	transactions []*transaction
	runs         []*run
	watches      int
	cases        map[string]int
	observer
	aimer
}

func newGroups(c *cluster) *groups {
	g := &groups{cluster: c, cases: map[string]int{}, observer: newObserver()}
	c.net.takes = g.takes
	return g
}

// wire makes a process run groups, as forward all does.
func (g *groups) wire(p *process, o *replication.Options) {
	o.Logs.Serve = g.server(p)
	o.Logs.Spans = func() bool { return true }
	o.Faults.Logs.Observer = &exact.Observer{Sees: g.seer(p), Unchanged: g.unchanged}
	o.Faults.Logs.SmallParts = g.o.Seed%4 == 2
}

// play lets clients work while faults are injected, and then ends the faults.
func (g *groups) play() {
	w := g.w
	if !g.must(g.setUp()) {
		return
	}
	if s := g.o.Schedule; s != nil {
		s.script(&player{cluster: g.cluster, Schedule: s, side: make([]bool, len(g.nodes))})
		return
	}
	g.until = w.now + g.o.Work
	for range g.o.Clients {
		g.think()
	}
	g.aimNext()
	w.run(g.until)
	g.aims = nil
	g.waitFor(func() bool { return g.harm.away == 0 })
	w.tell("all is healed")
	g.net.heal()
	for _, n := range g.nodes {
		n.slow = false
	}
}

// waitFor reports whether a condition holds within some seconds.
func (g *groups) waitFor(holds func() bool) bool {
	for end := g.w.now + 15*time.Second; !holds() && g.w.now < end; {
		g.w.run(g.w.now + 20*time.Millisecond)
	}
	return holds()
}

// must carries out a transaction while there are no faults, and reports whether it has succeeded.
func (g *groups) must(x *transaction) bool {
	g.begin(x, nil)
	g.waitFor(func() bool { return x.end != under })
	if x.end != ok {
		g.w.fault("without faults, %v: %v", x, x.err)
	}
	return x.end == ok
}

// check checks a cluster that is at rest. Nobody uses the slots until the groups have left nothing behind.
func (g *groups) check() {
	if !g.waitFor(func() bool { return g.leftBehind() == "" }) {
		g.w.fault("something is left behind: %s", g.leftBehind())
	}
	g.must(g.readEverything())
	g.checkOrder()
	if g.settleLogs() {
		g.checkEntries()
	}
}

// leftBehind describes an intent, a commit entry or a transaction that has not ended, or returns "".
func (g *groups) leftBehind() string {
	for _, n := range g.nodes {
		for _, slot := range groupSlots {
			if n.disk.has(slot, replica.IntentSpace) || n.disk.has(slot, replica.CommitSpace) {
				return fmt.Sprintf("n%d has an intent or a commit entry in slot %d", n.number, slot)
			}
		}
	}
	for _, x := range g.transactions {
		if x.end == under && x.at.alive {
			return fmt.Sprint(x)
		}
	}
	return ""
}

// has reports whether a slot has entries in a space.
func (d *disk) has(slot uint16, space uint8) bool {
	return slices.ContainsFunc(d.slots[slot], func(s stored) bool { return s.key.Space == space })
}

// settleLogs waits until the owners of each slot have the same log, and reports whether they do.
func (g *groups) settleLogs() bool {
	same := g.waitFor(func() bool { return g.logDifference() == "" })
	if !same {
		g.w.fault("owners are apart: %s", g.logDifference())
	}
	return same
}

// checkEntries checks the values and their pages. The owners must have the same logs, so one copy of each suffices.
func (g *groups) checkEntries() {
	all := newDisk()
	for i, slot := range groupSlots {
		all.slots[slot] = g.ownersOf(tags[i])[0].logOf(slot)
	}
	if err := replica.Check(all, func(fault string) { g.w.fault("%s", fault) }); err != nil {
		g.w.fault("%v", err)
	}
}

// count adds the transactions and the cases to a result.
func (g *groups) count(r *Result) {
	r.Cases = g.cases
	for _, x := range g.transactions {
		r.Ops++
		if x.end == ok {
			r.OK++
		}
	}
}
