package command

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// startSlowNode starts a node with an engine that executes no call at once.
func startSlowNode(t testing.TB, prepare ...func(*Server)) (*node, *slowEngine) {
	return startNodeOver(t, newSlowEngine(), prepare...)
}

// startOrderedNode starts a node with such an engine that also keeps writes in order.
func startOrderedNode(t testing.TB) (*node, *slowEngine) {
	e := newSlowEngine()
	e.ordered = true
	return startNodeOver(t, e)
}

func startNodeOver(t testing.TB, e *slowEngine, prepare ...func(*Server)) (*node, *slowEngine) {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	store := replica.Open(replica.Options{Engine: e, Actor: 1, Log: log,
		Clock: record.NewClock(func() int64 { return time.Now().UnixMilli() })})
	n := &node{t: t, srv: New(Options{Store: store, Log: log,
		Settings: Settings{MaxBulk: 512 << 20, MaxQuery: 1 << 30, SlowlogThan: -1, RedisVersion: "7.2.4"}})}
	for _, f := range prepare {
		f(n.srv)
	}
	front, err := resp.New(n.srv, resp.Options{Loops: 2, Limits: resp.DefaultLimits(), Log: log})
	if err != nil {
		t.Fatal(err)
	}
	n.front, n.stop = front, sync.OnceFunc(front.Close)
	n.srv.Attach(front)
	t.Cleanup(func() {
		n.stop()
		n.srv.Wait()
		store.Close()
	})
	addr, err := front.Listen("tcp", "127.0.0.1:0", nil)
	if err != nil {
		t.Fatal(err)
	}
	n.addr = addr.String()
	return n, e
}

// valve blocks transactions on chosen keys until the test releases them.
type valve struct {
	mu   sync.Mutex // guards the fields below
	of   map[string]chan struct{}
	seen []string // the first keys of the transactions, in order of arrival
}

func (v *valve) hold(t *engine.Txn) {
	key := string(t.Keys[0].Name)
	v.mu.Lock()
	v.seen = append(v.seen, key)
	c := v.of[key]
	v.mu.Unlock()
	if c != nil {
		<-c
	}
}

func (v *valve) came(key string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, k := range v.seen {
		if k == key {
			return true
		}
	}
	return false
}

// letGo releases a key. Later transactions on it are not blocked.
func (v *valve) letGo(key string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if c := v.of[key]; c != nil {
		close(c)
		delete(v.of, key)
	}
}

func newValve(t testing.TB, e *slowEngine, keys ...string) *valve {
	v := &valve{of: map[string]chan struct{}{}}
	for _, k := range keys {
		v.of[k] = make(chan struct{})
	}
	e.set(func() { e.hold = v.hold })
	t.Cleanup(func() { // so that a failed test does not hang
		for _, k := range keys {
			v.letGo(k)
		}
	})
	return v
}

// TestReadsOfAPipelineOverlap checks that reads of one client run at the same time, and that their
// replies are in order.
func TestReadsOfAPipelineOverlap(t *testing.T) {
	n, e := startSlowNode(t)
	for proto, p := range map[int]*peer{2: n.dial(), 3: n.dial3()} {
		p.do("MSET a 1 b 2 c 3")
		v := newValve(t, e, "a")
		p.send("GET a", "GET b", "MGET c d", "STRLEN nosuch")
		eventually(t, "the reads behind it were carried out", func() bool { return v.came("b") && v.came("nosuch") })
		v.letGo("a")
		null := map[int]string{2: "$-1\r\n", 3: "_\r\n"}[proto]
		p.want("$1\r\n1\r\n", "$1\r\n2\r\n", "*2\r\n$1\r\n3\r\n"+null, ":0\r\n")
	}
}

// TestReadsOfManyKeysOverlap checks that a long MGET waits only for those that share a key with it.
func TestReadsOfManyKeysOverlap(t *testing.T) {
	n, e := startSlowNode(t)
	p := n.dial()
	mget := func(prefix string) string {
		command := "MGET"
		for i := range 200 {
			command += fmt.Sprint(" ", prefix, i)
		}
		return command
	}
	for range 10 { // so that the size of its replies is known
		p.do(mget("warm"))
	}
	v := newValve(t, e, "a0")
	p.send(mget("a"), mget("b"), "MGET c a199")
	eventually(t, "the second one was carried out", func() bool { return v.came("b0") })
	n.front.Each(func(*resp.Session) bool { return true })
	if v.came("c") {
		t.Error("a read has overtaken another one of the same key")
	}
	v.letGo("a0")
	none := "*200\r\n" + strings.Repeat("$-1\r\n", 200)
	p.want(none, none, "*2\r\n$-1\r\n$-1\r\n")
}

