package main

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
)

// line returns the command line of the second of three nodes.
func line(t *testing.T, s subject) string {
	t.Helper()
	args, err := s.args(node{1, []int{3001, 3002, 3003}, "/data"})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(args, " ")
}

func TestSubjects(t *testing.T) {
	b := &bench{opt: options{rldbArgs: [][]string{nil, {"--engine", "lsm"}}}}
	b.opt.connections = []int{1}
	redis := b.redisClusters(5, "--cluster-node-timeout", "2000")[0]
	if redis.primaries != 5 || redis.replicas != 5 || !redis.async {
		t.Errorf("%+v", redis)
	}
	for _, c := range []struct {
		subject subject
		name    string
		want    []string
	}{
		{b.rldbs()[0], "rldb", []string{"--port 3002", "--engine memory"}},
		{b.rldbs()[1], "rldb --engine lsm", []string{"--port 3002", "--engine lsm"}},
		{b.rldbs("--engine", "bitcask", "--fsync", "always")[0], "rldb", []string{"--port 3002", "--engine bitcask", "--fsync always"}},
		{b.rldbClusters(3)[0], "rldb", []string{"--port 3002", "--n 3 --r 2 --w 2",
			"--join 127.0.0.1:3001,127.0.0.1:3002,127.0.0.1:3003", "--engine memory", "--dir /data/data"}},
		{b.rldbClusters(3)[1], "rldb --engine lsm", []string{"--engine lsm"}},
		{b.redises()[0], "redis-server", []string{"--port 3002", "--save "}},
		{b.redises("--appendonly", "yes")[0], "redis-server", []string{"--port 3002", "--appendonly yes"}},
		{redis, "redis-server", []string{"--cluster-enabled yes", "--cluster-node-timeout 2000"}},
	} {
		got := line(t, c.subject)
		if c.subject.name != c.name {
			t.Errorf("%q, want %q", c.subject.name, c.name)
		}
		for _, want := range c.want {
			if strings.Count(got, want) != 1 || strings.Count(got, "--engine") > 1 {
				t.Errorf("%s is started with %s, want %s", c.name, got, want)
			}
		}
	}
}

func TestCheckMaps(t *testing.T) {
	ctx, nodes, others := context.Background(), fakeCluster(t, nil), fakeCluster(t, nil)
	wantError(t, checkMaps(ctx, clusterOf(nodes...)), "")
	wantError(t, checkMaps(ctx, clusterOf(nodes[0], others[0])), "different slot maps")
	c := clusterOf(nodes...)
	c.primaries = 3
	wantError(t, checkMaps(ctx, c), "2 nodes that serve slots, want 3")
}

func TestOlricConfig(t *testing.T) {
	ports := []int{3001, 3002, 3003}
	if text := olricConfig(0, ports); strings.Contains(text, "peers") || !strings.Contains(text, "bindPort: 3001\n") {
		t.Errorf("the first node:\n%s", text)
	}
	text := olricConfig(2, ports)
	for _, want := range []string{"bindPort: 3003\n", "bindPort: 13003\n", "127.0.0.1:13001", "127.0.0.1:13002", "replicaCount: 3\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("the last node lacks %q:\n%s", want, text)
		}
	}
	if strings.Contains(text, `"127.0.0.1:13003"`) {
		t.Error("a node is its own peer")
	}
	dir := t.TempDir()
	args, err := olricCluster("olric-server").args(node{0, ports, dir})
	if err != nil || !slices.Equal(args, []string{"-c", dir + "/olric.yaml"}) {
		t.Errorf("%q, %v", args, err)
	}
	if _, err := os.Stat(args[1]); err != nil {
		t.Error(err)
	}
}
