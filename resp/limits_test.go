package resp

import (
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestMaxClients(t *testing.T) {
	lim := DefaultLimits()
	lim.MaxClients = 2
	_, srv := newToy(t, lim)
	dial := dialer(t, srv, "tcp")
	a, b := dial(), dial()
	for _, nc := range []net.Conn{a, b} {
		send(t, nc, "echo 1\r\n")
		expect(t, nc, "$1\r\n1\r\n")
	}
	c := dial()
	expect(t, c, errMaxClients)
	expectEnd(t, c)
	a.Close()
	until(t, "there is room again", func() bool { return srv.Connected() == 1 })
	d := dial()
	send(t, d, "echo 1\r\n")
	expect(t, d, "$1\r\n1\r\n")
	if got := srv.Counters(); got.Rejected != 1 || got.Accepted != 4 {
		t.Errorf("%+v", got)
	}
}

func TestProtectedMode(t *testing.T) {
	for addr, local := range map[string]bool{
		"127.0.0.1": true, "127.8.0.1": true, "::1": true, "::ffff:127.0.0.1": true,
		"10.0.0.1": false, "fe80::1": false, "0.0.0.0": false,
	} {
		if got := isLocal(&net.TCPAddr{IP: net.ParseIP(addr)}); got != local {
			t.Errorf("isLocal(%s) = %v", addr, got)
		}
	}
	if !isLocal(&net.UnixAddr{}) {
		t.Error("a unix socket is not local")
	}
}

func TestIdleClientsAreClosed(t *testing.T) {
	_, srv := newToy(t, DefaultLimits())
	for _, kind := range []string{"tcp", "tls"} {
		srv.SetLimits(DefaultLimits())
		dial := dialer(t, srv, kind)
		idle, sub := dial(), dial()
		send(t, sub, "pub\r\n")
		expect(t, sub, "+OK\r\n")
		send(t, idle, "echo 1\r\n")
		expect(t, idle, "$1\r\n1\r\n")
		lim := DefaultLimits()
		// Not earlier, because on a busy machine clients were idle before they had sent anything.
		lim.IdleTimeout = time.Second
		srv.SetLimits(lim)
		expectEnd(t, idle)
		send(t, sub, "echo 1\r\n")
		expect(t, sub, "$1\r\n1\r\n")
		sub.Close()
	}
}

// TestSlowReader: a client that sends many commands and reads nothing is served only until its
// buffers are full. It does not delay other clients, and gets all replies once it reads.
func TestSlowReader(t *testing.T) {
	eachTransport(t, func(t *testing.T, h *toy, srv *Server, dial func() net.Conn) {
		slow, other := dial(), dial()
		const n = 1500 // twice what may wait, including the buffers of the other side
		go io.WriteString(slow, strings.Repeat("big 100000\r\n", n))
		until(t, "the buffers are full", func() bool { return outputOf(srv) >= pauseAt })
		for range 100 {
			send(t, other, "echo 1\r\n")
			expect(t, other, "$1\r\n1\r\n")
			if m := srv.ClientMemory(); m > pauseAt+8<<20 {
				t.Fatalf("a slow reader uses %d bytes", m)
			}
		}
		one := "$100000\r\n" + strings.Repeat("x", 100000) + "\r\n"
		for range n {
			expect(t, slow, one)
		}
	})
}

// TestWriteEverythingThenRead: a client may write a whole pipeline of large commands with large
// replies before it reads the first reply.
func TestWriteEverythingThenRead(t *testing.T) {
	eachTransport(t, func(t *testing.T, h *toy, srv *Server, dial func() net.Conn) {
		nc := dial()
		value := strings.Repeat("v", 3<<20)
		one := fmt.Sprintf("$%d\r\n%s\r\n", len(value), value)
		for range 10 {
			send(t, nc, "*2\r\n$4\r\necho\r\n"+one)
		}
		send(t, nc, "quit\r\n")
		for range 10 {
			expect(t, nc, one)
		}
		expect(t, nc, "+OK\r\n")
		expectEnd(t, nc)
	})
}

// TestPauseUnderPressure: when the buffers of all clients are large, less output may wait for each.
func TestPauseUnderPressure(t *testing.T) {
	lim := DefaultLimits()
	lim.ClientMemory = 64 << 20
	_, srv := newToy(t, lim)
	if got := srv.outputPause(); got != pauseAt {
		t.Errorf("without clients, outputPause = %d", got)
	}
	srv.mem.Add(33 << 20)
	if got := srv.outputPause(); got != flushAt {
		t.Errorf("under pressure, outputPause = %d", got)
	}
	srv.mem.Add(-33 << 20)
}

func TestReplyAboveTheHardLimit(t *testing.T) {
	lim := DefaultLimits()
	lim.Normal.Hard = 1 << 20
	_, srv := newToy(t, lim)
	nc := dialer(t, srv, "tcp")()
	send(t, nc, "big 2000000\r\n")
	expectEnd(t, nc)
}

func TestMessagesAboveTheHardLimit(t *testing.T) {
	for _, kind := range []string{"tcp", "tls"} {
		lim := DefaultLimits()
		lim.PubSub.Hard = 1 << 20
		_, srv := newToy(t, lim)
		nc := dialer(t, srv, kind)()
		send(t, nc, "pub\r\n")
		expect(t, nc, "+OK\r\n")
		frame := []byte("$1000\r\n" + strings.Repeat("m", 1000) + "\r\n")
		until(t, "the client is closed", func() bool {
			srv.Each(func(s *Session) bool {
				for range 1000 {
					s.Push(frame, nil)
				}
				return true
			})
			return srv.Connected() == 0
		})
	}
}

func TestSoftLimit(t *testing.T) {
	lim := DefaultLimits()
	lim.Normal = OutputLimit{Soft: 1 << 20, SoftTime: time.Second}
	_, srv := newToy(t, lim)
	nc := dialer(t, srv, "tcp")()
	send(t, nc, "echo 1\r\n")
	expect(t, nc, "$1\r\n1\r\n") // the client is connected
	send(t, nc, "big 20000000\r\n")
	until(t, "the client is closed", func() bool { return srv.Connected() == 0 })
}

// TestClientMemory: many incomplete large commands together stay below the limit, because the
// largest client is closed.
func TestClientMemory(t *testing.T) {
	lim := DefaultLimits()
	lim.ClientMemory = 8 << 20
	_, srv := newToy(t, lim)
	dial := dialer(t, srv, "tcp")
	ok := dial()
	var senders sync.WaitGroup
	for i := range 20 {
		nc := dial()
		send(t, nc, "echo 1\r\n")
		expect(t, nc, "$1\r\n1\r\n") // the client is connected
		senders.Go(func() { fmt.Fprintf(nc, "*2\r\n$4\r\necho\r\n$500000000\r\n%s", strings.Repeat("v", (i+1)<<20)) })
	}
	senders.Wait() // otherwise the memory could be low because little has arrived
	until(t, "some are closed", func() bool { return srv.Counters().Accepted == 21 && srv.Connected() < 15 })
	if evicted := srv.Counters().Evicted; evicted == 0 {
		t.Error("no closed client was counted")
	}
	until(t, "their memory is free", func() bool { return srv.ClientMemory() <= 2*lim.ClientMemory })
	send(t, ok, "echo 1\r\n")
	expect(t, ok, "$1\r\n1\r\n")
}

// TestPromisedLengthTakesNoMemory: an announced length does not cause an allocation.
func TestPromisedLengthTakesNoMemory(t *testing.T) {
	_, srv := newToy(t, DefaultLimits())
	dial := dialer(t, srv, "tcp")
	for range 200 {
		send(t, dial(), "*1000000\r\n$536870912\r\nabc")
	}
	until(t, "all are read", func() bool { return srv.Counters().In >= 200*25 })
	if m := srv.ClientMemory(); m > 200*2*bufferSize {
		t.Errorf("200 incomplete commands use %d bytes", m)
	}
}

func TestQueryLimit(t *testing.T) {
	lim := DefaultLimits()
	lim.MaxQuery = 1 << 20
	_, srv := newToy(t, lim)
	nc := dialer(t, srv, "tcp")()
	go func() {
		io.WriteString(nc, "*4\r\n$4\r\necho\r\n")
		for range 2 {
			fmt.Fprintf(nc, "$800000\r\n%s\r\n", strings.Repeat("v", 800000))
		}
	}()
	io.Copy(io.Discard, nc)
	until(t, "the client is closed", func() bool { return srv.Connected() == 0 })
}

// TestStrangersAreRejected: in protected mode a connection from another machine gets an error and is
// closed. Otherwise it is served.
func TestStrangersAreRejected(t *testing.T) {
	lim := DefaultLimits()
	lim.Protected = true
	_, srv := newToy(t, lim)
	for _, protected := range []bool{true, false} {
		lim.Protected = protected
		srv.SetLimits(lim)
		ours, theirs := net.Pipe()
		theirs.SetDeadline(time.Now().Add(time.Minute))
		go srv.admit(stranger{ours}, nil)
		if !protected {
			send(t, theirs, "echo 1\r\n")
			expect(t, theirs, "$1\r\n1\r\n")
			theirs.Close()
			continue
		}
		expect(t, theirs, errProtected)
		expectEnd(t, theirs)
	}
}

// stranger is a connection with a remote address on another machine.
type stranger struct{ net.Conn }

func (stranger) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 5} }
func (stranger) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 2), Port: 6379} }
