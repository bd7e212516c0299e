package exact

import "github.com/rldb/rldb/replication/replica"

// Replacer is the Ender of a job that Try has run, and that has no transaction any more.
type Replacer interface {
	Ender
	// Replace is called in place of Ended if the command has had no effect, and must run again. It returns a job like
	// those for Do. It must not wait.
	Replace() *Job
}

// Try runs the transaction of a command with one key at once, if this node leads its slot and nothing has to wait. Then j
// waits for the quorum, and the transaction can be used again. If Try returns false, nothing has happened, except that the
// step may have decided.
func (l *Log) Try(j *Job, t *replica.Txn, step replica.Step, end Replacer) bool {
	s := l.slot(t.KeyAt(0).Slot)
	if l.open.Load() >= maxOpen || !s.tryAcquire() {
		return false
	}
	*j = Job{}
	j.End, j.s, j.Separate = end, s, true
	j.openJournal()
	l.logged.Bind(t, t.Binding(step), &j.journal)
	if !l.logged.Try(t) || t.Err() != nil || j.journal.TooLarge || j.journal.Unlogged != nil || j.journal.Waits {
		s.buffer = nil
		s.release()
		return false
	}
	s.opened()
	j.ran(t.Pos(), nil)
	return true
}

// tryAcquire acquires the slot for a command if no job waits, and all is well.
func (s *slot) tryAcquire() bool {
	epoch, v := s.l.epoch.Load(), s.l.view.Load()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.free() || s.own.head != nil || v == nil || !s.usual(v, epoch) || s.l.closed() {
		return false
	}
	s.acquireForJob()
	return true
}

// replaced returns the job that runs again in place of j. Only those of Try are replaced.
func (j *Job) replaced() *Job {
	r, ok := j.End.(Replacer)
	if !ok {
		return j
	}
	s := j.s
	next := r.Replace()
	next.take(s)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writing.add(next, 1)
	return next
}
