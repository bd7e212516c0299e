package integration

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// releasedBinary builds the version of a commit. It skips the test if the checkout has no history.
func releasedBinary(t *testing.T, released string) string {
	dir := t.TempDir()
	if out, err := exec.Command("git", "-C", "..", "archive", "-o", filepath.Join(dir, "src.tar"), released).CombinedOutput(); err != nil {
		t.Skipf("NOT TESTED: git does not have commit %s: %v: %s", released, err, out)
	}
	runCommand(t, "tar", "-xf", filepath.Join(dir, "src.tar"), "-C", dir)
	build := exec.Command("go", "build", "-o", "rldb", ".")
	build.Dir, build.Env = dir, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return filepath.Join(dir, "rldb")
}

// TestRollingUpgrade replaces the nodes of version 0.1.0 one by one, goes back, and upgrades again. Counters work all
// the time, and collections once all members are new.
func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	old, current := releasedBinary(t, "9081ae3"), nodeBinary(t, true)
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", longTimeout: true, noNudge: true, prepare: func(c *testCluster) {
		for _, n := range c.nodes {
			n.path = old
		}
	}})
	count := 0
	use := func() {
		t.Helper()
		for _, n := range c.nodes {
			count++
			says(t, n.connectTo(0), fmt.Sprintf(":%d$", count), "INCR", "counter")
			says(t, n.connectTo(0), "+OK", "SET", "plain", strconv.Itoa(count))
		}
	}
	replace := func(path string, nodes ...*clusterNode) {
		t.Helper()
		for _, n := range nodes {
			n.stop()
			n.path = path
			n.start()
			c.waitHealthy(c.nodes...)
			use()
		}
	}
	use()
	replace(current, c.nodes[0])
	for i := range 20 { // old and new nodes would lead
		says(t, c.nodes[0].connectTo(0), "-ERR this command works when all members are upgraded", "HSET", strconv.Itoa(i), "f", "v")
	}
	replace(current, c.nodes[1:]...)
	replace(old, c.nodes...)
	replace(current, c.nodes...)
	eventually(t, agreeTimeout, "collections work", func() error { return c.nodes[0].connectTo(0).try("HSET", "h", "f", "v") })
	use()
	says(t, c.nodes[1].connectTo(0), "$1 v$", "HGET", "h", "f")
	says(t, c.nodes[1].connectTo(0), ":2$", "EXISTS", "plain", "plain")

	last := c.nodes[2]
	last.stop()
	out, err := exec.Command(old, "--port", strconv.Itoa(last.port), "--cluster", "--dir", last.dir).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "format") {
		t.Errorf("version 0.1.0 opens a directory with logs: %v: %s", err, out)
	}
}

