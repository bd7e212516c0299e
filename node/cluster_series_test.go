package node

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// seriesCommands are reads, writes and scripts, of which many fail. # is a key, and $ is another one of its slot.
var seriesCommands = []string{
	"HSET # f 1 g 2", "HINCRBY # f 1", "HGET # f", "HLEN #", "HDEL # f g", "LPUSH # a b", "RPOP #", "LTRIM # 0 2", "LRANGE # 0 -1",
	"LMOVE # $ LEFT RIGHT", "ZADD # 1 a 2 b", "ZRANGE # 0 -1", "ZPOPMIN #", "XADD # 1-* f v", "XGROUP CREATE # g 0 MKSTREAM",
	"XREADGROUP GROUP g c STREAMS # >", "XINFO GROUPS #", "XLEN #", "INCR #", "APPEND # 1", "GET #", "STRLEN #", "SET # 5 NX",
	"GETDEL #", "EXPIRE # 1000", "PERSIST #", "TYPE #", "EXISTS # $", "DEL #", "DEL # $", "HSET # odd", "ZADD # nan a",
	"EVAL return(redis.pcall('INCR',KEYS[1])) 1 #", "EVAL return(redis.call('DEL',ARGV[1])) 1 # $",
	"EVAL_RO return(redis.call('TYPE',KEYS[1])) 1 #",
}

// testSeries compares the replies and statistics of random pipelines with those of a standalone node.
func testSeries(t *testing.T, member *Node) {
	alone := dialPlain(t, startOn(t, t.TempDir(), "--engine", "memory"))
	c, random := dialPlain(t, member), rand.New(rand.NewPCG(1, 2))
	c.want("OK", "CONFIG", "RESETSTAT")
	for range 100 {
		var pipeline [][]string
		var keys *strings.Replacer
		for range 1 + random.IntN(70) {
			if tag, n := random.IntN(6), random.IntN(2); keys == nil || random.IntN(4) == 0 {
				keys = strings.NewReplacer("#", fmt.Sprintf("{s%d}%d", tag, n), "$", fmt.Sprintf("{s%d}%d", tag, 1-n))
			}
			pipeline = append(pipeline, strings.Fields(keys.Replace(seriesCommands[random.IntN(len(seriesCommands))])))
		}
		c.sendAll(pipeline)
		alone.sendAll(pipeline)
		for i := range pipeline {
			if got, want := fmt.Sprint(c.read()), fmt.Sprint(alone.read()); got != want {
				t.Fatalf("the last of %q: got %s, want %s", pipeline[:i+1], got, want)
			}
		}
	}
	for _, name := range []string{"hset", "lrange", "xinfo|groups", "eval"} {
		calls := func(c *plainClient) string {
			_, rest, _ := strings.Cut(c.do("INFO", "commandstats").(string), "cmdstat_"+name+":")
			text, _, _ := strings.Cut(rest, ",")
			return text
		}
		if got, want := calls(c), calls(alone); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

// testSeriesShareAWrite checks that a read, a write and an expiry of one key are one job of the log.
func testSeriesShareAWrite(t *testing.T, nodes []*Node) {
	var clients []*plainClient
	for _, n := range nodes {
		clients = append(clients, dialPlain(t, n))
	}
	clients[0].await("a leader runs the pipeline as one job", func() bool {
		for _, c := range clients {
			before := c.figure("rldb_log_commands")
			c.sendAll([][]string{{"HGETALL", "session"}, {"HSET", "session", "f", "v"}, {"EXPIRE", "session", "1000"}})
			for range 3 {
				c.read()
			}
			if c.figure("rldb_log_commands") == before+1 {
				return true
			}
		}
		return false
	})
}

// testPushServesOneWaiter checks that a push at the leader runs only the command of the client that gets its element.
func testPushServesOneWaiter(t *testing.T, nodes []*Node) {
	var pushers []*plainClient
	for _, n := range nodes {
		pushers = append(pushers, dialPlain(t, n))
	}
	round := 0
	pushers[0].await("a leader runs two commands", func() bool {
		round++
		c, key := pushers[round%len(nodes)], fmt.Sprint("{jobs}", round)
		waiters := []*plainClient{dialPlain(t, nodes[round%len(nodes)]), dialPlain(t, nodes[round%len(nodes)])}
		for i, w := range waiters {
			w.send("BLPOP", key, "0")
			c.await("the client waits", func() bool { return c.figure("blocked_clients") == i+1 })
		}
		before := c.figure("rldb_log_commands")
		c.want(1, "RPUSH", key, "first")
		runs := c.figure("rldb_log_commands") - before
		first := waiters[0].read()
		c.want(1, "RPUSH", key, "second")
		if got := fmt.Sprint(first, waiters[1].read()); got != fmt.Sprintf("[%s first] [%[1]s second]", key) {
			t.Fatalf("the clients get %s", got)
		}
		return runs == 2
	})
}
