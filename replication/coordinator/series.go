package coordinator

import (
	"sync"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/prefetch"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/replica"
)

// Series are Parts that look before they write. Each is a transaction of its own, and several may have the same key. They
// run one after the other, before Start returns. So they can share the memory that they need only while they run.
type Series interface {
	Parts
	// Prepare returns the transaction of command i, and its step, whose Done is not called.
	Prepare(i int) (*replica.Txn, replica.Step)
	// Tried is called after each Prepare. If ok is false, the command has had no effect, and becomes a part.
	Tried(i int, ok bool)
}

// series is a call with a Series, until the writes of its commands have their quorums.
type series struct {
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

// tried is a command of a series.
type tried struct {
	of    *series
	index int
	slot  uint16
	job   exact.Job
}

// startSeries starts a call with a Series. The logs must be in use.
func (c *Coordinator) startSeries(x *Call, all Series) {
	s, _ := c.series.Get().(*series)
	if s == nil {
		s = &series{c: c}
	}
	n := all.Len()
	s.x = x
	s.pos = 0
	s.keys = 0
	s.left = 1 + n
	s.last = nil
	x.enter()
	ended := 1
	for i := range n {
		if i+1 < n {
			prefetch.ForWriting([]prefetch.Lines{prefetch.Of(&s.jobs[i+1])})
		}
		t, step := all.Prepare(i)
		j := &s.jobs[i]
		j.of, j.index, j.slot = s, i, t.KeyAt(0).Slot
		ok := c.o.Log.Try(&j.job, t, step, j)
		if ok {
			s.pos, s.keys = max(s.pos, t.Pos()), s.keys+t.Changes()
		}
		all.Tried(i, ok)
		if !ok {
			c.Start(x.part(i))
			ended++
		}
	}
	s.done(ended, nil)
}

// Ended implements exact.Ender.
func (j *tried) Ended(err error) {
	s := j.of
	if err != nil {
		s.x.part(j.index).Txn.Finish(s.c.fromLog(err), 0, 0)
	}
	if err != nil || !j.job.Wrote {
		j = nil
	}
	s.done(1, j)
}

// Replace implements exact.Replacer.
func (j *tried) Replace() *exact.Job {
	s := j.of
	next := s.c.jobOf(s.x.part(j.index))
	s.done(1, nil)
	return next
}

// done counts n jobs that have ended, and ends the call after the last one. wrote is nil, or one that has written.
func (s *series) done(n int, wrote *tried) {
	s.mu.Lock()
	if wrote != nil {
		if s.last == nil || wrote.job.Copies < s.copies {
			s.copies = wrote.job.Copies
		}
		if s.last == nil || wrote.index > s.last.index {
			s.last = wrote
		}
	}
	s.left -= n
	left := s.left
	s.mu.Unlock()
	if left > 0 {
		return
	}
	x, pos, keys := s.x, s.pos, s.keys
	if s.last != nil {
		x.Written.wrote(s.c.inLog(s.last.slot, x.number+uint64(s.last.index), pos, s.copies))
	}
	s.x = nil
	s.c.series.Put(s)
	x.Written.leave()
	x.Txn.Finish(nil, pos, keys)
}
