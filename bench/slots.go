package main

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
)

// The groups of rows of the oneslot workload. Pipelines in many slots may have to keep their order, so they stand apart.
const (
	singleCommands = "single commands"
	inOneSlot      = "pipelines in one slot"
	inManySlots    = "pipelines in many slots"
)

// oneSlot compares commands on one slot with those of the binary of -before. Without that binary it has no stages.
func oneSlot(b *bench) (all []stage) {
	if b.opt.before == "" {
		return nil
	}
	for _, mode := range b.opt.forward {
		st := b.beside("forward "+mode, min(b.opt.clusterKeys, 10_000))
		subjects := func(mode string) []subject {
			// With this timeout, the nodes do not take the time between their runs for a failure.
			return b.rldbClusters(3, "--cluster-node-timeout", "15000", "--forward", mode)
		}
		earlier := subjects(strings.Replace(mode, "all", "yes", 1)) // earlier versions may lack the value all
		st.subjects = []subject{subjects(mode)[0], earlier[len(earlier)-1]}
		st.frozen, st.starts = true, b.opt.starts
		st.prepare, st.measures = loadCounters, oneSlotLoads()
		st.notes = func(rows []*row, rounds int) []string { return intervals(st.name, rows, rounds) }
		all = append(all, st)
	}
	return all
}

// oneSlotCommands are the exact commands of the oneslot workload.
var oneSlotCommands = exactCommands[:2]

func oneSlotLoads() (all []measurement) {
	for _, group := range []struct {
		name string
		load load
	}{
		{singleCommands, load{depth: 1}},
		{inOneSlot, load{depth: 16, at: atPrimary}},
		{inManySlots, load{depth: 16}},
	} {
		l := group.load
		all = append(all, l.measurement(group.name+", GET"))
		l.sets = true
		all = append(all, l.measurement(group.name+", SET"))
		for _, l.other = range oneSlotCommands {
			all = append(all, l.measurement(group.name+", "+strings.Fields(l.other)[0]))
		}
	}
	// The tag is the first key, whose primary the clients use.
	tag := "{key:000000000000}"
	return append(all, load{depth: 1, at: atPrimary, counters: []string{tag + "a", tag + "b"}}.measurement(singleCommands+", MULTI"))
}

// loadCounters creates all keys, because the first command on a key costs more than later ones.
func loadCounters(ctx context.Context, t *trial) error {
	for _, with := range oneSlotCommands {
		if err := (keyspace{n: t.keys.n, with: with}).load(ctx, t.c); err != nil {
			return err
		}
	}
	return loadKeys(ctx, t)
}

// intervals describes, for each group of rows, the first subject's figures divided by those of the second.
func intervals(stage string, rows []*row, rounds int) (notes []string) {
	for _, groups := range [][]string{{singleCommands, inOneSlot}, {singleCommands}, {inOneSlot}, {inManySlots}} {
		some := slices.DeleteFunc(slices.Clone(rows), func(r *row) bool {
			return !slices.ContainsFunc(groups, func(g string) bool { return strings.Contains(r.Name, g) })
		})
		notes = append(notes, fmt.Sprintf("%s, %s: rate %s; processor time %s", stage, strings.Join(groups, " and "),
			interval(logRatios(some, rounds, measured)), interval(logRatios(some, rounds, serverCPU))))
	}
	return append(notes, stage+": these are geometric means of new / before, with 95 % confidence intervals")
}

// logRatios returns, for each start, the mean logarithm of the first subject's figures divided by those of the second.
func logRatios(rows []*row, rounds int, figure func(point) float64) (means []float64) {
	byStart := map[int][]float64{}
	for _, r := range rows {
		if len(r.Results) < 2 {
			continue
		}
		before := r.figures(r.Results[1].Subject, figure)
		for round, v := range r.figures(r.Results[0].Subject, figure) {
			if start := (round - 1) / rounds; v > 0 && before[round] > 0 {
				byStart[start] = append(byStart[start], math.Log(v/before[round]))
			}
		}
	}
	for _, logarithms := range byStart {
		means = append(means, average(logarithms))
	}
	return means
}

func average(values []float64) (sum float64) {
	for _, v := range values {
		sum += v
	}
	return sum / float64(len(values))
}

// studentT has the factors of a 95 % confidence interval, from 2 values on. More than 12 values get the last one, which
// is a little too large for them.
var studentT = []float64{12.71, 4.30, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26, 2.23, 2.20}

// interval formats the geometric mean of some ratios, given by their logarithms, and its confidence interval.
func interval(logarithms []float64) string {
	n := len(logarithms)
	if n == 0 {
		return "unknown"
	}
	mean := average(logarithms)
	if n == 1 {
		return fmt.Sprintf("%.3f (one start)", math.Exp(mean))
	}
	squares := 0.0
	for _, v := range logarithms {
		squares += (v - mean) * (v - mean)
	}
	margin := studentT[min(n-2, len(studentT)-1)] * math.Sqrt(squares/float64(n-1)/float64(n))
	return fmt.Sprintf("%.3f (%.3f to %.3f)", math.Exp(mean), math.Exp(mean-margin), math.Exp(mean+margin))
}

// across compares transactions that go to the sequencer with those that stay in one slot. The clients use all three nodes.
// The rates depend on which nodes lead the slots, so the cluster is started several times.
func across(b *bench) []stage {
	st := b.beside("two hot keys", 1)
	st.subjects = b.rldbClusters(3, "--forward", "all")[:len(b.opt.rldbArgs)]
	st.starts, st.prepare = b.opt.starts, func(context.Context, *trial) error { return nil }
	st.measures = []measurement{hotKeys(b.opt.clients), hotKeys(1), func(_ context.Context, t *trial) error {
		many := "two slots, " + count(b.opt.clients, "client")
		t.noteRatio(many+" beside 1", many, "two slots, 1 client")
		return nil
	}}
	return []stage{st}
}

// hotKeys measures a transaction that increments two counters, in one slot and in two.
func hotKeys(clients int) measurement {
	suffix := ", " + count(clients, "client")
	return func(ctx context.Context, t *trial) error {
		for _, pair := range []struct{ name, a, b string }{{"one slot", "{hot}a", "{hot}b"}, {"two slots", "hot:a", "hot:b"}} {
			l := load{counters: []string{pair.a, pair.b}, depth: 1, at: atAll, connections: clients}
			if err := l.measurement(pair.name+suffix)(ctx, t); err != nil {
				return err
			}
			reply, err := ask(ctx, t.c.nodes[0].addr, "MGET", pair.a, pair.b)
			if values, _ := reply.([]any); len(values) != 2 || values[0] != values[1] {
				return fmt.Errorf("%s and %s are %v (error %v), want equal values", pair.a, pair.b, reply, err)
			}
		}
		t.noteRatio("two slots beside one"+suffix, "two slots"+suffix, "one slot"+suffix)
		return nil
	}
}
