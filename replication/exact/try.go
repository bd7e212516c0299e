package exact

import "github.com/rldb/rldb/replication/replica"

// Splitter is the Ender of a job that Run has run, and that has no transaction any more.
type Splitter interface {
	Ender
	// Split is called in place of Ended if the job has had no effect, and its commands must run again. It returns jobs like
	// those for Do, at least one. It must not wait.
	Split() []*Job
}

// Leads reports whether this node is likely to lead a slot. If it returns false, Run would fail.
func (l *Log) Leads(slot uint16) bool {
	s := l.slotIfAny(slot)
	return s != nil && s.likely.Load() != nil
}

// Run runs a transaction at once, if this node leads its slot and nothing has to wait. separate is as in Job. If Run returns
// true, it keeps the slot, and the caller must call j.Publish without delay. Otherwise nothing has happened, except that the
// step may have decided.
func (l *Log) Run(j *Job, t *replica.Txn, step replica.Step, separate bool) bool {
	s := l.slot(t.SlotAt(0))
	if l.open.Load() >= maxOpen || !s.tryAcquire(separate || !t.Writes()) {
		return false
	}
	*j = Job{}
	j.s, j.Separate = s, separate
	j.openJournal()
	l.logged.Bind(t, t.Binding(step), &j.journal)
	if !l.logged.Try(t) || t.Err() != nil || j.journal.TooLarge || j.journal.Unlogged != nil || j.journal.Waits {
		s.buffer = nil
		s.release()
		return false
	}
	j.pos = t.Pos()
	return true
}

// Publish makes a job that Run has run wait for the quorum. Its transaction is not needed for that.
func (j *Job) Publish(end Splitter) {
	j.End = end
	j.s.opened()
	j.ran(j.pos, nil)
}

// tryAcquire acquires the slot for a command if no job waits, and all is well.
func (s *slot) tryAcquire(followsTentative bool) bool {
	epoch, v := s.l.epoch.Load(), s.l.view.Load()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.free() || s.own.head != nil || v == nil || !s.usual(v, epoch) || s.l.closed() ||
		s.lead.window.open() && !followsTentative {
		return false
	}
	s.acquireForJob()
	return true
}

// appendReplacements appends the jobs that run again in place of j. Only those of Run are replaced.
func (j *Job) appendReplacements(jobs []*Job) []*Job {
	splitter, ok := j.End.(Splitter)
	if !ok {
		return append(jobs, j)
	}
	s := j.s
	for i, next := range splitter.Split() {
		if i > 0 {
			s.opened()
		}
		next.take(s)
		s.mu.Lock()
		s.writing.add(next, 1)
		s.mu.Unlock()
		jobs = append(jobs, next)
	}
	return jobs
}
