package resp

import (
	"fmt"
	"net"
	"sync"
	"testing"
	"time"
)

// TestLoopsChangeRunners moves loops between runners while their clients send commands, and while
// replies and messages arrive from other goroutines.
func TestLoopsChangeRunners(t *testing.T) {
	h, srv := newToyWith(t, Options{Limits: DefaultLimits(), Loops: 4})
	dial := dialer(t, srv, "tcp")
	var clients sync.WaitGroup
	for range 12 {
		nc := dial()
		clients.Go(func() {
			for j := range 300 {
				text, want := fmt.Sprintf("echo %d\r\necho x\r\n", j+100), fmt.Sprintf("$3\r\n%d\r\n$1\r\nx\r\n", j+100)
				if err := exchange(nc, text, want); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	promises := dial()
	clients.Go(func() {
		for i := range 100 {
			go func() {
				until(t, "the promise", func() bool { return len(h.promised()) > i })
				h.promised()[i].Done()
			}()
			if err := exchange(promises, "later\r\necho 1\r\n", "$8\r\npromised\r\n$1\r\n1\r\n"); err != nil {
				t.Error(err)
				return
			}
		}
	})
	done := make(chan struct{})
	go func() {
		clients.Wait()
		close(done)
	}()
	for n := 1; ; n = n%4 + 1 {
		srv.crew.assign(n)
		select {
		case <-done:
			return
		case <-time.After(time.Millisecond):
		}
	}
}

// TestAdapt: a server that adapts to the load answers, and can be closed, under any load.
func TestAdapt(t *testing.T) {
	_, srv := newToyWith(t, Options{Limits: DefaultLimits(), Loops: 3, Adapt: true})
	dial := dialer(t, srv, "tcp")
	for range 6 {
		nc := dial()
		for range 20 {
			send(t, nc, "echo 1\r\n")
			expect(t, nc, "$1\r\n1\r\n")
		}
	}
	if n := srv.crew.active.Load(); n < 1 || n > 3 {
		t.Fatalf("%d runners serve", n)
	}
}

// TestRunnerThatHasEnded: a runner that has ended accepts no loops. The other runners keep theirs.
func TestRunnerThatHasEnded(t *testing.T) {
	_, srv := newToyWith(t, Options{Limits: DefaultLimits(), Loops: 4, Adapt: true})
	dial := dialer(t, srv, "tcp") // with Adapt, the first runner has all loops
	last := srv.crew.runners[3]
	last.halt()
	until(t, "it has ended", func() bool {
		last.mu.Lock()
		defer last.mu.Unlock()
		return last.ended
	})
	var clients []net.Conn
	for range 8 {
		clients = append(clients, dial())
	}
	for n := range 20 {
		srv.crew.assign(1 + n%4)
		for _, nc := range clients {
			if err := exchange(nc, "echo 1\r\n", "$1\r\n1\r\n"); err != nil {
				t.Fatal(err)
			}
		}
	}
	srv.crew.assign(1)
	clients[0].Close()
	// Close the server while loops are being handed over. newToyWith checks that all sessions are
	// closed.
	srv.crew.assign(4)
}

// TestManyRepliesAtOnce: a gate opens for more clients of a loop than one batch takes.
func TestManyRepliesAtOnce(t *testing.T) {
	h, srv := newToyWith(t, Options{Limits: DefaultLimits(), Loops: 1})
	dial, g := dialer(t, srv, "tcp"), new(Gate)
	h.gate.Store(g)
	var clients []net.Conn
	for i := range mostCalls + 50 {
		clients = append(clients, dial())
		send(t, clients[i], fmt.Sprintf("echo %d\r\n", 1000+i))
	}
	until(t, "all wait", func() bool { return waitAt(g) == len(clients) })
	inOneRound(srv, g.Open)
	for i, nc := range clients {
		expect(t, nc, fmt.Sprintf("$4\r\n%d\r\n", 1000+i))
	}
}

// inOneRound calls f on the goroutine of the first loop, which does nothing else meanwhile.
func inOneRound(srv *Server, f func()) {
	done := make(chan struct{})
	srv.Each(func(s *Session) bool {
		if s.ID() == 1 { // the first client has the first loop
			s.InTurn(func() {
				f()
				close(done)
			})
		}
		return true
	})
	<-done
}

// TestOrderOfArrival: requests that wait for a runner are served in the order of their arrival, whatever
// their loops are. Programs subscribe on one connection, and publish on another one without waiting.
func TestOrderOfArrival(t *testing.T) {
	h, srv := newToyWith(t, Options{Limits: DefaultLimits(), Loops: 2, Adapt: true})
	dial := dialer(t, srv, "unix")
	clients := []net.Conn{dial(), dial()}
	until(t, "both are served", func() bool { return h.open.Load() == 2 })
	for round := range 2 {
		until(t, "the runner sleeps", func() bool { return srv.crew.runners[0].since.Load() != 0 })
		inOneRound(srv, func() {
			send(t, clients[round], "later\r\n")
			send(t, clients[1-round], "later\r\n")
		})
		until(t, "both have run", func() bool { return len(h.promised()) == 2*round+2 })
		all := h.promised()
		if first, second := all[2*round].s.ID(), all[2*round+1].s.ID(); (first < second) != (round == 0) {
			t.Errorf("round %d: client %d was served before client %d", round, first, second)
		}
	}
}
