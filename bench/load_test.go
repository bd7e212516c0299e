package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// fakeNode answers commands as handle does, and records them.
type fakeNode struct {
	addr   string
	handle func(args []string) string

	mu   sync.Mutex // guards seen
	seen [][]string
}

func newFakeNode(t *testing.T, handle func(args []string) string) *fakeNode {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	n := &fakeNode{addr: l.Addr().String(), handle: handle}
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go n.serve(conn)
		}
	}()
	return n
}

func (n *fakeNode) serve(conn net.Conn) {
	defer conn.Close()
	r := bufio.NewReader(conn)
	number := func() int {
		line, err := r.ReadString('\n')
		if err != nil {
			return -1
		}
		v, err := strconv.Atoi(strings.TrimSpace(line[1:]))
		if err != nil {
			return -1
		}
		return v
	}
	for {
		var args []string
		for range number() {
			word := make([]byte, max(0, number())+2)
			for at := range word {
				word[at], _ = r.ReadByte()
			}
			args = append(args, string(word[:len(word)-2]))
		}
		if args == nil {
			return
		}
		n.mu.Lock()
		n.seen = append(n.seen, args)
		n.mu.Unlock()
		if _, err := conn.Write([]byte(n.handle(args))); err != nil {
			return
		}
	}
}

// commands counts the received SETs, GETs and WAITs.
func (n *fakeNode) commands() map[string]int {
	n.mu.Lock()
	defer n.mu.Unlock()
	count := map[string]int{}
	for _, args := range n.seen {
		if strings.Contains("SET GET WAIT", args[0]) {
			count[args[0]]++
		}
	}
	return count
}

// slotsReply is the reply to CLUSTER SLOTS with two nodes. The first one serves the slots below
// split.
func slotsReply(split int, addrs ...string) string {
	port := func(addr string) string {
		_, p, _ := net.SplitHostPort(addr)
		return p
	}
	if split > 16383 {
		return fmt.Sprintf("*1\r\n*3\r\n:0\r\n:16383\r\n*2\r\n$9\r\n127.0.0.1\r\n:%s\r\n", port(addrs[0]))
	}
	return fmt.Sprintf("*2\r\n*3\r\n:0\r\n:%d\r\n*2\r\n$9\r\n127.0.0.1\r\n:%s\r\n*3\r\n:%d\r\n:16383\r\n*2\r\n$9\r\n127.0.0.1\r\n:%s\r\n",
		split-1, port(addrs[0]), split, port(addrs[1]))
}

// fakeCluster returns two nodes with half of the slots each, which answer commands as given, and
// otherwise store nothing.
func fakeCluster(t *testing.T, answer map[string]string) []*fakeNode {
	var nodes []*fakeNode
	ready := make(chan struct{})
	for range 2 {
		nodes = append(nodes, newFakeNode(t, func(args []string) string {
			<-ready
			if strings.EqualFold(args[0], "cluster") {
				return slotsReply(8192, nodes[0].addr, nodes[1].addr)
			}
			if reply, ok := answer[args[0]]; ok {
				return reply
			}
			return "-ERR unknown command\r\n"
		}))
	}
	close(ready)
	return nodes
}

// clusterOf returns a running cluster of the given nodes.
func clusterOf(nodes ...*fakeNode) *cluster {
	c := &cluster{subject: subject{primaries: len(nodes), slots: true}}
	for _, n := range nodes {
		c.nodes = append(c.nodes, &server{addr: n.addr})
	}
	return c
}

func testLoad(sets bool, wait waiting, depth int) *load {
	return &load{sets: sets, wait: wait, depth: depth, connections: 4, keys: keyspace{n: 1000, size: 3}}
}

// runLoad runs a load for a moment, or for longer if the machine is too busy for every node to
// receive a command in that time. idle says that no command is expected to succeed.
func runLoad(l *load, nodes []*fakeNode, idle bool) (rate float64, all tally, err error) {
	for d := 20 * time.Millisecond; ; d *= 4 {
		for _, n := range nodes {
			n.mu.Lock()
			n.seen = nil
			n.mu.Unlock()
		}
		rate, all, err = l.run(context.Background(), clusterOf(nodes...), d/4, d)
		late := err != nil && strings.Contains(err.Error(), "no command succeeded")
		for _, n := range nodes {
			late = late || err == nil && len(n.commands()) == 0
		}
		if !late || idle || d > time.Minute {
			return rate, all, err
		}
	}
}

