package command

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
)

// latency stores the slow events for LATENCY. For each event it keeps the last latencyKept seconds
// with a slow one.
type latency struct {
	mu     sync.Mutex // guards the fields below
	events map[string]*spikes
}

// The events: eventFast for commands that are always cheap, and eventCommand for others.
const (
	eventFast    = "fast-command"
	eventCommand = "command"
	latencyKept  = 160
)

// spikes are the slow seconds of an event, oldest first.
type spikes struct {
	list  []spike
	worst int64
}

// spike is the slowest event of one second.
type spike struct {
	at int64 // Unix seconds
	ms int64
}

func eventOf(r *row) string {
	if r.has(fast) {
		return eventFast
	}
	return eventCommand
}

func (l *latency) note(event string, at int64, took time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.events == nil {
		l.events = map[string]*spikes{}
	}
	s := l.events[event]
	if s == nil {
		s = new(spikes)
		l.events[event] = s
	}
	ms := took.Milliseconds()
	s.worst = max(s.worst, ms)
	if n := len(s.list); n > 0 && s.list[n-1].at == at {
		s.list[n-1].ms = max(s.list[n-1].ms, ms)
		return
	}
	if len(s.list) == latencyKept {
		s.list = s.list[:copy(s.list, s.list[1:])]
	}
	s.list = append(s.list, spike{at, ms})
}

// namedSpikes is a copy of an event's history, with its name.
type namedSpikes struct {
	event string
	spikes
}

// all returns copies of all histories, sorted by name.
func (l *latency) all() []namedSpikes {
	l.mu.Lock()
	defer l.mu.Unlock()
	var out []namedSpikes
	for _, event := range []string{eventCommand, eventFast} {
		if s := l.events[event]; s != nil {
			out = append(out, namedSpikes{event, spikes{slices.Clone(s.list), s.worst}})
		}
	}
	return out
}

// of returns a copy of an event's history, which may be empty.
func (l *latency) of(event []byte) spikes {
	for _, s := range l.all() {
		if s.event == string(event) {
			return s.spikes
		}
	}
	return spikes{}
}

// forget removes the histories of the given events, or all if there are none. It returns their
// number.
func (l *latency) forget(events [][]byte) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := len(l.events)
	if len(events) == 0 {
		l.events = nil
		return n
	}
	for _, e := range events {
		delete(l.events, string(e))
	}
	return n - len(l.events)
}

func latencyRows() []row {
	const ask = admin | noscript | loading | stale | anywhere
	subs := []row{
		{name: "latest", arity: 2, flags: ask, run: cmdLatencyLatest, since: "2.8.13", complexity: "O(1)",
			summary: "Shows for each event when it was last slow, and its highest latency."},
		{name: "history", arity: 3, flags: ask, run: cmdLatencyHistory, since: "2.8.13", complexity: "O(1)",
			summary: "Shows when an event was slow, with its latencies.", syntax: "event"},
		{name: "reset", arity: -2, flags: ask, run: cmdLatencyReset, since: "2.8.13", complexity: "O(1)",
			summary: "Deletes the history of events, or of all if none is named.", syntax: "[event...]"},
		{name: "graph", arity: 3, flags: ask, run: cmdLatencyGraph, since: "2.8.13", complexity: "O(1)",
			summary: "Draws the history of an event.", syntax: "event"},
		{name: "doctor", arity: 2, flags: ask, run: cmdLatencyDoctor, since: "2.8.13", complexity: "O(1)",
			summary: "Summarizes the slow events in a readable form."},
		{name: "histogram", arity: -2, flags: ask, run: cmdLatencyHistogram,
			since: "7.0.0", complexity: "O(N) with N commands.", syntax: "[command...]",
			summary: "Shows the distribution of the durations of commands."},
		helpRow("2.8.13", ""),
	}
	return []row{{name: "latency", arity: -2, sub: subs, since: "2.8.13",
		complexity: "Depends on the subcommand.", summary: "Shows how long commands take."}}
}

func cmdLatencyLatest(c *call) {
	events := arrayOf{}
	for _, s := range c.srv.latency.all() {
		last := s.list[len(s.list)-1]
		events = append(events, arrayOf{s.event, last.at, last.ms, s.worst})
	}
	c.reply(events)
}

