package integration

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

var forwarding = []string{"--forward", "yes"}

// connectTo returns a connection to a node that uses a database.
func (n *clusterNode) connectTo(database int) *conn {
	n.t.Helper()
	c := mustDial(n.t, n.addr())
	c.timeout = agreeTimeout
	c.mustDo(n.t, "SELECT", strconv.Itoa(database))
	return c
}

// byRole returns the primary of a key in a database, and the other nodes.
func (c *testCluster) byRole(database int, key string) (primary *clusterNode, others []*clusterNode) {
	c.t.Helper()
	slot, _ := strconv.Atoi(c.nodes[0].connectTo(database).mustDo(c.t, "CLUSTER", "KEYSLOT", key).str())
	ranges, err := c.nodes[0].slotRanges()
	must(c.t, err)
	r := ranges[slices.IndexFunc(ranges, func(r slotRange) bool { return r.from <= slot && slot <= r.to })]
	primary = c.nodes[slices.IndexFunc(c.nodes, func(n *clusterNode) bool { return n.addr() == r.addr })]
	return primary, c.without(primary)
}

// says fails the test unless a command has a reply, whose lines are separated by spaces here.
func says(t *testing.T, c *conn, want string, args ...string) {
	t.Helper()
	f, err := c.do(args...)
	if got := strings.TrimSpace(strings.ReplaceAll(string(f.raw), "\r\n", " ")); err != nil || !strings.HasPrefix(got+"$", want) {
		t.Errorf("%q: %q, %v; want %q", args, got, err, want)
	}
}

// waitSameValues waits until each key has one value on so many nodes, and none on the others.
func (c *testCluster) waitSameValues(copies, database int, keys ...string) {
	c.t.Helper()
	c.wait(repairTimeout, "the owners have the same values", c.nodes, func() error {
		digests := make([]map[string]int, len(keys))
		for _, n := range c.nodes {
			x := n.connectTo(database)
			for i, d := range x.mustDo(c.t, append([]string{"DEBUG", "DIGEST-VALUE"}, keys...)...).elems {
				if digests[i] == nil {
					digests[i] = map[string]int{}
				}
				if strings.Trim(d.str(), "0") != "" {
					digests[i][d.str()]++
				}
			}
			x.Close()
		}
		for i, all := range digests {
			for _, n := range all {
				if n != copies || len(all) > 1 {
					return fmt.Errorf("the digests of %s are %v", keys[i], all)
				}
			}
		}
		return nil
	})
}

// TestExactUnderFaults lets clients work on counters, queues, sets, streams and locks, and others on keys in several slots,
// while nodes fail in every way, and are added and removed. Nothing is lost or done twice. The victims are the sequencer and the
// leader of a queue in turn. The long form has all sizes with all engines, each fault for both victims, and a storm.
func TestExactUnderFaults(t *testing.T) {
	forEachCluster(t, "bitcask", 5, testExactUnderFaults)
}

func testExactUnderFaults(t *testing.T, engine string, size int) {
	o, copies := clusterOptions{engine: engine, flags: forwardingAll}, 3
	if size == 5 && engine != "lsm" {
		o.flags, copies = append([]string{"--n", "5", "--r", "3", "--w", "3"}, forwardingAll...), 5
	}
	c := startFaultyCluster(t, size, o)
	l, across := startExactLoad(t, c.nodes), startAcrossLoad(t, c.nodes, false)
	both, faults := faultLoads{l, across}, c.faults
	if soak() {
		faults = slices.Repeat(faults, 2)
	}
	if soak() && engine != "memory" {
		c.storm(time.Minute, both, func() { l.phase.Add(1) })
	}
	first := rand.IntN(2)
	for i, f := range slices.Concat(faults, c.changes(both)) {
		phase := int(l.phase.Add(1))
		victim, _ := c.byRole(phase%2, exactKey("queue", phase))
		if (first+i%len(c.faults)+i/len(c.faults))%2 == 0 {
			victim, _ = c.byRole(0, inSlotZero)
			f.name += ", as the sequencer"
		}
		c.undergo(f, victim, both, 300)
	}
	l.end()
	across.end()
	l.check(t, c.nodes[0])
	across.check(t, c.nodes[0])
	for phase := range int(l.phase.Load()) + 1 {
		var keys []string
		for _, kind := range []string{"counter", "queue", "set", "stream", "lock"} {
			keys = append(keys, exactKey(kind, phase))
		}
		c.waitSameValues(copies, phase%2, keys...)
	}
	c.checkStopped(engine)
}

