package coordinator

import (
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/rldb/rldb/replication/replica"
)

// changing is a cluster in which one member replaces another, again and again.
type changing struct {
	*sim
	h       history
	at      []simView // what each node goes by
	current []int
	number  uint64
}

// later calls f within a time, when the node is not down.
func (c *changing) later(x *simNode, most int64, f func()) {
	c.after(c.rng.Int64N(most), func() {
		if x.down {
			c.later(x, most, f)
			return
		}
		f()
	})
}

// decide spreads a decision, which each node adopts sooner or later, and calls `then` for each of these nodes.
func (c *changing) decide(second []int, moving bool, then func(*simNode)) {
	c.number++
	number, current := c.number, c.current
	for _, x := range c.nodes {
		most := int64(30_000)
		if c.rng.IntN(4) == 0 {
			most = 250_000
		}
		c.later(x, most, func() {
			if v := c.view(x.i, number, current, second); c.at[x.i].number < number {
				v.moving = moving
				if c.fault == oneRing {
					v.second = nil
				}
				c.at[x.i] = v
				x.c.SetMembers(v)
				c.raises(x, number, then)
			}
		})
	}
}

// raises makes a node reject older decisions, at once or later.
func (c *changing) raises(x *simNode, number uint64, then func(*simNode)) {
	raise := func() {
		x.store.RingGate().Raise(number)
		then(x)
	}
	if c.fault == none && c.rng.IntN(2) == 0 {
		c.later(x, 100_000, raise)
		return
	}
	raise()
}

// change replaces one member of the ring.
func (c *changing) change(times int) {
	if times == 0 {
		return
	}
	out := c.rng.IntN(len(c.current))
	var others []int
	for i := range c.nodes {
		if !slices.Contains(c.current, i) {
			others = append(others, i)
		}
	}
	gains := others[c.rng.IntN(len(others))]
	target := slices.Clone(c.current)
	target[out] = gains
	c.decide(target, true, func(x *simNode) {
		if x.i == gains {
			c.equal(x, c.number, slices.Clone(c.current), 2, func() { c.complete(target, times) })
		}
	})
}

// equal gives the new owner the records of as many owners as necessary, each after it has adopted the decision.
func (c *changing) equal(x *simNode, number uint64, from []int, need int, then func()) {
	if c.fault == equalToOne {
		need = min(need, 1)
	}
	if need == 0 {
		then()
		return
	}
	c.rng.Shuffle(len(from), func(i, j int) { from[i], from[j] = from[j], from[i] })
	again := func() { c.later(x, 5_000, func() { c.equal(x, number, from, need, then) }) }
	if from[0] == x.i {
		again()
		return
	}
	key := []string{"k", "n"}
	x.call("page", simID(from[0]), func(y *simNode) func() {
		if c.fault != equalBeforeAdopted && (y.store.RingGate().Ring() < number || !y.store.RingGate().Quiet()) {
			return again
		}
		w := &WriteRequest{}
		for _, k := range key {
			if e := (Entry{replica.KeyOf([]byte(k)), y.whole(k)}); !e.Versioned.IsZero() {
				w.Records = append(w.Records, e)
			}
		}
		return func() {
			x.store1(w)
			c.equal(x, number, from[1:], need-1, then)
		}
	}, func(error) { again() })
}

// complete makes the target the current ring. Each node forgets the former one when enough of its owners have adopted
// the decision. Then the next change may begin.
func (c *changing) complete(target []int, times int) {
	former := c.current
	c.current = target
	second := former
	if c.fault == firstRingOnly {
		second = nil
	}
	begun, number := false, c.number+1
	c.decide(second, false, func(x *simNode) {
		var look func()
		look = func() {
			n := 0
			for _, i := range former {
				if c.nodes[i].store.RingGate().Ring() >= number {
					n++
				}
			}
			if n < 2 {
				c.later(x, 10_000, look)
				return
			}
			c.later(x, 20_000, func() { // it was told so
				if c.at[x.i].number == number {
					c.at[x.i].second = nil
					x.c.SetMembers(c.at[x.i])
				}
				if !begun {
					begun = true
					c.change(times - 1)
				}
			})
		}
		look()
	})
}

