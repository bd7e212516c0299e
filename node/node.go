package node

import (
	"cmp"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/certs"
	"github.com/rldb/rldb/clock"
	"github.com/rldb/rldb/cluster"
	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/backups"
	"github.com/rldb/rldb/internal/console"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// Node is a running node. Any goroutine may call its methods.
type Node struct {
	live *conf.Live
	log  *slog.Logger

	// The parts, in the order in which data flows. After a start that fails, some are nil.
	front    *resp.Server
	commands *command.Server
	cluster  *cluster.Node // nil for a standalone node
	store    *replica.Store
	time     *clock.Clock
	certs    *certs.Keeper   // nil without TLS
	metrics  *http.Server    // nil without a metrics port
	events   *console.Events // the same

	backups *backups.Schedule // nil without backup-to

	addrs       []net.Addr
	port        atomic.Int64 // the TCP port for clients
	tlsPort     int          // the port for clients with TLS; 0 for none
	tempDir     string       // the data directory if it is temporary, or ""
	ownsProcess bool         // see Options
	fileUse     atomic.Int64 // file descriptors that the node itself needed at the last look

	shutdowns  chan struct{}  // see ShutdownRequests
	closing    chan struct{}  // closed before the parts are closed
	background sync.WaitGroup // the goroutines that serve metrics, make back-ups and look at open files
	rejoining  rejoining      // see startRejoining
	stop       sync.Once      // runs Close or Shutdown
	stopErr    error          // the result of stop
}

// Start starts a node. When it returns, the node has loaded its data and accepts connections. A member of a cluster
// joins in the background: see [Node.Ready]. The caller must call [Node.Close] or [Node.Shutdown].
//
// If settings are invalid, the error wraps [conf.Faults].
func Start(o Options) (*Node, error) {
	cfg, err := o.config()
	if err != nil {
		return nil, err
	}
	level := cmp.Or(o.LogLevel, new(slog.LevelVar))
	level.Set(cfg.Level())
	n := &Node{
		log: cmp.Or(o.Logger, slog.New(slog.DiscardHandler)), ownsProcess: o.OwnsProcess,
		shutdowns: make(chan struct{}, pendingShutdowns), closing: make(chan struct{}),
	}
	if cfg.MetricsPort != 0 {
		n.events = new(console.Events)
		n.log = slog.New(n.events.Handler(n.log.Handler()))
	}
	logNotes(cfg, n.log)
	if err := n.open(cfg, level); err != nil {
		n.Close()
		return nil, err
	}
	n.startRejoining(cfg)
	return n, nil
}

// logNotes logs the ignored directives and the notes of the configuration.
func logNotes(cfg *conf.Config, log *slog.Logger) {
	if len(cfg.Ignored) > 0 {
		log.Warn("these directives have no meaning in rldb and are ignored", "directives", strings.Join(cfg.Ignored, " "))
	}
	for _, note := range cfg.Notes {
		log.Warn(note)
	}
}

// Addr returns the first address at which the node listens for clients, such as "127.0.0.1:41234". It is the path of
// the unix socket if the node has no TCP port.
func (n *Node) Addr() string {
	if len(n.addrs) == 0 { // all addresses were optional, and the machine has none of them
		return ""
	}
	return n.addrs[0].String()
}

// Addrs returns all addresses at which the node listens for clients: those without TLS, those with TLS, and then the
// unix socket.
func (n *Node) Addrs() []net.Addr { return slices.Clone(n.addrs) }

// Config returns the node's settings, including the changes by CONFIG SET. The caller must not change them.
func (n *Node) Config() *conf.Config { return n.live.Config() }
