package integration

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
)

// TestReplicationVersions puts and gets versions of keys through all nodes of clusters of several sizes.
func TestReplicationVersions(t *testing.T) {
	t.Parallel()
	sizes := []int{3, 5}
	if soak() {
		sizes = append(sizes, 10)
	}
	for _, size := range sizes {
		t.Run(fmt.Sprintf("%d nodes", size), func(t *testing.T) {
			c := startCluster(t, size, clusterOptions{race: size == 3, longTimeout: true})
			for _, test := range []struct {
				name string
				run  func(t *testing.T, c *testCluster)
			}{
				{"put and get through every node", testPutAndGet},
				{"an update through every node leaves one value", testUpdateAtEachNode},
				{"20 concurrent puts with the same context", testConcurrentPuts},
				{"a stale context is refused", testStaleContext},
				{"a put without a context makes a sibling", testPutWithoutContext},
				{"a missing key", testMissingKey},
			} {
				t.Run(test.name, func(t *testing.T) { test.run(t, c) })
			}
		})
	}
}

// testPutAndGet puts keys through every node, with SET and RLDB.PUT, and gets them through every node.
func testPutAndGet(t *testing.T, c *testCluster) {
	direct := 0
	for _, put := range []string{"SET", "RLDB.PUT"} {
		for _, n := range c.nodes {
			for k := range 10 {
				key := fmt.Sprintf("%s:%s:%d", put, n.name, k)
				n.mustDoRouted(put, key, "value of "+key)
				for _, m := range c.nodes {
					if got := m.mustDoRouted("GET", key); got.str() != "value of "+key {
						t.Errorf("%s was put through %s, and through %s it is %q", key, n.name, m.name, got.raw)
					}
					f, err := m.do("GET", key)
					must(t, err)
					if f.movedTo() == "" {
						direct++
					}
				}
			}
		}
	}
	if want := 20 * len(c.nodes) * min(3, len(c.nodes)); direct != want {
		t.Errorf("nodes answered %d reads without a redirect, want %d: those of keys that they own", direct, want)
	}
}

// testUpdateAtEachNode overwrites a key through one node after another. One value is left.
func testUpdateAtEachNode(t *testing.T, c *testCluster) {
	for _, put := range []string{"SET", "RLDB.PUT"} {
		key := "turn:" + put
		last := ""
		for round := range 3 {
			for _, n := range c.nodes {
				last = fmt.Sprintf("%s/%d", n.name, round)
				args := []string{put, key, last}
				if context := n.mustVersions(key).context; put == "RLDB.PUT" && context != "" {
					args = append(args, "CONTEXT", context)
				}
				n.mustDoRouted(args...)
			}
		}
		checkValues(t, c, key, last)
		c.waitSameCopies(key)
	}
}

// checkValues fails the test unless RLDB.GET returns these values of a key, in any order, through every node.
func checkValues(t *testing.T, c *testCluster, key string, want ...string) {
	t.Helper()
	slices.Sort(want)
	for _, n := range c.nodes {
		if got := n.mustVersions(key).sorted(); !slices.Equal(got, want) {
			t.Errorf("through %s, the values of %s are %q, want %q", n.name, key, got, want)
		}
	}
}