// TestWritesKeepTheirPlace checks that a write waits for earlier reads, and that later commands
// wait for the write.
func TestWritesKeepTheirPlace(t *testing.T) {
	n, e := startSlowNode(t)
	p := n.dial()
	p.do("MSET a 1 b 2")
	v := newValve(t, e, "a", "b")
	p.send("GET a", "SET b x", "GET b", "PING", "GET a")
	eventually(t, "the read is under way", func() bool { return v.came("a") })
	n.dial().do("PING") // other clients are served
	if v.came("b") {
		t.Error("a write overtook a read")
	}
	v.letGo("a")
	eventually(t, "the write is under way", func() bool { return v.came("b") })
	v.letGo("b")
	p.want("$1\r\n1\r\n", "+OK\r\n", "$1\r\nx\r\n", "+PONG\r\n", "$1\r\n1\r\n")
}

// TestWritesOfAPipelineOverlap checks that writes run at the same time if the engine keeps them in
// order, even those of one key. Other commands wait for them, and they wait for other commands.
func TestWritesOfAPipelineOverlap(t *testing.T) {
	n, e := startOrderedNode(t)
	p, before := n.dial(), e.started()
	v := newValve(t, e, "a", "r")
	p.send("SET a 1", "INCR a", "MSET b 1 c 2", "APPEND a x", "GET a", "SET d 1")
	eventually(t, "the writes are under way", func() bool { return e.started()-before == 4 })
	n.dial().do("PING")
	if got := e.started() - before; got != 4 {
		t.Errorf("%d commands are running: a read has overtaken writes", got)
	}
	v.letGo("a")
	p.want("+OK\r\n", ":2\r\n", "+OK\r\n", ":2\r\n", "$2\r\n2x\r\n", "+OK\r\n")

	before = e.started()
	p.send("GET r", "SET s 1", "PING")
	eventually(t, "the read is under way", func() bool { return v.came("r") })
	n.dial().do("PING")
	if v.came("s") {
		t.Error("a write overtook a read")
	}
	v.letGo("r")
	p.want("$-1\r\n", "+OK\r\n", "+PONG\r\n")
}

// TestOverlappingWriteFails checks that a write that fails in a pipeline affects only its own
// reply.
func TestOverlappingWriteFails(t *testing.T) {
	n, _ := startOrderedNode(t)
	p := n.dial()
	p.send("SET a x", "INCR a", "SET b 1", "MULTI", "INCR b", "EXEC", "SET a 1", "GET a")
	p.want("+OK\r\n", "-ERR value is not an integer or out of range\r\n", "+OK\r\n", "+OK\r\n", "+QUEUED\r\n",
		"*1\r\n:2\r\n", "+OK\r\n", "$1\r\n1\r\n")
}

// TestLargeWritesDoNotOverlap checks commands that make large values from small arguments.
func TestLargeWritesDoNotOverlap(t *testing.T) {
	n, e := startOrderedNode(t)
	n.srv.store.Retreat() // so that SETRANGE makes whole values, as in a cluster with older members
	p, before := n.dial(), e.started()
	v := newValve(t, e, "a")
	p.send("SET s 1", "SETRANGE a 8000000 x", "SETRANGE b 8000000 x", "SET c 1")
	eventually(t, "the first is under way", func() bool { return v.came("a") })
	n.dial().do("PING")
	if got := e.started() - before; got != 2 {
		t.Errorf("%d commands are running", got)
	}
	v.letGo("a")
	p.want("+OK\r\n", ":8000001\r\n", ":8000001\r\n", "+OK\r\n")
}

// TestReadsOfAKeyKeepTheirOrder checks that two reads of one key do not overlap, because the second
// one could return an older value than the first.
func TestReadsOfAKeyKeepTheirOrder(t *testing.T) {
	n, e := startSlowNode(t)
	p := n.dial()
	p.do("SET a 1")
	before := e.started()
	v := newValve(t, e, "a")
	p.send("GET a", "GET a")
	eventually(t, "the first is under way", func() bool { return v.came("a") })
	n.dial().do("PING")
	if got := e.started() - before; got != 1 {
		t.Errorf("%d reads of a key are running", got)
	}
	v.letGo("a")
	p.want("$1\r\n1\r\n", "$1\r\n1\r\n")
}

// TestInflightIsBounded checks the bounds for the running commands of a client.
func TestInflightIsBounded(t *testing.T) {
	n, e := startSlowNode(t)
	p := n.dial()
	p.do("GET warm")
	p.do("GET warm") // so that the size of its replies is known to be small
	for range 30 {
		p.do("GET warm")
	}
	gate := make(chan struct{})
	before := e.started()
	e.set(func() { e.hold = func(*engine.Txn) { <-gate } })
	const all = 3 * maxInflight
	for i := range all {
		p.send(fmt.Sprint("GET k", i))
	}
	eventually(t, "as many as may be are under way", func() bool { return e.started()-before >= maxInflight })
	n.front.Each(func(*resp.Session) bool { return true })
	if got := e.started() - before; got > maxInflight+1 {
		t.Errorf("%d commands are running", got)
	}
	close(gate)
	for range all {
		p.want("$-1\r\n")
	}
}

