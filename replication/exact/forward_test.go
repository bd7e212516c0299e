package exact

import (
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
)

// TestReadsAfterALostAnswer checks that a read is sent again only if it cannot see a later write of its own connection.
func TestReadsAfterALostAnswer(t *testing.T) {
	type command struct {
		mode   engine.Mode
		origin int64
		want   error // nil: it is sent again
	}
	const read, write = replica.Read, replica.Write
	for _, tt := range []struct {
		rule     string
		commands []command
		unsent   int
	}{
		{rule: "a read before a write fails", commands: []command{{read, 1, errReadLost}, {read, 2, nil}, {write, 1, ErrInDoubt}}},
		{rule: "a read after a write goes again", commands: []command{{write, 1, ErrInDoubt}, {read, 1, nil}}},
		{rule: "reads go again together", commands: []command{{read, 1, nil}, {read, 1, nil}}},
		{rule: "a write that was not sent does not count", commands: []command{{read, 1, nil}, {write, 1, nil}}, unsent: 1},
		{rule: "jobs without a connection have no order", commands: []command{{read, 0, nil}, {write, 0, ErrInDoubt}}},
	} {
		onRig(t, tt.rule, func(t *testing.T, r *rig) {
			r.s.acquired = true // so that the jobs stay in the queue
			var jobs []*Job
			ends := make([]error, len(tt.commands))
			for i, c := range tt.commands {
				j := &Job{Txn: new(replica.Txn), End: endFunc(func(err error) { ends[i] = err })}
				j.Step = (*opStep)(j)
				j.Txn.Reset(r.log.o.Store, c.mode, 1, j.Step)
				j.Txn.Key(replica.KeyIn(1, []byte("k")))
				j.Txn.Origin = c.origin
				j.take(r.s)
				jobs = append(jobs, j)
			}
			r.s.forwarded(second, jobs, results{sent: len(jobs) - tt.unsent, lost: true})
			for i, c := range tt.commands {
				if ends[i] != c.want {
					t.Errorf("job %d has ended with %v, want %v", i, ends[i], c.want)
				}
				if c.want == nil && (r.s.own.head == nil || r.s.own.pop() != jobs[i]) {
					t.Errorf("job %d does not wait in its place", i)
				}
			}
		})
	}
}
