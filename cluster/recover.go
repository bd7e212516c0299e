package cluster

import (
	"context"

	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/membership"
)

var _ command.Recoverer = (*Node)(nil)

// Recover implements command.Recoverer.
func (n *Node) Recover(ctx context.Context, force bool) (out command.Recovery, err error) {
	var r membership.Recovery
	err = n.with(func(m *membership.Node) (err error) {
		if force {
			r, err = m.Recover(ctx)
		} else {
			r, err = m.PlanRecovery(ctx)
		}
		return err
	})
	out.Orphaned, out.Minority = r.Orphaned, r.Minority
	for _, m := range r.Survivors {
		out.Survivors = append(out.Survivors, memberOf(m))
	}
	for _, m := range r.GivenUp {
		out.GivenUp = append(out.GivenUp, memberOf(m))
	}
	return out, err
}

// whyWaiting returns what clients are told by a node that has met a cluster and is no member of it.
// It is empty for other nodes.
func whyWaiting(v *membership.View) string {
	if v.Met.IsZero() {
		return ""
	}
	return "this node has met a cluster, and is no member of it yet; " + membership.WayOut
}
