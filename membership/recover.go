package membership

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/ring"
)

// A cluster that has lost its majority for good goes on only on the operator's word. A recovery gives
// up all members that do not answer, in one step: they count as having left, so nobody listens to them
// any more. The members that are left then remove them from the ring as they remove forgotten ones.

// Recovery says what a recovery does, and what it may cost.
type Recovery struct {
	Survivors []Member // the members that go on
	GivenUp   []Member // the members that do not answer

	Orphaned int // slots without a surviving owner
	Minority int // slots of whose owners some survive, but no majority
}

// recoverWithin is how long Recover waits for the survivors' decision.
const recoverWithin = 30 * time.Second

var errUndecided = errors.New("the members that do not answer are given up, but the others have not agreed on a new ring yet; " +
	"they go on trying, and CLUSTER REBALANCE STATUS shows the progress")

// PlanRecovery returns what Recover would do now. It changes nothing.
func (n *Node) PlanRecovery(ctx context.Context) (r Recovery, err error) {
	e := n.do(ctx, func(time.Time) { r, err = n.core.planRecovery() })
	return r, errors.Join(e, err)
}

// Recover gives up all members that do not answer, and returns once the others have decided on a ring
// without them. It fails while the members that answer can change the ring by themselves.
func (n *Node) Recover(ctx context.Context) (r Recovery, err error) {
	e := n.do(ctx, func(time.Time) { r, err = n.core.recover() })
	if e != nil || err != nil {
		return r, errors.Join(e, err)
	}
	decided := func(v *View) bool {
		return !slices.ContainsFunc(r.GivenUp, func(m Member) bool {
			return v.rings.Decision.Holds(m.ID) && !slices.Contains(v.Gone, m.ID)
		})
	}
	n.await(ctx, recoverWithin, decided)
	if !decided(n.View()) {
		return r, errUndecided
	}
	return r, n.keep.wait(ctx)
}

// silentMembers returns the members that answer neither this node nor any member that it hears. Their
// health may be better than Down, because a minority cannot agree on that.
func (c *core) silentMembers() (silent []ring.ID) {
	own, others := c.me().reports, c.others()
	for _, id := range others {
		answers := func(other ring.ID) bool {
			e := c.snap.state.entries[other]
			return !own.has(other) && e.mayReport() && !e.reports.has(id)
		}
		if own.has(id) && !slices.ContainsFunc(others, answers) {
			silent = append(silent, id)
		}
	}
	return silent
}

// canDecide reports whether the members can change the ring without the silent ones, after some more
// were forgotten.
func (c *core) canDecide(silent []ring.ID, forgotten ...ring.ID) bool {
	facts := c.snap.state.facts(c.view)
	for i := range facts {
		f := &facts[i]
		f.Down = f.Down && f.ID != c.snap.self || slices.Contains(silent, f.ID)
		if slices.Contains(forgotten, f.ID) {
			f.Wish = change.Forget
		}
	}
	electors := change.ElectorsOf(c.snap.state.decision, facts)
	return electors.Enough(func(id ring.ID) bool { return !slices.Contains(silent, id) })
}

// surviving returns the number of members in a list that are neither silent nor have left.
func (c *core) surviving(members []ring.Member, silent []ring.ID) (n int) {
	for _, m := range members {
		if !c.view.HasLeft(m.ID) && !slices.Contains(silent, m.ID) {
			n++
		}
	}
	return n
}

// irreplaceable reports whether a member is dead, and a newcomer cannot take its place for lack of
// votes. A newcomer's own vote counts beside half of the members: see change.Electors.
func (c *core) irreplaceable(m Member) bool {
	silent, members := c.silentMembers(), c.snap.state.decision.Current
	if !slices.Contains(silent, m.ID) || c.canDecide(silent) {
		return false
	}
	return m.Health != Down || 2*c.surviving(members, silent) < len(members)
}

// reportMajority logs when too few members begin to answer.
func (c *core) reportMajority() {
	lost := len(c.me().reports.on) > 0 && !c.canDecide(c.silentMembers())
	if lost && !c.noMajority {
		c.warn("no majority of the members answers", "next", "start the others; if they are lost for good, see CLUSTER RECOVER")
	}
	c.noMajority = lost
}

func (c *core) planRecovery() (r Recovery, err error) {
	silent := c.silentMembers()
	switch {
	case c.pending != nil || c.leaving:
		return r, ErrBusy
	case c.surviving(c.snap.state.decision.Current, silent) == 0:
		return r, ErrNoSurvivor
	case !c.alone && c.canDecide(silent):
		return r, ErrMajorityAlive
	}
	for _, m := range c.view.Members {
		if slices.Contains(silent, m.ID) {
			r.GivenUp = append(r.GivenUp, m)
		} else {
			r.Survivors = append(r.Survivors, m)
		}
	}
	var owners []ring.Member
	for slot := range uint16(ring.Slots) {
		owners = owners[:0]
		for _, i := range c.view.Ring.Owners(slot) {
			owners = append(owners, c.view.Ring.Members()[i])
		}
		switch left := c.surviving(owners, silent); {
		case left == 0:
			r.Orphaned++
		case 2*left <= len(owners):
			r.Minority++
		}
	}
	return r, nil
}

// recover is the step for the operator's word that the silent members will not return.
func (c *core) recover() (Recovery, error) {
	r, err := c.planRecovery()
	if err != nil {
		return r, err
	}
	silent := c.silentMembers()
	c.warn("the cluster goes on without its majority, as this node was told to do: acknowledged writes may be lost",
		"given_up", short(silent), "slots_without_owner", r.Orphaned, "slots_with_minority", r.Minority)
	c.giveUp(silent...)
	return r, nil
}

// giveUp makes members count as having left, at once.
func (c *core) giveUp(ids ...ring.ID) {
	for _, id := range ids {
		c.set(id, entry{status: Left})
	}
	c.alone = false // the next tick judges that again
	c.spread(ids...)
	c.settle()
}
