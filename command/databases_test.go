package command

import (
	"strings"
	"testing"
)

// TestDatabases checks the commands on databases. The replies are those of redis-server 7.0.
func TestDatabases(t *testing.T) {
	notByCoordinator(t, "each database has a log of its own")
	const outOf32Bits = "-ERR value is out of range, value must between -2147483648 and 2147483647"
	const outOfRange = "-ERR DB index is out of range"
	playInOneSlot(t, []genericStep{
		{"SELECT 0", "+OK"},
		{"SELECT 16", outOfRange},
		{"SELECT -1", outOfRange},
		{"SELECT x", "-ERR value is not an integer or out of range"},
		{"SELECT -2147483649", outOf32Bits},
		{"SELECT 9223372036854775808", "-ERR value is not an integer or out of range"},
		{"SELECT", "-ERR wrong number of arguments for 'select' command"},

		{"SET a 0", "+OK"},
		{"SELECT 1", "+OK"},
		{"GET a", "nil"},
		{"DBSIZE", ":0"},
		{"MSET a 1 b 1 c 1 d 1 e 1 f 1 g 1 h 1 i 1 j 1", "+OK"},
		{"DBSIZE", ":10"},
		{"MGET a j k", `["1" "1" nil]`},
		{"KEYS a*", `["a"]`},
		{"SCAN 0 MATCH a COUNT 100", `["0" ["a"]]`},
		{"SELECT 15", "+OK"},
		{"RANDOMKEY", "nil"},
		{"SET z 15", "+OK"},
		{"RANDOMKEY", `"z"`},

		{"MOVE z 15", "-ERR source and destination objects are the same"},
		{"MOVE z 16", outOfRange},
		{"MOVE z x", "-ERR value is not an integer or out of range"},
		{"MOVE z 2147483648", outOf32Bits},
		{"MOVE z", "-ERR wrong number of arguments for 'move' command"},
		{"MOVE missing 1", ":0"},
		{"EXPIRE z 100", ":1"},
		{"MOVE z 1", ":1"},
		{"EXISTS z", ":0"},
		{"SET z again", "+OK"},
		{"MOVE z 1", ":0"},
		{"SELECT 1", "+OK"},
		{"GET z", `"15"`},
		{"TTL z", "about :100"},

		{"COPY z z", "-ERR source and destination objects are the same"},
		{"COPY z z DB 1", "-ERR source and destination objects are the same"},
		{"COPY z z DB 16", outOfRange},
		{"COPY z z DB 15", ":0"},
		{"COPY z z REPLACE DB 15", ":1"},
		{"COPY z y DB 15", ":1"},
		{"SELECT 15", "+OK"},
		{"MGET y z", `["15" "15"]`},

		{"SWAPDB 0 0", "+OK"},
		{"SWAPDB 0 16", outOfRange},
		{"SWAPDB 1 x", "-ERR invalid second DB index"},
		{"SWAPDB x 1", "-ERR invalid first DB index"},
		{"SWAPDB 2147483648 0", "-ERR invalid first DB index"},
		{"SWAPDB 0", "-ERR wrong number of arguments for 'swapdb' command"},
		{"SWAPDB 0 15", "+OK"},
		{"KEYS *", `["a"]`},
		{"GET a", `"0"`},
		{"SELECT 0", "+OK"},
		{"MGET a y z", `[nil "15" "15"]`},

		{"RPUSH l 2 1", ":2"},
		{"MSET w_1 5 w_2 4", "+OK"},
		{"SORT l BY w_* GET # GET w_*", `["2" "4" "1" "5"]`},

		{"FLUSHDB", "+OK"},
		{"DBSIZE", ":0"},
		{"SELECT 1", "+OK"},
		{"DBSIZE", ":11"},
		{"FLUSHALL", "+OK"},
		{"DBSIZE", ":0"},
		{"SELECT 15", "+OK"},
		{"DBSIZE", ":0"},
	})
}

// TestDatabaseInScript checks that SELECT in a script applies only to the rest of the script.
func TestDatabaseInScript(t *testing.T) {
	notByCoordinator(t, "each database has a log of its own")
	playInOneSlot(t, []genericStep{
		{"SELECT 2", "+OK"},
		{`EVAL "redis.call('set', KEYS[1], 'two') redis.call('select', 3) redis.call('set', KEYS[1], 'three')" 1 k`, "nil"},
		{`EVAL "return redis.call('move', KEYS[1], 4)" 1 k`, ":1"},
		{"EXISTS k", ":0"},
		{"SELECT 3", "+OK"},
		{"GET k", `"three"`},
		{"SELECT 4", "+OK"},
		{"GET k", `"two"`},
	})
}

// TestDatabaseInTransaction checks that SELECT applies to the later commands of a transaction and to
// those after it, and that WATCH remembers the database.
func TestDatabaseInTransaction(t *testing.T) {
	notByCoordinator(t, "each database has a log of its own")
	playInOneSlot(t, []genericStep{
		{"MULTI", "+OK"},
		{"SET k 0", "+QUEUED"},
		{"SELECT 1", "+QUEUED"},
		{"SET k 1", "+QUEUED"},
		{"SELECT 16", "+QUEUED"},
		{"GET k", "+QUEUED"},
		{"DBSIZE", "+QUEUED"},
		{"SELECT 2", "+QUEUED"},
		{"GET k", "+QUEUED"},
		{"EXEC", `[+OK +OK +OK -ERR DB index is out of range "1" :1 +OK nil]`},
		{"DBSIZE", ":0"},
		{"SELECT 0", "+OK"},
		{"GET k", `"0"`},

		{"WATCH k", "+OK"},
		{"SELECT 1", "+OK"},
		{"SET k changed", "+OK"},
		{"MULTI", "+OK"},
		{"GET k", "+QUEUED"},
		{"EXEC", `["changed"]`},
		{"WATCH k", "+OK"},
		{"SELECT 0", "+OK"},
		{"MOVE k 2", ":1"},
		{"MULTI", "+OK"},
		{"DBSIZE", "+QUEUED"},
		{"EXEC", `[:0]`},
	})
}

