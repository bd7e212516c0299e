package sim

import (
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/slotlog"
)

// LogBugs are the Bugs that concern the logs of the slots.
type LogBugs struct {
	NoPromises  bool // a restart forgets promises
	TornWrite   bool // of two keys that are written together, only one is stored
	AnyConfirms bool // a follower confirms a read although it lacks the writes that the read has seen
	StringWins  bool // a plain string removes the collection beside it
	DropBeside  bool // a plain string is dropped if its key has a value in the log
	NotSent     bool // a node that has run forwarded commands seems to have refused them if its answer is lost
	NoOldLog    bool // an owner with half a copy does not say which writes it had before
	LateRing    bool // a node that lags takes the numbers of new decisions, so that nobody notices its old ring
}

// The entries of a log: see package replica.
const (
	stateSpace  = 33
	loggedSpace = 34
	promiseName = "p"
)

// beforeStart plants faults in the disk of a process that starts.
func (b *LogBugs) beforeStart(d *disk) {
	if b.NoPromises {
		d.removeAll(func(s *stored) bool { return s.key.Space == stateSpace && string(s.key.Name) == promiseName })
	}
}

// removeAll removes the entries that meet a condition.
func (d *disk) removeAll(bad func(*stored) bool) {
	for _, list := range d.slots {
		for _, s := range slices.Clone(list) {
			if bad(&s) {
				d.put(&s.key, nil)
			}
		}
	}
}

// tear sometimes leaves out the second of two logged keys.
func (p *process) tear(t *engine.Txn) {
	if len(t.Keys) > 1 && t.Keys[0].Space == loggedSpace && t.Keys[1].Space == loggedSpace && p.node.w.one(4) {
		t.New[1] = engine.Change{}
	}
}

// beside removes one of two values if a key has a plain one and a logged one.
func (b *LogBugs) beside(d *disk) {
	d.removeAll(func(s *stored) bool {
		k := s.key
		k.Space = 0
		plain, _ := d.Get(k)
		k.Space = loggedSpace
		logged, _ := d.Get(k)
		if !logged.Found || len(decode(plain.Value).Values) == 0 {
			return false
		}
		_, err := record.DecodeCollection(logged.Value)
		return b.DropBeside && s.key.Space == 0 || b.StringWins && s.key.Space == loggedSpace && err == nil
	})
}

// answers plants faults in the answer to a message.
func (b *LogBugs) answers(message []byte, done func([]byte, error)) func([]byte, error) {
	if b.NotSent && exact.Forwards(message) {
		return func(answer []byte, err error) {
			if err != nil {
				err = errUnsent
			}
			done(answer, err)
		}
	}
	if !b.AnyConfirms && !b.NoOldLog || !exact.HasRequests(message) {
		return done
	}
	const head = 2 // the kind and the version
	requests := slotlog.NewReader(slices.Clone(message[head:]))
	return func(answer []byte, err error) {
		if err != nil {
			done(nil, err)
			return
		}
		bad := slices.Clone(answer[:head])
		for answers := slotlog.NewReader(answer[head:]); answers.More(); {
			var r slotlog.Request
			var a slotlog.Answer
			requests.Request(&r)
			answers.Answer(&a)
			switch {
			case b.AnyConfirms && r.Kind == slotlog.Confirm && a.Status == slotlog.Behind:
				a.Status = slotlog.Accepted
			case b.NoOldLog && a.Incomplete:
				a.Version = slotlog.Version{}
			}
			bad = a.Append(bad)
		}
		done(bad, nil)
	}
}

// decided plants faults when there is a new decision on the ring.
func (b *LogBugs) decided(c *cluster, number uint64) {
	for _, n := range c.nodes {
		if b.LateRing && n.lag > 0 && n.process != nil {
			v := n.view(n.process.news)
			v.Decision = number
			n.process.setView(v)
		}
	}
}
