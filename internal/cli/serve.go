package cli

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/version"
	"github.com/rldb/rldb/node"
)

// readyLine is redis-server's line, with its asterisk, because test containers wait for it.
const readyLine = "* Ready to accept connections tcp"

// serve runs a node until a signal or SHUTDOWN ends it.
func serve(src conf.Sources, stdout, stderr io.Writer) int {
	cfg, code := load(src, mainHelp(), stdout, stderr)
	if cfg == nil {
		return code
	}
	level := new(slog.LevelVar)
	level.Set(cfg.Level())
	// The terminal or the reader of the log may disappear. The node continues.
	signal.Ignore(syscall.SIGPIPE, syscall.SIGHUP)
	log, err := openLog(cfg, level, stderr)
	if err != nil {
		fmt.Fprintln(stderr, "rldb:", err)
		return 1
	}

	stop := make(chan os.Signal, 2)
	signal.Notify(stop, syscall.SIGTERM, syscall.SIGINT)
	limitMemory(cfg.MachineMemory, log)
	systemd := newSupervisor(cfg.NotifySocket, log)
	stopExtending := systemd.extendStart()
	n, err := node.Start(node.Options{Config: cfg, Logger: log, LogLevel: level, OwnsProcess: true})
	stopExtending()
	if err != nil {
		systemd.send(status("cannot start: " + err.Error()))
		log.Error("rldb cannot start", "err", err)
		if cfg.LogFile != "" {
			fmt.Fprintln(stderr, "rldb cannot start:", err)
		}
		return 1
	}
	paceCollector()
	go forwardShutdowns(n, stop)
	defer writePID(cfg, log)()
	stopReporting := systemd.ready(addresses(n), cfg.Cluster, n.Ready)
	fmt.Fprintf(stdout, "rldb %s is ready: %s, engine %s, pid %d\n",
		version.Current().Version, addresses(n), cfg.Engine, os.Getpid())
	log.Info(readyLine)
	sig := <-stop
	log.Info("stopping", "signal", sig.String())
	stopReporting()
	systemd.send("STOPPING=1\n" + status("stopping"))
	if err := shutDown(n, stop); err != nil {
		log.Error("stopping failed", "err", err)
		return 1
	}
	log.Info("stopped")
	return 0
}

// forwardShutdowns makes each SHUTDOWN count as a SIGTERM. It returns when the node has stopped.
func forwardShutdowns(n *node.Node, stop chan<- os.Signal) {
	for range n.ShutdownRequests() {
		select {
		case stop <- syscall.SIGTERM:
		default: // the node is stopping already
		}
	}
}

// shutDown stops a node gracefully. Another signal ends its wait for other members.
func shutDown(n *node.Node, stop <-chan os.Signal) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		select {
		case <-stop:
			cancel()
		case <-ctx.Done():
		}
	}()
	return n.Shutdown(ctx)
}

// addresses returns where a node listens, for the line that says it is ready.
func addresses(n *node.Node) string {
	var all []string
	for _, a := range n.Addrs() {
		all = append(all, a.String())
	}
	return strings.Join(all, " ")
}
