package main

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/certs"
	"github.com/rldb/rldb/clock"
	"github.com/rldb/rldb/cluster"
	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/peer"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
	"github.com/rldb/rldb/system"
	"github.com/rldb/rldb/uring"
)

// node is a running rldb: its parts, in the order in which data flows.
type node struct {
	live     *conf.Live
	log      *slog.Logger
	front    *resp.Server
	commands *command.Server
	store    *replica.Store
	time     *clock.Clock
	port     atomic.Int64 // the TCP port for clients
	addrs    []net.Addr
	tlsPort  int           // the port for clients with TLS; 0: none
	certs    *certs.Keeper // nil: it has none
	cluster  *cluster.Node // nil: the node stands alone
	metrics  *http.Server  // nil: off

	fileUse    atomic.Int64   // file descriptors that the node itself needed at the last look
	closing    chan struct{}  // closed when the node stops
	background sync.WaitGroup // the goroutines that serve metrics and look at open files
}

// start makes a node and opens its ports. SHUTDOWN calls shutdown.
func start(cfg *conf.Config, log *slog.Logger, level *slog.LevelVar, shutdown func()) (*node, error) {
	if !cfg.IOUring {
		uring.Disable()
	}
	if err := fitClients(cfg, log); err != nil {
		return nil, err
	}
	if err := claimDir(cfg); err != nil {
		return nil, err
	}
	disk := conf.Files{Read: os.ReadFile, Replace: system.ReplaceFile}
	n := &node{live: conf.NewLive(cfg, disk), log: log, closing: make(chan struct{})}
	noteRedisFiles(cfg.Dir, log)
	eng, err := openEngine(cfg, log)
	if err != nil {
		return nil, err
	}
	n.openStore(cfg, eng)
	var member command.Cluster
	var copies command.Copies
	if cfg.Cluster {
		n.cluster, err = cluster.New(n.clusterOptions(cfg, eng))
		if err != nil {
			n.closeStore()
			return nil, err
		}
		member, copies = n.cluster, n.cluster.Coordinator()
	}
	n.commands = command.New(command.Options{
		Store: n.store, Config: n.live, Settings: settings(cfg), Engine: cfg.Engine, Version: version,
		Port: func() int { return int(n.port.Load()) }, File: cfg.File, Log: log, Shutdown: shutdown,
		TempFile: func() (command.TempFile, error) { return system.TempFile(cfg.Dir) },
		Durable:  cfg.Durable(), Tidy: tidy(eng), Cluster: member,
		Copies: copies, Quorums: command.Quorums{N: cfg.N, R: cfg.R, W: cfg.W, Sloppy: cfg.Sloppy},
	})
	if err := n.loadFiles(cfg); err != nil {
		n.closeStore()
		return nil, err
	}
	n.front, err = resp.New(n.commands, resp.Options{
		Loops: loops(cfg), Adapt: cfg.IOThreads == 0, Limits: limits(cfg), Backlog: cfg.TCPBacklog, Log: log,
		HasPassword: n.commands.HasPassword,
	})
	if err != nil {
		n.closeStore()
		return nil, err
	}
	n.commands.Attach(n.front)
	n.followSettings(eng, level)
	err = n.listen(cfg)
	if err == nil {
		err = n.serveMetrics(cfg)
	}
	if err == nil {
		err = n.enter(cfg)
	}
	if err != nil {
		n.close()
		return nil, err
	}
	n.watchFiles()
	return n, nil
}

// loadFiles loads the functions and the users.
func (n *node) loadFiles(cfg *conf.Config) error {
	if err := n.restrict(cfg); err != nil {
		return err
	}
	if cfg.ACLFile != "" {
		if err := n.commands.UseACLFile(cfg.ACLFile, system.File(cfg.ACLFile)); err != nil {
			return err
		}
	}
	for _, f := range []struct {
		name string
		used bool
		keep func(command.File) error
	}{{"functions", cfg.Durable(), n.commands.KeepFunctions}, {"cluster.users", cfg.Cluster, n.commands.KeepUsers}} {
		if !f.used {
			continue
		}
		if err := f.keep(system.File(filepath.Join(cfg.Dir, f.name))); err != nil {
			return fmt.Errorf("the file %s in %s cannot be used: %w", f.name, cfg.Dir, err)
		}
	}
	return nil
}

// restrict applies the directives that remove commands and define users.
func (n *node) restrict(cfg *conf.Config) error {
	for _, c := range cfg.Removed {
		if !n.commands.RemoveCommand(c.Name) {
			// It may be a command that only Redis has, and then it is absent already.
			n.log.Warn("there is no such command to remove", "command", c.Name, "source", c.Source)
		}
	}
	if len(cfg.Users) == 0 {
		return nil
	}
	return n.commands.UseUsers(userLines(cfg))
}

