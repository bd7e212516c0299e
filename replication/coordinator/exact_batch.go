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

// startExactBatch starts a call with an ExactBatch. The logs must be in use.
func (c *Coordinator) startExactBatch(x *Call, all ExactBatch) {
	s := c.NewSeries(x)
	for i := range all.Len() {
		t, step := all.Prepare(i)
		ok := s.Run(t, step, true)
		if ok {
			s.Publish(i, 1)
		}
		all.Tried(i, ok)
		if !ok {
			c.Start(x.part(i))
		}
	}
	s.End()
}

// MaxSeries is the number of commands that an ExactSeries can have. They may be up to MaxParts transactions.
const MaxSeries = 64

// ExactSeries runs transactions at once, in slots that this node leads, and then waits for their quorums. It stands for a Call whose
// Parts are the commands of these transactions. A command becomes a part if its transaction fails later, or must run again.
//
// One goroutine calls its methods, and End last.
type ExactSeries struct {
	c    *Coordinator
	x    *Call
	pos  engine.Position
	keys int // that were changed
	n    int // published jobs
	jobs [MaxParts]tried

	mu     sync.Mutex // guards the fields below
	left   int        // published jobs that have not ended. Until End adds them, it is not positive
	last   *tried     // the last one that has written
	copies int        // the fewest of any write
}

// tried is a transaction of an ExactSeries.
type tried struct {
	of       *ExactSeries
	from, to int // its commands
	slot     uint16
	job      exact.Job
}

// Leads reports whether this node is likely to lead the log of a slot. If it returns false, ExactSeries.Run would fail.
func (c *Coordinator) Leads(slot uint16) bool { return c.Logs() && c.o.Log.Leads(slot) }

// NewSeries begins a series for a call with Parts. The logs must be in use.
func (c *Coordinator) NewSeries(x *Call) *ExactSeries {
	s, _ := c.batches.Get().(*ExactSeries)
	if s == nil {
		s = &ExactSeries{c: c}
	}
	s.x = x
	s.pos = 0
	s.keys = 0
	s.n = 0
	s.last = nil
	x.number = x.Written.reserve(MaxSeries)
	return s
}

// Run runs a transaction, if it need not wait and the series has room. The step's Done is not called. If Run returns true,
// Publish must follow without delay. Otherwise the transaction has had no effect.
func (s *ExactSeries) Run(t *replica.Txn, step replica.Step, separate bool) bool {
	if s.n == len(s.jobs) {
		return false
	}
	if s.n+1 < len(s.jobs) {
		prefetch.ForWriting([]prefetch.Lines{prefetch.Of(&s.jobs[s.n+1])})
	}
	j := &s.jobs[s.n]
	j.of, j.slot = s, t.SlotAt(0)
	if !s.c.o.Log.Run(&j.job, t, step, separate) {
		return false
	}
	s.pos, s.keys = max(s.pos, t.Pos()), s.keys+t.Changes()
	return true
}

// Publish sends the transaction that has just run to the other owners. It has carried out n commands, from the one with the
// index first on.
func (s *ExactSeries) Publish(first, n int) {
	j := &s.jobs[s.n]
	j.from, j.to = first, first+n
	s.n++
	j.job.Publish(j)
}

// End lets the call end when its transactions have their quorums.
func (s *ExactSeries) End() {
	s.mu.Lock()
	s.left += s.n
	s.endIfDone()
}

// Ended implements exact.Ender.
func (j *tried) Ended(err error) {
	s := j.of
	for i := j.from; err != nil && i < j.to; i++ {
		s.c.jobOf(s.x.part(i)).End.Ended(err)
	}
	s.mu.Lock()
	if err == nil && j.job.Wrote {
		if s.last == nil || j.job.Copies < s.copies {
			s.copies = j.job.Copies
		}
		if s.last == nil || j.from > s.last.from {
			s.last = j
		}
	}
	s.left--
	s.endIfDone()
}

// Split implements exact.Splitter.
func (j *tried) Split() (jobs []*exact.Job) {
	s := j.of
	for i := j.from; i < j.to; i++ {
		jobs = append(jobs, s.c.jobOf(s.x.part(i)))
	}
	s.mu.Lock()
	s.left--
	s.endIfDone()
	return jobs
}

// endIfDone ends the call if End was called and no job is left. The caller must hold mu, which endIfDone releases.
func (s *ExactSeries) endIfDone() {
	left := s.left
	s.mu.Unlock()
	if left != 0 {
		return
	}
	x, pos, keys := s.x, s.pos, s.keys
	if j := s.last; j != nil {
		x.Written.wrote(s.c.inLog(j.slot, x.number+uint64(j.to-1), pos, s.copies))
	}
	s.x = nil
	s.c.batches.Put(s)
	x.Written.leave()
	x.Txn.Finish(nil, pos, keys)
}
