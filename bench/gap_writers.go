package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// gapWriters is the number of clients that write at the same time.
const gapWriters = 8

// writeEvery is the shortest time between two writes of a writer.
const writeEvery = time.Millisecond

// clientSettings are settings of go-redis.
type clientSettings struct {
	name   string
	change func(*redis.ClusterOptions)
}

var (
	defaults = clientSettings{"defaults", func(*redis.ClusterOptions) {}}

	// By default go-redis waits long for a node that does not answer, dials five times before it
	// gives up, and fetches a new slot map once a minute. docs/clients.md recommends these settings.
	tuned = clientSettings{"our settings", func(o *redis.ClusterOptions) {
		o.ReadTimeout, o.DialTimeout = 500*time.Millisecond, 500*time.Millisecond
		o.DialerRetries = 1
		o.ClusterStateReloadInterval = time.Second
	}}
)

// writers share one go-redis ClusterClient. Each of them sets a new key, waits for the reply, and
// sets the next one.
type writers struct {
	rdb    *redis.ClusterClient
	hurt   *[slots]bool // slots that the failing node serves at first
	values keyspace
	looks  bool // they write with SETNX
	began  time.Time

	stop  context.CancelFunc
	wait  sync.WaitGroup
	acks  [][]ack                  // by writer; only the writer uses its own until all have ended
	last  [gapWriters]atomic.Int64 // time of each writer's last write to a key in hurt, since began
	fails atomic.Int64
	first atomic.Pointer[error] // the first error from go-redis
}

// startWriters starts the writers.
func startWriters(ctx context.Context, addrs []string, s clientSettings, hurt *[slots]bool, values keyspace, looks bool) *writers {
	o := &redis.ClusterOptions{Addrs: addrs}
	s.change(o)
	w := &writers{
		rdb: redis.NewClusterClient(o), hurt: hurt, values: values, looks: looks, began: time.Now(),
		acks: make([][]ack, gapWriters),
	}
	running, stop := context.WithCancel(ctx)
	w.stop = stop
	for i := range gapWriters {
		w.wait.Go(func() { w.write(ctx, running.Done(), i) })
	}
	return w
}

// end stops the writers after their current writes, and waits for them.
func (w *writers) end() {
	w.stop()
	w.wait.Wait()
	_ = w.rdb.Close() // there are no commands under way
}

func (w *writers) now() time.Duration { return time.Since(w.began) }

// gapKey returns the key of write n of a writer. value returns its value.
func gapKey(writer, n int) string { return fmt.Sprintf("gap:%d:%d", writer, n) }

func (w *writers) value(writer, n int) []byte { return w.values.appendValue(nil, writer<<40|n) }

// put writes a new key.
func (w *writers) put(ctx context.Context, key string, value []byte) error {
	if w.looks {
		return w.rdb.SetNX(ctx, key, value, 0).Err()
	}
	return w.rdb.Set(ctx, key, value, 0).Err()
}

func (w *writers) write(ctx context.Context, stopped <-chan struct{}, writer int) {
	tick := time.NewTicker(writeEvery)
	defer tick.Stop()
	for n := 0; ; n++ {
		select {
		case <-stopped:
			return
		case <-tick.C:
		}
		key := gapKey(writer, n)
		if err := w.put(ctx, key, w.value(writer, n)); err != nil {
			w.fails.Add(1)
			w.first.CompareAndSwap(nil, &err)
			continue
		}
		a := ack{at: w.now(), n: n, hurt: w.hurt[slotOf([]byte(key))]}
		w.acks[writer] = append(w.acks[writer], a)
		if a.hurt {
			w.last[writer].Store(int64(a.at))
		}
	}
}

func (w *writers) firstError() error {
	if first := w.first.Load(); first != nil {
		return *first
	}
	return nil
}

// All writes must succeed for calmFor until the cluster counts as healthy again. This is checked
// every calmEvery.
const (
	calmFor   = 2 * time.Second
	calmEvery = 20 * time.Millisecond
)

// waitCalm waits until all writers have been able to write the failed node's keys for a while. It
// reports whether they are.
func (w *writers) waitCalm(ctx context.Context, most time.Duration) (bool, error) {
	after := w.now()
	since := after // the writers are calm since then
	for w.now()-after < most {
		if err := pause(ctx, calmEvery); err != nil {
			return false, err
		}
		now := w.now()
		if !w.calm(after, now) {
			since = now
		}
		if now-since >= calmFor {
			return true, nil
		}
	}
	return false, nil
}

// calm reports whether every writer has had a write to the failed node's keys acknowledged within
// the last second, and after a given moment.
func (w *writers) calm(after, now time.Duration) bool {
	for i := range w.last {
		if at := time.Duration(w.last[i].Load()); at <= after || now-at > time.Second {
			return false
		}
	}
	return true
}

// All writes are read back in batches of backBatch. A batch is retried for at most backLimit.
const (
	backBatch = 500
	backLimit = 60 * time.Second
)

// lost reads all acknowledged writes with a new client and counts the missing ones. The writers
// must have ended.
func (w *writers) lost(ctx context.Context, addrs []string) (lost int, err error) {
	rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addrs})
	defer rdb.Close()
	for writer, acks := range w.acks {
		for batch := range slices.Chunk(acks, backBatch) {
			gone, err := w.lostOf(ctx, rdb, writer, batch)
			if err != nil {
				return lost, err
			}
			lost += gone
		}
	}
	return lost, nil
}

// lostOf reads a batch. It retries reads that fail.
func (w *writers) lostOf(ctx context.Context, rdb *redis.ClusterClient, writer int, acks []ack) (lost int, err error) {
	ctx, cancel := context.WithTimeout(ctx, backLimit)
	defer cancel()
	for len(acks) > 0 {
		replies := make([]*redis.StringCmd, len(acks))
		_, _ = rdb.Pipelined(ctx, func(p redis.Pipeliner) error { // each reply has its own error
			for i, a := range acks {
				replies[i] = p.Get(ctx, gapKey(writer, a.n))
			}
			return nil
		})
		var again []ack
		for i, r := range replies {
			got, failed := r.Bytes()
			switch {
			case errors.Is(failed, redis.Nil):
				lost++
			case failed != nil:
				again, err = append(again, acks[i]), failed
			case !bytes.Equal(got, w.value(writer, acks[i].n)):
				lost++
			}
		}
		acks = again
		if len(acks) > 0 && pause(ctx, 100*time.Millisecond) != nil {
			return lost, fmt.Errorf("cannot read back %d writes: %w", len(acks), err)
		}
	}
	return lost, nil
}