func TestClusterLoad(t *testing.T) {
	fine := map[string]string{"SET": "+OK\r\n", "GET": "$3\r\nabc\r\n", "WAIT": ":1\r\n"}
	for name, c := range map[string]struct {
		sets  bool
		wait  waiting
		ratio map[string]int // commands of a pipeline of 4
	}{
		"SET":       {true, noWait, map[string]int{"SET": 4}},
		"GET":       {false, noWait, map[string]int{"GET": 4}},
		"WAIT each": {true, waitEach, map[string]int{"SET": 4, "WAIT": 4}},
		"WAIT last": {true, waitAtTheEnd, map[string]int{"SET": 4, "WAIT": 1}},
	} {
		nodes := fakeCluster(t, fine)
		rate, all, err := runLoad(testLoad(c.sets, c.wait, 4), nodes, false)
		if err != nil || rate <= 0 || all.failed+all.unseen > 0 {
			t.Errorf("%s: %g, %+v, %v", name, rate, all, err)
			continue
		}
		var done int
		for _, n := range nodes {
			got := n.commands()
			pipelines := max(got["SET"]/max(1, c.ratio["SET"]), got["GET"]/max(1, c.ratio["GET"]))
			if pipelines == 0 || len(got) != len(c.ratio) {
				t.Errorf("%s: a node was asked %v", name, got)
			}
			for command, times := range c.ratio {
				if got[command] != times*pipelines {
					t.Errorf("%s: a node was asked %v, want %v for each pipeline", name, got, c.ratio)
				}
			}
			done += got["SET"] + got["GET"]
		}
		if int64(done) != all.done {
			t.Errorf("%s: the nodes answered %d commands, but %d were counted", name, done, all.done)
		}
	}
}

func TestClusterLoadKeys(t *testing.T) {
	nodes := fakeCluster(t, map[string]string{"SET": "+OK\r\n"})
	if _, _, err := runLoad(testLoad(true, noWait, 4), nodes, false); err != nil {
		t.Fatal(err)
	}
	for i, n := range nodes {
		for _, args := range n.seen {
			if args[0] == "SET" && (len(args) != 3 || slotOf([]byte(args[1]))/8192 != i || len(args[2]) != 3) {
				t.Fatalf("node %d was asked %q", i, args)
			}
		}
	}
}

