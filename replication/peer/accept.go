package peer

import (
	"crypto/tls"
	"io"
	"net"
)

// tlsHandshake is the first byte that a TLS client sends. A plain caller begins with handshakeMagic.
const tlsHandshake = 0x16

// handshake answers the handshake of a new connection. It returns the connection for the frames, which is c or a TLS
// connection over it, and the caller.
func (s *Server) handshake(c net.Conn, self Identity) (net.Conn, ID, error) {
	first, encrypted := c, s.o.TLS != nil
	if encrypted && s.o.AlsoPlain {
		b := make([]byte, 1)
		if _, err := io.ReadFull(c, b); err != nil {
			return nil, ID{}, err
		}
		first, encrypted = &peeked{c, b}, b[0] == tlsHandshake
	}
	frames := c // not first, because a Host serves only the system's connections
	if encrypted {
		first = tls.Server(first, s.o.TLS)
		frames = first
	}
	who, err := answer(first, self, s.o.Admit, s.o.OtherSecrets...)
	return frames, who, err
}

// peeked is a connection whose first bytes were read already. Read returns them again.
type peeked struct {
	net.Conn
	unread []byte
}

func (c *peeked) Read(b []byte) (int, error) {
	if len(c.unread) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}