// TestRollingUpgradeWithLogs replaces the nodes of version 0.2.0 under load, and lets one of them go back. Each has
// missed writes when it returns, so old and new nodes make copies for each other. The new ones have forward all, and refuse
// commands on several slots. After the last upgrade the cluster runs these, uses the new formats, and refuses 0.2.0.
func TestRollingUpgradeWithLogs(t *testing.T) {
	old, current := releasedBinary(t, "86c9542"), nodeBinary(t, true)
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", flags: forwarding, prepare: func(c *testCluster) {
		for _, n := range c.nodes {
			n.path = old
		}
	}})
	data := dataSet{database: 2, pairs: 400, size: 2000}
	earlier := t.TempDir() // a directory of version 0.2.0
	l, across := startExactLoad(t, c.nodes), startAcrossLoad(t, nil, true)
	upgraded := func() []*clusterNode {
		return slices.DeleteFunc(slices.Clone(c.nodes), func(n *clusterNode) bool { return n.path == old })
	}
	for _, step := range []struct {
		node int
		path string
	}{{0, current}, {1, current}, {0, old}, {2, current}, {0, current}} {
		n := c.nodes[step.node]
		for _, n := range c.nodes {
			if n.infoField("rldb_formats_advanced") == "1" {
				t.Fatalf("%s uses the new formats while a member runs 0.2.0", n.name)
			}
		}
		for _, n := range upgraded() {
			n.refusesSeveralSlots()
		}
		l.phase.Add(1)
		l.waitAcked(t, 200)
		l.use(c.without(n))
		n.path = old
		across.use(upgraded())
		n.kill()
		if n == c.nodes[2] {
			must(t, os.CopyFS(earlier, os.DirFS(n.dir)))
		}
		data.size++
		data.write(c.without(n)[0])
		n.startAs(step.path, step.path == current)
		across.use(upgraded())
		c.waitHealthy(c.nodes...)
		l.use(c.nodes)
		l.waitAcked(t, 200)
		data.verify(n)
	}
	c.waitAdvanced()
	across.mayRefuse.Store(false)
	across.waitAcked(t, 600)
	l.end()
	across.end()
	l.check(t, c.nodes[0])
	across.check(t, c.nodes[0])
	if across.count("CROSSSLOT") == 0 {
		t.Error("no command of the load was refused during the upgrade")
	}
	c.nodes[0].await("safe-to-stop")

	last := c.nodes[2]
	last.stop()
	refused := exec.Command(old, "--port", strconv.Itoa(last.port), "--cluster", "--dir", last.dir)
	refused.Env = []string{} // it rejects the variables of the tests
	out, err := refused.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "format 3") {
		t.Errorf("version 0.2.0 opens a directory with the new formats: %v: %s", err, out)
	}
	last.dir = earlier
	last.startAs(old, false)
	c.nodes[0].waitLogged("a member runs version 0.2.0")
	eventually(t, agreeTimeout, "the node of version 0.2.0 tells its clients what to do", func() error {
		for i := range 20 { // it would lead some of these
			f, err := last.do("INCR", strconv.Itoa(i))
			if err == nil && !f.isError() {
				t.Fatalf("the node of version 0.2.0 has answered %q", f.raw)
			}
			if strings.Contains(string(f.raw), "upgrade it") {
				return nil
			}
		}
		return errors.New("it does not")
	})
	data.verify(c.nodes[0])
	last.stop()
	last.startAs(current, true)
	c.waitHealthy(c.nodes...)
	c.waitAdvanced()
	data.verify(last)
}

// startAs starts a node with a binary, and with forward all or forward yes.
func (n *clusterNode) startAs(path string, all bool) {
	n.t.Helper()
	n.path = path
	n.flags[slices.Index(n.flags, "--forward")+1] = map[bool]string{true: "all", false: "yes"}[all]
	n.start()
}

// refusesSeveralSlots fails the test unless commands on several slots get -CROSSSLOT, and change nothing.
func (n *clusterNode) refusesSeveralSlots() {
	n.t.Helper()
	const script = "redis.call('SADD', KEYS[1], 'm') return redis.call('SADD', KEYS[2], 'm')"
	for i := range 10 { // old and new nodes lead
		a, b := fmt.Sprint("first:", i), fmt.Sprint("second:", i)
		for _, args := range [][]string{{"MSETNX", a, "1", b, "1"}, {"EVAL", script, "2", a, b}} {
			f, _, err := n.firstAnswer(args...)
			if f.errorCode() != "CROSSSLOT" {
				n.t.Errorf("%s: the reply to %q is %q, error %v; want -CROSSSLOT", n.name, args, f.raw, err)
			}
			if n.doUntilOK("DEL", a).str() != "0" {
				n.t.Errorf("%s: %q has written a key", n.name, args)
			}
		}
	}
}

// waitAdvanced waits until all nodes use the formats that version 0.2.0 cannot read.
func (c *testCluster) waitAdvanced() {
	eventually(c.t, agreeTimeout, "all nodes use the new formats", func() error {
		for _, n := range c.nodes {
			if n.infoField("rldb_formats_advanced") != "1" {
				return fmt.Errorf("%s does not", n.name)
			}
		}
		return nil
	})
}
