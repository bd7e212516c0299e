package cluster

import (
	"crypto/tls"
	"log/slog"
	"net"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/membership"
	"github.com/rldb/rldb/replication"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/peer"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
	"github.com/rldb/rldb/system"
)

// Options are the settings of a Node, and the parts of the process that it works with.
type Options struct {
	Dir          string // the data directory
	Name, Secret string // of the cluster
	Quorum       membership.Quorum
	Timeout      time.Duration // for calls to other members, and for their silence
	Join         []string      // client addresses of members; empty: the node may form a cluster

	OtherSecrets []string // accepted beside Secret, while it changes; "" stands for no secret
	AlsoPlain    bool     // the peer port accepts plain TCP beside Entry.PeerTLS

	Durable bool // the engine stores data in Dir
	Synced  bool // each write is on disk before it is acknowledged

	RepairRate, RebalanceRate int64         // see replication.Options
	Quiet                     time.Duration // see replication.Options

	Store     *replica.Store
	Archive   Archive                        // nil: the node keeps what it would have to set aside, and does not use it
	Refusal   func() error                   // returns why the engine refuses writes now; nil: it never does
	Login     func() (user, password string) // returns what the node logs in with at client ports of members
	ClientTLS func() *tls.Config             // returns the current TLS configuration for client ports of members; nil: plain TCP
	Log       *slog.Logger
}

// Entry is what a Node needs to take part in the cluster. It is known once clients can connect.
type Entry struct {
	Commands *command.Server
	Host     peer.Host       // serves the connections to members
	Self     membership.Info // what this node says about itself

	PeerPort  int            // for calls of members
	Listeners []net.Listener // at PeerPort
	PeerTLS   *tls.Config    // for connections from members; nil: plain TCP
	DialTLS   *tls.Config    // for connections to members; nil: plain TCP

	GossipPort int
	GossipHost string
	MoreHosts  []string // further hosts for gossip; the ones that this machine does not have are ignored
}

// Node is this node's part in a cluster. Before Start returns, it refuses what commands ask.
type Node struct {
	o        Options
	log      *slog.Logger
	commands *command.Server
	unlock   func() // releases the data directory

	members     atomic.Pointer[membership.Node] // nil until Start
	agreement   *membership.Agreement
	pool        *peer.Pool
	server      *peer.Server
	transport   transport
	replication *replication.Node
	complete    *completeness
	timeout     liveTimeout
	questions   questions

	view     atomic.Pointer[membership.View] // the newest one; nil until Start
	short    atomic.Pointer[shortSlots]      // see shortIn
	adopted  atomic.Pointer[membership.View] // the one that commands use; nil until there is one
	change   atomic.Pointer[ringChange]      // the current one; nil: there is none
	standby  atomic.Pointer[standby]         // nil until the engine has been watched
	merges   merges
	closing  chan struct{}
	watching sync.WaitGroup
	tasks    *task.Real // runs the tasks of replication

	askingTime sync.Map       // the members that are being asked for their time, by peer.ID
	asking     sync.WaitGroup // their goroutines, and those that take users
	lacksUsers sync.Map       // the members that have missed a change of users, by ring.ID

	// Only changed uses these.
	waitingSince time.Time        // when the first view came that commands do not use yet; zero: they use the newest
	lastCluster  *membership.View // the last adopted view in which this node was in a cluster
}

// New locks the data directory and makes a Node.
func New(o Options) (*Node, error) {
	unlock, err := system.LockDir(o.Dir)
	if err != nil {
		return nil, err
	}
	n := &Node{o: o, log: o.Log, unlock: unlock, closing: make(chan struct{}), tasks: task.NewReal()}
	n.merges.wake = make(chan struct{}, 1)
	n.timeout.set(o.Timeout)
	if err := n.openReplication(); err != nil {
		unlock()
		return nil, err
	}
	return n, nil
}

func (n *Node) openReplication() (err error) {
	var complete bool
	n.complete, complete, err = openCompleteness(n.o.Dir, n.o.Durable, n.o.Synced)
	if err != nil {
		return err
	}
	now, q, marks := n.o.Store.Time(), n.o.Quorum, system.File(filepath.Join(n.o.Dir, "cluster.marks"))
	marked, _ := marks.Load() // repair reports the error
	logs := &replication.Logs{
		// An operator removes the marks from copies of directories that were taken at different times.
		Keeper: logsFile(n.o.Dir), Upgraded: marked != nil, Lost: !complete || marked == nil, SetAside: n.setAsideLogs,
		Serve: func(b *coordinator.Batch, words [][]byte, done func([][]byte, engine.Position, error)) {
			n.commands.Serve(b, words, done)
		},
		Changed: func(keys []engine.Key) { n.commands.WakeAll(keys) },
		Spans:   func() bool { return n.commands.Settings().ForwardAll },
	}
	n.replication = replication.New(replication.Options{
		Store: n.o.Store, Tasks: n.tasks, Transport: &n.transport, N: q.N, R: q.R, W: q.W, Sloppy: q.Sloppy, Timeout: n.o.Timeout,
		Lost: !complete || n.o.Store.Stats().Keys == 0, Marks: marks, Logs: logs, SetAside: n.setAsideOldCopy,
		LiveTimeout: n.timeout.shortest, RepairRate: n.o.RepairRate, RebalanceRate: n.o.RebalanceRate, Quiet: n.o.Quiet,
		Publish: func(channel, message []byte) { n.commands.Deliver(channel, message) },
		Observe: n.observer(), Progress: n.tellProgress, Ages: now.Steady().Now, Wall: now.Milli, Log: n.log,
	})
	n.complete.lost = n.replication.Lost
	return n.complete.update()
}

