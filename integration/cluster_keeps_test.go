package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// oneCopy are the options of nodes that accept writes alone, and take commands for any key.
func oneCopy(engine string) clusterOptions {
	return clusterOptions{copies: 1, engine: engine, longTimeout: true, flags: []string{"--forward", "yes", "--fsync", "no"}}
}

// asideFiles returns the files with keys that the node has set aside.
func (n *clusterNode) asideFiles() []string {
	files, _ := filepath.Glob(filepath.Join(n.dir, "set-aside", "*"))
	return files
}

// checkFileHas loads a file into a new node, and checks the replies of that to some commands.
func checkFileHas(t *testing.T, file, commands, want string) {
	t.Helper()
	spare := newClusterNode(t, "spare", clusterOptions{})
	spare.alone = true
	spare.start()
	if out, errs, code := runBinary(t, "import", file, "--to", spare.addr()); code != 0 {
		t.Fatalf("rldb import %s exits with %d:\n%s%s", file, code, out, errs)
	}
	if got := spare.mustRunCLI(commands); got != want {
		t.Errorf("%s answers %q with %q, want %q", file, commands, got, want)
	}
}

// TestForcedJoinMergesLoggedKeys: CLUSTER JOIN with FORCE brings all keys of a node into the cluster. If the cluster has
// one with another value, the reply says so, and the node's value is in a file.
func TestForcedJoinMergesLoggedKeys(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 2, oneCopy("memory"))
	c.nodes = append(c.nodes, newClusterNode(t, "node3", oneCopy("bitcask")))
	c.startAll()
	first, second, third := c.nodes[0], c.nodes[1], c.nodes[2]
	first.doUntilOK("HSET", "both", "field", "first")
	second.doUntilOK("HSET", "both", "field", "first")
	second.mustRunCLI("SET plain value\nINCR counter\nSET lock holder NX EX 1000\nXADD stream 1-1 a b\nSELECT 3\nSADD set member\n")
	for range 3 {
		second.mustDo("RPUSH", "large", strings.Repeat("x", 500_000))
	}
	second.mustDo("CLUSTER", "JOIN", first.addr(), "FORCE")
	const reads, want = "INCR counter\nGET lock\nEXPIRE lock 2000 GT\nXLEN stream\nLLEN large\nSELECT 3\nSMEMBERS set\n", "2\nholder\n1\n1\n3\nOK\nmember\n"
	if got := first.mustRunCLI(reads); got != want {
		t.Errorf("after the join, the replies to %q are %q, want %q", reads, got, want)
	}
	first.waitPrinted("GET plain\n", "value\n")
	if files := second.asideFiles(); len(files) > 0 {
		t.Errorf("all keys are merged, but there is still %v", files)
	}

	third.doUntilOK("HSET", "both", "field", "third")
	third.mustDo("ZADD", "sorted", "1", "member")
	f, err := third.do("CLUSTER", "JOIN", first.addr(), "FORCE")
	files := third.asideFiles()
	if err != nil || !f.isError() || len(files) != 1 || !strings.Contains(f.str(), files[0]) {
		t.Fatalf("the reply is %q, error %v; want an error that names one of %v", f.raw, err, files)
	}
	first.waitPrinted("HGET both field\nZCARD sorted\n", "first\n1\n")
	checkFileHas(t, files[0], "HGET both field\n", "third\n")
}

// TestDamagedFilesLoseNothing: whichever file of the cluster is damaged or missing, a node with the only copies keeps them.
// It serves them, or says how to get them.
func TestDamagedFilesLoseNothing(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 2, oneCopy("bitcask"))
	other, n := c.nodes[0], c.nodes[1]
	var reads, want strings.Builder
	for i := range 20 {
		n.doUntilOK("SET", fmt.Sprint("plain:", i), "value")
		n.doUntilOK("HSET", fmt.Sprint("hash:", i), "field", "value")
		fmt.Fprintf(&reads, "GET plain:%d\nHGET hash:%d field\n", i, i)
		want.WriteString("value\nvalue\n")
	}
	damage := func(name string) (path string, intact []byte) {
		path = filepath.Join(n.dir, name)
		intact, err := os.ReadFile(path)
		must(t, err)
		must(t, os.WriteFile(path, append([]byte{intact[0] ^ 1}, intact[1:]...), 0o600))
		return path, intact
	}
	checkRefusal := func(want string) {
		t.Helper()
		out, errs, code := runBinary(t, append([]string{"--cluster", "--port", fmt.Sprint(n.port), "--dir", n.dir}, n.flags...)...)
		if code == 0 || !strings.Contains(out+errs, want) {
			t.Errorf("the node exits with %d and prints\n%s%s\nwant a refusal with %q", code, out, errs, want)
		}
	}

	n.kill()
	damage("cluster.marks")
	n.start()
	other.waitPrinted(reads.String(), want.String())

	id := n.id()
	n.kill()
	path, intact := damage("cluster.logs")
	checkRefusal("rldb backup --dir")
	must(t, os.Remove(path))
	checkRefusal("rldb backup --dir")
	must(t, os.WriteFile(path, intact, 0o600))

	path, _ = damage("cluster.state")
	checkRefusal("CLUSTER JOIN with FORCE")
	must(t, os.Remove(path))
	n.start()
	n.waitLogged("holds keys")
	other.doUntilOK("CLUSTER", "FORGET", id)
	n.join("JOIN", other.addr(), "FORCE")
	other.waitPrinted(reads.String(), want.String())
}

// TestOldCopyIsSetAside: a node that starts with an old copy of its directory writes its keys to a file before it fetches
// those of the others.
func TestOldCopyIsSetAside(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", longTimeout: true, flags: []string{"--forward", "yes", "--fsync", "no"}})
	n := c.nodes[2]
	n.doUntilOK("SET", "plain", "value")
	n.doUntilOK("HSET", "hash", "field", "value")
	n.waitHolds("plain")
	n.waitHolds("hash")
	n.stop()
	must(t, os.Remove(filepath.Join(n.dir, "cluster.marks"))) // so the others know a later mark
	n.start()
	n.waitLogged("keys were set aside")
	c.waitHealthy(c.nodes...)
	checkFileHas(t, n.asideFiles()[0], "GET plain\nHGET hash field\n", "value\nvalue\n")
}