// openStore makes the node's clocks, and the store above its engine.
func (n *node) openStore(cfg *conf.Config, eng engine.Engine) {
	n.time = clock.New(clockOptions(cfg, n.log))
	hybrid := record.NewClock(n.time.Milli)
	n.time.Start(func(d clock.Decision) {
		hybrid.SetKnown(d.Ready)
		hybrid.Correct(n.time.Milli())
	})
	// The actor names this process in the dots of its writes. Each start has another, so no dot is minted twice.
	n.store = replica.Open(replica.Options{
		Engine: eng, Time: n.time, Clock: hybrid, Actor: rand.Uint64(), Replicated: cfg.Cluster, Log: n.log,
		Volatile: !cfg.Durable(),
	})
}

// followSettings makes changes by CONFIG SET take effect.
func (n *node) followSettings(eng engine.Engine, level *slog.LevelVar) {
	n.live.Guard(func(old, now *conf.Config) error {
		if old.Fsync == now.Fsync {
			return nil
		}
		if n.cluster != nil {
			if err := n.cluster.AllowUnsynced(); err != nil {
				return err
			}
		}
		return setFsync(eng, now.Fsync)
	})
	n.live.OnChange(func(_, now *conf.Config) {
		n.front.SetLimits(limits(now))
		n.commands.SetSettings(settings(now))
		level.Set(now.Level())
		if n.cluster != nil {
			n.cluster.SetTimeout(now.NodeTimeout)
			n.cluster.SetRates(now.RepairRate, now.RebalanceRate)
		}
	})
}

// enter makes the node take part in its cluster, if it has one. The ports for clients are open.
func (n *node) enter(cfg *conf.Config) (err error) {
	if n.cluster == nil || len(n.addrs) == 0 {
		return nil
	}
	port := int(n.port.Load())
	e := cluster.Entry{Commands: n.commands}
	e.PeerPort, e.GossipPort = cfg.PeerPorts(port)
	if port == n.tlsPort {
		port = 0
	}
	e.Listeners, e.PeerPort, err = n.listenTCP("peer-port", e.PeerPort)
	if err != nil {
		return err
	}
	e.Self = selfOf(cfg, port, n.tlsPort, e.PeerPort, e.GossipPort)
	e.GossipHost, e.MoreHosts = gossipHosts(cfg.Bind)
	if cfg.TLSCluster {
		e.PeerTLS, e.DialTLS = n.certs.Members(), n.certs.Dialing()
	}
	e.Host = func(c net.Conn, g peer.Guest) peer.Carried {
		if carried := n.front.Carry(c, g); carried != nil {
			return carried
		}
		return nil
	}
	return n.cluster.Start(e)
}

// Clients of a node that stops have quietTime without a command, or drainTime in all, to follow
// their slots to other members.
const (
	quietTime = time.Second
	drainTime = 4 * time.Second
	drainTick = 50 * time.Millisecond
)

// drain sends the clients to other members of the cluster, and waits until they send nothing
// more. Clients of a node that stands alone have nowhere to go.
func (n *node) drain() {
	if n.cluster == nil || !n.cluster.Drain() {
		return
	}
	began := time.Now()
	last, quiet := n.front.Counters().In, began
	for now := range time.Tick(drainTick) {
		if n.front.Connected() == 0 || now.Sub(quiet) >= quietTime || now.Sub(began) >= drainTime {
			took := now.Sub(began).Round(time.Millisecond)
			n.log.Info("clients have gone", "connected", n.front.Connected(), "took", took.String())
			return
		}
		if c := n.front.Counters().In; c != last {
			last, quiet = c, now
		}
	}
}

// close stops a node: first the clients, then what serves them.
func (n *node) close() error {
	close(n.closing)
	if n.metrics != nil {
		n.metrics.Close()
	}
	n.background.Wait()
	n.front.Close()
	n.commands.Wait()
	var err error
	if n.cluster != nil {
		err = n.cluster.Close()
	}
	n.certs.Close()
	return errors.Join(err, n.closeStore())
}

func (n *node) closeStore() error {
	n.time.Close()
	return n.store.Close()
}

// addresses returns where the node listens, for the line that says it is ready.
func (n *node) addresses() string {
	var all []string
	for _, a := range n.addrs {
		all = append(all, a.String())
	}
	return strings.Join(all, " ")
}
