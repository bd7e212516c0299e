package replication

import (
	"fmt"
	"slices"

	"github.com/rldb/rldb/ring"
)

// Safety says whether a node can be stopped, and its data be thrown away, without harm to a slot.
type Safety struct {
	// Risk says why that is not safe. It is "" if it is safe.
	Risk string
	// Improves is true if the risk is expected to pass, because members that answer are still getting their data.
	Improves bool
	// LastCopies is the number of this node's slots of which no other member is known to have a complete copy.
	LastCopies int
}

// peerFacts is what a node knows about the other members.
type peerFacts struct {
	up       []ring.ID // they answer
	complete []ring.ID // they have all data of the slots that they share with this node
	hints    int64     // records that this node keeps for them
}

// Safety reports whether this node is safe to stop.
func (n *Node) Safety() Safety {
	o := n.owners.Load()
	if o.first == nil || o.first.ring == nil || len(o.first.ring.Members()) == 0 {
		return Safety{Risk: "it is in no cluster"}
	}
	facts := peerFacts{complete: n.repair.CurrentMembers(), hints: n.repair.Counters().Foreign}
	for _, m := range o.first.ring.Members() {
		if m.ID != o.self && n.o.Transport.Up(m.ID) {
			facts.up = append(facts.up, m.ID)
		}
	}
	if n.logs != nil {
		upToDate := n.logs.UpToDate()
		facts.complete = slices.DeleteFunc(facts.complete, func(id ring.ID) bool { return !slices.Contains(upToDate, id) })
	}
	return o.safety(facts, max(n.o.R, n.o.W), n.o.N)
}

// safety judges a stop of this node. Each of its slots must keep a majority of owners that answer, have all of its data
// and do not drain. That must also be a quorum for reads and writes, unless those need all n copies anyway.
func (o *owners) safety(facts peerFacts, quorum, n int) (s Safety) {
	var short int
	var lacking ring.ID // an owner that does not count, preferably one that is still getting its data
	for from := 0; from < ring.Slots; from = o.first.ring.RunEnd(uint16(from)) + 1 {
		slots := o.first.ring.RunEnd(uint16(from)) + 1 - from
		all := o.first.owners(uint16(from))
		if !slices.Contains(all, o.self) {
			continue
		}
		var copies, staying int
		var filling, missing ring.ID
		for _, id := range all {
			switch {
			case id == o.self:
			case !slices.Contains(facts.up, id):
				missing = id
			case !slices.Contains(facts.complete, id):
				filling = id
			case slices.Contains(o.draining, id):
				copies++
				missing = id
			default:
				copies++
				staying++
			}
		}
		if copies == 0 {
			s.LastCopies += slots
		}
		if 2*staying > len(all) && staying >= min(quorum, n-1) {
			continue
		}
		short += slots
		if !filling.IsZero() {
			lacking, s.Improves = filling, true
		} else if lacking.IsZero() {
			lacking = missing
		}
	}
	switch {
	case short > 0:
		s.Risk = fmt.Sprintf("%d slots would have too few complete copies: %s", short, o.whyLacking(lacking, facts))
	case o.second != nil:
		s.Risk = "the members are changing"
	case facts.hints > 0:
		s.Risk = fmt.Sprintf("it keeps %d records for other members", facts.hints)
	}
	return s
}

// whyLacking says why an owner does not count. The ID is zero if all of them do.
func (o *owners) whyLacking(id ring.ID, facts peerFacts) string {
	switch {
	case id.IsZero():
		return "they have too few owners"
	case !slices.Contains(facts.up, id):
		return "member " + id.Short() + " does not answer"
	case !slices.Contains(facts.complete, id):
		return "member " + id.Short() + " has not caught up"
	}
	return "member " + id.Short() + " has handed its slots over"
}

// CaughtUp reports whether the other owners have confirmed that this node has all data of its slots.
func (n *Node) CaughtUp() bool {
	if n.repair.CatchingUp() {
		return false
	}
	return n.logs == nil || slices.Contains(n.logs.UpToDate(), n.owners.Load().self)
}

// WasAway reports whether the other members have gone on without this node since WasAway last returned true. If so,
// CaughtUp is false until they have been asked again.
func (n *Node) WasAway() bool {
	if !n.repair.WasAway() {
		return false
	}
	o := n.owners.Load()
	if n.logs != nil && o.first.ring != nil {
		for _, m := range o.first.ring.Members() {
			n.logs.ContactLost(m.ID)
		}
	}
	return true
}

// inRing reports whether this node is in the ring that reads use.
func (o *owners) inRing() bool {
	if o.first == nil || o.first.ring == nil {
		return false
	}
	return slices.ContainsFunc(o.first.ring.Members(), func(m ring.Member) bool { return m.ID == o.self })
}
