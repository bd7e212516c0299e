package integration

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// TestClusterRedirects uses raw connections: each node executes commands on its own keys, and sends clients to the
// right node for other keys.
func TestClusterRedirects(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ size, copies int }{{3, 1}, {3, 3}, {5, 3}} {
		t.Run(fmt.Sprintf("%d nodes, %d copies", test.size, test.copies), func(t *testing.T) {
			o := clusterOptions{race: soak() || test.size == test.copies, longTimeout: true, noNudge: true}
			if test.copies == 1 {
				o.copies = 1
			}
			c := startCluster(t, test.size, o)
			testRedirects(t, c, test.copies)
			testOwnKeys(t, c)
			testSameMap(t, c)
			for _, n := range c.nodes {
				n.waitPrinted("SET of:"+n.name+" 1\nINCR of:"+n.name+"\n", "OK\n2\n")
				for _, other := range c.nodes {
					other.waitPrinted("GET of:"+n.name+"\n", "2\n")
				}
			}
		})
	}
}

// testRedirects sets keys at every node, in both protocols. Every owner of a key executes the command, and other
// nodes send the client to the key's primary.
func testRedirects(t *testing.T, c *testCluster, copies int) {
	t.Helper()
	executed := map[string]int{} // the number of nodes that executed commands on a key
	for _, n := range c.nodes {
		for _, proto := range []string{"2", "3"} {
			x := mustDial(t, n.addr())
			hello := x.mustDo(t, "HELLO", proto)
			if !strings.Contains(string(hello.raw), "$4\r\nmode\r\n$7\r\ncluster\r\n") {
				t.Errorf("%s: the reply to HELLO is %q, want mode cluster", n.name, hello.raw)
			}
			for i := range 50 {
				key := fmt.Sprintf("{redirected:%s:%d}", proto, i)
				slot := n.keySlot(key)
				to := c.nodes[0].primaryAddr(key)
				moved := fmt.Sprintf("-MOVED %d %s\r\n", slot, to)
				f, err := x.do("SET", key, "v")
				owner := err == nil && string(f.raw) == "+OK\r\n"
				if owner {
					executed[key]++
				}
				if !owner && (err != nil || string(f.raw) != moved) || !owner && to == n.addr() {
					t.Fatalf("%s: the primary of %s is %s, and the reply to SET is %q, error %v", n.name, key, to,
						f.raw, err)
				}
				want := "$1\r\nv\r\n"
				if !owner {
					want = moved
				}
				for _, cmd := range []string{"GET " + key, "GETEX " + key} {
					f, err := x.do(strings.Fields(cmd)...)
					if err != nil || string(f.raw) != want {
						t.Fatalf("%s: the reply to %s is %q, error %v; want %q", n.name, cmd, f.raw, err, want)
					}
				}
			}
			for _, y := range []struct{ cmd, want string }{
				{"MGET foo bar", "-CROSSSLOT Keys in request don't hash to the same slot\r\n"},
				{"DEL foo bar", "-CROSSSLOT Keys in request don't hash to the same slot\r\n"},
				{"MULTI", "+OK\r\n"},
				{"MSET foo 1 bar 2", "-CROSSSLOT Keys in request don't hash to the same slot\r\n"},
				{"EXEC", "-EXECABORT Transaction discarded because of previous errors.\r\n"},
				{"READONLY", "+OK\r\n"}, {"READWRITE", "+OK\r\n"}, {"ASKING", "+OK\r\n"},
				{"SELECT 1", "-ERR SELECT is not allowed in cluster mode\r\n"},
			} {
				f, err := x.do(strings.Fields(y.cmd)...)
				if err != nil || string(f.raw) != y.want {
					t.Errorf("%s: the reply to %s is %q, error %v; want %q", n.name, y.cmd, f.raw, err, y.want)
				}
			}
		}
	}
	for key, times := range executed {
		if times != copies {
			t.Errorf("%d nodes execute commands on %s, want %d", times, key, copies)
		}
	}
	if len(executed) != 100 {
		t.Errorf("nodes executed commands on %d keys, want 100", len(executed))
	}
}

// testOwnKeys checks that the keys which each node lists are all keys, each once, and that FLUSHALL deletes those of
// one node.
func testOwnKeys(t *testing.T, c *testCluster) {
	t.Helper()
	dbsize := func(n *clusterNode) int {
		t.Helper()
		size, err := strconv.Atoi(n.mustDo("DBSIZE").str())
		must(t, err)
		return size
	}
	listed := map[string]int{}
	total := 0
	for _, n := range c.nodes {
		size := dbsize(n)
		total += size
		x := mustDial(t, n.addr())
		keys, err := scan(x, []string{"COUNT", "20"})
		must(t, err)
		for _, key := range keys {
			listed[key]++
		}
		if got := len(x.mustDo(t, "KEYS", "*").elems); got != size {
			t.Errorf("%s: KEYS lists %d keys, and DBSIZE is %d", n.name, got, size)
		}
	}
	if len(listed) != total || total == 0 {
		t.Errorf("SCAN lists %d keys, and the sum of DBSIZE is %d", len(listed), total)
	}
	for key, times := range listed {
		if times != 1 {
			t.Errorf("%d nodes list %s, want 1", times, key)
		}
	}
	flushed := dbsize(c.nodes[0])
	c.nodes[0].mustDo("FLUSHALL")
	left := 0
	for _, n := range c.nodes {
		left += dbsize(n)
	}
	if left != total-flushed {
		t.Errorf("FLUSHALL of a node with %d of %d keys left %d, want %d", flushed, total, left, total-flushed)
	}
}

// testSameMap checks that all nodes describe the cluster in the same way.
func testSameMap(t *testing.T, c *testCluster) {
	t.Helper()
	described := func(n *clusterNode) map[string]string {
		nodes := n.mustDo("CLUSTER", "NODES").str()
		if strings.Count(nodes, "myself,") != 1 || !strings.Contains(nodes, n.id()+" "+n.addr()+"@") {
			t.Errorf("%s: want its own line in CLUSTER NODES:\n%s", n.name, nodes)
		}
		var lines []string
		for line := range strings.Lines(strings.ReplaceAll(nodes, "myself,", "")) {
			fields := strings.Fields(line)
			fields[5] = "" // the time of the last pong
			lines = append(lines, strings.Join(fields, " "))
		}
		return map[string]string{
			"SLOTS": string(n.mustDo("CLUSTER", "SLOTS").raw), "SHARDS": string(n.mustDo("CLUSTER", "SHARDS").raw),
			"NODES": strings.Join(lines, "\n"), "epoch": n.infoField("cluster_current_epoch"),
		}
	}
	eventually(t, agreeTimeout, "all nodes describe the cluster in the same way", func() error {
		first := described(c.nodes[0])
		for _, n := range c.nodes[1:] {
			for what, text := range described(n) {
				if text != first[what] {
					return fmt.Errorf("%s of %s and %s differ:\n%s\nand\n%s", what, c.nodes[0].name, n.name,
						first[what], text)
				}
			}
		}
		return nil
	})
}
