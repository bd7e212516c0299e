package exact

import (
	"encoding/binary"
	"math"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

// This file makes and keeps receipts: the results of forwarded jobs, which go to the followers with the writes. recover.go is
// the side of the node that has sent the jobs.

const (
	// maxResult bounds the result in a receipt, and maxReceipts the receipts in one request, in bytes. A larger result is left out.
	maxResult   = 16 << 10
	maxReceipts = 1 << 20
	// keptReceipts bounds the large receipts of all slots, in bytes. They are kept for recentTicks.
	keptReceipts = 16 << 20
)

// Receipted is the step of a forwarded job that can get a receipt. Its methods are called after a run, and must have no effect.
type Receipted interface {
	// Result returns what the step will pass to the done of Options.Serve if the run is committed.
	Result() [][]byte
	// Publishes reports whether the run will have an effect even if it has changed nothing.
	Publishes() bool
}

// Receipt returns Job.Receipt for the command that Options.Serve is starting. Unless that is 0, the command must go to the log at once.
func (b *Batch) Receipt() int { return b.starting }

// Refused reports whether the remaining jobs of the batch must go elsewhere. They get that answer in the log.
func (b *Batch) Refused() bool { return b.refused.Load() }

// admits reports whether the jobs of the batch may run in a log that has a version. Otherwise it refuses them.
func (b *Batch) admits(at slotlog.Version, f *Faults) bool {
	if !b.fenced {
		return true
	}
	b.at = at
	if at.Term != b.fence && !f.NoFence {
		b.refused.Store(true)
		return false
	}
	return true
}

// publishes reports whether a job needs a write for its receipt, even if it has changed nothing.
func (j *Job) publishes() bool {
	if j.op == opCommit {
		return j.part.receipts != nil
	}
	if j.Receipt == 0 {
		return false
	}
	step, ok := j.Step.(Receipted)
	return !ok || step.Publishes()
}

// appendReceipt appends the receipt of a job that has run. Its result is left out if b would grow too much.
func (j *Job) appendReceipt(b []byte, tentative bool) []byte {
	x := slotlog.Receipt{Index: j.Receipt - 1, Tentative: tentative}
	if step, ok := j.Step.(Receipted); ok {
		x.Result = step.Result()
	}
	size := 0
	for _, w := range x.Result {
		size += len(w) + 1
	}
	if size > maxResult || len(b)+size > maxReceipts {
		x.Result = nil
	}
	return x.Append(b)
}

// receipts returns Request.Receipts for the run of a job, which has acquired its slot. The result is valid until the slot is released.
//
// The receipt of a job that has changed nothing waits for the next write of its batch. It counts only with that.
func (j *Job) receipts(journal *replica.Journal) []byte {
	if j.op == opCommit {
		return j.part.receipts
	}
	if j.Receipt == 0 {
		return nil
	}
	b, tentative := j.Batch, journal.Undoable || journal.Notice != nil
	if !journal.Wrote {
		b.receipts = j.appendReceipt(b.receipts, tentative)
		return nil
	}
	room := journal.Changes[len(journal.Changes):] // the rest of the job's buffer
	all := j.appendReceipt(append(room, b.receipts...), tentative)
	b.receipts = nil
	return b.name().AppendItem(all[len(all):], all)
}

func (b *Batch) name() slotlog.BatchID { return slotlog.BatchID{Sender: b.sender, Number: b.id.number} }

// receipts returns Request.Receipts for the commit of a group, or nil if the group needs no commit.
func (g *group) receipts() (all []byte) {
	needed := len(g.written) > 0
	for _, j := range g.jobs {
		needed = needed || j.publishes()
	}
	var one []byte
	for _, j := range g.jobs {
		if j.Receipt == 0 || !needed {
			continue
		}
		one = j.appendReceipt(one[:0], false)
		if len(all)+len(one) > maxReceipts {
			one = (&slotlog.Receipt{Index: j.Receipt - 1}).Append(one[:0])
		}
		all = j.Batch.name().AppendItem(all, one)
	}
	return all
}

// keepReceipts takes the receipts of a request that has changed the slot's version. The caller must hold mu.
func (s *slot) keepReceipts(r *slotlog.Request) {
	before := s.receipts.Large()
	s.receipts.Add(r, s.l.ticks.Load())
	if s.receipts.Large() != before && s.countReceipts(before) > keptReceipts {
		s.dropReceipts(math.MaxInt64)
	}
}

// dropReceipts drops the large receipts that have not grown after a tick. The caller must hold mu.
func (s *slot) dropReceipts(upTo int64) {
	if before := s.receipts.Large(); before > 0 {
		s.receipts.Drop(upTo)
		s.countReceipts(before)
	}
}

// countReceipts notes that the slot's large receipts have changed from some bytes, and returns the bytes of all slots.
func (s *slot) countReceipts(before int) int64 {
	now := s.receipts.Large()
	s.largeReceipts.Store(now > 0)
	if now > 0 {
		s.watchNextTick()
	}
	return s.l.receiptBytes.Add(int64(now - before))
}

// question is what a sender asks about a batch whose answer it has lost, in a job of opReceipts.
type question struct {
	batch slotlog.BatchID
	after slotlog.Version // the batch can only have run after this version, and in its term

	receipts []byte // the answer. The job's number is 1 if it is complete
}

// encode returns the name of the sender in 8 bytes, the number of the batch, and the version.
func (q *question) encode() []byte {
	return q.after.Append(binary.AppendUvarint(appendFixed(nil, q.batch.Sender), q.batch.Number))
}

// startQuestion starts the i-th job of a batch, which is of opReceipts.
func (b *Batch) startQuestion(i int, slot uint16, arg uint64, words [][]byte) {
	if len(words) != 1 || slot >= engine.Slots {
		b.ended(i, result{}, slotlog.ErrFormat)
		return
	}
	r := slotlog.NewReader(words[0])
	q := &question{batch: slotlog.BatchID{Sender: r.Fixed(), Number: r.Number()}, after: r.Version()}
	if err := r.End(); err != nil {
		b.ended(i, result{}, err)
		return
	}
	j := b.l.newJob(opReceipts, nil, 0, func(j *Job, err error) {
		b.pos[i] = j.pos
		found := result{number: j.number, words: [][]byte{q.receipts}}
		if err != nil || arg != forGroups || len(q.receipts) == 0 {
			b.ended(i, found, err)
			return
		}
		b.l.inline(func(t task.Tasks) { // as after any group, the replies wait for the finish
			b.l.finishCommitted(t)
			b.ended(i, found, nil)
		})
	})
	j.Batch, j.question = b, q
	b.l.start(slot, j)
}

// endsTerm reports whether a term must end before a job runs, because the batch that it asks about could still run in that.
func (j *Job) endsTerm(term slotlog.Term) bool {
	return j.question != nil && j.question.after.Term == term && !j.s.l.o.Faults.NoNewTerm
}

// answer sets the result of a job of opReceipts. That counts when a quorum has confirmed the term. The caller must hold mu.
func (l *leadership) answer(j *Job) {
	s, q := l.s, j.question
	after := q.after
	if s.l.o.Faults.AnyReceipts {
		after = s.state.Version
	}
	receipts, known := s.receipts.Find(q.batch, after, s.state.Version)
	j.number, q.receipts = 0, append([]byte(nil), receipts...)
	if known && l.term >= q.after.Term {
		j.number = 1
	}
}
