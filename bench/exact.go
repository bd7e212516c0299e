package main

import (
	"context"
	"fmt"
	"strings"
)

// exactCommands are measured in a cluster. KEY is a key of the keyspace with a suffix for the type, which keeps its slot.
var exactCommands = []string{"INCR {KEY}c", "HSET {KEY}h field value", "LPUSH {KEY}l value", "LPOP {KEY}l", "ZADD {KEY}z 1 member"}

// newCounter is a test of redis-benchmark in which each key is new.
const newCounter = "INCR new:{tag}:__rand_int__:__rand_int__"

// exact compares the commands that go through the log of a slot with those of Redis Cluster, on three nodes.
func exact(b *bench) []stage {
	st := b.beside("3 nodes", b.opt.clusterKeys)
	st.subjects, st.alone, st.prepare = append(b.rldbClusters(3), b.redisClusters(3)...), true, loadExact
	for _, depth := range []int{1, 16} {
		for _, name := range []string{"SET", "GET"} {
			st.measures = append(st.measures, load{sets: name == "SET", depth: depth}.measurement(fmt.Sprintf("%s, depth %d", name, depth)))
		}
		st.measures = append(st.measures,
			load{sets: true, wait: waitEach, depth: depth}.measurement(fmt.Sprintf("SET, WAIT 1 after each, depth %d", depth)))
		for _, command := range exactCommands {
			name, l := strings.Fields(command)[0], load{other: command, depth: depth}
			st.measures = append(st.measures, l.measurement(fmt.Sprintf("%s, depth %d", name, depth)))
			l.wait = waitEach
			st.measures = append(st.measures, l.measurement(fmt.Sprintf("%s, WAIT 1 after each, depth %d", name, depth)))
		}
		for _, test := range []string{"SET", "GET", "INCR", "HSET", "LPUSH", "LPOP", "ZADD", newCounter} {
			st.measures = append(st.measures, func(ctx context.Context, t *trial) error {
				return t.benchmark(ctx, shape{test: test, depth: depth, cluster: true})
			})
		}
	}
	queue := b.beside("one queue", 1)
	queue.subjects, queue.alone = b.rldbClusters(3), true
	queue.prepare = func(context.Context, *trial) error { return nil }
	for _, depth := range []int{1, 16} {
		l := load{other: "LPUSH {KEY}l value", depth: depth, at: atPrimary}
		queue.measures = append(queue.measures, l.measurement(fmt.Sprintf("clients at its primary, depth %d", depth)))
		l.at = atAll
		queue.measures = append(queue.measures, l.measurement(fmt.Sprintf("clients at all three nodes, depth %d", depth)))
	}
	return []stage{st, queue}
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
	return loadKeys(ctx, t)
}
