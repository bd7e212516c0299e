package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// appPair is a configuration of rldb and the configuration of its peers that it is compared with.
type appPair struct {
	name     string
	subjects func(b *bench) []subject
}

// appendOnly gives a peer an append-only file. The file is never rewritten, so that its bytes are those of the commands.
var appendOnly = []string{"--appendonly", "yes", "--appendfsync", "everysec", "--auto-aof-rewrite-percentage", "0"}

var appPairs = []appPair{
	{"bitcask", func(b *bench) []subject { return append(b.rldbs("--engine", "bitcask"), b.redises(appendOnly...)...) }},
	{"lsm", func(b *bench) []subject { return append(b.rldbs("--engine", "lsm"), b.redises(appendOnly...)...) }},
	{"memory", func(b *bench) []subject { return append(b.rldbs(), b.redises()...) }},
	{"cluster", func(b *bench) []subject {
		// With this timeout, the nodes do not take the time between their runs for a failure.
		nodes := b.rldbClusters(3, "--engine", "bitcask", "--cluster-node-timeout", "20000")
		return append(nodes, b.redisPrimaries(2, appendOnly...)...)
	}},
}

func pairNamed(name string) (appPair, error) {
	i := slices.IndexFunc(appPairs, func(p appPair) bool { return p.name == name })
	if i < 0 {
		return appPair{}, fmt.Errorf("no pair is called %q", name)
	}
	return appPairs[i], nil
}

func groupNamed(name string) (appGroup, error) {
	i := slices.IndexFunc(appGroups, func(g appGroup) bool { return g.name == name })
	if i < 0 {
		return appGroup{}, fmt.Errorf("no group is called %q", name)
	}
	return appGroups[i], nil
}

func groupNames() (all []string) {
	for _, g := range appGroups {
		all = append(all, g.name)
	}
	return all
}

// apps measures what applications do. Each pair, group and size is a stage with new servers.
func apps(b *bench) (all []stage) {
	for _, p := range b.opt.pairs {
		for _, g := range b.opt.groups {
			sizes := g.sizes
			if len(b.opt.appsSizes) > 0 {
				sizes = b.opt.appsSizes
			}
			for _, n := range sizes {
				st := stage{
					name: p.name + ", " + g.name + ", " + count(n, g.unit), pair: p.name, group: g.name,
					subjects: p.subjects(b), frozen: true,
					prepare: func(ctx context.Context, t *trial) error { return g.prepare(ctx, t.c, n) },
				}
				for _, r := range g.rows {
					st.measures = append(st.measures, r.measurement(n))
				}
				all = append(all, st)
			}
		}
	}
	return all
}

// prepare loads the scripts, and the data of a group at the size n.
func (g appGroup) prepare(ctx context.Context, c *cluster, n int) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for _, addr := range c.used() {
		for name, source := range appScripts {
			if _, err := ask(ctx, addr, "SCRIPT", "LOAD", source); err != nil {
				return fmt.Errorf("script %s: %w", name, err)
			}
		}
	}
	a, err := newApp(ctx, c, n)
	if err != nil {
		return err
	}
	return a.fill(g.fills)
}

// measurement measures a row at the size n. A failure is filed with the row, and the other rows still run.
func (r appRow) measurement(n int) measurement {
	return func(ctx context.Context, t *trial) error {
		row := t.results.row(t.name+", "+r.name, perSecond)
		its := row.result(t.c.name)
		if slices.Contains(row.Failed, t.c.name) {
			return nil
		}
		err := withRow(ctx, t.c, r, n, func(l *appLoad) error {
			if _, err := l.run(t.b.opt.appsRun / 4); err != nil {
				return err
			}
			if err := t.c.awaitIdle(ctx); err != nil {
				return err
			}
			return t.observe(ctx, r.name, func() (reading, error) { return l.measure(ctx, t.c, t.b.opt.appsRun) })
		})
		if err != nil && ctx.Err() == nil {
			t.b.logf("%s, %s: failed: %v", row.Name, t.c.name, err)
			row.Notes = append(row.Notes, fmt.Sprintf("%s failed: %v", t.c.name, err))
			row.Failed, its.Points = append(row.Failed, t.c.name), nil
		}
		return ctx.Err()
	}
}

// measure runs the load for about d. It returns when the work that follows in the background is done.
func (l *appLoad) measure(ctx context.Context, c *cluster, d time.Duration) (reading, error) {
	before, err := c.written()
	if err != nil {
		return reading{}, err
	}
	began := time.Now()
	ops, err := l.run(d)
	if err != nil {
		return reading{}, err
	}
	rate := figure{name: l.row.name, unit: perSecond, value: float64(ops) / time.Since(began).Seconds()}
	if err := c.awaitIdle(ctx); err != nil {
		return reading{}, err
	}
	after, err := c.written()
	if after-before <= strayBytes {
		after = before
	}
	return reading{figures: []figure{rate}, ops: float64(ops), written: float64(after - before)}, err
}

// strayBytes is what a run that only reads may appear to write: a few pages of metadata. So few count as none.
const strayBytes = 16 << 10

// written returns the number of bytes that the nodes have written to files on a disk. The kernel counts them in pages,
// when they are written to its cache. Sockets and files in tmpfs do not count.
func (c *cluster) written() (sum int64, err error) {
	for _, pid := range c.pids() {
		path := fmt.Sprintf("/proc/%d/io", pid)
		n, err := strconv.ParseInt(field(readAll(path), "write_bytes"), 10, 64)
		if err != nil {
			return 0, fmt.Errorf("%s has no write_bytes", path)
		}
		sum += n
	}
	return sum, nil
}

// A subject counts as idle when its nodes use less than idleCores during idleWindow, or after idleMost.
const (
	idleCores  = 0.1
	idleWindow = 20 * time.Millisecond
	idleMost   = 3 * time.Second
)

// awaitIdle waits until the subject is idle.
func (c *cluster) awaitIdle(ctx context.Context) error {
	used := func() (sum time.Duration) {
		for _, pid := range c.pids() {
			sum += exactTime(pid)
		}
		return sum
	}
	for began := time.Now(); ; {
		before := used()
		err := pause(ctx, idleWindow)
		if err != nil || cores(used()-before, idleWindow) < idleCores || time.Since(began) > idleMost {
			return err
		}
	}
}
