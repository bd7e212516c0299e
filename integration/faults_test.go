package integration

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// partitioner cuts connections between nodes.
type partitioner interface {
	connect(n *clusterNode, i int)  // n, which does not run yet, becomes node i of the network
	dropFrom(n, other *clusterNode) // n receives nothing from other
	unplug(n *clusterNode)          // n receives nothing, not even from clients
	heal(n *clusterNode)            // n receives everything again
}

// fault is something that happens to a node, and how it ends.
type fault struct {
	name       string
	start, end func(n *clusterNode)
	sizes      []int // of the clusters to which it happens in the short form of TestReplicationFaults
}

var (
	killFault  = fault{"kill -9 and restart", (*clusterNode).kill, (*clusterNode).start, []int{3}}
	pauseFault = fault{"pause and resume", (*clusterNode).pause, (*clusterNode).resume, []int{3, 5}}
	stopFault  = fault{"stop and restart", (*clusterNode).stop, (*clusterNode).start, []int{3}}
)

// processFaults are the faults that need no partitioner.
func processFaults() []fault {
	return []fault{
		killFault,
		pauseFault,
		stopFault,
		{"kill -9 while paused, and restart", func(n *clusterNode) {
			n.pause()
			n.kill()
		}, (*clusterNode).start,
			[]int{5}},
	}
}

// cutOff cuts a node's connections to the other nodes. Clients still reach it.
func cutOff(c *testCluster, w partitioner) fault {
	return fault{"cut off from the other nodes", func(n *clusterNode) {
		for _, other := range c.without(n) {
			cutLink(w, n, other)
		}
	}, healAll(c, w), []int{3}}
}

func cutLink(w partitioner, a, b *clusterNode) {
	w.dropFrom(a, b)
	w.dropFrom(b, a)
}

func healAll(c *testCluster, w partitioner) func(*clusterNode) {
	return func(*clusterNode) {
		for _, n := range c.nodes {
			w.heal(n)
		}
	}
}

// networkFaults are the faults that need a partitioner.
func networkFaults(c *testCluster, w partitioner) []fault {
	heal := healAll(c, w)
	return []fault{
		cutOff(c, w),
		{"receives nothing from other nodes", func(n *clusterNode) {
			for _, other := range c.without(n) {
				w.dropFrom(n, other)
			}
		}, heal, []int{3}},
		{"other nodes receive nothing from it", func(n *clusterNode) {
			for _, other := range c.without(n) {
				w.dropFrom(other, n)
			}
		}, heal, []int{3}},
		{"one broken link", func(n *clusterNode) { cutLink(w, n, c.without(n)[0]) }, heal, []int{5}},
		{"unplugged", w.unplug, heal, []int{5}},
	}
}

// TestReplicationFaults lets eight clients write while one node after another fails, in every way. No acknowledged
// write may be lost.
//
// The long form runs with each engine. With the memory engine a node that was killed or stopped comes back empty;
// since the other owners fill it before the next one fails, nothing may be lost there either. Meanwhile the wall
// clock of one node is hours ahead or behind, and keys with a time to live must expire in time.
func TestReplicationFaults(t *testing.T) {
	engines := []string{"bitcask"}
	if soak() {
		engines = []string{"memory", "bitcask", "lsm"}
	}
	for _, engine := range engines {
		for _, size := range []int{3, 5} {
			t.Run(fmt.Sprintf("%s, %d nodes", engine, size), func(t *testing.T) { testFaults(t, engine, size) })
		}
	}
}

func testFaults(t *testing.T, engine string, size int) {
	// Five nodes with the race detector are too much for two processors.
	o := clusterOptions{race: size == 3, engine: engine, ownClocks: soak()}
	if engine == "bitcask" {
		o.flags = []string{"--bitcask-segment-size", "256kb"}
	}
	c, w, why := tryStartPartitionable(t, size, o)
	faults := processFaults()
	if w != nil {
		faults = append(faults, networkFaults(c, w)...)
	} else {
		t.Logf("NOT TESTED: faults of the network: %s", why)
	}
	hold, atLeast, checkKeys := time.Second, time.Duration(0), func() {}
	if soak() {
		hold, atLeast = 10*time.Second, 2*time.Minute
		defer c.nodes[0].clock.setAgainAndAgain(500*time.Millisecond, func(i int) time.Duration {
			switch i / 40 % 3 { // every 20 seconds
			case 0:
				return 2 * time.Hour
			case 1:
				return -2 * time.Hour
			default:
				return time.Duration(i%2) * time.Minute
			}
		})()
		l := startExpiryLoad(c)
		defer l.end(t)
		checkKeys = l.checkAll
	} else {
		faults = slices.DeleteFunc(faults, func(f fault) bool { return !slices.Contains(f.sizes, size) })
	}
	l := startCheckedLoad(c)
	l.waitAcked(t, 200)
	injectFaults(t, c, l, faults, hold, atLeast, checkKeys)
	c.checkWrites(t, l.end(t))
}

// injectFaults makes each fault happen to a random node, one after another, and begins again until atLeast is over.
// Each lasts for hold. Before the next one it waits until the cluster is healthy, and calls healthy.
func injectFaults(t *testing.T, c *testCluster, l *checkedLoad, faults []fault, hold, atLeast time.Duration,
	healthy func()) {
	t.Helper()
	rng := rand.New(rand.NewPCG(uint64(time.Now().UnixNano()), 3))
	rng.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	began := time.Now()
	for i := 0; i < len(faults) || time.Since(began) < atLeast; i++ {
		f, victim := faults[i%len(faults)], c.nodes[rng.IntN(len(c.nodes))]
		before, at := l.acked.Load(), time.Since(began)
		f.start(victim)
		over := time.After(hold)
		l.waitAcked(t, 50)
		<-over
		f.end(victim)
		took := c.waitHealthy(c.nodes...)
		healthy()
		t.Logf("after %v, %s: %s for %v; the cluster was healthy %v later; %d writes were acknowledged meanwhile",
			at.Round(time.Millisecond), victim.name, f.name, hold, took, l.acked.Load()-before)
	}
}
