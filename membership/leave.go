package membership

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rldb/rldb/ring"
)

// Leave removes this node from its cluster for good; it gets a new ID then. Before that, the others
// take over its data. Leave returns nil once it has left, and ErrGoesOn if that takes longer than
// leaveWithin or than ctx allows; the node then leaves in the background. With force the node
// leaves at once, and data that only it holds is set aside.
func (n *Node) Leave(ctx context.Context, force bool) error {
	step, limit, late := n.core.leave, leaveWithin, ErrGoesOn
	if force {
		step, limit, late = n.core.leaveNow, 3*n.o.timing.reconnectTimeout, ErrNobodyAnswers
	}
	var err error
	if e := n.do(ctx, func(time.Time) { err = step() }); e != nil || err != nil {
		return errors.Join(e, err)
	}
	n.await(ctx, limit, func(v *View) bool { return v.Parted })
	if !n.View().Parted {
		return late
	}
	return n.keep.wait(ctx)
}

const leaveWithin = 60 * time.Second

// Forget removes a member that is down from the cluster. It returns nil once the others are being
// told. The ring changes when they have taken over the member's slots.
func (n *Node) Forget(ctx context.Context, id ring.ID) error {
	var err error
	if e := n.do(ctx, func(time.Time) { err = n.core.forget(id) }); e != nil || err != nil {
		return errors.Join(e, err)
	}
	return n.keep.wait(ctx)
}

// reachable returns the gossip addresses of the other members that are not down.
func (c *core) reachable() (addrs []string) {
	for _, m := range c.view.Members {
		if m.ID != c.snap.self && m.Health != Down {
			addrs = append(addrs, m.Gossip)
		}
	}
	return addrs
}

// mayLeave returns the reason why this node cannot leave, or nil.
func (c *core) mayLeave() error {
	switch {
	case c.pending != nil || c.leaving:
		return ErrBusy
	case len(c.others()) == 0:
		return ErrOnlyMember
	case len(c.reachable()) == 0:
		return ErrNobodyAnswers
	}
	return nil
}

// leave removes this node from the ring. It leaves the cluster when the others hold all of its data;
// see depart.
func (c *core) leave() error {
	if c.leaving {
		return nil // it has handed over everything, and is about to leave
	}
	if err := c.mayLeave(); err != nil {
		return err
	}
	if e := c.me(); e.status < Leaving {
		c.info("this node is leaving, and hands over its data", "cluster", c.snap.cluster)
		e.status = Leaving
		c.set(c.snap.self, e)
		c.spread(c.snap.self)
		c.settle()
	}
	return nil
}

// depart makes a leaving node leave when it is in no ring, uses the decision that says so, and holds
// no data any more that the owners lack.
func (c *core) depart(now time.Time) {
	e := c.me()
	if e.status == Leaving && !c.inRing(c.snap.self) && now.Sub(c.leaveAt) >= c.o.timing.reconnect &&
		e.progress.Adopted >= c.snap.state.decision.Number && c.o.Settled() {
		c.leaveAt = now
		_ = c.leaveNow() // if no member answers, it is tried again
	}
}

// leaveNow tells the others that this node has left. It has left once one of them knows; see left.
func (c *core) leaveNow() error {
	if err := c.mayLeave(); err != nil {
		return err
	}
	c.leaving = true
	msg := c.entries()
	msg.state.entries[c.snap.self] = entry{status: Left}
	c.emit(goodbye{c.reachable(), msg})
	return nil
}

// left is the step for the end of leaveNow. told says whether any member knows.
func (c *core) left(told bool) {
	if c.leaving && told {
		c.part("it was told to leave")
		c.settle()
	}
	c.leaving = false
}

// keptData is what the log says about the data of a node that is no member any more.
const keptData = "what it holds stays in its directory; CLUSTER JOIN with FORCE merges that into a cluster"

// part makes this node a new one, with a new ID and in no cluster.
func (c *core) part(reason string) {
	c.warn("this node is no member any more", "cluster", c.snap.cluster, "id", c.snap.self, "reason", reason, "data", keptData)
	c.snap = snapshot{self: ring.NewID(), name: c.snap.name, parted: true, state: newState()}
	c.newParty()
	c.links = map[ring.ID]*link{}
	c.leaving, c.alone = false, false
	c.touch()
	c.emit(restartGossip{})
}

// forget removes a member that is down: at once if it is in no ring, else when the others have taken
// over its slots as far as possible. It fails if too few members are left to decide that.
func (c *core) forget(id ring.ID) error {
	e := c.snap.state.entries[id]
	m, known := c.view.Find(id)
	silent := c.silentMembers()
	switch {
	case id == c.snap.self:
		return ErrForgetsItself
	case e.status == Left:
		return nil
	case !known:
		return ErrUnknownMember
	case m.Health != Down && !slices.Contains(silent, id):
		return ErrMemberAlive
	}
	onlyOne := len(silent) == len(c.others()) // no other member answers
	if c.inRing(id) && (!c.canDecide(silent, id) || onlyOne && len(silent) > 1) {
		return ErrNoMajority
	}
	c.info("a member is forgotten, as this node was told to do", "id", id, "peer", m.Peer)
	if !c.inRing(id) || onlyOne || m.Health != Down {
		c.giveUp(id)
		return nil
	}
	e.forgotten = true
	c.set(id, e)
	c.spread(id)
	c.settle()
	return nil
}
