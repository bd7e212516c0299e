package command

import (
	"context"
	"log/slog"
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
