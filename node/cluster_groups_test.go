package node

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// TestCommandsOnSeveralSlots checks what the sequencer runs. Of four nodes, each lacks some slots.
func TestCommandsOnSeveralSlots(t *testing.T) {
	nodes := startLogging(t, 4, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "all", "--lua-time-limit", "50000")
	single := startOn(t, t.TempDir(), "--engine", "memory")
	for name, commands := range acrossSlots {
		t.Run(name, func(t *testing.T) { sameAsSingle(t, nodes, single, commands) })
	}
	t.Run("watch", func(t *testing.T) { testWatchAcross(t, nodes) })
	t.Run("a waiting client is woken", func(t *testing.T) { testWakeAcross(t, nodes) })
	t.Run("limits", func(t *testing.T) { testLimitsAcross(t, nodes) })
	t.Run("a killed script", func(t *testing.T) { testKillAcross(t, nodes) })
	t.Run("slow scripts", func(t *testing.T) { testSlowScripts(t, nodes) })
	t.Run("bad scripts among others", func(t *testing.T) { testBadScriptsAmongOthers(t, nodes) })
	t.Run("blocking moves", func(t *testing.T) { testBlockingMoves(t, nodes) })
	t.Run("transfers", func(t *testing.T) { testTransfers(t, nodes) })
}

const fillScript = "for i = 1, 2000 do redis.call(ARGV[1], KEYS[1], i, ARGV[2] .. i) end"

// acrossSlots has lists of commands whose keys are in many slots. Commands are separated by semicolons, and words by spaces. A
// word in backquotes may have both. The commands of one entry use one connection.
var acrossSlots = map[string][]string{
	"transactions": {
		"SET t1 5", "MULTI; INCR t1; HSET t2 f v; RPUSH t3 a b; GET t1; LPOP t3; EXEC", "GET t1", "HGETALL t2", "LRANGE t3 0 -1",
		"MULTI; INCR t2; DEL t1; SET t4 x EX 1000; PING; EXEC", "EXISTS t1 t2 t4", "PERSIST t4",
		"MULTI; LLEN t3; LLEN none1; GET none2; EXEC", "MULTI; SET t5 a; DEL t5; SET t6 b; EXEC", "MGET t5 t6", "SET t5 c", "GET t5",
	},
	"commands with several keys": {
		"SADD s1 a b c", "SADD s2 b c d", "SINTERSTORE s3 s1 s2", "SCARD s3", "SMOVE s1 s2 a", "SDIFFSTORE s4 s2 s1", "SORT s4 ALPHA",
		"ZADD z1 1 a 2 b", "ZUNIONSTORE z2 2 z1 s2", "ZRANGE z2 0 -1 WITHSCORES", "RPUSH l1 a b", "LMOVE l1 l2 LEFT RIGHT",
		"LMPOP 3 l0 l2 l1 LEFT", "MSETNX n1 a n2 b", "MSETNX n3 c n2 d", "MGET n1 n2 n3", "BITOP OR n4 n1 n2", "GET n4",
		"RENAME n1 n5", "RENAMENX n5 n2", "RENAME none3 n1", "COPY n5 n6", "MGET n1 n5 n6",
	},
	"values with pages": {
		"EVAL `" + fillScript + "` 1 big1 HSET a-rather-long-value-", "RENAME big1 big2", "HLEN big2", "HGET big2 1234", "EXISTS big1",
		"HSET big2 x y", "COPY big2 big3", "HDEL big2 7", "HGET big3 7", "HVALS big1",
		"EVAL `" + fillScript + "` 2 big4 other ZADD a-rather-long-member-", "EVAL `" + fillScript + "` 1 big5 ZADD another-long-member-",
		"ZUNIONSTORE big6 2 big4 big5", "ZRANGE big6 0 -1", "ZADD big6 0 first", "ZCARD big6",
		"MULTI; GET other; SETRANGE big7 100000 x; SETRANGE big7 5 y; EXEC", "APPEND big7 z", "RENAME big7 big8", "GET big8",
		"MULTI; DEL big2; SET big6 small; EXEC", "MGET big2 big6",
	},
	"scripts": {
		"EVAL `return 1` 0", "EVAL `redis.call('SET', 'u1', 'u2') return redis.call('INCR', 'u2')` 0",
		"EVAL `return redis.call('INCR', redis.call('GET', KEYS[1]))` 1 u1", "EVAL_RO `return redis.call('MGET', 'u1', 'u2', 'u3')` 0",
		"EVAL `redis.call('INCR', KEYS[1]) redis.call('INCR', 'u4') return redis.error_reply('no')` 1 u2", "MGET u2 u4",
		"MULTI; INCR u2; EVAL `return redis.call('INCR', 'u5')` 0; EXEC", "EVAL `return #redis.call('KEYS', 'u?')` 0",
		"EVAL `for _, k in ipairs(redis.call('KEYS', 'u?')) do redis.call('DEL', k) end` 0", "KEYS u?",
		"EVAL `return string.find(redis.call('INFO', 'keyspace'), 'Keyspace') ~= nil` 0",
	},
	"sort": {
		"RPUSH ids 1 2 3", "MSET w1 30 w2 10 w3 20", "HSET o1 name one", "HSET o2 name two", "SORT ids BY w*",
		"SORT_RO ids BY w* DESC GET # GET o*->name", "SORT ids BY w* GET w* STORE sorted", "LRANGE sorted 0 -1", "SORT none4 BY w*",
	},
	"databases": {
		"SET d1 a", "MOVE d1 3", "EXISTS d1", "SELECT 3; GET d1; COPY d1 d2 DB 0; MOVE d1 4; MOVE d1 4; SELECT 0", "GET d2",
		"MULTI; SET d3 b; SELECT 4; APPEND d1 c; SELECT 0; EXEC", "EVAL `redis.call('SELECT', 4) return redis.call('GET', 'd1')` 1 d3",
	},
}

