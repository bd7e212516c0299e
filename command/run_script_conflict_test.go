package command

import (
	"context"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// lineCounter is a handler of a log that counts its lines.
type lineCounter struct {
	slog.Handler
	lines *atomic.Int64
}

func (lineCounter) Enabled(context.Context, slog.Level) bool { return true }

func (h lineCounter) Handle(context.Context, slog.Record) error {
	h.lines.Add(1)
	return nil
}

// TestScriptsDoNotStarve runs slow scripts while another client keeps writing their key. Each run writes a line to the log.
func TestScriptsDoNotStarve(t *testing.T) {
	if byCoordinator() {
		t.Skip("in a cluster a slow script keeps its slot to itself")
	}
	var runs atomic.Int64
	n := newGenericNodeOn(t, testEngine(), 2, func(s *Server) { s.log = slog.New(lineCounter{slog.DiscardHandler, &runs}) })
	c := dialGeneric(t, n.addr)
	c.do("SET", "k", "0")

	var producing sync.WaitGroup
	var stop atomic.Bool
	produced := 0
	producer := dialGeneric(t, n.addr)
	producing.Go(func() {
		for ; !stop.Load(); produced++ {
			producer.do("INCR", "k")
		}
	})
	const scripts = 10
	for i := range scripts {
		// Commands on all keys must not wait for the script that calls them.
		other := []string{"redis.call('DBSIZE')", "redis.call('SELECT', 3) redis.call('FLUSHDB')"}[i%2]
		runs.Store(0)
		reply := c.do("EVAL", "redis.log(redis.LOG_WARNING, 'runs') local n = redis.call('INCR', KEYS[1]) "+
			"for i = 1, 200000 do end "+other+" return n", "1", "k")
		if !strings.HasPrefix(reply, ":") || runs.Load() > 3 {
			t.Errorf("the script has run %d times, and replies %s", runs.Load(), reply)
		}
	}
	stop.Store(true)
	producing.Wait()
	if got, want := c.do("GET", "k"), strconv.Quote(strconv.Itoa(produced+scripts)); got != want {
		t.Errorf("the counter is %s, want %s", got, want)
	}
}

// TestLongScriptsRunOnce checks that a script is no longer begun with locks once it is known to be long.
func TestLongScriptsRunOnce(t *testing.T) {
	var runs atomic.Int64
	n := newGenericNodeOn(t, testEngine(), 2, func(s *Server) { s.log = slog.New(lineCounter{slog.DiscardHandler, &runs}) })
	c := dialGeneric(t, n.addr)
	const body = "redis.log(redis.LOG_WARNING, 'runs') for i = 1, 500000 do end return 7"
	c.do("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() "+body+" end)")
	for _, words := range [][]string{{"EVAL", body, "1", "k"}, {"FCALL", "f", "1", "k"}} {
		for range habitRuns {
			c.do(words...)
		}
		runs.Store(0)
		if reply := c.do(words...); reply != ":7" || runs.Load() != 1 {
			t.Errorf("%s has run %d times, and replies %s", words[0], runs.Load(), reply)
		}
	}
}

// intruder is a handler of a log that calls a function at a script's first line, and counts the node's errors.
type intruder struct {
	lineCounter
	first func()
}

func (h intruder) Handle(_ context.Context, r slog.Record) error {
	if r.Level == slog.LevelError {
		h.lines.Add(1)
	} else {
		h.first()
	}
	return nil
}

// TestConflictIsNoDamage removes pages of a list after a script without locks has read the list's root.
func TestConflictIsNoDamage(t *testing.T) {
	if byCoordinator() {
		t.Skip("in a cluster a slow script keeps its slot to itself")
	}
	var failures atomic.Int64
	var other atomic.Pointer[genericConn]
	trim := sync.OnceFunc(func() { other.Load().do("LTRIM", "l", "0", "9") })
	n := newGenericNodeOn(t, testEngine(), 2, func(s *Server) {
		s.log = slog.New(intruder{lineCounter{slog.DiscardHandler, &failures}, trim})
	})
	c := dialGeneric(t, n.addr)
	other.Store(dialGeneric(t, n.addr))
	c.do(append([]string{"RPUSH", "l"}, slices.Repeat([]string{strings.Repeat("x", 100)}, 500)...)...)
	reply := c.do("EVAL", "redis.call('DBSIZE') redis.log(redis.LOG_WARNING, 'runs') return #redis.call('LRANGE', KEYS[1], 0, -1)", "1", "l")
	if reply != ":10" || failures.Load() != 0 {
		t.Errorf("the script replies %s, and the log has %d errors", reply, failures.Load())
	}
}

// TestHabitOfConflicts checks when the writes of others wait for the first run of a long script.
func TestHabitOfConflicts(t *testing.T) {
	for _, tc := range []struct{ conflicts, want string }{ // a character for each call
		{"x.x.x.", "......"},
		{strings.Repeat("x", 20), ".." + strings.Repeat("w", contendedCalls) + ".ww"},
		{"xx" + strings.Repeat(".", 18), ".." + strings.Repeat("w", contendedCalls) + "..."},
	} {
		var h habit
		h.long.Store(habitRuns)
		got := ""
		for _, conflict := range tc.conflicts {
			waits := h.expectsConflict()
			got += map[bool]string{true: "w", false: "."}[waits]
			if conflict == 'x' && !waits {
				h.noteConflict()
			}
		}
		if got != tc.want {
			t.Errorf("conflicts %s: writes wait in %s, want %s", tc.conflicts, got, tc.want)
		}
	}
}

// killer is a handler of a log that kills the running scripts at each line.
type killer struct {
	lineCounter
	srv *Server
}

func (h killer) Handle(context.Context, slog.Record) error {
	_, killed := h.srv.admin.scripts.running.kill()
	h.lines.Add(int64(killed))
	return nil
}

// TestKillIsNeverLost kills a script so shortly before its end that it does not look at the flag again.
func TestKillIsNeverLost(t *testing.T) {
	var killed atomic.Int64
	n := newGenericNodeOn(t, testEngine(), 2, func(s *Server) { s.log = slog.New(killer{lineCounter{slog.DiscardHandler, &killed}, s}) })
	c := dialGeneric(t, n.addr)
	reply := c.do("EVAL", "for i = 1, 500000 do end cjson.encode(('x'):rep(1e5)) redis.log(redis.LOG_WARNING, 'kill') "+
		"return redis.call('SET', KEYS[1], 1)", "1", "k")
	if killed.Load() != 1 || !strings.Contains(reply, "Script killed") || c.do("EXISTS", "k") != ":0" {
		t.Errorf("after %d kills the script replies %s", killed.Load(), reply)
	}
	if reply := c.do("EVAL", "for i = 1, 500000 do end return 7", "1", "k"); reply != ":7" {
		t.Errorf("the next script replies %s", reply)
	}
}
