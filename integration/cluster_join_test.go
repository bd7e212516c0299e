package integration

import (
	"fmt"
	"strings"
	"testing"
)

// TestClusterJoinRefused: every way in which CLUSTER JOIN can be wrong has an error of its own, and changes nothing.
func TestClusterJoinRefused(t *testing.T) {
	t.Parallel()
	// With one copy of each key, a node that is alone accepts writes.
	o := clusterOptions{copies: 1, longTimeout: true}
	with := func(flags ...string) clusterOptions {
		x := o
		x.flags = append(flags, "--cluster-secret", "hush")
		return x
	}
	joiner := with()
	joiner.race = true
	otherSecret := with()
	otherSecret.flags = []string{"--cluster-secret", "else"}
	otherQuorum := with("--r", "3", "--w", "3")
	otherQuorum.copies = 0
	otherQuorum.flags = append([]string{"--n", "5"}, otherQuorum.flags...)
	nodes := map[string]*clusterNode{}
	c := &testCluster{t: t}
	for name, options := range map[string]clusterOptions{
		"joiner": joiner, "pair1": with(), "pair2": with(), "full": with(),
		"name": with("--cluster-name", "else"), "secret": otherSecret, "quorum": otherQuorum,
		"password": with("--requirepass", "pass"),
	} {
		nodes[name] = newClusterNode(t, name, options)
		c.nodes = append(c.nodes, nodes[name])
	}
	c.startAll()
	pair1, full := nodes["pair1"], nodes["full"]
	nodes["pair2"].join("JOIN", pair1.addr())
	c.waitAgreed(pair1, nodes["pair2"])
	full.mustDo("SET", "foo", "bar")

	// members is what all nodes know, except the one with a password, which does not answer.
	members := func() string {
		var out strings.Builder
		for _, n := range c.without(nodes["password"]) {
			fmt.Fprintf(&out, "%s %s\n%s", n.name, n.id(), n.memberLines())
		}
		return out.String()
	}
	for _, test := range []struct{ name, node, addr, want string }{
		{"a closed port", "joiner", localAddr(freePort(t)), "cannot be reached"},
		{"an unknown host", "joiner", "nosuch.invalid:4001", "cannot be reached"},
		{"a redis-server", "joiner", startRedis(t, nodeOptions{}).addr, "is not an rldb"},
		{"a server that answers nonsense", "joiner", startFakeServer(t, "nonsense\r\n"), "is not an rldb"},
		{"a server that answers nothing", "joiner", startFakeServer(t, ""), ""},
		{"a server that answers OK", "joiner", startFakeServer(t, "+OK\r\n"), "is not an rldb"},
		{"a standalone rldb", "joiner", startNode(t, nodeOptions{noRace: true}).addr, "is not an rldb"},
		{"itself", "joiner", nodes["joiner"].addr(), "itself"},
		{"another name", "joiner", nodes["name"].addr(), "another cluster name"},
		{"another secret", "joiner", nodes["secret"].addr(), "another cluster secret"},
		{"other n, r, w", "joiner", nodes["quorum"].addr(), "other values of n, r, w"},
		{"another password", "joiner", nodes["password"].addr(), "requirepass"},
		{"a member of another cluster", "pair1", nodes["joiner"].addr(), "already in a cluster"},
		{"a node with keys", "full", pair1.addr(), "holds keys; CLUSTER JOIN with FORCE"},
		{"a peer port", "joiner", pair1.peerAddr(), "is not an rldb"},
		{"a gossip port", "joiner", pair1.gossipAddr(), ""},
		{"no port", "joiner", "127.0.0.1", "Invalid node address"},
		{"port 0", "joiner", "127.0.0.1:0", "Invalid node address"},
		{"port 65536", "joiner", "127.0.0.1:65536", "Invalid node address"},
		{"no host", "joiner", ":4001", "Invalid node address"},
		{"a host with a space", "joiner", "a b:4001", "Invalid node address"},
	} {
		t.Run(test.name, func(t *testing.T) {
			before := members()
			var f frame
			eventually(t, agreeTimeout, "CLUSTER JOIN gets a reply in time", func() (err error) {
				f, err = nodes[test.node].do("CLUSTER", "JOIN", test.addr)
				if err == nil && strings.Contains(f.str(), "no answer in time") && test.want != "" {
					err = fmt.Errorf("the reply is %q", f.raw)
				}
				return err
			})
			if !f.isError() || !strings.Contains(f.str(), test.want) {
				t.Errorf("the reply to CLUSTER JOIN %s is %.300q, want an error with %q", test.addr, f.raw, test.want)
			}
			if after := members(); after != before {
				t.Errorf("the members were\n%s\nand are now\n%s", before, after)
			}
		})
	}

	full.join("JOIN", pair1.addr(), "FORCE")
	nodes["joiner"].join("JOIN", full.addr(), "FORCE") // since full holds keys
	c.waitAgreed(pair1, nodes["pair2"], full, nodes["joiner"])
}

