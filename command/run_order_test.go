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

// TestTrackedReadAfterAWrite checks that a client's write does not end the tracking of the read behind it.
func TestTrackedReadAfterAWrite(t *testing.T) {
	n, f, _ := startCopies(t)
	p, other, open := n.dial3(), n.dial(), make(chan struct{})
	p.do("CLIENT TRACKING ON")
	f.set(func() { f.hold = func(*coordinator.Call) { <-open } })
	p.send("SET a 1", "GET a")
	eventually(t, "the write is under way", func() bool { return f.began() > 0 })
	n.front.Each(func(*resp.Session) bool { return true })
	close(open)
	for p.read() != bulkOf("1") { // an invalidation may precede it
	}
	if info := other.do("INFO stats"); !strings.Contains(info, "tracking_total_keys:1\r") {
		t.Error("the key is not tracked")
	}
}
