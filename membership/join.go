package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rldb/rldb/ring"
)

// Errors of Join, Leave and Forget, wrapped with details. Each leaves everything as it was.
var (
	ErrUnreachable   = errors.New("cannot be reached")
	ErrNotRldb       = errors.New("is not an rldb node with a cluster")
	ErrItself        = errors.New("is this node itself")
	ErrOtherName     = errors.New("has another cluster name")
	ErrOtherSecret   = errors.New("has another cluster secret")
	ErrOtherQuorum   = errors.New("has other values of n, r, w")
	ErrOtherSloppy   = errors.New("has another value of sloppy")
	ErrOtherTimeout  = errors.New("has another cluster-node-timeout")
	ErrNoCluster     = errors.New("is in no cluster itself yet")
	ErrInCluster     = errors.New("this node is already in a cluster with other members")
	ErrNotEmpty      = errors.New("this node holds keys; CLUSTER JOIN with FORCE merges them in")
	ErrRefused       = errors.New("does not accept this node")
	ErrOnlyMember    = errors.New("this node is the only member")
	ErrUnknownMember = errors.New("there is no such member")
	ErrMemberAlive   = errors.New("the member is alive")
	ErrMajorityAlive = errors.New("a majority of the members answers, so there is nothing to recover from; " +
		"replace a dead member, or CLUSTER FORGET it")
	ErrNoMajority = errors.New("too few members answer to change the cluster; " +
		"if the others are lost for good, CLUSTER RECOVER at a member that is left shows how to go on")
	ErrNoSurvivor    = errors.New("no member of the ring answers this node; send CLUSTER RECOVER to a member that is left")
	ErrForgetsItself = errors.New("a node cannot forget itself")
	ErrNobodyAnswers = errors.New("no other member answers")
	ErrGoesOn        = errors.New("this node hands over its data, and leaves once that is done; " +
		"CLUSTER REBALANCE STATUS shows the progress")
	ErrBusy   = errors.New("this node is already joining or leaving")
	ErrClosed = errors.New("the node is closing")
)

// aboutThisNode are the errors whose text does not continue the address of another node.
var aboutThisNode = []error{ErrInCluster, ErrNotEmpty, ErrBusy, ErrClosed, ErrNobodyAnswers}

// Join makes this node a member of the cluster of the node at a client address. It returns nil once
// that cluster has accepted it. If both are members of one cluster already, Join has them exchange
// what they know, such as new addresses. force lets a node join that holds keys.
func (n *Node) Join(ctx context.Context, addr string, force bool) error {
	err := n.join(ctx, addr, force)
	if err != nil && !slices.ContainsFunc(aboutThisNode, func(about error) bool { return errors.Is(err, about) }) {
		err = fmt.Errorf("%s %w", addr, err)
	}
	return err
}

func (n *Node) join(ctx context.Context, addr string, force bool) error {
	var a ask
	if err := n.do(ctx, func(time.Time) { a = n.core.ask() }); err != nil {
		return err
	}
	g, err := n.greet(ctx, addr, a)
	if err != nil {
		return err
	}
	empty, member := n.o.Empty(), false
	if e := n.do(ctx, func(time.Time) { member, err = n.core.join(g, a, force, empty) }); e != nil || err != nil {
		return errors.Join(e, err)
	}
	err = n.exchange(ctx, g.gossip)
	e := n.after(func(time.Time) {
		switch {
		case !member:
			err = n.core.joined(err, force || n.o.Empty())
		case err == nil && n.core.snap.self != a.node:
			err = fmt.Errorf("%w: its ID has left the cluster", ErrRefused)
		}
	})
	if e != nil || err != nil || member {
		return errors.Join(e, err)
	}
	if err := n.keep.wait(ctx); err != nil {
		return err
	}
	n.await(ctx, activeWithin, func(v *View) bool {
		m, _ := v.Me()
		return m.Status >= Active
	})
	return nil
}

const (
	// activeWithin is how long Join waits for tokens before it returns. They also come later.
	activeWithin = 3 * time.Second
	// exchangeTries is how often Join tries the gossip port of the other node.
	exchangeTries = 3
)

// exchange exchanges states with the node at a gossip address. What it has heard is in the inputs
// when it returns.
func (n *Node) exchange(ctx context.Context, addr string) (err error) {
	for range exchangeTries {
		err = n.gossip.connect(ctx, addr)
		if err == nil || ctx.Err() != nil {
			break
		}
	}
	if err != nil {
		return fmt.Errorf("%w at its gossip port (%s): %w", ErrUnreachable, addr, err)
	}
	return nil
}

func (c *core) ask() ask { return newAsk(c.snap.self, c.o.Self.Peer, c.forming.vote) }

// join makes this node a joining member of the cluster of a node that has replied to a. Nothing is
// published or saved until joined. It returns true if both are in one cluster already.
func (c *core) join(g greeting, a ask, force, empty bool) (member bool, err error) {
	if err := g.judge(c.o, a); err != nil {
		return false, err
	}
	switch {
	case a.node != c.snap.self || c.pending != nil || c.leaving:
		return false, ErrBusy
	case g.cluster.IsZero():
		return false, ErrNoCluster
	case g.cluster == c.snap.cluster:
		return true, nil
	case len(c.others()) > 0:
		return false, ErrInCluster
	case g.refuses != "":
		return false, fmt.Errorf("%w: %s", ErrRefused, g.refuses)
	case !empty && !force:
		return false, ErrNotEmpty
	}
	c.adopt(g.cluster)
	return false, nil
}

func (c *core) adopt(cluster ring.ID) {
	before := c.snap
	c.pending = &before
	c.snap = snapshot{self: before.self, name: before.name, cluster: cluster, state: newState()}
	c.snap.state.entries[c.snap.self] = entry{info: before.state.entries[c.snap.self].info}
	c.newParty()
	c.announceInfo()
	c.links = map[ring.ID]*link{}
	c.digested = c.snap.state.digest()
	c.emit(restartGossip{})
}

// joined is the step for the end of the exchange with the new cluster, which failed if err is not
// nil. It completes what adopt began, or reverts it. mayMerge is false if this node holds keys that
// clients have written since.
func (c *core) joined(err error, mayMerge bool) error {
	known := slices.ContainsFunc(c.others(), func(id ring.ID) bool { return c.snap.state.entries[id].mayReport() })
	switch {
	case c.pending == nil:
		return ErrBusy
	case err != nil:
	case !mayMerge:
		err = ErrNotEmpty
	case !known || c.me().status == Left:
		err = ErrNobodyAnswers
	}
	if err != nil {
		c.snap = *c.pending
		c.newParty()
		c.links = map[ring.ID]*link{}
		c.emit(restartGossip{})
		err = fmt.Errorf("%w; that cluster may know this node by now: "+
			"join again, or CLUSTER FORGET %s there once it is down", err, c.snap.self)
	} else {
		c.alone = false
		c.forming.vote = ring.ID{}
		c.info("joined a cluster", "cluster", c.snap.cluster, "id", c.snap.self, "members", len(c.others())+1)
	}
	c.pending = nil
	c.touch()
	c.settle()
	if err == nil {
		c.spread(c.snap.self)
	}
	c.announceDraining()
	return err
}
