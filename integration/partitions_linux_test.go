package integration

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// TestClusterPartitions cuts the network between the nodes of a cluster, in whole and in part, and heals it.
func TestClusterPartitions(t *testing.T) {
	c, w := startPartitionable(t, 4, clusterOptions{})
	last := c.nodes[3]
	others := c.without(last)
	heal := func(t *testing.T) {
		t.Helper()
		healAll(c, w)(nil)
		t.Logf("all nodes agree %v after the network healed", c.waitAgreed(c.nodes...))
	}

	t.Run("one node is cut off", func(t *testing.T) {
		cutOff(c, w).start(last)
		t.Logf("the majority agrees after %v", c.waitAgreed(others...))
		eventually(t, agreeTimeout, "the node that is cut off sends clients to the other nodes", func() error {
			_, served, err := last.slotMap()
			if err == nil && (len(served) != len(others) || served[last.addr()] != 0) {
				err = fmt.Errorf("according to it, the nodes with slots are %v", served)
			}
			return err
		})
		heal(t)
	})

	t.Run("one node receives nothing", func(t *testing.T) {
		for _, n := range others {
			w.dropFrom(last, n)
		}
		t.Logf("the majority agrees after %v", c.waitAgreed(others...))
		heal(t)
	})

	t.Run("nothing is received from one node", func(t *testing.T) {
		for _, n := range others {
			w.dropFrom(n, last)
		}
		t.Logf("the majority agrees after %v", c.waitAgreed(others...))
		heal(t)
	})

	t.Run("one broken link", func(t *testing.T) {
		cutLink(w, c.nodes[0], c.nodes[1])
		waitSuspected(t, c.nodes[2], func() {})
		t.Logf("all nodes still serve slots, and agree after %v", c.waitAgreed(c.nodes...))
		heal(t)
		c.waitNoneSuspected()
	})

	t.Run("two halves", func(t *testing.T) {
		for _, a := range c.nodes[:2] {
			for _, b := range c.nodes[2:] {
				cutLink(w, a, b)
			}
		}
		t.Logf("one half agrees after %v", c.waitAgreed(c.nodes[:2]...))
		t.Logf("the other half agrees after another %v", c.waitAgreed(c.nodes[2:]...))
		heal(t)
	})
}

// waitSuspected waits until a node knows that another one is suspected to have failed, and calls meanwhile again and
// again.
func waitSuspected(t *testing.T, n *clusterNode, meanwhile func()) {
	t.Helper()
	eventually(t, agreeTimeout, n.name+" knows that a node may have failed", func() error {
		meanwhile()
		if nodes := n.mustDo("CLUSTER", "NODES").str(); !strings.Contains(nodes, "fail") {
			return fmt.Errorf("its CLUSTER NODES says\n%s", nodes)
		}
		return nil
	})
}

// linkLoad writes through one node and reads through another, in turn.
type linkLoad struct {
	t              *testing.T
	a, b, third    *clusterNode
	rounds, failed int
	longest        time.Duration // of the commands
}

// round writes and reads one key through all pairs of nodes that matter: a and b have no connection to each other.
func (l *linkLoad) round() {
	l.t.Helper()
	l.rounds++
	key, value := fmt.Sprintf("link:%d", l.rounds%20), fmt.Sprint(l.rounds)
	for _, pair := range [][2]*clusterNode{{l.a, l.b}, {l.b, l.a}, {l.a, l.third}, {l.third, l.b}} {
		value += "."
		l.do(pair[0], "SET", key, value)
		if f := l.do(pair[1], "GET", key); f.str() != value {
			l.t.Errorf("round %d: %q was written through %s, and %s returns %q", l.rounds, value, pair[0].name,
				pair[1].name, f.raw)
		}
	}
}

// do repeats a command until it succeeds: one that is under way when the link breaks may fail.
func (l *linkLoad) do(n *clusterNode, args ...string) (f frame) {
	l.t.Helper()
	eventually(l.t, agreeTimeout, fmt.Sprintf("%s executes %q", n.name, args), func() (err error) {
		began := time.Now()
		f, err = n.do(args...)
		l.longest = max(l.longest, time.Since(began))
		if err == nil && f.isError() {
			l.failed++
			err = fmt.Errorf("the reply is %q", f.raw)
		}
		return err
	})
	return f
}

// TestReplicationBrokenLink breaks the link between two of three nodes. Commands go on, and what is written through
// one of the two is read through the other.
func TestReplicationBrokenLink(t *testing.T) {
	rounds := 60
	if soak() {
		rounds = 300
	}
	for _, strict := range []bool{false, true} {
		t.Run(fmt.Sprintf("strict=%v", strict), func(t *testing.T) {
			c, w := startPartitionable(t, 3, clusterOptions{engine: "bitcask", strict: strict,
				flags: []string{"--fsync", "no"}})
			l := &linkLoad{t: t, a: c.nodes[0], b: c.nodes[1], third: c.nodes[2]}
			cutLink(w, l.a, l.b)
			waitSuspected(t, l.third, l.round)
			before := l.failed
			for end := l.rounds + rounds; l.rounds < end; {
				l.round()
			}
			t.Logf("%d rounds; %d errors until the broken link was known, %d afterwards; the longest command took %v",
				l.rounds, before, l.failed-before, l.longest.Round(time.Millisecond))
			if l.failed-before > 20 {
				t.Errorf("%d errors after the broken link was known, want at most 20", l.failed-before)
			}
			healAll(c, w)(nil)
			t.Logf("the cluster was healthy %v after the link was repaired", c.waitHealthy(c.nodes...))
			var keys []string
			for i := range 20 {
				keys = append(keys, fmt.Sprintf("link:%d", i))
			}
			c.waitSameCopies(keys...)
		})
	}
}

// TestReplicationCutOffMap starts a client that knows only a node that is cut off from the others. The client finds
// them all the same.
func TestReplicationCutOffMap(t *testing.T) {
	c, w := startPartitionable(t, 3, clusterOptions{})
	alone := c.nodes[2]
	cutOff(c, w).start(alone)
	c.waitAgreed(c.without(alone)...)
	eventually(t, agreeTimeout, "the node that is cut off refuses writes", func() error {
		if f, err := alone.do("SET", "alone", "v"); err != nil || f.errorCode() != clusterDown {
			return fmt.Errorf("the reply to SET is %q, error %w", f.raw, err)
		}
		return nil
	})
	// Soon it may take the others for failed, and say so in its slot map: that is the worse case for the client.
	patience := time.Second
	if soak() {
		patience = 5 * time.Second
	}
	_ = waitUntil(patience, func() error {
		_, served, err := alone.slotMap()
		if err == nil && len(served) > 1 {
			err = fmt.Errorf("%d nodes have slots", len(served))
		}
		return err
	})
	rdb := c.client(func(o *redis.ClusterOptions) {
		shortTimeouts(o)
		o.Addrs = []string{alone.addr()}
	})
	began := time.Now()
	for i := range 24 {
		eventually(t, time.Minute, "a client that knows only the node that is cut off can write", func() error {
			return rdb.Set(t.Context(), fmt.Sprintf("map:%d", i), "v", 0).Err()
		})
	}
	t.Logf("all keys were written %v after the client had started", time.Since(began).Round(time.Millisecond))
	healAll(c, w)(nil)
	c.waitHealthy(c.nodes...)
}