// ringRun runs commands on one key, each through a node that owns it by its own view, while the ring changes.
func ringRun(t testing.TB, seed uint64, f fault, ops int) *changing {
	c := &changing{sim: newSim(t, seed, simOptions{nodes: 5, n: 3, r: 2, w: 2}), current: oldRing, number: 1}
	c.fault = f
	for i, x := range c.nodes {
		c.at = append(c.at, c.view(i, 1, oldRing, nil))
		x.c.SetMembers(c.at[i])
	}
	c.h.s = c.sim
	at := int64(0)
	for i := range ops {
		at += c.rng.Int64N(14_000)
		c.after(at, func() {
			for range 20 { // a client finds an owner, by and by
				x := c.nodes[c.rng.IntN(len(c.nodes))]
				if !x.down && slices.Contains(c.at[x.i].current, x.i) {
					c.h.any(i, x, "k")
					return
				}
			}
		})
	}
	c.after(c.rng.Int64N(20_000), func() { c.change(3) })
	if seed%3 == 1 {
		for range 3 {
			c.after(c.rng.Int64N(at+1), func() {
				for _, x := range c.nodes {
					x.down = false
				}
				c.forget()
				c.nodes[c.rng.IntN(len(c.nodes))].down = true
			})
		}
		c.after(at*2, func() {
			for _, x := range c.nodes {
				x.down = false
			}
			c.forget()
		})
	}
	c.run()
	return c
}

// TestOneKeyIsLinearizableWhileTheRingChanges, whenever each node adopts the decisions, and whichever nodes are paused.
func TestOneKeyIsLinearizableWhileTheRingChanges(t *testing.T) {
	runs := 0
	restarts := int64(0)
	changes := 0
	failed := int64(0)
	eachSeed(t, 150, func(t *testing.T, seed uint64) {
		runs++
		c := ringRun(t, seed, none, 22)
		if got := porcupine.CheckOperationsTimeout(register, c.h.ops, time.Minute); got != porcupine.Ok {
			for _, o := range c.h.ops {
				t.Logf("%4d to %4d: %+v %+v", o.Call, o.Return, o.Input, o.Output)
			}
			t.Fatalf("seed %d: %v", seed, got)
		}
		for _, x := range c.nodes {
			n := x.c.Counters()
			restarts += n.Restarts
			if seed%3 != 1 {
				failed += n.NoQuorum
			}
		}
		changes += int(c.number) / 2
	})
	t.Logf("%d changes, %d operations started over, %d were not met though nobody was down", changes, restarts, failed)
	if restarts == 0 || changes < 2*runs {
		t.Errorf("%d changes, %d operations started over", changes, restarts)
	}
}

// TestTheRulesOfRingChangesAreNeeded: without any one of them, a schedule shows a violation.
func TestTheRulesOfRingChangesAreNeeded(t *testing.T) {
	const mostRuns = 1500
	for _, x := range []struct {
		fault fault
		seed  uint64 // that showed it
		name  string
	}{{oneRing, 59, "writes over one ring"}, {acceptsOldRings, 699, "old rings are accepted"}, {equalToOne, 500, "equal to one owner"},
		{equalBeforeAdopted, 213, "equal to owners that have not adopted"}, {firstRingOnly, 20734, "the former ring is forgotten at once"}} {
		f, name, found := x.fault, x.name, false
		for seed := x.seed; seed < x.seed+mostRuns && !found; seed++ {
			t.Run("", func(t *testing.T) {
				c := ringRun(t, seed, f, 22)
				found = porcupine.CheckOperationsTimeout(register, c.h.ops, time.Minute) != porcupine.Ok
			})
			if found {
				t.Logf("%s: seed %d", name, seed)
			}
		}
		if !found {
			t.Errorf("%s: nothing is violated, so what is the rule for?", name)
		}
	}
}
