package exact

import (
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// This file is the part that the leader of a slot has in a group: see group.go. A group holds the slot by a lock or by an
// intent. Only urgent jobs run meanwhile.
//
// A group asks for the lock of a slot once, and gives up if the answer is lost. So its ID identifies the very lock that it
// has read under.

// The words of a group's job are a slotlog.GroupMessage, followed by keys, or by the receipts of a commit.

// floorTicks is how long a slot remembers the latest group. The terms of a sequencer begin again if all owners of its
// slot lose their data.
const floorTicks = 10

// hold is the group that has stopped the jobs of a slot. The slot's lock guards it.
type hold struct {
	group  slotlog.Group // zero: there is none
	intent bool          // otherwise the group has a lock
	since  int64         // the tick of its beginning, or of the sequencer's last word that the group runs
	asking bool          // a task asks the sequencer
	asked  int64         // the tick at which that task began
}

func (h *hold) held() bool { return h.group != slotlog.Group{} }

// locks reports whether a group has the lock.
func (h *hold) locks(g slotlog.Group) bool { return h.held() && !h.intent && h.group == g }

// floor is the earliest group that may still get the lock of a slot. Otherwise late requests would starve the slot.
type floor struct {
	group slotlog.Group
	at    int64 // tick
}

// admits reports whether a group may get the lock at a tick.
func (f *floor) admits(g slotlog.Group, now int64) bool {
	return g.Compare(f.group) >= 0 || now-f.at > floorTicks
}

// heardOf notes that no group before g needs the slot any more, and ends the lock of such a group. The caller must hold mu.
func (s *slot) heardOf(g slotlog.Group) {
	now := s.l.ticks.Load()
	if s.floor.admits(g, now) {
		s.floor = floor{g, now}
	}
	if l := s.lead; l != nil && !l.hold.intent && l.hold.group.Compare(g) < 0 {
		l.hold = hold{}
	}
}

// part is what a job of a group has beyond other jobs.
type part struct {
	slotlog.GroupMessage
	fetch    *replica.Fetch
	answer   slotlog.GroupMessage // of opLock and opFetch; its time is the last one that the slot has used
	yields   int32                // of opLock: how many jobs of the leader's own clients may still run before it
	receipts []byte               // of opCommit: see slotlog.Request.Receipts
}

// ofGroup reports whether an op is a request of a group, or about one.
func (o op) ofGroup() bool { return o >= opLock && o <= opVerdict }

// urgent reports whether a job runs before the commands, and also while a group holds the slot. The end of a hold may
// depend on each of these.
func (o op) urgent() bool { return o == opOutcome || o == opReceipts || o.ofGroup() && o != opLock }

// newPart returns a job for a group.
func (l *Log) newPart(o op, m slotlog.GroupMessage, keys []engine.Key, arg uint64) *Job {
	m.Time = l.o.Store.Clock().Report()
	return &Job{op: o, keys: keys, arg: arg, part: &part{GroupMessage: m}}
}

// readPart returns the job for the words that a group has sent.
func (l *Log) readPart(slot uint16, o op, arg uint64, words [][]byte) (*Job, error) {
	if len(words) == 0 || slot != slotlog.SequencerSlot && (o == opCommit || o == opVerdict) {
		return nil, slotlog.ErrFormat
	}
	m, err := slotlog.DecodeGroupMessage(words[0])
	var receipts []byte
	if o == opCommit && len(words) == 2 {
		words, receipts = words[:1], words[1]
	}
	keys, ok := keysOf(slot, words[1:])
	if err != nil || !ok || (len(keys) > 0) != (o == opLock || o == opFetch) {
		return nil, slotlog.ErrFormat
	}
	l.o.Store.Clock().Observe(m.Time)
	j := &Job{op: o, keys: keys, arg: arg, part: &part{GroupMessage: m, receipts: receipts}}
	if len(keys) == 0 {
		return j, nil
	}
	f, err := l.logged.NewFetch(keys)
	if err != nil {
		return nil, err
	}
	j.part.fetch = f
	if f.Txn != nil {
		j.Txn, j.Step, j.binding = f.Txn, f, f.Txn.Binding(f)
	}
	return j, nil
}

// startPart starts the i-th job of a batch, which is that of a group.
func (b *Batch) startPart(i int, slot uint16, o op, arg uint64, words [][]byte) {
	j, err := b.l.readPart(slot, o, arg, words)
	if err == nil && !b.l.takesAdvanced(b.From) {
		err = ErrElsewhere
	}
	if err != nil {
		b.ended(i, result{}, err)
		return
	}
	j.Batch = b
	j.End = endFunc(func(err error) {
		r := result{number: j.number}
		if j.part.fetch != nil && err == nil {
			r.words = [][]byte{j.part.answer.Append(nil)}
		}
		b.pos[i] = j.pos
		b.ended(i, r, err)
	})
	switch s := b.l.slot(slot); o {
	case opLock:
		j.part.yields = s.open.Load()
		s.change(func() { s.heardOf(j.part.Group) })
	case opFinish:
		s.change(func() { s.heardOf(j.part.Group.Next()) })
	}
	b.l.start(slot, j)
}

// yields returns the action of one of this node's own jobs, if a lock must let that run first. Without that rule, only one
// own job would run between two groups. The caller must hold mu.
func (s *slot) yields(v *View, j *Job) action {
	if j.op != opLock || j.part.yields == 0 {
		return nil
	}
	x := s.nextOwn(v)
	if x != nil {
		j.part.yields--
	}
	return x
}

// mayRun reports whether the job of a group may still run. The caller must hold mu.
func (l *leadership) mayRun(j *Job) bool {
	if l.admitsByFault(j) {
		return true
	}
	switch g := j.part.Group; j.op {
	case opLock:
		return l.s.floor.admits(g, l.s.l.ticks.Load())
	case opFetch, opPrepare:
		return l.hold.locks(g)
	case opCommit:
		return g.Term == l.term || g == slotlog.Group{} // without a group it only removes entries
	}
	return true
}

// beginPart runs the job of a group, which has acquired the slot and has its journal.
func (x *jobStep) beginPart() {
	j, s := (*Job)(x), x.s
	l, p, logged := s.lead, j.part, s.l.logged
	s.mu.Lock()
	may, h := l.mayRun(j), l.hold
	s.mu.Unlock()
	switch {
	case !may:
		j.ran(0, errGroupEnded)
	case j.Txn != nil:
		x.runTxn()
	case p.fetch != nil:
		p.fetch.Read(j.ran)
	case j.op == opPrepare && len(p.Body) > 0:
		logged.Prepare(s.n, p.Group, p.Body, &j.journal, j.prepared)
	case j.op == opPrepare:
		j.prepared(0, nil)
	case j.op == opFinish && h.intent && (h.group == p.Group || s.l.planted(FinishAnyIntent)):
		logged.Finish(s.n, slotlog.Verdict(j.arg) == slotlog.Committed, &j.journal, j.finished)
	case j.op == opCommit:
		j.commit()
	case j.op == opVerdict:
		logged.Committed(p.Group, j.judged)
	default:
		j.ran(0, nil)
	}
}

// granted ends a job that has fetched entries, and gives its group the lock. It needs no quorum, because the prepare does.
func (j *Job) granted() {
	s, p := j.s, j.part
	s.mu.Lock()
	may, used := s.lead.mayRun(j), s.lead.used
	if may && j.op == opLock {
		s.lead.hold = hold{group: p.Group, since: s.l.ticks.Load()}
	}
	s.mu.Unlock()
	if !may {
		j.end(errGroupEnded)
		return
	}
	p.answer = slotlog.GroupMessage{Group: p.Group, Time: used, Body: p.fetch.Answer}
	j.end(nil)
}

// prepared replaces the lock by the intent that a job has stored, if there is one.
func (j *Job) prepared(pos engine.Position, err error) {
	s := j.s
	s.mu.Lock()
	s.lead.hold = hold{}
	if err == nil && j.journal.Wrote {
		s.lead.hold = hold{group: j.part.Group, intent: true, since: s.l.ticks.Load()}
	}
	s.mu.Unlock()
	j.ran(pos, err)
}

// finished ends the hold of an intent that a job has removed.
func (j *Job) finished(pos engine.Position, err error) {
	s := j.s
	if err == nil {
		s.change(func() { s.lead.hold = hold{} })
		s.l.o.Changed(replica.ChangedKeys(s.n, j.journal.Changes))
	}
	j.ran(pos, err)
}

// commit writes the commit entry of a job's group.
func (j *Job) commit() {
	c, err := slotlog.DecodeCommit(j.part.Body)
	if err != nil {
		j.ran(0, err)
		return
	}
	j.s.l.logged.Commit(j.part.Group, c, &j.journal, j.ran)
}

// judged sets the verdict on a job's group, which has a commit entry if that has slots. No entry can be written meanwhile,
// because the job has acquired the slot. The verdict counts when a quorum has confirmed the term.
func (j *Job) judged(slots []uint16, err error) {
	verdict := slotlog.Aborted
	switch running := j.s.l.sequencer.running.Load(); {
	case len(slots) > 0:
		verdict = slotlog.Committed
	case running != nil && *running == j.part.Group && !j.s.l.planted(AbortRunning):
		verdict = slotlog.Running
	}
	j.number = uint64(verdict)
	j.ran(0, err)
}

// loadIntent makes a new leader respect the intent that the log has. No job may run before.
func (l *leadership) loadIntent(t task.Tasks) error {
	s := l.s
	g, err := await(t, func(done func(slotlog.Group, error)) { s.l.logged.Intent(s.n, done) })
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.state.Incomplete = s.state.Incomplete || len(l.followers) > 0 // another owner takes the lead: see Job.ran
		return err
	}
	if g != (slotlog.Group{}) && !s.l.planted(ForgetIntent) {
		l.hold = hold{group: g, intent: true, since: s.l.ticks.Load() - askTicks}
	}
	return nil
}

// refuseAll makes the jobs of a queue that other nodes have sent go to another owner, which may be zero.
func refuseAll(jobs queue, via ring.ID) {
	for j := jobs.head; j != nil; j = j.next {
		j.Batch.refuse(via)
	}
	jobs.end(ErrElsewhere)
}
