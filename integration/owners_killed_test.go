package integration

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// ownersKilled is a client that reads and writes a thousand keys.
type ownersKilled struct {
	t   *testing.T
	rdb *redis.ClusterClient
}

const ownersKilledKeys = 1000

// forEachKey repeats a command for each key until it succeeds.
func (o ownersKilled) forEachKey(command string, do func(i int) error) {
	o.t.Helper()
	var wrong errorList
	var running sync.WaitGroup
	const workers = 20
	for worker := range workers {
		running.Go(func() {
			for i := worker; i < ownersKilledKeys; i += workers {
				if err := waitUntil(agreeTimeout, func() error { return do(i) }); err != nil {
					wrong.add("%s%d: %v", command, i, err)
					return
				}
			}
		})
	}
	running.Wait()
	wrong.report(o.t)
	if o.t.Failed() {
		o.t.FailNow()
	}
}

func (o ownersKilled) write(prefix, value string) {
	o.t.Helper()
	o.forEachKey("SET "+prefix, func(i int) error {
		return o.rdb.Set(o.t.Context(), fmt.Sprint(prefix, i), value,
			0).Err()
	})
}

// read fails the test if a key is missing or has another value.
func (o ownersKilled) read(prefix, want string) {
	o.t.Helper()
	o.forEachKey("GET "+prefix, func(i int) error {
		got, err := o.rdb.Get(o.t.Context(), fmt.Sprint(prefix, i)).Result()
		if errors.Is(err, redis.Nil) || err == nil && got != want {
			o.t.Errorf("%s%d is %q, error %v; want %q", prefix, i, got, err, want)
			return nil
		}
		return err
	})
}

// TestOwnersKilled kills three of five nodes, so that some keys have no owner left. All keys can be written, and then
// read. A key that nobody has written since is not reported as missing: reads are refused. When the three are back
// nothing is lost.
func TestOwnersKilled(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 5, clusterOptions{engine: "bitcask", longTimeout: true})
	o := ownersKilled{t, c.client(func(o *redis.ClusterOptions) {
		o.DialTimeout, o.DialerRetries, o.ClusterStateReloadInterval = 500*time.Millisecond, 1, time.Second
	})}
	o.write("before", "1")
	o.write("both", "1")
	killed := c.ownersOf("before0")
	left := c.without(killed...)
	for _, n := range killed {
		n.kill()
	}
	c.waitAgreed(left...)
	o.write("both", "2")
	o.write("since", "1")
	o.read("both", "2")
	o.read("since", "1")

	refused := ""
	var commands strings.Builder
	for i := range ownersKilledKeys {
		fmt.Fprintf(&commands, "GET before%d\n", i)
	}
	for _, n := range left {
		lines := strings.Split(strings.ReplaceAll(n.mustRunCLI(commands.String()), "\n\n", "\n"), "\n")
		for i, line := range lines[:ownersKilledKeys] {
			if strings.HasPrefix(line, "CLUSTERDOWN the nodes that own the key cannot be reached") {
				refused = fmt.Sprint("before", i)
			} else if line != "1" {
				t.Fatalf("through %s, the reply to GET before%d is %q, want 1 or CLUSTERDOWN", n.name, i, line)
			}
		}
	}
	if refused == "" {
		t.Fatal("no read was refused, though all owners of before0 are dead")
	}
	for _, command := range []string{"INCR", "DEL", "GETDEL", "PERSIST"} {
		want := "CLUSTERDOWN no node that owns the key can be reached"
		if out := left[0].mustRunCLI(command + " " + refused + "\n"); !strings.HasPrefix(out, want) {
			t.Errorf("the reply to %s of a key without living owners is %q, want %s", command, out, want)
		}
	}
	startNodes(killed...)
	for range 2 { // at once, and when the nodes have all data again
		o.read("since", "1")
		o.read("both", "2")
		o.read("before", "1")
		c.waitHealthy(c.nodes...)
	}
}
