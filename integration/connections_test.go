package integration

import (
	"fmt"
	"net"
	"testing"
	"time"
)

// TestIdleConnections: 10,000 idle connections need less than 150 MB, and work.
func TestIdleConnections(t *testing.T) {
	const n, limit = 10_000, 150 << 20
	p := startNode(t, nodeOptions{noRace: true, maxclients: n + 100})
	w := watch(t, p)
	conns := make([]net.Conn, 0, n)
	defer func() {
		for _, c := range conns {
			c.Close()
		}
	}()
	b := make([]byte, 7)
	ping := func(c net.Conn) error {
		c.SetDeadline(time.Now().Add(replyTimeout))
		if _, err := c.Write([]byte("PING\r\n")); err != nil {
			return err
		}
		k, err := c.Read(b)
		if err == nil && string(b[:k]) != "+PONG\r\n" {
			err = fmt.Errorf("the reply to PING is %q", b[:k])
		}
		return err
	}
	for i := range n {
		c, err := net.DialTimeout("tcp", p.addr, connectTimeout)
		if err != nil {
			t.Fatalf("connection %d of %d: %v (the test needs ulimit -n %d)", i, n, err, n+200)
		}
		conns = append(conns, c)
		if err := ping(c); err != nil {
			t.Fatalf("connection %d: %v", i, err)
		}
	}
	for i := range conns {
		if i%100 == 0 {
			if err := ping(conns[i]); err != nil {
				t.Fatalf("connection %d, when all were open: %v", i, err)
			}
		}
	}
	w.done(t, limit)
}

// TestMaxClients: one connection more than maxclients gets an error and is closed. When another one ends there is
// room again.
func TestMaxClients(t *testing.T) {
	const n = 20
	p := startNode(t, nodeOptions{maxclients: n})
	var conns []*conn
	fill := func() {
		for len(conns) < n {
			c := mustDial(t, p.addr)
			if f, err := c.do("PING"); err != nil || f.isError() {
				return
			}
			conns = append(conns, c)
		}
	}
	// The connection of startNode may still be open.
	eventually(t, replyTimeout, fmt.Sprintf("%d connections are served", n), func() error {
		fill()
		if len(conns) < n {
			return fmt.Errorf("%d are", len(conns))
		}
		return nil
	})
	extra := mustDial(t, p.addr)
	text, closed := extra.readAll(replyTimeout)
	if string(text) != "-ERR max number of clients reached\r\n" || !closed {
		t.Errorf("one connection too many reads %q, closed %v; want an error and the end", text, closed)
	}
	conns[0].Close()
	eventually(t, replyTimeout, "a new connection is served after another one was closed", func() error {
		c := mustDial(t, p.addr)
		return c.try("PING")
	})
}
