package command

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// idleCase says how clients wait with a command, and what serves them. KEY stands for the key, and NAME for a number
// that differs from client to client.
type idleCase struct{ wait, push string }

var idleCases = map[string]idleCase{
	"blpop":      {"BLPOP KEY 0", "RPUSH KEY eNAME."},
	"brpop":      {"BRPOP KEY 0", "RPUSH KEY eNAME."},
	"blmpop":     {"BLMPOP 0 1 KEY LEFT", "RPUSH KEY eNAME."},
	"blmove":     {"BLMOVE KEY to LEFT LEFT 0", "RPUSH KEY eNAME."},
	"brpoplpush": {"BRPOPLPUSH KEY to 0", "RPUSH KEY eNAME."},
	"bzpopmin":   {"BZPOPMIN KEY 0", "ZADD KEY 1 eNAME."},
	"bzpopmax":   {"BZPOPMAX KEY 0", "ZADD KEY 1 eNAME."},
	"bzmpop":     {"BZMPOP 0 1 KEY MIN", "ZADD KEY 1 eNAME."},
	"xread":      {"XREAD BLOCK 0 STREAMS KEY NAME-0", "XADD KEY NAME-1 f eNAME."},
	"xreadgroup": {"XREADGROUP GROUP g cNAME COUNT 1 BLOCK 0 STREAMS KEY >", "XADD KEY * f eNAME."},
}

const idleClients = 1000

// countedEngine counts transactions.
type countedEngine struct {
	engine.Engine
	runs *atomic.Int64
}

func (e countedEngine) Try(t *engine.Txn) bool {
	e.runs.Add(1)
	return e.Engine.Try(t)
}

// countedCopies counts the commands that are started in a cluster.
type countedCopies struct {
	Copies
	runs    *atomic.Int64
	instead atomic.Pointer[Copies] // starts the commands, unless it is nil
}

func (c *countedCopies) Start(x *coordinator.Call) {
	c.runs.Add(1)
	if other := c.instead.Load(); other != nil {
		(*other).Start(x)
		return
	}
	c.Copies.Start(x)
}

func (c *countedCopies) use(other Copies) { c.instead.Store(&other) }

// idleNode is a node that counts the runs of commands. It polls only when the test says so.
type idleNode struct {
	*blockingNode
	runs    *atomic.Int64
	copies  *countedCopies // nil on a standalone node
	clients []*genericConn
}

func startIdleNode(t *testing.T, clients int) *idleNode {
	inOneSlot(t)
	n := &idleNode{runs: new(atomic.Int64)}
	var eng engine.Engine = memory.New()
	if !byCoordinator() {
		eng = countedEngine{eng, n.runs}
	}
	node := newGenericNodeOn(t, eng, 2, func(s *Server) {
		if byCoordinator() {
			n.copies = &countedCopies{Copies: s.coordinator, runs: n.runs}
			s.coordinator, s.waits.poll = n.copies, nil
		}
	})
	n.blockingNode = &blockingNode{node, t, dialGeneric(t, node.addr)}
	for range clients {
		n.clients = append(n.clients, dialGeneric(t, node.addr))
	}
	return n
}

// poll runs a poll, and waits for its end.
func (n *idleNode) poll() {
	w := &n.srv.waits
	w.mu.Lock()
	w.polling = true
	w.mu.Unlock()
	n.srv.poll()
	eventually(n.t, "the poll has ended", func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return !w.polling
	})
}

// atMost fails if f runs too many commands.
func (n *idleNode) atMost(t *testing.T, most int, what string, f func()) {
	t.Helper()
	before := n.runs.Load()
	f()
	if runs := n.runs.Load() - before; runs > int64(most) {
		t.Errorf("%s took %d runs of commands, want at most %d", what, runs, most)
	}
}

// TestIdleWaiters lets 1000 clients wait with each blocking command, for one key and for one key each. They must cause
// little work, and each push must serve the right client. The short form has each command with one key at a member,
// and BLPOP in all cases.
func TestIdleWaiters(t *testing.T) {
	if os.Getenv("RLDB_TEST_ENGINE") != "" {
		t.Skip("it chooses its own engines")
	}
	t.Run("alone", testIdleWaiters)
	t.Run("member", func(t *testing.T) {
		useCoordinator(t)
		testIdleWaiters(t)
	})
}

func testIdleWaiters(t *testing.T) {
	n := startIdleNode(t, idleClients)
	for _, r := range n.srv.table.rows {
		if !r.has(blocking) {
			continue
		}
		x, ok := idleCases[r.name]
		if !ok {
			t.Errorf("%s blocks, and has no case in idleCases", r.name)
			continue
		}
		var layouts []int
		switch {
		case os.Getenv("RLDB_SOAK") != "", r.name == "blpop":
			layouts = []int{1, idleClients}
		case byCoordinator():
			layouts = []int{1}
		}
		for _, keys := range layouts {
			t.Run(fmt.Sprintf("%s/%d keys", r.name, keys), func(t *testing.T) { n.play(t, r.name, x, keys) })
		}
	}
}

