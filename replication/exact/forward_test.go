package exact

import (
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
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

// TestWrongFence checks that a batch with the wrong fence goes again at once, and in the end without a fence.
func TestWrongFence(t *testing.T) {
	onRig(t, "three refusals", func(t *testing.T, r *rig) {
		r.log.advanced.Store(true)
		r.log.o.Spans = func() bool { return true }
		r.s.acquired = true // so that the job stays in the queue
		j := r.job("write")
		j.Recoverable, j.writes = true, true
		for n := range maxWrongFences {
			fence := r.s.fenceFor([]*Job{j})
			if fence == nil || n > 0 && fence.Term != rigTerm+slotlog.Term(n-1) {
				t.Fatalf("batch %d has the fence %v", n, fence)
			}
			told := slotlog.Version{Term: rigTerm + slotlog.Term(n), N: 1}
			r.s.forwarded(second, []*Job{j}, results{sent: 1, all: []result{{code: refused}}, version: told})
			if r.s.own.pop() != j || r.s.forwarding || r.s.failures > 0 {
				t.Fatalf("after refusal %d the slot pauses: %v, and has %d failures", n, r.s.forwarding, r.s.failures)
			}
		}
		if fence := r.s.fenceFor([]*Job{j}); fence != nil {
			t.Errorf("the next batch has the fence %v", fence)
		}
	})
}

// TestJobsBehindARefusedOne checks that no command of a batch starts after one was refused. It might be a plain write, and overtake.
func TestJobsBehindARefusedOne(t *testing.T) {
	onRig(t, "the fence is of an earlier term", func(t *testing.T, r *rig) {
		r.leads()
		r.log.advanced.Store(true)
		r.s.state.Version = slotlog.Version{Term: rigTerm, N: 3}
		started := 0
		r.log.o.Serve = func(b *Batch, _ [][]byte, done func([][]byte, engine.Position, error)) {
			started++
			r.s.start(&Job{Batch: b, End: endFunc(func(err error) { done(nil, 0, err) })})
		}
		var got results
		r.log.send(me, 0, &slotlog.Version{Term: rigTerm - 1}, []*Job{r.job("first"), r.job("second")}, func(x results) { got = x })
		if started != 1 || !got.refused(0) || !got.refused(1) || got.version != r.s.state.Version {
			t.Errorf("%d commands have started, and the results are %+v", started, got)
		}
	})
}
