package node

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"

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

// open makes the node's parts and opens its ports. After an error the caller must close the node.
func (n *Node) open(cfg *conf.Config, level *slog.LevelVar) error {
	if !cfg.IOUring {
		uring.Disable()
	}
	if err := n.fitClients(cfg); err != nil {
		return err
	}
	if err := n.prepareDir(cfg); err != nil {
		return err
	}
	n.live = conf.NewLive(cfg, conf.Files{Read: os.ReadFile, Replace: system.ReplaceFile})
	if err := n.planBackups(cfg); err != nil {
		return err
	}
	eng, err := openEngine(cfg, n.log)
	if err != nil {
		return err
	}
	n.openStore(cfg, eng)
	if cfg.Cluster {
		n.cluster, err = cluster.New(n.clusterOptions(cfg, eng))
		if err != nil {
			return err
		}
	}
	n.commands = command.New(n.commandOptions(cfg, eng))
	if err := n.loadFiles(cfg); err != nil {
		return err
	}
	n.front, err = resp.New(n.commands, resp.Options{
		Loops: loops(cfg), Adapt: cfg.IOThreads == 0, Limits: limits(cfg), Backlog: cfg.TCPBacklog, Log: n.log,
		HasPassword: n.commands.HasPassword,
	})
	if err != nil {
		return err
	}
	n.commands.Attach(n.front)
	n.followSettings(eng, level)
	if cfg.Cluster {
		if err := n.commands.KeepSettings(system.File(filepath.Join(cfg.Dir, "cluster.settings"))); err != nil {
			return fmt.Errorf("the file cluster.settings in %s cannot be used: %w", cfg.Dir, err)
		}
	}
	if err := n.listen(cfg); err != nil {
		return err
	}
	if err := n.serveMetrics(cfg); err != nil {
		return err
	}
	if err := n.enter(cfg); err != nil {
		return err
	}
	n.watchFiles()
	n.startBackups()
	return nil
}

// loadFiles loads the functions and the users.
func (n *Node) loadFiles(cfg *conf.Config) error {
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
	}{
		{"functions", cfg.Durable(), n.commands.KeepFunctions},
		{"cluster.users", cfg.Cluster, n.commands.KeepUsers},
		{"cluster.functions", cfg.Cluster && cfg.Durable(), n.commands.KeepSharedLibraries},
	} {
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
func (n *Node) restrict(cfg *conf.Config) error {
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
func (n *Node) openStore(cfg *conf.Config, eng engine.Engine) {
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
func (n *Node) followSettings(eng engine.Engine, level *slog.LevelVar) {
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
func (n *Node) enter(cfg *conf.Config) (err error) {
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
	if cfg.AcceptsPeerTLS() {
		e.PeerTLS = n.certs.Members()
	}
	if cfg.TLSCluster {
		e.DialTLS = n.certs.Dialing()
	}
	e.Host = func(c net.Conn, g peer.Guest) peer.Carried {
		if carried := n.front.Carry(c, g); carried != nil {
			return carried
		}
		return nil
	}
	return n.cluster.Start(e)
}
