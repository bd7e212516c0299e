package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/rldb/rldb/membership"
)

// retryEvery is the pause between two attempts of Depart and of Rejoin.
const retryEvery = time.Second

// Depart is like Leave, but tries until the node is in no cluster or ctx is done. It fails for the only member.
func (n *Node) Depart(ctx context.Context) error {
	m := n.members.Load()
	if m == nil {
		return errStarting
	}
	for {
		err := m.Leave(ctx, false)
		switch {
		case err == nil || m.View().Cluster.IsZero():
			return nil
		case errors.Is(err, membership.ErrOnlyMember):
			return err
		}
		n.log.Info("this node has not left yet", "reason", err.Error())
		select {
		case <-time.After(retryEvery):
		case <-ctx.Done():
			return err
		}
	}
}

// Rejoin makes a node that has left, or that is still leaving, join the cluster of its join list again. It returns when the
// node is ready and stays, or when ctx is done. A node that holds keys does not join, because the cluster may have deleted
// them since.
func (n *Node) Rejoin(ctx context.Context) {
	logged := map[string]string{} // by address: the last error
	for try := 0; n.NotReady() != "" || !stays(n.view.Load()); try++ {
		if m := n.members.Load(); m != nil && m.View().Parted && len(n.o.Join) > 0 {
			addr := n.o.Join[try%len(n.o.Join)]
			err := m.Join(ctx, addr, false)
			if err != nil && ctx.Err() == nil && logged[addr] != err.Error() {
				logged[addr] = err.Error()
				n.log.Warn("joining again failed; it will be tried again", "addr", addr, "reason", err.Error())
			}
		}
		select {
		case <-time.After(retryEvery):
		case <-ctx.Done():
			return
		}
	}
}

// stays reports whether this node is a member that is not leaving. One that is leaving may be ready until it has left.
func stays(v *membership.View) bool {
	if v == nil {
		return false
	}
	me, member := v.Me()
	return member && me.Status == membership.Active
}
