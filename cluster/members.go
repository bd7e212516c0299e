package cluster

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication"
	"github.com/rldb/rldb/replication/peer"
	"github.com/rldb/rldb/ring"
)

// identity returns what the node says about itself in handshakes. Members with other quorums
// must not talk to each other, because a quorum only holds if all use the same numbers.
func (n *Node) identity() peer.Identity {
	q := n.o.Quorum
	i := peer.Identity{Name: n.o.Name, Secret: n.o.Secret, Settings: [8]byte{byte(q.N), byte(q.R), byte(q.W)}}
	if q.Sloppy {
		i.Settings[3] = 1
	}
	if v := n.view.Load(); v != nil {
		i.Cluster, i.Node = peer.ID(v.Cluster), peer.ID(v.Self)
	}
	return i
}

// securityChanges reports whether the node has settings that are meant only for a change of the secret or of TLS.
func (n *Node) securityChanges() bool { return len(n.o.OtherSecrets) > 0 || n.o.AlsoPlain }

// admit accepts members, and nodes that are about to join: these know the cluster's ID and secret.
func (n *Node) admit(id peer.ID) error {
	v := n.view.Load()
	switch {
	case v == nil || v.Cluster.IsZero():
		return errors.New("this node is in no cluster")
	case v.HasLeft(ring.ID(id)):
		return errors.New("has left the cluster")
	}
	return nil
}

// Down implements peer.Watcher: a member does not answer heartbeats.
func (n *Node) Down(id peer.ID, cause error) {
	n.replication.MemberDown(ring.ID(id))
	n.commands.InvalidateAll() // this node may miss its writes
	if m := n.members.Load(); m != nil {
		m.Suspect(ring.ID(id), cause.Error())
	}
}

// Up implements peer.Watcher: a member answers.
func (n *Node) Up(id peer.ID) {
	n.replication.MemberUp(ring.ID(id))
	if m := n.members.Load(); m != nil {
		m.Answers(ring.ID(id))
	}
	n.agreement.Reached(ring.ID(id))
	n.sendAllUsers(ring.ID(id))
	n.sendSettings(ring.ID(id), func() {})
}

// Members send each other requests of replication, and these messages, which begin with a byte
// for their kind. The rest is a command.Follower as JSON, or the 8-byte digest of the sender's
// view. The answer to a digest is the digest of the receiver's view.
const (
	messageFollows  = 1
	messageView     = 2
	messageUsers    = 3 // see users.go
	messageScores   = 4 // see scores.go
	messageWake     = 5 // a database and the name of a key
	messageSettings = 6 // see settings.go
	messageAsk      = 7 // see questions.go
	messageFetch    = 8
	messageNote     = 9 // see command.Messenger
)

var errMessage = errors.New("malformed message")

// Handle implements peer.Handler.
func (n *Node) Handle(from peer.ID, born time.Duration, request []byte, answer func([]byte, error)) {
	switch {
	case replication.Handles(request):
		n.replication.Handle(ring.ID(from), born, request, answer)
	case len(request) == 9 && request[0] == messageView:
		n.agreement.Heard(ring.ID(from), binary.BigEndian.Uint64(request[1:]), 0)
		answer(binary.BigEndian.AppendUint64(nil, n.agreement.Digest()), nil)
	case len(request) > 1 && request[0] == messageFollows:
		var f command.Follower
		if json.Unmarshal(request[1:], &f) != nil {
			answer(nil, errMessage)
			return
		}
		n.commands.Follows(f)
		answer(nil, nil)
	case len(request) > 0 && request[0] == messageUsers:
		changes := bytes.Clone(request[1:])
		n.asking.Go(func() { answer(nil, n.takeUsers(ring.ID(from), changes)) })
	case len(request) > 0 && request[0] == messageScores:
		answer(answerScores(request[1:], n.commands.Score))
	case len(request) > 1 && request[0] == messageWake:
		n.commands.Wake(request[1], request[2:])
		answer(nil, nil)
	case len(request) > 0 && request[0] == messageSettings:
		answer(nil, n.commands.MergeSettings(request[1:]))
	case len(request) > 0 && (request[0] == messageAsk || request[0] == messageFetch):
		n.questions.handle(request, answer)
	case len(request) > 0 && request[0] == messageNote:
		answer(n.commands.TakeNote(ring.ID(from), request[1:]))
	default:
		answer(nil, errMessage)
	}
}