// splitCommands returns the words of the commands in an entry of acrossSlots.
func splitCommands(text string) (all [][]string) {
	var words []string
	for i, part := range strings.Split(text, "`") {
		if i%2 == 1 {
			words = append(words, part)
			continue
		}
		for n, command := range strings.Split(part, ";") {
			if n > 0 {
				all, words = append(all, words), nil
			}
			words = append(words, strings.Fields(command)...)
		}
	}
	return append(all, words)
}

// sameAsSingle sends commands to changing nodes, and compares the replies with those of a standalone node.
func sameAsSingle(t *testing.T, nodes []*Node, single *Node, entries []string) {
	model := dialPlain(t, single)
	for i, entry := range entries {
		c := dialPlain(t, nodes[i%len(nodes)])
		for _, words := range splitCommands(entry) {
			if got, want := c.do(words...), model.do(words...); !reflect.DeepEqual(got, want) {
				t.Fatalf("%q: got %.200v, want %.200v", words, got, want)
			}
		}
	}
}

// transaction runs commands between MULTI and EXEC, and returns the last reply.
func (c *plainClient) transaction(commands ...[]string) any {
	c.sendAll(slices.Concat([][]string{{"MULTI"}}, commands, [][]string{{"EXEC"}}))
	for range len(commands) + 1 {
		c.read()
	}
	return c.read()
}

func testWatchAcross(t *testing.T, nodes []*Node) {
	tests := []struct {
		other string
		runs  bool
	}{
		{"GET wa", true},
		{"MULTI; GET wa; GET wb; EXEC", true},
		{"MULTI; SET wb 1; DEL wb; GET wc; EXEC", false},
		{"SET wb 1; DEL wb", false},
		{"MULTI; INCR wa; INCR wc; EXEC", false},
		{"MULTI; INCR wa; DECR wa; INCR wc; EXEC", false},
		{"RENAME wa wd", false},
	}
	for i, tt := range tests {
		c, other := dialPlain(t, nodes[i%len(nodes)]), dialPlain(t, nodes[(i+1)%len(nodes)])
		c.want("OK", "WATCH", "wa", "wb")
		for _, words := range splitCommands(tt.other) {
			other.do(words...)
		}
		if reply := c.transaction([]string{"INCR", "we"}, []string{"INCR", "wf"}); (reply != nil) != tt.runs {
			t.Errorf("after %q, EXEC replies %v", tt.other, reply)
		}
	}
}

