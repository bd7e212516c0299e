package membership

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rldb/rldb/ring"
)

// patience is how long a test waits for a condition before it fails.
const patience = 5 * time.Minute

// world is a network of nodes in this process. Gossip uses loopback connections; CLUSTER GREET and
// heartbeats are function calls. Links can be cut.
type world struct {
	t   *testing.T
	log *testWriter

	mu    sync.Mutex        // guards all below
	nodes map[string]*Node  // by client address
	group map[string]string // by client address: nodes of different groups do not reach each other
	port  map[string]string // gossip address → client address
}

func newWorld(t *testing.T) *world {
	log := &testWriter{t: t}
	t.Cleanup(log.close) // after those that close nodes
	return &world{t: t, log: log, nodes: map[string]*Node{}, group: map[string]string{}, port: map[string]string{}}
}

// options returns the options of a test node with this client address.
func (w *world) options(addr string) Options {
	o := Options{
		Dir: w.t.TempDir(), Name: "test", Quorum: Quorum{N: 3, R: 2, W: 2},
		GossipBind: freeAddress(w.t),
		Self:       Info{Version: "test", Host: addr, Port: 1, Peer: addr + ":1", Gossip: "127.0.0.1:0"},
		Log:        slog.New(slog.NewTextHandler(w.log, nil)).With("node", addr),
		timing: timing{
			tick: 20 * time.Millisecond, beacon: 40 * time.Millisecond, stable: 200 * time.Millisecond,
			alone: 500 * time.Millisecond, reconnect: 200 * time.Millisecond, greet: 50 * time.Millisecond,
			probe: 200 * time.Millisecond, probeTimeout: 100 * time.Millisecond, gossip: 20 * time.Millisecond,
			pushPull: time.Second, gossipToTheDead: 500 * time.Millisecond,
			reconnectTimeout: 15 * time.Second, greetTimeout: 2 * time.Second, voteHold: 4 * time.Second,
		},
	}
	o.Call = func(ctx context.Context, to string, args []string) ([]string, error) { return w.call(addr, to, args) }
	o.cut = func(gossip string) bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		to, known := w.port[gossip]
		return known && w.group[to] != w.group[addr]
	}
	return o
}

// freeAddress returns a loopback address with a free port. The port is outside the range that the
// system uses for connections, so it is still free when a node restarts.
func freeAddress(t *testing.T) string {
	for range 1000 {
		addr := fmt.Sprint("127.0.0.1:", 15000+rand.IntN(17000))
		udp, err := net.ListenPacket("udp", addr)
		if err != nil {
			continue
		}
		tcp, err := net.Listen("tcp", addr)
		udp.Close()
		if err == nil {
			tcp.Close()
			return addr
		}
	}
	t.Fatal("no port is free")
	return ""
}

// testWriter logs to a test while it runs. Some goroutines of memberlist end a moment after their node.
type testWriter struct {
	mu sync.Mutex // guards t
	t  *testing.T // nil: the test is over
}

func (w *testWriter) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.t != nil {
		w.t.Log(string(b[:len(b)-1]))
	}
	return len(b), nil
}

func (w *testWriter) close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.t = nil
}

func (w *world) call(from, to string, args []string) ([]string, error) {
	w.mu.Lock()
	n, cut := w.nodes[to], w.group[from] != w.group[to]
	w.mu.Unlock()
	if n == nil || cut {
		return nil, errors.New("connection refused")
	}
	return n.Greet(args)
}

// open starts a node, with heartbeats to all members that it knows, and closes it at the end of the
// test.
func (w *world) open(o Options) *Node {
	w.t.Helper()
	o.Self.Gossip = "127.0.0.1:0"
	return w.openAt(o)
}

// openAt is open with the gossip address of the options.
func (w *world) openAt(o Options) *Node {
	w.t.Helper()
	n, err := Open(o)
	for range 5 {
		if err == nil || !strings.Contains(err.Error(), "in use") {
			break
		}
		o.GossipBind = freeAddress(w.t) // another program has taken the port in the meantime
		n, err = Open(o)
	}
	if err != nil {
		w.t.Fatal(err)
	}
	addr := o.Self.Host
	w.mu.Lock()
	w.nodes[addr] = n
	w.port[n.GossipAddr()] = addr
	w.mu.Unlock()
	// There is no data, so each node uses a decision as soon as it knows it, and holds all slots.
	n.OnChange(func(v *View) {
		n.SetProgress(v.Cluster, Progress{Follows: v.Decision, Adopted: v.Decision, Equal: v.Decision})
	})
	var beating sync.WaitGroup
	beating.Go(func() { w.heartbeats(n.ctx, addr, n) })
	w.t.Cleanup(func() {
		w.close(addr, n)
		beating.Wait()
	})
	return n
}

