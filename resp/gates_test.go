package resp

import (
	"errors"
	"net"
	"strings"
	"testing"
)

// waitAt returns the number of sessions that wait at a gate.
func waitAt(g *Gate) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.waiting)
}

func TestRepliesWaitAtTheirGate(t *testing.T) {
	eachTransport(t, func(t *testing.T, h *toy, srv *Server, dial func() net.Conn) {
		a, b := dial(), dial()
		first, second := new(Gate), new(Gate)
		h.gate.Store(first)
		send(t, a, "echo 1\r\n")
		send(t, b, "echo 2\r\n"+strings.Repeat("big 10000\r\n", 50)+"quit\r\n")
		until(t, "both wait", func() bool { return waitAt(first) == 2 })
		if n := srv.Counters().Out; n != 0 {
			t.Fatalf("%d bytes were sent before their gate was opened", n)
		}
		h.gate.Store(second)
		send(t, a, "echo 3\r\n")
		until(t, "one waits at the second", func() bool { return waitAt(second) == 1 })
		first.Open()
		until(t, "the rest of the pipeline waits", func() bool { return waitAt(second) == 2 })
		second.Open()
		if !first.Settled() || !second.Settled() {
			t.Error("an open gate is not settled")
		}
		expect(t, a, "$1\r\n1\r\n$1\r\n3\r\n")
		expect(t, b, "$1\r\n2\r\n"+strings.Repeat("$10000\r\n"+strings.Repeat("x", 10000)+"\r\n", 50)+"+OK\r\n")
		expectEnd(t, b)
	})
}

// TestGateFails: when a gate fails, the replies that wait at it are not sent, nor those of Laters,
// and the session is closed. The exception are sessions whose worker allows the replies.
func TestGateFails(t *testing.T) {
	eachTransport(t, func(t *testing.T, h *toy, srv *Server, dial func() net.Conn) {
		a, b, c := dial(), dial(), dial()
		send(t, a, "echo before\r\n")
		expect(t, a, "$6\r\nbefore\r\n")
		send(t, c, "pub\r\n")
		expect(t, c, "+OK\r\n")
		g := new(Gate)
		h.gate.Store(g)
		send(t, a, "echo 1\r\nlater\r\necho 2\r\nhold\r\necho 3\r\n")
		send(t, b, "echo 4\r\n")
		send(t, c, "echo 5\r\n")
		until(t, "all wait", func() bool { return waitAt(g) == 3 && len(h.promised()) == 2 })
		h.promised()[0].Done()
		g.Fail(errors.New("no room"))
		expect(t, a, "-MISCONF no room\r\n")
		expectEnd(t, a)
		expect(t, b, "-MISCONF no room\r\n")
		expectEnd(t, b)
		expect(t, c, "$1\r\n5\r\n")
		h.promised()[1].Done() // too late, and without effect
		h.gate.Store(nil)
		send(t, c, "echo 6\r\n")
		expect(t, c, "$1\r\n6\r\n")
	})
}

// TestGateInDoubt: after a gate has failed, Doubt may return a second gate, which decides whether
// the replies are sent.
func TestGateInDoubt(t *testing.T) {
	eachTransport(t, func(t *testing.T, h *toy, srv *Server, dial func() net.Conn) {
		for i, text := range []string{"$1\r\n1\r\n", "-MISCONF no room\r\n"} {
			first, second := new(Gate), new(Gate)
			h.gate.Store(first)
			h.doubt.Store(second)
			nc := dial()
			send(t, nc, "echo 1\r\n")
			until(t, "it waits", func() bool { return waitAt(first) == 1 })
			first.Fail(errors.New("no room"))
			until(t, "it waits for more", func() bool { return waitAt(second) == 1 })
			if i == 0 {
				second.Open()
			} else {
				second.Fail(errors.New("no room"))
			}
			expect(t, nc, text)
			h.gate.Store(nil)
		}
	})
}

// TestGateSettledBefore: a gate may be settled before a session waits at it.
func TestGateSettledBefore(t *testing.T) {
	eachTransport(t, func(t *testing.T, h *toy, srv *Server, dial func() net.Conn) {
		g := new(Gate)
		g.Open()
		h.gate.Store(g)
		nc := dial()
		send(t, nc, "echo 1\r\n")
		expect(t, nc, "$1\r\n1\r\n")
		g = new(Gate)
		g.Fail(errors.New("broken"))
		h.gate.Store(g)
		send(t, nc, "echo 1\r\n")
		expect(t, nc, "-MISCONF broken\r\n")
		expectEnd(t, nc)
	})
}
