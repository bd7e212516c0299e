package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
)

func init() { logging.Disable() } // go-redis logs every connection that fails

// client is a small pipelining RESP2 client for the loads. Its user writes commands and reads the
// replies in order.
type client struct {
	conn net.Conn
	r    *bufio.Reader
	ctx  context.Context // the connection is closed when it ends
	stop func() bool
}

// reply is a RESP2 reply. Of an array only the kind is kept. text is valid until the next reply is read.
type reply struct {
	kind byte // + - : $ *
	text []byte
	null bool
}

func dial(ctx context.Context, addr string) (*client, error) {
	conn, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	return newClient(ctx, conn, 32<<10), nil
}

func newClient(ctx context.Context, conn net.Conn, buffer int) *client {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	return &client{conn: conn, r: bufio.NewReaderSize(conn, buffer), ctx: ctx, stop: stop}
}

func (c *client) close() {
	c.stop()
	_ = c.conn.Close()
}

// appendCommand appends a command in RESP.
func appendCommand[T string | []byte](dst []byte, args ...T) []byte {
	dst = append(dst, '*')
	dst = strconv.AppendInt(dst, int64(len(args)), 10)
	dst = append(dst, "\r\n"...)
	for _, arg := range args {
		dst = append(dst, '$')
		dst = strconv.AppendInt(dst, int64(len(arg)), 10)
		dst = append(dst, "\r\n"...)
		dst = append(dst, arg...)
		dst = append(dst, "\r\n"...)
	}
	return dst
}

// write sends commands.
func (c *client) write(commands []byte) error {
	_, err := c.conn.Write(commands)
	return c.why(err)
}

// why returns the reason for which the connection was closed, if that is why it failed.
func (c *client) why(err error) error {
	if err == nil {
		return nil
	}
	return cmp.Or(context.Cause(c.ctx), err)
}

// read returns the next reply.
func (c *client) read() (reply, error) {
	line, err := c.r.ReadSlice('\n')
	if err != nil {
		return reply{}, c.why(err)
	}
	if len(line) < 3 || line[len(line)-2] != '\r' {
		return reply{}, fmt.Errorf("%q is not a reply", line)
	}
	out := reply{kind: line[0], text: line[1 : len(line)-2]}
	switch out.kind {
	case '+', ':', '-':
		return out, nil
	case '$':
		return c.bulk(out)
	case '*':
		return c.array(out)
	}
	return out, fmt.Errorf("unexpected reply %q", line)
}

// array reads the elements of an array, after its length. If one is an error, the first such is the reply.
func (c *client) array(out reply) (reply, error) {
	n, err := strconv.Atoi(string(out.text))
	if err != nil {
		return out, fmt.Errorf("invalid length %q of an array", out.text)
	}
	out.text, out.null = nil, n < 0
	for range n {
		element, err := c.read()
		if err != nil {
			return out, err
		}
		if element.kind == '-' && out.kind != '-' {
			out = reply{kind: '-', text: bytes.Clone(element.text)}
		}
	}
	return out, nil
}

// bulk reads the content of a bulk string, after its length.
func (c *client) bulk(out reply) (reply, error) {
	n, err := strconv.Atoi(string(out.text))
	if err != nil {
		return out, fmt.Errorf("invalid length %q of a bulk string", out.text)
	}
	if n < 0 {
		out.text, out.null = nil, true
		return out, nil
	}
	body, err := c.r.Peek(n + 2)
	switch {
	case errors.Is(err, bufio.ErrBufferFull):
		return out, errors.New("a reply is longer than the client's buffer")
	case err != nil:
		return out, c.why(io.ErrUnexpectedEOF)
	}
	out.text = body[:n]
	_, err = c.r.Discard(n + 2)
	return out, err
}

// open returns a go-redis client for a single node, which gives up at once.
func open(addr string) *redis.Client {
	return redis.NewClient(&redis.Options{
		Addr: addr, Protocol: 2, MaxRetries: -1, DialerRetries: 1, DisableIdentity: true,
	})
}

// ask sends a single command to a node and returns the reply.
func ask(ctx context.Context, addr string, command ...any) (any, error) {
	rdb := open(addr)
	defer rdb.Close()
	return rdb.Do(ctx, command...).Result()
}

// group runs functions at the same time. The first error ends ctx, for all of them.
type group struct {
	ctx     context.Context
	cancel  context.CancelCauseFunc
	running sync.WaitGroup
}

func newGroup(ctx context.Context) *group {
	g := &group{}
	g.ctx, g.cancel = context.WithCancelCause(ctx)
	return g
}

func (g *group) run(f func() error) {
	g.running.Go(func() {
		if err := f(); err != nil {
			g.cancel(err)
		}
	})
}

// wait waits for all functions and returns the first error, or why ctx has ended.
func (g *group) wait() error {
	g.running.Wait()
	defer g.cancel(nil)
	return context.Cause(g.ctx)
}

// pause waits for d, or until ctx ends.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
