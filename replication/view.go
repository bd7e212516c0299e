package replication

import (
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/repair"
	"github.com/rldb/rldb/ring"
)

// View is what a node knows about its cluster at one moment. It must not change.
type View struct {
	Cluster, Self ring.ID
	Members       []Member // all, ascending by ID

	Decision uint64     // the number of the decision that chose the rings
	Ring     *ring.Ring // says who owns what; nil: nobody owns anything yet
	// Second is the other ring in which writes need copies: while the ring changes,
	// and until enough members use the new one. nil: there is none.
	Second *ring.Ring
	Moving bool // Second is the ring that the change leads to

	Primary func(slot uint16) ring.ID // the member that clients are sent to, or zero; nil: the first owner

	Followed bool      // all members that answer use the decision
	Alone    bool      // the cluster has only ever had this member
	Gone     []ring.ID // owners that will not return: what only they held is lost
}

// Member is one member of a View.
type Member struct {
	ID       ring.ID
	Draining bool // about to stop: other owners take its writes
}

// SetView passes a new view to repair and to the choice of targets. Commands use the previous one until Adopt, because
// slots may have to be handed over first.
//
// SetView and Adopt must be called by one goroutine.
func (n *Node) SetView(v *View) {
	old := n.view
	joined := old != nil && (old.Cluster != v.Cluster || old.Self != v.Self)
	o := ownersOf(v, n.owners.Load())
	n.view = v
	n.owners.Store(o)
	out := &repair.View{
		Self: v.Self, Ring: v.Decision, Owners: o.Owners, Gone: v.Gone,
		Joined: joined, Second: v.Second != nil, Alone: v.Alone && v.Second == nil,
	}
	for _, m := range v.Members {
		out.Members = append(out.Members, m.ID)
	}
	if v.Moving {
		out.Next = o.next
	}
	n.repair.SetView(out)
	if n.logs == nil {
		return
	}
	primary := v.Primary
	if primary == nil {
		primary = func(uint16) ring.ID { return ring.ID{} }
	}
	n.logs.SetView(&exact.View{
		Cluster: v.Cluster, Self: v.Self, Decision: v.Decision, Members: out.Members, Gone: v.Gone, Primary: primary,
		Owners: o.Owners, Next: o.Second, Moving: v.Moving && v.Second != nil, Settled: v.Second == nil, Alone: out.Alone,
	})
}

// Adopt makes commands use the latest view. Soon afterwards the store rejects requests that were routed by an older
// decision: see gatekeeper.
func (n *Node) Adopt() {
	n.coordinator.SetMembers(n.o.Faults.members(n.owners.Load()))
	n.gatekeeper.adopt(n.view.Cluster, n.view.Decision, n.view.Followed)
}

// Owns returns a function that reports whether this node owns a slot in the latest view. It does not follow later views.
func (n *Node) Owns() func(slot uint16) bool { return n.owners.Load().owns }