// testConcurrentPuts puts 20 values at the same time with the same context. The successful ones become siblings: at
// least one, and at most one for each coordinator.
func testConcurrentPuts(t *testing.T, c *testCluster) {
	const puts = 20
	for round := range 5 {
		key := fmt.Sprintf("race:%d", round)
		owners := c.ownersOf(key)
		context := owners[0].mustDoRouted("RLDB.PUT", key, "first").str()
		conns := make([]*conn, puts)
		for i := range conns {
			conns[i] = mustDial(t, owners[i%len(owners)].addr())
			conns[i].mustDo(t, "PING")
		}
		replies := make([]frame, puts)
		errs := make([]error, puts)
		var running sync.WaitGroup
		for i, c := range conns {
			running.Go(func() { replies[i], errs[i] = c.do("RLDB.PUT", key, fmt.Sprintf("put%d", i), "CONTEXT", context) })
		}
		running.Wait()
		var accepted []string
		byOwner := map[string]int{}
		for i, f := range replies {
			switch {
			case errs[i] != nil:
				t.Errorf("put %d: %v", i, errs[i])
			case !f.isError():
				accepted = append(accepted, fmt.Sprintf("put%d", i))
				byOwner[owners[i%len(owners)].name]++
			case f.errorCode() != stale:
				t.Errorf("the reply to put %d is %q, want success or %s", i, f.raw, stale)
			}
		}
		if len(accepted) == 0 {
			t.Error("no put succeeded, want at least one")
		}
		for name, n := range byOwner {
			if n > 1 {
				t.Errorf("%s accepted %d puts, want at most 1", name, n)
			}
		}
		checkValues(t, c, key, accepted...)
		for _, n := range c.nodes {
			if get, v := n.mustDoRouted("GET", key).str(), n.mustVersions(key); len(v.values) > 0 &&
				get != v.values[0] {
				t.Errorf("through %s, GET returns %q, want the first value of RLDB.GET, %q", n.name, get, v.values[0])
			}
		}
		c.waitSameCopies(key)
		owners[2].mustDoRouted("RLDB.PUT", key, "all", "CONTEXT", owners[1].mustVersions(key).context)
		checkValues(t, c, key, "all")
	}
}

// testStaleContext puts through every node with a context that another put has made stale.
func testStaleContext(t *testing.T, c *testCluster) {
	n := c.nodes[0]
	old := n.mustDoRouted("RLDB.PUT", "stale", "old").str()
	n.mustDoRouted("RLDB.PUT", "stale", "new", "CONTEXT", old)
	for _, m := range c.nodes {
		if f, err := m.doRouted("RLDB.PUT", "stale", "late", "CONTEXT", old); err != nil || f.errorCode() != stale {
			t.Errorf("through %s, the reply to a stale context is %q, error %v; want %s", m.name, f.raw, err, stale)
		}
		f, err := m.doRouted("RLDB.PUT", "stale", "late", "CONTEXT", "nonsense")
		if err != nil || !f.isError() || f.errorCode() == stale {
			t.Errorf("through %s, the reply to an invalid context is %q, error %v; want another error than %s",
				m.name, f.raw, err, stale)
		}
	}
	checkValues(t, c, "stale", "new")
	c.waitSameCopies("stale")
}

// testPutWithoutContext: a put without a context is like a first one, so it makes a sibling. A delete with the
// context of one value leaves the other.
func testPutWithoutContext(t *testing.T, c *testCluster) {
	n := c.nodes[0]
	one := n.mustDoRouted("RLDB.PUT", "beside", "one").str()
	n.mustDoRouted("RLDB.PUT", "beside", "two")
	checkValues(t, c, "beside", "one", "two")
	waitSiblings(t, c.ownersOf("beside"), "1")
	if f := n.mustDoRouted("RLDB.DEL", "beside", "CONTEXT", one); f.str() != "1" {
		t.Errorf("the reply to RLDB.DEL with the context of one of two values is %q, want 1", f.raw)
	}
	checkValues(t, c, "beside", "two")
	n.mustDoRouted("RLDB.DEL", "beside", "CONTEXT", n.mustVersions("beside").context)
	checkValues(t, c, "beside")
	for _, m := range c.nodes {
		if f := m.mustDoRouted("GET", "beside"); !f.null {
			t.Errorf("through %s, GET returns %q after both values were deleted", m.name, f.raw)
		}
	}
	c.waitSameCopies("beside")
	waitSiblings(t, c.nodes, "0")
}

