package membership

import (
	"context"
	"crypto/hmac"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rldb/rldb/membership/wire"
	"github.com/rldb/rldb/ring"
)

// Options configure a node.
type Options struct {
	Dir    string // the data directory, which holds the member map; "" saves it nowhere
	Name   string // name of the cluster; nodes with other names are rejected
	Secret string // secret of the cluster, and the key of gossip; "" for none

	// OtherSecrets are accepted from other nodes beside Secret, while the secret changes. "" stands
	// for no secret. This node itself uses only Secret.
	OtherSecrets []string

	// A node joins only through a member with the same Quorum and CallTimeout.
	Quorum
	CallTimeout time.Duration // cluster-node-timeout, whole milliseconds
	// LiveTimeout returns what takes the place of CallTimeout at present. It may be nil.
	LiveTimeout func() time.Duration

	Self Info // what this node tells the others about itself

	// GossipBind is the host and port at which gossip listens (TCP and UDP). Port 0 takes a free
	// one, which Node.GossipAddr returns.
	GossipBind string

	// MoreBinds are further hosts at which gossip listens, with the same port. Hosts that this
	// machine does not have are left out.
	MoreBinds []string

	// Join are client addresses (host:port) of nodes whose cluster this node should join. If it is
	// empty, a node without a cluster forms one of its own.
	Join []string

	// Call sends the command CLUSTER GREET with these arguments to the node at a client address,
	// and returns the strings of the reply. Its errors are shown to the user who asked to join, so
	// they should name the problem. They wrap ErrNotRldb if the node does not know the command.
	Call func(ctx context.Context, addr string, args []string) ([]string, error)

	// CallsWithTLS says that Call needs a node's port with TLS.
	CallsWithTLS bool

	// Empty reports whether this node holds no keys. If it is nil, there are none.
	Empty func() bool

	// Settled reports whether this node holds no more data that belongs to others. A node waits for
	// this before it leaves. If it is nil, there is no such data.
	Settled func() bool

	// Check requests a heartbeat to a member at once, because the member does not answer another
	// one. It must not block, and may be nil.
	Check func(id ring.ID)

	Log *slog.Logger

	// For tests.
	timing timing                 // zero for defaultTiming
	cut    func(addr string) bool // see transport
	random func(n int) int        // returns a number in [0, n)
}

// Info is what a member tells the others about itself.
type Info struct {
	Version  string // the rldb version that it runs
	Host     string // for clients: address or host name,
	Port     int    // port without TLS (0 for none),
	TLSPort  int    // port with TLS (0 for none),
	Hostname string // and a host name, if it has one beside Host
	Peer     string // host:port for members; a host name is resolved again for each connection
	Gossip   string // host:port of gossip; port 0 stands for the port that GossipBind got
	Zone     string
	Weight   int  // at least 1
	Draining bool // others should be advertised for its slots; see Node.Drain
}

// Quorum is how many owners a slot has, and how many copies a read and a write need. If Sloppy is
// set, other members replace owners that are down.
type Quorum struct {
	N, R, W int
	Sloppy  bool
}

// accepts reports whether got is the proof of a secret that this node accepts.
func (o *Options) accepts(got [32]byte, prove func(secret string) [32]byte) bool {
	proves := func(secret string) bool {
		want := prove(secret)
		return hmac.Equal(got[:], want[:])
	}
	return proves(o.Secret) || slices.ContainsFunc(o.OtherSecrets, proves)
}

// timeoutMilli returns the present CallTimeout in milliseconds.
func (o *Options) timeoutMilli() int {
	if o.LiveTimeout == nil {
		return int(o.CallTimeout.Milliseconds())
	}
	return int(o.LiveTimeout().Milliseconds())
}

// timing holds the intervals of a node.
type timing struct {
	tick   time.Duration // how often timers are checked: the others are multiples of it
	beacon time.Duration // how often a digest of the state is sent to one member, in turn
	stable time.Duration // how long a member must answer, without a new report, before a report on it is withdrawn
	alone  time.Duration // how long this node must hear from no member before it considers itself cut off

	reconnect        time.Duration // how often members without recent gossip are tried, all at once
	reconnectTimeout time.Duration // how long a try may take

	greet        time.Duration // how often a node without a cluster, or without contact, greets its join list
	greetTimeout time.Duration
	voteHold     time.Duration // how long a vote for the founder of a cluster binds its voter

	// These are memberlist's. It considers a node dead that has not answered its probes for
	// 4 × max(1, log10(members+1)) × probe.
	probe, probeTimeout, gossip, pushPull, gossipToTheDead time.Duration
}

var defaultTiming = timing{
	tick: 100 * time.Millisecond, beacon: 200 * time.Millisecond, stable: 400 * time.Millisecond, alone: time.Second,
	reconnect: time.Second, reconnectTimeout: time.Second,
	greet: 500 * time.Millisecond, greetTimeout: 2 * time.Second, voteHold: 10 * time.Second,
	probe: time.Second, probeTimeout: 500 * time.Millisecond, gossip: 100 * time.Millisecond,
	pushPull: 10 * time.Second, gossipToTheDead: 30 * time.Second,
}

// complete sets the defaults, and rejects invalid options.
func (o *Options) complete() error {
	if o.timing == (timing{}) {
		o.timing = defaultTiming
	}
	if o.random == nil {
		o.random = rand.IntN
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	yes := func() bool { return true }
	if o.Empty == nil {
		o.Empty = yes
	}
	if o.Settled == nil {
		o.Settled = yes
	}
	if o.Check == nil {
		o.Check = func(ring.ID) {}
	}
	o.N = max(o.N, 1)
	o.Self.Weight = min(max(o.Self.Weight, 1), 1<<15)
	const maxName = 100
	if len(o.Name) > maxName {
		return fmt.Errorf("a cluster's name has at most %d bytes", maxName)
	}
	for _, text := range []string{o.Self.Version, o.Self.Host, o.Self.Hostname, o.Self.Peer, o.Self.Gossip, o.Self.Zone} {
		if len(text) > wire.MaxText {
			return fmt.Errorf("%q has more than %d bytes", text, wire.MaxText)
		}
	}
	if len(o.Join) > 0 && o.Call == nil {
		return errors.New("membership: a join list needs Call")
	}
	return nil
}