func (w *world) close(addr string, n *Node) {
	w.mu.Lock()
	if w.nodes[addr] == n {
		delete(w.nodes, addr)
	}
	w.mu.Unlock()
	if err := n.Close(); err != nil {
		w.t.Error(err)
	}
}

// heartbeats reports to a node which members answer it, as the peer port does.
func (w *world) heartbeats(ctx context.Context, addr string, n *Node) {
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		for _, m := range n.View().Members {
			if m.ID == n.View().Self {
				continue
			}
			if w.reaches(addr, m) {
				n.Answers(m.ID)
			} else {
				n.Suspect(m.ID, "no heartbeat")
			}
		}
	}
}

func (w *world) reaches(from string, m Member) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := w.nodes[m.Host]
	return n != nil && w.group[from] == w.group[m.Host] && n.View().Self == m.ID
}

// cut puts nodes into a group that the other groups cannot reach.
func (w *world) cut(group string, addrs ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, addr := range addrs {
		w.group[addr] = group
	}
}

// eventually waits until holds returns true.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	start := time.Now()
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()
	for !holds() {
		if time.Since(start) > patience {
			t.Fatalf("after %v still not: %s", patience, what)
		}
		<-ticker.C
	}
	t.Logf("%s: after %v", what, time.Since(start).Round(time.Millisecond))
}

// agree waits until the nodes have the same view of that many active members, all alive.
func agree(t *testing.T, members int, nodes ...*Node) {
	t.Helper()
	eventually(t, fmt.Sprintf("%d nodes have one view of %d active members", len(nodes), members), func() bool {
		for _, n := range nodes {
			v, first := n.View(), nodes[0].View()
			if len(v.Members) != members || !sameTable(v, first) || served(v) != ring.Slots || v.Epoch != first.Epoch {
				return false
			}
			for _, m := range v.Members {
				if m.Status != Active || m.Health != Alive || m.Draining {
					return false
				}
			}
		}
		return true
	})
}

// sameTable reports whether two views have the same primaries, and tell clients the same.
func sameTable(a, b *View) bool {
	return a.Cluster == b.Cluster && slices.Equal(a.primary, b.primary) && a.sameForClients(b)
}

// served returns the number of slots that have a primary.
func served(v *View) (n int) {
	for _, r := range v.Ranges {
		n += int(r.To) - int(r.From) + 1
	}
	return n
}

func healthAt(n *Node, id ring.ID) Health {
	m, known := n.View().Find(id)
	if !known {
		return Down
	}
	return m.Health
}

// listed returns how many members a node's memberlist considers alive.
func listed(n *Node) int {
	s := n.gossip.current.Load()
	if s == nil {
		return 0
	}
	return s.list.NumMembers()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// grow opens nodes with these names, and joins them to the first one.
func (w *world) grow(names ...string) []*Node {
	w.t.Helper()
	var nodes []*Node
	for _, name := range names {
		nodes = append(nodes, w.open(w.options(name)))
	}
	for _, n := range nodes[1:] {
		must(w.t, n.Join(w.t.Context(), names[0], false))
	}
	agree(w.t, len(nodes), nodes...)
	return nodes
}

func TestJoinOneByOne(t *testing.T) {
	w := newWorld(t)
	nodes := w.grow("a", "b", "c", "d")
	must(t, nodes[3].Join(t.Context(), "b", false)) // again
	agree(t, 4, nodes...)
	seen := map[ring.ID]bool{}
	for _, r := range nodes[0].View().Ranges {
		seen[nodes[0].View().Members[r.Member].ID] = true
	}
	if len(seen) != 4 {
		t.Errorf("%d of 4 members are primaries", len(seen))
	}
}

// TestMembersAreKnownToBeAlive checks that a node knows all members that memberlist considers alive,
// even if memberlist reported them before the node knew that they are members. Otherwise it would
// connect to them again every second, and exchange the whole state each time.
func TestMembersAreKnownToBeAlive(t *testing.T) {
	w := newWorld(t)
	nodes := w.grow("a", "b", "c", "d")
	eventually(t, "each node knows all instances", func() bool {
		for _, n := range nodes {
			known := 0
			must(t, n.do(t.Context(), func(time.Time) {
				for _, l := range n.core.links {
					known += len(l.instances)
				}
			}))
			if known < len(nodes)-1 {
				return false
			}
		}
		return true
	})
}
