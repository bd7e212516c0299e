package integration

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// fill sets keys that nothing changes afterwards.
func (c *testCluster) fill(keys, size int) {
	c.t.Helper()
	ctx, rdb, value := c.t.Context(), c.countingClient(), strings.Repeat("v", size)
	for from := 0; from < keys; from += 500 {
		p := rdb.Pipeline()
		for k := from; k < min(keys, from+500); k++ {
			p.Set(ctx, fillKey(k), strconv.Itoa(k)+value, 0)
		}
		_, err := p.Exec(ctx)
		must(c.t, err)
	}
}

func fillKey(k int) string { return "fill:" + strconv.Itoa(k) }

// checkFilled checks the copies of these keys on all owners, and returns how many each node holds.
func (c *testCluster) checkFilled(keys, size int) map[string]int {
	c.t.Helper()
	value := strings.Repeat("v", size)
	held := map[string]int{}
	copies := make([]int, keys)
	must(c.t, eachOwnCopy(c.nodes, func(n *clusterNode, x *conn) error {
		for k := range keys {
			f, err := x.do("GET", fillKey(k))
			switch {
			case err != nil:
				return err
			case f.movedTo() != "":
				continue
			case f.str() != strconv.Itoa(k)+value:
				return fmt.Errorf("its copy of %s is %.60q, want %dvvv...", fillKey(k), f.raw, k)
			}
			copies[k]++
			held[n.name]++
		}
		return nil
	}))
	for k, n := range copies {
		if want := min(3, len(c.nodes)); n != want {
			c.t.Errorf("%s has %d copies, want %d", fillKey(k), n, want)
			break
		}
	}
	return held
}

// TestRebalance lets a cluster under load grow from three to five nodes, replaces a dead one, and lets it shrink to
// three. No command fails, nothing is lost, and each node holds the keys of its slots.
func TestRebalance(t *testing.T) {
	keys, size := 2000, 100
	if soak() {
		keys, size = 50_000, 200
	}
	o := clusterOptions{engine: "bitcask", longTimeout: true, flags: []string{"--bitcask-segment-size", "4mb"}}
	c := startCluster(t, 3, o)
	c.longRetries = true
	c.fill(keys, size)
	l := startCheckedLoad(c)
	l.waitAcked(t, 300)
	var durations strings.Builder
	step := func(name string, change func()) {
		t.Helper()
		l.startPhase(name)
		began := time.Now()
		change()
		c.waitHealthy(c.nodes...)
		fmt.Fprintf(&durations, "%-28s %8v\n", name, time.Since(began).Round(time.Millisecond))
		l.startPhase("after: " + name)
		l.waitAcked(t, 200)
	}
	for _, name := range []string{"node4", "node5"} {
		before := len(c.nodes)
		added := newClusterNode(t, name, o)
		step(fmt.Sprintf("%d to %d nodes", before, before+1), func() {
			added.start()
			added.join("JOIN", c.nodes[0].addr())
			c.nodes = append(c.nodes, added)
		})
		c.checkMovement(added, keys)
	}
	step("kill -9 and a new node", func() {
		victim := c.nodes[1]
		victim.kill()
		must(t, os.RemoveAll(victim.dir))
		victim.flags = append([]string{"--join", c.nodes[0].addr()}, o.args()...)
		victim.start()
	})
	for _, leaving := range c.nodes[3:] {
		step(fmt.Sprintf("%d to %d nodes", len(c.nodes), len(c.nodes)-1), func() {
			leaving.mustDo("CLUSTER", "LEAVE")
			c.nodes = c.without(leaving)
		})
		if waiting := leaving.infoField("rldb_hints_waiting"); waiting != "0" {
			t.Errorf("%s has left, and still keeps %q writes for others", leaving.name, waiting)
		}
	}
	writes := l.end(t)
	t.Logf("durations:\n%s", durations.String())
	t.Logf("latencies of the load:\n%s", l.latencies())
	l.checkFailures(t)
	c.checkWrites(t, writes)
	t.Logf("keys by node: %v", c.checkFilled(keys, size))
}

// checkMovement fails the test if a node that has just joined received more than 1.15 times its fair share of the
// records.
func (c *testCluster) checkMovement(joined *clusterNode, keys int) {
	c.t.Helper()
	records, err := strconv.Atoi(joined.infoField("rldb_rebalance_records"))
	must(c.t, err)
	fair := float64(keys+len(loadKeys())) * 3 / float64(len(c.nodes))
	c.t.Logf("%s received %d records, %.2f times its fair share", joined.name, records, float64(records)/fair)
	if float64(records) > 1.15*fair {
		c.t.Errorf("%s received %d records, want at most 1.15 times its fair share of %.0f", joined.name, records, fair)
	}
}

// TestWipedDirectory deletes the directory of a node while it is down. After the start it gets all data back, and no
// read in between misses a key.
func TestWipedDirectory(t *testing.T) {
	t.Parallel()
	keys, size := 2000, 100
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", longTimeout: true})
	c.longRetries = true
	c.fill(keys, size)
	wiped := c.nodes[2]
	wiped.kill()
	must(t, os.RemoveAll(wiped.dir))

	stop := make(chan struct{})
	var wrong errorList
	var reads, refused [3]int
	var readers sync.WaitGroup
	for i, n := range c.nodes {
		readers.Go(func() {
			for k := 0; ; k = (k + 7) % keys {
				select {
				case <-stop:
					return
				default:
				}
				f, err := n.do("GET", fillKey(k))
				switch {
				case err != nil || f.isError(): // the node is down, or does not know
					refused[i]++
				case !strings.HasPrefix(f.str(), strconv.Itoa(k)+"v"):
					wrong.add("LOST WRITE: through %s, %s is %.40q, want %dvvv...", n.name, fillKey(k), f.raw, k)
					return
				default:
					reads[i]++
				}
			}
		})
	}
	began := time.Now()
	wiped.start()
	c.waitHealthy(c.nodes...)
	took := time.Since(began)
	close(stop)
	readers.Wait()
	wrong.report(t)
	t.Logf("the node had all data again after %v; reads through each node meanwhile: %v, refused: %v",
		took.Round(time.Millisecond), reads, refused)
	if held := c.checkFilled(keys, size); held[wiped.name] != keys {
		t.Errorf("%s holds %d keys, want %d", wiped.name, held[wiped.name], keys)
	}
}
