package cluster

import (
	"github.com/rldb/rldb/replication/peer"
	"github.com/rldb/rldb/ring"
)

// Note implements command.Messenger.
func (n *Node) Note(to ring.ID, note []byte, done func(answer []byte, err error)) {
	request := append(make([]byte, 0, 1+len(note)), messageNote)
	n.pool.Start(peer.ID(to), 0, append(request, note...), done)
}

// PublishTo implements command.Messenger.
func (n *Node) PublishTo(to ring.ID, channel, message []byte) {
	n.replication.Publish(to, channel, message)
}
