package replication

import (
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/repair"
)

// Status is what a Node reports about itself.
type Status struct {
	Commands coordinator.Counters
	Repair   repair.Counters
	Logs     exact.Counters
}

// Status sums up what the node has done and what is left to do.
func (n *Node) Status() Status {
	s := Status{Commands: n.coordinator.Counters(), Repair: n.repair.Counters()}
	if n.logs != nil {
		s.Logs = n.logs.Counters()
	}
	o := n.owners.Load()
	switch {
	case s.Repair.CatchingUp:
	case o.decision > 0 && !o.inRing():
		s.Repair.CatchingUp, s.Repair.Reason = true, "it is not in the ring, and gets its slots first"
	case n.logs != nil && n.logs.Behind():
		s.Repair.CatchingUp, s.Repair.Reason = true, "it lacks writes of the logs of some slots"
	}
	return s
}

// Current reports whether this node's copies count for reads.
func (n *Node) Current() bool { return n.repair.Current() }

// Lost reports whether this node lacks records that it had acknowledged.
func (n *Node) Lost() bool { return n.repair.Lost() || n.logs != nil && n.logs.Lost() }

// Progress reports how far this node is with a change of the ring.
func (n *Node) Progress() repair.Progress {
	p := n.repair.Progress()
	if n.logs != nil && !n.logs.Arrived(p.Ring) {
		p.Equal = 0
	}
	return p
}

// Gained counts what this node has fetched for the current change of the ring.
func (n *Node) Gained() (records, bytes int64) { return n.repair.Gained() }