// TestClientGoneWhileStarted closes or kills a client while its command is running.
func TestClientGoneWhileStarted(t *testing.T) {
	n, e := startSlowNode(t)
	other := n.dial()
	for i, end := range []func(p *peer){
		func(p *peer) { p.Close() },
		func(p *peer) { other.do("CLIENT KILL ID " + p.number()) },
	} {
		for _, command := range []string{"SET k v", "GET k", "WATCH k"} {
			p := n.dial()
			p.number()
			v := newValve(t, e, "k")
			p.send(command)
			eventually(t, "it is under way", func() bool { return v.came("k") })
			end(p)
			if i == 1 {
				eventually(t, "the client is gone", func() bool { return n.front.Connected() == 1 })
			}
			v.letGo("k")
			eventually(t, "the client is gone", func() bool { return n.front.Connected() == 1 })
		}
	}
	other.play([]exchange{{"GET k", "$1\r\nv\r\n"}})
}

// TestStopWhileStarted checks that a node that stops waits for running commands.
func TestStopWhileStarted(t *testing.T) {
	n, e := startSlowNode(t)
	p := n.dial()
	v := newValve(t, e, "k", "m")
	p.send("SET k v")
	p.send("PING")
	q := n.dial()
	q.do("MULTI")
	q.do("SET m v")
	q.send("EXEC")
	eventually(t, "both are under way", func() bool { return v.came("k") && v.came("m") })
	n.stop()
	waited := make(chan struct{})
	go func() {
		n.srv.Wait()
		close(waited)
	}()
	v.letGo("k")
	select {
	case <-waited:
		t.Error("Wait did not wait")
	default:
	}
	v.letGo("m")
	<-waited
}

// TestExecThatWaits checks an EXEC that has to wait: its replies, its watched keys, and the state
// of its client.
func TestExecThatWaits(t *testing.T) {
	n, e := startSlowNode(t)
	for _, proto := range []int{2, 3} {
		p, other := n.dial(), n.dial()
		if proto == 3 {
			p.do("HELLO 3")
		}
		p.do("FLUSHALL")
		v := newValve(t, e, "a")
		p.send("MULTI", "SET a 1", "PING", "INCR a", "CLIENT SETNAME me", "DBSIZE", "KEYS *", "GET a", "EXEC", "CLIENT GETNAME")
		p.want("+OK\r\n")
		for range 7 {
			p.want("+QUEUED\r\n")
		}
		eventually(t, "it is under way", func() bool { return v.came("a") })
		other.do("PING")
		v.letGo("a")
		p.want("*7\r\n+OK\r\n+PONG\r\n:2\r\n+OK\r\n:1\r\n*1\r\n$1\r\na\r\n$1\r\n2\r\n", "$2\r\nme\r\n")

		// A watched key changes while EXEC is waiting.
		aborted := "*-1\r\n"
		if proto == 3 {
			aborted = "_\r\n"
		}
		p.do("WATCH a")
		p.do("MULTI")
		p.do("SET b 1")
		other.do("SET a 5")
		if got := p.do("EXEC"); got != aborted {
			t.Errorf("EXEC: %q", got)
		}
		p.play([]exchange{{"EXISTS b", ":0\r\n"}})
	}
}

// TestWatchThatWaits checks that a change after the read of the version is noticed while WATCH is
// still running.
func TestWatchThatWaits(t *testing.T) {
	n, e := startSlowNode(t)
	p, other := n.dial(), n.dial()
	v := newValve(t, e, "k")
	p.send("WATCH k", "MULTI", "GET k", "EXEC")
	eventually(t, "it is under way", func() bool { return v.came("k") })
	v.letGo("k")
	p.want("+OK\r\n", "+OK\r\n", "+QUEUED\r\n", "*1\r\n$-1\r\n")
	p.do("WATCH k")
	other.do("SET k 1")
	p.send("MULTI", "GET k", "EXEC")
	p.want("+OK\r\n", "+QUEUED\r\n", "*-1\r\n")
}

