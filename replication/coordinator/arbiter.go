package coordinator

import (
	"slices"

	"github.com/rldb/rldb/replication/quorum"
)

// With more than three owners, the outcome of a conditional command can be accepted by some of them while another one gets
// the majority. It would then stand beside the other as a sibling, and hide it if its timestamp is greater. So there the
// first owner that can be reached is the arbiter: the others get an outcome only after it has accepted that. It accepts
// only outcomes that have seen the previous one.

// needsArbiter reports whether the outcome must go to the arbiter first.
func (d *conditional) needsArbiter() bool { return len(d.owners) > 3 && !d.weak() }

// askArbiter sends the records to the arbiter. It returns Met if they may go to all owners now, Retry if nobody has them,
// and NoQuorum if somebody may have them. It returns ClusterDown, and sends nothing, if too few owners can be reached.
func (d *conditional) askArbiter() quorum.Verdict {
	owners := d.reachableOwners()
	if len(owners) < d.W {
		return quorum.ClusterDown
	}
	failure := quorum.Retry
	for _, t := range owners {
		switch d.offer(t) {
		case quorum.OK, quorum.Weak:
			return quorum.Met
		case quorum.Refused, quorum.Moved:
			return failure
		case quorum.Unknown:
			failure = quorum.NoQuorum
		}
	}
	return failure
}

// reachableOwners returns those of the first ring, in its order.
func (d *conditional) reachableOwners() []quorum.Target {
	return slices.DeleteFunc(d.targets(), func(t quorum.Target) bool { return !slices.Contains(d.owners, t.Node) })
}

// offer sends the records to one owner, and waits for the outcome.
func (d *conditional) offer(t quorum.Target) quorum.Outcome {
	if t.Node == d.self {
		accepted := d.storeHere()
		switch {
		case accepted:
			return quorum.OK
		case d.err != nil:
			return quorum.Unknown
		}
		return quorum.Refused
	}
	d.copies.again()
	d.sendTo(quorum.Effect{Kind: quorum.Send, Target: t}, d.request())
	for {
		if reply := d.calls.Next(); d.count(reply) {
			return reply.outcome
		}
	}
}

// sendByArbiter is send for a command that needs the arbiter.
func (d *conditional) sendByArbiter() (retry bool, err error) {
	switch v := d.askArbiter(); {
	case v == quorum.Met:
		d.c.turns.decides(d.ticket, true)
		return d.send(true)
	case v == quorum.ClusterDown:
		return false, d.unmet(v, len(d.reachableOwners()))
	case v == quorum.NoQuorum:
		d.mergeHere() // see quorum.Conditional.fail
		return false, d.unmet(v, 0)
	}
	return true, nil // the next read notices a newer ring
}
