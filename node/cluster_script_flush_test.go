package node

import (
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestFlushInScripts checks FLUSHDB and FLUSHALL in scripts with forward all. Database 1 has one slot, and 3 is spread.
func TestFlushInScripts(t *testing.T) {
	t.Parallel()
	nodes := startLogging(t, 4, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "all")
	awaitAdvance(t, nodes)
	admin := dialPlain(t, nodes[0])
	admin.want("OK", "CLUSTER", "SPREAD", "3")
	run := func(name string, test func(t *testing.T, all []*plainClient), databases ...int) {
		for _, d := range databases {
			t.Run(fmt.Sprint(name, " ", d), func(t *testing.T) {
				dialPlain(t, nodes[0]).want("OK", "FLUSHALL")
				test(t, selecting(t, nodes, d))
			})
		}
	}
	run("FLUSHDB", testScriptFlushesDatabase, 0, 1, 3)
	run("FLUSHALL", testScriptFlushesAll, 0)
	run("ended", testEndedScriptFlushesNothing, 0)
	run("clients", testScriptFlushTellsClients, 0)
	run("transactions", testFlushInTransactions, 0, 1)
	if os.Getenv("RLDB_SOAK") != "" {
		run("keys", testScriptFlushBoundsKeys, 1)
	}
	for _, c := range selecting(t, nodes, 0) {
		c.want("peak.allocated", "EVAL", "return redis.call('memory', 'stats')[1]", "0")
		c.want("string", "EVAL", "return type(redis.call('memory', 'doctor'))", "1", "key")
		c.mentions("syntax error", "EVAL", "return redis.call('flushall', 'now')", "0")
	}
}

func testScriptFlushesDatabase(t *testing.T, all []*plainClient) {
	const script = `redis.call('rpush', 'before', 'x')
		redis.call('flushdb')
		local found = {redis.call('exists', 'before', 'key0', 'paged'), redis.call('dbsize'), redis.call('keys', '*'),
			redis.call('scan', 0), redis.call('randomkey')}
		redis.call('sadd', 'key1', 'new')
		return found`
	all[0].want(1, "EVAL", "redis.call('select', 2) return redis.call('incr', 'elsewhere')", "0")
	fill(all[0], 20)
	all[1].want("OK", "SET", "", "v")
	all[1].want(300, append([]string{"RPUSH", "paged"}, slices.Repeat([]string{strings.Repeat("x", 200)}, 300)...)...)
	if got := fmt.Sprint(all[2].do("EVAL", script, "0")); got != "[0 0 [] [0 []] <nil>]" {
		t.Errorf("after its flush the script finds %s", got)
	}
	if got := fmt.Sprint(all[3].do("KEYS", "*"), all[3].do("SMEMBERS", "key1"), all[3].do("GET", "key0")); got != "[key1] [new] <nil>" {
		t.Errorf("after the script: %s", got)
	}
	all[0].want(2, "EVAL", "redis.call('select', 2) return redis.call('incr', 'elsewhere')", "0")
}

func testScriptFlushesAll(t *testing.T, all []*plainClient) {
	for i, c := range all {
		c.want("OK", "SELECT", strconv.Itoa(i))
		fill(c, 5)
	}
	all[1].want("OK", "EVAL", "return redis.call('flushall', 'async')", "1", "key0")
	all[0].want("# Keyspace\r\n", "INFO", "keyspace")
}

func testEndedScriptFlushesNothing(t *testing.T, all []*plainClient) {
	fill(all[0], 5)
	all[1].mentions("MB of memory", "EVAL", "redis.call('flushall') return string.rep('x', 2^31 - 1)", "0")
	all[2].want(5, "DBSIZE")
}

func testScriptFlushTellsClients(t *testing.T, all []*plainClient) {
	all[0].want("OK", "SET", "watched", "v")
	all[0].want("OK", "WATCH", "watched")
	all[1].want("OK", "XGROUP", "CREATE", "stream", "g", "$", "MKSTREAM")
	all[1].send("XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "stream", ">")
	all[2].await("a client waits", func() bool { return strings.Contains(all[2].do("CLIENT", "LIST").(string), "flags=b") })
	all[2].want("OK", "EVAL", "return redis.call('flushdb')", "0")
	if got := fmt.Sprint(all[1].read()); !strings.HasPrefix(got, "UNBLOCKED") {
		t.Errorf("the client that waits gets %s", got)
	}
	if got := transact(all[0], []string{"PING"}); got != "<nil>" {
		t.Errorf("EXEC of the watcher returns %s", got)
	}
}

func testFlushInTransactions(t *testing.T, all []*plainClient) {
	for i, flush := range [][]string{{"FLUSHDB"}, {"FLUSHALL"}, {"EVAL", "return redis.call('flushdb')", "0"}} {
		got := transact(all[i], []string{"SET", "a", "v"}, []string{"RPUSH", "b", "v"}, flush, []string{"EXISTS", "a", "b", "c"},
			[]string{"INCR", "c"}, []string{"KEYS", "*"})
		if want := "[OK 1 OK 0 1 [c]]"; got != want {
			t.Errorf("EXEC with %q returns %s, want %s", flush, got, want)
		}
	}
}

func testScriptFlushBoundsKeys(t *testing.T, all []*plainClient) {
	many := []string{"MSET"}
	for i := range 1<<15 + 1 {
		many = append(many, strconv.Itoa(i), "v")
	}
	all[0].want("OK", many...)
	all[1].mentions("can flush 32768 keys", "EVAL", "return redis.call('flushdb')", "0")
	all[2].want(1, "DEL", "0")
	all[2].want(1<<15, "DBSIZE")
	all[1].want("OK", "EVAL", "return redis.call('flushdb')", "0")
	all[2].want(0, "DBSIZE")
}
