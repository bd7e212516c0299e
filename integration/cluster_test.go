package integration

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// Timeouts for clusters: many times what they need on a machine that is not busy.
const (
	agreeTimeout  = 90 * time.Second // until the nodes agree on who serves which slots
	repairTimeout = 4 * time.Minute  // until slots have moved and copies are repaired
)

// testCluster holds the nodes of a test, in the order in which they were made.
type testCluster struct {
	t           testing.TB
	nodes       []*clusterNode
	longRetries bool // clients of startCheckedLoad wait for slow nodes, because no node hangs in this test
	freshMaps   bool // with longRetries, they still notice soon that a node has gone, as docs/clients.md advises
}

// clusterOptions are what tests vary. The zero value is rldb with its default settings, but with the memory engine.
type clusterOptions struct {
	race        bool                 // with the race detector
	engine      string               // "": memory
	copies      int                  // n, r and w; 0: the default settings 3, 2 and 2
	strict      bool                 // strict quorums: no other nodes stand in for owners
	ownClocks   bool                 // each node has a wall clock that the test can set; not with the race detector
	longTimeout bool                 // nodes are taken for failed after 10 s only: for tests in which none hangs
	noNudge     bool                 // nodes do not close connections that are older than a change of the slots
	flags       []string             // further flags of every node
	prepare     func(c *testCluster) // called before the nodes start, to change them
}

func (o clusterOptions) args() []string {
	args := []string{"--engine", "memory"}
	if o.engine != "" {
		args[1] = o.engine
	}
	if o.copies != 0 {
		n := strconv.Itoa(o.copies)
		args = append(args, "--n", n, "--r", n, "--w", n)
	}
	if o.strict {
		args = append(args, "--sloppy", "no")
	}
	if o.longTimeout {
		args = append(args, "--cluster-node-timeout", "10000")
	}
	if o.noNudge {
		args = append(args, "--cluster-nudge", "no")
	}
	return append(args, o.flags...)
}

// newTestCluster makes n nodes that do not run yet, and do not know each other.
func newTestCluster(t testing.TB, n int, o clusterOptions) *testCluster {
	t.Helper()
	c := &testCluster{t: t}
	for i := range n {
		c.nodes = append(c.nodes, newClusterNode(t, fmt.Sprintf("node%d", i+1), o))
	}
	return c
}

// startCluster starts n nodes as one cluster, and waits until it is healthy. The end of the test stops the nodes.
func startCluster(t testing.TB, n int, o clusterOptions) *testCluster {
	t.Helper()
	c := newTestCluster(t, n, o)
	if o.prepare != nil {
		o.prepare(c)
	}
	for _, node := range c.nodes {
		node.flags = append([]string{"--join", c.addrs()}, node.flags...)
	}
	c.startAll()
	c.waitHealthy(c.nodes...)
	return c
}

// addrs are the nodes' addresses for clients, with commas between them.
func (c *testCluster) addrs() string {
	var all []string
	for _, n := range c.nodes {
		all = append(all, n.addr())
	}
	return strings.Join(all, ",")
}

// startAll starts all nodes at the same time.
func (c *testCluster) startAll() {
	c.t.Helper()
	startNodes(c.nodes...)
	c.t.Cleanup(c.stopAll)
}

// stopAll stops all nodes that run, at the same time.
func (c *testCluster) stopAll() {
	forEachNode(c.nodes, func(_ int, n *clusterNode) {
		if n.process != nil {
			n.process.stop(c.t)
		}
	})
}

// killAll kills all nodes.
func (c *testCluster) killAll() {
	c.t.Helper()
	for _, n := range c.nodes {
		n.kill()
	}
}

// without returns the cluster's nodes except some.
func (c *testCluster) without(some ...*clusterNode) []*clusterNode {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *clusterNode) bool { return slices.Contains(some, n) })
}

// client is a go-redis client that knows the addresses of all nodes. It has go-redis's default settings, but for
// those that change sets.
func (c *testCluster) client(change func(*redis.ClusterOptions)) *redis.ClusterClient {
	o := &redis.ClusterOptions{Addrs: strings.Split(c.addrs(), ",")}
	if change != nil {
		change(o)
	}
	rdb := redis.NewClusterClient(o)
	c.t.Cleanup(func() { rdb.Close() })
	return rdb
}

// waitAgreed waits until the nodes agree that exactly they serve all slots, and returns how long that took.
func (c *testCluster) waitAgreed(nodes ...*clusterNode) time.Duration {
	c.t.Helper()
	return c.wait(agreeTimeout, "the nodes agree on who serves which slots", nodes,
		func() error { return agreed(nodes, nodes) })
}

