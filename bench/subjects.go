package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// maxClients is enough for every workload. The defaults of the servers are just too low for 10,000
// connections and one more.
func (b *bench) maxClients() string {
	return strconv.Itoa(max(10_000, slices.Max(b.opt.connections)) + 1000)
}

// redisNames returns the peers with Redis's settings: redis-server, and valkey-server if it is in
// the PATH.
func redisNames() []string {
	if _, err := exec.LookPath("valkey-server"); err != nil {
		return []string{"redis-server"}
	}
	return []string{"redis-server", "valkey-server"}
}

// redises returns these peers, without persistence but for other arguments.
func (b *bench) redises(more ...string) (all []subject) {
	for _, name := range redisNames() {
		all = append(all, subject{name: name, path: name, primaries: 1, formed: answer,
			args: func(n node) ([]string, error) {
				args := []string{"--bind", "127.0.0.1", "--port", n.port(), "--maxclients", b.maxClients(), "--save", ""}
				return append(args, more...), nil
			}})
	}
	return all
}

// redisPrimaries returns these peers as a primary with some replicas.
func (b *bench) redisPrimaries(replicas int, more ...string) []subject {
	all := b.redises(append([]string{"--repl-diskless-sync-delay", "0"}, more...)...)
	for i := range all {
		alone := all[i].args
		all[i].replicas, all[i].inOrder, all[i].formed = replicas, true, replicasFollow
		all[i].args = func(n node) ([]string, error) {
			args, err := alone(n)
			if n.i > 0 {
				args = append(args, "--replicaof", "127.0.0.1", strconv.Itoa(n.ports[0]))
			}
			return args, err
		}
	}
	return all
}

// replicasFollow checks that all replicas are connected to their primary.
func replicasFollow(ctx context.Context, c *cluster) error {
	for _, addr := range c.addrs()[c.primaries:] {
		if err := reports(ctx, addr, "master_link_status:up", "INFO", "replication"); err != nil {
			return err
		}
	}
	return nil
}

// rldbs returns one rldb for each of -rldb-args, with more arguments before them, and that of -before.
func (b *bench) rldbs(more ...string) (all []subject) {
	for _, its := range b.opt.rldbArgs {
		more := slices.Concat(more, its)
		if !slices.Contains(more, "--engine") {
			more = append(more, "--engine", "memory")
		}
		all = append(all, subject{
			name: strings.Join(append([]string{"rldb"}, its...), " "), path: b.rldb, primaries: 1, formed: answer,
			args: func(n node) ([]string, error) {
				return append([]string{"--bind", "127.0.0.1", "--port", n.port(), "--maxclients", b.maxClients()}, more...), nil
			}})
	}
	if b.opt.before != "" {
		all = append(all, all[0])
		all[len(all)-1].name, all[len(all)-1].path = "rldb before", b.opt.before
	}
	return all
}

// rldbClusters returns one cluster of n nodes, with N=3 R=2 W=2, for each of -rldb-args.
func (b *bench) rldbClusters(n int, more ...string) []subject {
	all := b.rldbs(append([]string{"--cluster", "--n", "3", "--r", "2", "--w", "2", "--protected-mode", "no"}, more...)...)
	for i := range all {
		alone := all[i].args
		all[i].primaries, all[i].slots, all[i].formed = n, true, checkMaps
		all[i].args = func(n node) ([]string, error) {
			args, err := alone(n)
			return append(args, "--join", hostPorts(n.ports), "--dir", filepath.Join(n.dir, "data")), err
		}
	}
	return all
}

// hostPorts returns loopback addresses, separated by commas.
func hostPorts(ports []int) string {
	var all []string
	for _, p := range ports {
		all = append(all, net.JoinHostPort("127.0.0.1", strconv.Itoa(p)))
	}
	return strings.Join(all, ",")
}

// checkMaps checks that all nodes have the same slot map, and that exactly the primaries serve
// slots in it.
func checkMaps(ctx context.Context, c *cluster) error {
	var first *slotMap
	for _, addr := range c.addrs() {
		m, err := slotMapOf(ctx, addr)
		if err != nil {
			return err
		}
		if n := m.nodes(); n != c.primaries {
			return fmt.Errorf("%s knows %d nodes that serve slots, want %d", addr, n, c.primaries)
		}
		if first == nil {
			first = m
		} else if *m != *first {
			return fmt.Errorf("%s and %s have different slot maps", c.nodes[0].addr, addr)
		}
	}
	return nil
}

// redisClusters are clusters of n primaries with one replica each, without persistence.
func (b *bench) redisClusters(n int, more ...string) []subject {
	all := b.redises(slices.Concat([]string{
		"--cluster-enabled", "yes", "--cluster-config-file", "nodes.conf", "--repl-diskless-sync-delay", "0",
	}, more)...)
	for i := range all {
		s := &all[i]
		s.primaries = n
		s.replicas = n
		s.slots = true
		s.async = true
		s.form, s.formed = createRedisCluster, redisFormed
	}
	return all
}

// createRedisCluster creates a cluster with redis-cli. The first nodes become primaries.
func createRedisCluster(ctx context.Context, c *cluster) error {
	if err := c.await(ctx, answer); err != nil {
		return err
	}
	args := append([]string{"--cluster", "create"}, c.addrs()...)
	_, err := output(ctx, c.dir, "redis-cli", append(args, "--cluster-replicas", "1", "--cluster-yes")...)
	return err
}

// redisFormed checks that all nodes report a healthy cluster, and that every primary has its
// replica.
func redisFormed(ctx context.Context, c *cluster) error {
	for i, addr := range c.addrs() {
		if err := reports(ctx, addr, "cluster_state:ok", "CLUSTER", "INFO"); err != nil {
			return err
		}
		if i >= c.primaries {
			continue
		}
		if err := reports(ctx, addr, "state=online", "INFO", "replication"); err != nil {
			return err
		}
	}
	return checkMaps(ctx, c)
}

// reports checks that a node's reply to a command contains the given words.
func reports(ctx context.Context, addr, words string, command ...any) error {
	r, err := ask(ctx, addr, command...)
	if text, ok := r.(string); err == nil && (!ok || !strings.Contains(text, words)) {
		err = errors.New("it does not report " + words)
	}
	if err != nil {
		return fmt.Errorf("%s: %v: %w", addr, command, err)
	}
	return nil
}
