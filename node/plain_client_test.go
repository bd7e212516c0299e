package node

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"
)

// plainClient sends commands to a node exactly as they are given. Its methods end the test if the node does not answer.
type plainClient struct {
	net.Conn
	t    testing.TB
	r    *bufio.Reader
	last []string // the last command, for messages
}

// errorReply is a reply that is an error.
type errorReply string

// replyTime is how long a plainClient waits for a reply.
const replyTime = time.Minute

func dialPlain(t testing.TB, n *Node) *plainClient {
	t.Helper()
	return dialAddr(t, n.Addr())
}

func dialAddr(t testing.TB, addr string) *plainClient {
	t.Helper()
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return &plainClient{Conn: c, t: t, r: bufio.NewReader(c)}
}

func (c *plainClient) send(words ...string) {
	c.t.Helper()
	c.sendAll([][]string{words})
}

// sendAll sends a pipeline.
func (c *plainClient) sendAll(commands [][]string) {
	c.t.Helper()
	var b []byte
	for _, c.last = range commands {
		b = fmt.Appendf(b, "*%d\r\n", len(c.last))
		for _, w := range c.last {
			b = fmt.Appendf(b, "$%d\r\n%s\r\n", len(w), w)
		}
	}
	if _, err := c.Write(b); err != nil {
		c.t.Fatalf("%.80q: %v", c.last, err)
	}
}

// do sends a command and returns its reply.
func (c *plainClient) do(words ...string) any {
	c.t.Helper()
	c.send(words...)
	return c.read()
}

// read returns the next reply: a string, an int, an errorReply, a []any or nil.
func (c *plainClient) read() any {
	c.t.Helper()
	v, err := c.tryRead()
	if err != nil {
		c.t.Fatalf("no reply to %.80q: %v", c.last, err)
	}
	return v
}

func (c *plainClient) tryRead() (any, error) {
	if err := c.SetReadDeadline(time.Now().Add(replyTime)); err != nil {
		return nil, err
	}
	line, err := c.r.ReadString('\n')
	if err != nil {
		return nil, err
	}
	text := strings.TrimSuffix(line[1:], "\r\n")
	n, _ := strconv.Atoi(text)
	switch kind := line[0]; {
	case kind == '-':
		return errorReply(text), nil
	case kind == ':':
		return n, nil
	case kind != '$' && kind != '*':
		return text, nil
	case n < 0:
		return nil, nil
	case kind == '$':
		b := make([]byte, n+2)
		_, err = io.ReadFull(c.r, b)
		return string(b[:n]), err
	}
	all := make([]any, n)
	for i := 0; i < n && err == nil; i++ {
		all[i], err = c.tryRead()
	}
	return all, err
}

// figure returns a number from the reply to INFO.
func (c *plainClient) figure(name string) int {
	c.t.Helper()
	info := fmt.Sprint(c.do("INFO", "everything"))
	_, rest, _ := strings.Cut(info, "\n"+name+":")
	text, _, _ := strings.Cut(rest, "\r")
	n, err := strconv.Atoi(text)
	if err != nil {
		c.t.Fatalf("INFO has no number %s: %v", name, err)
	}
	return n
}

// await waits until a condition is true.
func (c *plainClient) await(what string, met func() bool) {
	c.t.Helper()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(replyTime); !met(); <-tick.C {
		if time.Now().After(end) {
			c.t.Fatalf("still not true: %s", what)
		}
	}
}
