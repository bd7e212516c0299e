package cluster

import (
	"context"

	"github.com/rldb/rldb/replication/holdings"
	"github.com/rldb/rldb/ring"
)

// Ring implements command.Holder.
func (n *Node) Ring() *holdings.Ring { return n.replication.Ring() }

// Holdings implements command.Holder.
func (n *Node) Holdings(q holdings.Query) (*holdings.Report, error) { return n.replication.Holdings(q) }

// Pull implements command.Holder.
func (n *Node) Pull(ctx context.Context, from ring.ID, slots []uint16) error {
	return n.replication.Pull(ctx, from, slots)
}
