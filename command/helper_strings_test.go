package command

import (
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// stringsMap is an engine with just enough features for the string commands. Like a real one, it
// overwrites a value without an allocation.
type stringsMap struct {
	mu      sync.Mutex // guards the fields below
	entries map[string]*engine.Entry
	spare   []byte
}

func (m *stringsMap) Prefetch([]engine.Key, engine.Mode) {}

func (m *stringsMap) Try(t *engine.Txn) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	t.Prepare()
	t.Source = m
	for i := range t.Keys {
		if e := m.entries[string(t.Keys[i].Name)]; e != nil {
			t.Old[i] = *e
		}
		if t.Mode == engine.MetaOnly {
			t.Old[i].Value = nil
		}
	}
	t.Step.Decide(t)
	for i := range t.Keys {
		m.apply(t.Keys[i].Name, &t.New[i])
	}
	return true
}

func (m *stringsMap) Entry(*engine.Txn, engine.Key, bool) (engine.Entry, bool) {
	panic("it has no pages")
}
func (m *stringsMap) Upgrade() error { return nil }

func (m *stringsMap) apply(name []byte, c *engine.Change) {
	switch c.Action {
	case engine.Put:
		e := m.entries[string(name)]
		if e == nil {
			e = &engine.Entry{Found: true}
			m.entries[string(name)] = e
		}
		// The body may be a part of the old value.
		m.spare = append(append(m.spare[:0], c.Head...), c.Body...)
		e.Meta, e.Value, m.spare = c.Meta, m.spare, e.Value
	case engine.Delete:
		delete(m.entries, string(name))
	}
}

func (m *stringsMap) Start(*engine.Txn)                      { panic("Try does everything") }
func (m *stringsMap) TryScan(*engine.Scan) bool              { return true }
func (m *stringsMap) StartScan(*engine.Scan)                 { panic("TryScan does everything") }
func (m *stringsMap) Await(_ engine.Position, f func(error)) { f(nil) }
func (m *stringsMap) Flush() error                           { return nil }
func (m *stringsMap) Len(uint16, uint8) int64                { return 0 }
func (m *stringsMap) Drop(uint16, uint8) error               { return nil }
func (m *stringsMap) Stats() engine.Stats                    { return engine.Stats{} }
func (m *stringsMap) UsedBytes() int64                       { return 0 }
func (m *stringsMap) Sync() error                            { return nil }
func (m *stringsMap) Close() error                           { return nil }

// stringsNode runs commands without a network. Its clock does not move.
type stringsNode struct {
	session resp.Session
	srv     *Server
	wk      *worker
	cl      *client
	now     time.Time
	w       *resp.Writer
}

const stringsNow = 1_700_000_000_000 // Unix ms

func newStringsNode(t testing.TB) *stringsNode {
	wall := func() int64 { return stringsNow }
	store := replica.Open(replica.Options{
		Engine: &stringsMap{entries: map[string]*engine.Entry{}},
		Clock:  record.NewClock(wall), Actor: 1, Log: slog.New(slog.DiscardHandler),
	})
	t.Cleanup(func() { store.Close() })
	store.Retreat() // the engine has no pages
	srv := New(Options{Store: store, Settings: Settings{MaxBulk: 512 << 20}, Log: slog.New(slog.DiscardHandler)})
	return &stringsNode{srv: srv, wk: newWorker(srv), cl: &client{}, now: time.UnixMilli(stringsNow),
		w: resp.NewWriter(2, nil)}
}

// proto switches to RESP2 or RESP3.
func (n *stringsNode) proto(v int) { n.w = resp.NewWriter(v, nil) }

// do runs a command and returns its reply.
func (n *stringsNode) do(words ...string) string {
	args := make([][]byte, len(words))
	for i, w := range words {
		args[i] = []byte(w)
	}
	reply := string(n.run(args))
	for _, a := range args { // builds with the race detector do this too
		for i := range a {
			a[i] = '!'
		}
	}
	return reply
}

// run runs a command. The reply is valid until the next one.
func (n *stringsNode) run(args [][]byte) []byte {
	n.w.Truncate(0)
	c := &n.wk.call
	*c = call{
		Call: datatype.Call{W: n.w, Args: args, Env: &n.srv.env, Wall: n.now, Keys: c.Keys[:0]},
		s:    &n.session, cl: n.cl, wk: n.wk, srv: n.srv, pos: c.pos[:0],
	}
	r, known := n.srv.table.lookup(args)
	if r == nil || !known || !r.arityOK(len(args)) {
		n.wk.malformed(c, r, known)
		return n.w.Bytes()
	}
	c.row = r
	c.Now, c.Txn = n.wk.srv.store.Now(c.Wall), n.wk.txn
	c.claim()
	if c.Txn.Len() == 0 {
		r.run(c)
	} else {
		n.srv.store.Do(c.Txn)
		n.wk.ended(c, 0)
	}
	return n.w.Bytes()
}

// expiry returns the time at which a key expires in Unix ms, 0 if it does not expire, and -1 if it
// does not exist.
func (n *stringsNode) expiry(key string) (at int64) {
	step := stringsPeek{&at}
	var t replica.Txn
	t.Reset(n.srv.store, replica.Read, stringsNow, step)
	t.Key(replica.KeyOf([]byte(key)))
	n.srv.store.Do(&t)
	return at
}

type stringsPeek struct{ at *int64 }

func (p stringsPeek) Decide(t *replica.Txn) {
	*p.at = -1
	if t.Exists(0) {
		*p.at = t.ExpireAt(0)
	}
}
func (p stringsPeek) Done(*replica.Txn) {}

// stringsStep is a command and its reply in the form of stringsWire. Words are separated by single
// spaces, and ” is an empty word.
type stringsStep struct{ cmd, want string }

// playStrings runs steps in RESP2, and then in RESP3 on a new node.
func playStrings(t *testing.T, steps []stringsStep) {
	t.Helper()
	for proto := 2; proto <= 3; proto++ {
		n := newStringsNode(t)
		n.proto(proto)
		n.play(t, steps)
	}
}

func (n *stringsNode) play(t *testing.T, steps []stringsStep) {
	t.Helper()
	for _, s := range steps {
		words := strings.Split(s.cmd, " ")
		for i := range words {
			if words[i] == "''" {
				words[i] = ""
			}
		}
		if got, want := n.do(words...), stringsWire(s.want, n.w.Proto()); got != want {
			t.Errorf("RESP%d: %s: got %q, want %q", n.w.Proto(), s.cmd, got, want)
		}
	}
}

// stringsWire returns the bytes of a reply. Its lines are separated by spaces, except in errors and
// statuses, which are a single line. The reply in RESP3 follows a bar if it differs; a null need
// not be written twice.
func stringsWire(reply string, proto int) string {
	two, three, differs := strings.Cut(reply, "|")
	reply = two
	if proto == 3 {
		reply = strings.ReplaceAll(two, "$-1", "_")
		if differs {
			reply = three
		}
	}
	if reply[0] != '-' && reply[0] != '+' {
		reply = strings.ReplaceAll(reply, " ", "\r\n")
	}
	return reply + "\r\n"
}

// stringsBulk returns a string as a bulk reply.
func stringsBulk(s string) string { return "$" + strconv.Itoa(len(s)) + "\r\n" + s + "\r\n" }