func logsFile(dir string) system.File { return system.File(filepath.Join(dir, "cluster.logs")) }

// UsesLogs reports whether a data directory is that of a member which may have more than plain strings.
func UsesLogs(dir string) (bool, error) {
	b, err := logsFile(dir).Load()
	if err != nil {
		return false, err
	}
	return exact.Used(b)
}

// Coordinator executes commands on the copies of keys.
func (n *Node) Coordinator() *coordinator.Coordinator { return n.replication.Coordinator() }

// Start takes part in the cluster.
func (n *Node) Start(e Entry) error {
	n.commands = e.Commands
	n.questions.answer = e.Commands.Answer
	n.questions.hold = func() time.Duration { return n.timeout.shortest() / 4 }
	n.agreement = membership.NewAgreement(n.tellView)
	now := n.o.Store.Time()
	frame, waiting := frameBounds(n.o.Quorum.N)
	n.server = peer.NewServer(peer.ServerOptions{
		Now: now.Steady().Now, Tell: now.Tell, Self: n.identity, Admit: n.admit, Handler: n, TLS: e.PeerTLS, Host: e.Host,
		Log: n.log, MaxFrame: frame, MaxRequests: waiting, MaxAnswers: waiting, Timeout: n.timeout.own,
		OtherSecrets: n.o.OtherSecrets, AlsoPlain: n.o.AlsoPlain,
	})
	n.pool = peer.NewPool(peer.PoolOptions{
		Now: now.Steady().Now, Heard: n.heardClock, Self: n.identity, Watcher: n, TLS: e.DialTLS, Host: e.Host,
		Timeout: n.o.Timeout, MaxFrame: frame, MaxQueued: waiting, OtherSecrets: n.o.OtherSecrets,
	})
	n.transport.pool = n.pool
	n.timeout.attach(n.pool)
	for _, ln := range e.Listeners {
		n.server.Serve(ln)
	}
	var members *membership.Node
	err := system.OpenPort("gossip-port", e.GossipPort, n.log, func() (err error) {
		members, err = membership.Open(membership.Options{
			Dir: n.o.Dir, Name: n.o.Name, Secret: n.o.Secret, Quorum: n.o.Quorum, CallTimeout: n.o.Timeout,
			LiveTimeout: n.timeout.own, Join: n.o.Join, Self: e.Self, MoreBinds: e.MoreHosts, OtherSecrets: n.o.OtherSecrets,
			GossipBind: net.JoinHostPort(e.GossipHost, strconv.Itoa(e.GossipPort)),
			Call:       n.greet, CallsWithTLS: n.o.ClientTLS != nil,
			Empty:   func() bool { return n.o.Store.Keys() == 0 },
			Settled: func() bool { return n.replication.Status().Repair.Foreign == 0 && n.o.Store.Keys() == 0 },
			Check:   func(id ring.ID) { n.pool.Check(peer.ID(id)) },
			Log:     n.log,
		})
		return err
	})
	if err != nil {
		return err
	}
	n.members.Store(members)
	n.log.Info("cluster ports", "peer", e.PeerPort, "gossip", members.GossipAddr())
	if n.securityChanges() {
		n.log.Warn("this node accepts members with another secret or without TLS; " +
			"remove cluster-second-secret, cluster-secret-optional and tls-cluster-optional when the change is complete")
	}
	n.followReturns(members)
	members.OnChange(n.changed)
	n.every(progressEvery, func(now time.Time) {
		n.report(now)
		n.resendUsers()
		n.questions.expire(now)
	})
	if n.o.Refusal != nil {
		n.every(standbyTick, n.watchEngine)
	}
	n.startMerging(e.Self)
	n.replication.Start()
	return nil
}

// every starts a goroutine that calls do at each interval until the node closes.
func (n *Node) every(interval time.Duration, do func(now time.Time)) {
	n.watching.Go(func() {
		for tick := time.Tick(interval); ; {
			select {
			case <-n.closing:
				return
			case now := <-tick:
				do(now)
			}
		}
	})
}

// Close ends the node's part in the cluster. The other members are not told: see Drain.
func (n *Node) Close() error {
	if n.agreement != nil {
		n.agreement.Close() // first, because membership waits for changed, which may wait for a handover
	}
	var err error
	if m := n.members.Load(); m != nil {
		err = m.Close()
	}
	close(n.closing)
	n.watching.Wait()
	n.questions.close()
	n.replication.Close()
	if n.pool != nil {
		var all sync.WaitGroup
		all.Go(n.pool.Close)
		all.Go(n.server.Close)
		all.Wait()
	}
	n.asking.Wait()
	n.tasks.Release()
	if n.o.Store.Sync() == nil {
		n.warn(n.complete.close())
	}
	n.unlock()
	return err
}
