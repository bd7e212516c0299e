package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// workload is something that can be measured.
type workload struct {
	name, about string
	rounds      int // default for -rounds
	stages      func(b *bench) []stage
}

// workloads returns the workloads in the order in which they run.
func workloads() []workload {
	return []workload{
		{"strings", "SET and GET of random keys, all present, by number of keys and pipeline depth", 3, keys},
		{"types", "commands on each data type, by number of members", 3, types},
		{"defaults", "the default tests of redis-benchmark on an empty server, by -r and pipeline depth", 3, asTyped},
		{"elements", "memory of an element of each data type, by size of the collections", 1, elements},
		{"cache", "a cache with a limit, by policy: Zipfian GETs, and a SET after each miss", 1, cache},
		{"sizes", "SET and GET by size of the values", 3, sizes},
		{"connections", "SET and GET by number of connections, and the memory of idle ones", 3, connections},
		{"latency", "GETs at a fixed rate while SETs arrive at another", 3, latency},
		{"durable", "bitcask beside an append-only file, by policy of fsync", 1, durable},
		{"cluster", "nodes with N=3 R=2 W=2 beside as many primaries with a replica each", 1, clusters},
		{"exact", "counters and collections on three nodes, beside three primaries with a replica each", 5, exact},
		{"oneslot", "commands on one slot of three nodes beside the binary of -before, by the setting forward", 3, oneSlot},
		{"across", "a MULTI on two hot keys in different slots, beside both in one slot", 3, across},
		{"apps", "what applications do, by group and size; an operation is all commands of a row", 5, apps},
		{"gap", "how long eight clients cannot write after a node of three is killed or paused", 1, gap},
	}
}

// beside returns a stage that compares rldb with its peers, all with n keys in memory.
func (b *bench) beside(name string, n int, measures ...measurement) stage {
	return stage{
		name: name, keys: keyspace{n: n, size: b.opt.size}, clients: b.opt.clients,
		subjects: slices.Concat(b.rldbs(), b.redises()), prepare: loadKeys, measures: measures,
	}
}

// loadKeys sets all keys, so that each GET finds its key.
func loadKeys(ctx context.Context, t *trial) error { return t.keys.load(ctx, t.c) }

func keys(b *bench) (all []stage) {
	for _, n := range b.opt.keys {
		st := b.beside(count(n, "key"), n, benchmarks(b.opt.depths, "SET", "GET")...)
		if n >= 1_000_000 { // with fewer keys the fixed memory of a server matters too much
			st.prepare = loadMeasured
		}
		all = append(all, st)
	}
	return all
}

// loadMeasured loads the keys and measures the memory of a key beyond its name and value.
func loadMeasured(ctx context.Context, t *trial) error {
	grown, err := t.c.growth(ctx, func() error { return loadKeys(ctx, t) })
	if err == nil {
		t.note("memory beyond key and value", "B/key", grown/float64(t.keys.n)-float64(keyLen+t.keys.size))
	}
	return err
}

// typeTests are commands on each data type. Reads follow the writes of what they read.
var typeTests = []string{
	"INCR", "MSET",
	"LPUSH", "RPUSH", "LRANGE mylist 0 99", "LPOP",
	"HSET", "HGET myhash element:__rand_int__",
	"SADD", "SISMEMBER myset element:__rand_int__",
	"ZADD", "ZRANGE myzset 0 9",
	"XADD mystream * field value", "XRANGE mystream - + COUNT 10",
}

// types measures commands on collections with some members, or on as many strings.
func types(b *bench) (all []stage) {
	for i, n := range b.opt.members {
		// Lists and streams do not depend on n: they grow while they are measured.
		grows := func(test string) bool { return i > 0 && strings.ContainsAny(test[:1], "LRX") }
		tests := slices.DeleteFunc(slices.Clone(b.opt.tests), grows)
		st := b.beside(count(n, "member"), n, benchmarks([]int{16}, tests...)...)
		st.prepare = fill
		all = append(all, st)
	}
	return all
}

// fill adds nearly all members that redis-benchmark draws from.
func fill(ctx context.Context, t *trial) error {
	for _, test := range []string{"HSET", "SADD", "ZADD"} {
		if _, err := t.redisBenchmark(ctx, shape{test: test, depth: 64}, 3*t.keys.n); err != nil {
			return err
		}
	}
	return nil
}

// sizes compares the servers by size of the values. The number of keys is chosen so that they take
// the same memory with each size.
func sizes(b *bench) (all []stage) {
	const room = 256 << 20
	for _, size := range b.opt.sizes {
		st := b.beside(count(size, "byte"), room/(size+128), benchmarks([]int{16}, "SET", "GET")...)
		st.keys.size = size
		all = append(all, st)
	}
	return all
}

// latency measures GETs with a fixed arrival rate while SETs arrive at another one. As everywhere
// here, the client shares the cores with the server.
func latency(b *bench) (all []stage) {
	for _, n := range b.opt.resident {
		all = append(all, b.beside(count(n, "key"), n, func(ctx context.Context, t *trial) error {
			return t.observe(ctx, "latency", func() (reading, error) { return t.underLoad(ctx) })
		}))
	}
	return all
}

// underLoad runs both schedules.
func (t *trial) underLoad(ctx context.Context) (reading, error) {
	o, start := t.b.opt, time.Now().Add(200*time.Millisecond)
	warmUp := o.latencyRun / 10
	sets := newSets(t.keys, start, o.setRate, warmUp+o.latencyRun)
	gets := newGets(t.keys, start, o.getRate, warmUp+o.latencyRun)
	g := newGroup(ctx)
	for name, a := range map[string]*arrivals{"SETs": sets, "GETs": gets} {
		g.run(func() error {
			if err := a.run(g.ctx, t.c.nodes[0].addr); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			return nil
		})
	}
	if err := g.wait(); err != nil {
		return reading{}, err
	}
	answered := float64(sets.answered.Load() + gets.answered.Load())
	r := reading{ops: answered, figures: []figure{
		{name: "SETs and GETs answered", unit: perSecond, value: answered / (warmUp + o.latencyRun).Seconds()},
	}}
	samples := gets.samples(warmUp)
	for _, share := range []float64{50, 99, 99.9, 99.99} {
		took := float64(percentile(samples, share)) / float64(time.Millisecond)
		r.figures = append(r.figures, figure{name: fmt.Sprintf("GET p%g", share), unit: "ms", value: took})
	}
	return r, nil
}
