package metrics

import (
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// report adds some figures, for both outputs.
func report(r *Report) {
	r.Section("One")
	r.Both("rldb_bits", true, "rldb_bits", "A bool.")
	r.Both("rldb_calls", int64(7), "rldb_calls_total", "A counter of several lines\nwith a \\.", "cmd", "get")
	r.Field("rldb_text", "two\r\nlines")
	r.Section("Two")
	r.Metric("rldb_rest_seconds", "A duration.", 250*time.Millisecond)
	r.Both("rldb_odd", 3, "rldb_calls_total", "A counter.", "cmd", `odd"\`+"\n", "more", "x")
	upTo := func(d time.Duration) int64 { return map[time.Duration]int64{1023: 4, 4095: 9}[d] }
	r.Histogram("rldb_took_seconds", "Durations.", 10, 20*time.Microsecond, []time.Duration{1023, 4095}, upTo, "cmd",
		"get")
}

func get(t *testing.T, method, path string) (*http.Response, string) {
	t.Helper()
	w := httptest.NewRecorder()
	Handler(report).ServeHTTP(w, httptest.NewRequest(method, path, nil))
	body, err := io.ReadAll(w.Result().Body)
	if err != nil {
		t.Fatal(err)
	}
	return w.Result(), string(body)
}

func TestHTTP(t *testing.T) {
	for _, tc := range []struct {
		method, path string
		status       int
		body         string
	}{
		{"GET", "/healthz", 200, "ok"},
		{"GET", "/", 404, "404 page not found\n"},
		{"POST", "/metrics", 405, "Method Not Allowed\n"},
		{"POST", "/healthz", 405, "Method Not Allowed\n"},
	} {
		r, body := get(t, tc.method, tc.path)
		if r.StatusCode != tc.status || body != tc.body {
			t.Errorf("%s %s: %d %q", tc.method, tc.path, r.StatusCode, body)
		}
	}
	r, _ := get(t, "GET", "/metrics")
	if r.StatusCode != 200 || r.Header.Get("Content-Type") != "text/plain; version=0.0.4; charset=utf-8" {
		t.Errorf("/metrics: %d %v", r.StatusCode, r.Header)
	}
}

func TestReport(t *testing.T) {
	var info Report
	report(&info)
	const wantInfo = "# One\r\nrldb_bits:1\r\nrldb_calls:7\r\nrldb_text:two  lines\r\n\r\n# Two\r\nrldb_odd:3\r\n"
	if got := info.Info(); got != wantInfo {
		t.Errorf("INFO is %q, want %q", got, wantInfo)
	}
	_, page := get(t, "GET", "/metrics")
	const want = `# HELP rldb_bits A bool.
# TYPE rldb_bits gauge
rldb_bits 1
# HELP rldb_calls_total A counter of several lines\nwith a \\.
# TYPE rldb_calls_total counter
rldb_calls_total{cmd="get"} 7
rldb_calls_total{cmd="odd\"\\\n",more="x"} 3
# HELP rldb_rest_seconds A duration.
# TYPE rldb_rest_seconds gauge
rldb_rest_seconds 0.25
# HELP rldb_took_seconds Durations.
# TYPE rldb_took_seconds histogram
rldb_took_seconds_bucket{cmd="get",le="1.023e-06"} 4
rldb_took_seconds_bucket{cmd="get",le="4.095e-06"} 9
rldb_took_seconds_bucket{cmd="get",le="+Inf"} 10
rldb_took_seconds_sum{cmd="get"} 2e-05
rldb_took_seconds_count{cmd="get"} 10
`
	if page != want {
		t.Errorf("the page is\n%s\nwant\n%s", page, want)
	}
}

// TestFormat checks the page against the rules of the text format, and the names against the
// conventions of Prometheus.
func TestFormat(t *testing.T) {
	_, body := get(t, "GET", "/metrics")
	families, err := parse(body)
	if err != nil {
		t.Fatal(err)
	}
	for name, f := range families {
		if !strings.HasPrefix(name, "rldb_") || f.help == "" {
			t.Errorf("family %s, help %q", name, f.help)
		}
		if strings.HasSuffix(name, "_total") != (f.kind == "counter") {
			t.Errorf("family %s is a %s", name, f.kind)
		}
		if len(f.samples) == 0 {
			t.Errorf("family %s has no samples", name)
		}
		for _, s := range f.samples {
			if err := f.fits(name, s); err != nil {
				t.Error(err)
			}
		}
		if f.kind == "histogram" {
			if err := f.cumulative(); err != nil {
				t.Errorf("family %s: %v", name, err)
			}
		}
	}
}

// TestParserIsStrict makes sure that the test above can fail.
func TestParserIsStrict(t *testing.T) {
	for _, bad := range []string{
		"a 1\n",
		"# HELP a b\n# TYPE a gauge\na 1",
		"# HELP a b\na 1\n",
		"# TYPE a gauge\na 1\n",
		"# HELP a b\n# TYPE a thing\na 1\n",
		"# HELP a b\n# TYPE a gauge\nb 1\n",
		"# HELP a b\n# TYPE a gauge\na one\n",
		"# HELP a b\n# TYPE a gauge\na 1\na 2\n",
		"# HELP a b\n# TYPE a gauge\na 1\n# HELP a b\n# TYPE a gauge\na{x=\"y\"} 1\n",
		"# HELP a b\n# TYPE a gauge\na{x=y} 1\n",
		"# HELP a b\n# TYPE a gauge\na{x=\"y} 1\n",
		"# HELP a b\n# TYPE a gauge\na{x=\"\\q\"} 1\n",
		"# HELP a b\n# TYPE a gauge\na{x=\"y\",x=\"z\"} 1\n",
		"# HELP a b\n# TYPE a gauge\na{} 1\n",
		"# HELP a b\n# TYPE a gauge\n\na 1\n",
		"# HELP a b\n# TYPE a gauge\na  1\n",
		"# HELP 1a b\n# TYPE 1a gauge\n1a 1\n",
	} {
		if _, err := parse(bad); err == nil {
			t.Errorf("accepted %q", bad)
		}
	}
}

type family struct {
	help, kind string
	samples    []sample
}

type sample struct {
	name   string
	labels string // as they stand
	value  float64
	le     string
	rest   string // the labels but le
}

var (
	nameRule   = regexp.MustCompile(`^[a-zA-Z_:][a-zA-Z0-9_:]*$`)
	sampleRule = regexp.MustCompile(`^([a-zA-Z_:][a-zA-Z0-9_:]*)(\{[^}].*\})? (\S+)$`)
	labelRule  = regexp.MustCompile(`^([a-zA-Z_][a-zA-Z0-9_]*)="((?:[^"\\\n]|\\[\\n"])*)"(,|$)`)
)

// parse reads a page, strictly.
func parse(text string) (map[string]*family, error) {
	families := map[string]*family{}
	seen := map[string]bool{}
	if !strings.HasSuffix(text, "\n") {
		return nil, fmt.Errorf("the last line has no end")
	}
	var current string
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	for i := 0; i < len(lines); i++ {
		line := lines[i]
		if rest, ok := strings.CutPrefix(line, "# HELP "); ok {
			name, help, _ := strings.Cut(rest, " ")
			i++
			if i == len(lines) {
				return nil, fmt.Errorf("%q has no TYPE", line)
			}
			kind, ok := strings.CutPrefix(lines[i], "# TYPE "+name+" ")
			if !ok || !slices.Contains([]string{"counter", "gauge", "histogram"}, kind) {
				return nil, fmt.Errorf("%q after %q", lines[i], line)
			}
			if families[name] != nil || !nameRule.MatchString(name) {
				return nil, fmt.Errorf("family %q is doubled, or no name", name)
			}
			families[name], current = &family{help: help, kind: kind}, name
			continue
		}
		s, err := parseSample(line)
		if err != nil {
			return nil, err
		}
		if current == "" || s.name != current && !strings.HasPrefix(s.name, current+"_") {
			return nil, fmt.Errorf("%q stands in family %q", line, current)
		}
		if seen[s.name+s.labels] {
			return nil, fmt.Errorf("%q stands twice", s.name+s.labels)
		}
		seen[s.name+s.labels] = true
		families[current].samples = append(families[current].samples, s)
	}
	return families, nil
}

func parseSample(line string) (sample, error) {
	m := sampleRule.FindStringSubmatch(line)
	if m == nil {
		return sample{}, fmt.Errorf("%q is no sample", line)
	}
	value, err := strconv.ParseFloat(m[3], 64)
	if err != nil {
		return sample{}, fmt.Errorf("%q: %v", line, err)
	}
	s := sample{name: m[1], labels: m[2], value: value}
	names := map[string]bool{}
	for rest := strings.TrimSuffix(strings.TrimPrefix(m[2], "{"), "}"); rest != ""; {
		l := labelRule.FindStringSubmatch(rest)
		if l == nil || names[l[1]] {
			return sample{}, fmt.Errorf("%q: labels %q", line, rest)
		}
		names[l[1]] = true
		if l[1] == "le" {
			s.le = l[2]
		} else {
			s.rest += l[0]
		}
		rest = rest[len(l[0]):]
	}
	return s, nil
}

// fits checks a sample's name and value against its family.
func (f *family) fits(name string, s sample) error {
	suffix := strings.TrimPrefix(s.name, name)
	allowed := []string{""}
	if f.kind == "histogram" {
		allowed = []string{"_bucket", "_sum", "_count"}
	}
	switch {
	case !slices.Contains(allowed, suffix):
		return fmt.Errorf("%s in the %s %s", s.name, f.kind, name)
	case (suffix == "_bucket") != (s.le != ""):
		return fmt.Errorf("%s%s: le", s.name, s.labels)
	case math.IsNaN(s.value) || f.kind != "gauge" && s.value < 0:
		return fmt.Errorf("%s%s is %v", s.name, s.labels, s.value)
	}
	return nil
}

// cumulative checks each histogram: buckets rise, the last is +Inf and the count.
func (f *family) cumulative() error {
	last := map[string]sample{}
	counts := map[string]float64{}
	for _, s := range f.samples {
		key := strings.TrimSuffix(s.rest, ",")
		switch {
		case strings.HasSuffix(s.name, "_bucket"):
			if before, ok := last[key]; ok {
				a, _ := strconv.ParseFloat(before.le, 64)
				b, err := strconv.ParseFloat(s.le, 64)
				if err != nil || b <= a || s.value < before.value {
					return fmt.Errorf("%s after %s", s.labels, before.labels)
				}
			}
			last[key] = s
		case strings.HasSuffix(s.name, "_count"):
			counts[key] = s.value
		}
	}
	for key, s := range last {
		if s.le != "+Inf" || s.value != counts[key] {
			return fmt.Errorf("%s ends with le=%s %v, count %v", key, s.le, s.value, counts[key])
		}
	}
	if !slices.Equal(slices.Sorted(maps.Keys(last)), slices.Sorted(maps.Keys(counts))) {
		return fmt.Errorf("buckets of %d series, counts of %d", len(last), len(counts))
	}
	return nil
}
