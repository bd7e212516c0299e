package membership

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"log"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/rldb/rldb/ring"
)

// gossip spreads messages with memberlist. It decides nothing: what it receives goes to the node.
// Without a cluster there is no memberlist, and messages are lost.
type gossip struct {
	node      *Node
	transport *transport
	logger    *log.Logger
	book      addressBook
	current   atomic.Pointer[session]
}

func newGossip(n *Node) (*gossip, error) {
	logger := log.New(&logWriter{log: n.o.Log}, "", 0)
	t, err := newTransport(n.o.GossipBind, n.o.MoreBinds, logger)
	if err != nil {
		return nil, err
	}
	t.cut = n.o.cut
	return &gossip{node: n, transport: t, logger: logger, book: addressBook{timeout: n.o.timing.reconnectTimeout}}, nil
}

// begin replaces the current session by one in a cluster. There is no session if cluster is zero.
func (g *gossip) begin(self, cluster ring.ID) error {
	g.end()
	if cluster.IsZero() {
		return nil
	}
	s := &session{gossip: g, id: self, alive: map[ring.ID][]string{}}
	config := memberlist.DefaultLANConfig()
	// Each session has a new name, because memberlist rejects a name that returns from another
	// address.
	nonce := make([]byte, 4)
	rand.Read(nonce)
	config.Name = self.String() + "-" + hex.EncodeToString(nonce)
	config.Transport = g.transport
	config.Label = cluster.String() + "/" + g.node.o.Name
	if err := encrypt(config, g.node.o.Secret, g.node.o.OtherSecrets); err != nil {
		return err
	}
	t := g.node.o.timing
	config.TCPTimeout = t.reconnectTimeout
	config.ProbeInterval, config.ProbeTimeout = t.probe, t.probeTimeout
	config.GossipInterval, config.GossipToTheDeadTime = t.gossip, t.gossipToTheDead
	config.PushPullInterval = t.pushPull
	config.DeadNodeReclaimTime = time.Millisecond
	config.EnableCompression = false
	config.Logger, config.LogOutput = g.logger, nil
	config.Delegate, config.Events = s, s
	s.queue = &memberlist.TransmitLimitedQueue{
		RetransmitMult: config.RetransmitMult, NumNodes: func() int { return max(int(s.instances.Load()), 1) },
	}
	var err error
	s.list, err = memberlist.Create(config)
	if err != nil {
		return err
	}
	g.current.Store(s)
	return nil
}

// encrypt makes memberlist send with the key of secret, and also accept the keys of others. The
// secret "" stands for messages that are not encrypted.
func encrypt(config *memberlist.Config, secret string, others []string) (err error) {
	accepted := append([]string{secret}, others...)
	var keys [][]byte
	for _, s := range accepted {
		if s != "" {
			key := sha256.Sum256([]byte("rldb gossip\x00" + s))
			keys = append(keys, key[:])
		}
	}
	if len(keys) == 0 {
		return nil
	}
	config.GossipVerifyOutgoing = secret != ""
	config.GossipVerifyIncoming = !slices.Contains(accepted, "")
	config.Keyring, err = memberlist.NewKeyring(keys[1:], keys[0])
	return err
}

func (g *gossip) end() {
	if s := g.current.Swap(nil); s != nil {
		s.list.Shutdown()
	}
}

func (g *gossip) close() {
	g.end()
	g.transport.close()
}

var errNoGossip = errors.New("there is no gossip at the moment")

const (
	maxDatagram = 1100 // bytes of a message in one packet, without memberlist's own
	maxQueued   = 512  // messages that wait to be spread; older ones are dropped, and beacons make up for them
)

// send sends a message to a gossip address: as a packet if it is small and may be lost, else over a
// connection. It may have to resolve the name first.
func (g *gossip) send(ctx context.Context, addr string, msg []byte, reliably bool) error {
	s, to := g.current.Load(), g.book.look(addr)
	if s == nil {
		return errNoGossip
	}
	if to == nil {
		var err error
		to, err = g.book.find(ctx, addr)
		if err != nil {
			return err
		}
	}
	if reliably || len(msg) > maxDatagram {
		return s.list.SendReliable(&memberlist.Node{Addr: to.IP, Port: uint16(to.Port)}, msg)
	}
	return s.list.SendToAddress(memberlist.Address{Addr: to.String()}, msg)
}

