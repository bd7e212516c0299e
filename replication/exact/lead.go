package exact

import (
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
)

// leadership is a term in which this node leads a slot. The slot's lock guards it.
//
// Each write and each read is a message to the followers, with the next sequence number. A follower that accepts a
// message has all earlier writes, and has not promised a greater term before.
type leadership struct {
	s          *slot
	self       ring.ID
	term       slotlog.Term
	unanimous  bool   // all owners have promised the term
	intactLife uint64 // the life of this node in which it has not lost the slot, or 0
	owners     slotlog.Owners
	history    slotlog.History
	followers  []follower
	few        [2]follower // memory for them
	checked    uint64      // the epoch in which this node was the primary, and reached a quorum
	allUp      uint64      // the epoch in which it reached all followers
	ended      bool        // it must step down
	paused     int         // copies that have paused the jobs

	seq, committed uint64
	claims         uint64 // the last message with moving claims
	copies         uint64 // that were begun

	// stamp is on claims that a quorum has covered, and on no others. Only a move changes it, while no job runs.
	stamp replica.Stamp

	pending     queue // jobs that have run, and wait for a quorum
	awaitingAll queue // jobs of opCatchUp that have their quorum, and wait for all followers
	own         int   // pending jobs of this node
	jobs        int
	bytes       int

	window window
	hold   hold
	used   record.HLC // no command has run in the slot at a later time
}

// follower is another owner, as the leader sees it.
type follower struct {
	l   *leadership
	id  ring.ID
	out *outbox
	bit uint32 // that no other follower has

	accepted         uint64 // the last message
	vote             slotlog.Vote
	covered, current bool // what it has said of the message leadership.claims

	streams bool   // it gets each message. Otherwise it has to catch up
	since   uint64 // it does since this message
	copy    *copying
	retry   int64  // the tick from which it may be brought up to date again
	tried   uint64 // the last message when that was last begun
}

// Bounds of the jobs of a slot that wait for a quorum, and of the bytes of their writes.
const (
	maxPending      = 8192
	maxPendingBytes = 16 << 20
)

// changeBuffers has the memory in which jobs are encoded, or their changes, up to parcelBytes each.
var changeBuffers = sync.Pool{New: func() any { return new([]byte) }}

func (l *leadership) full() bool {
	return l.paused > 0 || l.jobs >= maxPending || l.bytes >= maxPendingBytes || l.window.full()
}

// enough reports whether this node and the followers that meet a condition are a quorum.
func (l *leadership) enough(meets func(*follower) bool) bool {
	if l.owners.Second == nil && l.intactLife == l.s.l.life.Load() { // a shortcut for a majority of full votes
		votes := 1
		for i := range l.followers {
			if f := &l.followers[i]; f.vote == slotlog.Full && meets(f) {
				votes++
				if 2*votes > len(l.owners.First) {
					return true
				}
			}
		}
	}
	return l.owners.Enough(func(id ring.ID) slotlog.Vote {
		if id == l.self {
			state := slotlog.State{Lost: l.s.l.lost.Has(l.s.n)}
			return state.Vote()
		}
		for i := range l.followers {
			if f := &l.followers[i]; f.id == id && meets(f) {
				return f.vote
			}
		}
		return slotlog.None
	})
}

func (f *follower) up() bool { return f.l.s.l.o.Transport.Up(f.id) }

// reaches reports whether a quorum can be called, and streams whether one gets each message.
func (l *leadership) reaches() bool { return l.enough((*follower).up) }
func (l *leadership) streams() bool { return l.enough(func(f *follower) bool { return f.streams }) }

// journal returns the journal of the next write. The caller must have acquired the slot.
func (l *leadership) journal(most int) replica.Journal {
	if len(l.followers) == 0 {
		most = 0
	}
	return replica.Journal{Version: slotlog.Version{Term: l.term, N: l.s.state.Version.N + 1}, Most: most}
}

// anySize is the bound for writes that no client has asked for.
const anySize = math.MaxInt

