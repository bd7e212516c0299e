package sim

import (
	"testing"
	"time"
)

// outage is a machine's loss of power, which takes all that was not synced.
func (n *node) outage() {
	n.process.end()
	n.boot++
	n.disk.loseUnsynced(0)
}

// client has a client do something at a node, and gives how that ended.
func (c *cluster) client(n *node, o *operation) *operation {
	o.at = n.process
	o.start(c.history)
	c.w.run(c.w.now + patience)
	return o
}

// TestAStrictNodeThatLostItsPowerCatchesUp: n0 and n1 have a write that n2 has missed. n1 loses it with its power, and n0 is
// away: what n1 and n2 say is not enough to read by, until n0 is back.
func TestAStrictNodeThatLostItsPowerCatchesUp(t *testing.T) {
	for _, planted := range []bool{false, true} {
		o := Options{Seed: 1, Nodes: 3, N: 3, R: 2, W: 2, Fsync: everysec, Bugs: Bugs{TailCounts: planted}}
		c := newCluster(&o, &trace{})
		c.begin()
		old := c.client(c.nodes[0], &operation{verb: set, keys: []string{"r0"}, values: []string{"old"}})
		c.w.run(c.w.now + 2*time.Second) // all have it, and have synced
		for i := range 2 {
			c.net.cut[i][2], c.net.cut[2][i] = true, true
		}
		c.nodes[1].disk.sync()
		next := &operation{verb: set, keys: []string{"r0"}, values: []string{"new"}, at: c.nodes[0].process}
		next.start(c.history)
		c.w.run(c.w.now + 20*time.Millisecond)
		if old.end != ok || next.end != ok {
			t.Fatalf("%v, %v", old, next)
		}
		c.nodes[1].outage()
		c.nodes[0].process.end()
		c.net.heal()
		c.nodes[1].start()
		c.w.run(c.w.now + 3*time.Second)
		for _, n := range c.nodes[1:] {
			got := c.client(n, &operation{verb: get, keys: []string{"r0"}})
			if missed := got.end == ok; missed != planted {
				t.Errorf("planted %v: %v", planted, got)
			}
		}
		c.nodes[0].start()
		c.w.run(c.w.now + 5*time.Second)
		if got := c.client(c.nodes[2], &operation{verb: get, keys: []string{"r0"}}); got.end != ok || got.seen[0][0] != "new" {
			t.Errorf("planted %v, all are back: %v", planted, got)
		}
		c.end()
	}
}

// TestAStrictClusterComesBackFromALossOfPower, of all its machines at once, by itself.
func TestAStrictClusterComesBackFromALossOfPower(t *testing.T) {
	for seed := range uint64(3) {
		o := OptionsOf(seed)
		o.Sloppy, o.Fsync, o.Changes = false, everysec, false
		c := newCluster(&o, &trace{})
		c.begin()
		c.work(c.w.now + time.Second)
		c.w.run(c.w.now + time.Second)
		for _, n := range c.nodes {
			if n.process.replication.Lost() {
				t.Fatalf("seed %d: n%d has not been whole", seed, n.number)
			}
			n.outage()
		}
		for _, n := range c.nodes {
			n.start()
			if !n.process.replication.Lost() {
				t.Errorf("seed %d: n%d takes for whole what it has", seed, n.number)
			}
		}
		if !c.settle() {
			t.Errorf("seed %d: %v", seed, c.w.faults)
		}
		c.end()
	}
}
