package exact

// GroupFault is a fault in the rules of groups, which a simulation plants to show that its checks notice it.
type GroupFault uint8

// The faults. The zero value is none.
const (
	_               GroupFault = iota
	AnyLock                    // a prepare does not check the lock
	SkipReaders                // slots that a group has only read get no prepare
	HastyRead                  // the prepare of such a slot waits for no quorum
	HastyPrepare               // nor does one that stores an intent
	HastyVerdict               // nor a question to the sequencer
	HastyCommit                // nor a commit entry
	HastyFinish                // nor a finish
	EarlyReplies               // clients get their replies before the commit
	ForgetIntent               // a new leader does not look for an intent
	ReadsPassIntent            // reads do not wait for an intent
	AbortByTime                // a leader drops an intent if the sequencer does not answer
	AbortRunning               // the sequencer says aborted of the group that it runs
	AnyTermCommits             // a leader of slot 0 stores the commit entry of another term's group
	FinishAnyIntent            // a finish does not compare the group
	CommitWaits                // a commit entry waits in the queue of commands
	StaleLocks                 // a leader grants the lock to any group, however old
	NobodyAsks                 // a leader never asks about a hold
	TimeGoesBack               // a group ignores the times of its slots
	VersionForLock             // a prepare needs no lock if the slot has had no write since that
)

// planted reports whether a simulation has planted a fault.
func (l *Log) planted(f GroupFault) bool { return l.o.Faults.Group == f }

// hasty reports whether a planted fault makes the job of a group end without a quorum.
func (j *Job) hasty() bool {
	switch j.s.l.o.Faults.Group {
	case HastyRead:
		return j.op == opPrepare && !j.journal.Wrote
	case HastyPrepare:
		return j.op == opPrepare && j.journal.Wrote
	case HastyVerdict:
		return j.op == opVerdict
	case HastyCommit:
		return j.op == opCommit
	case HastyFinish:
		return j.op == opFinish
	}
	return false
}

// admitsByFault reports whether a planted fault lets the job of a group run, which must not. The caller must hold mu.
func (l *leadership) admitsByFault(j *Job) bool {
	switch faults := &l.s.l.o.Faults; faults.Group {
	case AnyLock:
		return j.op == opPrepare && !l.hold.intent
	case VersionForLock:
		return j.op == opPrepare && !l.hold.held() && faults.Observer.Unchanged(l.s.n, j.part.Group)
	case AnyTermCommits:
		return j.op == opCommit
	case StaleLocks:
		return j.op == opLock
	}
	return false
}

// passesByFault reports whether a planted fault lets a job run in a slot that is held. The caller must hold mu.
func (l *leadership) passesByFault(j *Job) bool {
	return l.s.l.planted(ReadsPassIntent) && l.hold.intent && j.op == opCommand && !j.writes
}
