package console

import (
	"bufio"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync/atomic"
)

// WithTLS returns a listener whose connections may use TLS or not. It must be the outermost listener of an
// http.Server that has ConnContext.
func WithTLS(ln net.Listener, tc *tls.Config) net.Listener { return eitherListener{ln, tc} }

type eitherListener struct {
	net.Listener
	config *tls.Config
}

func (l eitherListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &eitherConn{Conn: c, config: l.config}, nil
}

// eitherConn is a connection that uses TLS if its first byte begins a handshake. The first Read decides, so a silent
// client delays no other. Close closes the socket without waiting for the client.
type eitherConn struct {
	net.Conn
	config *tls.Config
	stream atomic.Pointer[net.Conn] // what Read and Write use; nil until the first byte has come
}

// handshakeRecord is the first byte of TLS. No HTTP request begins with it.
const handshakeRecord = 22

func (c *eitherConn) Read(b []byte) (int, error) {
	if c.stream.Load() == nil {
		in := bufio.NewReader(c.Conn)
		first, err := in.Peek(1)
		if err != nil {
			return 0, err
		}
		var stream net.Conn = peekedConn{c.Conn, in}
		if first[0] == handshakeRecord {
			stream = tls.Server(stream, c.config)
		}
		c.stream.Store(&stream)
	}
	return c.current().Read(b)
}

func (c *eitherConn) Write(b []byte) (int, error) { return c.current().Write(b) }

func (c *eitherConn) current() net.Conn {
	if stream := c.stream.Load(); stream != nil {
		return *stream
	}
	return c.Conn
}

// peekedConn is a connection whose first bytes are in a buffer.
type peekedConn struct {
	net.Conn
	in *bufio.Reader
}

func (c peekedConn) Read(b []byte) (int, error) { return c.in.Read(b) }

type connKey struct{}

// ConnContext is for the field of that name in an http.Server. It lets the console see whether a request came with TLS.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// encrypted reports whether a request has come with TLS.
func encrypted(r *http.Request) bool {
	c, ok := r.Context().Value(connKey{}).(*eitherConn)
	if ok {
		_, ok = c.current().(*tls.Conn)
	}
	return ok
}
