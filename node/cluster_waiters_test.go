package node

import (
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"
)

// waitCase says how clients wait with a command, and what serves them. KEY stands for the key, and NAME for the number
// of the client.
type waitCase struct{ wait, push string }

var waitCases = []waitCase{
	{"XREADGROUP GROUP g cNAME COUNT 1 BLOCK 0 STREAMS KEY >", "XADD KEY * f eNAME."},
	{"XREAD BLOCK 0 STREAMS KEY NAME-0", "XADD KEY NAME-1 f eNAME."},
	{"BLPOP KEY 0", "RPUSH KEY eNAME."},
	{"BRPOP KEY 0", "RPUSH KEY eNAME."},
	{"BLMPOP 0 1 KEY LEFT", "RPUSH KEY eNAME."},
	{"BLMOVE KEY {KEY}to LEFT LEFT 0", "RPUSH KEY eNAME."},
	{"BRPOPLPUSH KEY {KEY}to 0", "RPUSH KEY eNAME."},
	{"BZPOPMIN KEY 0", "ZADD KEY 1 eNAME."},
	{"BZPOPMAX KEY 0", "ZADD KEY 1 eNAME."},
	{"BZMPOP 0 1 KEY MIN", "ZADD KEY 1 eNAME."},
}

// crowd is 1000 clients that are spread over the nodes of a cluster.
type crowd struct {
	admins  []*plainClient // one for each node
	waiters []*plainClient
}

// TestIdleWaitersInCluster lets 1000 clients wait at three nodes: with each blocking command for one key, and with all
// commands together for 1000 keys. The long form measures the idle time of each case, and has 1000 keys for each command.
func TestIdleWaitersInCluster(t *testing.T) {
	soak := os.Getenv("RLDB_SOAK") != ""
	nodes := startLogging(t, 3, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "yes")
	var c crowd
	for _, n := range nodes {
		c.admins = append(c.admins, dialPlain(t, n))
	}
	for i := range 1000 {
		c.waiters = append(c.waiters, dialPlain(t, nodes[i%len(nodes)]))
	}
	if blocking := c.admins[0].do("COMMAND", "LIST", "FILTERBY", "ACLCAT", "blocking").([]any); len(blocking) != len(waitCases) {
		t.Errorf("waitCases must have a case for each of %v", blocking)
	}
	for i, x := range waitCases {
		c.play(t, waitCases[i:i+1], 1, soak || i == 0)
		if soak {
			c.play(t, []waitCase{x}, len(c.waiters), true)
		}
	}
	c.play(t, waitCases, len(c.waiters), true)
}

// sum adds up a figure of all nodes.
func (c *crowd) sum(name string) (n int) {
	for _, admin := range c.admins {
		n += admin.figure(name)
	}
	return n
}

// play lets the clients wait for some keys, and then serves them.
func (c *crowd) play(t *testing.T, cases []waitCase, keys int, measure bool) {
	name := fmt.Sprintf("%s:%d", strings.Fields(cases[0].wait)[0], keys)
	if len(cases) > 1 {
		name = fmt.Sprintf("all:%d", keys)
	}
	words := func(command string, i int) []string {
		return strings.Fields(strings.NewReplacer("KEY", fmt.Sprint(name, ":", i%keys), "NAME", strconv.Itoa(i)).Replace(command))
	}
	pusher := c.admins[0]
	for i, w := range c.waiters {
		x := cases[i%len(cases)]
		if i < keys && x == waitCases[0] {
			pusher.do(words("XGROUP CREATE KEY g $ MKSTREAM", i)...)
		}
		w.send(words(x.wait, i)...)
	}
	pusher.await(name+": all clients wait", func() bool { return c.sum("blocked_clients") == len(c.waiters) })
	if measure {
		c.measureIdle(t, name)
	}
	for i := range c.waiters {
		pusher.send(words(cases[i%len(cases)].push, i)...)
	}
	served := map[string]bool{}
	for i, w := range c.waiters {
		pusher.read()
		got := fmt.Sprint(w.read())
		own := keys > 1 || strings.HasPrefix(name, "XREAD:") // otherwise any element may go to any client
		if !strings.Contains(got, ".") || own && !strings.Contains(got, fmt.Sprintf("e%d.", i)) || served[got] {
			t.Fatalf("%s: client %d gets %s", name, i, got)
		}
		served[got] = true
	}
}

// measureIdle checks that the nodes come to rest. There must be more than two polls in a row in which the leaders run
// few commands, and the process allocates little memory.
func (c *crowd) measureIdle(t *testing.T, name string) {
	const window, mostRuns, mostBytes = 1200 * time.Millisecond, 200, 32 << 20
	var before, after runtime.MemStats
	for end := time.Now().Add(replyTime); ; {
		runs := -c.sum("rldb_log_commands")
		runtime.ReadMemStats(&before)
		<-time.After(window)
		runtime.ReadMemStats(&after)
		runs += c.sum("rldb_log_commands")
		size := after.TotalAlloc - before.TotalAlloc
		t.Logf("%s: %d commands and %d KB in %v", name, runs, size>>10, window)
		if runs <= mostRuns && size <= mostBytes {
			break
		}
		if time.Now().After(end) {
			t.Fatalf("%s: the nodes do not come to rest", name)
		}
	}
	for _, admin := range c.admins {
		if got := admin.do("PING"); got != "PONG" {
			t.Errorf("%s: PING returns %v", name, got)
		}
	}
}
