package main

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"
)

// stage compares subjects that hold the same keys.
type stage struct {
	name     string // also the first part of its rows' names
	keys     keyspace
	clients  int       // connections of redis-benchmark
	subjects []subject // the first one is compared with the others
	// alone starts the subjects one at a time, and again for every round. Otherwise all run at the
	// same time, for all rounds, and are measured in turn.
	alone    bool
	apart    bool                                   // like alone, but each subject is started once, and has all its rounds then
	frozen   bool                                   // the subjects that are not being measured are stopped, so that they take no processor time
	once     bool                                   // a measurement changes the data, so a disturbed one is not repeated
	extra    int                                    // further rounds for each that is asked for, because they are short and vary much
	starts   int                                    // if it is set, the subjects are started so often, and have all rounds each time
	summary  bool                                   // notes compare the processor time of all rows
	pair     string                                 // if it is set, the rows count for the means of this pair
	group    string                                 // and for those of this group in the pair
	notes    func(rows []*row, rounds int) []string // further notes on its rows; may be nil
	prepare  measurement                            // after each start
	measures []measurement
}

// measurement measures a subject, and files the result.
type measurement func(ctx context.Context, t *trial) error

// trial is a running subject in a stage.
type trial struct {
	stage
	b        *bench
	c        *cluster
	round    int
	requests map[shape]int // of redis-benchmark
	results  *results
}

// reading is the result of one run.
type reading struct {
	figures []figure
	ops     float64 // number of operations, for the CPU time of an operation
	written float64 // bytes that all operations wrote to files

	usage     usage
	disturbed string // the reason, if a disturbed run was kept
}

// figure is a value of a reading. It becomes a row of the table.
type figure struct {
	name, unit string
	value      float64
	note       string
}

// fit returns how many of some rounds a stage can have with this much free memory, and why there are
// fewer. If all subjects together may need more than half of it, they run apart,
// because loading takes long.
func (st *stage) fit(free int64, rounds int) (int, string) {
	need := int64(st.keys.n) * int64(st.keys.size+150) // redis-server takes a little less
	switch all := need * int64(len(st.subjects)); {
	case need > free:
		return 0, fmt.Sprintf("%s: left out, because a server may need %d MB and %d MB are free", st.name, need>>20, free>>20)
	case !st.alone && all > free/2:
		st.apart = true
		return rounds, fmt.Sprintf("%s: one server at a time, because all may need %d MB and %d MB are free",
			st.name, all>>20, free>>20)
	}
	return rounds, ""
}

// run runs a stage and returns its rows.
func (st stage) run(ctx context.Context, b *bench, rounds int) ([]*row, error) {
	r := &results{}
	rounds += rounds * st.extra
	if st.apart {
		for _, s := range st.subjects {
			if err := st.alternate(ctx, b, r, []subject{s}, 1, rounds); err != nil {
				return r.rows, err
			}
		}
		return r.rows, nil
	}
	if !st.alone && rounds > 0 {
		subjects := slices.Clone(st.subjects)
		for start := range max(st.starts, 1) {
			if err := st.alternate(ctx, b, r, subjects, start*rounds+1, (start+1)*rounds); err != nil {
				return r.rows, err
			}
			slices.Reverse(subjects) // so that none is always the first
		}
		return r.rows, nil
	}
	for round := 1; round <= rounds; round++ {
		for _, s := range st.subjects {
			if err := st.alternate(ctx, b, r, []subject{s}, round, round); err != nil {
				return r.rows, err
			}
		}
	}
	return r.rows, nil
}

// alternate starts subjects and measures them alternately, A B A B, in some rounds.
func (st stage) alternate(ctx context.Context, b *bench, r *results, subjects []subject, first, last int) error {
	return b.with(ctx, subjects, func(running []*cluster) error {
		var all []*trial
		for _, c := range running {
			defer c.signal(syscall.SIGCONT)
		}
		for _, c := range running {
			t := &trial{stage: st, b: b, c: c, round: first, requests: map[shape]int{}, results: r}
			b.logf("%s: preparing %s", st.name, c.name)
			if err := st.prepare(ctx, t); err != nil {
				return fmt.Errorf("%s, %s: %w", st.name, c.name, err)
			}
			all = append(all, t)
		}
		for round := first; round <= last; round++ {
			b.logf("%s: round %d", st.name, round)
			for _, measure := range st.measures {
				for _, t := range all {
					t.round = round
					if err := t.measureOnce(ctx, measure, running); err != nil {
						return fmt.Errorf("%s, round %d, %s: %w", st.name, round, t.c.name, err)
					}
				}
			}
		}
		return nil
	})
}

