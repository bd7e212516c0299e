package main

import (
	"context"
	"fmt"
	"strings"
)

// exactCommands are measured in a cluster. KEY is a key of the keyspace with a suffix for the type, which keeps its slot.
var exactCommands = []string{"INCR {KEY}c", "HSET {KEY}h field value", "LPUSH {KEY}l value", "LPOP {KEY}l", "ZADD {KEY}z 1 member"}

const exactStage = "3 owners"

// newCounter is a test of redis-benchmark in which each key is new.
const newCounter = "INCR new:{tag}:__rand_int__:__rand_int__"

// exact compares the commands that go through the log of a slot with those of Redis Cluster, on three nodes. The
// clusters alternate in each row, because the speed of a shared machine changes from minute to minute.
func exact(b *bench) []stage {
	st := b.beside(exactStage, b.opt.clusterKeys)
	// With Redis Cluster's timeout, the nodes do not take the time between their runs for a failure.
	st.subjects = append(b.rldbClusters(3, "--cluster-node-timeout", "15000"), b.redisClusters(3)...)
	st.frozen, st.prepare = true, loadExact
	for _, depth := range []int{1, 16} {
		st.measures = append(st.measures, load{depth: depth}.measurement(fmt.Sprintf("GET, depth %d", depth)))
		st.measures = append(st.measures, writeLoads("SET", load{sets: true, depth: depth})...)
		for _, command := range exactCommands {
			st.measures = append(st.measures, writeLoads(strings.Fields(command)[0], load{other: command, depth: depth})...)
		}
		for _, test := range []string{"SET", "GET", "INCR", "HSET", "LPUSH", "LPOP", "ZADD", newCounter} {
			st.measures = append(st.measures, func(ctx context.Context, t *trial) error {
				return t.clusterBenchmark(ctx, shape{test: test, depth: depth, cluster: true})
			})
		}
	}
	queue := b.beside("one queue", 1)
	queue.subjects, queue.prepare = b.rldbClusters(3), func(context.Context, *trial) error { return nil }
	queue.measures, queue.extra = []measurement{oneQueue(1), oneQueue(16)}, 3
	return []stage{st, queue}
}

// writeLoads measures a load of writes as it is, and with Redis Cluster waiting for a replica, as rldb always does.
func writeLoads(name string, l load) []measurement {
	all := []measurement{l.measurement(fmt.Sprintf("%s, depth %d", name, l.depth))}
	l.wait = waitEach
	all = append(all, l.measurement(fmt.Sprintf("%s, WAIT 1 after each, depth %d", name, l.depth)))
	l.wait = waitAtTheEnd
	if l.depth > 1 {
		all = append(all, l.measurement(fmt.Sprintf("%s, WAIT 1 after each pipeline, depth %d", name, l.depth)))
	}
	return all
}

// oneQueue compares clients at all nodes with clients at the primary of one queue.
func oneQueue(depth int) measurement {
	return func(ctx context.Context, t *trial) error {
		var names []string
		for i, where := range []string{"its primary", "all three nodes"} {
			name := fmt.Sprintf("clients at %s, depth %d", where, depth)
			l := load{other: "LPUSH {KEY}l value", depth: depth, at: atPrimary + placement(i)}
			if err := l.measurement(name)(ctx, t); err != nil {
				return err
			}
			names = append(names, name)
		}
		t.noteRatio(fmt.Sprintf("all three nodes beside its primary, depth %d", depth), names[1], names[0])
		return nil
	}
}

// loadExact creates all keys, because the first command on a key costs more than later ones.
func loadExact(ctx context.Context, t *trial) error {
	for _, with := range exactCommands {
		if strings.HasPrefix(with, "LPUSH") { // so that few lists run empty, and are removed
			with += strings.Repeat(" value", 15)
		}
		if err := (keyspace{n: t.keys.n, with: with}).load(ctx, t.c); err != nil {
			return err
		}
	}
	// redis-benchmark has keys of its own for each node, and draws them at random. This reaches 99 % of its counters.
	if _, err := t.redisBenchmark(ctx, shape{test: "INCR", depth: 64, cluster: true}, 5*3*t.keys.n); err != nil {
		return err
	}
	// Its queues must not run empty.
	if _, err := t.redisBenchmark(ctx, shape{test: "LPUSH", depth: 64, cluster: true}, 20*t.keys.n); err != nil {
		return err
	}
	return loadKeys(ctx, t)
}