// TestDifferentialCluster is TestDifferential in database 1 of a cluster, through a node that must forward every command.
func TestDifferentialCluster(t *testing.T) {
	t.Parallel()
	engines := []string{"bitcask"}
	if soak() {
		engines = allEngines
	}
	forEachEngine(t, engines, func(t *testing.T, engine string) {
		c := startCluster(t, 3, clusterOptions{engine: engine, longTimeout: true, race: soak(), flags: forwarding})
		_, others := c.byRole(1, "")
		ref := startRedis(t, nodeOptions{})
		p := &pair{redisAddr: ref.addr, rldbAddr: others[0].addr(), node: others[0].process, how: newComparisons(),
			timeout: time.Minute, database: "1"}
		names := strings.Fields("strings set counters hashes sets lists sortedsets streams groups blocking waiting watch pages")
		for _, f := range p.families(t) {
			if slices.Contains(names, f.name) {
				t.Run(f.name, func(t *testing.T) { p.play(t, f, commandsWanted(t, engine)/20) })
			}
		}
	})
}

// comparePipelines sends random commands as pipelines to one database, and one by one to another.
func comparePipelines(t *testing.T, together, single *conn) {
	t.Helper()
	commands := strings.Split("LPUSH l a,RPUSH l b c,LPOP l,RPOP l 2,LSET l 1 x,LRANGE l 0 -1,HSET h a 1,HINCRBY h a 1,HSET h b x,"+
		"HINCRBY h b 1,HDEL h a b,ZADD z 1 a,ZINCRBY z 1 b,ZADD z x c,ZPOPMIN z,SADD s a,SREM s a,INCR n,INCRBY m 2,GETSET n x,"+
		"GETSET n 7,INCR l,LPUSH n a,SET n 1,DEL n l,EXPIRE l 1000,PERSIST l", ",")
	random := rand.New(rand.NewPCG(uint64(len(t.Name())), 1))
	for range 15 {
		var pipeline []byte
		var sent []string
		for at := random.IntN(len(commands)); len(sent) < 24; at = (at + random.IntN(5) - 1 + len(commands)) % len(commands) {
			sent, pipeline = append(sent, commands[at]), appendCommand(pipeline, strings.Fields(commands[at])...)
		}
		got, err := together.pipeline(pipeline, len(sent))
		must(t, err)
		for i, command := range sent {
			if want, _ := single.do(strings.Fields(command)...); string(got[i].raw) != string(want.raw) {
				t.Fatalf("reply %d to %q is %q, want %q", i, sent, got[i].raw, want.raw)
			}
		}
	}
}

