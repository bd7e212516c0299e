package exact

import (
	"cmp"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

// A move takes a round trip to learn that a key has no plain record. A tentative write saves that: it assumes so, and
// the followers say in their answers whether it is true. Its job and all later ones wait until a quorum has said yes. If
// it has not, the leader undoes these writes and steps down, so that their jobs run again.
//
// A successor cannot tell whether a tentative write has been confirmed. It has the keys moved, which is right in both
// cases: a plain value is either later than the write, or nobody has got the write's result. That needs each of these
// writes to concern each key by itself. So other jobs that write wait until no write is tentative.

const (
	// maxWindow bounds the writes of a slot that may have to be undone, and maxWindowBytes what that takes.
	maxWindow      = 512
	maxWindowBytes = 4 << 20
	// The notices of confirmed writes are removed with the next tick, or when there are maxNotices.
	maxNotices = 16
	// tentativePauseTicks is how long a node makes no tentative writes after it has undone one.
	tentativePauseTicks = 5
)

// window is the writes of a leader from the first tentative one that is not confirmed. The slot's lock guards it.
type window struct {
	writes  []undoable
	bytes   int
	waiting *queue // see drain
	failed  bool   // the first write does not count
	undone  uint64 // the number of the write that has undone all of them, or 0

	durable engine.Position
	syncing bool // a later position is awaited

	confirmed []uint64 // the numbers of the writes whose notices can go
	due       bool     // a tick has passed for them
}

// undoable is a write in the window.
type undoable struct {
	seq, number uint64
	undo        []byte

	// Of a tentative write.
	notice  []byte
	at      int64  // when it was made, in Unix ms
	covered uint32 // a bit for each follower that is current, and has no plain records of its keys
	denied  bool   // one has not said that it has none
	pos     engine.Position
}

func (w *window) open() bool { return len(w.writes) > 0 }

// full reports whether no job may run for now.
func (w *window) full() bool {
	return w.open() && (w.waiting != nil || w.failed || len(w.writes) >= maxWindow || w.bytes >= maxWindowBytes)
}

// holds reports whether the job of a message must wait for the window.
func (w *window) holds(seq uint64) bool { return w.open() && seq >= w.writes[0].seq }

// drain makes all jobs wait until the window is empty. It is called when the first job of q cannot follow a tentative
// write.
func (w *window) drain(q *queue) {
	if w.open() {
		w.waiting = q
	}
}

// followsTentative reports whether a job may run while a write is tentative.
func (j *Job) followsTentative() bool {
	return j.op == opCommand && (j.Separate || !j.writes) || j.op == opLook
}

// allowsTentative reports whether a write may be tentative. All owners must be there: one that is away may have taken plain
// writes without a quorum, which a successor would put in place of later ones. The caller must hold mu.
func (l *leadership) allowsTentative() bool {
	log := l.s.l
	if len(l.followers) == 0 || l.owners.Second != nil || log.ticks.Load() < log.tentativeFrom.Load() ||
		!log.o.Store.Status().Current() {
		return false
	}
	epoch := log.epoch.Load()
	for i := range l.followers {
		if f := &l.followers[i]; !f.streams || f.vote != slotlog.Full || l.allUp != epoch && !f.up() {
			return false
		}
	}
	l.allUp = epoch
	return true
}

// pauseTentative pauses the tentative writes of all slots.
func (l *Log) pauseTentative() { l.tentativeFrom.Store(l.ticks.Load() + tentativePauseTicks) }

// enter adds the write of the last message to the window, if it belongs there. The caller must have acquired the slot, and
// hold mu.
func (l *leadership) enter(journal *replica.Journal) {
	w := &l.window
	if journal.Notice == nil && (!w.open() || journal.Undo == nil) {
		return
	}
	x := undoable{seq: l.seq, number: journal.Version.N, undo: journal.Undo, notice: journal.Notice}
	if x.notice != nil {
		x.at, x.pos, w.failed = l.s.l.now(), l.s.pos, w.failed || !l.s.l.o.Store.Status().Current()
		l.s.notices.Store(true)
		l.s.l.counts.moved.Add(int64(journal.Created()))
	}
	w.writes, w.bytes = append(w.writes, x), w.bytes+len(x.undo)
}

// answer notes what a follower has said of a message. The caller must hold mu.
func (w *window) answer(f *follower, seq uint64, a *slotlog.Answer) {
	i, ok := slices.BinarySearchFunc(w.writes, seq, func(x undoable, seq uint64) int { return cmp.Compare(x.seq, seq) })
	if !ok {
		return
	}
	x := &w.writes[i]
	x.denied = x.denied || !a.Covered
	if a.Covered && a.Current {
		x.covered |= f.bit
	}
}

// judge reports whether a tentative write counts. known is false if further answers may tell.
func (l *leadership) judge(x *undoable) (counts, known bool) {
	covers := func(f *follower) bool { return x.covered&f.bit != 0 }
	switch {
	case x.seq > l.committed:
		return false, false
	case l.s.l.o.Faults.NoUndo, !x.denied && l.enough(covers):
		return true, true
	}
	return false, x.denied || !l.enough(func(f *follower) bool { return covers(f) || f.streams && f.accepted < x.seq })
}

// review removes the writes from the window that have turned out to count. It returns the action that waits for the
// disk, or nil. The caller must hold mu.
func (l *leadership) review() (then action) {
	w, n := &l.window, 0
	for ; n < len(w.writes) && !w.failed; n++ {
		x := &w.writes[n]
		if x.notice != nil {
			counts, known := l.judge(x)
			w.failed = known && !counts
			if !counts {
				break
			}
			if x.pos > w.durable { // this node could still forget that the keys are logged
				then = l.awaitDisk(x.pos)
				break
			}
			w.confirmed = append(w.confirmed, x.number)
		}
		w.bytes -= len(x.undo)
	}
	w.writes = slices.Delete(w.writes, 0, n)
	if !w.open() && w.waiting != nil {
		l.s.ownFirst, w.waiting = w.waiting != &l.s.own, nil // that queue is next
	}
	return then
}

// awaitDisk returns the action that notes when a position is durable, or nil if that is under way. The caller must hold mu.
func (l *leadership) awaitDisk(pos engine.Position) action {
	w := &l.window
	if w.syncing {
		return nil
	}
	w.syncing = true
	return actionFunc(func() {
		l.s.l.commit(pos, func(err error) {
			l.s.change(func() {
				if err != nil {
					l.ended = true
					return
				}
				w.durable, w.syncing = pos, false
			})
		})
	})
}

// needsTending reports whether tend has something to do.
func (w *window) needsTending() bool { return w.failed || w.due || len(w.confirmed) >= maxNotices }

// tend acquires the slot, and returns the action that undoes the window or removes notices. The caller must hold mu.
func (l *leadership) tend() action {
	s, w := l.s, &l.window
	s.acquired = true
	if !w.failed {
		writes := w.confirmed
		if w.due && !w.open() {
			w.writes = nil // the slot may stay idle
		}
		w.confirmed, w.due = nil, false
		s.notices.Store(w.open())
		return actionFunc(func() { l.removeNotices(writes) })
	}
	undos := make([][]byte, len(w.writes))
	for i := range undos {
		undos[i] = w.writes[i].undo
	}
	s.l.pauseTentative()
	return actionFunc(func() { s.l.inline(func(t task.Tasks) { l.undo(t, replica.Undo(undos)) }) })
}

// undo makes the write that undoes the window, and ends the term, and releases the slot.
func (l *leadership) undo(t task.Tasks, changes []byte) {
	s, journal := l.s, l.journal(anySize)
	own, err := l.store(t, &journal, changes)
	s.mu.Lock()
	l.ended = true
	if err == nil {
		l.window.undone = journal.Version.N
	}
	s.mu.Unlock()
	l.wrote(&journal, own.Pos, err)
}

// removeNotices removes the notices of some writes, and releases the slot.
func (l *leadership) removeNotices(writes []uint64) {
	journal := l.journal(anySize)
	l.s.l.logged.Confirm(l.s.n, writes, &journal, func(pos engine.Position, err error) { l.wrote(&journal, pos, err) })
}

// wrote sends a write that no job waits for, and releases the slot. If it has failed, it is left to the next term.
func (l *leadership) wrote(journal *replica.Journal, pos engine.Position, err error) {
	l.s.pos = max(l.s.pos, pos)
	if err == nil {
		l.publish(nil, journal)
		return
	}
	l.s.change(func() { l.ended, l.s.acquired = true, false })
}

// reclaim has the keys of the tentative writes of earlier terms moved before their next use. No job may run before.
func (l *leadership) reclaim(t task.Tasks) error {
	s := l.s
	if !s.l.logged.HasNotices(s.n) || s.l.o.Faults.TrustTentative {
		return nil
	}
	return s.pages(t, replica.HistorySpace, func(items []replica.Item) error {
		for i := range items {
			write, ok := items[i].Notice()
			if !ok {
				continue
			}
			journal, err := l.ownWrite(t)
			if err != nil {
				return err
			}
			pos, err := await(t, func(done func(engine.Position, error)) { s.l.logged.Reclaim(s.n, write, journal, done) })
			l.wrote(journal, pos, err)
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// counted sorts the writes of a deposed leader by their numbers. inLog is the last one that its successor has. The writes
// up to sure have taken effect, those after end have not, and those between are in doubt.
func (s *slot) counted(t task.Tasks, w *window, inLog uint64) (sure, end uint64) {
	if w.failed { // the jobs that run again must not fail likewise
		s.l.pauseTentative()
	}
	if !w.open() || w.writes[0].number > inLog || s.l.o.Faults.NoSecondLook {
		return inLog, inLog
	}
	sure = w.writes[0].number - 1
	if w.undone != 0 && w.undone <= inLog {
		return sure, sure
	}
	var keys []engine.Key
	for i := 0; i < len(w.writes) && w.writes[i].number <= inLog; i++ {
		some, _ := replica.Noticed(s.n, w.writes[i].notice)
		keys = append(keys, some...)
	}
	// A quorum says now that these keys are logged. If it has no plain records, no plain write has succeeded before.
	none, _ := s.l.hasNoPlain(t, keys)
	if !none || s.l.mayBeReaped(w.writes[0].at) {
		return sure, inLog
	}
	return inLog, inLog
}