// measureOnce measures the trial's subject, which is one of those that run.
func (t *trial) measureOnce(ctx context.Context, measure measurement, running []*cluster) error {
	if !t.frozen {
		return measure(ctx, t)
	}
	for _, c := range running {
		if c != t.c {
			c.signal(syscall.SIGSTOP)
		}
	}
	t.c.signal(syscall.SIGCONT)
	return measure(ctx, t)
}

// observe calls f until a run was not disturbed, and files its result.
func (t *trial) observe(ctx context.Context, what string, f func() (reading, error)) error {
	r, counts, err := t.undisturbed(ctx, what, f)
	if err == nil {
		t.file(r, counts)
	}
	return err
}

// undisturbed calls f until a run was not disturbed. It returns false if all were.
func (t *trial) undisturbed(ctx context.Context, what string, f func() (reading, error)) (reading, bool, error) {
	for attempt := 0; ; attempt++ {
		before, err := now(t.c.pids()...)
		if err != nil {
			return reading{}, false, err
		}
		r, err := f()
		if err != nil {
			return r, false, fmt.Errorf("%s: %w", what, err)
		}
		after, err := now(t.c.pids()...)
		if err != nil {
			return r, false, err
		}
		r.usage = after.since(before)
		why := r.usage.disturbed(t.b.opt.limits)
		if why == "" || t.b.opt.keep {
			r.disturbed = why
			return r, true, nil
		}
		t.b.report.Discarded = append(t.b.report.Discarded, discarded{What: what, Subject: t.c.name, Why: why})
		if attempt >= t.b.opt.repeats || t.once {
			t.b.logf("%s, %s: disturbed (%s); this round is left out", what, t.c.name, why)
			return r, false, nil
		}
		t.b.logf("%s, %s: disturbed (%s); once more", what, t.c.name, why)
		if err := pause(ctx, time.Duration(attempt+1)*time.Second); err != nil {
			return r, false, err
		}
	}
}

// note files a figure that others on the machine do not disturb.
func (t *trial) note(name, unit string, value float64) {
	t.file(reading{figures: []figure{{name: name, unit: unit, value: value}}}, true)
}

// noteRatio files one rate of this round as a percentage of another one, unless one of them was left out.
func (t *trial) noteRatio(name, rate, beside string) {
	of := func(rate string) float64 {
		return t.results.row(t.name+", "+rate, perSecond).figures(t.c.name, measured)[t.round]
	}
	if of(rate) > 0 && of(beside) > 0 {
		t.note(name, "%", 100*of(rate)/of(beside))
	}
}

// file adds a reading to the results. If it does not count, its rows appear in the table
// nevertheless.
func (t *trial) file(r reading, counts bool) {
	for _, f := range r.figures {
		row := t.results.row(t.name+", "+f.name, f.unit)
		its := row.result(t.c.name)
		if !counts {
			continue
		}
		p := point{Round: t.round, Value: f.value, Disturbed: r.disturbed}
		if f.unit == perSecond {
			p.ServerCPU, p.ClientCPU = each(r.usage.server, r.ops), each(r.usage.client, r.ops)
			p.Written = r.written / max(r.ops, 1)
		}
		its.Points = append(its.Points, p)
		if f.note != "" {
			row.Notes = append(row.Notes, t.c.name+": "+f.note)
		}
	}
}

// results are the rows of a stage.
type results struct{ rows []*row }

// row returns the row with a name, which may be new.
func (r *results) row(name, unit string) *row {
	for _, row := range r.rows {
		if row.Name == name {
			return row
		}
	}
	r.rows = append(r.rows, &row{Name: name, Unit: unit})
	return r.rows[len(r.rows)-1]
}
