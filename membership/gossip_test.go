package membership

import (
	"bytes"
	"errors"
	"io"
	"log"
	"net"
	"runtime"
	"syscall"
	"testing"
)

// endless is a connection that never stops sending.
type endless struct{ net.Conn }

func (endless) Read(b []byte) (int, error) { return len(b), nil }
func (endless) Close() error               { return nil }

// TestStreamBudget checks the bounds for one stream and for all of them, and that a closed stream makes
// room for others.
func TestStreamBudget(t *testing.T) {
	tr := &transport{}
	drink := func(s *stream) int64 {
		n, err := io.CopyBuffer(struct{ io.Writer }{io.Discard}, struct{ io.Reader }{s}, bytes.Repeat([]byte{0}, 1<<20))
		if !errors.Is(err, errTooMuch) {
			t.Fatalf("after %d bytes: %v", n, err)
		}
		return n
	}
	var open []*stream
	for total := int64(0); total < maxStreamsBytes; {
		s := &stream{Conn: endless{}, t: tr}
		open = append(open, s)
		n := drink(s)
		if n > maxStreamBytes {
			t.Fatalf("one stream sent %d bytes", n)
		}
		total += n
		if len(open) > 1+maxStreamsBytes/maxStreamBytes {
			break
		}
	}
	if n := drink(&stream{Conn: endless{}, t: tr}); n > 0 {
		t.Errorf("another one sent %d bytes", n)
	}
	for _, s := range open {
		s.Close()
		s.Close()
	}
	s := &stream{Conn: endless{}, t: tr}
	if n, err := s.Read(make([]byte, 100)); n != 100 || err != nil {
		t.Errorf("with room again: %d, %v", n, err)
	}
}

// TestReaddressed checks that a node keeps its address as long as its name leads there, among others.
func TestReaddressed(t *testing.T) {
	a, b, c := net.IPv4(10, 0, 0, 1), net.IPv4(10, 0, 0, 2), net.ParseIP("fd00::1")
	for _, test := range []struct {
		before net.IP
		ips    []net.IP
		port   int
		want   net.IP
	}{
		{a, []net.IP{a, b}, 7, a},
		{a, []net.IP{b, a}, 7, a},
		{a, []net.IP{c, b}, 7, b},
		{c, []net.IP{a, c}, 7, c},
		{b, []net.IP{a, b}, 8, a},
	} {
		got := readdressed(&net.TCPAddr{IP: test.before, Port: 7}, test.ips, test.port)
		if !got.IP.Equal(test.want) || got.Port != test.port {
			t.Errorf("%v becomes %v where the name leads to %v, port %d", test.before, got, test.ips, test.port)
		}
	}
}

// TestBindable checks that gossip listens at each address that the machine has, once.
func TestBindable(t *testing.T) {
	first := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}
	ips := bindable(first, []string{"127.0.0.2", "127.0.0.1", "192.0.2.1", "nosuch.invalid"})
	if len(ips) != 2 || !ips[0].Equal(first.IP) || !ips[1].Equal(net.IPv4(127, 0, 0, 2)) {
		t.Errorf("it listens at %v", ips)
	}
}

// TestGossipPortInUse checks that callers can recognize a port that is in use, because they may wait
// for it.
func TestGossipPortInUse(t *testing.T) {
	bind := freeAddress(t)
	ln, err := net.Listen("tcp", bind)
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	_, port, _ := net.SplitHostPort(bind)
	logger := log.New(io.Discard, "", 0)
	binds := map[string][]string{bind: nil}
	if runtime.GOOS == "linux" { // where all of 127.0.0.0/8 is this machine
		binds["127.0.0.2:"+port] = []string{"127.0.0.1"}
	}
	for first, more := range binds {
		if tr, err := newTransport(first, more, logger); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("at %s and %v: %v", first, more, err)
			if err == nil {
				tr.Shutdown()
			}
		}
	}
}
