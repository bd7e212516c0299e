package cluster

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/membership"
	"github.com/rldb/rldb/replication/repair"
	"github.com/rldb/rldb/ring"
)

// ringChange is a change of the ring that is in progress, or has just ended. It never changes.
type ringChange struct {
	decision uint64    // the decision that began or ended it, in this node's view
	began    time.Time // when this node first saw it
}

// next returns the change in a newer view, or nil if there is none. c may be nil.
func (c *ringChange) next(v *membership.View, now time.Time) *ringChange {
	switch {
	case v.Second == nil:
		return nil
	case c != nil && (c.decision == v.Decision || !v.Moving && c.decision+1 == v.Decision):
		return &ringChange{v.Decision, c.began} // the decision after the one that began a change ends it
	}
	return &ringChange{v.Decision, now}
}

// took returns how long the change has lasted.
func (c *ringChange) took() time.Duration {
	if c == nil {
		return 0
	}
	return time.Since(c.began)
}

// progressEvery is how often a node reports its progress to the other members.
const progressEvery = time.Second

// report reports this node's progress while the ring changes. It also notes when this node has
// been rebuilt.
func (n *Node) report(time.Time) {
	_ = n.complete.update() // if it fails, the next call tries again
	if v := n.view.Load(); v != nil && v.Second != nil {
		n.tellProgress(n.replication.Progress())
	}
}

// tellProgress tells the members which decision on the ring this node's commands use, which one
// it requires of requests, and how many of its new slots it has. Any goroutine may call it, and
// it does not wait.
//
// A slot counts as done once this node has fetched it from one owner, which is most of the work.
// Equal says when it has been compared with all owners.
func (n *Node) tellProgress(p repair.Progress) {
	v, m := n.adopted.Load(), n.members.Load()
	if v == nil || m == nil || v.Cluster.IsZero() {
		return
	}
	own := ownProgress(p)
	own.Follows, own.Adopted = v.Decision, min(n.o.Store.RingGate().Ring(), v.Decision)
	m.SetProgress(v.Cluster, own)
}

// ownProgress returns the progress of this node's repair as members report it.
func ownProgress(p repair.Progress) membership.Progress {
	return membership.Progress{Equal: p.Equal, Done: p.Got, Of: p.Of, Records: uint64(p.Records), Bytes: uint64(p.Bytes)}
}

// Rebalance implements command.Cluster.
func (n *Node) Rebalance(ctx context.Context) (b command.Rebalance, err error) {
	err = n.with(func(m *membership.Node) error {
		reports, err := m.Progress(ctx)
		if v := n.view.Load(); v != nil && err == nil {
			b = rebalanceOf(v, reports, n.replication.Progress(), n.change.Load().took())
		}
		return err
	})
	return b, err
}

// rebalanceOf sums up the reports of the members. For this node, own is newer than its report.
func rebalanceOf(
	v *membership.View, reports map[ring.ID]membership.Progress, own repair.Progress, took time.Duration,
) command.Rebalance {
	b := command.Rebalance{Decision: v.Decision, State: stateOf(v), Took: took}
	if me, known := reports[v.Self]; known && own.Ring == v.Decision {
		newest := ownProgress(own)
		newest.Follows, newest.Adopted = me.Follows, me.Adopted
		reports = maps.Clone(reports)
		reports[v.Self] = newest
	}
	for _, id := range slices.SortedFunc(maps.Keys(reports), ring.ID.Compare) {
		p := reports[id]
		b.Members = append(b.Members, command.MemberRebalance{
			ID: id.String(), Adopted: p.Adopted, Equal: p.Equal, Slots: p.Done, Of: p.Of,
			Records: int64(p.Records), Bytes: int64(p.Bytes),
		})
	}
	switch b.State {
	case command.Settling:
		b.Left = -1 // until the members that use the previous ring can be reached
		return b
	case command.Idle:
		return b
	}
	gains := ring.Gains(v.Ring, v.Second)
	for _, id := range slices.SortedFunc(maps.Keys(gains), ring.ID.Compare) {
		p, of := reports[id], gains[id]
		if p.Adopted < v.Decision {
			p = membership.Progress{} // the report is about an earlier change
		}
		done, left := min(p.Done, of), timeLeft(p.Done, of, took)
		switch {
		case p.Equal == v.Decision:
			done, left = of, 0
		case id == v.Self && own.Got > 0:
			left = own.Left
		}
		b.Gaining = append(b.Gaining, id.String())
		b.Slots += done
		b.Of += of
		b.Records += int64(p.Records)
		b.Bytes += int64(p.Bytes)
		if b.Left >= 0 { // they work side by side, so the last one counts
			b.Left = max(b.Left, left)
		}
		if left < 0 {
			b.Left = -1
		}
	}
	return b
}

func stateOf(v *membership.View) command.RebalanceState {
	switch {
	case v.Second == nil:
		return command.Idle
	case v.Moving:
		return command.Moving
	}
	return command.Settling
}

// timeLeft estimates the time for the remaining slots from the time for the first ones. It is
// negative if that is unknown.
func timeLeft(done, of int, took time.Duration) time.Duration {
	if done <= 0 {
		return -1
	}
	return took / time.Duration(done) * time.Duration(max(of-done, 0))
}

// ownRebalance returns the progress of this node alone, without asking others.
func (n *Node) ownRebalance() command.Rebalance {
	v := n.view.Load()
	if v == nil {
		return command.Rebalance{}
	}
	p := n.replication.Progress()
	b := command.Rebalance{Decision: v.Decision, State: stateOf(v), Slots: p.Got, Of: p.Of, Took: n.change.Load().took()}
	switch {
	case b.State == command.Settling, b.State == command.Moving && p.Equal == 0 && p.Got == 0:
		b.Left = -1
	case b.State == command.Moving:
		b.Left = p.Left
	}
	b.Records, b.Bytes = n.replication.Gained()
	return b
}
