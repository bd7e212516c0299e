package command

import (
	"strings"
	"testing"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/resp"
)

// TestUnnamedKeysAreInOrder checks that a command which may use keys that it does not name runs alone.
func TestUnnamedKeysAreInOrder(t *testing.T) {
	for _, command := range []string{"EVAL_RO return(redis.call('GET','a')) 1 b", "SORT b BY nosort", "SORT_RO b BY nosort"} {
		for _, pipeline := range [][]string{{"SET a 1", command}, {command, "SET a 1"}} {
			n, f, _ := startCopies(t)
			p, open := n.dial(), make(chan struct{})
			f.set(func() { f.hold = func(*coordinator.Call) { <-open } })
			p.send(pipeline...)
			eventually(t, "the first command is under way", func() bool { return f.began() > 0 })
			n.front.Each(func(*resp.Session) bool { return true })
			if got := f.takeCalls(); strings.Contains(got, ";") {
				t.Errorf("%q: the running calls are %q", pipeline, got)
			}
			close(open)
			p.read()
			p.read()
		}
	}
}
