package command

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rldb/rldb/engine"
)

// TestAWriteInDoubtIsNotCalledRefused checks the reply to a write that was executed but did not
// become durable. It may take effect, so the reply must not say that writes are refused.
func TestAWriteInDoubtIsNotCalledRefused(t *testing.T) {
	cause := fmt.Errorf("%w: no space left on device", engine.ErrDiskFull)
	// answer returns the reply to the last command. Its write is executed and then lost.
	answer := func(n *node, e *slowEngine, commands string) string {
		p := n.dial()
		p.do("SET old 1")
		e.set(func() { e.lost = cause })
		p.send(strings.Split(commands, "; ")...)
		text := p.rest()
		return text[strings.LastIndex(text[:len(text)-2], "\r\n")+1:]
	}
	for _, commands := range []string{"SET k v", "INCR n", "MSET {k}a 1 {k}b 2", "MULTI; SET {k}a 1; INCR {k}b; EXEC"} {
		n, _, e := startCopies(t)
		if got := answer(n, e, commands); !strings.Contains(got, "-NOQUORUM ") || !strings.Contains(got, "may still take effect") {
			t.Errorf("in a cluster %s is answered with %q", commands, got)
		}
	}
	for _, commands := range []string{"SET k v", "INCR n", "MSET {k}a 1 {k}b 2", "MULTI; SET {k}a 1; INCR {k}b; EXEC"} {
		n, e := startSlowNode(t)
		if got := answer(n, e, commands); !strings.Contains(got, "-MISCONF ") || !strings.Contains(got, "it may take effect") || strings.Contains(got, "refused") {
			t.Errorf("alone %s is answered with %q", commands, got)
		}
	}
	for _, command := range []string{"FLUSHALL", "RLDB.PUT r v"} { // these wait for the disk themselves
		n, e := startSlowNode(t)
		p := n.dial()
		p.do("SET old 1")
		e.set(func() { e.lost = cause })
		if got := p.do(command); !strings.HasPrefix(got, "-MISCONF ") || !strings.Contains(got, "it may take effect") || strings.Contains(got, "refused") {
			t.Errorf("alone %s is answered with %q", command, got)
		}
	}
}

// TestAPartOfATransactionInDoubt checks an EXEC that a command on all keys splits into two
// transactions. If the second one is refused, the first one has taken effect, so the reply must not
// say that everything was refused.
func TestAPartOfATransactionInDoubt(t *testing.T) {
	run := func(n *node, e *slowEngine) string {
		p := n.dial()
		p.send("MULTI", "SET {k}a 1", "DBSIZE", "SET {k}b 1")
		p.want("+OK\r\n", "+QUEUED\r\n", "+QUEUED\r\n", "+QUEUED\r\n")
		e.set(func() { e.spares, e.refuse = 1, engine.ErrDiskFull })
		return p.do("EXEC")
	}
	n, _, e := startCopies(t)
	if got := run(n, e); !strings.HasPrefix(got, "-NOQUORUM ") {
		t.Errorf("in a cluster: %q", got)
	}
	n, e = startSlowNode(t)
	if got := run(n, e); !strings.HasPrefix(got, "-MISCONF ") || !strings.Contains(got, "it may take effect") {
		t.Errorf("alone: %q", got)
	}
}
