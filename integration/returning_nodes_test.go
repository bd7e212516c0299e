package integration

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"
)

// checkFirstReads reads keys through nodes that have just started or resumed. The first answer that is not a refusal
// must be the wanted value, "" for none.
func checkFirstReads(t *testing.T, nodes []*clusterNode, keys []string, want func(key string) string) {
	t.Helper()
	var wrong errorList
	refusals := make([]int, len(nodes))
	forEachNode(nodes, func(i int, n *clusterNode) {
		for _, key := range keys {
			f, refused, err := n.firstAnswer("GET", key)
			if err != nil || f.null != (want(key) == "") || f.str() != want(key) {
				wrong.add("%s: the first answer to GET %s is %q, error %v; want %q", n.name, key, f.raw, err, want(key))
			}
			refusals[i] += refused
		}
	})
	wrong.report(t)
	t.Logf("%d keys were read through each of %d nodes; before that, the nodes refused %v reads", len(keys),
		len(nodes), refusals)
}

func deletedValue(string) string { return "" }

// checkLost fails the test with LOST WRITE if a key has another value than want through one of the nodes; "" is for
// no value.
func (c *testCluster) checkLost(t *testing.T, key, want string) {
	t.Helper()
	for _, n := range c.nodes {
		if f := n.mustDoRouted("GET", key); f.str() != want || f.null != (want == "") {
			lostWrite(t, "through %s, %s is %q, want %q", n.name, key, f.raw, want)
		}
	}
}

// TestReplicationFallback writes keys while only one of their owners runs, so that another node stands in for the
// others. When these return, they must not answer with what they had.
func TestReplicationFallback(t *testing.T) {
	for _, test := range []struct {
		name       string
		away, back func(n *clusterNode)
		paused     bool
	}{
		{"killed", (*clusterNode).kill, (*clusterNode).launch, false},
		{"paused", (*clusterNode).pause, (*clusterNode).resume, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := startCluster(t, 5, clusterOptions{noNudge: true})
			owners := c.ownersOf("fallback")
			stays, missing := owners[0], owners[1:]
			keys := c.keysOwnedBy(owners, "fallback", 12)
			want := func(key string) string { return "after " + key }
			for _, key := range keys[:6] {
				stays.mustDo("SET", key, "before")
			}
			conns := map[*clusterNode]*conn{}
			for _, n := range missing {
				conns[n] = mustDial(t, n.addr())
				conns[n].mustDo(t, "PING")
			}
			for _, n := range missing {
				test.away(n)
			}
			for _, key := range keys {
				stays.doUntilOK("SET", key, want(key))
			}
			if test.paused { // these reads are in the nodes' sockets when they go on
				for _, n := range missing {
					for _, key := range keys {
						must(t, conns[n].send(appendCommand(nil, "GET", key)))
					}
				}
			}
			for _, n := range missing {
				test.back(n)
			}
			if test.paused {
				for _, n := range missing {
					for _, key := range keys {
						if f, err := conns[n].read(); err != nil || !f.isError() && f.str() != want(key) {
							t.Errorf("%s was resumed, and its reply to GET %s is %q, error %v; want %q", n.name, key,
								f.raw, err, want(key))
						}
					}
				}
			}
			checkFirstReads(t, missing, keys, want)
			for _, n := range missing {
				n.waitReady()
			}
			t.Logf("the cluster was healthy after %v", c.waitHealthy(c.nodes...))
			c.waitSameCopies(keys...)
			for _, n := range c.without(owners...) {
				for _, key := range keys {
					if f, err := n.do("GET", key); err != nil || f.movedTo() == "" {
						t.Errorf("%s does not own %s, but the reply to GET is %q, error %v; want MOVED", n.name, key,
							f.raw, err)
					}
				}
			}
		})
	}
}

