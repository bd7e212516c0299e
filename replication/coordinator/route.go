package coordinator

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/task"
)

// route holds the owners of a command's slot when the command started, and the quorum it needs.
type route struct {
	c       *Coordinator
	tasks   task.Tasks // those of the task that carries out the command
	members Members
	self    Node
	ring    uint64 // the decision on the ring that the owners are of
	slot    uint16
	owners  []Node
	second  []Node // the owners in the second ring, which must hold W copies as well; nil: there is none

	away     bool   // this node is not an owner
	plain    bool   // the command is a plain write or a read: see standsIn
	covers   bool   // see covering
	asked    Quorum // the quorum before covering changed it
	restarts int    // how often the command has started over by a newer ring
	Quorum
}

// routeOf fails if this node may not coordinate the command, because it neither owns the slot nor stands in for the
// owners. plain says that the command is a plain write or a read.
func (c *Coordinator) routeOf(slot uint16, q Quorum, plain bool) (route, error) {
	if c.members.Load() == nil {
		return route{}, errNotOwner
	}
	r := route{c: c, tasks: c.o.Tasks, slot: slot, asked: Quorum{cmp.Or(q.R, c.o.R), cmp.Or(q.W, c.o.W)}, plain: plain}
	r.renew()
	if r.away && !r.standsIn() {
		return route{}, &Moved{slot}
	}
	return r, nil
}

// renew makes this the route by the newest members.
func (r *route) renew() {
	m := *r.c.members.Load()
	r.members = m
	r.self = m.Self()
	r.ring = m.Version()
	r.Quorum = r.asked
	r.findOwners()
	if r.covers {
		*r = r.covering()
	}
}

func (r *route) findOwners() {
	r.owners, r.second = r.members.Owners(r.slot), r.members.Second(r.slot)
	r.away = !slices.Contains(r.owners, r.self)
}

// standsIn reports whether this node coordinates a command on a slot that it does not own. With sloppy quorums it does
// so for plain writes and reads. Clients are sent to a member that is not an owner only while no owner serves the slot.
// A write needs W copies, as always; a read is answered only if the result is certain (see result.certain). Conditional
// commands need W owners, so this node rejects them.
func (r *route) standsIn() bool {
	return r.plain && r.c.o.Sloppy && slices.Contains(r.members.Others(r.slot, nil), r.self)
}

// covering returns the route for a read whose result will be overwritten. It hears so many owners that every set of W
// owners includes one of them. With fewer, replicas could reject the write each time.
func (r route) covering() route {
	r.covers = true
	r.R = max(r.R, len(r.owners)-r.W+1)
	return r
}

// reroute waits until this node uses a decision at least as new as newer, and returns the route by it. If owner is set,
// it fails if this node may not coordinate the command any more.
func (r *route) reroute(newer uint64, owner bool) (route, error) {
	if r.restarts >= maxRestarts || !r.c.awaitRing(r.tasks, newer) {
		return *r, errBehind
	}
	next := *r
	next.renew()
	next.restarts++
	if owner && next.away && !next.standsIn() {
		return *r, &Moved{r.slot}
	}
	return next, nil
}

// newest returns the newest decision that this node's replica knows. Like other replicas, it rejects older ones.
func (r *route) newest() uint64 { return r.c.store.RingGate().Ring() }

// state returns what is known about a member. This node can always be reached.
func (c *Coordinator) state(n Node) State {
	if m := c.members.Load(); m == nil || (*m).Self() != n {
		return c.o.Peers.State(n)
	}
	if !c.status.Current() {
		return quorum.CatchingUp
	}
	return quorum.Up
}

// targets returns the members that a write goes to. This node is among them if it owns the slot.
func (r *route) targets() []quorum.Target {
	return quorum.Targets(r.owners, r.second, r.others, r.c.state)
}

// others returns the members that may stand in for owners, with sloppy quorums. An owner in the second ring may not,
// because it would keep the records, and not deliver them to the owners for which it stands in.
func (r *route) others() []Node {
	if !r.c.o.Sloppy {
		return nil
	}
	return slices.DeleteFunc(r.members.Others(r.slot, nil), func(n Node) bool { return slices.Contains(r.second, n) })
}

