package cluster

import (
	"net"
	"strings"
	"testing"
)

// TestGreetPassword checks that a greeting uses the current password, because CONFIG SET may change it.
func TestGreetPassword(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	received := make(chan string, 16)
	go func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			b := make([]byte, 4096)
			n, _ := c.Read(b)
			received <- string(b[:n]) // before the caller gets its answer
			_, _ = c.Write([]byte("-WRONGPASS no\r\n"))
			c.Close()
		}
	}()
	password := ""
	n := &Node{o: Options{Login: func() (_, _ string) { return "", password }}}
	for _, password = range []string{"first-word", "second-word"} {
		if _, err := n.greet(t.Context(), ln.Addr().String(), nil); err == nil {
			t.Fatal("a rejected greeting succeeds")
		}
		select {
		case sent := <-received:
			if !strings.Contains(sent, password) {
				t.Errorf("%q was sent with the password %q", sent, password)
			}
		default:
			t.Errorf("nothing was sent")
		}
	}
}
