package main

import (
	"slices"
	"strings"
	"testing"
)

func TestNumber(t *testing.T) {
	for in, want := range map[float64]string{
		0: "0", 0.954: "0.95", 9.994: "9.99", 9.996: "10.0", 104.25: "104.2", 999.94: "999.9", 999.96: "1,000",
		1234.5: "1,234", 12345678: "12,345,678", -1234567: "-1,234,567", -0.5: "-0.50",
	} {
		if got := number(in); got != want {
			t.Errorf("%v is shown as %q, want %q", in, got, want)
		}
	}
}

func TestCount(t *testing.T) {
	for n, want := range map[int]string{1: "1 key", 999: "999 keys", 50_000_000: "50,000,000 keys"} {
		if got := count(n, "key"); got != want {
			t.Errorf("%d: %q, want %q", n, got, want)
		}
	}
}

// points returns the points of rounds 1, 2 and so on.
func points(values ...float64) (all []point) {
	for i, v := range values {
		all = append(all, point{Round: i + 1, Value: v, ServerCPU: 10 / v})
	}
	return all
}

func TestMarkdown(t *testing.T) {
	rate := func(name string, results ...*result) *row { return &row{Name: name, Unit: perSecond, Results: results} }
	memory := &row{Name: "memory", Unit: "MB", Results: []*result{{"rldb", points(2)}, {"redis-server", points(0)}}, Notes: []string{"rldb: why"}}
	for name, c := range map[string]struct {
		rows  []*row
		notes []string
		want  string
	}{
		"ratios are those of each round": {rows: []*row{
			rate("SET", &result{"rldb", points(20, 10, 40)}, &result{"redis-server", points(10, 10, 10)}, &result{"valkey-server", points(5, 40)}),
			rate("GET", &result{"rldb", points(1)}, &result{"redis-server", nil}),
		}, want: `
|     | unit | rldb | redis-server | valkey-server | rldb µs | redis-server µs | valkey-server µs |
|-----|-----:|-----:|-------------:|--------------:|--------:|----------------:|-----------------:|
| SET |   /s | 20.0 |  10.0 (2.00) |   22.5 (2.12) |    0.50 |     1.00 (0.50) |      1.12 (2.12) |
| GET |   /s | 1.00 |            - |             - |    10.0 |               - |                - |
`},
		"aims that are missed": {rows: []*row{
			rate("1,000,000 keys, SET, depth 16", &result{"rldb", points(14)}, &result{"redis-server", points(10)}),
			rate("1,000,000 keys, GET, depth 16", &result{"rldb", points(15)}, &result{"redis-server", points(10)}),
		}, want: `
|                               | unit | rldb |           redis-server | rldb µs |        redis-server µs |
|-------------------------------|-----:|-----:|-----------------------:|--------:|-----------------------:|
| 1,000,000 keys, SET, depth 16 |   /s | 14.0 | 10.0 (1.40, aim ≥ 1.5) |    0.71 | 1.00 (0.71, aim ≤ 0.6) |
| 1,000,000 keys, GET, depth 16 |   /s | 15.0 |            10.0 (1.50) |    0.67 | 1.00 (0.67, aim ≤ 0.6) |
`},
		"notes, and no column that is empty": {rows: []*row{memory}, notes: []string{"50 keys: left out"}, want: `
|        | unit | rldb | redis-server |
|--------|-----:|-----:|-------------:|
| memory |   MB | 2.00 |            0 |

- 50 keys: left out
- memory: rldb: why
`},
	} {
		if got := markdown(c.rows, c.notes); got != strings.TrimPrefix(c.want, "\n") {
			t.Errorf("%s:\n%s\nwant\n%s", name, got, c.want)
		}
	}
}

func TestAims(t *testing.T) {
	for _, c := range []struct {
		aim    aim
		figure float64
		missed bool
	}{
		{aim{}, 1, false},
		{aim{atLeast, 1.5}, 1.5, false},
		{aim{atLeast, 1.5}, 1.4, true},
		{aim{atMost, 0.75}, 0.75, false},
		{aim{atMost, 0.75}, 0.76, true},
	} {
		if got := c.aim.missed(c.figure); (got != "") != c.missed {
			t.Errorf("%+v, %g: %q", c.aim, c.figure, got)
		}
	}
}

func TestMedian(t *testing.T) {
	for name, c := range map[string]struct {
		in   []float64
		want float64
	}{
		"one": {[]float64{3}, 3}, "odd": {[]float64{9, 1, 5}, 5}, "even": {[]float64{4, 1, 2, 9}, 3}, "negative": {[]float64{-1, -3}, -2},
	} {
		before := slices.Clone(c.in)
		if got := median(c.in); got != c.want || !slices.Equal(c.in, before) {
			t.Errorf("%s: %g, want %g", name, got, c.want)
		}
	}
}

func TestPercentile(t *testing.T) {
	hundred := make([]int64, 100)
	for i := range hundred {
		hundred[i] = int64(i + 1)
	}
	for _, c := range []struct {
		in   []int64
		p    float64
		want int64
	}{
		{nil, 50, 0},
		{[]int64{7}, 0, 7},
		{[]int64{7}, 50, 7},
		{[]int64{7}, 100, 7},
		{[]int64{1, 2}, 50, 1},
		{[]int64{1, 2}, 50.1, 2},
		{hundred, 50, 50},
		{hundred, 99, 99},
		{hundred, 99.9, 100},
		{hundred, 100, 100},
	} {
		if got := percentile(c.in, c.p); got != c.want {
			t.Errorf("p%g of %d samples is %d, want %d", c.p, len(c.in), got, c.want)
		}
	}
}

func TestSummarize(t *testing.T) {
	var rows []*row
	for name, cpu := range map[string]float64{"GET": 1, "SET": 2, "ZADD": 6} {
		rows = append(rows, &row{Name: "few, " + name, Results: []*result{
			{Subject: "rldb", Points: []point{{Round: 1, ServerCPU: cpu}}},
			{Subject: "peer", Points: []point{{Round: 1, ServerCPU: 4}}},
			{Subject: "always disturbed"},
		}})
	}
	got := summarize("few", rows)
	if want := "few, processor time beside peer: 0.50 in the median of 3 tests, at most 1.50 (ZADD)"; len(got) != 1 || got[0] != want {
		t.Errorf("%q, want %q", got, want)
	}
}
