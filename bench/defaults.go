package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// defaultTests are the tests that redis-benchmark runs if none is named. Pops follow the commands that add
// their elements. LRANGE comes while the list is long; redis-benchmark would fill it once more.
var defaultTests = []string{
	"PING_INLINE", "PING_MBULK", "SET", "GET", "INCR", "LPUSH", "RPUSH",
	"LRANGE mylist 0 99", "LRANGE mylist 0 299", "LRANGE mylist 0 499", "LRANGE mylist 0 599",
	"LPOP", "RPOP", "SADD", "HSET", "SPOP", "ZADD", "ZPOPMIN", "MSET",
}

// asTyped measures redis-benchmark as people type it: its default tests, with its values of 3 bytes, on a
// server that is empty at first. All subjects get the same numbers of requests, so that they have the same data.
func asTyped(b *bench) (all []stage) {
	for _, n := range b.opt.members {
		for _, depth := range b.opt.depths {
			st := b.beside(fmt.Sprintf("-r %d -P %d", n, depth), n, func(ctx context.Context, t *trial) error {
				_, err := ask(ctx, t.c.nodes[0].addr, "FLUSHALL")
				return err
			})
			st.keys.size, st.once, st.summary = 3, true, true
			st.prepare = func(context.Context, *trial) error { return nil }
			for _, test := range defaultTests {
				st.measures = append(st.measures, func(ctx context.Context, t *trial) error {
					return t.requestsOf(ctx, shape{test: test, depth: depth}, defaultRequests(test, depth, b.opt.run.Seconds(), t.clients))
				})
			}
			all = append(all, st)
		}
	}
	return all
}

// defaultRequests returns a number of requests that take somewhat less than a time, in whole pipelines.
func defaultRequests(test string, depth int, seconds float64, clients int) int {
	rate := min(25_000*depth, 800_000)
	switch {
	case strings.HasPrefix(test, "LRANGE"):
		rate = 10_000
	case test == "MSET":
		rate = min(rate, 100_000)
	}
	return max(int(float64(rate)*seconds)/depth, clients) * depth
}

// summarize returns notes that compare the processor time of the first subject with that of each other one:
// in the median row and in the worst one.
func summarize(stage string, rows []*row) (notes []string) {
	if len(rows) == 0 {
		return nil
	}
	first := rows[0].Results[0].Subject
	for _, peer := range rows[0].Results[1:] {
		var ratios []float64
		var worst *row
		for _, r := range rows {
			if ratio, ok := r.ratio(first, peer.Subject, serverCPU); ok {
				ratios = append(ratios, ratio)
				if ratio == slices.Max(ratios) {
					worst = r
				}
			}
		}
		if worst != nil {
			notes = append(notes, fmt.Sprintf("%s, processor time beside %s: %.2f in the median of %d tests, at most %.2f (%s)",
				stage, peer.Subject, median(ratios), len(ratios), slices.Max(ratios), strings.TrimPrefix(worst.Name, stage+", ")))
		}
	}
	return notes
}
