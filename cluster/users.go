package cluster

import (
	"errors"
	"fmt"
	"sync"

	"github.com/rldb/rldb/replication/peer"
	"github.com/rldb/rldb/ring"
)

// A change of users goes to all members at once, and each member passes on what was new to it. A member that
// has missed something gets all users as soon as it answers again. The order does not matter: see package acl.

// ShareUsers implements command.Cluster.
func (n *Node) ShareUsers(changes []byte) error {
	others := n.others()
	var all sync.WaitGroup
	refusals := make([]error, len(others))
	for i, id := range others {
		all.Add(1)
		n.sendUsers(id, changes, func(refusal error) {
			refusals[i] = refusal
			all.Done()
		})
	}
	all.Wait()
	return errors.Join(refusals...)
}

// sendUsers sends changes of users to a member. done gets an error if the member has refused them.
func (n *Node) sendUsers(to ring.ID, changes []byte, done func(refusal error)) {
	n.pool.Start(peer.ID(to), 0, append([]byte{messageUsers}, changes...), func(_ []byte, err error) {
		refusal, refused := errors.AsType[peer.RemoteError](err)
		switch {
		case refused && string(refusal) == errMessage.Error():
			done(fmt.Errorf("member %s runs a version without users", to))
		case refused:
			done(fmt.Errorf("member %s: %w", to, err))
		default:
			if err != nil {
				n.lacksUsers.Store(to, true)
			}
			done(nil)
		}
	})
}

// sendAllUsers sends all shared users to a member.
func (n *Node) sendAllUsers(to ring.ID) {
	n.lacksUsers.Delete(to)
	if all := n.commands.SharedUsers(); len(all) > 0 {
		n.sendUsers(to, all, n.warnOfUsers)
	}
}

func (n *Node) warnOfUsers(refusal error) {
	if refusal != nil {
		n.log.Warn("a member has not taken the users", "err", refusal)
	}
}

// resendUsers sends all users to the members that have missed a change, and answer again.
func (n *Node) resendUsers() {
	for _, id := range n.others() {
		if _, lacks := n.lacksUsers.Load(id); lacks && n.pool.Up(peer.ID(id)) {
			n.sendAllUsers(id)
		}
	}
}

// takeUsers handles changes of users that a member has sent. It waits for the disk.
func (n *Node) takeUsers(from ring.ID, changes []byte) error {
	news, err := n.commands.MergeUsers(changes)
	for _, id := range n.others() {
		if id != from && len(news) > 0 {
			n.sendUsers(id, news, n.warnOfUsers)
		}
	}
	return err
}
