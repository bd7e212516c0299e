package exact

import "github.com/rldb/rldb/replication/slotlog"

// Observer lets a simulation follow the jobs. A node often sends the requests of a group to itself, so a simulated network
// does not see them.
type Observer struct {
	Sees      func(Event)                      // receives each stage of a job, and must not block
	Unchanged func(uint16, slotlog.Group) bool // for VersionForLock: a slot has had no write since it has granted a group's lock
}

// Stage says how far a job has come.
type Stage string

// The stages. Only the requests of groups have the first and the last one.
const (
	Sent     Stage = "sent"     // the node is about to send it
	Arrived  Stage = "arrived"  // it is about to wait in the queue of its slot
	Ended    Stage = "ended"    // it has ended at this node
	Answered Stage = "answered" // its sender has got the answer
)

// Event is a stage that a job has reached at one node.
type Event struct {
	Job     string // its kind, such as "command", "lock" or "prepare"
	Stage   Stage
	Slot    uint16
	Group   slotlog.Group   // whose request it is
	Verdict slotlog.Verdict // that a finish brings, or that a question has got
	Wrote   bool
	Err     error

	Term   slotlog.Term  // in which the node leads the slot, or 0
	Holder slotlog.Group // that holds the slot there
	Intent bool          // the holder has an intent, and not a lock
}

var jobNames = [...]string{
	opCommand: "command", opSync: "sync", opLook: "look", opDelete: "delete", opExpire: "expire", opRemove: "remove",
	opCatchUp: "catch-up", opOutcome: "outcome", opLock: "lock", opFetch: "fetch", opPrepare: "prepare", opFinish: "finish",
	opCommit: "commit", opVerdict: "verdict", opReceipts: "receipts", opNoPlain: "no plain records", opWait: "wait",
}

// report tells a simulation of a job's stage. The caller must not hold mu.
func (s *slot) report(j *Job, stage Stage, err error) {
	if observer := s.l.o.Faults.Observer; observer != nil {
		observer.Sees(s.event(j, stage, err))
	}
}

func (s *slot) event(j *Job, stage Stage, err error) Event {
	e := Event{Job: jobNames[j.op], Stage: stage, Slot: s.address(), Wrote: j.Wrote, Err: err}
	if j.part != nil {
		e.Group, e.Verdict = j.part.Group, slotlog.Verdict(max(j.arg, j.number))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.lead; l != nil {
		e.Term, e.Holder, e.Intent = l.term, l.hold.group, l.hold.intent
	}
	return e
}
