package node

import (
	"crypto/sha1"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// TestSwapInCluster checks SWAPDB with forward all. Databases 1 and 2 have one slot each, and 3 and 4 are spread.
func TestSwapInCluster(t *testing.T) {
	t.Parallel()
	nodes := startLogging(t, 4, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "all")
	awaitAdvance(t, nodes)
	admin := dialPlain(t, nodes[0])
	admin.want("OK", "CLUSTER", "SPREAD", "3")
	admin.want("OK", "CLUSTER", "SPREAD", "4")
	run := func(name string, test func(t *testing.T, nodes []*Node, a, b int), pairs ...[2]int) {
		for _, pair := range pairs {
			t.Run(fmt.Sprint(name, " ", pair), func(t *testing.T) {
				dialPlain(t, nodes[0]).want("OK", "FLUSHALL")
				test(t, nodes, pair[0], pair[1])
			})
		}
	}
	run("values", testSwapMovesValues, [2]int{1, 2}, [2]int{3, 0}, [2]int{2, 4})
	run("clients", testSwapTellsClients, [2]int{0, 1}, [2]int{3, 4})
	run("transactions", testSwapInTransactions, [2]int{1, 2}, [2]int{0, 3})
	run("writes meanwhile", testSwapBesideWrites, [2]int{0, 1}, [2]int{1, 2})
	run("bytes", testSwapBoundsBytes, [2]int{1, 2})
	if os.Getenv("RLDB_SOAK") != "" {
		run("writes meanwhile", testSwapBesideWrites, [2]int{3, 0})
		run("keys", testSwapBoundsKeys, [2]int{1, 2})
	}
	nodes[3].Close()
	nodes = nodes[:3]
	run("a member is down", testSwapMovesValues, [2]int{0, 1})
}

// contents describes all keys of a client's database.
func contents(c *plainClient) (all []string) {
	for _, name := range names(c.t, c.do("KEYS", "*")) {
		all = append(all, fmt.Sprintf("%q %v %x", name, c.do("PEXPIRETIME", name), sha1.Sum([]byte(c.do("DUMP", name).(string)))))
	}
	return all
}

func testSwapMovesValues(t *testing.T, nodes []*Node, a, b int) {
	first, second := selecting(t, nodes, a), selecting(t, nodes, b)
	fill(first[0], 20)
	for i, c := range []*plainClient{first[1], second[2]} {
		own := strconv.Itoa(i)
		c.want("OK", "SET", "", own)
		c.want("OK", "SET", "only"+own, "v", "EX", "1000")
		c.want("OK", "SET", "both", own, "EX", "1000"+own)
		c.want(100_001, "SETRANGE", "paged string", "100000", own)
		c.want(300, append([]string{"RPUSH", "paged list"}, slices.Repeat([]string{strings.Repeat(own, 200)}, 300)...)...)
		c.want(1, []string{"SADD", "RPUSH"}[i], "types", "x")
	}
	inFirst, inSecond := contents(first[0]), contents(second[0])
	for i := range 2 {
		first[i].want("OK", "SWAPDB", strconv.Itoa(a), strconv.Itoa(b))
		inFirst, inSecond = inSecond, inFirst
		if got := contents(first[2]); !slices.Equal(got, inFirst) {
			t.Errorf("the first database has %q, want %q", got, inFirst)
		}
		if got := contents(second[1]); !slices.Equal(got, inSecond) {
			t.Errorf("the second database has %q, want %q", got, inSecond)
		}
		second[0].want(strconv.Itoa(i), "GET", "both")
		second[0].want(len(inSecond), "DBSIZE")
	}
}

func testSwapTellsClients(t *testing.T, nodes []*Node, a, b int) {
	first, second := selecting(t, nodes, a), selecting(t, nodes, b)
	watchers := selecting(t, nodes, a)
	second[0].want(2, "RPUSH", "list", "job", "next")
	second[0].want("OK", "SET", "comes", "v")
	first[0].want("OK", "SET", "goes", "v")
	first[0].want("OK", "XGROUP", "CREATE", "stream", "g", "$", "MKSTREAM")
	first[1].send("BLPOP", "list", "0")
	first[2].send("XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "stream", ">")
	for _, c := range second[1:3] {
		c.await("a client waits", func() bool { return c.figure("blocked_clients") == 1 })
	}
	for i, name := range []string{"comes", "goes", "neither"} {
		watchers[i].want("OK", "WATCH", name)
	}
	first[3].want("OK", "SWAPDB", strconv.Itoa(a), strconv.Itoa(b))
	if got := fmt.Sprint(first[1].read(), first[2].read()); !strings.HasPrefix(got, "[list job]UNBLOCKED") {
		t.Errorf("the clients that wait get %s", got)
	}
	first[3].want("OK", "SWAPDB", strconv.Itoa(a), strconv.Itoa(b))
	for i, want := range []string{"<nil>", "<nil>", "[PONG]"} {
		if got := transact(watchers[i], []string{"PING"}); got != want {
			t.Errorf("EXEC of watcher %d returns %s, want %s", i, got, want)
		}
	}
}

// transact runs commands between MULTI and EXEC, and returns the reply to that as a text.
func transact(c *plainClient, commands ...[]string) string {
	c.sendAll(slices.Concat([][]string{{"MULTI"}}, commands, [][]string{{"EXEC"}}))
	for range len(commands) + 1 {
		c.read()
	}
	return fmt.Sprint(c.read())
}

func testSwapInTransactions(t *testing.T, nodes []*Node, a, b int) {
	x, y := strconv.Itoa(a), strconv.Itoa(b)
	swap := []string{"SWAPDB", x, y}
	const script = "redis.call('rpush', 'new', 'x'); redis.call('swapdb', ARGV[1], ARGV[2]); return redis.call('exists', 'new', 'old')"
	for _, c := range selecting(t, nodes, a) {
		c.want("OK", "SET", "old", "v")
		got := transact(c, []string{"RPUSH", "new", "x"}, swap, []string{"EXISTS", "new", "old"}, swap, []string{"RPUSH", "new", "y"},
			[]string{"SWAPDB", x, "16"}, []string{"SWAPDB", x, x})
		if want := "[1 OK 0 OK 2 ERR DB index is out of range OK]"; got != want {
			t.Errorf("EXEC returns %s, want %s", got, want)
		}
		c.want(1, "DEL", "new")
		c.want(0, "EVAL", script, "0", x, y)
		c.sendAll([][]string{{"SET", "before", "v"}, swap, {"DEL", "new", "old", "before"}, swap, {"DEL", "before"}})
		if got := fmt.Sprint([]any{c.read(), c.read(), c.read(), c.read(), c.read()}); got != "[OK OK 2 OK 1]" {
			t.Errorf("a pipeline returns %s", got)
		}
		c.mentions("invalid first DB index", "SWAPDB", "x", y)
		c.want("OK", "SWAPDB", y, y)
	}
}

// testSwapBesideWrites swaps once while clients create keys. Each client's keys up to some write must be in the second
// database then, and all later ones in the first.
func testSwapBesideWrites(t *testing.T, nodes []*Node, a, b int) {
	rounds := 2
	if os.Getenv("RLDB_SOAK") != "" {
		rounds = 50
	}
	writers, first, second := selecting(t, nodes, a), selecting(t, nodes, a)[0], selecting(t, nodes, b)[1]
	writes := []func(name string) []string{
		func(name string) []string { return []string{"SET", name, "v"} },
		func(name string) []string { return []string{"RPUSH", name, "v"} },
		func(name string) []string { return []string{"MSETNX", name, "v", "twin" + name, "v"} },
	}
	for range rounds {
		var stop atomic.Bool
		var begun, ended sync.WaitGroup
		written := make([][]string, len(writes))
		for i, write := range writes {
			begun.Add(1)
			ended.Go(func() {
				for n := 0; n < 5 || !stop.Load(); n++ {
					name := fmt.Sprint(i, ":", n)
					if reply, failed := writers[i].do(write(name)...).(errorReply); failed {
						t.Error(reply)
					}
					written[i] = append(written[i], name)
					if n == 4 {
						begun.Done()
					}
				}
			})
		}
		begun.Wait()
		reply := second.do("SWAPDB", strconv.Itoa(a), strconv.Itoa(b))
		stop.Store(true)
		ended.Wait()
		if reply != "OK" {
			t.Fatalf("SWAPDB returns %v", reply)
		}
		places := map[string]string{}
		for place, c := range map[string]*plainClient{"a": first, "b": second} {
			for _, name := range names(t, c.do("KEYS", "*")) {
				places[name] += place
			}
		}
		for i := range written {
			order := ""
			for _, name := range written[i] {
				order += places[name]
				if i == 2 && places["twin"+name] != places[name] {
					t.Errorf("key %s is in %q, and the other key of its command in %q", name, places[name], places["twin"+name])
				}
			}
			if len(order) != len(written[i]) || !strings.HasPrefix(order, "bbbbb") || strings.Contains(order, "ab") {
				t.Errorf("the %d keys of %s are in %s", len(written[i]), writes[i]("")[0], order)
			}
		}
		first.want("OK", "FLUSHALL")
	}
}

func testSwapBoundsKeys(t *testing.T, nodes []*Node, a, b int) {
	c, swap := selecting(t, nodes, a)[1], []string{"SWAPDB", strconv.Itoa(a), strconv.Itoa(b)}
	many := []string{"MSET"}
	for i := range 1<<15 + 1 {
		many = append(many, strconv.Itoa(i), "v")
	}
	c.want("OK", many...)
	c.mentions("can move 32768 keys", swap...)
	c.want(1<<15+1, "DBSIZE")
}

func testSwapBoundsBytes(t *testing.T, nodes []*Node, a, b int) {
	c, swap := selecting(t, nodes, a)[1], []string{"SWAPDB", strconv.Itoa(a), strconv.Itoa(b)}
	for i := range 3 {
		c.want("OK", "SET", strconv.Itoa(i), strings.Repeat("x", 6<<20))
	}
	c.mentions("16 MB", swap...)
	c.want(3, "DBSIZE")
}
