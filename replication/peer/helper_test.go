package peer

import (
	"context"
	"crypto/sha1"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/rldb/rldb/resp"
)

// patience is how long a test waits for an event that must happen. No test measures it.
const patience = 5 * time.Minute

func testID(name string) ID { return sha1.Sum([]byte(name)) }

func identity(node string) Identity {
	return Identity{Cluster: testID("cluster"), Name: "rldb", Node: testID(node), Secret: "hush"}
}

func always(i Identity) func() Identity { return func() Identity { return i } }

// loops serve all connections in the second run of the tests.
var loops *resp.Server

// TestMain runs all tests twice: with goroutines for each connection, and on the loops of package resp.
func TestMain(m *testing.M) {
	code := m.Run()
	if code == 0 {
		var err error
		loops, err = resp.New(nobodys{}, resp.Options{Loops: 2})
		if err != nil {
			panic(err)
		}
		code = m.Run()
		loops.Close()
	}
	os.Exit(code)
}

// nobodys is a front end without clients.
type nobodys struct{}

func (nobodys) NewWorker() resp.Worker { return nil }

func host() Host {
	if loops == nil {
		return nil
	}
	return func(c net.Conn, g Guest) Carried {
		if carried := loops.Carry(c, g); carried != nil {
			return carried
		}
		return nil
	}
}

type handlerFunc func(from ID, request []byte) ([]byte, error)

// Handle runs f on its own goroutine, so it may wait.
func (f handlerFunc) Handle(from ID, _ time.Duration, request []byte, answer func([]byte, error)) {
	go func() { answer(f(from, request)) }()
}

func (handlerFunc) Idle() {}

// atOnce answers on the goroutine that reads.
type atOnce func(from ID, request []byte) ([]byte, error)

func (f atOnce) Handle(from ID, _ time.Duration, request []byte, answer func([]byte, error)) {
	answer(f(from, request))
}

func (atOnce) Idle() {}

func echo(_ ID, request []byte) ([]byte, error) { return request, nil }

// serveAt starts a server at addr, which is "127.0.0.1:0" for any port, and returns its address.
func serveAt(t *testing.T, addr string, o ServerOptions) (*Server, string) {
	t.Helper()
	ln := listen(t, addr)
	if o.Handler == nil {
		o.Handler = handlerFunc(echo)
	}
	o.Host = host()
	s := NewServer(o)
	s.Serve(ln)
	t.Cleanup(s.Close)
	return s, ln.Addr().String()
}

// listen opens an address. "Any port" is outside the range that the system uses for connections, so that it is
// still free when a server is started there again.
func listen(t *testing.T, addr string) (ln net.Listener) {
	t.Helper()
	settled(t, "there is a port", func() bool {
		at := addr
		if at == "127.0.0.1:0" {
			at = fmt.Sprint("127.0.0.1:", 15000+rand.IntN(17000))
		}
		var err error
		ln, err = net.Listen("tcp", at)
		return err == nil
	})
	return ln
}

// watch is a Watcher that a test can wait on.
type watch struct {
	mu     sync.Mutex
	events []event
	last   map[ID]error
	more   chan struct{}
}

type event struct {
	peer ID
	err  error // nil: up
}

func newWatch() *watch { return &watch{last: map[ID]error{}, more: make(chan struct{}, 1)} }

func (w *watch) note(e event) {
	w.mu.Lock()
	was, known := w.last[e.peer]
	if !known || (was == nil) != (e.err == nil) { // only changes are of interest
		w.events = append(w.events, e)
	}
	w.last[e.peer] = e.err
	w.mu.Unlock()
	select {
	case w.more <- struct{}{}:
	default:
	}
}

func (w *watch) Down(id ID, err error) { w.note(event{id, err}) }
func (w *watch) Up(id ID)              { w.note(event{id, nil}) }

// next returns the next event.
func (w *watch) next(t *testing.T) event {
	t.Helper()
	deadline := time.After(patience)
	for {
		w.mu.Lock()
		if len(w.events) > 0 {
			e := w.events[0]
			w.events = w.events[1:]
			w.mu.Unlock()
			return e
		}
		w.mu.Unlock()
		select {
		case <-w.more:
		case <-deadline:
			t.Fatal("no verdict came")
		}
	}
}

// pool returns a pool with one peer. Its timeout is long, because the machine may be busy.
func pool(t *testing.T, self Identity, node, addr string, change func(*PoolOptions)) (*Pool, *watch) {
	t.Helper()
	w := newWatch()
	o := PoolOptions{Self: always(self), Watcher: w, Timeout: 30 * time.Second, Beat: 20 * time.Millisecond, Host: host()}
	if change != nil {
		change(&o)
	}
	p := NewPool(o)
	t.Cleanup(p.Close)
	p.SetPeers(map[ID]string{testID(node): addr})
	return p, w
}

func ctx(t *testing.T) context.Context {
	c, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return c
}

// settled waits until ok returns true.
func settled(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !ok(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("in vain: %s", what)
		}
	}
}
