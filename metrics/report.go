package metrics

import (
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Report is the text of INFO, or a page for Prometheus. The parts of a node report their figures to it
// without knowing which of the two it is. Values are numbers, bools (as 0 and 1), or durations; INFO
// also has texts.
type Report struct {
	info     []byte
	families map[string]*strings.Builder // the lines of each metric, by its name; nil: this is INFO
}

// NewPage returns a Report for Prometheus. The zero Report is for INFO.
func NewPage() *Report { return &Report{families: map[string]*strings.Builder{}} }

// Page returns the page for Prometheus.
func (r *Report) Page() string {
	var page strings.Builder
	for _, name := range slices.Sorted(maps.Keys(r.families)) {
		page.WriteString(r.families[name].String())
	}
	return page.String()
}

// Info returns the text of INFO.
func (r *Report) Info() string { return string(r.info) }

// InfoBytes is Info without a copy. The result is valid until the Report changes.
func (r *Report) InfoBytes() []byte { return r.info }

// Reset removes the text of INFO, and keeps its memory for the next one.
func (r *Report) Reset() { r.info = r.info[:0] }

// IsPage reports whether the Report is for Prometheus.
func (r *Report) IsPage() bool { return r.families != nil }

// Section begins a section of INFO.
func (r *Report) Section(title string) {
	if len(r.info) > 0 {
		r.info = append(r.info, "\r\n"...)
	}
	r.info = append(r.info, "# "+title+"\r\n"...)
}

// Field reports a figure that only INFO shows. Lines end in CR LF, because redis-cli --stat and other
// tools look for the CR.
func (r *Report) Field(name string, value any) {
	if r.IsPage() {
		return
	}
	r.info = append(r.info, name...)
	r.info = append(r.info, ':')
	r.info = appendValue(r.info, value)
	r.info = append(r.info, "\r\n"...)
}

// appendValue appends the value of a field.
func appendValue(b []byte, value any) []byte {
	switch v := value.(type) {
	case int:
		return strconv.AppendInt(b, int64(v), 10)
	case int64:
		return strconv.AppendInt(b, v, 10)
	case bool:
		return strconv.AppendInt(b, int64(number(v)), 10)
	case string:
		return appendLine(b, v)
	}
	return appendLine(b, fmt.Sprint(value))
}

// appendLine appends a text with spaces in place of its line ends.
func appendLine(b []byte, text string) []byte {
	b = append(b, text...)
	for i := len(b) - len(text); i < len(b); i++ {
		if b[i] == '\r' || b[i] == '\n' {
			b[i] = ' '
		}
	}
	return b
}

// Constants reports fields that only INFO shows, and that never change. text has them as name:value, with one space
// between two of them.
func (r *Report) Constants(text string) {
	if r.IsPage() {
		return
	}
	for field := range strings.SplitSeq(text, " ") {
		r.info = append(r.info, field...)
		r.info = append(r.info, "\r\n"...)
	}
}

// Metric reports a figure that only Prometheus gets. A name that ends in _total is a counter, which
// grows, and any other is a gauge. labels are names and values in turn.
func (r *Report) Metric(name, help string, value any, labels ...string) {
	if !r.IsPage() {
		return
	}
	kind := "gauge"
	if strings.HasSuffix(name, "_total") {
		kind = "counter"
	}
	r.sample(name, kind, help, "", number(value), labels)
}

// Both reports a figure that is a field of INFO and a metric.
func (r *Report) Both(field string, value any, metric, help string, labels ...string) {
	r.Field(field, value)
	r.Metric(metric, help, value, labels...)
}

// Counter reports a counter with the same name in both, but for Prometheus it ends in _total.
func (r *Report) Counter(name string, value any, help string) {
	r.Both(name, value, name+"_total", help)
}

// Gauge reports a gauge with the same name in both.
func (r *Report) Gauge(name string, value any, help string) { r.Both(name, value, name, help) }

// Histogram reports durations to Prometheus: their number, their sum, and how many of them were at most
// as long as each of steps, which upTo returns.
func (r *Report) Histogram(
	name, help string, count int64, sum time.Duration,
	steps []time.Duration, upTo func(time.Duration) int64, labels ...string,
) {
	if !r.IsPage() {
		return
	}
	add := func(suffix string, value float64, more ...string) {
		r.sample(name, "histogram", help, suffix, value, slices.Concat(labels, more))
	}
	for _, step := range steps {
		add("_bucket", float64(upTo(step)), "le", format(step.Seconds()))
	}
	add("_bucket", float64(count), "le", format(math.Inf(1)))
	add("_sum", sum.Seconds())
	add("_count", float64(count))
}

var (
	escapeHelp  = strings.NewReplacer(`\`, `\\`, "\n", `\n`)
	escapeLabel = strings.NewReplacer(`\`, `\\`, "\n", `\n`, `"`, `\"`)
)

// sample adds a line to the lines of a metric, which begin with its help and type.
func (r *Report) sample(name, kind, help, suffix string, value float64, labels []string) {
	f := r.families[name]
	if f == nil {
		f = new(strings.Builder)
		r.families[name] = f
		fmt.Fprintf(f, "# HELP %s %s\n# TYPE %s %s\n", name, escapeHelp.Replace(help), name, kind)
	}
	var pairs []string
	for i := 0; i < len(labels); i += 2 {
		pairs = append(pairs, labels[i]+`="`+escapeLabel.Replace(labels[i+1])+`"`)
	}
	f.WriteString(name + suffix)
	if len(pairs) > 0 {
		f.WriteString("{" + strings.Join(pairs, ",") + "}")
	}
	f.WriteString(" " + format(value) + "\n")
}

// format returns a number as Prometheus reads it.
func format(f float64) string { return strconv.FormatFloat(f, 'g', -1, 64) }

// number returns the value of a metric: durations are in seconds.
func number(value any) float64 {
	switch v := value.(type) {
	case bool:
		if v {
			return 1
		}
		return 0
	case int:
		return float64(v)
	case int64:
		return float64(v)
	case time.Duration:
		return v.Seconds()
	}
	return value.(float64)
}

// Handler serves /metrics, to which report adds all figures, and /healthz, which answers "ok" while the
// process serves at all. report may be called several times at once.
func Handler(report func(*Report)) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
		r := NewPage()
		report(r)
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		io.WriteString(w, r.Page())
	})
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		io.WriteString(w, "ok")
	})
	return mux
}