// waitSiblings waits until nodes report that so many of their keys have siblings: the last copy of a write may arrive
// after the reply.
func waitSiblings(t *testing.T, nodes []*clusterNode, want string) {
	t.Helper()
	eventually(t, agreeTimeout, "rldb_siblings is "+want, func() error {
		for _, n := range nodes {
			if got := n.infoField("rldb_siblings"); got != want {
				return fmt.Errorf("%s: it is %q", n.name, got)
			}
		}
		return nil
	})
}

// testMissingKey asks every node for a key that was never written, and for one that was deleted.
func testMissingKey(t *testing.T, c *testCluster) {
	c.nodes[0].mustDoRouted("SET", "deleted", "v")
	c.nodes[1].mustDoRouted("DEL", "deleted")
	for _, key := range []string{"never written", "deleted"} {
		for _, n := range c.nodes {
			for command, want := range map[string]string{
				"GET": "$-1\r\n", "EXISTS": ":0\r\n", "TTL": ":-2\r\n", "TYPE": "+none\r\n", "DEL": ":0\r\n",
			} {
				if f := n.mustDoRouted(command, key); string(f.raw) != want {
					t.Errorf("through %s, the reply to %s %s is %q, want %q", n.name, command, key, f.raw, want)
				}
			}
		}
		checkValues(t, c, key)
	}
}

// TestReplicationNoQuorum kills two of three nodes. The third refuses reads and writes, and nothing that it refused
// is there when the others are back.
func TestReplicationNoQuorum(t *testing.T) {
	for _, strict := range []bool{false, true} {
		t.Run(fmt.Sprintf("strict=%v", strict), func(t *testing.T) {
			c := startCluster(t, 3, clusterOptions{engine: "bitcask", strict: strict, noNudge: true,
				flags: []string{"--fsync", "no"}})
			alone := c.nodes[0]
			const key = "quorum"
			context := alone.mustDoRouted("RLDB.PUT", key, "kept").str()
			c.waitSameCopies(key)
			for _, n := range c.nodes[1:] {
				n.kill()
			}
			reads := [][]string{{"GET", key}, {"RLDB.GET", key}}
			writes := [][]string{
				{"SET", key, "refused SET"}, {"RLDB.PUT", key, "refused PUT", "CONTEXT", context},
				{"INCR", "counter"}, {"DEL", key},
			}
			// A command may end otherwise while the others die.
			for _, command := range reads {
				eventually(t, agreeTimeout, fmt.Sprintf("the reply to %q is %s", command, clusterDown), func() error {
					f, err := alone.do(command...)
					if err == nil && f.errorCode() != clusterDown {
						err = fmt.Errorf("it is %q", f.raw)
					}
					return err
				})
			}
			for _, command := range slices.Concat(writes, reads) {
				f, err := alone.do(command...)
				if err != nil || f.errorCode() != clusterDown {
					t.Errorf("without a quorum, the reply to %q is %q, error %v; want %s", command, f.raw, err,
						clusterDown)
				}
				t.Logf("%s: %s", command[0], strings.TrimSpace(string(f.raw)))
			}
			must(t, eachOwnCopy([]*clusterNode{alone}, func(_ *clusterNode, x *conn) error {
				if f, err := x.do("GET", key); err != nil || f.str() != "kept" {
					t.Errorf("after the refused writes its own copy is %q, error %v; want kept", f.raw, err)
				}
				return nil
			}))
			startNodes(c.nodes[1:]...)
			c.waitHealthy(c.nodes...)
			for _, n := range c.nodes {
				if f := n.mustDoRouted("GET", key); f.str() != "kept" {
					t.Errorf("through %s, the key is %q after the others are back, want kept", n.name, f.raw)
				}
				if f := n.mustDoRouted("GET", "counter"); !f.null {
					t.Errorf("through %s, a counter whose INCR was refused is %q, want none", n.name, f.raw)
				}
			}
			c.waitSameCopies(key, "counter")
		})
	}
}
