package command

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/rldb/rldb/engine/memory"
)

// blockingNode is a node whose clients wait for elements.
type blockingNode struct {
	*genericNode
	t testing.TB
	c *genericConn // a client that never waits
}

// onBothPaths runs a test on a node whose engine does everything at once, and on one whose engine has to wait for a
// disk.
func onBothPaths(t *testing.T, test func(t *testing.T, n *blockingNode)) {
	inOneSlot(t)
	run := func(name string, n func(t *testing.T) *genericNode) {
		t.Run(name, func(t *testing.T) {
			node := n(t)
			test(t, &blockingNode{node, t, dialGeneric(t, node.addr)})
		})
	}
	run("at once", func(t *testing.T) *genericNode { return newGenericNodeOn(t, memory.New(), 2) })
	run("from disk", func(t *testing.T) *genericNode { return newGenericNodeOn(t, newSlowEngine(), 2) })
}

// blocked connects a client and sends a command that blocks it.
func (n *blockingNode) blocked(command string) *genericConn {
	n.t.Helper()
	c := dialGeneric(n.t, n.addr)
	n.block(c, command)
	return c
}

func (n *blockingNode) block(c *genericConn, command string) {
	n.t.Helper()
	before := n.srv.waits.count()
	c.send(strings.Fields(command)...)
	n.waiting(before + 1)
}

// waiting waits until so many clients are blocked.
func (n *blockingNode) waiting(count int) {
	n.t.Helper()
	eventually(n.t, fmt.Sprintf("%d clients are blocked", count), func() bool { return n.srv.waits.count() == count })
}

// do runs commands that do not block, and compares the replies.
func (n *blockingNode) do(steps ...genericStep) {
	n.t.Helper()
	for _, x := range steps {
		if got := n.c.do(x.words(n.t)...); got != x.want {
			n.t.Errorf("%s\n got %s\nwant %s", x.cmd, got, x.want)
		}
	}
}

// gets compares the reply to a client that was blocked.
func (n *blockingNode) gets(c *genericConn, want string) {
	n.t.Helper()
	if got := c.read(); got != want {
		n.t.Errorf("a blocked client gets %s, want %s", got, want)
	}
}

func TestBlockedClientsTakeTurns(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		first, second, third := n.blocked("BLPOP k 0"), n.blocked("BRPOP k 0"), n.blocked("BLMPOP 0 1 k LEFT COUNT 2")
		n.do(genericStep{"RPUSH k a b", ":2"}, genericStep{"LLEN k", ":0"})
		n.gets(first, `["k" "a"]`)
		n.gets(second, `["k" "b"]`)
		n.waiting(1)
		n.do(genericStep{"LPUSH k c b a", ":3"}, genericStep{"LRANGE k 0 -1", `["c"]`})
		n.gets(third, `["k" ["a" "b"]]`)
		if got := third.do("BLPOP", "k", "0"); got != `["k" "c"]` {
			t.Errorf("BLPOP of a list with an element returns %s", got)
		}
		n.waiting(0)
		if n := n.srv.waits.awaited.Load(); n != 0 {
			t.Errorf("%d queues are left", n)
		}
	})
}

func TestBlockedOnSeveralKeys(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		n.do(genericStep{"SET s x", "+OK"})
		c := n.blocked("BLPOP a a b c 0")
		n.do(genericStep{"MULTI", "+OK"}, genericStep{"RPUSH c 3", "+QUEUED"}, genericStep{"RPUSH a 1", "+QUEUED"},
			genericStep{"EXEC", "[:1 :1]"})
		n.gets(c, `["c" "3"]`) // the key that got elements first, not the first one
		n.do(genericStep{"LRANGE a 0 -1", `["1"]`}, genericStep{"DEL a", ":1"})

		n.block(c, "BLPOP a b 0")
		n.do(genericStep{"SET a x", "+OK"}, genericStep{"DEL a", ":1"}, genericStep{"SET a x", "+OK"},
			genericStep{"RPUSH b 2", ":1"})
		n.gets(c, `["b" "2"]`)
		if got := c.do("BLPOP", "b", "s", "c", "0"); got != wrongType {
			t.Errorf("BLPOP of a string returns %s", got)
		}
	})
}

func TestBlockedClientSeesWholeTransaction(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		c := n.blocked("BLPOP k 0")
		n.do(genericStep{"MULTI", "+OK"}, genericStep{"RPUSH k a", "+QUEUED"}, genericStep{"DEL k", "+QUEUED"},
			genericStep{"EXEC", "[:1 :1]"})
		n.do(genericStep{"MULTI", "+OK"}, genericStep{"RPUSH k b", "+QUEUED"}, genericStep{"LPUSH k a", "+QUEUED"},
			genericStep{"BLPOP k 0", "+QUEUED"}, genericStep{"EXEC", `[:1 :2 ["k" "a"]]`}, genericStep{"EXISTS k", ":0"})
		n.gets(c, `["k" "b"]`)
		n.do(genericStep{"MULTI", "+OK"}, genericStep{"BLPOP k 0", "+QUEUED"}, genericStep{"BLMPOP 0 1 k LEFT", "+QUEUED"},
			genericStep{"BLMOVE k l LEFT LEFT 0", "+QUEUED"}, genericStep{"BRPOPLPUSH k l 0", "+QUEUED"},
			genericStep{"EXEC", "[*-1 *-1 nil nil]"})
	})
}

