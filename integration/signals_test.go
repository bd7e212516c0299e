package integration

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// dataSet is hashes and plain strings, in pairs with equal values.
type dataSet struct {
	database int
	pairs    int
	size     int // of a value
}

func (d dataSet) value(i int) string { return fmt.Sprintf("%0*d", d.size, i) }

// each sends the commands for all pairs through a node, and passes the replies for a pair to check.
func (d dataSet) each(n *clusterNode, commands func(b []byte, i int) []byte, check func(i int, hash, plain frame)) {
	n.t.Helper()
	c := n.connectTo(d.database)
	defer c.Close()
	batch := min(max(256<<10/d.size, 1), 100)
	for from := 0; from < d.pairs; from += batch {
		count := min(batch, d.pairs-from)
		var b []byte
		for i := range count {
			b = commands(b, from+i)
		}
		var replies []frame
		eventually(n.t, agreeTimeout, n.name+" executes the commands", func() (err error) {
			replies, err = c.pipeline(b, 2*count)
			must(n.t, err)
			for _, f := range replies {
				if f.isError() {
					return fmt.Errorf("a reply is %.200q", f.raw)
				}
			}
			return nil
		})
		for i := range count {
			check(from+i, replies[2*i], replies[2*i+1])
		}
	}
}

func (d dataSet) write(n *clusterNode) {
	n.t.Helper()
	d.each(n, func(b []byte, i int) []byte {
		b = appendCommand(b, "HSET", fmt.Sprint("hash:", i), "f", d.value(i))
		return appendCommand(b, "SET", fmt.Sprint("plain:", i), d.value(i))
	}, func(int, frame, frame) {})
}

// verify fails the test unless a node finds all values.
func (d dataSet) verify(n *clusterNode) {
	n.t.Helper()
	var hashes, plain int
	d.each(n, func(b []byte, i int) []byte {
		b = appendCommand(b, "HGET", fmt.Sprint("hash:", i), "f")
		return appendCommand(b, "GET", fmt.Sprint("plain:", i))
	}, func(i int, h, p frame) {
		if h.str() != d.value(i) {
			hashes++
		}
		if p.str() != d.value(i) {
			plain++
		}
	})
	if hashes+plain > 0 {
		lostWrite(n.t, "%d hashes and %d strings of %d are missing in database %d", hashes, plain, d.pairs, d.database)
	}
}

// await waits until "rldb ping" says yes to a check, as the manual's procedures do.
func (n *clusterNode) await(check string) {
	n.t.Helper()
	field := "rldb_" + strings.ReplaceAll(check, "-", "_")
	eventually(n.t, repairTimeout, n.name+" passes the check "+check, func() error {
		info, err := n.clusterInfo() // this is cheaper than a process
		if err != nil || info[field] == "0" {
			return fmt.Errorf("%s, error %v", info[field+"_why"], err)
		}
		_, errs, code := runBinary(n.t, "ping", "--"+check, n.addr())
		if code == 2 {
			n.t.Fatalf("rldb ping --%s: %s", check, errs)
		}
		if code != 0 {
			return fmt.Errorf("rldb ping: %s", errs)
		}
		return nil
	})
}

// slowCopies makes it take about a second to fill a node with smallData.
var (
	slowCopies = append([]string{"--repair-rate", "1mb", "--rebalance-rate", "1mb"}, forwarding...)
	smallData  = dataSet{pairs: 500, size: 2000}
)

// TestRollingLossOfData takes the data of each node in turn, as soon as that is called safe.
func TestRollingLossOfData(t *testing.T) {
	t.Parallel()
	for _, engine := range []string{"bitcask", "memory"} {
		t.Run(engine, func(t *testing.T) {
			c := startCluster(t, 3, clusterOptions{engine: engine, longTimeout: true, flags: slowCopies})
			data := smallData
			if soak() {
				data.pairs *= 20
			}
			other := data
			other.database = 1
			other.pairs /= 5
			data.write(c.nodes[0])
			other.write(c.nodes[0])
			for _, n := range c.nodes {
				n.await("safe-to-stop")
				n.kill()
				if engine != "memory" {
					must(t, os.RemoveAll(n.dir))
				}
				for _, next := range c.without(n) {
					eventually(t, agreeTimeout, next.name+" misses "+n.name, func() error {
						return fieldIs(next, "rldb_safe_to_stop", "0")
					})
				}
				n.start()
			}
			c.nodes[2].await("ready")
			data.verify(c.nodes[2])
			other.verify(c.nodes[2])
		})
	}
}