func TestClusterLoadFails(t *testing.T) {
	for name, c := range map[string]struct {
		sets  bool
		wait  waiting
		set   string
		get   string
		wait1 string
		want  string
	}{
		"SET is odd":            {sets: true, set: ":1\r\n", want: "unexpected reply"},
		"unexpected reply":      {sets: true, set: "x\r\n", want: "unexpected reply"},
		"GET is odd":            {get: "$1\r\na\r\n", want: "unexpected reply"},
		"WAIT is odd":           {sets: true, wait: waitEach, set: "+OK\r\n", wait1: "+OK\r\n", want: "unexpected reply"},
		"all refused":           {sets: true, set: "-OOM no\r\n", want: "no command succeeded"},
		"WAIT never saw a copy": {sets: true, wait: waitEach, set: "+OK\r\n", wait1: ":0\r\n", want: "no command succeeded"},
	} {
		nodes := fakeCluster(t, map[string]string{"SET": c.set, "GET": c.get, "WAIT": c.wait1})
		_, _, err := runLoad(testLoad(c.sets, c.wait, 2), nodes, c.want == "no command succeeded")
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

func TestClusterLoadEndsWithItsContext(t *testing.T) {
	nodes := fakeCluster(t, map[string]string{"SET": ""}) // never answers
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
	defer cancel()
	_, _, err := testLoad(true, noWait, 1).run(ctx, clusterOf(nodes...), time.Hour, time.Hour)
	if err == nil {
		t.Error("the load ended without an error")
	}
}

// TestClusterLoadFollows checks that the load follows a slot that moves to another node.
func TestClusterLoadFollows(t *testing.T) {
	var nodes []*fakeNode
	var mu sync.Mutex // guards split
	split := 8192
	ready := make(chan struct{})
	for i := range 2 {
		nodes = append(nodes, newFakeNode(t, func(args []string) string {
			<-ready
			mu.Lock()
			defer mu.Unlock()
			switch {
			case strings.EqualFold(args[0], "cluster"):
				return slotsReply(split, nodes[0].addr, nodes[1].addr)
			case args[0] != "SET":
				return "-ERR unknown command\r\n"
			case (slotOf([]byte(args[1])) >= split) != (i == 1):
				return "-MOVED 1 elsewhere\r\n"
			}
			return "+OK\r\n"
		}))
	}
	close(ready)
	ctx := context.Background()
	all, err := testLoad(true, noWait, 1).senders(ctx, clusterOf(nodes...))
	if err != nil {
		t.Fatal(err)
	}
	s := all[0] // of the first node, which loses half of its slots
	s.client, err = dial(ctx, s.addr)
	if err != nil {
		t.Fatal(err)
	}
	defer s.client.close()
	mu.Lock()
	split = 4096
	mu.Unlock()
	for range 1000 {
		if err := s.round(ctx); err != nil {
			t.Fatal(err)
		}
	}
	if s.tally.failed != 1 || s.tally.done != 999 {
		t.Errorf("%d of 1000 SETs succeeded and %d were refused, want 1 refused", s.tally.done, s.tally.failed)
	}
	mu.Lock()
	split = 1
	mu.Unlock()
	for err == nil {
		err = s.round(ctx)
	}
	if !strings.Contains(err.Error(), "serves none") {
		t.Errorf("the load ended with %v", err)
	}
}

func TestKeysOfNodes(t *testing.T) {
	ctx, k := context.Background(), keyspace{n: 1000, size: 3}
	nodes := fakeCluster(t, map[string]string{"SET": "+OK\r\n"})
	c := clusterOf(nodes...)
	var both []int32
	for i, n := range nodes {
		own, err := k.servedBy(ctx, c, n.addr)
		if err != nil {
			t.Fatal(err)
		}
		for _, key := range own {
			if slotOf(fmt.Appendf(nil, "key:%012d", key))/8192 != i {
				t.Fatalf("key %d is said to be served by node %d", key, i)
			}
		}
		both = append(both, own...)
	}
	slices.Sort(both)
	if len(both) != 1000 || len(slices.Compact(both)) != 1000 {
		t.Errorf("the nodes serve only %d of 1000 keys", len(both))
	}
	if _, err := k.servedBy(ctx, c, "elsewhere"); err == nil {
		t.Error("another node is said to serve keys")
	}
	c.slots = false
	if own, err := k.servedBy(ctx, c, nodes[1].addr); err != nil || len(own) != 1000 {
		t.Errorf("without slots a node serves %d of 1000 keys, %v", len(own), err)
	}
}

// TestLoading checks that each key is set once, at a node that serves it, and that its value is
// checked.
func TestLoading(t *testing.T) {
	ctx, k := context.Background(), keyspace{n: 1000, size: 3}
	for _, mapped := range []bool{true, false} {
		stores := []*shelf{{}, {}}
		nodes := newShelves(t, stores...)
		c := clusterOf(nodes...)
		c.slots = mapped
		if err := k.load(ctx, c); err != nil {
			t.Fatal(err)
		}
		all := 0
		for i, s := range stores {
			all += len(s.kept)
			for key := range s.kept {
				if mapped && slotOf([]byte(key))/8192 != i {
					t.Errorf("%s was set at node %d", key, i)
				}
			}
		}
		if all != 1000 {
			t.Errorf("%d keys were set, want 1000", all)
		}
	}
	for want, answers := range map[string]map[string]string{
		"OOM no":         {"SET": "-OOM no\r\n"},
		"have its value": {"SET": "+OK\r\n", "GET": "$3\r\nxyz\r\n"},
	} {
		wantError(t, k.load(ctx, clusterOf(fakeCluster(t, answers)...)), want)
	}
	alone := newFakeNode(t, func(args []string) string {
		if strings.EqualFold(args[0], "dbsize") {
			return ":999\r\n"
		}
		return "-ERR unknown command\r\n"
	})
	wantError(t, k.count(ctx, clusterOf(alone)), "999 exist")
}

func TestTally(t *testing.T) {
	ok, one, none := reply{kind: '+', text: []byte("OK")}, reply{kind: ':', text: []byte("1")}, reply{kind: ':', text: []byte("0")}
	value, null := reply{kind: '$', text: []byte("abc")}, reply{kind: '$', null: true}
	down, moved := reply{kind: '-', text: []byte("CLUSTERDOWN no")}, reply{kind: '-', text: []byte("MOVED 1 h:2")}
	for name, c := range map[string]struct {
		waits   bool
		asked   string
		replies []reply
		want    tally
		fails   string
	}{
		"SETs and GETs":         {asked: "SGS", replies: []reply{ok, value, ok}, want: tally{done: 3}},
		"refused":               {asked: "SGS", replies: []reply{down, moved, ok}, want: tally{done: 1, failed: 2, moved: true, first: "CLUSTERDOWN no"}},
		"a key is missing":      {asked: "G", replies: []reply{null}, want: tally{failed: 1, first: "a GET found nothing"}},
		"a copy each":           {waits: true, asked: "SWSW", replies: []reply{ok, one, ok, none}, want: tally{done: 1, failed: 1, first: "WAIT saw no copy"}},
		"a copy of all":         {waits: true, asked: "SGSW", replies: []reply{ok, value, ok, one}, want: tally{done: 3}},
		"WAIT after a refusal":  {waits: true, asked: "SW", replies: []reply{down, one}, want: tally{failed: 1, first: "CLUSTERDOWN no"}},
		"WAIT is refused":       {waits: true, asked: "SW", replies: []reply{ok, down}, want: tally{failed: 1, unseen: 1, first: "CLUSTERDOWN no"}},
		"SET gives a number":    {asked: "S", replies: []reply{one}, fails: `unexpected reply to "S": :"1"`},
		"SET gives a value":     {asked: "S", replies: []reply{value}, fails: "unexpected reply"},
		"GET gives OK":          {asked: "G", replies: []reply{ok}, fails: "unexpected reply"},
		"GET gives a short one": {asked: "G", replies: []reply{{kind: '$', text: []byte("ab")}}, fails: "unexpected reply"},
		"WAIT gives OK":         {waits: true, asked: "W", replies: []reply{ok}, fails: "unexpected reply"},
	} {
		got := tally{waits: c.waits, size: 3}
		var err error
		for i, r := range c.replies {
			if err == nil {
				err = got.note(expected(c.asked[i]), r)
			}
		}
		wantError(t, err, c.fails)
		c.want.waits, c.want.size = c.waits, 3
		if c.fails == "" && got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestTallyVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		tally tally
		said  string
		fails bool
	}{
		"all went well": {tally: tally{done: 5}},
		"a few failed":  {tally: tally{done: 997, failed: 3, first: "why"}, said: "3 of 1000 failed; the first failure: why"},
		"too many":      {tally: tally{done: 90, failed: 10, first: "why"}, said: "10 of 100", fails: true},
		"nothing":       {tally: tally{}, said: "0 of 0", fails: true},
	} {
		said, err := c.tally.verdict()
		if (err != nil) != c.fails || !strings.Contains(said, c.said) || (said == "") != (c.said == "") {
			t.Errorf("%s: %q, %v", name, said, err)
		}
	}
	sum := tally{done: 1, first: ""}
	sum.plus(tally{done: 2, failed: 3, first: "a"})
	sum.plus(tally{first: "b"})
	if sum != (tally{done: 3, failed: 3, first: "a"}) {
		t.Errorf("the sum is %+v", sum)
	}
}