// TestReplicationWiped writes keys to two of three owners, one of which then loses all its data. The third owner and
// the empty one must not outvote the one that has the writes.
func TestReplicationWiped(t *testing.T) {
	for _, test := range []struct {
		name, engine string
		wipe         func(n *clusterNode)
	}{
		{"a deleted directory", "bitcask", func(n *clusterNode) { must(n.t, os.RemoveAll(n.dir)) }},
		{"the memory engine", "memory", func(*clusterNode) {}},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := startCluster(t, 3, clusterOptions{engine: test.engine})
			intact, wiped, missed := c.nodes[0], c.nodes[1], c.nodes[2]
			var keys []string
			for i := range 30 {
				keys = append(keys, fmt.Sprintf("wiped:%d", i))
			}
			deleted := keys[:5]
			want := func(key string) string {
				if slices.Contains(deleted, key) {
					return ""
				}
				return "new " + key
			}
			for _, key := range keys[:20] {
				intact.mustDo("SET", key, "old")
			}
			missed.pause() // it keeps the old values, also with the memory engine
			for _, key := range keys {
				if want(key) == "" {
					wiped.doUntilOK("DEL", key)
				} else {
					wiped.doUntilOK("SET", key, want(key))
				}
			}
			wiped.kill()
			test.wipe(wiped)
			wiped.launch()
			missed.resume()
			checkFirstReads(t, []*clusterNode{missed, wiped, intact}, keys, want)
			wiped.waitReady()
			t.Logf("the cluster was healthy after %v", c.waitHealthy(c.nodes...))
			c.waitSameCopies(keys...)
			for _, key := range deleted {
				c.checkLost(t, key, "")
			}
		})
	}
}

// TestReplicationMissedWrites: an owner misses writes, and comes back.
func TestReplicationMissedWrites(t *testing.T) {
	c := startCluster(t, 3, clusterOptions{race: true, engine: "bitcask", noNudge: true,
		flags: []string{"--fsync", "no"}})
	a, b, away := c.nodes[0], c.nodes[1], c.nodes[2]

	t.Run("a delete that one owner missed", func(t *testing.T) {
		var keys []string
		for i := range 30 {
			keys = append(keys, fmt.Sprintf("deleted:%d", i))
			a.mustDoRouted("SET", keys[i], "value")
		}
		c.waitSameCopies(keys...)
		away.kill()
		for _, key := range keys {
			if f := b.mustDoRouted("DEL", key); f.str() != "1" {
				t.Errorf("the reply to DEL %s is %q, want 1", key, f.raw)
			}
		}
		away.launch()
		checkFirstReads(t, []*clusterNode{away, a}, keys, deletedValue)
		away.waitReady()
		c.waitHealthy(c.nodes...)
		c.waitSameCopies(keys...)
		for _, key := range keys {
			c.checkLost(t, key, "")
		}
		checkNoCopies(t, c.nodes, keys)
	})

	// sendBehind lets the node miss a write of a key. The commands are in its socket when it goes on. If it refuses
	// one it is asked again. twice reports whether one may have been executed twice.
	sendBehind := func(t *testing.T, key string, commands ...[]string) (replies []frame, twice bool) {
		t.Helper()
		c.waitHealthy(c.nodes...)
		a.mustDoRouted("SET", key, "first")
		c.waitSameCopies(key)
		x := mustDial(t, away.addr())
		x.mustDo(t, "PING")
		away.pause()
		a.mustDoRouted("SET", key, "missed")
		for _, command := range commands {
			must(t, x.send(appendCommand(nil, command...)))
		}
		away.resume()
		for range commands {
			f, err := x.read()
			must(t, err)
			replies = append(replies, f)
		}
		for i, f := range replies {
			if refuses(f) {
				twice = twice || f.errorCode() == noQuorum
				again, _, err := away.firstAnswer(commands[i]...)
				must(t, err)
				replies[i] = again
			}
		}
		return replies, twice
	}

	t.Run("a SET through an owner that missed the last write", func(t *testing.T) {
		for i := range 5 {
			key := fmt.Sprintf("blind:%d", i)
			if f, _ := sendBehind(t, key, []string{"SET", key, "last"}); f[0].str() != "OK" {
				t.Errorf("the reply to SET is %q, want OK", f[0].raw)
			}
			c.checkLost(t, key, "last")
			c.waitSameCopies(key)
			c.checkLost(t, key, "last")
		}
	})

	t.Run("a DEL through an owner that missed the last write", func(t *testing.T) {
		for i := range 5 {
			key := fmt.Sprintf("del:%d", i)
			if f, twice := sendBehind(t, key, []string{"DEL", key}); f[0].str() != "1" && !twice {
				t.Errorf("the reply to DEL is %q, want 1", f[0].raw)
			}
			c.checkLost(t, key, "")
			c.waitSameCopies(key)
			c.checkLost(t, key, "")
		}
	})

	t.Run("SET NX and APPEND through an owner that missed the last write", func(t *testing.T) {
		key := "nx"
		f, twice := sendBehind(t, key, []string{"SET", key, "nx", "NX"}, []string{"APPEND", key, "+"})
		if !f[0].null {
			t.Errorf("the reply to SET NX is %q, want null: the key exists", f[0].raw)
		}
		c.waitSameCopies(key)
		if twice {
			return
		}
		if f[1].str() != "7" {
			t.Errorf("the reply to APPEND is %q, want 7", f[1].raw)
		}
		c.checkLost(t, key, "missed+")
	})
}

