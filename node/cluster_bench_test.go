package node

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// BenchmarkCluster measures plain writes, reads and conditional commands (SETRANGE) of random keys in a cluster of three nodes (N=3 R=2 W=2). The nodes run in
// this process, but call each other through sockets. One operation is one command. The CPU time is that of the
// process, including its clients.
func BenchmarkCluster(b *testing.B) {
	for _, depth := range []int{1, 16} {
		nodes := startNodes(b, 3)
		if err := pipelined(nodes[0].Addr(), 0, pipelineKeys, 64); err != nil {
			b.Fatal(err)
		}
		for _, x := range []struct {
			name string
			load func(addr string, client, count, depth int) error
		}{{"SET", pipelined}, {"GET", pipelinedGets}, {"SETRANGE", pipelinedRanges}} {
			b.Run(fmt.Sprintf("%s/depth%d", x.name, depth), func(b *testing.B) { benchCluster(b, nodes, depth, x.load) })
		}
	}
}

func benchCluster(b *testing.B, nodes []*Node, depth int, load func(addr string, client, count, depth int) error) {
	b.ReportAllocs()
	before := cpuTime(b)
	b.ResetTimer()
	var clients sync.WaitGroup
	for i := range pipelineClients {
		clients.Go(func() {
			if err := load(nodes[i%len(nodes)].Addr(), i, b.N/pipelineClients+1, depth); err != nil {
				b.Error(err)
			}
		})
	}
	clients.Wait()
	b.StopTimer()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "ops/s")
	b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N)/1e3, "cpu-µs/op")
}

// startNodes starts a cluster, and waits until each node knows all others, and calls itself current.
func startNodes(b testing.TB, count int) []*Node { return startWith(b, count, "memory") }

// startWith is startNodes with an engine.
func startWith(b testing.TB, count int, engine string) []*Node {
	return startLogging(b, count, slog.New(slog.DiscardHandler), "--engine", engine)
}

// startLogging is startNodes with a log and further flags.
func startLogging(b testing.TB, count int, log *slog.Logger, flags ...string) []*Node {
	var nodes []*Node
	for range count {
		args := []string{"--port", "0", "--cluster", "--dir", b.TempDir(), "--n", "3", "--r", "2", "--w", "2",
			"--cluster-node-timeout", "10000"} // the machine may be busy
		args = append(args, flags...)
		if len(nodes) > 0 {
			args = append(args, "--join", nodes[0].Addr())
		}
		n, err := Start(Options{Args: args, Logger: log})
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() {
			if err := n.Close(); err != nil {
				b.Error(err)
			}
		})
		nodes = append(nodes, n)
	}
	late, tick := time.After(3*time.Minute), time.NewTicker(20*time.Millisecond)
	defer tick.Stop()
	for !ready(nodes) {
		select {
		case <-tick.C:
		case <-late:
			b.Fatal("the nodes have not become a cluster")
		}
	}
	return nodes
}

func ready(nodes []*Node) bool {
	for _, n := range nodes {
		c := redis.NewClient(&redis.Options{Addr: n.Addr(), Protocol: 2})
		info, _ := c.ClusterInfo(context.Background()).Result()
		c.Close()
		if !strings.Contains(info, fmt.Sprintf("cluster_size:%d\r", len(nodes))) || !strings.Contains(info,
			"rldb_catching_up:0\r") ||
			strings.Count(info, "_rtt_usec:") != len(nodes)-1 {
			return false
		}
	}
	return true
}

// cpuTime returns the CPU time of this process in ns.
func cpuTime(b *testing.B) int64 {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return u.Utime.Nano() + u.Stime.Nano()
}
