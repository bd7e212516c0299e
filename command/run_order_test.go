package command

import (
	"strings"
	"testing"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/exact"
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

// delayingCopies decides each call at once, and then keeps it, as a leader does that delays the request to its followers.
type delayingCopies struct {
	*fakeCopies
	delayed chan *coordinator.Call
}

func (f delayingCopies) Start(x *coordinator.Call) {
	x.Txn.Begin(x.Step)
	x.Txn.Load(0, new(record.Versioned), false)
	x.Txn.RunStep()
	if x.Step.(exact.Listener).Decided() {
		f.delayed <- x
		return
	}
	x.Txn.Finish(nil, 0, 0)
}

// TestClientLeavesBeforeItsWaitIsConfirmed checks that the node notices it at once. Otherwise the next push would serve it.
func TestClientLeavesBeforeItsWaitIsConfirmed(t *testing.T) {
	delayed := make(chan *coordinator.Call, 1)
	n, _, _ := startCopies(t, func(s *Server) { s.coordinator = delayingCopies{s.coordinator.(*fakeCopies), delayed} })
	p := n.dial()
	p.send("BLPOP q 0")
	x := <-delayed
	defer x.Txn.Finish(nil, 0, 0)
	p.Close()
	eventually(t, "nobody waits", func() bool { return n.srv.waits.awaited.Load() == 0 })
}
