package membership

import (
	"context"
	"time"
)

// Reason is a reason to drain: to hand this node's slots over to other members. Reasons are bits. A
// node takes its slots back once it has none.
type Reason uint8

// The reasons. Other members are told only that the node drains.
const (
	Stopping   Reason = 1 << iota // the process is about to end
	Parting                       // the node leaves the cluster without waiting for its data to be copied
	Unwritable                    // the node's engine refuses writes
	CatchingUp                    // the node has been away, and may lack writes
)

// Drain makes the members advertise others for this node's slots. It returns when the members that
// answer have been told, or when ctx ends. The reason stays until Undrain, also in a cluster that
// the node joins later.
func (n *Node) Drain(ctx context.Context, why Reason) error {
	var msg message
	var addrs []string
	if err := n.do(ctx, func(time.Time) {
		c := n.core
		c.setDrains(c.drains | why)
		if !c.snap.cluster.IsZero() && c.pending == nil {
			msg, addrs = c.entries(c.snap.self), c.reachable()
		}
	}); err != nil {
		return err
	}
	if len(addrs) > 0 && !n.tellAll(ctx, addrs, msg) {
		return ErrNobodyAnswers
	}
	return nil
}

// BeginDrain is Drain without waiting for the members.
func (n *Node) BeginDrain(why Reason) error {
	return n.do(n.ctx, func(time.Time) { n.core.setDrains(n.core.drains | why) })
}

// Undrain removes a reason that was given to Drain or BeginDrain.
func (n *Node) Undrain(why Reason) error {
	return n.do(n.ctx, func(time.Time) { n.core.setDrains(n.core.drains &^ why) })
}

func (c *core) setDrains(why Reason) {
	c.drains = why
	c.announceDraining()
}

// announceDraining tells the members whether this node drains, if they know otherwise. A node that
// is joining tells them when it is accepted.
func (c *core) announceDraining() {
	if c.snap.cluster.IsZero() || c.pending != nil || c.me().info.Draining == (c.drains != 0) {
		return
	}
	c.announceInfo()
	c.spread(c.snap.self)
	c.settle()
}