func TestScriptsWakeClients(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		c := dialGeneric(t, n.addr)
		for _, script := range []string{
			`EVAL "return redis.call('RPUSH', KEYS[1], 'a', 'b')" 1 k`,
			`EVAL "return redis.call('RPUSH', 'k', 'a', 'b')" 0`,                      // a key that it has not declared
			`EVAL "redis.call('DBSIZE') return redis.call('RPUSH', 'k', 'a', 'b')" 0`, // runs without locks
		} {
			n.block(c, "BLPOP k 0")
			n.do(genericStep{script, ":2"}, genericStep{"LPOP k", `"b"`})
			n.gets(c, `["k" "a"]`)
		}
	})
}

func TestBlockedMoves(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		// Each element wakes the next client.
		first, second, third := n.blocked("BLMOVE a b LEFT RIGHT 0"), n.blocked("BRPOPLPUSH b c 0"), n.blocked("BLPOP c 0")
		n.do(genericStep{"RPUSH a x", ":1"}, genericStep{"EXISTS a b c", ":0"})
		n.gets(first, `"x"`)
		n.gets(second, `"x"`)
		n.gets(third, `["c" "x"]`)

		// The element of a client that cannot move it goes to the next client.
		n.do(genericStep{"SET s x", "+OK"})
		n.block(first, "BLMOVE a s LEFT LEFT 0")
		n.block(second, "BLPOP a 0")
		n.do(genericStep{"RPUSH a x", ":1"})
		n.gets(first, wrongType)
		n.gets(second, `["a" "x"]`)
	})
}

func TestKeysThatAppearWakeClients(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		n.do(genericStep{"RPUSH from a", ":1"})
		c := n.blocked("BLPOP to 0")
		n.do(genericStep{"COPY from to", ":1"})
		n.gets(c, `["to" "a"]`)
		n.block(c, "BLPOP to 0")
		n.do(genericStep{"RENAME from to", "+OK"})
		n.gets(c, `["to" "a"]`)

		n.do(genericStep{"RPUSH from a", ":1"})
		n.block(c, "BLPOP to 0")
		dump, err := strconv.Unquote(n.c.do("DUMP", "from"))
		if got := n.c.do("RESTORE", "to", "0", dump); err != nil || got != "+OK" {
			t.Errorf("RESTORE replies %s; error of DUMP: %v", got, err)
		}
		n.gets(c, `["to" "a"]`)
	})
}

func TestEndsOfWaits(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		const null = "*-1"
		c := dialGeneric(t, n.addr)
		for _, command := range []string{"BLPOP k 0.01", "BRPOP k j 0.001", "BLMPOP 0.01 1 k LEFT", "BLMOVE k l LEFT LEFT 0.01",
			"BRPOPLPUSH k l 0.01"} {
			if got := c.do(strings.Fields(command)...); got != null {
				t.Errorf("%s returns %s, want %s", command, got, null)
			}
		}
		id := strings.TrimPrefix(c.do("CLIENT", "ID"), ":")
		n.do(genericStep{"CLIENT UNBLOCK " + id, ":0"})
		for how, want := range map[string]string{"": null, " TIMEOUT": null, " ERROR": "-UNBLOCKED client unblocked via CLIENT UNBLOCK"} {
			n.block(c, "BLPOP k 0")
			c.send("PING") // waits, too
			n.do(genericStep{"CLIENT UNBLOCK " + id + how, ":1"})
			n.gets(c, want)
			n.gets(c, "+PONG")
		}
		n.do(genericStep{"RPUSH k a", ":1"}, genericStep{"LPOP k", `"a"`}) // nobody waits any more

		n.block(c, "BLPOP k 0")
		n.do(genericStep{"CLIENT KILL ID " + id, ":1"}, genericStep{"RPUSH k a", ":1"}, genericStep{"LPOP k", `"a"`})
		n.waiting(0)

		c = n.blocked("BLPOP k 0")
		c.Close()
		n.waiting(0)
		n.do(genericStep{"RPUSH k a", ":1"}, genericStep{"LPOP k", `"a"`})
	})
}

func TestTimeoutsInSeconds(t *testing.T) {
	const (
		notNumber = "-ERR timeout is not a float or out of range"
		negative  = "-ERR timeout is negative"
	)
	inOneSlot(t)
	n := newGenericNode(t, 2)
	c := dialGeneric(t, n.addr)
	c.do("RPUSH", "k", "a")
	for text, want := range map[string]string{
		"x": notNumber, "": notNumber, "nan": notNumber, " 1": notNumber, "1e5000": notNumber,
		"-1": negative, "-0.0011": negative, "-inf": negative, "inf": negative, "1e30": negative,
		"9223372036854775.807": `["k" "a"]`, "-0.001": `["k" "a"]`, "0": `["k" "a"]`, "-0": `["k" "a"]`, "0.0001": `["k" "a"]`, "1e10": `["k" "a"]`, "0x10": `["k" "a"]`,
	} {
		if got := c.do("BRPOP", "k", text); got != want {
			t.Errorf("with a timeout of %s, BRPOP returns %s, want %s", text, got, want)
		}
		if want[0] == '[' {
			c.do("RPUSH", "k", "a")
		}
	}
}

