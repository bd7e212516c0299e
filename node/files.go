package node

import (
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"strconv"
	"time"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/engine/lsm"
	"github.com/rldb/rldb/internal/console"
	"github.com/rldb/rldb/system"
)

// Each client needs a file descriptor, and the system limits how many a process may have. The
// engine, the other members and the listeners come first, because without file descriptors for
// them the node could not write. So maxclients is lowered to the rest.

// fileUse estimates how many file descriptors a node needs besides those of its clients, in a cluster
// with that many members. It includes files that are open for a short time, and growth until the next
// look.
func fileUse(cfg *conf.Config, members int) int {
	const process = 24 // standard streams, the runtime, locks, settings that are read or written
	addresses := max(len(cfg.Bind), 1)
	n := process + 6*loops(cfg) + 4*addresses
	if cfg.MetricsPort != 0 {
		n += metricsConns*addresses + console.MostViewers*max(members, 1)
	}
	if cfg.Cluster { // gossip, a connection in each direction, and members that join
		n += 24 + 2*addresses + 2*max(members, len(cfg.Join), 8)
	}
	data := 0
	files := func(pattern string) int {
		names, _ := fs.Glob(os.DirFS(cfg.Dir), pattern) // none if there is no directory
		return len(names)
	}
	switch cfg.Engine {
	case "bitcask": // keeps every segment open
		data = files("*.seg")
	case "lsm":
		data = min(max(files("*.sst"), lsmFewTables), lsm.MaxTables())
	}
	return n + data + data/8
}

// lsmFewTables is the least number of tables to leave room for, because the lsm engine makes many
// in a short time.
const lsmFewTables = 64

// clientRoom returns for how many clients there is room beside the node's own use, up to want, and the
// limit on open files, which it raises if the node owns the process.
func (n *Node) clientRoom(use, want int) (room, limit int) {
	raiseTo := 0
	if n.ownsProcess {
		raiseTo = use + want
	}
	limit = system.RaiseFiles(raiseTo)
	return min(want, limit-use), limit
}

// fitClients lowers maxclients, before the node starts, to what the limit on open files leaves
// room for. If there is no room at all, it fails.
func (n *Node) fitClients(cfg *conf.Config) error {
	use := fileUse(cfg, 0)
	room, limit := n.clientRoom(use, cfg.MaxClients)
	if room < min(cfg.MaxClients, 1) {
		return fmt.Errorf("the limit on open files is %d, but this node needs at least %d: %s", limit, use+1, howToRaise)
	}
	if room < cfg.MaxClients {
		logLowered(n.log, cfg.MaxClients, room, limit)
		cfg.MaxClients = room
	}
	return nil
}

const howToRaise = "raise it with ulimit -n, or with LimitNOFILE= in a systemd unit"

func logLowered(log *slog.Logger, from, to, limit int) {
	log.Warn("maxclients is lowered, because the limit on open files leaves no room for more: "+howToRaise,
		"maxclients", to, "before", from, "limit", limit)
}

const fileLookEvery = 10 * time.Second

// watchFiles keeps maxclients within the limit on open files while data and cluster grow.
func (n *Node) watchFiles() {
	n.lookAtFiles()
	n.live.Check("maxclients", n.checkClients)
	n.background.Go(func() {
		for tick := time.Tick(fileLookEvery); ; {
			select {
			case <-n.closing:
				return
			case <-tick:
				n.lookAtFiles()
			}
		}
	})
}

// lookAtFiles lowers maxclients if the node itself needs more file descriptors than before.
func (n *Node) lookAtFiles() {
	members := 0
	if n.cluster != nil {
		members = n.cluster.Members()
	}
	now := n.live.Config()
	n.fileUse.Store(int64(fileUse(now, members)))
	room, limit := n.clientRoom(int(n.fileUse.Load()), now.MaxClients)
	room = max(room, 1)
	if room >= now.MaxClients {
		return
	}
	if err := n.live.Adjust([][2]string{{"maxclients", strconv.Itoa(room)}}); err != nil {
		n.log.Error("maxclients could not be lowered", "err", err)
		return
	}
	logLowered(n.log, now.MaxClients, room, limit)
}

// checkClients rejects a maxclients that there is no room for, with Redis's text.
func (n *Node) checkClients(next *conf.Config) error {
	if room, _ := n.clientRoom(int(n.fileUse.Load()), next.MaxClients); room < next.MaxClients {
		return fmt.Errorf("The operating system is not able to handle the specified number of clients, try with %d",
			max(room, 1))
	}
	return nil
}
