package resp

import (
	"net"
	"testing"

	"golang.org/x/sys/unix"
)

// TestBlockedClientKeepsItsEvents checks that a loop changes what it waits for only if a blocked client sends more.
func TestBlockedClientKeepsItsEvents(t *testing.T) {
	for _, command := range []string{"brief", "hold"} {
		t.Run(command, func(t *testing.T) { testBlockedClientKeepsItsEvents(t, command) })
	}
}

func testBlockedClientKeepsItsEvents(t *testing.T, command string) {
	eachTransport(t, func(t *testing.T, h *toy, _ *Server, dial func() net.Conn) {
		nc := dial()
		send(t, nc, command+"\r\n")
		until(t, "the reply is promised", func() bool { return len(h.promised()) == 1 })
		later := h.promised()[0]
		if c, onLoop := later.s.tr.(*fdConn); onLoop {
			reads := func() bool {
				answer := make(chan bool)
				c.s.InTurn(func() { answer <- c.events&unix.EPOLLIN != 0 })
				return <-answer
			}
			reads() // this turn may be in the round of the command
			if !reads() {
				t.Error("the loop has changed the events of a client that sends nothing")
			}
			send(t, nc, "echo ")
			until(t, "the loop ignores the input", func() bool { return !reads() })
		} else {
			send(t, nc, "echo ")
		}
		send(t, nc, "a\r\n")
		later.Done()
		expect(t, nc, "$8\r\npromised\r\n$1\r\na\r\n")
	})
}
