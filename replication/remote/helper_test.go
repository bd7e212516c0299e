package remote

import (
	"bytes"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// shaky is the memory engine with the faults and delays of other engines.
type shaky struct {
	engine.Engine
	fault atomic.Pointer[error] // the error of writes
	slow  atomic.Bool           // finishes nothing at once
	logs  atomic.Bool           // has positions, which become durable when the test says so

	mu      sync.Mutex
	bad     map[string]bool // keys whose values cannot be read, as on a damaged disk
	puts    int             // entries that were written
	pos     engine.Position
	flushes int
	waiting []func(error)
}

func newShaky() *shaky { return &shaky{Engine: memory.New(), bad: map[string]bool{}} }

func (e *shaky) Try(t *engine.Txn) bool {
	return !e.slow.Load() && e.do(t)
}

func (e *shaky) Start(t *engine.Txn) {
	go func() {
		if !e.do(t) {
			e.Engine.Start(t) // it is large
			return
		}
		t.Step.Done(t)
	}()
}

// do returns false, and has done nothing, if the engine wants to wait.
func (e *shaky) do(t *engine.Txn) bool {
	if err := e.fault.Load(); err != nil && t.Mode != engine.Read {
		t.Prepare()
		t.Err = *err
		return true
	}
	if t.Mode != engine.MetaOnly && e.unreadable(t) {
		t.Prepare()
		t.Err = engine.ErrCorrupt
		return true
	}
	if !e.Engine.Try(t) {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for i := range t.New {
		if t.New[i].Action == engine.Put && t.Mode != engine.Read {
			e.puts++
			delete(e.bad, string(t.Keys[i].Name))
		}
	}
	if e.logs.Load() {
		e.pos++
		t.Pos = e.pos
	}
	return true
}

func (e *shaky) unreadable(t *engine.Txn) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for i := range t.Keys {
		if e.bad[string(t.Keys[i].Name)] {
			return true
		}
	}
	return false
}

func (e *shaky) Flush() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.flushes++
	return nil
}

func (e *shaky) Await(pos engine.Position, done func(error)) {
	if pos == 0 {
		done(nil)
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.waiting = append(e.waiting, done)
}

// durable ends the waiting for positions.
func (e *shaky) durable(err error) {
	e.mu.Lock()
	all := e.waiting
	e.waiting = nil
	e.mu.Unlock()
	for _, done := range all {
		done(err)
	}
}

func (e *shaky) written() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.puts
}

// damage changes the stored bytes of a key without the store's knowledge.
func (e *shaky) damage(name string) {
	t := engine.Txn{Keys: []engine.Key{replica.KeyOf([]byte(name))}, Mode: engine.Write, Step: spoil{}}
	e.Engine.Try(&t)
}

type spoil struct{}

func (spoil) Decide(t *engine.Txn) {
	b := bytes.Clone(t.Old[0].Value)
	b[len(b)-1] ^= 1
	t.New[0] = engine.Change{Action: engine.Put, Meta: t.Old[0].Meta, Body: b}
}

func (spoil) Done(*engine.Txn) {}

// node is a store with its server, and a client that calls it.
type node struct {
	*Client
	eng    *shaky
	store  *replica.Store
	server *Server
	repair repair
	self   ring.ID
	born   time.Duration // of what is sent
	idle   bool          // Idle follows each request

	mu        sync.Mutex
	requests  int
	gathers   bool
	late      []func()
	published []string
	observed  record.HLC
}

// remoteError is how the transport returns an error of the other side.
type remoteError string

func (e remoteError) Error() string { return string(e) }

var errUnsent = errors.New("not sent")

