package cluster

import (
	"sync"

	"github.com/rldb/rldb/replication/peer"
	"github.com/rldb/rldb/ring"
)

// A change of a shared setting goes to all members at once. The values are repeated after each ping that a member
// answers, so errors need no handling: a member that has missed a change, or has restarted, gets it then.

// ShareSettings implements command.Cluster.
func (n *Node) ShareSettings() {
	var all sync.WaitGroup
	for _, id := range n.others() {
		all.Add(1)
		n.sendSettings(id, all.Done)
	}
	all.Wait()
}

// sendSettings sends the shared values to a member, if there are any, and then calls done.
func (n *Node) sendSettings(to ring.ID, done func()) {
	shared := n.commands.SharedSettings()
	if shared == nil {
		done()
		return
	}
	n.pool.Start(peer.ID(to), 0, append([]byte{messageSettings}, shared...), func([]byte, error) { done() })
}
