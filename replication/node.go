package replication

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/remote"
	"github.com/rldb/rldb/replication/repair"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// Options are the parameters of New. Store, Transport, N, R and W are required.
type Options struct {
	Store     *replica.Store
	Transport Transport
	N, R, W   int
	Sloppy    bool

	Lost    bool          // the node starts without records that it has acknowledged
	Marks   repair.Keeper // keeps the marks of the data directory; nil: old copies of it are not noticed
	Timeout time.Duration // of a call to another member
	// LiveTimeout returns what takes the place of Timeout at present: the shortest timeout of this node and of the members
	// that answer. It must not wait. nil: the timeout never changes.
	LiveTimeout func() time.Duration

	SetAside func(context.Context) error // see repair.Options

	Logs *Logs // nil: there are only plain strings

	RepairRate    int64         // bytes a second that anti-entropy and copies of logs may move; 0: 32 MiB
	RebalanceRate int64         // bytes a second that this node moves for a change of the members; 0: 32 MiB
	Quiet         time.Duration // how long the cluster must be quiet before tombstones are removed; 0: a minute

	Publish  func(channel, message []byte) // delivers a message from another member to this node's subscribers
	Observe  func(record.HLC)              // gets the time of each dot that another member has minted
	Progress func(repair.Progress)         // called after progress with a change of the ring; it must not wait

	Tasks  task.Tasks           // runs what waits; nil: goroutines
	Ages   func() time.Duration // the clock by which records grow old, shared with the Transport
	Wall   func() int64         // Unix ms; nil: the system's
	Random func() uint64        // nil: the system's
	Log    *slog.Logger

	// General makes every command take the general way, not the short one for the usual
	// case, so that tests see it.
	General bool
	Faults  Faults // for simulations
}

// Logs are the parameters of the logs of the slots: see exact.Options.
type Logs struct {
	Keeper   exact.Keeper
	Upgraded bool
	Lost     bool
	SetAside func(ctx context.Context, former string) error
	Serve    func(b *coordinator.Batch, words [][]byte, done func(result [][]byte, pos engine.Position, err error))
	Changed  func([]engine.Key)
	Spans    func() bool
}

// Node is one node's part in replication.
type Node struct {
	o           Options
	client      *remote.Client
	server      *remote.Server
	coordinator *coordinator.Coordinator
	repair      *repair.Repair
	logs        *exact.Log // may be nil
	gatekeeper  gatekeeper

	repairLimit, rebalanceLimit *task.Limiter // shared by repair and the logs

	view   *View // belongs to the goroutine that calls SetView and Adopt
	owners atomic.Pointer[owners]
}

// New returns a Node. Its commands fail with CLUSTERDOWN before the first call of Adopt, and it repairs nothing before
// Start.
func New(o Options) *Node {
	if o.Tasks == nil {
		o.Tasks = task.NewReal()
	}
	if o.Wall == nil {
		o.Wall = func() int64 { return time.Now().UnixMilli() }
	}
	if o.Random == nil {
		o.Random = rand.Uint64
	}
	if o.Ages == nil {
		o.Ages = o.Tasks.Now
	}
	n := &Node{o: o}
	n.repairLimit = task.NewLimiter(o.Tasks, o.RepairRate)
	n.rebalanceLimit = task.NewLimiter(o.Tasks, o.RebalanceRate)
	n.owners.Store(new(owners))
	n.client = remote.NewClient(o.Transport, o.Transport.NotSent)
	others := o.Faults.peers(peers{n.client, n})
	var stale func()
	if o.Logs != nil {
		n.logs = n.newLogs()
		stale = n.logs.Lose
	}
	n.repair = repair.New(repair.Options{
		Store: o.Store, Peers: others, N: o.N, W: o.Faults.sources(o), Sloppy: o.Sloppy,
		Lost: o.Lost, Marks: o.Marks, Stale: stale, SetAside: o.SetAside, Status: o.Faults.status(),
		Timeout: o.Timeout, LiveTimeout: o.LiveTimeout,
		Limit: n.repairLimit, RebalanceLimit: n.rebalanceLimit, Quiet: o.Quiet,
		Progress: func(repair.Progress) { n.progressed() },
		Tasks:    o.Tasks, Ages: o.Ages, Wall: o.Wall, Random: o.Random, Log: o.Log,
	})
	n.coordinator = coordinator.New(coordinator.Options{
		Store: o.Store, Peers: others, Log: n.logs, R: o.R, W: o.W, Sloppy: o.Sloppy, Tasks: o.Tasks,
		Random: func(most int64) int64 { return int64(o.Random() % uint64(most)) },
		Wall:   o.Wall, Ages: o.Ages, General: o.General,
	})
	n.server = remote.NewServer(remote.ServerOptions{
		Store: o.Store, Repair: n.repair, Publish: o.Publish, Observe: o.Observe,
		Tasks: o.Tasks, Now: o.Ages, Log: o.Log,
	})
	n.gatekeeper = gatekeeper{gate: o.Store.RingGate(), tasks: o.Tasks, raised: n.progressed}
	return n
}

