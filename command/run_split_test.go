package command

import (
	"testing"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// oldLeaders answers each read of one key as a leader of version 0.2.0 does, without a sighting. It has no sequencer.
type oldLeaders struct{ *fakeCopies }

func (f oldLeaders) Start(x *coordinator.Call) {
	x.Txn.Begin(x.Step)
	switch {
	case x.Parts != nil:
		for i := range x.Parts.Len() {
			f.Start(x.Parts.Part(i))
		}
		x.Txn.Finish(nil, 0, 0)
	case x.Txn.Len() == 1:
		leader := &forwarded{call: &call{srv: new(Server)}}
		leader.call.W = resp.NewWriter(2, []byte("*1\r\n$1\r\nv\r\n"))
		leader.call.Txn = new(replica.Txn)
		x.Txn.Finish(x.Command.Ran(leader.result(nil)), 0, 0)
	default:
		x.Txn.Finish(&coordinator.Error{Text: "CROSSSLOT not yet"}, 0, 0)
	}
}

// TestSplitReadsNeedVersions checks that a read is refused if nobody can tell whether it has seen half of a transaction.
func TestSplitReadsNeedVersions(t *testing.T) {
	n, _, _ := startCopies(t, func(s *Server) { s.coordinator = oldLeaders{s.coordinator.(*fakeCopies)} })
	n.set(func(s *Settings) { s.Forward, s.ForwardAll = true, true })
	const refused = "-CROSSSLOT not yet\r\n"
	n.dial().play([]exchange{
		{"MGET {a}1 {a}2 b", refused},
		{"EXISTS a b", refused},
		{"TOUCH a b", refused},
		{"DEL a b", refused},
	})
}