// TestReplicationStoppedCoordinator pauses a node again and again while it executes INCRs, and another node goes on
// meanwhile. When the node is resumed it must undo nothing.
func TestReplicationStoppedCoordinator(t *testing.T) {
	c := startCluster(t, 3, clusterOptions{noNudge: true})
	paused, other := c.nodes[0], c.nodes[1]
	rounds := 6
	if soak() {
		rounds = 40
	}
	const key, batch = "stopped", 300
	seen := map[string]bool{}
	sent, acked := 0, 0
	count := func(f frame, err error) {
		if err == nil && (f.errorCode() == clusterDown || f.movedTo() != "") {
			return // it was not executed
		}
		sent++
		if err == nil && !f.isError() {
			acked++
			if seen[f.str()] {
				t.Errorf("two INCRs got the reply %s", f.str())
			}
			seen[f.str()] = true
		}
	}
	for round := range rounds {
		x := mustDial(t, paused.addr())
		var request []byte
		for range batch {
			request = appendCommand(request, "INCR", key)
		}
		must(t, x.send(request))
		before := round * batch / rounds / 2 // replies that are read before the pause
		for range before {
			count(x.read())
		}
		paused.pause()
		had := acked
		eventually(t, agreeTimeout, "another node executes 5 INCRs", func() error {
			f, err := other.do("INCR", key)
			count(f, err)
			if err == nil && acked < had+5 {
				err = fmt.Errorf("it has executed %d, and the last reply is %q", acked-had, f.raw)
			}
			return err
		})
		paused.resume()
		for range batch - before {
			f, err := x.read()
			must(t, err)
			count(f, err)
		}
		c.waitHealthy(c.nodes...)
	}
	c.waitSameCopies(key)
	n, err := strconv.Atoi(c.nodes[2].mustDoRouted("GET", key).str())
	must(t, err)
	t.Logf("%d INCRs were sent and %d acknowledged, and the counter is %d", sent, acked, n)
	if n < acked || n > sent {
		t.Errorf("the counter is %d, want at least the %d acknowledged and at most the %d sent INCRs", n, acked, sent)
	}
}

// TestReplicationPowerLoss kills all nodes of a cluster and starts them again. They answer soon, and with durable
// engines all data is there.
func TestReplicationPowerLoss(t *testing.T) {
	t.Parallel()
	for _, engine := range []string{"bitcask", "memory"} {
		for _, strict := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, strict=%v", engine, strict), func(t *testing.T) {
				c := startCluster(t, 3, clusterOptions{engine: engine, strict: strict, longTimeout: true})
				const keys = 100
				for i := range keys {
					c.nodes[i%3].mustDoRouted("SET", fmt.Sprintf("power:%d", i), fmt.Sprint(i))
				}
				c.nodes[0].mustDoRouted("DEL", "power:0")
				c.killAll()
				began := time.Now()
				startNodes(c.nodes...)
				for i := range keys {
					n := c.nodes[i%3]
					f, _, err := n.firstAnswer("GET", fmt.Sprintf("power:%d", i))
					if err != nil || f.isError() {
						t.Fatalf("%s: the reply to GET power:%d is %q, error %v", n.name, i, f.raw, err)
					}
					want := fmt.Sprint(i)
					if i == 0 {
						want = ""
					}
					if f.str() != want && (engine != "memory" || i == 0) {
						lostWrite(t, "%s: power:%d is %q, want %q", n.name, i, f.raw, want)
					}
				}
				t.Logf("the nodes had answered for all keys %v after the start",
					time.Since(began).Round(time.Millisecond))
				for _, n := range c.nodes {
					if f, _, err := n.firstAnswer("SET", "again:"+n.name, "v"); err != nil || f.str() != "OK" {
						t.Errorf("%s: the reply to SET is %q, error %v; want OK", n.name, f.raw, err)
					}
				}
				c.waitHealthy(c.nodes...)
				for _, n := range c.nodes {
					c.checkLost(t, "again:"+n.name, "v")
				}
			})
		}
	}
}