func testWakeAcross(t *testing.T, nodes []*Node) {
	for i, n := range nodes {
		queue := fmt.Sprint("awaited", i)
		worker, producer := dialPlain(t, n), dialPlain(t, nodes[(i+1)%len(nodes)])
		worker.send("BLPOP", queue, "0")
		watcher := dialPlain(t, n)
		watcher.await("a blocked client", func() bool { return watcher.figure("blocked_clients") == 1 })
		producer.transaction([]string{"INCR", "jobs"}, []string{"RPUSH", queue, "job"})
		if got := worker.read(); !reflect.DeepEqual(got, []any{queue, "job"}) {
			t.Fatalf("BLPOP replies %v", got)
		}
	}
}

func testLimitsAcross(t *testing.T, nodes []*Node) {
	c := dialPlain(t, nodes[1])
	var many []string
	for i := range 1<<16 + 1 {
		many = append(many, fmt.Sprint("many", i))
	}
	tests := []struct {
		words []string
		want  string
	}{
		{[]string{"EVAL", "for i = 1, 20 do redis.call('SET', 'limit' .. i, string.rep('x', 2^20)) end", "0"}, "too large"},
		{[]string{"EVAL", "redis.call('SET', 'limit1', 'new') redis.call('GET', string.rep('x', 2^24))", "0"}, "too large"},
		{append([]string{"SUNIONSTORE", "limit1"}, many...), "65536 keys"},
	}
	c.want("OK", "SET", "limit1", "old")
	for _, tt := range tests {
		reply, _ := c.do(tt.words...).(errorReply)
		if !strings.Contains(string(reply), tt.want) || !strings.Contains(string(reply), "nothing was applied") {
			t.Errorf("%s replies %q", tt.words[0], reply)
		}
		c.want("old", "GET", "limit1")
		c.want(0, "EXISTS", "limit2")
	}
}

// testTransfers moves amounts between accounts at all nodes, while others add them up.
func testTransfers(t *testing.T, nodes []*Node) {
	const accounts, rounds = 6, 40
	var reads [][]string
	mget := []string{"MGET"}
	for i := range accounts {
		reads = append(reads, []string{"INCRBY", fmt.Sprint("account", i), "0"})
		mget = append(mget, reads[i][1])
	}
	var wg sync.WaitGroup
	for i := range 2 * len(nodes) {
		c, random := dialPlain(t, nodes[i%len(nodes)]), rand.New(rand.NewPCG(uint64(i), 0))
		wg.Go(func() {
			for range rounds {
				from, to, amount := reads[random.IntN(accounts)][1], reads[random.IntN(accounts)][1], strconv.Itoa(random.IntN(100))
				moved, _ := c.transaction([]string{"DECRBY", from, amount}, []string{"INCRBY", to, amount}).([]any)
				all, _ := c.transaction(reads...).([]any)
				sum := 0
				for _, balance := range all {
					sum += balance.(int)
				}
				if len(moved) != 2 || len(all) != accounts || sum != 0 {
					t.Errorf("a transfer replies %v, and then the accounts are %v", moved, all)
					return
				}
				all, _ = c.do(mget...).([]any)
				for _, balance := range all {
					n, _ := strconv.Atoi(fmt.Sprint(balance))
					sum += n
				}
				if len(all) != accounts || sum != 0 {
					t.Errorf("MGET replies %v", all)
					return
				}
			}
		})
	}
	wg.Wait()
}

// testBlockingMoves passes jobs around three slots. There are fewer jobs than clients, so these often wait.
func testBlockingMoves(t *testing.T, nodes []*Node) {
	const rounds = 20
	lists := []string{"ring0", "ring1", "ring2"}
	first := dialPlain(t, nodes[0])
	first.want(2, "RPUSH", lists[0], "a", "b")
	var wg sync.WaitGroup
	for i := range 2 * len(lists) {
		c := dialPlain(t, nodes[i%len(nodes)])
		wg.Go(func() {
			for range rounds {
				if job := c.do("BLMOVE", lists[i%3], lists[(i+1)%3], "LEFT", "RIGHT", "0"); job != "a" && job != "b" {
					t.Errorf("BLMOVE replies %v", job)
					return
				}
			}
		})
	}
	wg.Wait()
	first.wantText("[a b]", "SORT", lists[0], "ALPHA")
	first.want(0, "EXISTS", lists[1], lists[2])
}