// spares returns the members that may stand in if one of the targets fails.
func (r *route) spares(targets []quorum.Target) []Node {
	return slices.DeleteFunc(r.others(), func(n Node) bool {
		s := r.c.state(n)
		return isTarget(targets, n) || s != quorum.Up && s != quorum.CatchingUp
	})
}

func isTarget(targets []quorum.Target, n Node) bool {
	return slices.ContainsFunc(targets, func(t quorum.Target) bool { return t.Node == n })
}

// readers returns the members that a read asks: this node, and the others in the order in which to ask them. Current
// owners come first, then other owners, then fallbacks, and then the owners in the second ring, which only have to hold
// the result.
func (r *route) readers() (self quorum.Target, others []quorum.Target) {
	self = quorum.Target{Node: r.self, Count: quorum.Nowhere}
	for _, t := range r.targets() {
		if t.Node == r.self {
			self = t
		} else {
			others = append(others, t)
		}
	}
	rank := func(t quorum.Target) int {
		switch {
		case t.Count == quorum.Second:
			return 3
		case !t.Owner():
			return 2
		case r.c.state(t.Node) != quorum.Up:
			return 1
		}
		return 0
	}
	slices.SortStableFunc(others, func(a, b quorum.Target) int { return rank(a) - rank(b) })
	return self, others
}

// hints returns further members that may hold a write for an owner: the next fallbacks in ring order, as many as there
// are owners. They were used when more owners were unreachable than now.
func (r *route) hints(asked []quorum.Target) (hints []quorum.Target) {
	for _, n := range r.others() {
		if n != r.self && !isTarget(asked, n) && r.c.state(n) != quorum.Down && len(hints) < len(r.owners) {
			hints = append(hints, quorum.Target{Node: n, For: r.owners[0], Count: quorum.Nowhere})
		}
	}
	return hints
}

// elsewhere returns how many other nodes must hold a write for it to be safe without this node's copy. While there are
// two rings it is more than there are, because the copies are not counted for each ring.
func (r *route) elsewhere() int {
	if r.second != nil {
		return math.MaxInt
	}
	return r.W
}

const (
	// newerTime is how long an operation waits until this node uses a ring that other members use already.
	newerTime = 5 * time.Second
	// maxRestarts is how often an operation starts over, each time by a newer ring.
	maxRestarts = 8
)

// waiter is a task that waits for newer Members.
type waiter struct {
	ring   uint64
	signal task.Signal
}

// awaitRing waits until this node uses a decision at least as new as ring. It returns false after newerTime.
func (c *Coordinator) awaitRing(t task.Tasks, ring uint64) bool {
	x := waiter{ring, t.NewSignal()}
	w := &c.waiters
	w.Lock()
	e := w.list.PushBack(x)
	w.Unlock()
	ok := c.version() >= ring
	if !ok {
		c.counts.Restarts.Add(1)
		ok = x.signal.Wait(context.Background(), newerTime)
	}
	w.Lock()
	w.list.Remove(e)
	w.Unlock()
	return ok
}

// version returns the decision that this node uses.
func (c *Coordinator) version() uint64 { return (*c.members.Load()).Version() }

// SetMembers replaces the members. Operations that have begun go on by the previous ones, unless replicas reject that,
// this node's own among them. Then they start over. Replicas reject what others begin by an older ring once the store's
// gate has been raised, which must not happen before this call.
func (c *Coordinator) SetMembers(m Members) {
	c.members.Store(&m)
	w := &c.waiters
	w.Lock()
	var due []task.Signal
	for e := w.list.Front(); e != nil; e = e.Next() {
		if x := e.Value.(waiter); x.ring <= m.Version() {
			due = append(due, x.signal)
		}
	}
	w.Unlock()
	for _, signal := range due {
		signal.Set()
	}
}

// newerRing returns the decision that a replica uses, if err says that it rejects an older one, or else 0.
func newerRing(err error) uint64 {
	if err == nil {
		return 0
	}
	var old *OldRing
	if errors.As(err, &old) {
		return old.Ring
	}
	return 0
}
