package integration

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// These tests follow the manual's recipes for changes without downtime.

func skipUnlessSoak(t *testing.T) {
	t.Helper()
	if !soak() {
		t.Skip("it runs in the long form: RLDB_SOAK=1")
	}
}

// recipe is a cluster under load whose nodes are restarted.
type recipe struct {
	*testCluster
	t      *testing.T
	common []string // the flags that all nodes keep
	load   *checkedLoad
}

// recipeData is written before the load begins.
var recipeData = dataSet{database: 1, pairs: 200, size: 200}

// startRecipe starts three nodes with further flags, and the load. path is their binary, or "".
func startRecipe(t *testing.T, path string, flags ...string) *recipe {
	skipUnlessSoak(t)
	o := clusterOptions{engine: "bitcask", longTimeout: true, flags: slices.Concat(forwarding, flags)}
	o.prepare = func(c *testCluster) {
		for _, n := range c.nodes {
			if path != "" {
				n.path = path
			}
		}
	}
	r := &recipe{testCluster: startCluster(t, 3, o), t: t}
	r.common = slices.Clone(r.nodes[0].flags[:len(r.nodes[0].flags)-len(flags)])
	r.longRetries, r.freshMaps = true, true
	recipeData.write(r.nodes[0])
	r.load = startCheckedLoad(r.testCluster)
	r.load.waitAcked(t, 200)
	return r
}

// round restarts each node with the current binary and further flags. stopped runs between the stop and the start,
// unless it is nil. The clients must go on while the node is away, and the node must catch up with all others afterwards.
func (r *recipe) round(stopped func(*clusterNode), flags ...string) {
	r.t.Helper()
	r.load.startPhase(fmt.Sprintf("%.36s", strings.Join(flags, " ")))
	for _, n := range r.nodes {
		if n.path == nodeBinary(r.t, true) { // 0.2.0 lacks the check
			n.await("safe-to-stop")
		}
		began := time.Now()
		n.stop()
		r.load.waitAcked(r.t, 100)
		if stopped != nil {
			stopped(n)
		}
		n.path, n.flags = nodeBinary(r.t, true), slices.Concat(r.common, flags)
		n.start()
		n.await("ready")
		r.waitHealthy(r.nodes...)
		r.t.Logf("%s has %q after %v", n.name, flags, time.Since(began).Round(time.Millisecond))
		r.load.waitAcked(r.t, 100)
	}
}

// wantChanging checks what all nodes say about a change of the secret or of TLS.
func (r *recipe) wantChanging(want string) {
	r.t.Helper()
	for _, n := range r.nodes {
		must(r.t, fieldIs(n, "rldb_security_changing", want))
	}
}

// end stops the load, and checks that no command has failed and no write is lost.
func (r *recipe) end() {
	r.t.Helper()
	writes := r.load.end(r.t)
	r.t.Logf("%d writes were acknowledged\n%s", r.load.acked.Load(), r.load.latencies())
	r.load.checkFailures(r.t)
	r.checkWrites(r.t, writes)
	for _, n := range r.nodes {
		recipeData.verify(n)
	}
}

// wantShutOut restarts a member with further flags, and checks that the others reject it. logged is what they log then.
func (r *recipe) wantShutOut(logged string, flags ...string) {
	r.t.Helper()
	n := r.nodes[2]
	n.stop()
	n.flags = slices.Concat(r.common, flags)
	n.start()
	r.nodes[0].waitLogged(logged)
	r.nodes[0].doUntilOK("SET", "late", "v")
	if f, err := n.do("GET", "late"); err == nil && !f.isError() {
		r.t.Errorf("the member with %q answers %q", flags, f.raw)
	}
	if links := r.nodes[0].mustDo("CLUSTER", "LINKS"); strings.Count(string(links.raw), "\r\nfrom\r\n") != 1 {
		r.t.Errorf("want a connection from one member, and none from that with %q: %q", flags, links.raw)
	}
}

// TestChangingTheSecret begins with version 0.2.0, so its first round also mixes the versions.
func TestChangingTheSecret(t *testing.T) {
	skipUnlessSoak(t)
	r := startRecipe(t, releasedBinary(t, "86c9542"), "--cluster-secret", "old")
	r.round(nil, "--cluster-secret", "old", "--cluster-second-secret", "new")
	r.round(nil, "--cluster-secret", "new", "--cluster-second-secret", "old")
	r.wantChanging("1")
	r.round(nil, "--cluster-secret", "new")
	r.wantChanging("0")
	r.end()
	// It accepts the new secret, so the others must do the rejecting.
	r.wantShutOut("the cluster secrets differ", "--cluster-secret", "old", "--cluster-second-secret", "new")
}

// TestTurningOnTLS also gives the cluster its first secret, in the same rounds.
func TestTurningOnTLS(t *testing.T) {
	r, a := startRecipe(t, ""), newAuthority(t)
	a.issue(t, "node")
	r.common = append(r.common, "--tls-cert", a.path("node", "crt"), "--tls-key", a.path("node", "key"), "--tls-ca", a.path("ca", "crt"))
	r.round(nil, "--tls-cluster-optional", "--cluster-second-secret", "new")
	r.round(nil, "--tls-cluster", "--tls-cluster-optional", "--cluster-secret", "new", "--cluster-secret-optional")
	r.wantChanging("1")
	r.round(nil, "--tls-cluster", "--cluster-secret", "new")
	r.wantChanging("0")
	r.end()
	r.wantShutOut("does not look like a TLS handshake", "--tls-cluster-optional", "--cluster-secret", "new")
	r.wantShutOut("the cluster secrets differ", "--tls-cluster", "--cluster-second-secret", "new")
}

func TestChangingTheEngine(t *testing.T) {
	r := startRecipe(t, "")
	r.common = slices.Delete(r.common, slices.Index(r.common, "--engine"), slices.Index(r.common, "--engine")+2)
	r.round(func(n *clusterNode) { must(t, os.Rename(n.dir, n.dir+".old")) }, "--engine", "lsm")
	r.end()
	for _, n := range r.nodes {
		if mark, err := os.ReadFile(n.dir + "/ENGINE"); err != nil || !strings.Contains(string(mark), "lsm") {
			t.Errorf("the directory of %s is of %q, error %v", n.name, mark, err)
		}
		must(t, fieldIs(n, "cluster_known_nodes", "3"))
	}
}
