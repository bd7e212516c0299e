package main

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"syscall"
	"time"
)

// arrivals are requests that are sent on a schedule, on some connections in turn. The time at which
// a request is due does not depend on the earlier ones, and its latency counts from that time. So a
// stall delays every request that was due during it.
type arrivals struct {
	start       time.Time
	rate        float64 // requests per second
	n           int     // number of requests
	connections int
	batch       int // commands in a request
	// drop says that requests are left out which were not sent by the end of the schedule, because
	// the server was too slow to take them.
	drop bool
	// append appends a command for a random key.
	append func(dst []byte, i int) []byte
	keys   keyspace
	check  func(r reply) bool

	answered atomic.Int64 // commands
	// took holds the latencies by connection, in nanoseconds. Connection c has the requests c,
	// c+connections, c+2*connections and so on.
	took [][]int64
}

// newSets returns SETs of random existing keys, in pipelines of 50.
func newSets(k keyspace, start time.Time, perSecond int, d time.Duration) *arrivals {
	a := newArrivals(k, start, 50, perSecond, d)
	a.connections, a.drop, a.append = 4, true, k.commands(subject{}).appendSet
	a.check = func(r reply) bool { return r.kind == '+' }
	return a
}

// newGets returns GETs of random existing keys.
func newGets(k keyspace, start time.Time, perSecond int, d time.Duration) *arrivals {
	a := newArrivals(k, start, 1, perSecond, d)
	a.connections, a.append = 8, k.commands(subject{}).appendGet
	a.check = func(r reply) bool { return r.kind == '$' && len(r.text) == k.size }
	return a
}

func newArrivals(k keyspace, start time.Time, batch, perSecond int, d time.Duration) *arrivals {
	a := &arrivals{keys: k, start: start, batch: batch, rate: float64(perSecond) / float64(batch)}
	a.n = a.before(d)
	return a
}

// before returns the number of requests that are due in the first part of the schedule.
func (a *arrivals) before(d time.Duration) int { return int(math.Ceil(a.rate * d.Seconds())) }

// due returns the time at which request i is due. due(n) is the end of the schedule.
func (a *arrivals) due(i int) time.Time {
	return a.start.Add(time.Duration(float64(i) / a.rate * float64(time.Second)))
}

// run sends the requests and reads all replies. It ends at the first failure.
func (a *arrivals) run(ctx context.Context, addr string) error {
	ctx, cancel := context.WithDeadline(ctx, a.due(a.n).Add(answerLimit))
	defer cancel()
	g := newGroup(ctx)
	clients, sent := make([]*client, a.connections), make([]chan int, a.connections)
	for c := range clients {
		var err error
		clients[c], err = dial(g.ctx, addr)
		if err != nil {
			return err
		}
		defer clients[c].close()
	}
	a.took = make([][]int64, a.connections)
	for c := range clients {
		sent[c] = make(chan int, a.n/a.connections+1)
		g.run(func() error { return a.read(c, clients[c], sent[c]) })
	}
	g.run(func() error { return a.send(g.ctx, clients, sent) })
	return g.wait()
}

// send sends each request when it is due, or at once if it is overdue, and passes its number to the
// reader.
func (a *arrivals) send(ctx context.Context, clients []*client, sent []chan int) error {
	defer func() {
		for _, c := range sent {
			close(c)
		}
	}()
	random := rand.New(rand.NewPCG(uint64(a.batch), 2))
	end := a.due(a.n)
	var batch []byte
	for i := range a.n {
		waitUntil(a.due(i))
		if err := context.Cause(ctx); err != nil {
			return err
		}
		if a.drop && time.Now().After(end) {
			return nil
		}
		batch = batch[:0]
		for range a.batch {
			batch = a.append(batch, random.IntN(a.keys.n))
		}
		sent[i%a.connections] <- i // never blocks: the channel has room for all
		if err := clients[i%a.connections].write(batch); err != nil {
			return err
		}
	}
	return nil
}

// read reads the replies of one connection.
func (a *arrivals) read(c int, from *client, sent <-chan int) error {
	for i := range sent {
		for range a.batch {
			r, err := from.read()
			if err != nil {
				return fmt.Errorf("request %d of %d: %w", i+1, a.n, err)
			}
			if !a.check(r) {
				return fmt.Errorf("unexpected reply: %c%.100q", r.kind, r.text)
			}
		}
		a.took[c] = append(a.took[c], int64(time.Since(a.due(i))))
		a.answered.Add(int64(a.batch))
	}
	return nil
}

// samples returns the latencies of the requests that were due after the warm-up, in ascending
// order.
func (a *arrivals) samples(warmUp time.Duration) []int64 {
	var out []int64
	first := a.before(warmUp)
	for c, list := range a.took {
		for i, v := range list {
			if i*a.connections+c >= first {
				out = append(out, v)
			}
		}
	}
	slices.Sort(out)
	return out
}

// waitUntil returns at time t. It uses select, which is about 50 µs late. The runtime's timers are
// up to a millisecond late on an idle system, and that would count as latency.
func waitUntil(t time.Time) {
	for left := time.Until(t); left > 0; left = time.Until(t) {
		wait := syscall.NsecToTimeval(int64(left))
		syscall.Select(0, nil, nil, nil, &wait)
	}
}
