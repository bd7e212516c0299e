package coordinator

import (
	"sync"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/prefetch"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/replica"
)

// ExactBatch is Parts that are read-modify-write commands. Each is a transaction of its own, and several may have the
// same key. They run one after the other, before Start returns. So they can share the memory that they need only while
// they run.
type ExactBatch interface {
	Parts
	// Prepare returns the transaction of command i, and its step, whose Done is not called.
	Prepare(i int) (*replica.Txn, replica.Step)
	// Tried is called after each Prepare. If ok is false, the command has had no effect, and runs alone: see Parts.Part.
	Tried(i int, ok bool)
}

// exactBatch is a call with an ExactBatch, until the writes of its commands have their quorums.
type exactBatch struct {
	c    *Coordinator
	x    *Call
	pos  engine.Position
	keys int // that were changed
	jobs [MaxParts]tried

	mu     sync.Mutex // guards the fields below
	left   int        // jobs that have not ended, and the loop that starts them
	last   *tried     // the last one that has written
	copies int        // the fewest of any write
}

// tried is a command of an exactBatch.
type tried struct {
	of    *exactBatch
	index int
	slot  uint16
	job   exact.Job
}

// startExactBatch starts a call with an ExactBatch. The logs must be in use.
func (c *Coordinator) startExactBatch(x *Call, all ExactBatch) {
	b, _ := c.batches.Get().(*exactBatch)
	if b == nil {
		b = &exactBatch{c: c}
	}
	n := all.Len()
	b.x = x
	b.pos = 0
	b.keys = 0
	b.left = 1 + n
	b.last = nil
	x.enter()
	ended := 1
	for i := range n {
		if i+1 < n {
			prefetch.ForWriting([]prefetch.Lines{prefetch.Of(&b.jobs[i+1])})
		}
		t, step := all.Prepare(i)
		j := &b.jobs[i]
		j.of, j.index, j.slot = b, i, t.KeyAt(0).Slot
		ok := c.o.Log.Try(&j.job, t, step, j)
		if ok {
			b.pos, b.keys = max(b.pos, t.Pos()), b.keys+t.Changes()
		}
		all.Tried(i, ok)
		if !ok {
			c.Start(x.part(i))
			ended++
		}
	}
	b.done(ended, nil)
}

// Ended implements exact.Ender.
func (j *tried) Ended(err error) {
	b := j.of
	if err != nil {
		b.x.part(j.index).Txn.Finish(b.c.fromLog(err), 0, 0)
	}
	if err != nil || !j.job.Wrote {
		j = nil
	}
	b.done(1, j)
}

// Replace implements exact.Replacer.
func (j *tried) Replace() *exact.Job {
	b := j.of
	next := b.c.jobOf(b.x.part(j.index))
	b.done(1, nil)
	return next
}

// done counts n jobs that have ended, and ends the call after the last one. wrote is nil, or one that has written.
func (b *exactBatch) done(n int, wrote *tried) {
	b.mu.Lock()
	if wrote != nil {
		if b.last == nil || wrote.job.Copies < b.copies {
			b.copies = wrote.job.Copies
		}
		if b.last == nil || wrote.index > b.last.index {
			b.last = wrote
		}
	}
	b.left -= n
	left := b.left
	b.mu.Unlock()
	if left > 0 {
		return
	}
	x, pos, keys := b.x, b.pos, b.keys
	if b.last != nil {
		x.Written.wrote(b.c.inLog(b.last.slot, x.number+uint64(b.last.index), pos, b.copies))
	}
	b.x = nil
	b.c.batches.Put(b)
	x.Written.leave()
	x.Txn.Finish(nil, pos, keys)
}
