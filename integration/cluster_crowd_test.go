package integration

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// crowd is some clients of a node that send one command each at the same time. The node takes these to the other owners
// together.
type crowd struct {
	delayer *conn // keeps the node busy while they send
	clients []*conn
}

const crowdSize = 24

func dialCrowd(addr string) (*crowd, error) {
	all := make([]*conn, 0, 1+crowdSize)
	for range cap(all) {
		x, err := dial(addr)
		if err != nil {
			(&crowd{clients: all}).close()
			return nil, err
		}
		all = append(all, x)
	}
	return &crowd{all[0], all[1:]}, nil
}

func (c *crowd) close() {
	for _, x := range append(c.clients, c.delayer) {
		if x != nil {
			x.Close()
		}
	}
}

// do sends a command of each client, and returns the replies.
func (c *crowd) do(command func(client int) string) ([]frame, error) {
	if err := c.delayer.send(appendCommand(nil, "EVAL", "for i = 1, 20000 do end", "0")); err != nil {
		return nil, err
	}
	for i, x := range c.clients {
		if err := x.send(appendCommand(nil, strings.Fields(command(i))...)); err != nil {
			return nil, err
		}
	}
	replies := make([]frame, len(c.clients))
	_, err := c.delayer.read()
	for i := 0; i < len(replies) && err == nil; i++ {
		replies[i], err = c.clients[i].read()
	}
	return replies, err
}

// warmUp shows the node that the clients get short replies.
func (c *crowd) warmUp() (err error) {
	for i := 0; i < 12 && err == nil; i++ {
		_, err = c.do(func(client int) string { return fmt.Sprint("GET nothing", client) })
	}
	return err
}

func mustCrowd(t *testing.T, addr string) *crowd {
	t.Helper()
	c, err := dialCrowd(addr)
	must(t, err)
	t.Cleanup(c.close)
	must(t, c.warmUp())
	return c
}

func (c *crowd) mustDo(t *testing.T, command func(client int) string) []frame {
	t.Helper()
	replies, err := c.do(command)
	must(t, err)
	return replies
}

func TestClusterCrowds(t *testing.T) {
	t.Parallel()
	patient := append([]string{"--cluster-node-timeout", "10000"}, forwarding...)
	c, redis := startCluster(t, 4, clusterOptions{engine: "bitcask", race: soak(), flags: patient}), startRedis(t, nodeOptions{}).addr
	for i, n := range c.nodes[:2] {
		testCrowdReplies(t, n, redis, uint64(i))
		testCrowdOnOneKey(t, n)
	}
	primary, _ := c.byRole(0, "tag")
	testCrowdWaits(t, primary, "tag")
	testCrowdWithLargeWrites(t, c.nodes[0])
}

// testCrowdReplies compares the replies to a crowd with those of Redis. Each client has keys of its own, half of them in
// slots that it shares. The clients differ in protocol and database.
func testCrowdReplies(t *testing.T, n *clusterNode, redis string, seed uint64) {
	kinds := []string{"SET %s 7", "SET %s 8 EX 1000", "SET %s 9 EX x", "GET %s", "GET %s", "GET %s", "INCR %s", "SETNX %s 1",
		"RPUSH %s a b", "LPOP %s", "HSET %s f v", "ZINCRBY %s 1.5 m", "DEL %s"}
	random := rand.New(rand.NewPCG(seed, 3))
	ours, theirs := mustCrowd(t, n.addr()), mustCrowd(t, redis)
	for _, c := range []*crowd{ours, theirs} {
		c.mustDo(t, func(client int) string { return fmt.Sprint("HELLO ", 2+client%2) })
		c.mustDo(t, func(client int) string { return fmt.Sprint("SELECT ", client/(crowdSize-4)) })
	}
	for round := range 120 {
		var commands [crowdSize]string
		for i := range commands {
			at, key := random.IntN(len(kinds)), fmt.Sprintf("crowd%d.%d.%d", seed, i, random.IntN(2))
			if round < 40 { // a plain command on a logged key makes its client run alone for a while
				at = random.IntN(6)
			} else if round < 80 {
				at = 6 + random.IntN(len(kinds)-6)
			}
			if random.IntN(2) == 0 {
				key += fmt.Sprintf("{%d}", i%3)
			}
			commands[i] = fmt.Sprintf(kinds[at], key)
		}
		command := func(client int) string { return commands[client] }
		got, want := ours.mustDo(t, command), theirs.mustDo(t, command)
		for i := range got {
			if string(got[i].raw) != string(want[i].raw) {
				t.Fatalf("round %d: the reply to %q is %q, want %q", round, commands[i], got[i].raw, want[i].raw)
			}
		}
	}
}

