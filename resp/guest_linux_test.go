package resp

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"
)

// echo is a guest that sends back what it receives.
type echo struct {
	c    *Carried
	mu   sync.Mutex
	out  []byte
	gone chan error
}

func (e *echo) Ready() error {
	var b [4096]byte
	for {
		n, err := e.c.Read(b[:])
		switch {
		case err == syscall.EAGAIN:
			return e.Flush()
		case err != nil:
			return err
		}
		e.add(b[:n])
		if b[0]%4 == 0 { // it leaves bytes unread
			return e.Flush()
		}
	}
}

func (e *echo) add(b []byte) {
	e.mu.Lock()
	e.out = append(e.out, b...)
	e.mu.Unlock()
}

func (e *echo) Flush() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	n, err := e.c.Write(e.out)
	e.out = e.out[n:]
	return err
}

func (e *echo) Gone(err error) { e.gone <- err }

// carried returns a guest of a server, and the other end of its connection.
func carried(t *testing.T, srv *Server) (*echo, net.Conn) {
	e, far := newcomer(t, srv)
	e.c.Begin()
	return e, far
}

// newcomer is like carried, but does not call Begin.
func newcomer(t *testing.T, srv *Server) (*echo, net.Conn) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	far, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { far.Close() })
	near, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	e := &echo{gone: make(chan error, 1)}
	e.c = srv.Carry(near, e)
	if e.c == nil {
		t.Fatal("no loop accepted the connection")
	}
	return e, far
}

func loopsOnly(t *testing.T) *Server {
	srv, err := New(&toy{}, Options{Loops: 2, Limits: Limits{MaxBulk: 1 << 20}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(srv.Close)
	return srv
}

// TestGuest: a guest receives and returns all bytes, also if the other end does not read for a
// while.
func TestGuest(t *testing.T) {
	srv := loopsOnly(t)
	e, far := carried(t, srv)
	sent := bytes.Repeat([]byte("some bytes, "), 1<<20)
	var writer sync.WaitGroup
	writer.Go(func() { far.Write(sent) })
	got := make([]byte, len(sent))
	if _, err := io.ReadFull(far, got); err != nil || !bytes.Equal(got, sent) {
		t.Fatalf("the echo differs: %v", err)
	}
	writer.Wait()

	e.add([]byte("from elsewhere"))
	e.c.Soon()
	if _, err := io.ReadFull(far, got[:14]); err != nil || string(got[:14]) != "from elsewhere" {
		t.Fatalf("%q, %v", got[:14], err)
	}
	far.Close()
	if err := <-e.gone; err != io.EOF {
		t.Errorf("at the end: %v", err)
	}
	if _, err := e.c.Write([]byte("late")); !errors.Is(err, net.ErrClosed) {
		t.Errorf("write after the end: %v", err)
	}
	e.c.Soon()
}

func TestGuestIsClosed(t *testing.T) {
	e, far := carried(t, loopsOnly(t))
	e.c.Close()
	if err := <-e.gone; err != io.EOF {
		t.Errorf("at the end: %v", err)
	}
	if n, err := far.Read(make([]byte, 1)); n != 0 || err == nil {
		t.Errorf("the other end read %d bytes, %v", n, err)
	}
}

func TestGuestOfAServerThatCloses(t *testing.T) {
	srv := loopsOnly(t)
	e, far := carried(t, srv)
	srv.Close()
	if err := <-e.gone; err != ErrLoopEnded {
		t.Errorf("at the end: %v", err)
	}
	e.c.Soon()
	if srv.Carry(far, e) != nil {
		t.Error("a closed server accepted a guest")
	}
}

// TestGuestOfAServerThatClosesBeforeItBegins: a guest may have output before the loop serves it,
// and the server may close in the meantime.
func TestGuestOfAServerThatClosesBeforeItBegins(t *testing.T) {
	for range 50 {
		srv := loopsOnly(t)
		e, _ := newcomer(t, srv)
		var closer sync.WaitGroup
		closer.Go(srv.Close)
		e.c.Soon()
		e.c.Begin()
		if err := <-e.gone; err != ErrLoopEnded {
			t.Errorf("at the end: %v", err)
		}
		closer.Wait()
	}
}

// TestGuestHasMuchToSay: output from before Begin is sent after it.
func TestGuestHasMuchToSay(t *testing.T) {
	e, far := newcomer(t, loopsOnly(t))
	said := bytes.Repeat([]byte("early, "), 1<<20) // more than a socket accepts at once
	e.add(said)
	e.c.Soon()
	time.AfterFunc(time.Millisecond, e.c.Begin)
	got := make([]byte, len(said))
	if _, err := io.ReadFull(far, got); err != nil || !bytes.Equal(got, said) {
		t.Fatalf("the output differs: %v", err)
	}
}

// TestGuestsInBatches: guests that are read and written together return all bytes in their order. They read less than a
// batch brings, and their output is both short and long.
func TestGuestsInBatches(t *testing.T) {
	srv := loopsOnly(t)
	var all sync.WaitGroup
	for n := range 8 {
		_, far := carried(t, srv)
		sent := make([]byte, 6<<20)
		_, _ = rand.NewChaCha8([32]byte{byte(n)}).Read(sent)
		full := make(chan struct{})
		all.Go(func() {
			defer close(full)
			for rest, size := sent, 1; len(rest) > 0; size = size*3%(2*mostHeld+1) + 1 {
				written, err := far.Write(rest[:min(size, len(rest))])
				rest = rest[written:]
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
		all.Go(func() {
			if n%2 == 0 {
				<-full // so the socket refuses output
			}
			got := make([]byte, len(sent))
			if _, err := io.ReadFull(far, got); err != nil || !bytes.Equal(got, sent) {
				t.Errorf("the echo of guest %d differs: %v", n, err)
			}
		})
	}
	all.Wait()
}