// TestWatchInDatabase checks that a change of a watched key counts, whichever database is selected
// when EXEC comes.
func TestWatchInDatabase(t *testing.T) {
	notByCoordinator(t, "a cluster has one database")
	n := startNode(t)
	p, other := n.dial(), n.dial()
	for _, change := range []string{"SET k 2", "MOVE k 5", "SWAPDB 1 2", "FLUSHDB", "FLUSHALL"} {
		p.do("SELECT 1")
		p.do("SET k 1")
		p.do("WATCH k")
		p.do("SELECT 2")
		other.do("SELECT 1")
		other.do(change)
		p.do("MULTI")
		p.do("PING")
		if got := p.do("EXEC"); got != "*-1\r\n" {
			t.Errorf("%s does not count: %q", change, got)
		}
		other.do("FLUSHALL")
	}
}

// TestDatabaseOfClient checks where else a client's database shows, and that a pipeline may change it.
func TestDatabaseOfClient(t *testing.T) {
	notByCoordinator(t, "a cluster has one database")
	n := startNode(t)
	p, m := n.dial(), n.dial()
	m.do("MONITOR")
	p.send("SET k 0", "SELECT 3", "SET k 3", "GET k", "SELECT 0", "GET k", "SELECT 3")
	p.want("+OK\r\n", "+OK\r\n", "+OK\r\n", "$1\r\n3\r\n", "+OK\r\n", "$1\r\n0\r\n", "+OK\r\n")
	for _, want := range []string{" [0 ", " [3 ", " [3 ", " [3 ", " [0 ", " [0 ", " [3 "} {
		if line := m.read(); !strings.Contains(line, want) {
			t.Errorf("MONITOR shows %q, want database%s", line, want)
		}
	}
	if info := p.do("CLIENT INFO"); !strings.Contains(info, " db=3 ") {
		t.Errorf("CLIENT INFO: %q", info)
	}
	if info := p.do("INFO keyspace"); !strings.Contains(info, "db0:keys=1,expires=0,avg_ttl=0\r\ndb3:keys=1,expires=0,avg_ttl=0\r\n") {
		t.Errorf("INFO keyspace: %q", info)
	}
	p.do("RESET")
	if v := p.do("GET k"); v != "$1\r\n0\r\n" {
		t.Errorf("after RESET: %q", v)
	}
}

// TestSwapAndWatch swaps databases with watched keys. The replies are those of redis-server 7.0.
func TestSwapAndWatch(t *testing.T) {
	const changed = "*-1"
	notByCoordinator(t, "it has only one database")
	var steps []genericStep
	for _, x := range []struct {
		before string // done in database 1
		then   string
		key    string
		want   string
	}{
		{"PING", "SWAPDB 0 1", "here", changed},
		{"SET there x", "SWAPDB 0 1", "there", changed},
		{"SET here x", "SWAPDB 1 0", "here", changed},
		{"PING", "SWAPDB 0 1", "nowhere", `["nowhere"]`},
		{"PING", "SWAPDB 0 1; SWAPDB 0 1", "here", changed},
		{"PING", "SWAPDB 0 1; SWAPDB 0 1", "nowhere", `["nowhere"]`},
		{"PING", "SWAPDB 1 2", "here", `["here"]`},
		{"PING", "SET nowhere x; SWAPDB 0 1", "nowhere", changed},
		{"SET there x", "SWAPDB 0 1; SWAPDB 0 1", "there", changed},
		{"SET there x", "SWAPDB 1 2; SWAPDB 1 2", "there", `["there"]`},
	} {
		steps = append(steps, genericStep{"FLUSHALL", "+OK"}, genericStep{"SET here 0", "+OK"}, genericStep{"SELECT 1", "+OK"},
			genericStep{x.before, ""}, genericStep{"SELECT 0", "+OK"}, genericStep{"WATCH " + x.key, "+OK"})
		for cmd := range strings.SplitSeq(x.then, "; ") {
			steps = append(steps, genericStep{cmd, "+OK"})
		}
		steps = append(steps, genericStep{"MULTI", "+OK"}, genericStep{"ECHO " + x.key, "+QUEUED"}, genericStep{"EXEC", x.want})
	}
	for i := range steps {
		if steps[i].want == "" {
			steps[i].want = "+" + map[bool]string{true: "PONG", false: "OK"}[steps[i].cmd == "PING"]
		}
	}
	playIn(t, 2, steps)
}

// TestSwapWakesClients lets clients wait for keys that another database has.
func TestSwapWakesClients(t *testing.T) {
	notByCoordinator(t, "databases cannot be swapped")
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		n.do(genericStep{"SELECT 1", "+OK"}, genericStep{"RPUSH l a b", ":2"})
		first, second, other := n.blocked("BLPOP l 0"), n.blocked("BLPOP k l 0"), n.blocked("BLPOP k 0")
		n.do(genericStep{"SWAPDB 0 1", "+OK"})
		n.gets(first, `["l" "a"]`)
		n.gets(second, `["l" "b"]`)
		n.waiting(1)
		n.do(genericStep{"RPUSH k 1", ":1"}, genericStep{"MULTI", "+OK"}, genericStep{"SWAPDB 1 0", "+QUEUED"},
			genericStep{"EXEC", "[+OK]"})
		n.gets(other, `["k" "1"]`)
	})
}
