package cluster

import (
	"context"
	"net"
	"strconv"
	"time"

	"github.com/rldb/rldb/clock"
	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/membership"
	"github.com/rldb/rldb/replication"
	"github.com/rldb/rldb/replication/peer"
	"github.com/rldb/rldb/ring"
)

const (
	// handoverTime is how long a node uses its previous view, so that the members that gain its
	// slots can begin first. A node that stops waits longer for its clients: see the root package.
	handoverTime = 3 * time.Second
	// sealedTime is how long the first commands of clients wait while the members tell a node
	// that has started whether its data is outdated. Then the commands are refused.
	sealedTime = 2 * time.Second
	// tellTime is how long the members have to acknowledge that a node hands over its slots.
	tellTime = time.Second
)

// changed passes a new view on. Membership calls it for one view after the other.
func (n *Node) changed(v *membership.View) {
	old := n.view.Swap(v)
	n.change.Store(n.change.Load().next(v, time.Now()))
	another := old == nil || old.Cluster != v.Cluster || old.Self != v.Self
	n.server.Drop(func(id peer.ID) bool { return another || v.HasLeft(ring.ID(id)) })
	if another {
		n.pool.SetPeers(nil) // even connections to members with the same ID end
	}
	peers := map[peer.ID]string{}
	var clocks []clock.ID
	for _, m := range v.Members {
		if m.ID != v.Self {
			peers[peer.ID(m.ID)] = m.Peer
			clocks = append(clocks, clock.ID(m.ID))
		}
	}
	n.pool.SetPeers(peers)
	n.o.Store.Time().Join(clock.ID(v.Cluster), clocks)
	n.replication.SetView(replicationView(v))
	n.warn(n.complete.update()) // by the new view, this node may lack slots
	n.adopt(v)
}

// adopt makes commands use a view, after the members that gain slots by it have it. If a newer
// view arrives while adopt waits, that one is adopted instead.
func (n *Node) adopt(v *membership.View) {
	old := n.adopted.Load()
	if gainers := membership.Gainers(old, v); len(gainers) > 0 {
		n.agreement.SetView(v)
		if n.waitingSince.IsZero() {
			n.waitingSince = time.Now()
		}
		members := n.members.Load()
		newer := func() bool { return members.View() != v }
		n.agreement.Await(gainers, n.waitingSince.Add(handoverTime), newer)
		took := time.Since(n.waitingSince)
		if newer() && took < handoverTime {
			return
		}
		n.log.Info("handing over slots", "epoch", v.Epoch, "to", len(gainers), "acknowledged", n.agreement.Have(gainers),
			"waited", took.Round(time.Millisecond).String())
	}
	n.waitingSince = time.Time{}
	if !v.Cluster.IsZero() {
		if old == nil || old.Cluster.IsZero() {
			for end := time.Now().Add(sealedTime); n.o.Store.Sealed() && time.Now().Before(end); {
				time.Sleep(10 * time.Millisecond)
			}
		}
		n.o.Store.Time().Wait() // no command may set an expiry before
		n.lastCluster = v
	}
	n.adopted.Store(v)
	n.replication.Adopt()
	n.commands.SetTopology(n.topology(v))
	n.agreement.SetView(v)
	n.tellProgress(n.replication.Progress())
}

// Drain makes other members serve this node's slots, because it is about to stop. It reports whether
// they do, so that clients can be sent to them.
func (n *Node) Drain() bool { return n.members.Load() != nil && n.drain(membership.Stopping) == 0 }

// drain tells the members to serve this node's slots, and returns the number of slots that no other
// member can serve.
func (n *Node) drain(why membership.Reason) (kept int) {
	ctx, cancel := context.WithTimeout(context.Background(), tellTime)
	defer cancel()
	m := n.members.Load()
	if err := m.Drain(ctx, why); err != nil {
		n.log.Warn("not every member knows that this node hands its slots over", "err", err)
	}
	return m.View().OwnSlots()
}

// handOver gives this node's slots to other members, and waits until its own commands use that
// view. If no member can take them, it returns immediately.
func (n *Node) handOver(ctx context.Context, m *membership.Node) {
	if m.Drain(ctx, membership.Parting) != nil || m.View().OwnSlots() > 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, handoverTime+time.Second)
	defer cancel()
	tick := time.Tick(2 * time.Millisecond)
	for v := n.adopted.Load(); v == nil || v.OwnSlots() > 0; v = n.adopted.Load() {
		select {
		case <-tick:
		case <-ctx.Done():
			return
		}
	}
}

// replicationView returns the part of a view that replication uses.
func replicationView(v *membership.View) *replication.View {
	out := &replication.View{
		Cluster: v.Cluster, Self: v.Self, Decision: v.Decision, Ring: v.Ring, Second: v.Second, Moving: v.Moving,
		Followed: v.Followed, Alone: v.Alone(), Gone: v.Gone,
		Primary: func(slot uint16) (id ring.ID) {
			if i := v.PrimaryIndex(slot); i >= 0 {
				id = v.Members[i].ID
			}
			return id
		},
	}
	for _, m := range v.Members {
		out.Members = append(out.Members, replication.Member{ID: m.ID, Draining: m.Draining})
	}
	return out
}

// topology returns the part of a view that commands use. A node that has left its cluster sends
// clients, which may still have an old slot map, to the other members that it knew last.
func (n *Node) topology(v *membership.View) *command.Topology {
	o := command.TopologyOptions{
		Epoch: v.Epoch, Name: v.Name, Self: command.Member{ID: v.Self.String()}, Owns: n.replication.Owns(), Short: v.Short(),
		Seeking: v.Cluster.IsZero() && !v.Parted && len(n.o.Join) > 0, Waiting: whyWaiting(v),
	}
	if !v.Cluster.IsZero() {
		o.Cluster = v.Cluster.String()
	}
	known, left := v, ring.ID{}
	if v.Parted && n.lastCluster != nil {
		known, left = n.lastCluster, n.lastCluster.Self
	}
	index := make([]int, len(known.Members)) // in o.Members, or -1
	for i, m := range known.Members {
		if m.ID == left {
			index[i] = -1
			continue
		}
		index[i] = len(o.Members)
		o.Members = append(o.Members, memberOf(m))
		if m.ID == v.Self {
			o.Self = o.Members[index[i]]
		}
	}
	o.Owners = func(slot uint16) (alive []int) {
		for _, i := range known.Owners(slot, nil) {
			if index[i] >= 0 && known.Members[i].Serves() {
				alive = append(alive, index[i])
			}
		}
		return alive
	}
	o.Primary = func(slot uint16) int {
		if i := known.PrimaryIndex(slot); i >= 0 && index[i] >= 0 {
			return index[i]
		}
		if alive := o.Owners(slot); len(alive) > 0 {
			return alive[0]
		}
		return -1
	}
	return command.NewTopology(o)
}

func memberOf(m membership.Member) command.Member {
	out := command.Member{
		ID: m.ID.String(), Host: m.Host, Port: m.Port, TLSPort: m.TLSPort, Hostname: m.Hostname,
		Reports: len(m.Reporters), Joining: m.Status == membership.Joining, Draining: m.Draining,
		Leaving: m.Status == membership.Leaving || m.Forgotten, Zone: m.Zone,
	}
	switch m.Health {
	case membership.Suspect:
		out.Health = command.Suspect
	case membership.Down:
		out.Health = command.Down
	}
	if _, port, err := net.SplitHostPort(m.Peer); err == nil {
		out.BusPort, _ = strconv.Atoi(port)
	}
	return out
}