// sendNow sends a packet if that is possible without waiting. It returns false if send must be used.
func (g *gossip) sendNow(addr string, msg []byte) bool {
	s, to := g.current.Load(), g.book.look(addr)
	if s == nil || to == nil || len(msg) > maxDatagram {
		return s == nil // the message is lost
	}
	s.list.SendToAddress(memberlist.Address{Addr: to.String()}, msg)
	return true
}

// broadcast makes gossip spread a message.
func (g *gossip) broadcast(msg []byte) {
	if s := g.current.Load(); s != nil && len(msg) <= maxDatagram {
		s.queue.QueueBroadcast(broadcast(msg))
		s.queue.Prune(maxQueued)
	}
}

type broadcast []byte

func (b broadcast) Invalidates(memberlist.Broadcast) bool { return false }
func (b broadcast) Message() []byte                       { return b }
func (b broadcast) Finished()                             {}

// connect exchanges states with the node at a gossip address. It resolves the name again.
func (g *gossip) connect(ctx context.Context, addr string) error {
	s := g.current.Load()
	if s == nil {
		return errNoGossip
	}
	to, err := g.book.find(ctx, addr)
	if err != nil {
		return err
	}
	_, err = s.list.Join([]string{to.String()})
	if many, ok := err.(interface{ WrappedErrors() []error }); ok && len(many.WrappedErrors()) == 1 {
		return many.WrappedErrors()[0] // its text is one line
	}
	return err
}

// again tells the node once more under which names memberlist considers a member alive.
func (g *gossip) again(id ring.ID) {
	if s := g.current.Load(); s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.report(id)
	}
}

// session is memberlist in one cluster, and its delegate. memberlist calls the delegate's methods
// under its locks, so they must not block.
type session struct {
	gossip    *gossip
	id        ring.ID
	list      *memberlist.Memberlist
	queue     *memberlist.TransmitLimitedQueue
	instances atomic.Int32 // that are alive

	mu    sync.Mutex           // guards alive, and is held during report, so that reports are in order
	alive map[ring.ID][]string // the names under which memberlist considers a member alive, at most maxInstances
}

func (s *session) NodeMeta(int) []byte               { return s.id[:] }
func (s *session) NotifyMsg(b []byte)                { s.gossip.node.receive(b) }
func (s *session) LocalState(bool) []byte            { return *s.gossip.node.encoded.Load() }
func (s *session) MergeRemoteState(b []byte, _ bool) { s.gossip.node.receive(b) }
func (s *session) GetBroadcasts(overhead, limit int) [][]byte {
	return s.queue.GetBroadcasts(overhead, limit)
}
func (s *session) NotifyUpdate(*memberlist.Node)     {}
func (s *session) NotifyJoin(node *memberlist.Node)  { s.notify(node.Name, true) }
func (s *session) NotifyLeave(node *memberlist.Node) { s.notify(node.Name, false) }

func (s *session) notify(name string, alive bool) {
	if alive {
		s.instances.Add(1)
	} else {
		s.instances.Add(-1)
	}
	id, err := ring.ParseID(name[:min(len(name), 2*len(ring.ID{}))])
	if err != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	names := slices.DeleteFunc(s.alive[id], func(other string) bool { return other == name })
	if alive && len(names) < maxInstances {
		names = append(names, name)
	}
	if len(names) == 0 {
		delete(s.alive, id)
	} else {
		s.alive[id] = names
	}
	s.report(id)
}

// report tells the node about a member, unless another session has begun. The caller must hold mu.
func (s *session) report(id ring.ID) {
	if now := s.gossip.current.Load(); now == nil || now == s {
		names := slices.Clone(s.alive[id])
		s.gossip.node.input(func(now time.Time) { s.gossip.node.core.gossiped(now, id, names) })
	}
}

// receive takes bytes from anybody who knows the cluster's ID and its secret. If they are
// malformed, they are ignored.
func (n *Node) receive(b []byte) {
	m, err := decodeMessage(b)
	if err != nil {
		n.o.Log.Debug("a gossip message is dropped", "error", err)
		return
	}
	n.input(func(now time.Time) { n.core.received(now, m) })
}
