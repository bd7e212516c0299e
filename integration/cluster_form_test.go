package integration

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestClusterOneByOne makes one cluster of nodes with CLUSTER JOIN and CLUSTER MEET. Each key is found through each
// node.
func TestClusterOneByOne(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 5, clusterOptions{race: true, longTimeout: true})
	c.startAll()
	for _, n := range c.nodes {
		c.waitAgreed(n) // each is a cluster of its own
	}
	for i, n := range c.nodes[1:3] {
		n.join("JOIN", c.nodes[i].addr())
		n.join("JOIN", c.nodes[0].addr()) // it is a member already
	}
	c.waitAgreed(c.nodes[:3]...)
	c.setAndRead(c.nodes[:3], 100)
	for _, n := range c.nodes[3:] {
		n.join("MEET", c.nodes[1].host, strconv.Itoa(c.nodes[1].port))
	}
	t.Logf("five nodes agree %v after the last one joined", c.waitAgreed(c.nodes...))
	c.setAndRead(c.nodes, 20)
	for _, n := range c.nodes {
		if n.infoField("cluster_state") != "ok" || n.infoField("cluster_known_nodes") != "5" {
			t.Errorf("%s: want state ok and 5 nodes, CLUSTER INFO says\n%s", n.name, n.mustDo("CLUSTER", "INFO").text)
		}
	}
}

// TestClusterAtOnce starts nodes at the same time, which form one cluster. They stay its members when one or all of
// them are restarted, and when one gets another address.
func TestClusterAtOnce(t *testing.T) {
	t.Parallel()
	const keys = 50
	c := startCluster(t, 5, clusterOptions{engine: "bitcask", longTimeout: true, flags: []string{"--fsync", "no"}})
	c.setAndRead(c.nodes, keys)
	ids := c.sortedIDs()
	if len(slices.Compact(slices.Clone(ids))) != 5 {
		t.Fatalf("the IDs are %v, want 5 different ones", ids)
	}
	checkMembers := func(after string) {
		t.Helper()
		t.Logf("after %s, the nodes agree in %v", after, c.waitAgreed(c.nodes...))
		for _, n := range c.nodes {
			if known := n.infoField("cluster_known_nodes"); known != "5" {
				t.Errorf("after %s, %s knows %s nodes, want 5", after, n.name, known)
			}
		}
		if now := c.sortedIDs(); !slices.Equal(now, ids) {
			t.Errorf("after %s, the IDs are %v, want %v", after, now, ids)
		}
	}

	node := c.nodes[2]
	node.stop()
	node.start()
	checkMembers("a restart of one node")

	node.stop()
	node.port = freePort(t)
	node.start()
	checkMembers("a restart at another address")

	c.killAll()
	startNodes(c.nodes...)
	checkMembers("a restart of all nodes")
	var get, want strings.Builder
	for k := range keys {
		fmt.Fprintf(&get, "GET key:0:%d\n", k)
		fmt.Fprintf(&want, "value:0:%d\n", k)
	}
	c.nodes[4].waitPrinted(get.String(), want.String())
}

// sortedIDs returns the nodes' IDs.
func (c *testCluster) sortedIDs() []string {
	c.t.Helper()
	var ids []string
	for _, n := range c.nodes {
		ids = append(ids, n.id())
	}
	slices.Sort(ids)
	return ids
}

// TestClusterDirectory starts a second node with the directory of the first one, which must fail. The directory has
// the node's ID, though the memory engine stores no data in it.
func TestClusterDirectory(t *testing.T) {
	n := newClusterNode(t, "first", clusterOptions{})
	n.start()
	out, errs, code := runBinary(t, "--cluster", "--port", "0", "--engine", "memory", "--dir", n.dir)
	if code == 0 || !strings.Contains(out+errs, "another node uses the directory") {
		t.Errorf("a second node in the same directory exits with code %d and prints\n%s%s", code, out, errs)
	}
}
