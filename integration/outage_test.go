package integration

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	outageKeys    = 24
	outageRounds  = 3                // a busy machine may spoil one
	outageTimeout = 40 * time.Second // more than go-redis takes with its own timeouts
)

// outageClient is a client that writes to outageKeys keys, each a series of its gaps.
type outageClient struct {
	*gaps
	name  string
	rdb   *redis.ClusterClient
	limit time.Duration // for the longest gap; 0: it is only logged
}

// outageLoad is clients that write to the same keys until the end of the test.
type outageLoad struct {
	clients []*outageClient
	stop    chan struct{}
	running sync.WaitGroup
}

func startOutageLoad(t *testing.T) *outageLoad {
	o := &outageLoad{stop: make(chan struct{})}
	t.Cleanup(func() {
		close(o.stop)
		o.running.Wait()
	})
	return o
}

func (o *outageLoad) add(name string, series int, rdb *redis.ClusterClient, limit time.Duration) *outageClient {
	x := &outageClient{newGaps(series), name, rdb, limit}
	o.clients = append(o.clients, x)
	return x
}

// leftOut reports whether a client does not take part. One without a limit is only measured, which the long form does.
func leftOut(limit time.Duration) bool { return limit == 0 && !soak() }

// addWorkers uses a client from one goroutine for each key.
func (o *outageLoad) addWorkers(name string, rdb *redis.ClusterClient, limit time.Duration) {
	if leftOut(limit) {
		return
	}
	x := o.add(name, outageKeys, rdb, limit)
	for key := range outageKeys {
		o.running.Go(func() {
			o.every(2*time.Millisecond, func(ctx context.Context,
				i int) {
				x.record(key, time.Now(), x.set(ctx, key, i))
			})
		})
	}
}

// addSequential uses a client from one goroutine, which writes to all keys in turn. Its gap is that of any key.
func (o *outageLoad) addSequential(name string, rdb *redis.ClusterClient) {
	if leftOut(0) {
		return
	}
	x := o.add(name, 1, rdb, 0)
	o.running.Go(func() {
		o.every(2*time.Millisecond, func(ctx context.Context,
			i int) {
			x.record(0, time.Now(), x.set(ctx, i%outageKeys, i))
		})
	})
}

// addRequests uses a client as a web server does, with a goroutine for each request: while some wait for a node that
// does not answer, others go on. At most 1000 wait for one key.
func (o *outageLoad) addRequests(name string, rdb *redis.ClusterClient, limit time.Duration) {
	if leftOut(limit) {
		return
	}
	x := o.add(name, outageKeys, rdb, limit)
	for key := range outageKeys {
		waiting := make(chan struct{}, 1000)
		o.running.Go(func() {
			o.every(50*time.Millisecond, func(ctx context.Context, i int) {
				select {
				case waiting <- struct{}{}:
				default:
					return
				}
				o.running.Go(func() {
					x.record(key, time.Now(), x.set(ctx, key, i))
					<-waiting
				})
			})
		})
	}
}

func (x *outageClient) set(ctx context.Context, key, value int) error {
	return x.rdb.Set(ctx, fmt.Sprintf("outage:%s:%d", x.name, key), value, 0).Err()
}

// every calls f again and again until the load ends, which cancels its context.
func (o *outageLoad) every(interval time.Duration, f func(ctx context.Context, i int)) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for i := 0; ; i++ {
		select {
		case <-o.stop:
			return
		case <-tick.C:
		}
		f(ctx, i)
	}
}

// wait waits for a time, and longer until each client has written all keys. It does not wait for ever: a key that
// no client could write is a gap as long as outageTimeout.
func (o *outageLoad) wait(t *testing.T, atLeast time.Duration) {
	t.Helper()
	began := time.Now()
	over := time.After(atLeast)
	for _, x := range o.clients {
		if err := waitUntil(outageTimeout, func() error { return x.allSince(began) }); err != nil {
			t.Logf("%s: %v", x.name, err)
			break
		}
	}
	<-over
}

func (o *outageLoad) restart() {
	for _, x := range o.clients {
		x.restart()
	}
}

