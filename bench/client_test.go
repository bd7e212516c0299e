package main

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
)

// answering returns a client whose server sends the given bytes and closes the connection.
func answering(t *testing.T, text string) *client {
	ours, theirs := net.Pipe()
	t.Cleanup(func() { ours.Close() })
	go func() {
		defer theirs.Close()
		_, _ = theirs.Write([]byte(text)) // fails when the test has read enough
	}()
	return newClient(context.Background(), ours, 64)
}

func TestRead(t *testing.T) {
	for name, c := range map[string]struct {
		in    string
		kind  byte
		text  string
		null  bool
		fails string
	}{
		"status":             {in: "+OK\r\n", kind: '+', text: "OK"},
		"integer":            {in: ":12\r\n", kind: ':', text: "12"},
		"bulk":               {in: "$5\r\na\r\nbc\r\n", kind: '$', text: "a\r\nbc"},
		"empty bulk":         {in: "$0\r\n\r\n", kind: '$'},
		"null":               {in: "$-1\r\n", kind: '$', null: true},
		"error":              {in: "-ERR no\r\n", kind: '-', text: "ERR no"},
		"array":              {in: "*2\r\n:1\r\n$1\r\na\r\n", kind: '*'},
		"null array":         {in: "*-1\r\n", kind: '*', null: true},
		"errors in an array": {in: "*3\r\n:1\r\n-ERR a\r\n-ERR b\r\n", kind: '-', text: "ERR a"},
		"half an array":      {in: "*1\r\n", fails: "EOF"},
		"map":                {in: "%1\r\n", fails: "unexpected reply"},
		"garbage":            {in: "x\n", fails: "is not a reply"},
		"no carriage":        {in: "+OK\n", fails: "is not a reply"},
		"nothing":            {in: "", fails: "EOF"},
		"half a bulk":        {in: "$5\r\nab", fails: "unexpected EOF"},
		"a length of ?":      {in: "$?\r\n", fails: `length "?"`},
		"beyond the buffer":  {in: "$100\r\n" + strings.Repeat("x", 102), fails: "longer than"},
	} {
		r, err := answering(t, c.in).read()
		switch {
		case c.fails != "":
			if err == nil || !strings.Contains(err.Error(), c.fails) {
				t.Errorf("%s: error %v, want one of %q", name, err, c.fails)
			}
		case err != nil || r.kind != c.kind || string(r.text) != c.text || r.null != c.null:
			t.Errorf("%s: %c %q null %v, %v", name, r.kind, r.text, r.null, err)
		}
	}
}

func TestReadInOrder(t *testing.T) {
	c := answering(t, "+OK\r\n$2\r\nhi\r\n:3\r\n")
	for _, want := range []string{"OK", "hi", "3"} {
		if r, err := c.read(); err != nil || string(r.text) != want {
			t.Fatalf("%q, %v, want %q", r.text, err, want)
		}
	}
}

// TestClientEndsWithItsContext checks that a client which waits says why it ended.
func TestClientEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancelCause(context.Background())
	ours, theirs := net.Pipe()
	defer theirs.Close()
	c := newClient(ctx, ours, 64)
	defer c.close()
	why := errors.New("another connection failed")
	cancel(why)
	if _, err := c.read(); !errors.Is(err, why) {
		t.Errorf("read: %v", err)
	}
}

func TestGroup(t *testing.T) {
	why := errors.New("the first error")
	g := newGroup(context.Background())
	g.run(func() error { return why })
	g.run(func() error {
		<-g.ctx.Done()
		return errors.New("a later error")
	})
	if err := g.wait(); !errors.Is(err, why) {
		t.Errorf("wait: %v", err)
	}
	g = newGroup(context.Background())
	g.run(func() error { return nil })
	if err := g.wait(); err != nil {
		t.Errorf("wait: %v", err)
	}
}