// TestNoElementIsLost lets clients wait with short timeouts while others push. Each element must arrive exactly once.
func TestNoElementIsLost(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		const consumers, elements = 6, 2000
		var (
			wg   sync.WaitGroup
			mu   sync.Mutex // guards seen
			seen = map[string]int{}
		)
		for i := range consumers {
			wg.Go(func() {
				c := dialGeneric(t, n.addr)
				for {
					got := c.do("BLPOP", "a", "b", []string{"0", "0.001"}[i%2])
					if got == "*-1" {
						continue
					}
					words := strings.Fields(strings.Trim(got, "[]"))
					if words[1] == `"end"` {
						return
					}
					mu.Lock()
					seen[words[1]]++
					mu.Unlock()
				}
			})
		}
		var pushers sync.WaitGroup
		for _, key := range []string{"a", "b"} {
			pushers.Go(func() {
				c := dialGeneric(t, n.addr)
				for i := range elements {
					c.do("RPUSH", key, key+strconv.Itoa(i))
				}
			})
		}
		pushers.Wait()
		eventually(t, "all elements are taken", func() bool { return n.c.do("EXISTS", "a", "b") == ":0" })
		for range consumers {
			n.c.do("RPUSH", "a", "end")
		}
		wg.Wait()
		n.do(genericStep{"EXISTS a b", ":0"})
		if len(seen) != 2*elements {
			t.Errorf("%d elements have arrived, want %d", len(seen), 2*elements)
		}
		for e, times := range seen {
			if times != 1 {
				t.Errorf("%s has arrived %d times", e, times)
			}
		}
	})
}

// TestPushesWhileClientsBlock lets one client push just when another begins to wait.
func TestPushesWhileClientsBlock(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		c := dialGeneric(t, n.addr)
		for i := range 500 {
			c.send("BLPOP", "k", "0")
			n.c.send("RPUSH", "k", strconv.Itoa(i))
			n.gets(c, fmt.Sprintf(`["k" "%d"]`, i))
			n.gets(n.c, ":1")
		}
	})
}

func TestBlockedClientsInReports(t *testing.T) {
	inOneSlot(t)
	n := startNode(t)
	p, other := n.dial(), n.dial()
	id := p.number()
	p.send("BLPOP k 0")
	eventually(t, "the client is blocked", func() bool { return n.srv.waits.count() == 1 })
	if list := other.do("CLIENT LIST ID " + id); !strings.Contains(list, " flags=b ") {
		t.Errorf("CLIENT LIST shows %s", list)
	}
	n.front.Close()
	if rest := p.rest(); rest != "" {
		t.Errorf("when the server stops, a blocked client gets %q", rest)
	}
}

func TestBlockedClientsInInfo(t *testing.T) {
	inOneSlot(t)
	n := startAdminNode(t)
	c := n.dial(2)
	n.dial(2).send("BLPOP", "k", "0")
	eventually(t, "INFO counts the blocked client", func() bool {
		return strings.Contains(c.text("INFO", "clients"), "\nblocked_clients:1\r")
	})
}

// TestLateErrorsInInfo checks that INFO counts the errors with which a wait ends.
func TestLateErrorsInInfo(t *testing.T) {
	inOneSlot(t)
	n := startAdminNode(t)
	c, blocked := n.dial(2), n.dial(2)
	id := strings.Trim(blocked.do("CLIENT", "ID"), ":\r\n")
	c.do("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM")
	block := func(command string) {
		blocked.send(strings.Fields(command)...)
		eventually(t, "the client is blocked", func() bool { return n.srv.waits.count() == 1 })
	}
	block("XREADGROUP GROUP g c BLOCK 0 STREAMS s >")
	c.do("XGROUP", "DESTROY", "s", "g")
	blocked.read()
	block("BLPOP k 0")
	c.do("CLIENT", "UNBLOCK", id, "ERROR")
	blocked.read()
	info := c.text("INFO", "commandstats") + c.text("INFO", "errorstats") + c.text("INFO", "stats")
	for _, want := range []string{
		`cmdstat_xreadgroup:calls=1,.*,rejected_calls=0,failed_calls=1\r`, `errorstat_NOGROUP:count=1\r`,
		`cmdstat_blpop:calls=1,.*,rejected_calls=0,failed_calls=1\r`, `errorstat_UNBLOCKED:count=1\r`,
		`total_error_replies:2\r`,
	} {
		if !regexp.MustCompile(want).MatchString(info) {
			t.Errorf("%s is not in\n%s", want, info)
		}
	}
}