func (n *Node) newLogs() *exact.Log {
	o := &n.o
	return exact.New(exact.Options{
		Store: o.Store, Transport: o.Transport, Keeper: o.Logs.Keeper, Upgraded: o.Logs.Upgraded, Lost: o.Logs.Lost,
		Timeout: cmp.Or(o.Timeout, 500*time.Millisecond), ClaimLife: cmp.Or(o.Quiet, time.Minute), Serve: o.Logs.Serve,
		Read: func(t task.Tasks, keys []engine.Key, strict bool) ([]record.Versioned, error) {
			return n.coordinator.ReadPlain(t, keys, strict)
		},
		LiveTimeout: o.LiveTimeout, RepairLimit: n.repairLimit, RebalanceLimit: n.rebalanceLimit,
		// With more than three copies, the record of a conditional command that has failed can hide one that has succeeded.
		Needed:  o.N > 3 && 2*o.W > o.N,
		Changed: o.Logs.Changed, Spans: o.Logs.Spans,
		SetAside: o.Logs.SetAside, Progress: n.progressed, Tasks: o.Tasks, Random: o.Random, Log: o.Log, Faults: o.Faults.Logs,
	})
}

// SetRates replaces Options.RepairRate and Options.RebalanceRate, also for the work under way.
func (n *Node) SetRates(repair, rebalance int64) {
	n.repairLimit.SetRate(repair)
	n.rebalanceLimit.SetRate(rebalance)
}

// progressed reports the progress with a change of the ring.
func (n *Node) progressed() {
	if n.o.Progress != nil {
		n.o.Progress(n.Progress())
	}
}

// Start starts repair and the logs.
func (n *Node) Start() {
	n.repair.Start()
	if n.logs != nil {
		n.logs.Start()
	}
}

// Close stops the node, and waits for what it has begun. No command or request may follow.
func (n *Node) Close() {
	n.gatekeeper.close()
	if n.logs != nil {
		n.logs.Close()
	}
	n.coordinator.Close()
	n.repair.Close()
}

// LogsBelongTo reports whether this node has loaded its logs as a member of a cluster: see exact.Log.BelongsTo.
func (n *Node) LogsBelongTo(cluster, self ring.ID) bool {
	return n.logs == nil || n.logs.BelongsTo(cluster, self)
}

// Coordinator carries out commands on keys.
func (n *Node) Coordinator() *coordinator.Coordinator { return n.coordinator }

// Handles reports whether a message between members is a request for Handle.
func Handles(message []byte) bool { return len(message) > 0 && message[0] >= remote.KindWrite }

// Handle answers a request of another member: see remote.Server.Handle.
func (n *Node) Handle(from ring.ID, born time.Duration, request []byte, answer func([]byte, error)) {
	switch {
	case n.logs != nil && exact.Handles(request):
		n.logs.Handle(from, request, answer)
	case n.logs != nil && n.logs.Excludes(from):
		answer(nil, errOldMember)
	default:
		n.server.Handle(from, born, request, answer)
	}
}

var errOldMember = errors.New("this cluster has data that needs a later version of rldb: upgrade the node that asks")

// Idle must be called when no further request has arrived for now.
func (n *Node) Idle() { n.server.Idle() }

// Publish sends a message to another member's subscribers, if it can be reached.
func (n *Node) Publish(to ring.ID, channel, message []byte) {
	n.client.Publish(to, channel, message, func(error) {})
}

// MemberDown must be called when a member does not answer this node any more.
func (n *Node) MemberDown(id ring.ID) {
	n.repair.MemberDown(id)
	if n.logs != nil {
		n.logs.MemberDown()
		n.logs.ContactLost(id)
	}
}

// MemberUp must be called when a member answers this node.
func (n *Node) MemberUp(id ring.ID) { n.repair.MemberUp(id) }

// Repair makes this node's copies equal with those of the other owners, for some slots, or for all if none is given.
func (n *Node) Repair(ctx context.Context, slots ...uint16) error { return n.repair.Now(ctx, slots...) }