// jobStep is a job that has acquired its slot.
type jobStep Job

// begin runs the job. The leadership cannot be replaced while the slot is acquired.
func (x *jobStep) begin() {
	j, logged := (*Job)(x), x.s.l.logged
	j.openJournal()
	switch {
	case j.part != nil:
		x.beginPart()
	case j.Txn != nil:
		x.runTxn()
	case j.op == opRemove:
		logged.Remove(j.keys, &j.journal, func(pos engine.Position, err error) {
			j.number = 0
			if j.journal.Wrote {
				j.number = 1
			}
			j.ran(pos, err)
		})
	default:
		j.ran(0, nil)
	}
}

// runTxn runs the job's transaction.
func (x *jobStep) runTxn() {
	l := x.s.l
	l.now() // the job may have waited, and runs by the time that Bind finds
	l.logged.Bind(x.Txn, x.binding, &x.journal)
	l.logged.Run(x.Txn, x)
}

// openJournal prepares the journal for a run. The job must have acquired the slot.
func (j *Job) openJournal() {
	j.journal = j.s.lead.journal(MaxWrite)
	j.s.buffer = changeBuffers.Get().(*[]byte)
	j.journal.Changes = (*j.s.buffer)[:0]
	j.journal.Stamp = j.s.lead.stamp
	if len(j.s.lead.followers) > 0 { // a copy sends a value whole, and a frame has room for one write of each owner
		j.journal.Largest = max(len(j.s.lead.owners.First), 2) * MaxWrite
	}
	j.journal.Tentative, j.journal.Undoable = j.s.tentative && j.Separate && j.moves == 0, j.s.undoable
	j.journal.Brief = j.s.n == slotlog.SequencerSlot && j.s.l.advanced.Load() && j.s.l.o.Spans() // commits and verdicts must not wait
	j.journal.Patient = j.moves >= patientMoves || j.op == opDelete
}

// Decide implements replica.Step.
func (x *jobStep) Decide(t *replica.Txn) { x.Step.Decide(t) }

// Done implements replica.Step.
func (x *jobStep) Done(t *replica.Txn) { (*Job)(x).ran(t.Pos(), t.Err()) }

// ran continues after a run of the job, and releases the slot.
func (j *Job) ran(pos engine.Position, err error) {
	s := j.s
	s.pos = max(s.pos, pos)
	j.pos = s.pos
	if j.after != nil {
		j.after()
	}
	if j.Txn != nil {
		j.Txn.Trim() // its memory is in the processor's caches now
	}
	switch l := s.lead; {
	case errors.Is(err, engine.ErrCorrupt) && len(l.followers) > 0 && !j.damaged:
		// Another owner takes the lead, and replaces what is damaged here.
		j.damaged = true
		s.mu.Lock()
		s.state.Incomplete, l.ended = true, true
		s.queueOf(j).prepend(j)
		s.mu.Unlock()
	case err == replica.ErrSpread:
		j.end(ErrSpread)
	case err == replica.ErrSpans:
		j.end(ErrSpans)
	case err != nil:
		j.end(err)
	case j.journal.TooLarge:
		j.end(ErrTooLarge)
	case s.undoable && (j.journal.Unlogged != nil || j.journal.Waits):
		s.mu.Lock()
		s.queueOf(j).prepend(j)
		l.window.drain(s.queueOf(j))
		s.mu.Unlock()
	case j.journal.Unlogged != nil && j.moves == maxMoves:
		j.end(errMoveFailed)
	case j.journal.Unlogged != nil:
		s.mu.Lock()
		s.queueOf(j).prepend(j)
		x := s.move(l, j, j.journal.Unlogged)
		s.mu.Unlock()
		x.begin()
	case j.op == opLock, j.op == opFetch:
		j.granted()
	case j.part != nil && j.hasty():
		l.publish(nil, &j.journal)
		j.end(nil)
		return
	case !j.journal.Wrote && j.publishes():
		j.journal = l.journal(anySize)
		j.journal.Undoable = s.undoable
		s.l.logged.Touch(s.n, &j.journal, j.ran)
		return
	case j.journal.Tidies():
		j.journal.Tidy(func() { l.publish(j, &j.journal) })
		return
	default:
		l.publish(j, &j.journal)
		return
	}
	s.buffer = nil
	s.release()
}

