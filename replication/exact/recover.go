package exact

import (
	"bytes"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

// A node that loses the answer to forwarded writes recovers their results from the leader of a later term, which has
// their receipts: see receipt.go. The jobs without receipts have had no effect, and are sent again.
//
// That needs a fence, or a leader that has only hung might still run them. So the batch names the term in which it may run.
// A leader of another term refuses it, and tells its version. An owner usually knows the version from the writes.

const (
	// withReceipt is the argument of a forwarded command that needs a receipt.
	withReceipt = 1
	// forGroups is the argument of a job of opReceipts about a batch for the sequencer.
	forGroups = 1
	// After maxWrongFences a batch goes without a fence. Otherwise owners that depose one another could starve it.
	maxWrongFences = 3
)

// recoverable reports whether a job of this node needs a receipt if it is in a batch with a fence.
func (j *Job) recoverable() bool { return j.Recoverable && j.writes }

// fenceFor returns the version after which a batch will run, or nil if the batch needs no fence. The caller must hold mu.
func (s *slot) fenceFor(jobs []*Job) *slotlog.Version {
	if !s.l.advanced.Load() || !s.l.o.Spans() || s.wrongFences >= maxWrongFences || !slices.ContainsFunc(jobs, (*Job).recoverable) {
		return nil
	}
	s.fence = s.heard
	return &s.fence
}

// senderName returns the name under which this node sends the batches for a slot, or for spanningSlot. The receipts of both
// meet in slotlog.SequencerSlot.
func (l *Log) senderName(slot uint16) uint64 {
	self := l.view.Load().Self
	node := engine.Hash(self[:])
	if slot == spanningSlot {
		node = ^node
	}
	return slotlog.SenderName(uint32(node), uint32(l.name))
}

// recover returns the results of a batch whose answer was lost, as far as they can be found. after is its fence, and sentAt
// the time of its sending in Unix ms.
func (s *slot) recover(t task.Tasks, jobs []*Job, r results, after slotlog.Version, sentAt int64) results {
	l, home := s.l, s.l.slot(s.n)
	j := l.newJob(opReceipts, nil, 0, func(*Job, error) {})
	j.question = &question{batch: r.batch, after: after}
	if s.spans() {
		j.arg = forGroups
	}
	if after.Term != 0 { // without a term the batch has not run
		err := home.askLeader(t, j)
		if err != nil || j.number == 0 {
			return r
		}
	}
	all, tentative, err := readReceipts(j.question.receipts, jobs[:r.sent])
	if err != nil {
		return r
	}
	if len(tentative) > 0 && !home.confirmsTentative(t, jobs, tentative, sentAt) {
		for _, i := range tentative {
			all[i] = result{code: unsure}
		}
	}
	for i := range all {
		if all[i].code != unsure {
			l.counts.recovered.Add(1)
		}
	}
	r.all = all
	return r
}

// readReceipts returns the results that the receipts of a batch show, and the indexes of the tentative ones.
func readReceipts(receipts []byte, jobs []*Job) (all []result, tentative []int, _ error) {
	all = make([]result, len(jobs))
	for i, j := range jobs {
		all[i].code = unsure
		if j.recoverable() {
			all[i].code = refused
		}
	}
	r := slotlog.NewReader(receipts)
	for r.More() {
		x := r.Receipt(len(jobs))
		all[x.Index] = result{code: succeeded, words: x.Result}
		if len(x.Result) == 0 {
			all[x.Index].code = unsure
		}
		if x.Tentative {
			tentative = append(tentative, x.Index)
		}
	}
	return all, tentative, r.End()
}

// confirmsTentative reports whether some jobs count that have run while writes were tentative, as counted does for a leader.
func (s *slot) confirmsTentative(t task.Tasks, jobs []*Job, tentative []int, sentAt int64) bool {
	l := s.l
	var keys []engine.Key
	for _, i := range tentative {
		for n := range jobs[i].own {
			if k := jobs[i].Txn.KeyAt(n); k.Space == 0 {
				keys = append(keys, k)
			}
		}
	}
	if len(keys) == 0 || l.o.Faults.NoSecondLook {
		return true
	}
	j := l.newJob(opNoPlain, keys, 0, func(*Job, error) {})
	err := s.askLeader(t, j)
	return err == nil && j.number == 1 && !l.mayBeReaped(sentAt)
}

// noPlainTicks is how long a job of opNoPlain waits for owners that are catching up. The sender's later jobs wait meanwhile.
const noPlainTicks = 3

// startNoPlain starts the i-th job of a batch, which is of opNoPlain. It needs an owner, but no leader.
func (b *Batch) startNoPlain(i int, keys []engine.Key) {
	b.l.inline(func(t task.Tasks) {
		l, since := b.l, b.l.ticks.Load()
		none, err := l.hasNoPlain(t, keys)
		for err != nil && l.ticks.Load()-since < noPlainTicks && !l.closed() {
			_ = task.Pause(l.ctx, t, l.tick()/5)
			none, err = l.hasNoPlain(t, keys)
		}
		var r result
		if none {
			r.number = 1
		}
		b.ended(i, r, nil)
	})
}

// hasNoPlain reports whether a quorum has no plain records of some logged keys. Then no plain write of them has succeeded.
// It reorders the keys.
func (l *Log) hasNoPlain(t task.Tasks, keys []engine.Key) (bool, error) {
	slices.SortFunc(keys, func(a, b engine.Key) int { return bytes.Compare(a.Name, b.Name) })
	keys = slices.CompactFunc(keys, func(a, b engine.Key) bool { return bytes.Equal(a.Name, b.Name) })
	for some := range slices.Chunk(keys, moveKeys) {
		found, err := l.o.Read(t, some, true)
		if err != nil || slices.ContainsFunc(found, func(r record.Versioned) bool { return !r.IsZero() }) {
			return false, err
		}
	}
	return true, nil
}

// mayBeReaped reports whether a plain record may be gone that was deleted after a time, in Unix ms.
func (l *Log) mayBeReaped(at int64) bool { return l.now()-at > l.o.ClaimLife.Milliseconds()/2 }
