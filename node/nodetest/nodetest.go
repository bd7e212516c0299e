// Package nodetest starts rldb nodes for tests. The nodes run in the test's process, and are closed when the test ends.
//
//	func TestCart(t *testing.T) {
//		n := nodetest.Start(t, node.Options{})
//		client := redis.NewClient(&redis.Options{Addr: n.Addr()})
//		defer client.Close()
//		...
//	}
//
// Each node has its own ports and data, so tests may run in parallel. A test may stop a node earlier.
package nodetest

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rldb/rldb/internal/probe"
	"github.com/rldb/rldb/node"
)

const (
	formTime = time.Minute // for the nodes to become a cluster; the machine may be busy
	pollTime = 20 * time.Millisecond
)

// Start starts a node, or ends the test if that fails.
func Start(t testing.TB, o node.Options) *node.Node {
	t.Helper()
	n, err := node.Start(o)
	if err != nil {
		t.Fatalf("nodetest: %v", err)
	}
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Errorf("nodetest: closing the node at %s: %v", n.Addr(), err)
		}
	})
	return n
}

// StartCluster starts a new cluster, and waits until each of its nodes is ready and serves its share of the slots.
//
// All nodes get the options o, to which StartCluster adds --cluster and --join. So o must name no port. If it has a
// Dir, each node uses a subdirectory.
func StartCluster(t testing.TB, size int, o node.Options) []*node.Node {
	t.Helper()
	if size < 1 {
		t.Fatalf("nodetest: a cluster cannot have %d nodes", size)
	}
	var nodes []*node.Node
	for i := range size {
		member := o
		member.Args = append(slices.Clone(o.Args), "--cluster")
		if i > 0 {
			member.Args = append(member.Args, "--join", nodes[0].Addr())
		}
		if o.Dir != "" {
			member.Dir = filepath.Join(o.Dir, strconv.Itoa(i))
		}
		nodes = append(nodes, Start(t, member))
	}
	t.Cleanup(func() { // all at once, so that none tries to reach those that have stopped
		var all sync.WaitGroup
		for _, n := range nodes {
			all.Go(func() { n.Close() }) // Start reports the error
		}
		all.Wait()
	})
	if c := nodes[0].Config(); size < max(c.R, c.W) {
		t.Fatalf("nodetest: a cluster of size %d is too small for r=%d and w=%d: lower --n, --r and --w", size, c.R, c.W)
	}
	deadline, tick := time.After(formTime), time.Tick(pollTime)
	for err := formed(nodes); err != nil; err = formed(nodes) {
		select {
		case <-tick:
		case <-deadline:
			t.Fatalf("nodetest: the cluster has not formed after %v: %v", formTime, err)
		}
	}
	return nodes
}

// formed returns nil if the nodes are a complete cluster, and otherwise what is missing.
func formed(nodes []*node.Node) error {
	for _, n := range nodes {
		if err := settled(n, len(nodes)); err != nil {
			return fmt.Errorf("%s: %w", n.Addr(), err)
		}
	}
	return nil
}

// settled returns nil if a node is ready, and knows that size members are alive and have slots.
func settled(n *node.Node, size int) error {
	user, password := n.Config().Login()
	info, err := probe.Send("tcp", n.Addr(), user, password, nil, "CLUSTER INFO")
	if err != nil {
		return err
	}
	for _, field := range []string{"cluster_size", "rldb_members_alive"} {
		if !strings.Contains(info, fmt.Sprintf("\n%s:%d\r", field, size)) {
			return fmt.Errorf("%s is not %d in this reply to CLUSTER INFO: %s", field, size, info)
		}
	}
	return n.Ready()
}