// fieldIs returns an error unless a field of CLUSTER INFO has a value.
func fieldIs(n *clusterNode, field, want string) error {
	info, err := n.clusterInfo()
	if err == nil && info[field] != want {
		err = fmt.Errorf("%s: %s is %q, want %q (%s)", n.name, field, info[field], want, info[field+"_why"])
	}
	return err
}

// httpStatus returns the status and the text of a page of the metrics port.
func httpStatus(t *testing.T, port int, path string) (int, string) {
	t.Helper()
	r, err := http.Get("http://" + localAddr(port) + path)
	must(t, err)
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	must(t, err)
	return r.StatusCode, string(text)
}

// TestSignalsOfAReplacement checks what a node says while it gets the data of the one that it replaces.
func TestSignalsOfAReplacement(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, clusterOptions{longTimeout: true, flags: forwarding})
	smallData.write(c.nodes[0])
	n, port := c.nodes[2], freePort(t)
	n.kill()
	must(t, os.RemoveAll(n.dir))
	n.flags = append(n.flags, "--metrics-port", strconv.Itoa(port), "--rebalance-rate", "32kb")
	n.start()
	eventually(t, agreeTimeout, "the replacement has begun", func() error { return fieldIs(n, "rldb_rebalance_state", "moving") })
	check := func(catchingUp, fine string, status int) error {
		_, page := httpStatus(t, port, "/metrics")
		for _, want := range []string{"rldb_catching_up " + catchingUp, "rldb_ready " + fine, "rldb_safe_to_stop " + fine} {
			if !strings.Contains(page, "\n"+want+"\n") {
				return fmt.Errorf("the metrics lack %q", want)
			}
		}
		for _, path := range []string{"/readyz", "/safe-to-stop"} {
			got, text := httpStatus(t, port, path)
			if got != status {
				return fmt.Errorf("%s has the status %d, want %d: %s", path, got, status, text)
			}
		}
		return fieldIs(c.nodes[0], "rldb_safe_to_stop", fine)
	}
	for range 5 { // long enough for all else to look fine
		must(t, check("1", "0", http.StatusServiceUnavailable))
		pause(100 * time.Millisecond)
	}
	_, errs, code := runBinary(t, "ping", "--ready", n.addr())
	if code != 1 || !strings.Contains(errs, "not ready: it is catching up") {
		t.Errorf("rldb ping --ready exits with %d and prints %q", code, errs)
	}
	n.mustDo("CONFIG", "SET", "rebalance-rate", "32mb")
	eventually(t, repairTimeout, "all signals say yes", func() error { return check("0", "1", http.StatusOK) })
}

// TestMemoryNodesWaitForEmptyOnes restarts each node as soon as the previous one answers.
func TestMemoryNodesWaitForEmptyOnes(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, clusterOptions{longTimeout: true, flags: append([]string{"--shutdown-timeout", "50"}, slowCopies...)})
	data := dataSet{database: 1, pairs: 500, size: 2000}
	data.write(c.nodes[0])
	for _, n := range c.nodes {
		n.stop()
		n.start()
		c.wait(agreeTimeout, "the others reach "+n.name, c.nodes, func() error {
			for _, other := range c.without(n) {
				if strings.Contains(other.infoField("rldb_safe_to_stop_why"), "does not answer") {
					return fmt.Errorf("%s does not", other.name)
				}
			}
			return nil
		})
	}
	data.verify(c.nodes[0])

	last := c.nodes[0].process
	c.nodes[1].kill()
	c.nodes[2].kill()
	eventually(t, agreeTimeout, "the loss of the others is noticed", func() error { return fieldIs(c.nodes[0], "rldb_ready", "0") })
	c.nodes[0].stop()
	if !strings.Contains(last.log.String(), "data may be lost") {
		t.Errorf("the last node does not log a loss:\n%s", last.log.tail(10))
	}
}

