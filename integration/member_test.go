package integration

import (
	"fmt"
	"strings"
	"testing"
)

// memberLine returns the arguments of "rldb member", with the addresses of nodes.
func memberLine(words string, nodes ...*clusterNode) string {
	for _, n := range nodes {
		words += " " + n.addr()
	}
	return "member " + words
}

// checkChanged checks without waiting that a change is over, and that a node knows a number of members.
func checkChanged(t *testing.T, n *clusterNode, members int) {
	t.Helper()
	state, known := n.infoField("rldb_rebalance_state"), n.infoField("cluster_known_nodes")
	if state != "idle" || known != fmt.Sprint(members) {
		t.Fatalf("the change is %s, and %s knows %s members; want idle and %d", state, n.name, known, members)
	}
}

// startFilled starts a cluster of three with 200 keys, and one more node that is a cluster of its own.
func startFilled(t *testing.T) (c *testCluster, fresh *clusterNode) {
	o := clusterOptions{longTimeout: true, flags: []string{"--forward", "yes"}}
	fresh = newClusterNode(t, "fresh", o)
	fresh.start()
	c = startCluster(t, 3, o)
	for i := range 200 {
		c.nodes[0].doUntilOK("SET", fmt.Sprint("key", i), strings.Repeat("v", 2000))
	}
	return c, fresh
}

// TestMemberAddAndRemove slows the change down, so that "rldb status" must see it under way.
func TestMemberAddAndRemove(t *testing.T) {
	t.Parallel()
	c, fresh := startFilled(t)
	a, b := c.nodes[0], c.nodes[1]
	must(t, runRldb(t, memberLine("remove", b, a), 1, "2 copies instead of 3", "needs a confirmation"))
	must(t, runRldb(t, memberLine("remove", fresh, a), 1, "names 0 members"))
	must(t, runRldb(t, memberLine("add", fresh, fresh), 1, "is the new node itself"))
	must(t, runRldb(t, memberLine("add --merge", fresh, a), 1, "needs a confirmation"))
	must(t, runRldb(t, memberLine("recover --yes", a), 1, "a majority of the members answers"))
	checkChanged(t, a, 3)

	setRate := func(rate string) {
		for _, n := range append(c.without(), fresh) {
			n.mustDo("CONFIG", "SET", "rebalance-rate", rate)
		}
	}
	setRate("4kb")
	must(t, runRldb(t, memberLine("add --wait 1ms", fresh, a), 1, "not complete"))
	waitRldb(t, "status "+a.addr(), 1, `Change: \[[#-]+\] +[1-9]\d?% \d+ of \d+ slots`, "the members are changing")
	setRate("32mb")
	must(t, runRldb(t, memberLine("add", fresh, a), 0, "is a member, and the primary of"))
	checkChanged(t, fresh, 4)
	must(t, runRldb(t, memberLine("add --merge", fresh, a), 0, "is a member"))
	if stats := fresh.mustDo("INFO", "commandstats").str(); !strings.Contains(stats, "cmdstat_cluster|join:calls=2,") {
		t.Errorf("with --merge a member is not asked whether its merge has ended:\n%s", stats)
	}

	must(t, runRldb(t, memberLine("remove "+a.id()[:8], a), 0, "The cluster has 3 members"))
	waitRldb(t, "status "+fresh.addr(), 0, "3 of 3 members up, 200 keys")
	waitRldb(t, "status "+a.addr(), 3, "it is in no cluster")
}

// TestMemberReplaceAndRecover runs only in the long form.
func TestMemberReplaceAndRecover(t *testing.T) {
	if !soak() {
		t.Skip("only with RLDB_SOAK=1")
	}
	c, fresh := startFilled(t)
	a, b, last := c.nodes[0], c.nodes[1], c.nodes[2]

	last.kill()
	waitRldb(t, memberLine("replace", last, fresh, a), 1, "is given up for good", "needs a confirmation")
	checkChanged(t, a, 3)
	term := startTerminal(t, nodeBinary(t, true), strings.Fields(memberLine("replace", last, fresh, a))...)
	term.expect("Type yes to go on: ")
	term.enter("yes")
	term.expect("The cluster has 3 members")
	waitRldb(t, "status "+a.addr(), 0, "3 of 3 members up, 200 keys")

	b.wipe()
	b.flags = fresh.flags // without a list to join
	b.start()
	waitRldb(t, "status "+a.addr(), 1, "is down: another node answers at its address")
	must(t, runRldb(t, memberLine("replace --yes", b, b, a), 0))
	checkChanged(t, b, 3)
	waitRldb(t, "status "+b.addr(), 0, "3 of 3 members up, 200 keys")

	b.wipe()
	fresh.wipe()
	waitRldb(t, memberLine("recover", a), 1, "given up: .*"+b.addr(), "given up: .*"+fresh.addr(), "needs a confirmation")
	checkChanged(t, a, 3)
	must(t, runRldb(t, memberLine("recover --yes", a), 0, "goes on with 1 member"))
	checkChanged(t, a, 1)
	for _, n := range []*clusterNode{b, fresh} {
		n.start()
		must(t, runRldb(t, memberLine("add", n, a), 0))
	}
	waitRldb(t, "status "+b.addr(), 0, "3 of 3 members up, 200 keys")

	b.kill()
	waitRldb(t, memberLine("remove --yes", b, a), 0, "is given up for good", "The cluster has 2 members")
	waitRldb(t, "status "+a.addr(), 1, "2 of 2 members up, 200 keys", "too few members for 3 copies")
}
