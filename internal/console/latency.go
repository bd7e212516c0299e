package console

import (
	"maps"
	"slices"
	"strings"

	"github.com/rldb/rldb/internal/overview"
)

// histogram counts commands by the power of two that bounds their time, in microseconds.
type histogram map[int64]int64

// monitoring are the commands that viewers cause, with their subcommands. They would make up an idle node's latency.
var monitoring = []string{"auth", "cluster", "hello", "info", "latency", "slowlog"}

// parseHistogram adds up the commands in a reply to LATENCY HISTOGRAM. It returns nil for an error.
func parseHistogram(reply any) histogram {
	commands, ok := reply.([]any)
	if !ok {
		return nil
	}
	h := histogram{}
	for i := 0; i+1 < len(commands); i += 2 {
		full, _ := commands[i].(string)
		name, _, _ := strings.Cut(full, "|")
		fields, _ := commands[i+1].([]any) // calls, their number, histogram_usec, the steps
		if len(fields) < 4 || slices.Contains(monitoring, name) {
			continue
		}
		steps, _ := fields[3].([]any)
		var faster int64
		for j := 0; j+1 < len(steps); j += 2 {
			bound, _ := steps[j].(int64)
			upTo, _ := steps[j+1].(int64)
			h[bound] += upTo - faster
			faster = upTo
		}
	}
	return h
}

// percentile returns the lowest bound that a percentage of the commands keeps, or 0 if there are none.
func (h histogram) percentile(percent int64) int64 {
	var all, seen int64
	for _, n := range h {
		all += n
	}
	for _, bound := range slices.Sorted(maps.Keys(h)) {
		seen += h[bound]
		if all > 0 && 100*seen >= percent*all {
			return bound
		}
	}
	return 0
}

// latencies has the histogram of each member at the last frame, by ID.
type latencies map[string]histogram

// advance takes the members' histograms, and returns that of all commands since the last call. A member without rates
// has restarted or reset its statistics, and is left out.
func (l *latencies) advance(members []overview.Member) histogram {
	recent, next := histogram{}, latencies{}
	for _, m := range members {
		now, before := parseHistogram(m.Extra), (*l)[m.ID]
		next[m.ID] = now
		if before == nil || m.Rates == nil {
			continue
		}
		for bound, n := range now {
			recent[bound] += max(n-before[bound], 0)
		}
	}
	*l = next
	return recent
}
