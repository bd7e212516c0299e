// Command rldb is a key/value database that speaks the Redis protocol. This
// package wires the parts together and is the only one that imports conf.
package main

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/redis/go-redis/v9/logging"

	"github.com/rldb/rldb/conf"
)

// version is rldb's own version.
const version = "0.1.0"

// readyLine is redis-server's line, with its asterisk, because test containers wait for it.
const readyLine = "* Ready to accept connections tcp"

func main() { os.Exit(run(arguments(os.Args), os.Stdout, os.Stderr)) }

// run is the program. It returns 0 after a normal end, 1 after a failure, and 2 if the
// configuration is invalid.
func run(args []string, stdout, stderr io.Writer) int {
	logging.Disable() // go-redis also returns what it would log
	dir, err := os.Getwd()
	if err != nil {
		fmt.Fprintln(stderr, "rldb:", err)
		return 1
	}
	src := conf.Sources{
		Args: args, Environ: os.Environ(), ReadFile: os.ReadFile, Glob: filepath.Glob, Dir: dir,
		Memory: func() int64 { return conf.MachineMemory(os.ReadFile) },
	}
	command := serve
	if len(args) > 0 && args[0] == "check" {
		command, src.Args = check, args[1:]
	} else if len(args) > 0 && args[0] == "ping" {
		command, src.Args = ping, args[1:]
	} else if len(args) > 0 && movers[args[0]].run != nil {
		command = move
	}
	return command(src, stdout, stderr)
}

// load loads the configuration. If there is none, because it is invalid or help was asked for, the
// program ends with code.
func load(src conf.Sources, help string, stdout, stderr io.Writer) (cfg *conf.Config, code int) {
	cfg, err := conf.Load(src)
	switch {
	case errors.Is(err, conf.ErrHelp):
		fmt.Fprint(stdout, help)
		return nil, 0
	case errors.Is(err, conf.ErrVersion):
		fmt.Fprintln(stdout, "rldb", version)
		return nil, 0
	case err != nil:
		fmt.Fprintln(stderr, err)
		return nil, 2
	}
	return cfg, 0
}

// serve runs a node until a signal or SHUTDOWN ends it.
func serve(src conf.Sources, stdout, stderr io.Writer) int {
	cfg, code := load(src, conf.Help(), stdout, stderr)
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
	n, err := start(cfg, log, level, func() {
		select {
		case stop <- syscall.SIGTERM:
		default: // the node is stopping already
		}
	})
	if err != nil {
		log.Error("rldb cannot start", "err", err)
		if cfg.LogFile != "" {
			fmt.Fprintln(stderr, "rldb cannot start:", err)
		}
		return 1
	}
	defer writePID(cfg, log)()
	notify(cfg, log, "READY=1")
	fmt.Fprintf(stdout, "rldb %s is ready: %s, engine %s, pid %d\n", version, n.addresses(), cfg.Engine, os.Getpid())
	log.Info(readyLine)
	sig := <-stop
	log.Info("stopping", "signal", sig.String())
	notify(cfg, log, "STOPPING=1")
	n.awaitCopies(stop)
	n.drain()
	if err := n.close(); err != nil {
		log.Error("stopping failed", "err", err)
		return 1
	}
	log.Info("stopped")
	return 0
}
