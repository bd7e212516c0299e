package integration

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// anyNodeLoad is the common part of loads whose clients know no cluster, and use any node.
type anyNodeLoad struct {
	began   time.Time
	addrs   atomic.Pointer[[]string]
	phase   atomic.Int32
	over    atomic.Bool
	clients sync.WaitGroup
	wrong   errorList
}

// begin prepares the load for its clients. The end of the test stops them.
func (l *anyNodeLoad) begin(t *testing.T, nodes []*clusterNode) {
	l.began = time.Now()
	l.use(nodes)
	t.Cleanup(l.end)
}

// use sets the nodes that clients connect to. Without any, the clients wait.
func (l *anyNodeLoad) use(nodes []*clusterNode) {
	var addrs []string
	for _, n := range nodes {
		addrs = append(addrs, n.addr())
	}
	l.addrs.Store(&addrs)
}

func (l *anyNodeLoad) end() {
	l.over.Store(true)
	l.clients.Wait()
}

// connect tries random nodes until one answers. It returns nil if the load is over.
func (l *anyNodeLoad) connect(database int) *conn {
	for !l.over.Load() {
		addrs := *l.addrs.Load()
		if len(addrs) == 0 {
			pause(pollInterval)
			continue
		}
		c, err := dial(addrs[rand.IntN(len(addrs))])
		if err != nil {
			continue
		}
		c.timeout = time.Second
		if c.try("SELECT", strconv.Itoa(database)) == nil {
			c.timeout = 2 * time.Second
			return c
		}
		c.Close()
	}
	return nil
}

// waitCount waits until a counter has reached a value.
func waitCount(t *testing.T, condition string, counter *atomic.Int64, want int64) {
	t.Helper()
	eventually(t, repairTimeout, condition, func() error {
		if got := counter.Load(); got < want {
			return fmt.Errorf("%d are missing", want-got)
		}
		return nil
	})
}

// faultLoad is a load that goes on during the faults of a faultyCluster.
type faultLoad interface {
	use(nodes []*clusterNode)
	waitAcked(t *testing.T, more int64)
}

// faultLoads is several loads at once.
type faultLoads []faultLoad

func (all faultLoads) use(nodes []*clusterNode) {
	for _, l := range all {
		l.use(nodes)
	}
}

func (all faultLoads) waitAcked(t *testing.T, more int64) {
	t.Helper()
	for _, l := range all {
		l.waitAcked(t, more)
	}
}

// faultyCluster is a cluster whose nodes fail, come and go.
type faultyCluster struct {
	*testCluster
	t      *testing.T
	spare  *clusterNode // it does not run, and joins when it starts
	faults []fault      // all that can happen to a node on this machine
}

// forEachCluster runs a test with one engine and number of nodes, and in the long form with all engines on three and
// five nodes.
func forEachCluster(t *testing.T, engine string, size int, test func(t *testing.T, engine string, size int)) {
	engines, sizes := []string{engine}, []int{size}
	if soak() {
		engines, sizes = allEngines, []int{3, 5}
	}
	for _, engine := range engines {
		for _, size := range sizes {
			t.Run(fmt.Sprintf("%s, %d nodes", engine, size), func(t *testing.T) { test(t, engine, size) })
		}
	}
}

func startFaultyCluster(t *testing.T, size int, o clusterOptions) *faultyCluster {
	t.Helper()
	cluster, w, whyNot := tryStartPartitionable(t, size, o)
	c := &faultyCluster{testCluster: cluster, t: t, spare: newClusterNode(t, "spare", o)}
	c.spare.flags = append(c.spare.flags, "--join", c.addrs())
	wiped := fault{name: "wiped", start: (*clusterNode).kill, end: func(n *clusterNode) {
		must(t, os.RemoveAll(n.dir))
		n.start()
	}}
	c.faults = append(processFaults()[:3], wiped)
	if w == nil {
		t.Log("NOT TESTED: cuts, because", whyNot)
		return c
	}
	w.connect(c.spare, size+1)
	c.faults = append(c.faults, cutOff(cluster, w))
	return c
}

// changes returns two faults without an end: the spare node is added, and then the victim is removed.
func (c *faultyCluster) changes(l faultLoad) []fault {
	return []fault{
		{name: "added", start: func(*clusterNode) {
			c.spare.start()
			c.nodes = append(c.nodes, c.spare)
		}},
		{name: "removed", start: func(n *clusterNode) {
			c.nodes = c.without(n)
			l.use(c.nodes)
			n.mustDo("CLUSTER", "LEAVE")
			n.stop()
		}},
	}
}

// undergo lets a fault happen to a node, and waits until the cluster is healthy again. The load must have so many
// successes before, during and after the fault.
func (c *faultyCluster) undergo(f fault, victim *clusterNode, l faultLoad, successes int64) {
	c.t.Helper()
	l.waitAcked(c.t, successes)
	began := time.Now()
	f.start(victim)
	if f.end != nil {
		c.waitAgreed(c.without(victim)...)
		l.waitAcked(c.t, successes)
		f.end(victim)
	}
	c.waitHealthy(c.nodes...)
	c.t.Logf("%s: %s; the cluster was healthy after %v", victim.name, f.name, time.Since(began).Round(time.Millisecond))
	l.use(c.nodes)
	l.waitAcked(c.t, successes)
}

// storm lets faults of up to a second follow each other, without waiting for a healthy cluster. Every other one happens
// to the node that was the sequencer at first. No disk is lost. It calls next every few seconds.
func (c *faultyCluster) storm(length time.Duration, l faultLoad, next func()) {
	c.t.Helper()
	faults := slices.DeleteFunc(slices.Clone(c.faults), func(f fault) bool { return f.name == "wiped" })
	sequencer, _ := c.byRole(0, inSlotZero)
	n := 0
	for began := time.Now(); time.Since(began) < length; n++ {
		f, victim := faults[rand.IntN(len(faults))], c.nodes[rand.IntN(len(c.nodes))]
		if n%2 == 0 {
			victim = sequencer
		}
		if n%3 == 0 {
			next()
		}
		f.start(victim)
		pause(rand.N(time.Second))
		f.end(victim)
		l.waitAcked(c.t, 30)
	}
	c.waitHealthy(c.nodes...)
	c.t.Logf("a storm of %d faults", n)
}

// checkStopped stops the nodes, and lets "rldb check" examine the directory of one.
func (c *faultyCluster) checkStopped(engine string) {
	c.t.Helper()
	c.stopAll()
	if engine == "memory" {
		return
	}
	if out, errs, code := runBinary(c.t, "check", "--dir", c.nodes[0].dir); code != 0 {
		c.t.Errorf("rldb check: exit code %d: %s%s", code, out, errs)
	}
}