// publish sends the write of a journal to the followers, or only asks them to confirm the term if there is none. j waits
// for the quorum, unless it is nil. publish releases the slot.
func (l *leadership) publish(j *Job, journal *replica.Journal) {
	var receipts []byte
	if j != nil && j.Batch != nil {
		receipts = j.receipts(journal)
		l.noteEarly(j, journal)
	}
	s, log, unhurried := l.s, l.s.l, j != nil && j.decided()
	r := slotlog.Request{Kind: slotlog.Confirm, Slot: s.n, Term: l.term, Whole: l.unanimous, Time: log.o.Store.Clock().Report()}
	var few [4]*follower
	var delayed uint32                                         // the bits of followers
	to, stragglers, changes := few[:0], false, journal.Changes // the job may end as soon as it waits
	s.mu.Lock()
	l.seq++
	seq := l.seq
	r.Before = s.state.Version
	if journal.Wrote {
		r.Kind, r.Version, r.Body = slotlog.Append, journal.Version, journal.Changes
		s.state.Version = r.Version
		r.Receipts = receipts
		if l.window.undone == r.Version.N && log.advanced.Load() { // their receipts do not count any more
			r.Receipts = slotlog.AppendRestart(nil, r.Version)
		}
		s.keepReceipts(&r)
		if len(s.recent) > 0 {
			r.Level = l.storedByAll(r.Version.N)
		}
		s.remember(&r)
		l.enter(journal)
	}
	for i := range l.followers {
		switch f := &l.followers[i]; {
		case f.streams:
			to = append(to, f)
			if unhurried || l.mayDelay(f, j) {
				delayed |= f.bit
			}
		case f.copy != nil:
			f.copy.changed(r.Body)
		default:
			stragglers = true
		}
	}
	if j != nil {
		l.wait(j, &r)
	}
	if len(l.followers) == 0 || log.o.Faults.NoConfirm && l.committed == seq-1 && !journal.Wrote {
		l.committed = seq
	}
	var then action
	if stragglers {
		then = l.catchUp(false)
	}
	s.mu.Unlock()
	for _, f := range to {
		if delayed&f.bit != 0 {
			f.out.sendLater(&r, waiter{f, seq, s, l, j})
		} else {
			f.out.send(&r, waiter{f, seq, s, l, j})
		}
	}
	if b := s.buffer; b != nil && cap(changes) <= parcelBytes {
		*b = slices.Grow(changes, min(2*len(receipts), parcelBytes)) // see Job.receipts
		changeBuffers.Put(b)
	}
	s.buffer = nil
	s.release()
	if then != nil {
		then.begin()
	}
}

// storedByAll returns a number up to which all followers have the writes. n is that of the last message's write.
func (l *leadership) storedByAll(n uint64) uint64 {
	accepted := l.seq
	for i := range l.followers {
		accepted = min(accepted, l.followers[i].accepted)
	}
	if open := l.seq - accepted; accepted > 0 && open < n { // a message has one write at most
		return n - open
	}
	return 0
}

// wait makes a job wait for the quorum of the last message. It sets the job's results now, because resolve may end the
// job in place of the quorum.
func (l *leadership) wait(j *Job, r *slotlog.Request) {
	j.seq, j.since, j.size = l.seq, l.s.l.ticks.Load(), len(r.Body)
	if j.op != opWait {
		l.used = r.Time
	}
	j.Here, j.Wrote, j.version = true, r.Kind == slotlog.Append, r.Version
	l.pending.push(j)
	l.count(j, 1)
	switch j.op {
	case opCommand:
		l.s.l.counts.commands.Add(1)
	case opOutcome:
		n, known := l.history.End(slotlog.Term(j.arg))
		if slotlog.Term(j.arg) == l.term { // all writes so far count when this job does
			n, known = r.Before.N, true
		}
		j.number = 0
		if known {
			j.number = n + 1
		}
	case opReceipts:
		l.answer(j)
	case opWait:
		l.claims = l.seq
		for i := range l.followers {
			l.followers[i].covered = false
		}
	}
}