// TestClusterLeaveAndForget: a node leaves once others have its keys, or at once with FORCE. A dead node is
// forgotten. Neither comes back by itself, and each may join again.
func TestClusterLeaveAndForget(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 4, clusterOptions{longTimeout: true})
	a := c.nodes[0]
	b := c.nodes[1]
	leaver := c.nodes[2]
	dead := c.nodes[3]
	id := leaver.id()
	checkRefused := func(n *clusterNode, want string, command ...string) {
		t.Helper()
		if f, err := n.do(command...); err != nil || !f.isError() || !strings.Contains(f.str(), want) {
			t.Errorf("%s: the reply to %q is %.300q, error %v; want an error with %q", n.name, command, f.raw, err,
				want)
		}
	}
	var sets strings.Builder
	for i := range 200 {
		fmt.Fprintf(&sets, "SET filled:%d x\n", i)
	}
	a.mustRunCLI(sets.String())
	checkRefused(a, "alive", "CLUSTER", "FORGET", id)
	checkRefused(a, "can't forget myself", "CLUSTER", "FORGET", a.id())
	checkRefused(a, "Unknown node", "CLUSTER", "FORGET", strings.Repeat("0", 40))
	c.waitAgreed(c.nodes...)

	leaver.mustDo("CLUSTER", "LEAVE")
	if f := leaver.mustDo("DBSIZE"); f.str() != "0" {
		t.Errorf("the node that has left holds %s keys, want 0", f.str())
	}
	c.waitAgreed(a, b, dead)
	waitForgotten(t, id, a)

	deadID := dead.id()
	dead.kill()
	c.waitAgreed(a, b)
	a.mustDo("CLUSTER", "FORGET", deadID)
	waitForgotten(t, deadID, a, b)

	if now := leaver.id(); now == id {
		t.Errorf("the node that has left still has the ID %s, want a new one", id)
	}
	leaver.join("JOIN", a.addr())
	c.waitAgreed(a, b, leaver)
	a.mustRunCLI(sets.String())
	leaver.mustDo("CLUSTER", "LEAVE", "FORCE")
	c.waitAgreed(a, b)
	checkRefused(leaver, "holds keys", "CLUSTER", "JOIN", a.addr())
	leaver.join("JOIN", a.addr(), "FORCE")
	c.waitAgreed(a, b, leaver)
}

// waitForgotten waits until nodes do not list a member any more.
func waitForgotten(t *testing.T, id string, nodes ...*clusterNode) {
	t.Helper()
	eventually(t, agreeTimeout, "the node "+id+" is no member any more", func() error {
		for _, n := range nodes {
			if members := n.memberLines(); strings.Contains(members, id) {
				return fmt.Errorf("%s knows these members:\n%s", n.name, members)
			}
		}
		return nil
	})
}