func (n *idleNode) play(t *testing.T, name string, x idleCase, keys int) {
	words := func(command string, i int) []string {
		key := fmt.Sprintf("%s:%d:%d", name, keys, i%keys)
		return strings.Fields(strings.NewReplacer("KEY", key, "NAME", strconv.Itoa(i)).Replace(command))
	}
	for i := 0; i < keys && name == "xreadgroup"; i++ {
		n.c.do(words("XGROUP CREATE KEY g $ MKSTREAM", i)...)
	}
	const ordered = 10 // these clients come first, one after the other
	for i, c := range n.clients {
		c.send(words(x.wait, i)...)
		if i < ordered {
			n.waiting(i + 1)
		}
	}
	n.waiting(idleClients)
	if byCoordinator() {
		n.poll()
		n.atMost(t, 2*idleClients, "16 s without a push", func() {
			for range 32 {
				n.poll()
			}
		})
	}
	n.do(genericStep{"PING", "+PONG"})
	n.atMost(t, 5*ordered, "serving the first clients", func() {
		for i, c := range n.clients[:ordered] {
			n.c.do(words(x.push, i)...)
			if got := c.read(); !strings.Contains(got, fmt.Sprintf(`"e%d."`, i)) {
				t.Errorf("client %d gets %s", i, got)
			}
		}
	})
	n.waiting(idleClients - ordered)
	for i := ordered; i < idleClients; i++ {
		n.c.send(words(x.push, i)...)
	}
	for _, c := range n.clients[ordered:] {
		n.c.read()
		if got := c.read(); !strings.Contains(got, `."`) {
			t.Fatalf("a client gets %s", got)
		}
	}
}

// TestOverlappingWakersEnd starts many passes over the same consumers. Each consumer has a group of its own, so each must
// be tried. A pass that meets a running consumer must not cause another pass.
func TestOverlappingWakersEnd(t *testing.T) {
	const consumers, passes = 20, 8
	useCoordinator(t)
	n := startIdleNode(t, consumers)
	for i, c := range n.clients {
		n.c.do("XGROUP", "CREATE", "s", strconv.Itoa(i), "$", "MKSTREAM")
		n.block(c, fmt.Sprintf("XREADGROUP GROUP %d c BLOCK 0 STREAMS s >", i))
	}
	held := &heldCopies{Copies: n.copies.Copies}
	n.copies.use(held)
	for range passes {
		n.srv.Wake(1, []byte("s"))
	}
	for runs := 0; len(held.calls) > 0; runs++ {
		if runs == 2*consumers*passes {
			t.Errorf("%d passes over %d consumers have not ended after %d runs", passes, consumers, runs)
			held.stop(n)
			return
		}
		held.next()
	}
}

// heldCopies starts the commands of a cluster one by one, when the test says so.
type heldCopies struct {
	Copies
	calls []*coordinator.Call
}

func (h *heldCopies) Start(x *coordinator.Call) { h.calls = append(h.calls, x) }

// next runs the oldest command to its end.
func (h *heldCopies) next() {
	x := h.calls[0]
	h.calls = h.calls[1:]
	ended := make(chan struct{})
	x.Step = endedStep{x.Step, ended}
	h.Copies.Start(x)
	<-ended
}

// stop disconnects the clients, and runs the commands that are left.
func (h *heldCopies) stop(n *idleNode) {
	for _, c := range n.clients {
		c.Close()
	}
	n.waiting(0)
	for len(h.calls) > 0 {
		h.next()
	}
}

// endedStep reports that a step's Done has returned.
type endedStep struct {
	replica.Step
	ended chan struct{}
}

func (s endedStep) Done(t *replica.Txn) {
	s.Step.Done(t)
	close(s.ended)
}

// remoteLeader answers every command as a leader that has found nothing.
type remoteLeader struct {
	Copies
	remembers time.Duration // the node that has asked; older versions send 0
	err       error
}

func (r remoteLeader) Start(x *coordinator.Call) {
	x.Txn.Begin(x.Step)
	idle := forwarded{call: &call{Call: datatype.Call{W: resp.NewWriter(2, nil), Txn: new(replica.Txn)}},
		waits: &datatype.WaitFor{Kind: record.List, Timeout: r.remembers}}
	x.Txn.Finish(cmp.Or(r.err, x.Command.Ran(idle.result(nil))), 0, 0)
}

// TestPollsSkipOnlyWatchedKeys checks that polls skip a key only if its leader will wake this node.
func TestPollsSkipOnlyWatchedKeys(t *testing.T) {
	const keys = 4 * pollRuns
	useCoordinator(t)
	n := startIdleNode(t, keys)
	for i, c := range n.clients {
		c.send("BLPOP", strconv.Itoa(i), "0")
	}
	n.waiting(keys)
	for _, x := range []struct {
		name   string
		leader remoteLeader
		view   *Topology
		want   int64
	}{
		{"an older leader", remoteLeader{}, nil, 5 * keys},
		{"no leader", remoteLeader{remembers: time.Minute, err: &coordinator.Error{Text: "CLUSTERDOWN"}}, nil, 5 * keys},
		{"a new slot map", remoteLeader{remembers: time.Minute}, &Topology{changed: time.Now().Add(time.Hour)}, 5 * keys},
		{"a leader that remembers", remoteLeader{remembers: time.Minute}, nil, keys},
	} {
		n.copies.use(x.leader)
		n.srv.topology.Store(x.view)
		n.runs.Store(0)
		for range 5 {
			n.poll()
		}
		if got := n.runs.Load(); got != x.want {
			t.Errorf("with %s five polls run %d commands, want %d", x.name, got, x.want)
		}
	}
}

// TestIdleWaitersForCopies lets 1000 clients wait for copies that never come. They run no commands meanwhile.
func TestIdleWaitersForCopies(t *testing.T) {
	notByCoordinator(t, "WAIT ends when no more copies can follow")
	n := startIdleNode(t, idleClients)
	n.atMost(t, 0, "waiting", func() {
		for i, c := range n.clients {
			c.send(strings.Fields([]string{"WAIT 1 0", "WAITAOF 0 1 0"}[i%2])...)
		}
		n.waiting(idleClients)
		n.do(genericStep{"PING", "+PONG"})
	})
}
