package main

import (
	"bytes"
	"context"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestOptions(t *testing.T) {
	for name, c := range map[string]struct {
		args []string
		see  func(options) any
		want any
	}{
		"defaults":       {nil, func(o options) any { return []any{o.rounds, o.run, o.resident, len(o.tests)} }, []any{0, time.Second, []int{100_000, 10_000_000}, len(typeTests)}},
		"one plain rldb": {nil, func(o options) any { return o.rldbArgs }, [][]string{nil}},
		"two rldbs":      {[]string{"-rldb-args", "--io-threads 1", "-rldb-args", ""}, func(o options) any { return o.rldbArgs }, [][]string{{"--io-threads", "1"}, {}}},
		"lists":          {[]string{"-depths", "4", "-keys", "5,6", "-tests", "incr,LRANGE l 0 9"}, func(o options) any { return []any{o.depths, o.keys, o.tests} }, []any{[]int{4}, []int{5, 6}, []string{"INCR", "LRANGE l 0 9"}}},
		"small":          {[]string{"-small", "sizes"}, func(o options) any { return []any{o.workloads, o.sizes, o.rounds} }, []any{[]string{"sizes"}, []int{16, 16_384}, 2}},
		"quick":          {[]string{"-quick"}, func(o options) any { return []any{o.workloads, o.keys, len(o.tests)} }, []any{[]string{"strings", "types"}, []int{1, 1_000_000, 10_000_000}, 5}},
		"quick, one":     {[]string{"-quick", "-d", "16", "types"}, func(o options) any { return []any{o.workloads, o.settings["d"], o.members} }, []any{[]string{"types"}, "16", []int{100_000}}},
		"quick, small":   {[]string{"-quick", "-small", "-run", "5s"}, func(o options) any { return []any{o.keys, o.depths, o.run} }, []any{[]int{1, 10_000}, []int{1, 16}, 5 * time.Second}},
	} {
		o, err := parseOptions(c.args, io.Discard)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := c.see(o); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
	for _, args := range [][]string{{"nonsense"}, {"-d", "0"}, {"-depths", ""}, {"-depths", "1,x"}, {"-keys", "1,-1"}, {"-tests", "SET,"}, {"-run", "0s"}, {"-what"}, {"-pairs", "disk"}, {"-groups", "jobs,"}} {
		var said bytes.Buffer
		if _, err := parseOptions(args, &said); err == nil || said.Len() == 0 {
			t.Errorf("%q: error %v, said %q", args, err, said.String())
		}
	}
}

func TestRunSaysWhatItNeeds(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	var out, said bytes.Buffer
	if code := run(context.Background(), nil, &out, &said); code != 1 {
		t.Errorf("exit code %d", code)
	}
	for _, want := range []string{"redis-server", "redis-benchmark", "apt-get install"} {
		if !strings.Contains(said.String(), want) {
			t.Errorf("%q is not in %q", want, said.String())
		}
	}
}
