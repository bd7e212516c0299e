package peer

import (
	"cmp"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync"
	"syscall"
)

// Host serves a connection on a goroutine that serves others too: see resp.Server.Carry. So everything that is sent
// in one round of that goroutine leaves in one write, and no goroutine must be woken for a frame. It returns nil if
// it does not serve this kind of connection. A nil Host serves none. Such connections get goroutines of their own.
type Host func(c net.Conn, g Guest) Carried

// Guest is what a Host serves: see resp.Guest.
type Guest interface {
	Ready() error
	Flush() error
	Gone(err error)
}

// Carried is a connection that a Host serves: see resp.Carried. Read and Write need not wait: Read returns
// syscall.EAGAIN if nothing has arrived, and Write returns less than it was given if the socket does not accept more.
// Only a Guest's Ready and Flush may call Write, which may hold some bytes until the end of the Host's round.
type Carried interface {
	io.ReadWriteCloser
	Begin()
	Soon()
}

// carry returns a connection that serves g after Begin.
func (h Host) carry(c net.Conn, g Guest) Carried {
	if h != nil {
		if carried := h(c, g); carried != nil {
			return carried
		}
	}
	return &ownConn{Conn: c, g: g, soon: make(chan struct{}, 1)}
}

// isEmpty reports whether an error only means that nothing has arrived yet.
func isEmpty(err error) bool { return errors.Is(err, syscall.EAGAIN) }

// ownConn serves a connection with two goroutines. One calls Ready and the other one Flush, so these may run at the
// same time.
type ownConn struct {
	net.Conn
	g    Guest
	soon chan struct{} // not empty if Flush must be called
}

// Close implements Carried. It does not wait until the end of a TLS connection was announced.
func (c *ownConn) Close() error {
	if t, ok := c.Conn.(*tls.Conn); ok {
		return t.NetConn().Close()
	}
	return c.Conn.Close()
}

// Soon implements Carried.
func (c *ownConn) Soon() {
	select {
	case c.soon <- struct{}{}:
	default:
	}
}

// Begin implements Carried.
func (c *ownConn) Begin() {
	go func() { // ends with the connection
		stop := make(chan struct{})
		var writer sync.WaitGroup
		var failed error
		writer.Go(func() {
			failed = c.flush(stop)
			if failed != nil {
				c.Close()
			}
		})
		err := c.g.Ready()
		for err == nil {
			err = c.g.Ready()
		}
		c.Close()
		close(stop)
		writer.Wait()
		c.g.Gone(cmp.Or(failed, err))
	}()
}

func (c *ownConn) flush(stop <-chan struct{}) error {
	for {
		select {
		case <-stop:
			return nil
		case <-c.soon:
			if err := c.g.Flush(); err != nil {
				return err
			}
		}
	}
}
