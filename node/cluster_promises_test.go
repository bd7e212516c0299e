package node

import (
	"log/slog"
	"os"
	"regexp"
	"testing"
	"time"
)

// TestPromisesOfAHealthyCluster checks sentences of docs/promises.md that need no fault.
func TestPromisesOfAHealthyCluster(t *testing.T) {
	nodes := startLogging(t, 3, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "yes", "--lua-time-limit", "0")
	t.Run("time behind a slow script", func(t *testing.T) { testTimeBehindAScript(t, nodes) })
	t.Run("pipelines", func(t *testing.T) { testSeries(t, nodes[0]) })
	t.Run("commands on one key share a write", func(t *testing.T) { testSeriesShareAWrite(t, nodes) })
	t.Run("a push serves one waiter", func(t *testing.T) { testPushServesOneWaiter(t, nodes) })

	t.Run("recipes", func(t *testing.T) {
		page, err := os.ReadFile("../docs/promises.md")
		script := regexp.MustCompile("(?s)```lua\n(.*?)```").FindSubmatch(page)
		if err != nil || script == nil {
			t.Fatalf("the page has no script: %v", err)
		}
		for i, n := range nodes { // each node gets the same requests
			c := dialPlain(t, n)
			c.do("EVAL", string(script[1]), "2", "{counter}", "{counter}:1")
			c.want("1", "GET", "{counter}")
			if got := c.do("SET", "mine", "TOKEN", "NX", "PX", "600000"); (got == "OK") != (i == 0) {
				t.Errorf("try %d to take the lock: %v", i+1, got)
			}
			c.want("TOKEN", "GET", "mine")
		}
	})
}

// want checks the reply to a command.
func (c *plainClient) want(reply any, words ...string) {
	c.t.Helper()
	if got := c.do(words...); got != reply {
		c.t.Errorf("%q: got %v, want %v", words, got, reply)
	}
}

// testTimeBehindAScript has commands wait for a script at all nodes while a lock expires. They must run by the time at
// which the script ends.
func testTimeBehindAScript(t *testing.T, nodes []*Node) {
	const life = 300 * time.Millisecond
	c, script := dialPlain(t, nodes[0]), dialPlain(t, nodes[0])
	c.want("OK", "SET", "{l}lock", "holder", "NX")
	c.want(1, "SADD", "{l}set", "m")
	c.want(1, "PEXPIRE", "{l}lock", "300")
	expired := time.Now().Add(life + 100*time.Millisecond)
	script.send("EVAL", "while true do end", "1", "{l}set")
	var leader *plainClient
	all := []*plainClient{c, dialPlain(t, nodes[1]), dialPlain(t, nodes[2])}
	c.await("the script runs", func() bool {
		for _, x := range all {
			if x.do("FUNCTION", "STATS").([]any)[1] != nil {
				leader = x
			}
		}
		return leader != nil
	})

	var renewals []*plainClient
	for _, n := range nodes {
		x := dialPlain(t, n)
		x.send("PEXPIRE", "{l}lock", "600000")
		renewals = append(renewals, x)
	}
	taker := dialPlain(t, nodes[0])
	taker.send("SET", "{l}other", "v", "NX", "PX", "600000")
	c.await("the lock has expired", func() bool { return time.Now().After(expired) })
	ended := time.Now()
	leader.want("OK", "SCRIPT", "KILL")
	script.read()

	for _, x := range renewals {
		if got := x.read(); got != 0 {
			t.Errorf("PEXPIRE of the expired lock: %v", got)
		}
	}
	c.want(nil, "GET", "{l}lock")
	taker.read()
	const apart = 50 // ms, by which the times of the nodes may differ
	if at, _ := c.do("PEXPIRETIME", "{l}other").(int); int64(at) < ended.UnixMilli()+600_000-apart {
		t.Errorf("a lock that was taken after %d expires at %d", ended.UnixMilli(), at)
	}
}
