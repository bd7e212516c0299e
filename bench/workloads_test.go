package main

import (
	"context"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// stagesOf returns the stages of a workload, by name.
func stagesOf(t *testing.T, w workload, args ...string) map[string]stage {
	t.Helper()
	opt, err := parseOptions(args, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	b, all := &bench{opt: opt, olric: "olric-server", log: io.Discard}, map[string]stage{}
	for _, st := range w.stages(b) {
		all[st.name] = st
	}
	return all
}

// TestStages checks that each workload has the stages that its flags describe, each with a name of
// its own, and that each aim belongs to a subject of one of them.
func TestStages(t *testing.T) {
	want := map[string]int{
		"strings": 5, "types": 2, "defaults": 6, "elements": 18, "cache": 7,
		"sizes": 3, "connections": 5, "latency": 2, "durable": 2, "cluster": 3, "exact": 2, "gap": 5, "apps": 33,
		"oneslot": 3, "across": 1,
	}
	aimed := map[string]bool{}
	for _, w := range workloads() {
		stages := stagesOf(t, w, "-before", "earlier")
		if len(stages) != want[w.name] {
			t.Errorf("%s has %d stages, want %d", w.name, len(stages), want[w.name])
		}
		for name, st := range stages {
			if len(st.subjects) < 2 && name != "one queue" && name != "two hot keys" || st.subjects[0].name != "rldb" || st.prepare == nil {
				t.Errorf("%s, %s: %+v", w.name, name, st)
			}
			for _, s := range st.subjects {
				for row := range aims[s.name] {
					if strings.HasPrefix(row, name+", ") {
						aimed[s.name+": "+row] = true
					}
				}
			}
		}
	}
	for subject, rows := range aims {
		for row := range rows {
			if !aimed[subject+": "+row] {
				t.Errorf("there is an aim for %s, %s, but no such row", subject, row)
			}
		}
	}
}

// TestTypes checks that lists and streams are measured only once, and that all that a test reads
// was written before.
func TestTypes(t *testing.T) {
	i := slices.IndexFunc(workloads(), func(w workload) bool { return w.name == "types" })
	stages := stagesOf(t, workloads()[i])
	if one, many := len(stages["1 member"].measures), len(stages["1,000,000 members"].measures); one != len(typeTests) || many != 8 {
		t.Errorf("%d tests with one member, %d with many", one, many)
	}
}

// TestClusterLoads checks which loads each subject gets.
func TestClusterLoads(t *testing.T) {
	answers := map[string]string{"SET": "+OK\r\n", "GET": "$3\r\nabc\r\n", "WAIT": ":1\r\n"}
	for _, c := range []struct {
		depth int
		async bool
		want  []string
	}{
		{1, false, []string{"SET", "SET, WAIT 1 after each", "GET"}},
		{16, true, []string{"SET", "SET, WAIT 1 after each", "SET, WAIT 1 after each pipeline", "GET"}},
	} {
		b, r := &bench{opt: options{limits: limits{1e6, 1e6}, run: 20 * ms}}, &results{}
		tr := testTrial(b, r, "redis", 1)
		nodes := fakeCluster(t, answers)
		tr.keys, tr.clients = keyspace{n: 100, size: 3}, 2
		self := tr.c.nodes[0].cmd
		tr.c = clusterOf(nodes...)
		tr.c.async, tr.c.nodes[0].cmd = c.async, self
		tr.c.nodes[1].cmd = &exec.Cmd{Process: &os.Process{Pid: 1}} // any other process
		for _, measure := range clusterLoads(c.depth) {
			err := measure(context.Background(), tr)
			for err != nil && b.opt.run < time.Minute { // the machine was too busy
				b.opt.run *= 4
				err = measure(context.Background(), tr)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		var got []string
		for _, row := range r.rows {
			got = append(got, strings.TrimSuffix(strings.TrimPrefix(row.Name, "100 keys, "), ", depth "+strconv.Itoa(c.depth)))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: %q", c, got)
		}
		if waits := nodes[0].commands()["WAIT"]; (waits > 0) != c.async {
			t.Errorf("%+v: %d WAITs", c, waits)
		}
	}
}