// testCrowdOnOneKey checks that increments share writes of the log, and that each client can wait for its own copies.
func testCrowdOnOneKey(t *testing.T, n *clusterNode) {
	const rounds = 20
	writes := func() int { return n.number("rldb_log_commands") + n.number("rldb_log_forwarded") }
	c, before, seen := mustCrowd(t, n.addr()), writes(), map[string]bool{}
	for range rounds {
		for _, f := range c.mustDo(t, func(int) string { return "INCR crowded" + n.name }) {
			seen[f.str()] = true
		}
	}
	for i := 1; i <= rounds*crowdSize; i++ {
		if !seen[fmt.Sprint(i)] {
			t.Fatalf("no client has got %d", i)
		}
	}
	if writes()-before >= rounds*crowdSize {
		t.Error("each increment was a write of its own")
	}
}

// testCrowdWaits checks that WAIT counts the copies of a client's own write. The node must own the slot of tag.
func testCrowdWaits(t *testing.T, n *clusterNode, tag string) {
	for _, write := range []string{"SET {%s}plain%d v", "INCR {%s}exact%d"} {
		c := mustCrowd(t, n.addr())
		c.mustDo(t, func(client int) string { return fmt.Sprintf(write, tag, client) })
		for _, f := range c.mustDo(t, func(int) string { return "WAIT 2 60000" }) {
			if f.str() != "2" {
				t.Fatalf("WAIT after %q: %q", write, f.raw)
			}
		}
	}
}

// testCrowdWithLargeWrites checks that writes succeed which fit into the log alone, but not together.
func testCrowdWithLargeWrites(t *testing.T, n *clusterNode) {
	x, c := n.connectTo(0), mustCrowd(t, n.addr())
	for _, key := range []string{"{large}10", "{large}11"} { // a second field moves the first one to a new page
		x.mustDo(t, "HSET", key, "first", strings.Repeat("x", 9<<20))
	}
	for i, f := range c.mustDo(t, func(client int) string { return fmt.Sprintf("HSET {large}%d second v", client) }) {
		if f.str() != "1" {
			t.Errorf("client %d has got %q", i, f.raw)
		}
	}
}

// crowdWork is work for a crowd.
func (l *pipelineLoad) crowdWork(t *testing.T, addr string, round int) {
	c, err := dialCrowd(addr)
	if err != nil {
		return
	}
	defer c.close()
	for i := 0; err == nil && i < 20 && !l.over.Load(); i++ {
		if i == 0 {
			err = c.warmUp()
		}
		own := fmt.Sprintf("crowd%s.%d.%d.", addr, round, i)
		counter := func(client int) int { return client % (len(l.sent) / 2) * (1 + i%2) % len(l.sent) }
		var counts, sets, gets []frame
		if err == nil {
			counts, err = c.do(func(k int) string {
				l.sent[counter(k)].Add(1)
				return fmt.Sprint("INCR counter", counter(k))
			})
		}
		if err == nil {
			sets, err = c.do(func(k int) string { return fmt.Sprint("SET ", own, k, " v") })
		}
		if err == nil {
			gets, err = c.do(func(k int) string { return fmt.Sprint("GET ", own, k) })
		}
		for k := 0; err == nil && k < crowdSize; k++ {
			l.check(t, counter(k), fmt.Sprint(own, k), counts[k], sets[k], gets[k])
		}
	}
}