// count counts a job that begins or ends to be pending.
func (l *leadership) count(j *Job, n int) {
	l.jobs, l.bytes = l.jobs+n, l.bytes+n*j.size
	if j.Batch == nil {
		l.own += n
	}
}

// answered implements answerer. seq is 0 for writes that are sent again.
func (f *follower) answered(seq uint64, a *slotlog.Answer, err error) {
	l := f.l
	l.s.mu.Lock()
	switch {
	case err == nil && a.Status == slotlog.Accepted:
		f.vote, f.accepted = a.Vote(), max(f.accepted, seq)
		if seq == l.claims {
			f.covered, f.current = a.Covered, a.Current
		}
		if l.window.open() {
			l.window.answer(f, seq, a)
		}
		if seq > l.committed && l.enough(func(f *follower) bool { return f.accepted >= seq }) {
			l.committed = seq
			l.noteOvertaken(f, seq)
		}
	case err == nil && a.Status == slotlog.Refused:
		l.ended, l.s.highest = true, max(l.s.highest, a.Promised)
	case seq >= f.since && f.streams:
		f.streams = false
		if x := l.catchUp(!l.streams()); x != nil {
			l.s.mu.Unlock()
			x.begin()
			l.s.mu.Lock()
		}
	}
	l.s.drive()
}

// finished returns the action that ends the next job, or nil if that must wait.
func (l *leadership) finished() action {
	if j := l.pending.head; j != nil && j.seq <= l.committed && !l.window.holds(j.seq) {
		l.count(l.pending.pop(), -1)
		j.Copies = l.having(j.seq)
		if j.op == opCatchUp {
			l.awaitingAll.push(j)
			if x := l.catchUp(true); x != nil {
				return x
			}
			return l.finished()
		}
		return (*jobEnd)(j)
	}
	if j := l.awaitingAll.head; j != nil && (l.ended || !l.awaits(j)) {
		j.number = l.caughtUp(j)
		return (*jobEnd)(l.awaitingAll.pop())
	}
	return nil
}

// jobEnd is a job that has succeeded.
type jobEnd Job

func (j *jobEnd) begin() { (*Job)(j).end(nil) }

// having returns the number of followers that have accepted a message.
func (l *leadership) having(seq uint64) (n int) {
	for i := range l.followers {
		if l.followers[i].accepted >= seq {
			n++
		}
	}
	return n
}

// caughtUp returns the result of a job of opCatchUp.
func (l *leadership) caughtUp(j *Job) uint64 {
	if j.arg != forSender {
		return uint64(l.having(j.seq))
	}
	if j.Batch == nil || j.Batch.From == l.self {
		return 1
	}
	for i := range l.followers {
		if f := &l.followers[i]; f.id == j.Batch.From && f.accepted >= j.seq {
			return 1
		}
	}
	return 0
}

// catchUpTicks is how long a job of opCatchUp waits for a reachable follower that rejects the copy. That follower may
// be about to switch its logs on.
const catchUpTicks = 10

// awaits reports whether another follower may yet accept the message of a job.
func (l *leadership) awaits(j *Job) bool {
	young := l.s.l.ticks.Load()-j.since < catchUpTicks
	for i := range l.followers {
		if f := &l.followers[i]; f.accepted < j.seq && (f.streams || f.copy != nil || (young || f.tried < j.seq) && f.up()) {
			return true
		}
	}
	return false
}

// giveUp removes the first pending jobs that meet a condition, and returns them.
func (l *leadership) giveUp(while func(*Job) bool) queue {
	jobs := l.pending.take(while)
	for j := jobs.head; j != nil; j = j.next {
		l.count(j, -1)
	}
	return jobs
}