// TestExactCommands tries what differs between a cluster and one node, on four nodes, one of which is no owner.
func TestExactCommands(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 4, clusterOptions{race: true, longTimeout: true,
		flags: append([]string{"--lua-time-limit", "0"}, forwarding...)})
	primary, others := c.byRole(1, "")
	blocked := func(n *clusterNode, want int) {
		t.Helper()
		eventually(t, agreeTimeout, "the clients wait", func() error {
			if got := n.number("blocked_clients"); got != want {
				return fmt.Errorf("%d do, want %d", got, want)
			}
			return nil
		})
	}

	t.Run("clients wait at any node", func(t *testing.T) {
		for _, n := range c.nodes {
			waiting := n.connectTo(1)
			must(t, waiting.send(appendCommand(nil, "BLMOVE", "jobs", "taken", "LEFT", "LEFT", "0")))
			blocked(n, 1)
			says(t, others[0].connectTo(1), ":1$", "RPUSH", "jobs", n.name)
			if f, err := waiting.read(); f.str() != n.name {
				t.Errorf("a client of %s gets %q, %v", n.name, f.raw, err)
			}
		}
		says(t, primary.connectTo(1), ":4$", "LLEN", "taken")
		says(t, others[0].connectTo(1), "*-1$", "BLPOP", "jobs", "0.05")
	})

	t.Run("a client that has gone takes nothing", func(t *testing.T) {
		for _, n := range c.nodes {
			gone := n.connectTo(1)
			must(t, gone.send(appendCommand(nil, "BLPOP", "left", "0")))
			blocked(n, 1)
			gone.Close()
			blocked(n, 0)
		}
		x := primary.connectTo(1)
		says(t, x, ":1$", "RPUSH", "left", "a")
		says(t, others[0].connectTo(1), "*-1$", "BLPOP", "other", "0.1")
		says(t, x, ":1$", "LLEN", "left")
	})

	t.Run("scripts and functions travel", func(t *testing.T) {
		x := others[1].connectTo(1)
		sha := x.mustDo(t, "SCRIPT", "LOAD", "return redis.call('HINCRBY', 'undeclared', 'f', ARGV[1])").str()
		says(t, x, ":7$", "EVALSHA", sha, "0", "7")
		x.mustDo(t, "FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function(k) return redis.call('HLEN', k[1]) end)")
		says(t, x, ":1$", "FCALL", "f", "1", "undeclared")
		says(t, x, ":1$", "EVAL", "for i = 1, 2e6 do end return redis.call('SADD', 'slow', 'once')", "0")
		for _, n := range c.nodes {
			x := n.connectTo(0)
			says(t, x, "+OK", "SET", "{s}plain", "40")
			says(t, x, ":42$", "EVAL", "redis.call('DEL', KEYS[1]) return redis.call('INCRBY', '{s}plain', 2)", "1", "{s}k")
			says(t, x, "-ERR Script attempted to access a non local key", "EVAL", "return redis.call('GET', 'far')", "1", "{s}k")
		}
	})

	t.Run("pipelines have the replies of single commands", func(t *testing.T) {
		for _, n := range c.nodes {
			comparePipelines(t, n.connectTo(3), primary.connectTo(4))
		}
		x := others[0].connectTo(0)
		x.mustDo(t, "ACL", "SETUSER", "few", "on", ">p", "+@all", "~{p}own")
		x.mustDo(t, "AUTH", "few", "p")
		var b []byte
		for _, key := range []string{"{p}own", "{p}own", "{p}other", "{p}own"} {
			b = appendCommand(b, "INCR", key)
		}
		if got, err := x.pipeline(b, 4); err != nil || got[2].errorCode() != "NOPERM" || got[3].str() != "3" {
			t.Errorf("the replies are %v, %v", got, err)
		}
	})

	t.Run("replies may exceed a message between nodes", func(t *testing.T) {
		x, value := others[0].connectTo(1), strings.Repeat("v", 6<<20)
		for range 3 {
			x.mustDo(t, "RPUSH", "large", value)
		}
		if f := x.mustDo(t, "LPOP", "large", "3"); len(f.elems) != 3 || f.elems[2].str() != value {
			t.Errorf("LPOP returns %d elements", len(f.elems))
		}
	})

	t.Run("rights hold at the leader", func(t *testing.T) {
		x := others[0].connectTo(1)
		x.mustDo(t, "ACL", "SETUSER", "u", "on", ">p", "+@all", "~own")
		x.mustDo(t, "AUTH", "u", "p")
		says(t, x, "-ERR The user executing the script can't access", "EVAL", "return redis.call('GET', 'secret')", "0")
	})

	t.Run("plain and exact commands on one key keep their order", func(t *testing.T) {
		for _, n := range c.nodes {
			x, key := n.connectTo(0), "order:"+n.name
			var b []byte
			for _, command := range []string{"SET 1", "INCR", "SET 10", "SET 20", "APPEND 5", "GET", "DEL", "SET 7", "INCR", "TYPE"} {
				b = appendCommand(b, slices.Insert(strings.Fields(command), 1, key)...)
			}
			replies, err := x.pipeline(b, 10)
			must(t, err)
			got := ""
			for _, f := range replies {
				got += f.str() + " "
			}
			if want := "OK 2 OK OK 3 205 1 OK 8 string "; got != want {
				t.Errorf("through %s: %q, want %q", n.name, got, want)
			}
			says(t, x, "-WRONGTYPE", "LPUSH", key, "x")
			says(t, x, ":1$", "DEL", key)
			says(t, x, ":1$", "LPUSH", key, "x")
			says(t, x, "-WRONGTYPE", "GET", key)
			says(t, x, ":2$", "WAIT", "2", "0")
			says(t, x, "+OK", "SET", key, "v")
			says(t, x, "$1 v$", "GET", key)
		}
	})

	t.Run("siblings of a logged string", func(t *testing.T) {
		owner, _ := c.byRole(0, "both")
		x := owner.connectTo(0)
		says(t, x, ":1$", "INCR", "both")
		x.mustDo(t, "RLDB.PUT", "both", "5")
		says(t, x, "$1 5$", "GET", "both")
		shown := x.mustDo(t, "RLDB.GET", "both")
		if n := len(shown.elems[3].elems); n != 2 {
			t.Errorf("there are %d values, want 2: %q", n, shown.raw)
		}
		says(t, x, ":6$", "INCR", "both")
		says(t, x, "-STALE", "RLDB.PUT", "both", "v", "CONTEXT", shown.elems[1].str())
		says(t, x, ":2$", "RLDB.DEL", "both", "CONTEXT", x.mustDo(t, "RLDB.GET", "both").elems[1].str())
		says(t, x, ":0$", "EXISTS", "both")
	})

	t.Run("a key is counted and listed once", func(t *testing.T) {
		for _, n := range c.nodes {
			n.mustDo("FLUSHALL")
		}
		x := others[0].connectTo(0)
		for i := range 90 {
			key := fmt.Sprint("{one}", i)
			x.mustDo(t, "SET", key, "1")
			x.mustDo(t, []string{"GET", "INCR", "DEL"}[i%3], key)
		}
		owner, _ := c.byRole(0, "{one}")
		x = owner.connectTo(0)
		says(t, x, ":60$", "DBSIZE")
		seen := 0
		for cursor := "0"; ; {
			f := x.mustDo(t, "SCAN", cursor, "COUNT", "7")
			cursor, seen = f.elems[0].str(), seen+len(f.elems[1].elems)
			if cursor == "0" {
				break
			}
		}
		if seen != 60 {
			t.Errorf("SCAN lists %d keys, want 60", seen)
		}
	})

	t.Run("any node knows all keys of a database", func(t *testing.T) {
		for _, n := range c.nodes {
			x := n.connectTo(2)
			says(t, x, "+OK", "MSET", "a", "1", "b", "2")
			says(t, x, ":1$", "PEXPIRE", "b", "1")
			eventually(t, agreeTimeout, "the leader removes the expired key", func() error {
				if got := x.mustDo(t, "DBSIZE").str(); got != "1" {
					return errors.New("there are " + got)
				}
				return nil
			})
			says(t, x, "*1 $1 a$", "KEYS", "*")
			says(t, x, "+OK", "FLUSHDB")
			says(t, x, "$-1$", "RANDOMKEY")
		}
	})

	t.Run("without forward", func(t *testing.T) {
		x := primary.connectTo(0)
		x.mustDo(t, "CONFIG", "SET", "forward", "no")
		says(t, x, "-ERR SELECT is not allowed in cluster mode", "SELECT", "1")
	})
}

