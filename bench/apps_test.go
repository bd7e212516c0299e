package main

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"os/exec"
	"strings"
	"testing"
	"time"
)

func TestStepArguments(t *testing.T) {
	op := &operation{key: []byte("k"), client: 3, i: 7, previous: outline{kept: [2][]byte{[]byte("a"), []byte("b")}}}
	var args [][]byte
	for send, want := range map[string]string{
		"GET {<key>}:<i>:<client>":         "GET {k}:7:3",
		"X <n> > <first><second> <rand:1>": "X 250 > ab 0",
		"MSET <times:n/100> <j> <e>":       "MSET 0 21 1 22 2 23",
	} {
		all, err := compileSteps([]step{{send, "OK"}}, 250)
		if err != nil {
			t.Fatal(err)
		}
		args = all[0].arguments(args, op)
		if got := bytes.Join(args, []byte(" ")); string(got) != want {
			t.Errorf("%s: %s, want %s", send, got, want)
		}
	}
	for _, s := range []step{
		{"<what>", "OK"}, {"<key", "OK"}, {"<rand:0>", "OK"}, {"<text:n/0>", "OK"}, {"<sha:none>", "OK"},
		{"<times:x>", "OK"}, {"GET", ""}, {"GET", "bytes"},
	} {
		if _, err := compileSteps([]step{s}, 1); err == nil {
			t.Errorf("%q compiles", s)
		}
	}
}

func TestStepChecksItsReply(t *testing.T) {
	long := "$5000\r\n" + strings.Repeat("x", 5000) + "\r\n"
	for _, c := range []struct{ want, reply, fails string }{
		{"OK", "+OK\r\n", ""},
		{"OK", "+QUEUED\r\n", "got QUEUED"},
		{"OK", "$-1\r\n", "got null"},
		{"OK", "-ERR no\r\n", "ERR no"},
		{"= n", ":2\r\n", ""},
		{"= n", ":3\r\n", "got 3"},
		{">= n", ":3\r\n", ""},
		{">= n", ":1\r\n", "got 1"},
		{">= 0", "$-1\r\n", "got null"},
		{"bytes 5000", long, ""},
		{"bytes 5001", long, "got 5,000 bytes"},
		{"bytes 1", long[:2000], "EOF"},
		{"values n", "*2\r\n*1\r\n" + long + ":-1\r\n", ""},
		{"values n", "*2\r\n$1\r\na\r\n$-1\r\n", "got 1 value"},
		{"values 1", "*-1\r\n", "got null"},
		{"values 1", "*2\r\n:1\r\n-ERR inside\r\n", "ERR inside"},
	} {
		all, err := compileSteps([]step{{"X", c.want}}, 2)
		if err != nil {
			t.Fatal(err)
		}
		var o outline
		conn := &client{r: bufio.NewReader(strings.NewReader(c.reply)), ctx: t.Context()}
		err = conn.skim(&o)
		if err == nil {
			err = all[0].check(&o)
		}
		if (err == nil) != (c.fails == "") || err != nil && !strings.Contains(err.Error(), c.fails) {
			t.Errorf("%s, %.30q: error %v, want %q", c.want, c.reply, err, c.fails)
		}
	}
}

func TestMeans(t *testing.T) {
	of := func(group, name string, cpu, written float64) *row {
		return &row{Name: "lsm, " + name, Pair: "lsm", Group: group, Results: []*result{
			{"rldb", []point{{Round: 1, ServerCPU: cpu, Written: written}}},
			{"redis-server", []point{{Round: 1, ServerCPU: 2, Written: 10}}},
		}}
	}
	failed := of("b", "failed", 100, 100)
	failed.Results[0].Points = nil
	rows := []*row{of("a", "x", 1, 30), of("a", "y", 16, 0), of("b", "z", 4, 120), failed, {Name: "of no pair"}}
	want := `
**lsm, bytes written beside redis-server:** geometric mean 6.00 of 2 rows, without 1 that failed or were disturbed.
Worst row: 12.00 (z).
Groups: a 3.00, b 12.00.

**lsm, processor time beside redis-server:** geometric mean 2.00 of 3 rows, without 1 that failed or were disturbed.
Worst row: 8.00 (y).
Groups: a 2.00, b 2.00.
`
	if got := meansText(means(rows)); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

// appsBench returns a run with small numbers that takes no notice of other processes.
func appsBench(t *testing.T) *bench {
	t.Helper()
	if _, err := exec.LookPath("redis-server"); err != nil || readAll("/proc/self/io") == "" {
		t.Skip("the test needs redis-server and /proc/PID/io")
	}
	opt, err := parseOptions([]string{"-small", "-apps-run", "1ms", "-keep-disturbed"}, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	return &bench{opt: opt, dir: t.TempDir(), log: io.Discard}
}

// TestAppRows checks that redis-server gives each row the replies that it wants, also after the other rows have run.
func TestAppRows(t *testing.T) {
	const n = 100
	b, ctx := appsBench(t), t.Context()
	once := func(l *appLoad) error {
		_, err := l.run(time.Millisecond)
		return err
	}
	err := b.with(ctx, b.redises()[:1], func(running []*cluster) error {
		c := running[0]
		for _, g := range appGroups {
			if _, err := ask(ctx, c.nodes[0].addr, "FLUSHALL"); err != nil {
				return err
			}
			if err := g.prepare(ctx, c, n); err != nil {
				t.Errorf("%s: %v", g.name, err)
			}
			for i := range 2 * len(g.rows) {
				r := g.rows[i%len(g.rows)]
				if err := withRow(ctx, c, r, n, once); err != nil {
					t.Errorf("%s, %s: %v", g.name, r.name, err)
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// TestAppsReportFailedRows checks that a miss, an error and a worker's failure each fail their row, and only that row.
func TestAppsReportFailedRows(t *testing.T) {
	b := appsBench(t)
	var out strings.Builder
	b.out, b.opt.rounds, b.opt.appsSizes = &out, 1, []int{2}
	b.opt.pairs = []appPair{{"twins", func(b *bench) []subject {
		first := b.redises()[0]
		second := first
		second.name = "twin"
		return []subject{first, second}
	}}}
	b.opt.groups = []appGroup{{name: "g", unit: "key", rows: []appRow{
		{name: "miss", key: "none", steps: []step{{"GET <key>", "bytes 1"}}},
		{name: "error", key: "k", steps: []step{{"INCRBY <key> x", ">= 0"}}},
		{
			name: "worker", key: "l", clients: 1, stepwise: true,
			steps: []step{{"LPUSH <key> x", ">= 1"}}, workers: []step{{"BRPOP <key> 0", "values 3"}},
		},
		{name: "good", key: "k", steps: []step{{"INCR <key>", ">= 1"}}},
	}}}
	err := b.measureOne(context.Background(), workload{name: "apps", stages: apps})
	if err == nil || strings.Count(err.Error(), "failed") != 3 {
		t.Errorf("error %v, want three failed rows", err)
	}
	for _, want := range []string{
		`miss: twin failed: "GET <key>" got null`, `error: twin failed: "INCRBY <key> x": ERR`,
		`worker: twin failed: "BRPOP <key> 0" got 2 values`, "of 1 row, without 3", "(g, 2 keys, good)",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in\n%s", want, &out)
		}
	}
}