// waitHealthy waits until the nodes agree on who serves which slots, no slots move, and every node has all data that
// it should have. It returns how long that took.
func (c *testCluster) waitHealthy(nodes ...*clusterNode) time.Duration {
	c.t.Helper()
	return c.wait(repairTimeout, "the cluster is healthy", nodes, func() error {
		// Slot maps are long, so they are read only when all else is fine.
		if err := settled(nodes); err != nil {
			return err
		}
		return errors.Join(agreed(nodes, nodes), settled(nodes))
	})
}

// wait is eventually for a condition of some nodes. If it fails it prints what these nodes know.
func (c *testCluster) wait(timeout time.Duration, condition string, nodes []*clusterNode,
	check func() error) time.Duration {
	c.t.Helper()
	began := time.Now()
	if err := poll(clusterPollInterval, timeout, check); err != nil {
		for _, n := range nodes {
			info, _ := n.do("CLUSTER", "INFO")
			members, _ := n.do("CLUSTER", "NODES")
			c.t.Logf("%s: CLUSTER INFO and CLUSTER NODES:\n%s%s", n.name, info.text, members.text)
		}
		c.t.Fatalf("want: %s; %v", condition, err)
	}
	return time.Since(began).Round(time.Millisecond)
}

// agreed returns an error unless the nodes that are asked have the same slot map, in which exactly the serving nodes
// have slots.
func agreed(asked, serving []*clusterNode) error {
	var first string
	for i, n := range asked {
		text, served, err := n.slotMap()
		if err != nil {
			return fmt.Errorf("%s: %w", n.name, err)
		}
		if i == 0 {
			first = text
		}
		if text != first {
			return fmt.Errorf("%s and %s have different slot maps:\n%.300s\nand\n%.300s", asked[0].name, n.name,
				first, text)
		}
		if len(served) != len(serving) {
			return fmt.Errorf("%s: the nodes with slots are %v, want %d nodes", n.name, served, len(serving))
		}
		for _, m := range serving {
			if served[m.addr()] == 0 {
				return fmt.Errorf("%s: %s has no slots: %v", n.name, m.addr(), served)
			}
		}
	}
	return nil
}

// settled returns an error if slots move, or a node lacks data.
func settled(nodes []*clusterNode) error {
	if err := caughtUp(nodes); err != nil {
		return err
	}
	return noRebalance(nodes)
}

// noRebalance returns an error if slots move from node to node.
func noRebalance(nodes []*clusterNode) error {
	for _, n := range nodes {
		f, err := n.do("CLUSTER", "REBALANCE", "STATUS")
		if err != nil {
			return err
		}
		status, err := parseMap(f)
		if state := status["state"].str(); err != nil || state != "idle" {
			return fmt.Errorf("%s: the state in CLUSTER REBALANCE STATUS is %q, want idle; error %v", n.name, state,
				err)
		}
	}
	return nil
}

// caughtUp returns an error if a node lacks data of its own, or keeps writes for another node.
func caughtUp(nodes []*clusterNode) error {
	for _, n := range nodes {
		info, err := n.clusterInfo()
		if err != nil {
			return err
		}
		for _, field := range []string{"rldb_catching_up", "rldb_hints_waiting"} {
			if value, ok := info[field]; !ok || value != "0" {
				return fmt.Errorf("%s: %s is %q, want 0 (%s)", n.name, field, value, info["rldb_catching_up_why"])
			}
		}
	}
	return nil
}

// forEachNode calls f for all nodes at the same time.
func forEachNode(nodes []*clusterNode, f func(i int, n *clusterNode)) {
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() { f(i, n) })
	}
	all.Wait()
}

// setAndRead sets keys through redis-cli -c at each node in turn, and reads all of them through every node.
func (c *testCluster) setAndRead(nodes []*clusterNode, keys int) {
	c.t.Helper()
	var get, want strings.Builder
	for i, n := range nodes {
		var set strings.Builder
		for k := range keys {
			fmt.Fprintf(&set, "SET key:%d:%d value:%d:%d\n", i, k, i, k)
			fmt.Fprintf(&get, "GET key:%d:%d\n", i, k)
			fmt.Fprintf(&want, "value:%d:%d\n", i, k)
		}
		n.waitPrinted(set.String(), strings.Repeat("OK\n", keys))
	}
	for _, n := range nodes {
		n.waitPrinted(get.String(), want.String())
	}
}
