package cluster

import (
	"fmt"
	"time"

	"github.com/rldb/rldb/membership"
	"github.com/rldb/rldb/replication"
)

// This file has the two signals for operators. A node is ready if it serves its slots. It is safe to stop if no slot
// would lose its majority or its last copy.

// NotReady returns why this node does not serve its slots, or "" if it does.
func (n *Node) NotReady() string { return n.notReady(n.replication.Status()) }

func (n *Node) notReady(s replication.Status) string {
	v := n.adopted.Load()
	if v == nil {
		return "it is starting"
	}
	return whyNotReady(v, n.shortIn(v).own, s.Repair.CatchingUp, s.Repair.Reason)
}

// shortSlots has the results of a view's OwnShort and WithoutMajority.
type shortSlots struct {
	view                 *membership.View
	own, withoutMajority int
}

// shortIn counts the slots with too few owners. That walks all slots, so the result for the last view is kept.
func (n *Node) shortIn(v *membership.View) *shortSlots {
	s := n.short.Load()
	if s == nil || s.view != v {
		s = &shortSlots{v, v.OwnShort(), v.WithoutMajority()}
		n.short.Store(s)
	}
	return s
}

// whyNotReady judges a node by its view, by the number of its slots with too few owners, and by
// whether and why it catches up.
func whyNotReady(v *membership.View, short int, catchingUp bool, reason string) string {
	me, member := v.Me()
	switch {
	case !member:
		return "it is in no cluster"
	case catchingUp:
		return "it is catching up: " + reason
	case me.Health == membership.Down:
		return "the other members do not reach it"
	case me.Draining:
		return "it has handed its slots over"
	case short > 0:
		return fmt.Sprintf("%d of its slots have too few owners", short)
	}
	return ""
}

// Safety reports whether this node is safe to stop.
func (n *Node) Safety() replication.Safety {
	if n.adopted.Load() == nil {
		return replication.Safety{Risk: "it is starting"}
	}
	return n.replication.Safety()
}

// returnTick is how often a node checks whether it has been away, or has caught up since.
const returnTick = 100 * time.Millisecond

// followReturns lets other owners keep this node's slots after a start or an absence, until it has caught up. It must be
// called before the members can reach this node.
func (n *Node) followReturns(m *membership.Node) {
	draining := false // belongs to the goroutine below, once that runs
	drain := func() {
		v := m.View()
		me, _ := v.Me()
		if len(v.Members) > 1 && me.Status >= membership.Active {
			draining = m.BeginDrain(membership.CatchingUp) == nil
		}
	}
	drain()
	n.every(returnTick, func(time.Time) {
		switch {
		case n.replication.WasAway():
			drain()
		case draining && (n.replication.CaughtUp() || m.View().Cluster.IsZero()):
			draining = false
			_ = m.Undrain(membership.CatchingUp) // fails only if the node is closing
		}
	})
}
