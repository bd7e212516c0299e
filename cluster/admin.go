package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/membership"
	"github.com/rldb/rldb/replication/peer"
	"github.com/rldb/rldb/ring"
)

// The methods of Node that implement command.Cluster document how they differ from it.
var _ command.Cluster = (*Node)(nil)

var errStarting = errors.New("this node is still starting")

// with calls f with the membership, or fails while the node starts.
func (n *Node) with(f func(*membership.Node) error) error {
	m := n.members.Load()
	if m == nil {
		return errStarting
	}
	return f(m)
}

// Join with force also waits until this node's logged keys are merged.
func (n *Node) Join(ctx context.Context, addr string, force bool) error {
	err := n.with(func(m *membership.Node) error { return m.Join(ctx, addr, force) })
	if err != nil || !force {
		return err
	}
	return n.awaitMerge(ctx)
}

// Leave waits until the other members have this node's data. With
// force they do not get it, so the node hands over its slots before it leaves.
func (n *Node) Leave(ctx context.Context, force bool) error {
	return n.with(func(m *membership.Node) error {
		if !force {
			return m.Leave(ctx, false)
		}
		n.handOver(ctx, m)
		return errors.Join(m.Leave(ctx, true), m.Undrain(membership.Parting))
	})
}

func (n *Node) Forget(ctx context.Context, id string) error {
	return n.with(func(m *membership.Node) error {
		parsed, err := ring.ParseID(id)
		if err != nil {
			return err
		}
		return m.Forget(ctx, parsed)
	})
}

func (n *Node) Greet(_ context.Context, words []string) (pairs [][2]string, err error) {
	err = n.with(func(m *membership.Node) error {
		flat, err := m.Greet(words)
		for i := 0; i+1 < len(flat); i += 2 {
			pairs = append(pairs, [2]string{flat[i], flat[i+1]})
		}
		return err
	})
	return pairs, err
}

func (n *Node) Repair(ctx context.Context, slots []uint16) error {
	return n.replication.Repair(ctx, slots...)
}

func (n *Node) Links() (all []command.Link) {
	if n.members.Load() == nil {
		return nil
	}
	add := func(inbound bool, id peer.ID, since time.Time, queued int64) {
		link := command.Link{Inbound: inbound, Member: id.String(), Created: since, Allocated: queued, Used: queued}
		all = append(all, link)
	}
	for _, l := range n.pool.Links() {
		if l.Up {
			add(false, l.Peer, l.Since, l.Queued)
		}
	}
	for _, l := range n.server.Links() {
		add(true, l.Peer, l.Since, l.Queued)
	}
	return all
}

func (n *Node) Messages() (sent, received int64) {
	if n.members.Load() == nil {
		return 0, 0
	}
	out, in := n.pool.Frames()
	return int64(out), int64(in)
}

func (n *Node) Agreed() bool { return n.members.Load() != nil && n.agreement.Agreed() }

// Members returns the number of members, or 0 while the node is in no cluster.
func (n *Node) Members() int {
	if v := n.view.Load(); v != nil {
		return len(v.Members)
	}
	return 0
}
