package main

import (
	"context"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// testTrial returns a trial of this process, as a subject and round.
func testTrial(b *bench, r *results, as string, round int) *trial {
	b.log = io.Discard
	self := &server{cmd: &exec.Cmd{Process: &os.Process{Pid: os.Getpid()}}}
	c := &cluster{subject: subject{name: as}, nodes: []*server{self}}
	return &trial{stage: stage{name: "100 keys"}, b: b, c: c, round: round, results: r}
}

func TestObserve(t *testing.T) {
	never, always := limits{others: 1e6, steal: 1e6}, limits{others: -1e6, steal: -1e6}
	for name, c := range map[string]struct {
		opt              options
		points           int
		marked           bool
		discarded, calls int
	}{
		"quiet":                {options{limits: never, repeats: 5}, 1, false, 0, 1},
		"disturbed, no repeat": {options{limits: always}, 0, false, 1, 1},
		"disturbed and kept":   {options{limits: always, keep: true, repeats: 5}, 1, true, 0, 1},
	} {
		b, r, calls := &bench{opt: c.opt}, &results{}, 0
		err := testTrial(b, r, "redis", 1).observe(context.Background(), "it", func() (reading, error) {
			calls++
			return reading{figures: []figure{{name: "rate", value: 1}}}, nil
		})
		// There is a row even if all runs were disturbed.
		if err != nil || len(r.rows) != 1 || len(b.report.Discarded) != c.discarded || calls != c.calls {
			t.Errorf("%s: %d rows, %v, %d discarded, %d calls", name, len(r.rows), err, len(b.report.Discarded), calls)
			continue
		}
		row := r.rows[0]
		if points := row.Results[0].Points; row.Name != "100 keys, rate" || len(points) != c.points ||
			len(points) > 0 && (points[0].Disturbed != "") != c.marked {
			t.Errorf("%s: %+v, %+v", name, row, points)
		}
	}
}

// TestFile checks where readings are filed, and that only rates have the CPU time of a command.
func TestFile(t *testing.T) {
	r := &results{}
	used := usage{server: 2 * time.Second, client: time.Second}
	for round := 1; round <= 2; round++ {
		for _, as := range []string{"rldb", "redis"} {
			testTrial(&bench{}, r, as, round).file(reading{usage: used, ops: 1e6, figures: []figure{
				{name: "rate", unit: perSecond, value: 5}, {name: "p99", unit: "ms", value: 7, note: "why"},
			}}, true)
		}
	}
	if len(r.rows) != 2 || len(r.rows[0].Results) != 2 || len(r.rows[1].Notes) != 4 || r.rows[1].Notes[0] != "rldb: why" {
		t.Fatalf("%+v", r.rows)
	}
	if got, want := r.rows[0].Results[1].Points[1], (point{Round: 2, Value: 5, ServerCPU: 2, ClientCPU: 1}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got, want := r.rows[1].Results[0].Points[0], (point{Round: 1, Value: 7}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestFit(t *testing.T) {
	for name, c := range map[string]struct {
		free   int64
		rounds int
		alone  bool
		why    string
	}{
		"all at once":   {6 * 230_000, 5, false, ""},
		"one at a time": {6*230_000 - 1, 5, true, "one server at a time"},
		"one is enough": {230_000, 5, true, "one server at a time"},
		"too much":      {230_000 - 1, 0, false, "left out"},
	} {
		st := stage{keys: keyspace{n: 1000, size: 80}, subjects: make([]subject, 3)}
		rounds, why := st.fit(c.free, 5)
		if rounds != c.rounds || st.apart != c.alone || !strings.Contains(why, c.why) || (why == "") != (c.why == "") {
			t.Errorf("%s: %d rounds, alone %v, %q", name, rounds, st.apart, why)
		}
	}
}

// TestOrder checks that subjects run together and in turn, or alone and one after the other.
func TestOrder(t *testing.T) {
	for alone, want := range map[bool]string{
		false: "+A +B 1A 1B 1a 1b 2A 2B 2a 2b",
		true:  "+A 1A 1a +B 1B 1b +A 2A 2a +B 2B 2b",
	} {
		var got []string
		say := func(what func(*trial) string) measurement {
			return func(_ context.Context, t *trial) error {
				got = append(got, what(t))
				return nil
			}
		}
		round := func(t *trial) string { return string(rune('0' + t.round)) }
		ready := func(context.Context, *cluster) error { return nil }
		args := func(node) ([]string, error) { return []string{"3600"}, nil }
		st := stage{
			alone: alone, prepare: say(func(t *trial) string { return "+" + t.c.name }),
			measures: []measurement{
				say(func(t *trial) string { return round(t) + t.c.name }),
				say(func(t *trial) string { return round(t) + strings.ToLower(t.c.name) }),
			},
		}
		for _, name := range []string{"A", "B"} {
			st.subjects = append(st.subjects, subject{name: name, path: "/bin/sleep", primaries: 1, args: args, formed: ready})
		}
		if _, err := st.run(context.Background(), &bench{dir: t.TempDir(), log: io.Discard}, 2); err != nil {
			t.Error(err)
		}
		if got := strings.Join(got, " "); got != want {
			t.Errorf("alone %v: %s, want %s", alone, got, want)
		}
	}
}
