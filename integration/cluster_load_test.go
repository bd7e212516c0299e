package integration

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// mixedLoad is workers that send all sorts of commands until it ends. Its gaps have a series for each worker.
type mixedLoad struct {
	*gaps
	stop     chan struct{}
	running  sync.WaitGroup
	interval time.Duration // between the commands of a worker
}

// startMixedLoad starts workers, which use the clients in turn.
func startMixedLoad(clients []*redis.ClusterClient, workers int, interval time.Duration) *mixedLoad {
	l := &mixedLoad{gaps: newGaps(workers), stop: make(chan struct{}), interval: max(interval, time.Microsecond)}
	for w := range workers {
		l.running.Go(func() { l.work(w, clients[w%len(clients)]) })
	}
	return l
}

func (l *mixedLoad) work(w int, rdb *redis.ClusterClient) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	rng := rand.New(rand.NewPCG(uint64(w), 1))
	tick := time.NewTicker(l.interval)
	defer tick.Stop()
	for i := 0; ; i++ {
		select {
		case <-l.stop:
			return
		case <-tick.C:
		}
		key := fmt.Sprintf("load:%d:%d", w, rng.IntN(2000))
		var err error
		switch i % 10 {
		case 0, 1, 2, 3:
			err = rdb.Set(ctx, key, i, 0).Err()
		case 4, 5, 6, 7:
			err = rdb.Get(ctx, key).Err()
		case 8:
			err = rdb.Incr(ctx, "counter:"+key).Err()
		case 9:
			err = rdb.Del(ctx, key).Err()
		}
		if errors.Is(err, redis.Nil) {
			err = nil
		}
		l.record(w, time.Now(), err)
	}
}

// waitCommands waits until the workers have sent the given number of further commands.
func (l *mixedLoad) waitCommands(t *testing.T, more int) {
	t.Helper()
	want := l.commands() + more
	eventually(t, 5*time.Minute, fmt.Sprintf("clients send %d more commands", more), func() error {
		if n := l.commands(); n < want {
			return fmt.Errorf("%d are missing", want-n)
		}
		return nil
	})
}

// end stops the workers and returns the errors that they got.
func (l *mixedLoad) end() []error {
	close(l.stop)
	l.running.Wait()
	return l.errs
}

// failoverLimit is the longest time for which clients may get errors after a node has died. It is many times what
// they need, as the machine may be busy, and less than the minute after which go-redis reads the slot map again by
// itself.
const failoverLimit = 50 * time.Second

// TestClusterKillUnderLoad kills a node under load and starts it again.
func TestClusterKillUnderLoad(t *testing.T) {
	t.Parallel()
	commands, mostErrors := 2500, 1000 // commands in each phase
	if soak() {
		commands, mostErrors = 25_000, 5000
	}
	// The others notice at once that a process has died, whatever the timeout is.
	c := startCluster(t, 5, clusterOptions{engine: "bitcask", longTimeout: true, flags: []string{"--fsync", "no"}})
	victim := c.nodes[1]
	rdb := c.client(nil)
	const keys = 1000
	for i := range keys {
		must(t, rdb.Set(t.Context(), fmt.Sprint("kept:", i), i, 0).Err())
	}

	l := startMixedLoad([]*redis.ClusterClient{rdb}, 8, 0)
	l.waitCommands(t, commands)
	killed := time.Now()
	victim.kill()
	t.Logf("the other nodes agree %v after the kill", c.waitAgreed(c.without(victim)...))
	l.waitCommands(t, commands)
	lasted := l.errorsSince(killed)
	victim.start()
	c.waitAgreed(c.nodes...)
	l.waitCommands(t, 2*commands)
	errs := l.end()
	t.Logf("clients got the last error %v after the kill; at worst a client was %v", lasted.Round(time.Millisecond), l)
	if lasted > failoverLimit || len(errs) > mostErrors {
		t.Errorf("%d errors, the last %v after the kill; want at most %d, and none after %v", len(errs), lasted,
			mostErrors, failoverLimit)
	}
	for i := range keys {
		key := fmt.Sprint("kept:", i)
		eventually(t, agreeTimeout, key+" can be read", func() error {
			got, err := rdb.Get(t.Context(), key).Int()
			if err == nil && got != i {
				lostWrite(t, "%s is %d, want %d", key, got, i)
			}
			return err
		})
	}
}

// TestClusterKillOfWhoServedSlots kills the node from which eight clients got their slot map. They know the other
// nodes only from that map, and must go on.
func TestClusterKillOfWhoServedSlots(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, clusterOptions{longTimeout: true})
	victim := c.nodes[0]
	var clients []*redis.ClusterClient
	for range 8 {
		clients = append(clients, c.client(func(o *redis.ClusterOptions) { o.Addrs = []string{victim.addr()} }))
	}
	l := startMixedLoad(clients, 8, time.Millisecond)
	l.waitCommands(t, 2000)
	killed := time.Now()
	victim.kill()
	t.Logf("the other nodes agree %v after the kill", c.waitAgreed(c.without(victim)...))
	l.waitCommands(t, 2000)
	eventually(t, failoverLimit, "for a second, all clients have success and none gets an error", func() error {
		aSecondAgo := time.Now().Add(-time.Second)
		if l.errorsSince(aSecondAgo) > 0 {
			return errors.New("a client has got an error")
		}
		return l.allSince(aSecondAgo)
	})
	l.end()
	t.Logf("clients got the last error %v after the kill; at worst a client was %v",
		l.errorsSince(killed).Round(time.Millisecond), l)
}

// TestClusterRollingRestart restarts every node in turn under load. No client sees an error.
func TestClusterRollingRestart(t *testing.T) {
	interval := 10 * time.Millisecond
	if soak() {
		interval = 2 * time.Millisecond
	}
	c := startCluster(t, 3, clusterOptions{longTimeout: true})
	l := startMixedLoad([]*redis.ClusterClient{c.client(nil)}, 8, interval)
	began := time.Now()
	l.waitCommands(t, 200)
	for _, n := range c.nodes {
		stopping := time.Now()
		n.stop()
		stopped := time.Since(stopping)
		n.start()
		// With the memory engine the node comes back empty. The next one may stop only when this one has all data
		// again.
		c.waitHealthy(c.nodes...)
		t.Logf("%s stopped within %v, and the cluster was healthy after %v", n.name,
			stopped.Round(time.Millisecond), time.Since(stopping).Round(time.Millisecond))
		l.waitCommands(t, 200)
	}
	errs := l.end()
	t.Logf("at worst a client was %v", l)
	if len(errs) > 0 {
		t.Errorf("clients got %d errors, want none: %v", len(errs), l)
	}
	must(t, l.allSince(began))
}
