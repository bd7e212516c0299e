package transfer

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/rdb"
)

// scriptedServer returns a client of a server that answers a command with the replies in turn, and repeats the last one.
// It refuses all other commands.
func scriptedServer(t *testing.T, name string, replies ...string) *Server {
	s := newServer(&redis.Options{Addr: "127.0.0.1:1", Dialer: func(context.Context, string, string) (net.Conn, error) {
		own, other := net.Pipe()
		go func() { // ends with the connection
			for in := bufio.NewReader(other); ; {
				c, err := readCommand(in)
				if err != nil {
					return
				}
				reply := "-ERR unknown"
				if c.name == name {
					reply = replies[0]
					replies = replies[min(1, len(replies)-1):]
				}
				_, _ = io.WriteString(other, reply+"\r\n")
			}
		}()
		return own, nil
	}})
	t.Cleanup(s.Close)
	return s
}

func TestUnknownEvictions(t *testing.T) {
	info := func(policy string, evicted int) string {
		text := fmt.Sprintf("maxmemory_policy:%s\r\nevicted_keys:%d\r\n", policy, evicted)
		return fmt.Sprintf("$%d\r\n%s", len(text), text)
	}
	const lru, fails, forbidden, unchecked = "allkeys-lru", "-ERR failed", "-NOPERM no", "could not be checked"
	for _, x := range []struct {
		name, before, after string
		faults              int64
		want                string // "": no line about evictions
	}{
		{"none", info(lru, 7), info(lru, 7), 0, ""},
		{"some", info(lru, 7), info(lru, 9), 1, "has evicted 2 keys"},
		{"no answer at the end", info(lru, 7), fails, 1, unchecked},
		{"no answer at the start", fails, info(lru, 7), 1, unchecked},
		{"no answer at the start, and none ever", fails, info(lru, 0), 0, ""},
		{"no answer at all", fails, fails, 1, unchecked},
		{"no number", info(lru, 0), "$0\r\n", 1, unchecked},
		{"no answer of a node that does not evict", info("noeviction", 0), fails, 0, unchecked},
		{"no right to INFO", forbidden, forbidden, 0, unchecked},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			r := NewReport(&out, &out)
			err := Load(t.Context(), scriptedServer(t, "INFO", x.before, x.after), r, func(func(*rdb.Key) error) error { return nil })
			got := out.String()
			if err != nil || r.Faults != x.faults || !strings.Contains(got, x.want) || x.want == "" && strings.Contains(got, "evict") {
				t.Errorf("%s: %v, %d findings: %s", x.name, err, r.Faults, got)
			}
		})
	}
}

// TestImportFromAReplicaSaysItsLimit: a replica whose primary hangs looks like any other until its repl-timeout.
func TestImportFromAReplicaSaysItsLimit(t *testing.T) {
	for role, isReplica := range map[string]bool{
		"*5\r\n+slave\r\n+h\r\n:1\r\n+connected\r\n:0": true,
		"*3\r\n+master\r\n:0\r\n*0":                    false,
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			l := loader{ctx: t.Context(), to: scriptedServer(t, "INFO", "-NOPERM no"), report: NewReport(&out, &out)}
			f := &follower{mirror: &mirror{loader: l, source: scriptedServer(t, "ROLE", role)}}
			err := f.finish()
			if err != nil || l.report.Faults > 0 || strings.Contains(out.String(), "only the writes of the replica") != isReplica {
				t.Errorf("%q: %v: %s", role, err, &out)
			}
		})
	}
}
