package command

import (
	"fmt"
	"math"
	"sync"
	"time"
)

// slowlog keeps the latest slow commands, at most slowlog-max-len. As in Redis, it keeps at most
// slowArgs words of each, and slowArgLen bytes of each word.
type slowlog struct {
	mu      sync.Mutex  // guards the fields below
	entries []slowEntry // oldest first
	nextID  int64
}

const (
	slowArgs   = 32
	slowArgLen = 128
)

type slowEntry struct {
	id   int64
	at   int64 // Unix seconds
	took time.Duration
	args []string
	addr string
	name string // name of the client
}

// logsSlow reports whether the slow log gets a command that took this long.
func (s *Settings) logsSlow(took time.Duration) bool {
	return s.SlowlogThan >= 0 && took >= s.SlowlogThan
}

// tracksLatency reports whether LATENCY shows a command that took this long.
func (s *Settings) tracksLatency(took time.Duration) bool {
	return s.LatencyThreshold > 0 && took >= s.LatencyThreshold
}

// slow records a slow command.
func (s *Server) slow(e slowEntry, r *row, took time.Duration) {
	set := s.Settings()
	if set.logsSlow(took) {
		s.slowlog.push(e, took, set.SlowlogMax)
	}
	if set.tracksLatency(took) {
		s.latency.note(eventOf(r), e.at, took)
	}
}

// slowEntryOf copies the parts of a command that the slow log shows.
func slowEntryOf(c *call) slowEntry {
	e := slowEntry{at: c.Wall.Unix(), addr: c.s.Remote()}
	c.cl.mu.Lock()
	e.name = c.cl.name
	c.cl.mu.Unlock()
	e.args = make([]string, 0, min(len(c.Args), slowArgs))
	for i, a := range c.withoutSecrets() {
		if i == slowArgs-1 && len(c.Args) > slowArgs {
			e.args = append(e.args, fmt.Sprintf("... (%d more arguments)", len(c.Args)-slowArgs+1))
			break
		}
		if len(a) > slowArgLen {
			e.args = append(e.args, fmt.Sprintf("%s... (%d more bytes)", a[:slowArgLen], len(a)-slowArgLen))
			continue
		}
		e.args = append(e.args, string(a))
	}
	return e
}

func (l *slowlog) push(e slowEntry, took time.Duration, max int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e.id, e.took = l.nextID, took
	l.nextID++
	l.entries = append(l.entries, e)
	if over := len(l.entries) - max; over > 0 {
		n := copy(l.entries, l.entries[over:])
		clear(l.entries[n:])
		l.entries = l.entries[:n]
	}
}

// latest returns copies of the last n entries, the newest first. n < 0 means all.
func (l *slowlog) latest(n int64) []slowEntry {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n < 0 || n > int64(len(l.entries)) {
		n = int64(len(l.entries))
	}
	out := make([]slowEntry, n)
	for i := range out {
		out[i] = l.entries[len(l.entries)-1-i]
	}
	return out
}

func (l *slowlog) len() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.entries)
}

func (l *slowlog) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = nil
}

func slowlogRows() []row {
	const ask = admin | loading | stale | anywhere
	subs := []row{
		{name: "get", arity: -2, flags: ask, run: upTo(3, cmdSlowlogGet),
			since: "2.2.12", complexity: "O(N) with N entries.", syntax: "[count:integer]",
			summary: "Returns the latest slow commands. The default count is 10, and -1 means all."},
		{name: "len", arity: 2, flags: ask, run: func(c *call) { c.W.Int(int64(c.srv.slowlog.len())) }, since: "2.2.12",
			complexity: "O(1)", summary: "Returns the number of entries in the slow log."},
		{name: "reset", arity: 2, flags: ask, run: cmdSlowlogReset, since: "2.2.12", complexity: "O(N) with N entries.",
			summary: "Empties the slow log."},
		helpRow("6.2.0", ""),
	}
	return []row{{name: "slowlog", arity: -2, sub: subs, since: "2.2.12",
		complexity: "Depends on the subcommand.", summary: "Shows slow commands."}}
}

func cmdSlowlogReset(c *call) {
	c.srv.slowlog.reset()
	c.W.OK()
}

func cmdSlowlogGet(c *call) {
	count := int64(10)
	if len(c.Args) == 3 {
		count = c.IntIn(2, -1, math.MaxInt64, "ERR count should be greater than or equal to -1")
	}
	if c.Failed {
		return
	}
	entries := arrayOf{}
	for _, e := range c.srv.slowlog.latest(count) {
		entries = append(entries, arrayOf{e.id, e.at, e.took.Microseconds(), e.args, e.addr, e.name})
	}
	c.reply(entries)
}