// TestLeavingBelowN has two nodes of three leave while the third lacks their writes.
func TestLeavingBelowN(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", longTimeout: true, flags: slowCopies})
	last := c.nodes[2]
	last.connectTo(1).mustDo(t, "HSET", "first", "f", "v")
	last.kill()
	data := dataSet{database: 1, pairs: 500, size: 2000}
	data.write(c.nodes[0])
	last.start()
	for _, n := range c.nodes[:2] {
		n.doUntilOK("CLUSTER", "LEAVE")
	}
	data.verify(last)
}

// TestReturningNodeDelaysNobody lets a primary miss much data, and measures the commands at all nodes while it catches
// up. The long form has 300 MB, and allows a second.
func TestReturningNodeDelaysNobody(t *testing.T) {
	for _, tt := range []struct {
		name     string
		database int
		away     fault
	}{
		{"killed, one slot", 1, fault{start: (*clusterNode).kill, end: (*clusterNode).start}},
		{"paused, one slot", 1, fault{start: (*clusterNode).pause, end: (*clusterNode).resume}},
		{"killed, all slots", 0, fault{start: (*clusterNode).kill, end: (*clusterNode).start}},
	} {
		if tt.database == 1 || soak() {
			t.Run(tt.name, func(t *testing.T) { testReturningNode(t, tt.database, tt.away) })
		}
	}
}

func testReturningNode(t *testing.T, database int, away fault) {
	data, flags, most := dataSet{database: database, pairs: 1000, size: 2000}, slowCopies, 3*time.Second
	if soak() {
		data.pairs, data.size = 15_000, 10_000
		flags, most = forwarding, time.Second
	}
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", flags: flags})
	primary, others := c.byRole(database, "counter")
	primary.connectTo(database).mustDo(t, "HSET", "counter", "n", "0")
	away.start(primary)
	c.waitAgreed(others...)
	data.write(others[0])
	away.end(primary)

	began := time.Now()
	var over atomic.Bool
	var clients sync.WaitGroup
	defer clients.Wait()
	defer over.Store(true)
	var answered, refused atomic.Int64
	longest := make([]time.Duration, len(c.nodes))
	for i, n := range c.nodes {
		x := n.connectTo(database)
		clients.Go(func() {
			for ; !over.Load(); pause(2 * time.Millisecond) {
				sent := time.Now()
				f, err := x.do("HINCRBY", "counter", "n", "1")
				longest[i] = max(longest[i], time.Since(sent))
				if err != nil {
					t.Errorf("%s: %v", n.name, err)
					return
				}
				answered.Add(1)
				if f.isError() {
					refused.Add(1)
				}
			}
		})
	}
	var announced time.Duration
	eventually(t, repairTimeout, primary.name+" is announced", func() error {
		announced = time.Since(began)
		return agreed(others, c.nodes)
	})
	c.waitHealthy(c.nodes...)
	healthy := time.Since(began)
	over.Store(true)
	clients.Wait()
	t.Logf("announced after %v, healthy after %v; the longest commands at the nodes took %v", announced, healthy, longest)
	t.Logf("%d of %d commands got an error", refused.Load(), answered.Load())
	if 10*refused.Load() > answered.Load() { // the node may refuse its first ones, until it reaches the others
		t.Error("too many commands got an error")
	}
	if announced < healthy/2 {
		t.Errorf("%s was announced after %v, but has caught up only after %v", primary.name, announced, healthy)
	}
	for i, d := range longest {
		if d > most {
			t.Errorf("a command at %s took %v, want at most %v", c.nodes[i].name, d, most)
		}
	}
	data.verify(primary)
}