// checkFault makes a fault happen until the gaps of all clients stay below their limits, and fails the test if they
// never do.
func (o *outageLoad) checkFault(t *testing.T, c *testCluster, f fault, hold time.Duration) {
	t.Helper()
	if !soak() {
		hold = time.Second // and until each client has written all keys
	}
	var tooLong []string
	for round := range outageRounds {
		victim := c.nodes[round%len(c.nodes)]
		o.wait(t, 500*time.Millisecond) // until all clients have success
		o.restart()
		f.start(victim)
		o.wait(t, hold)
		tooLong = nil
		for _, x := range o.clients {
			gap := x.longestUntil(time.Now())
			t.Logf("%s, %s: %v", f.name, x.name, x)
			limit := x.limit
			if !soak() {
				limit *= 10 // the machine may be busy
			}
			if limit != 0 && gap >= limit {
				tooLong = append(tooLong, fmt.Sprintf("%s could not write a key for %v, want less than %v", x.name,
					gap, limit))
			}
		}
		o.restart()
		f.end(victim)
		c.waitHealthy(c.nodes...)
		for _, x := range o.clients {
			t.Logf("    %s, when the node came back: %v", x.name, x)
		}
		if tooLong == nil && (!soak() || round > 0) {
			return
		}
	}
	if tooLong != nil {
		t.Errorf("%s, in each of %d rounds: %s", f.name, outageRounds, strings.Join(tooLong, "; "))
	}
}

// shortTimeouts let a client give up soon on a node that does not answer.
func shortTimeouts(o *redis.ClusterOptions) {
	o.ReadTimeout, o.DialTimeout = 500*time.Millisecond, 500*time.Millisecond
}

// fastFailover lets a client also ask another node soon. By default go-redis dials five times, and reads the slot map
// again once a minute.
func fastFailover(o *redis.ClusterOptions) {
	shortTimeouts(o)
	o.DialerRetries = 1
	o.ClusterStateReloadInterval = time.Second
}

// TestReplicationOutage measures for how long clients cannot write a key when a node dies, hangs, or is unplugged.
// The clients are go-redis with its default settings, but for those that their names tell.
func TestReplicationOutage(t *testing.T) {
	c, w, why := tryStartPartitionable(t, 3, clusterOptions{engine: "bitcask"})
	t.Run("kill -9", func(t *testing.T) {
		o := startOutageLoad(t)
		o.addWorkers("defaults", c.client(nil), time.Second)
		o.addSequential("defaults, one goroutine", c.client(nil))
		o.checkFault(t, c, killFault, 3*time.Second)
	})
	t.Run("pause", func(t *testing.T) {
		o := startOutageLoad(t)
		o.addWorkers("timeouts of 500 ms", c.client(shortTimeouts), 3*time.Second)
		o.addWorkers("defaults", c.client(nil), 0)
		o.checkFault(t, c, pauseFault, 5*time.Second)
	})
	t.Run("cut", func(t *testing.T) {
		if w == nil {
			t.Skip("NOT TESTED: " + why)
		}
		// A worker that was sent to the unplugged node waits while go-redis dials it: five times, once or twice. That
		// takes 3.4 or 6.3 s with a timeout of 500 ms, though the client has a new slot map after 0.7 s, which new
		// requests use.
		o := startOutageLoad(t)
		o.addRequests("timeouts of 500 ms, a goroutine for each request", c.client(shortTimeouts), 3*time.Second)
		o.addWorkers("timeouts of 500 ms, a goroutine for each key", c.client(shortTimeouts), 0)
		o.addWorkers("fast failover, a goroutine for each key", c.client(fastFailover), 3*time.Second)
		o.addRequests("defaults, a goroutine for each request", c.client(nil), 0)
		o.checkFault(t, c, fault{name: "unplugged", start: w.unplug, end: w.heal}, 5*time.Second)
	})
	t.Run("cut from the other nodes only", func(t *testing.T) {
		if w == nil {
			t.Skip("NOT TESTED: " + why)
		}
		// Clients still reach the node: it must send them to the others.
		o := startOutageLoad(t)
		o.addWorkers("timeouts of 500 ms", c.client(shortTimeouts), 3*time.Second)
		o.addWorkers("defaults", c.client(nil), 0)
		o.checkFault(t, c, cutOff(c, w), 5*time.Second)
	})
}
