package node

import (
	"crypto/tls"
	"io"
	"net"
	"testing"
)

// TestAnswers checks that any reply to PING counts as an answer, but not silence or a closed port.
func TestAnswers(t *testing.T) {
	for reply, ok := range map[string]bool{"+PONG\r\n": true, "-NOAUTH Authentication required.\r\n": true, "": false} {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			if c, err := ln.Accept(); err == nil {
				_, _ = c.Read(make([]byte, 6))
				_, _ = io.WriteString(c, reply)
				c.Close()
			}
		}()
		if err := answers(ln.Addr(), nil); (err == nil) != ok {
			t.Errorf("%q: %v", reply, err)
		}
		ln.Close()
		if err := answers(ln.Addr(), &tls.Config{}); err == nil {
			t.Error("a closed port answers")
		}
	}
}