// TestExactWithoutMajority pauses two of the three owners of some keys. Strings can still be set and read, exact commands
// are refused, and afterwards the SET has taken effect.
func TestExactWithoutMajority(t *testing.T) {
	c := startCluster(t, 5, clusterOptions{flags: forwarding})
	primary, others := c.byRole(0, "{k}")
	x := primary.connectTo(0)
	says(t, x, ":1$", "INCR", "{k}counter")
	says(t, x, ":1$", "SADD", "{k}set", "m")
	says(t, x, ":2$", "WAIT", "2", "0")
	owners := slices.DeleteFunc(others, func(n *clusterNode) bool {
		return strings.Trim(n.mustDo("DEBUG", "DIGEST-VALUE", "{k}set").elems[0].str(), "0") == ""
	})
	for _, n := range owners {
		n.pause()
	}
	c.waitAgreed(c.without(owners...)...)
	says(t, x, "-CLUSTERDOWN", "SCARD", "{k}set") // it ends when this node, too, has noticed the pause
	says(t, x, "-CLUSTERDOWN", "INCR", "{k}counter")
	says(t, x, "-CLUSTERDOWN", "SET", "{k}set", "v")
	says(t, x, "$1 1$", "GET", "{k}counter")
	says(t, x, "+OK", "SET", "{k}counter", "41")
	says(t, x, "$2 41$", "GET", "{k}counter")
	for _, n := range owners {
		n.resume()
	}
	c.waitHealthy(c.nodes...)
	says(t, owners[0].connectTo(0), ":42$", "INCR", "{k}counter")
	says(t, owners[1].connectTo(0), ":1$", "SCARD", "{k}set")
}

// TestOneElementOfAMillion lets a follower miss the change of one field of a large hash. It gets little more than that.
func TestOneElementOfAMillion(t *testing.T) {
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", longTimeout: true, flags: forwarding})
	primary, others := c.byRole(1, "")
	x := primary.connectTo(1)
	for from := 0; from < 1_000_000; from += 50_000 {
		args := []string{"HSET", "large"}
		for i := from; i < from+50_000; i++ {
			args = append(args, strconv.Itoa(i), "v")
		}
		x.mustDo(t, args...)
	}
	says(t, x, ":2$", "WAIT", "2", "0")
	others[0].kill()
	says(t, x, ":0$", "HSET", "large", "7", "changed")
	c.stopAll() // so that nobody has the recent writes any more
	c.startAll()
	c.waitHealthy(c.nodes...)
	c.waitSameValues(3, 1, "large")
	bytes, comparisons := 0, 0
	for _, n := range c.nodes {
		its, _ := strconv.Atoi(n.infoField("rldb_log_copied_bytes"))
		begun, _ := strconv.Atoi(n.infoField("rldb_log_copies"))
		bytes, comparisons = bytes+its, comparisons+begun
	}
	// The comparison begins again whenever a node that starts takes the lead.
	t.Logf("the repair took %d bytes", bytes)
	if bytes == 0 || bytes > min(comparisons, 4)*16<<10 {
		t.Errorf("the repair took %d bytes in %d comparisons, want at most 16 KB each and 64 KB in all", bytes, comparisons)
	}
}