// Idle implements peer.Handler.
func (n *Node) Idle() { n.replication.Idle() }

// tellView sends the digest of this node's view to a member.
func (n *Node) tellView(to ring.ID, digest uint64) {
	request := binary.BigEndian.AppendUint64([]byte{messageView}, digest)
	n.pool.Start(peer.ID(to), 0, request, func(answer []byte, err error) {
		if err == nil && len(answer) == 8 {
			n.agreement.Heard(to, binary.BigEndian.Uint64(answer), digest)
		}
	})
}

// others returns the IDs of the other members.
func (n *Node) others() (all []ring.ID) {
	v := n.view.Load()
	if v == nil {
		return nil
	}
	for _, m := range v.Members {
		if m.ID != v.Self {
			all = append(all, m.ID)
		}
	}
	return all
}

// Tell does not retry: a member that misses the message does not nudge that client.
func (n *Node) Tell(f command.Follower) {
	text, err := json.Marshal(f)
	if err != nil {
		return
	}
	request := append([]byte{messageFollows}, text...)
	for _, id := range n.others() {
		n.pool.Start(peer.ID(id), 0, request, func([]byte, error) {})
	}
}

// Wake implements command.Cluster. It does not retry, because the member asks again by itself.
func (n *Node) Wake(member ring.ID, database uint8, name []byte) {
	n.pool.Start(peer.ID(member), 0, append([]byte{messageWake, database}, name...), func([]byte, error) {})
}

func (n *Node) Publish(channel, message []byte) {
	others := n.others()
	if len(others) == 0 {
		return
	}
	channel, message = bytes.Clone(channel), bytes.Clone(message)
	for _, id := range others {
		n.replication.Publish(id, channel, message)
	}
}

// frameBounds returns the largest size of a frame between members, and how many bytes may wait
// to be sent. A client writes 16 MiB at most, but each of n owners may write a value at the same
// time. One record keeps them all, and must still be read and repaired.
func frameBounds(n int) (frame int, waiting int64) {
	frame = (n + 1) * 16 << 20
	return frame, int64(frame) + 16<<20
}

// transport is the replication.Transport over the connections between members.
type transport struct {
	pool *peer.Pool // set by Node.Start. There are no requests before, because no member is known
}

func (t *transport) Start(to ring.ID, since time.Duration, request []byte, done func([]byte, error)) {
	t.pool.Start(peer.ID(to), since, request, done)
}

func (t *transport) Gather(to ring.ID, request func([]byte) (time.Duration, []byte), done func([]byte, error)) {
	t.pool.Gather(peer.ID(to), request, done)
}

func (t *transport) Up(id ring.ID) bool { return t.pool.Up(peer.ID(id)) }

func (t *transport) NotSent(err error) bool { return peer.NotSent(err) }

// aheadEvery is how often observer logs that another node's clock is ahead, at most.
const aheadEvery = 60_000 // ms

// observer returns a function that adjusts the clock to the time of a dot that another node minted.
func (n *Node) observer() func(record.HLC) {
	var last atomic.Int64 // when it was logged, Unix ms
	return func(t record.HLC) {
		if !n.o.Store.Clock().Observe(t) {
			return
		}
		now := n.o.Store.Time().Milli()
		if before := last.Load(); now-before >= aheadEvery && last.CompareAndSwap(before, now) {
			ahead := time.Duration(t.Milli()-now) * time.Millisecond
			n.log.Warn("another node's clock is ahead of this one's", "by", ahead.String())
		}
	}
}