// TestPanicOnThePool checks that a handler that panics ends its command without a change.
func TestPanicOnThePool(t *testing.T) {
	n, _ := startSlowNode(t, func(s *Server) {
		s.table.find([]byte("append")).run = func(c *call) {
			c.Set(0, []byte("half"), 0)
			panic("boom")
		}
	})
	p := n.dial()
	p.play([]exchange{
		{"SET k v", "+OK\r\n"}, {"APPEND k w", "-ERR internal error; see the server's log\r\n"}, {"GET k", "$1\r\nv\r\n"},
		{"MULTI", "+OK\r\n"}, {"SET other x", "+QUEUED\r\n"}, {"APPEND k w", "+QUEUED\r\n"}, {"SET k x", "+QUEUED\r\n"},
		{"EXEC", "-ERR internal error; see the server's log\r\n"}, // not one command has taken effect
		{"GET k", "$1\r\nv\r\n"}, {"EXISTS other", ":0\r\n"},
	})
}

// TestRepliesWaitForTheEngine checks that replies wait until their data is durable. All replies of
// a round share one wait, and replies without data do not wait.
func TestRepliesWaitForTheEngine(t *testing.T) {
	n, e := startSlowNode(t)
	p, idle := n.dial(), n.dial()
	idle.do("PING")
	e.set(func() { e.holds = true })
	p.send("SET k v", "PING")
	eventually(t, "the engine is asked", func() bool { return e.held() > 0 })
	idle.play([]exchange{{"PING", "+PONG\r\n"}})
	if n := p.r.Buffered(); n > 0 {
		t.Errorf("%d bytes were sent too soon", n)
	}
	e.settle(nil)
	p.want("+OK\r\n", "+PONG\r\n")
}

// TestRepliesThatMustNotBeSent checks what happens if the engine cannot make a write durable. The
// writer must not get a success, and clients that have only read get their replies.
func TestRepliesThatMustNotBeSent(t *testing.T) {
	for _, cause := range []error{engine.ErrDiskFull, engine.ErrBroken} {
		n, e := startSlowNode(t)
		writer, reader := n.dial(), n.dial()
		reader.do("PING")
		writer.do("SET k old")
		e.set(func() { e.holds = true })
		writer.send("SET k v", "GET k", "INCR n")
		eventually(t, "the engine is asked", func() bool { return e.held() > 0 })
		reader.send("GET k")
		eventually(t, "it is asked for the reader, too", func() bool { return e.held() > 1 })
		e.settle(fmt.Errorf("%w: no luck", cause))
		got := writer.rest()
		if !strings.HasPrefix(got, "-MISCONF Errors writing to the data directory: ") || !strings.Contains(got, "it may take effect") ||
			strings.Contains(strings.ToLower(got), "refused") || strings.Contains(got, "OK") || strings.Count(got, "\r\n") != 1 {
			t.Errorf("the writer got %q", got)
		}
		if got := reader.read(); got != "$1\r\nv\r\n" && got != "$3\r\nold\r\n" {
			t.Errorf("the reader got %q", got)
		}
		// From here on writes are refused, and reads continue.
		e.set(func() { e.refuse = cause })
		next := n.dial()
		if got := next.do("SET k w"); !strings.HasPrefix(got, "-MISCONF Errors writing to the data directory: ") {
			t.Errorf("SET: %q", got)
		}
		next.send("MULTI", "GET k", "SET k w", "EXEC")
		next.want("+OK\r\n", "+QUEUED\r\n", "+QUEUED\r\n")
		if got := next.read(); !strings.HasPrefix(got, "-MISCONF") {
			t.Errorf("EXEC: %q", got)
		}
		if got := next.do("FLUSHALL"); !strings.HasPrefix(got, "-MISCONF") {
			t.Errorf("FLUSHALL: %q", got)
		}
		if got := next.do("GET k"); got != "$1\r\nv\r\n" {
			t.Errorf("GET: %q", got)
		}
		e.set(func() { e.refuse, e.lost = nil, nil })
		next.play([]exchange{{"SET k w", "+OK\r\n"}, {"GET k", "$1\r\nw\r\n"}})
	}
}

func TestStoreErrors(t *testing.T) {
	for err, want := range map[error]string{
		engine.ErrBroken:     "MISCONF Errors writing to the data directory: engine: broken, writes are refused. Writes are refused until the node is started again; reads go on.",
		engine.ErrCorrupt:    "ERR the value of a key is damaged on disk: engine: corrupt",
		errors.New("my day"): "ERR my day",
	} {
		if got := storeError(fmt.Errorf("%w", err)); got != want {
			t.Errorf("%v: %q", err, got)
		}
	}
}

// TestRowsThatSkim checks that no command skims if it replies a whole value.
func TestRowsThatSkim(t *testing.T) {
	n := startNode(t)
	for name, want := range map[string]bool{
		"getbit": true, "strlen": true, "ttl": true, "exists": true,
		"get": false, "mget": false, "dump": false, "setbit": false, "del": false,
	} {
		if n.srv.table.find([]byte(name)).skims() != want {
			t.Errorf("%s skims: %v", name, !want)
		}
	}
}
