package integration

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
)

// wipe ends the node with SIGKILL, and removes its directory.
func (n *clusterNode) wipe() {
	n.t.Helper()
	n.kill()
	must(n.t, os.RemoveAll(n.dir))
}

// waitRefused repeats a command until its reply is an error with a text.
func (n *clusterNode) waitRefused(want string, command ...string) {
	n.t.Helper()
	eventually(n.t, agreeTimeout, fmt.Sprintf("%s refuses %q with %q", n.name, command, want), func() error {
		f, err := n.do(command...)
		if err == nil && (!f.isError() || !strings.Contains(f.str(), want)) {
			err = fmt.Errorf("the reply is %.300q", f.raw)
		}
		return err
	})
}

// waitLogged waits until the node's log has a text.
func (n *clusterNode) waitLogged(want string) {
	n.t.Helper()
	eventually(n.t, agreeTimeout, fmt.Sprintf("%s logs %q", n.name, want), func() error {
		if log := n.process.log.tail(1000); !strings.Contains(log, want) {
			return fmt.Errorf("the log ends with\n%s", n.process.log.tail(10))
		}
		return nil
	})
}

// TestRecoverOneOfThree: two of three nodes lose their disks and are started again. They form no second cluster. After
// CLUSTER RECOVER they join the survivor, whose data they get. A member that was given up is shut out, and keeps its data.
func TestRecoverOneOfThree(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", flags: []string{"--forward", "yes", "--fsync", "no"}})
	survivor, wiped := c.nodes[0], c.nodes[1:]
	survivor.doUntilOK("SET", "lock", "holder", "NX")
	survivor.doUntilOK("HSET", "hash", "field", "value")
	survivor.doUntilOK("SET", "plain", "value")
	for _, key := range []string{"lock", "hash", "plain"} {
		survivor.waitHolds(key)
	}
	lostID := wiped[0].id()
	old := newClusterNode(t, "old", clusterOptions{})
	old.flags = wiped[0].flags
	wiped[0].waitHolds("hash")
	wiped[0].kill()
	must(t, os.Rename(wiped[0].dir, old.dir))
	wiped[1].wipe()

	startNodes(wiped...)
	for _, n := range wiped {
		n.waitRefused("CLUSTER RECOVER", "SET", "lock", "thief", "NX")
		n.waitLogged("forms no other one")
		if state := n.infoField("cluster_state"); state != "fail" {
			t.Errorf("%s: cluster_state is %s, want fail", n.name, state)
		}
	}
	survivor.waitRefused("CLUSTER RECOVER", "CLUSTER", "FORGET", lostID)
	checkRecovery(t, survivor.doUntilOK("CLUSTER", "RECOVER"), "planned", 2, 0, 16384)
	if members := survivor.memberLines(); !strings.Contains(members, lostID) {
		t.Fatalf("the plan has changed the members:\n%s", members)
	}
	checkRecovery(t, survivor.mustDo("CLUSTER", "RECOVER", "FORCE"), "done", 2, 0, 16384)
	c.waitHealthy(c.nodes...)
	survivor.waitRefused("a majority of the members answers", "CLUSTER", "RECOVER", "FORCE")

	old.start()
	old.waitLogged("no member any more")
	old.waitRefused("holds keys", "CLUSTER", "JOIN", survivor.addr())
	old.stop()

	survivor.kill()
	wiped[0].waitPrinted("SET lock thief NX\nGET lock\nHGET hash field\nGET plain\n", "\nholder\nvalue\nvalue\n")
}

// TestRecoverTwoOfFive: the survivors go on with each key that one of them has, in its newest state.
func TestRecoverTwoOfFive(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 5, clusterOptions{flags: []string{"--forward", "yes"}})
	a, b, lost := c.nodes[0], c.nodes[1], c.nodes[2:]
	const keys = 60
	for i := range keys {
		a.doUntilOK("HSET", fmt.Sprint("hash:", i), "field", "old")
	}
	b.pause()
	for i := range keys {
		a.doUntilOK("HSET", fmt.Sprint("hash:", i), "field", "new")
		a.doUntilOK("SET", fmt.Sprint("plain:", i), "new")
	}
	heldByA := a.heldKeys()
	lostID := lost[0].id()
	for _, n := range lost {
		n.wipe()
	}
	b.resume()
	heldByB := b.heldKeys()

	a.waitRefused("CLUSTER RECOVER", "CLUSTER", "FORGET", lostID)
	startNodes(lost...)
	lost[0].waitRefused("CLUSTER RECOVER", "GET", "plain:0")
	eventually(t, agreeTimeout, "the plan keeps both survivors", func() error {
		f, err := b.do("CLUSTER", "RECOVER")
		if plan, _ := parseMap(f); err == nil && len(plan["survivors"].elems) != 2 {
			err = fmt.Errorf("the reply is %.500q", f.raw)
		}
		return err
	})
	b.mustDo("CLUSTER", "RECOVER", "FORCE")
	c.waitHealthy(c.nodes...)

	for i := range keys {
		hash, plain := fmt.Sprint("hash:", i), fmt.Sprint("plain:", i)
		got := lost[0].doUntilOK("HGET", hash, "field").str()
		if heldByA[hash] && got != "new" || heldByB[hash] && got == "" {
			t.Errorf("%s has %q; the survivors had it: %v, %v", hash, got, heldByA[hash], heldByB[hash])
		}
		if got := lost[1].doUntilOK("GET", plain).str(); heldByA[plain] && got != "new" {
			t.Errorf("%s is %q, want new", plain, got)
		}
		lost[2].doUntilOK("HSET", hash, "other", "x")
	}
}

// checkRecovery checks a reply to CLUSTER RECOVER.
func checkRecovery(t *testing.T, f frame, state string, givenUp, orphaned, minority int) {
	t.Helper()
	r, err := parseMap(f)
	must(t, err)
	if r["state"].str() != state || len(r["given-up"].elems) != givenUp ||
		r["slots-without-owner"].str() != strconv.Itoa(orphaned) || r["slots-with-minority"].str() != strconv.Itoa(minority) {
		t.Errorf("the reply is %q, want %s with %d members given up, and %d and %d slots", f.raw, state, givenUp, orphaned, minority)
	}
}

// heldKeys returns the keys of database 0 of which the node has a copy.
func (n *clusterNode) heldKeys() map[string]bool {
	n.t.Helper()
	held := map[string]bool{}
	list := n.doUntilOK("RLDB.KEYS", "0", "0", "10000").elems
	for i := 1; i < len(list); i += 2 {
		held[list[i].str()] = true
	}
	return held
}

// waitHolds waits until the node has a copy of a key.
func (n *clusterNode) waitHolds(key string) {
	n.t.Helper()
	eventually(n.t, agreeTimeout, n.name+" holds "+key, func() error {
		if held := n.heldKeys(); !held[key] {
			return fmt.Errorf("it holds %v", held)
		}
		return nil
	})
}