// testBadScriptsAmongOthers runs scripts that count and publish, while others on the same keys fail or are too large.
func testBadScriptsAmongOthers(t *testing.T, nodes []*Node) {
	const rounds = 20
	listener := dialPlain(t, nodes[0])
	listener.do("SUBSCRIBE", "counted")
	var wg sync.WaitGroup
	for _, n := range nodes {
		c := dialPlain(t, n)
		wg.Go(func() {
			for range rounds {
				c.do("EVAL", "redis.call('INCR', KEYS[1]) redis.call('PUBLISH', 'counted', redis.call('INCR', KEYS[2]))", "2", "once1", "once2")
			}
		})
	}
	c := dialPlain(t, nodes[1])
	for script, want := range map[string]string{
		"redis.call('GET', KEYS[1]) error('it fails')":                                                                    "it fails",
		"redis.call('PUBLISH', 'counted', redis.call('INCR', KEYS[2])) redis.call('SET', KEYS[1], string.rep('x', 2^24))": "too large",
	} {
		if reply := fmt.Sprint(c.do("EVAL", script, "2", "once1", "once2")); !strings.Contains(reply, want) {
			t.Errorf("%s replies %q", script, reply)
		}
	}
	wg.Wait()
	total := rounds * len(nodes)
	c.wantText(fmt.Sprint([]int{total, total}), "MGET", "once1", "once2")
	c.do("EVAL", "redis.call('PUBLISH', 'counted', 'last')", "2", "once1", "once2")
	got := map[string]int{} // the messages of different connections may overtake each other
	for range total + 1 {
		got[fmt.Sprint(listener.read())]++
	}
	for i := range total {
		if n := got[fmt.Sprintf("[message counted %d]", i+1)]; n != 1 {
			t.Errorf("message %d arrives %d times", i+1, n)
		}
	}
	if got["[message counted last]"] != 1 {
		t.Errorf("there is a message too many: %v", got)
	}
}

// killScript ends the script that runs at one of the nodes.
func killScript(t *testing.T, nodes []*Node) {
	var all []*plainClient
	for _, n := range nodes {
		all = append(all, dialPlain(t, n))
	}
	all[0].await("a script to kill", func() bool {
		return slices.ContainsFunc(all, func(c *plainClient) bool { return c.do("SCRIPT", "KILL") == "OK" })
	})
}

// testKillAcross kills a script that has met a new slot, which makes its transaction run again.
func testKillAcross(t *testing.T, nodes []*Node) {
	c := dialPlain(t, nodes[2])
	c.send("EVAL", "for i = 1, 50 do redis.call('GET', 'unused' .. i) end while true do end", "2", "kill1", "kill2")
	before := sumOf(t, nodes, "rldb_log_elections")
	dialPlain(t, nodes[0]).await("the undeclared keys", func() bool { return sumOf(t, nodes, "rldb_log_elections") >= before+20 })
	killScript(t, nodes)
	if reply := fmt.Sprint(c.read()); !strings.Contains(reply, "SCRIPT KILL") {
		t.Errorf("the script replies %q", reply)
	}
}

// testSlowScripts checks that an endless script on one slot stops no command on other slots.
func testSlowScripts(t *testing.T, nodes []*Node) {
	script, stuck, other := dialPlain(t, nodes[0]), dialPlain(t, nodes[1]), dialPlain(t, nodes[2])
	script.send("EVAL", "while true do end", "1", "slow")
	// The commands are repeated until the script has begun, so that one of them waits for it.
	stuck.sendAll(slices.Repeat([][]string{{"SMOVE", "hot1", "slow", "x"}}, 50))
	for range 50 {
		other.want(0, "SMOVE", "hot1", "hot2", "x")
	}
	killScript(t, nodes)
	if reply := fmt.Sprint(script.read()); !strings.Contains(reply, "SCRIPT KILL") {
		t.Errorf("the others have waited until the script replied %q", reply)
	}
	for range 50 {
		if reply := stuck.read(); reply != 0 {
			t.Errorf("SMOVE replies %v", reply)
		}
	}
}