func cmdLatencyHistory(c *call) {
	history := arrayOf{}
	for _, x := range c.srv.latency.of(c.Args[2]).list {
		history = append(history, arrayOf{x.at, x.ms})
	}
	c.reply(history)
}

func cmdLatencyReset(c *call) { c.W.Int(int64(c.srv.latency.forget(c.Args[2:]))) }

// cmdLatencyGraph draws a bar for each second, the latest one last.
func cmdLatencyGraph(c *call) {
	s := c.srv.latency.of(c.Args[2])
	if len(s.list) == 0 {
		c.Fail("ERR No samples available for event '" + datatype.Clean(c.Args[2]) + "'")
		return
	}
	low, high := s.list[0].ms, s.list[0].ms
	for _, x := range s.list {
		low, high = min(low, x.ms), max(high, x.ms)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s - high %d ms, low %d ms (all time high %d ms)\n", c.Args[2], high, low, s.worst)
	now := c.Wall.Unix()
	for _, x := range s.list {
		bar := strings.Repeat("#", max(1, int(50*x.ms/max(high, 1))))
		fmt.Fprintf(&b, "%10s ago %-50s %d ms\n", time.Duration(max(0, now-x.at))*time.Second, bar, x.ms)
	}
	c.W.Verbatim("txt", b.String())
}

func cmdLatencyDoctor(c *call) {
	set := c.srv.Settings()
	if set.LatencyThreshold <= 0 {
		c.W.Verbatim("txt", "Latency monitoring is off: latency-monitor-threshold is 0. Use CONFIG SET to change it "+
			"to the number of milliseconds from which a command counts as slow.\n")
		return
	}
	all := c.srv.latency.all()
	if len(all) == 0 {
		c.W.Verbatim("txt", fmt.Sprintf("No command has taken %s or longer.\n", set.LatencyThreshold))
		return
	}
	var b strings.Builder
	for _, s := range all {
		var sum int64
		for _, x := range s.list {
			sum += x.ms
		}
		fmt.Fprintf(&b, "%s: %d slow second(s) on record, average %d ms, maximum %d ms.\n",
			s.event, len(s.list), sum/int64(len(s.list)), s.worst)
	}
	b.WriteString("\nSLOWLOG GET shows the commands. Commands on many keys or large values are slow. If even " +
		"fast-command is slow, the machine is busy: check its load, its swap space and its other programs.\n")
	if set.SlowlogThan < 0 || set.SlowlogThan > set.LatencyThreshold {
		fmt.Fprintf(&b, "The slow log does not contain all of them. CONFIG SET slowlog-log-slower-than %d changes "+
			"that.\n", set.LatencyThreshold.Microseconds())
	}
	c.W.Verbatim("txt", b.String())
}

// cmdLatencyHistogram replies the number of calls up to each duration. As in Redis, the durations
// double from 1024 ns on, and steps without further calls are left out.
func cmdLatencyHistogram(c *call) {
	var rows []*row
	if len(c.Args) == 2 {
		c.srv.table.eachRow(func(r *row) { rows = append(rows, r) })
	}
	for _, name := range c.Args[2:] {
		if r := c.srv.table.byFullName(name); r != nil {
			rows = append(rows, r)
			if r.table != nil {
				rows = append(rows, r.table.rows...)
			}
		}
	}
	commands := mapOf{}
	for _, x := range c.srv.stats.histograms(rows) {
		commands = append(commands, x.row.full, mapOf{"calls", x.hist.count, "histogram_usec", x.hist.steps()})
	}
	c.reply(commands)
}

// steps returns the upper bounds in microseconds, each followed by the number of calls up to it.
func (h *histogram) steps() mapOf {
	steps, seen := mapOf{}, int64(0)
	for width := int64(1024); seen < h.count && width < 1<<37; width *= 2 {
		if n := h.upTo(time.Duration(width - 1)); n > seen {
			seen = n
			steps = append(steps, width/1000, n)
		}
	}
	if seen < h.count {
		steps = append(steps, int64(1<<37/1000), h.count)
	}
	return steps
}
