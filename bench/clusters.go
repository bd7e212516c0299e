package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// clusters compares clusters with redis-server's and Olric's, by number of nodes. It uses a load of
// this program that can also send WAIT, because rldb's SETs always wait for copies.
func clusters(b *bench) (all []stage) {
	for i, n := range b.opt.nodes {
		st := b.beside(fmt.Sprintf("%d nodes", n), b.opt.clusterKeys)
		st.subjects, st.alone, st.prepare = append(b.rldbClusters(n), b.redisClusters(n)...), true, idleThenLoad
		depths := []int{16}
		if i == 0 {
			depths = b.opt.depths
		}
		if n == 3 && b.olric != "" {
			st.subjects = append(st.subjects, olricCluster(b.olric))
		}
		for _, depth := range depths {
			st.measures = append(st.measures, clusterLoads(depth)...)
		}
		all = append(all, st)
	}
	return all
}

// clusterLoads returns the loads of a depth. At depth 1 each pipeline is a single SET, so WAIT after
// the pipeline is the same as WAIT after each SET.
func clusterLoads(depth int) (all []measurement) {
	for _, l := range []struct {
		name string
		load load
	}{
		{"SET", load{sets: true}},
		{"SET, WAIT 1 after each", load{sets: true, wait: waitEach}},
		{"SET, WAIT 1 after each pipeline", load{sets: true, wait: waitAtTheEnd}},
		{"GET", load{}},
	} {
		if depth == 1 && l.load.wait == waitAtTheEnd {
			continue
		}
		name := fmt.Sprintf("%s, depth %d", l.name, depth)
		l.load.depth = depth
		all = append(all, l.load.measurement(name))
	}
	return all
}

// idleThenLoad measures a cluster without clients, and then loads its keys.
func idleThenLoad(ctx context.Context, t *trial) error {
	if err := pause(ctx, 2*time.Second); err != nil { // until the traffic of forming the cluster has ended
		return err
	}
	nodes, wait := float64(len(t.c.nodes)), 3*t.b.opt.run
	idle, counts, err := t.undisturbed(ctx, "idle", func() (reading, error) {
		before, err := loopbackBytes()
		if err != nil {
			return reading{}, err
		}
		if err := pause(ctx, wait); err != nil {
			return reading{}, err
		}
		after, err := loopbackBytes()
		sent := float64(after-before) / nodes / wait.Seconds()
		return reading{figures: []figure{{name: "idle, sent by a node", unit: "B/s", value: sent}}}, err
	})
	if err != nil {
		return err
	}
	used := cores(idle.usage.server, idle.usage.wall) * 1000 / nodes
	idle.figures = append(idle.figures, figure{name: "idle, processor time of a node", unit: "ms/s", value: used})
	t.file(idle, counts)
	return loadKeys(ctx, t)
}

// loopbackBytes returns the number of bytes that were sent over the loopback interface, with
// headers.
func loopbackBytes() (int64, error) {
	text, err := os.ReadFile("/sys/class/net/lo/statistics/tx_bytes")
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
}