func newNode(t interface{ Cleanup(func()) }) *node {
	n := &node{eng: newShaky(), idle: true, self: ring.ID{1}}
	n.store = replica.Open(replica.Options{
		Engine: n.eng, Clock: record.NewClock(func() int64 { return 1_000_000 }), Actor: rand.Uint64(),
		Log: slog.New(slog.DiscardHandler), Replicated: true,
	})
	n.server = NewServer(ServerOptions{
		Store: n.store, Repair: &n.repair, Tasks: task.NewReal(), Log: slog.New(slog.DiscardHandler),
		Publish: func(channel, message []byte) {
			n.mu.Lock()
			defer n.mu.Unlock()
			n.published = append(n.published, string(channel)+":"+string(message))
		},
		Observe: func(x record.HLC) {
			n.mu.Lock()
			defer n.mu.Unlock()
			n.observed = max(n.observed, x)
		},
	})
	n.Client = NewClient(n, func(err error) bool { return errors.Is(err, errUnsent) })
	t.Cleanup(func() { n.store.Close() })
	return n
}

// Start implements Transport without a network.
func (n *node) Start(_ ring.ID, _ time.Duration, request []byte, done func([]byte, error)) {
	n.mu.Lock()
	n.requests++
	n.mu.Unlock()
	n.server.Handle(n.self, n.born, bytes.Clone(request), func(answer []byte, err error) {
		if err != nil {
			done(nil, remoteError(err.Error()))
			return
		}
		done(bytes.Clone(answer), nil)
	})
	if n.idle {
		n.server.Idle()
	}
}

// Gather implements Transport. While n.gathers is set, it waits for gathered.
func (n *node) Gather(to ring.ID, request func([]byte) (time.Duration, []byte), done func([]byte, error)) {
	send := func() {
		since, b := request(nil)
		n.Start(to, since, b, done)
	}
	n.mu.Lock()
	wait := n.gathers
	if wait {
		n.late = append(n.late, send)
	}
	n.mu.Unlock()
	if !wait {
		send()
	}
}

// gathered sends the requests that wait.
func (n *node) gathered() {
	n.mu.Lock()
	late := n.late
	n.late, n.gathers = nil, false
	n.mu.Unlock()
	for _, send := range late {
		send()
	}
}

// These methods call the client and wait.

func (n *node) write(w *coordinator.WriteRequest) (a coordinator.WriteAnswer, err error) {
	over := make(chan struct{})
	n.Write(n.self, w, func(got coordinator.WriteAnswer, e error) {
		a, err = got, e
		close(over)
	})
	<-over
	return a, err
}

func (n *node) put(conditional bool, names []string, records ...record.Versioned) (coordinator.WriteAnswer, error) {
	w := &coordinator.WriteRequest{Conditional: conditional}
	for i, name := range names {
		w.Records = append(w.Records, coordinator.Entry{Key: replica.KeyOf([]byte(name)), Versioned: records[i]})
	}
	return n.write(w)
}

func keysOf(names ...string) (keys []engine.Key) {
	for _, name := range names {
		keys = append(keys, replica.KeyOf([]byte(name)))
	}
	return keys
}

func (n *node) hash(names ...string) (a coordinator.HashAnswer, err error) {
	over := make(chan struct{})
	n.Hash(n.self, 0, keysOf(names...), func(got coordinator.HashAnswer, e error) {
		a, err = got, e
		close(over)
	})
	<-over
	return a, err
}

func (n *node) fetch(names ...string) (w []record.Versioned, err error) {
	over := make(chan struct{})
	n.Fetch(n.self, 0, keysOf(names...), func(got []record.Versioned, e error) {
		w, err = got, e
		close(over)
	})
	<-over
	return w, err
}

// equal reports whether two records have the same encoding.
func equal(a, b *record.Versioned) bool {
	if a.IsZero() || b.IsZero() {
		return a.IsZero() && b.IsZero()
	}
	return bytes.Equal(a.Append(nil), b.Append(nil))
}

func dot(actor uint64, t record.HLC) record.Dot { return record.Dot{Actor: actor, HLC: t} }

// value returns a record with one value and no previous versions.
func value(d record.Dot, text string) record.Versioned {
	var none record.Versioned
	return none.Put(d, record.NewValue([]byte(text), 0))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
