package node

import (
	"fmt"
	"log/slog"
	"runtime"
	"strings"
	"testing"
)

// TestClusterRefusesBeforeAllocating sends short commands that ask for much memory, through the leader and through other
// nodes: by themselves, in a script and in MULTI.
func TestClusterRefusesBeforeAllocating(t *testing.T) {
	nodes := startLogging(t, 3, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "yes")
	const tooLarge = "too large for a cluster"
	setSparse(t, nodes, map[string]int{"huge": 500_000_000, "8MB": 8_000_000})
	for i, n := range nodes {
		c := dialPlain(t, n)
		c.do("SELECT", "1")
		c.do("SADD", "s", "m")
		c.do("HSET", "h", "f", strings.Repeat("v", 1<<20))
		c.do("ZADD", "z", "1", "m")
		c.do("SET", "big", strings.Repeat("v", 1<<20))
		for command, want := range map[string]string{
			"BITOP NOT k huge":                     tooLarge,
			"SRANDMEMBER s -30000000":              "ERR the count",
			"HRANDFIELD h -30000000":               "ERR the count",
			"ZRANDMEMBER z -30000000":              "ERR the count",
			"MGET" + strings.Repeat(" big", 1100):  "", // an error, or the connection is closed
			"HMGET h" + strings.Repeat(" f", 1100): "",
		} {
			words := strings.Fields(command)
			script := append([]string{"EVAL", "redis.call('SET',KEYS[1],1) return redis.call(unpack(ARGV))", "1", "mark"}, words...)
			for _, commands := range [][][]string{{words}, {script}, {{"MULTI"}, {"SET", "mark", "1"}, words, {"EXEC"}}} {
				c.do("DEL", "mark")
				got, size := lastReply(t, n, commands)
				if !strings.Contains(got, want) || size > 64<<20 {
					t.Fatalf("node %d: %.40q allocates %d MB and returns %.80s", i, commands, size>>20, got)
				}
				if want == tooLarge && c.do("EXISTS", "mark", "k") != 0 {
					t.Errorf("node %d: a part of %.40q was applied", i, commands)
				}
			}
		}
	}
	many := [][]string{{"MULTI"}}
	for i := range 100 {
		many = append(many, []string{"BITOP", "NOT", fmt.Sprint("k", i), "8MB"})
	}
	if got, size := lastReply(t, nodes[0], append(many, []string{"EXEC"})); !strings.Contains(got, tooLarge) || size > 400<<20 {
		t.Errorf("100 new values of 8 MB allocate %d MB and return %.80s", size>>20, got)
	}
	if got, _ := lastReply(t, nodes[0], [][]string{{"SETBIT", "k", "100000000", "1"}, {"STRLEN", "k"}}); got != "12500001" {
		t.Errorf("a value below the limit has the length %s", got)
	}
}

// TestLargeTemporaryValueInCluster builds a value that no cluster can store, and deletes it before the end.
func TestLargeTemporaryValueInCluster(t *testing.T) {
	nodes := startLogging(t, 2, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "yes")
	setSparse(t, nodes, map[string]int{"17MB": 17_000_001, "135MB": 135_000_000})
	n, grow := nodes[0], []string{"BITOP", "NOT", "k", "17MB"}
	const script = "local n = redis.call('BITOP', 'NOT', KEYS[1], '17MB') redis.call('DEL', KEYS[1]) return n"
	for _, x := range []struct {
		commands [][]string
		want     string
	}{
		{[][]string{{"EVAL", script, "1", "k"}}, "17000001"},
		{[][]string{{"MULTI"}, grow, {"DEL", "k"}, {"EXEC"}}, "17000001"},
		{[][]string{{"MULTI"}, grow, {"EXEC"}}, "too large for a cluster"},
		{[][]string{{"MULTI"}, {"BITOP", "NOT", "k", "135MB"}, {"DEL", "k"}, {"EXEC"}}, "too large for a cluster"},
	} {
		if got, _ := lastReply(t, n, x.commands); !strings.Contains(got, x.want) {
			t.Errorf("%q returns %.80s", x.commands, got)
		}
	}
}

// setSparse waits until a cluster puts strings into pages, and sets keys of database 1 to zeros of some lengths.
func setSparse(t *testing.T, nodes []*Node, sizes map[string]int) {
	awaitFormats(t, nodes)
	for key, size := range sizes {
		if got, _ := lastReply(t, nodes[0], [][]string{{"SETRANGE", key, fmt.Sprint(size - 1), "\x00"}}); got != fmt.Sprint(size) {
			t.Fatalf("SETRANGE %s returns %.80s", key, got)
		}
	}
}

// lastReply runs commands on a new connection in database 1. It returns the last reply, or why there is none, and the
// number of bytes that the process has allocated meanwhile.
func lastReply(t *testing.T, n *Node, commands [][]string) (reply string, allocated uint64) {
	c := dialPlain(t, n)
	defer c.Close()
	c.do("SELECT", "1")
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for _, words := range commands {
		c.send(words...)
		v, err := c.tryRead()
		reply = fmt.Sprint(v)
		if err != nil {
			reply = err.Error()
		}
	}
	runtime.ReadMemStats(&after)
	return reply, after.TotalAlloc - before.TotalAlloc
}
