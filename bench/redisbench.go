package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// shape is a way to run redis-benchmark.
type shape struct {
	test    string // the name of one of its tests, or a whole command
	depth   int    // of pipelines
	cluster bool   // with --cluster
}

func (s shape) String() string {
	if s.cluster {
		return fmt.Sprintf("redis-benchmark, %s, depth %d", s.test, s.depth)
	}
	return fmt.Sprintf("%s, depth %d", strings.ReplaceAll(s.test, "__rand_int__", "N"), s.depth)
}

// benchmarks returns a measurement with redis-benchmark for each depth and test.
func benchmarks(depths []int, tests ...string) (all []measurement) {
	for _, depth := range depths {
		for _, test := range tests {
			all = append(all, func(ctx context.Context, t *trial) error { return t.benchmark(ctx, shape{test: test, depth: depth}) })
		}
	}
	return all
}

// benchmark measures redis-benchmark with one test.
func (t *trial) benchmark(ctx context.Context, s shape) error {
	if t.requests[s] == 0 {
		if err := t.calibrate(ctx, s); err != nil {
			return err
		}
	}
	return t.requestsOf(ctx, s, t.requests[s])
}

// requestsOf measures n requests of redis-benchmark.
func (t *trial) requestsOf(ctx context.Context, s shape, n int) error {
	return t.observe(ctx, s.String(), func() (reading, error) {
		rate, err := t.redisBenchmark(ctx, s, n)
		return reading{figures: []figure{{name: s.String(), unit: perSecond, value: rate}}, ops: float64(n)}, err
	})
}

// calibrate finds out how many requests the subject answers in about the time of -run. This also
// warms it up.
func (t *trial) calibrate(ctx context.Context, s shape) error {
	for n := 20_000; ; n *= 8 {
		rate, err := t.redisBenchmark(ctx, s, n)
		if err != nil {
			return err
		}
		all := rate * t.b.opt.run.Seconds()
		if float64(n) > all/10 {
			t.requests[s] = max(int(all), t.clients)
			return nil
		}
	}
}

// redisBenchmark runs redis-benchmark once and returns the requests per second.
func (t *trial) redisBenchmark(ctx context.Context, s shape, n int) (float64, error) {
	out, err := output(ctx, t.c.dir, "redis-benchmark", t.benchmarkArgs(s, n)...)
	if err != nil {
		return 0, err
	}
	return parseRate(out, strings.Fields(s.test)[0])
}

// clusterBenchmark measures redis-benchmark --cluster. That takes its time in steps of 250 ms, so the rate is read from
// the nodes' counters while it runs.
func (t *trial) clusterBenchmark(ctx context.Context, s shape) error {
	return t.observe(ctx, s.String(), func() (reading, error) {
		counter := t.c.commandCounter()
		defer counter.close()
		first, err := counter.read(ctx)
		if err != nil {
			return reading{}, err
		}
		running, stop := context.WithCancel(ctx)
		g := newGroup(ctx)
		g.run(func() error {
			if _, err := t.redisBenchmark(running, s, math.MaxInt32); running.Err() == nil {
				return cmp.Or(err, errors.New("redis-benchmark has ended early"))
			}
			return nil
		})
		rate, last, err := counter.rate(g.ctx, first+1000, t.b.opt.run/4, t.b.opt.run)
		stop()
		r := reading{figures: []figure{{name: s.String(), unit: perSecond, value: rate}}, ops: float64(last - first)}
		return r, cmp.Or(g.wait(), err)
	})
}

// benchmarkArgs returns the arguments of redis-benchmark for n requests.
func (t *trial) benchmarkArgs(s shape, n int) []string {
	host, port, _ := strings.Cut(t.c.nodes[0].addr, ":")
	args := []string{"-h", host, "-p", port, "--csv"}
	for _, a := range []struct {
		flag  string
		value int
	}{{"-n", n}, {"-c", t.clients}, {"-P", s.depth}, {"-d", t.keys.size}, {"-r", t.keys.n}} {
		args = append(args, a.flag, strconv.Itoa(a.value))
	}
	if t.b.opt.threads > 1 { // with this flag it measures less exactly
		args = append(args, "--threads", strconv.Itoa(t.b.opt.threads))
	}
	if s.cluster {
		args = append(args, "--cluster")
	}
	words := strings.Fields(s.test)
	if len(words) == 1 {
		words = []string{"-t", strings.ToLower(s.test)}
	}
	return append(args, words...)
}

// parseRate returns the requests per second of a test from the output of redis-benchmark --csv. It
// skips warnings and progress lines.
func parseRate(text, test string) (float64, error) {
	column := 1
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
		if !strings.HasPrefix(line, `"`) || !strings.HasSuffix(line, `"`) {
			continue
		}
		fields := strings.Split(strings.Trim(line, `"`), `","`)
		if i := slices.Index(fields, "rps"); i > 0 {
			column = i
			continue
		}
		// Only the first word of names like "MSET (10 keys)" counts.
		if name, _, _ := strings.Cut(fields[0], " "); name != test || column >= len(fields) {
			continue
		}
		rate, err := strconv.ParseFloat(fields[column], 64)
		if err != nil || rate <= 0 {
			return 0, fmt.Errorf("redis-benchmark reported the invalid rate %q", fields[column])
		}
		return rate, nil
	}
	return 0, fmt.Errorf("redis-benchmark reported no rate for %s: %.500q", test, text)
}
