package node

import (
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// selecting returns a client of each node that has selected a database.
func selecting(t *testing.T, nodes []*Node, database int) (all []*plainClient) {
	for _, n := range nodes {
		c := dialPlain(t, n)
		c.want("OK", "SELECT", strconv.Itoa(database))
		all = append(all, c)
	}
	return all
}

// awaitAdvance waits until the members use the formats of this version.
func awaitAdvance(t *testing.T, nodes []*Node) {
	for _, c := range selecting(t, nodes, 0) {
		c.await("the formats have advanced", func() bool { return c.figure("rldb_formats_advanced") == 1 })
	}
}

func TestSpreadDatabases(t *testing.T) {
	t.Parallel()
	nodes := startLogging(t, 4, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "all")
	awaitAdvance(t, nodes)
	all := selecting(t, nodes, 2)
	all[0].want("OK", "SET", "k", "v")
	for _, c := range all {
		c.mentions("only an empty database", "CLUSTER", "SPREAD", "2")
	}
	all[0].mentions("out of range", "CLUSTER", "SPREAD", "16")
	all[0].want(1, "DEL", "k")
	waiter, watcher := selecting(t, nodes, 2)[1], all[2]
	waiter.send("BLPOP", "list", "0")
	all[1].await("a client waits", func() bool { return all[1].figure("blocked_clients") == 1 })
	watcher.want("OK", "WATCH", "k")
	all[3].want("OK", "CLUSTER", "SPREAD", "2")
	if got := fmt.Sprint(waiter.read()); !strings.HasPrefix(got, "TRYAGAIN") {
		t.Errorf("a client that waits in the former slot gets %s", got)
	}
	watcher.want("OK", "MULTI")
	watcher.want("QUEUED", "SET", "k", "v")
	watcher.mentions("TRYAGAIN", "EXEC")
	for _, c := range all {
		c.want("OK", "CLUSTER", "SPREAD", "2")
		c.mentions("rldb_spread_databases:2\r", "CLUSTER", "INFO")
		c.want(12182, "CLUSTER", "KEYSLOT", "foo")
	}
	run := func(name string, test func(*testing.T, []*plainClient)) {
		t.Run(name, func(t *testing.T) {
			all := selecting(t, nodes, 2)
			test(t, all)
			all[0].want("OK", "FLUSHALL")
			all[1].want(0, "DBSIZE")
		})
	}
	run("a write is seen at once", testWritesAreSeen)
	run("scans", testScans)
	run("commands", testCommandsInSpreadDatabase)
	run("SYNC", func(t *testing.T, all []*plainClient) {
		all[0].want("OK", "MSET", "a", "1", "b", "2")
		if got := synced(t, nodes[1]); !slices.Equal(got, []string{"2:b", "2:a"}) {
			t.Errorf("SYNC sends %q", got)
		}
	})
	run("eviction", testEvictionInSpreadDatabase)
	t.Run("writes meanwhile", func(t *testing.T) { testSpreadBesideWrites(t, nodes) })
}

func testCommandsInSpreadDatabase(t *testing.T, all []*plainClient) {
	a, b, events := all[0], all[1], all[2]
	a.want("OK", "CONFIG", "SET", "notify-keyspace-events", "Ex")
	defer a.want("OK", "CONFIG", "SET", "notify-keyspace-events", "")
	events.do("SUBSCRIBE", "__keyevent@2__:expired")
	a.want("OK", "SET", "brief", "v", "PX", "1")
	if got := events.read().([]any)[2]; got != "brief" {
		t.Errorf("%v has expired", got)
	}
	b.send("BLMOVE", "from", "to", "LEFT", "LEFT", "0")
	a.want(1, "RPUSH", "from", "job")
	if got := b.read(); got != "job" {
		t.Errorf("BLMOVE returns %v", got)
	}
	a.want("OK", "SET", "weight_job", "heavy", "EX", "1000")
	b.mentions("[heavy]", "SORT", "to", "BY", "nosort", "GET", "weight_*")
	b.want("job", "EVAL", "return redis.call('lindex', redis.call('keys', 't*')[1], 0)", "0")
	b.mentions("db2:keys=2,expires=1,", "INFO", "keyspace")
	a.want(1, "MOVE", "to", "0")
	a.want(1, "COPY", "weight_job", "to", "DB", "3")
	a.want("OK", "FLUSHDB")
	b.mentions("db0:keys=1,expires=0,avg_ttl=0\r\ndb3:keys=1,", "INFO", "keyspace")
	b.want("OK", "SELECT", "0")
	b.want(1, "MOVE", "to", "2")
	a.want(1, "LLEN", "to")
}

func testEvictionInSpreadDatabase(t *testing.T, all []*plainClient) {
	c := all[0]
	for i := range 40 {
		c.want("OK", "SET", "key"+strconv.Itoa(i), strings.Repeat("x", 100_000))
	}
	c.want("OK", "CONFIG", "SET", "maxmemory-policy", "allkeys-random", "maxmemory", "1mb")
	defer c.want("OK", "CONFIG", "SET", "maxmemory-policy", "noeviction", "maxmemory", "0")
	c.await("keys are evicted", func() bool { return c.do("DBSIZE").(int) < 40 })
}

// testSpreadBesideWrites checks that a write which has been acknowledged is found afterwards, whether it has come before
// CLUSTER SPREAD or after it.
func testSpreadBesideWrites(t *testing.T, nodes []*Node) {
	for database := 3; database < 16; database++ {
		all, written := selecting(t, nodes, database), make([]int, len(nodes))
		var wg sync.WaitGroup
		for i, c := range all[1:] {
			wg.Go(func() {
				for range database * (i + 1) / 2 {
					c.do("PING")
				}
				for written[i] < 3 {
					switch reply := c.do("INCR", "key"+strconv.Itoa(i)); {
					case reply == written[i]+1:
						written[i]++
					case !strings.HasPrefix(fmt.Sprint(reply), "TRYAGAIN"):
						t.Errorf("INCR returns %v after %d", reply, written[i])
						return
					}
				}
			})
		}
		all[0].do("CLUSTER", "SPREAD", strconv.Itoa(database))
		wg.Wait()
		all[0].mentions("[3 3 3]", "MGET", "key0", "key1", "key2")
	}
}

// TestSpreadDatabaseLasts restarts all members of a cluster, and adds one.
func TestSpreadDatabaseLasts(t *testing.T) {
	t.Parallel()
	flags := []string{"--forward", "all"}
	nodes := startLogging(t, 3, slog.New(slog.DiscardHandler), flags...)
	awaitAdvance(t, nodes)
	all := selecting(t, nodes, 5)
	all[0].want("OK", "CLUSTER", "SPREAD", "5")
	all[0].want("OK", "CLUSTER", "SPREAD", "6")
	want := fill(all[1], 30)
	all[1].want(100_001, "SETRANGE", want[0], "100000", "x")

	var dirs []string
	for i, c := range all {
		dirs = append(dirs, c.do("CONFIG", "GET", "dir").([]any)[1].(string))
		c.Close()
		nodes[i].Close()
	}
	flags = append(flags, "--cluster", "--cluster-node-timeout", "10000")
	for i, dir := range append(dirs, t.TempDir()) {
		n := startOn(t, dir, flags...)
		defer n.Close()
		if i == 0 {
			nodes, flags = nil, append(flags, "--join", n.Addr())
		}
		nodes = append(nodes, n)
	}
	c := dialPlain(t, nodes[3])
	c.await("the cluster has four members", func() bool { return ready(nodes) })
	for _, c := range selecting(t, nodes, 5) {
		c.await("the member knows the databases", func() bool {
			return strings.Contains(c.do("CLUSTER", "INFO").(string), "rldb_spread_databases:5,6\r")
		})
		if got := names(t, c.do("KEYS", "*")); !slices.Equal(got, want) {
			t.Errorf("the keys are %q", got)
		}
		c.want(len(want), "DBSIZE")
		c.want(100_001, "STRLEN", want[0])
	}
	c.want("OK", "SELECT", "5")
	if copies := c.do("RLDB.KEYS", "5", "0", "100").([]any); len(copies) == 1 {
		t.Error("the new member has got no keys")
	}
}

// TestSpreadOutlivesItsSlot forgets the only owner of some marks.
func TestSpreadOutlivesItsSlot(t *testing.T) {
	t.Parallel()
	flags := strings.Fields("--cluster --engine memory --forward all --n 1 --r 1 --w 1 --cluster-node-timeout 500")
	nodes := []*Node{startOn(t, t.TempDir(), flags...)}
	for range 2 {
		nodes = append(nodes, startOn(t, t.TempDir(), append(flags, "--join", nodes[0].Addr())...))
	}
	for _, n := range nodes {
		defer n.Close()
	}
	c := dialPlain(t, nodes[0])
	c.await("the cluster has three members", func() bool { return ready(nodes) })
	awaitAdvance(t, nodes)
	for d := 1; d < 16; d++ {
		c.await("the database is spread", func() bool { return c.do("CLUSTER", "SPREAD", strconv.Itoa(d)) == "OK" })
	}
	marks := func(n *Node) (count int) {
		for d := range uint8(16) {
			if n.store.HasMark(d) {
				count++
			}
		}
		return count
	}
	slices.SortFunc(nodes, func(a, b *Node) int { return marks(b) - marks(a) })
	id := dialPlain(t, nodes[0]).do("CLUSTER", "MYID").(string)
	nodes[0].Close()
	c = dialPlain(t, nodes[1])
	c.await("the member is forgotten", func() bool { return c.do("CLUSTER", "FORGET", id) == "OK" })
	c.await("the others have all marks", func() bool { return marks(nodes[1])+marks(nodes[2]) >= 15 })
}
