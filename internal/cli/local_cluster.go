package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/system"
)

const (
	localPollTime = 50 * time.Millisecond // between two questions to nodes that are starting
	localStopTime = time.Minute           // for the nodes to stop, beyond their shutdown-timeout
)

// localCluster is "rldb cluster start". One goroutine owns it and its nodes.
type localCluster struct {
	*localPlan
	program        string
	nodes          []*localNode
	ended          chan ending
	stop, restart  chan os.Signal
	stdout, stderr io.Writer
}

// clusterStart is "rldb cluster start".
func clusterStart(src conf.Sources, stdout, stderr io.Writer) int {
	plan, err := planCluster(src)
	if errors.Is(err, conf.ErrHelp) || errors.Is(err, conf.ErrVersion) {
		_, code := load(src, clusterStartHelp, stdout, stderr)
		return code
	}
	if err != nil {
		fmt.Fprintln(stderr, "rldb cluster start:", err)
		return 2
	}
	c := &localCluster{
		localPlan: plan, ended: make(chan ending, plan.size), stop: make(chan os.Signal, 2), restart: make(chan os.Signal, 1),
		stdout: stdout, stderr: stderr,
	}
	signal.Ignore(syscall.SIGPIPE) // a script may read only the first line
	signal.Notify(c.stop, syscall.SIGINT, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		signal.Notify(c.stop, syscall.SIGHUP)
	}
	notifyRestart(c.restart)
	if err := c.run(); err != nil {
		fmt.Fprintln(stderr, "rldb cluster start:", err)
		return 1
	}
	return 0
}

// run starts the nodes, and returns when none of them runs any more.
func (c *localCluster) run() error {
	unlock, err := system.LockDir(c.first.Dir)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return fmt.Errorf("%s is in use: stop the cluster that runs there, or choose another --dir", c.first.Dir)
	}
	if err != nil {
		return err
	}
	defer unlock()
	pidFile := filepath.Join(c.first.Dir, "cluster.pid")
	if err := os.WriteFile(pidFile, fmt.Appendln(nil, os.Getpid()), 0o644); err != nil {
		return err
	}
	defer os.Remove(pidFile)
	if err := c.start(); err != nil {
		c.stopAll(io.Discard) // err is the cause of whatever else fails
		return err
	}
	c.announce()
	c.watch()
	if err := c.stopAll(c.stderr); err != nil {
		return err
	}
	fmt.Fprintln(c.stderr, "All nodes have stopped. Their directories are in", c.first.Dir)
	return nil
}

// start starts all nodes, and waits until they serve.
func (c *localCluster) start() (err error) {
	c.program, err = os.Executable()
	if err != nil {
		return err
	}
	c.nodes, err = c.localPlan.nodes()
	if err != nil {
		return err
	}
	for _, n := range c.nodes {
		if err := n.start(c.program, c.ended); err != nil {
			return fmt.Errorf("node %d: %w", n.number, err)
		}
	}
	deadline, tick := time.After(c.wait), time.Tick(localPollTime)
	for err := c.serves(); err != nil; err = c.serves() {
		select {
		case <-tick:
		case e := <-c.ended:
			return errors.New(e.note())
		case <-c.stop:
			return errors.New("interrupted before the cluster was ready")
		case <-deadline:
			return fmt.Errorf("the cluster does not serve after %v (--wait): %w", c.wait, err)
		}
	}
	return nil
}

// serves returns nil if all nodes serve, and otherwise why one does not.
func (c *localCluster) serves() error {
	for _, n := range c.nodes {
		if err := n.serves(c.size); err != nil {
			return fmt.Errorf("node %d, whose log is %s: %w", n.number, n.Log, err)
		}
	}
	return nil
}

// announce prints how to connect.
func (c *localCluster) announce() {
	if c.json {
		json.NewEncoder(c.stdout).Encode(map[string]any{"pid": os.Getpid(), "nodes": c.nodes})
		return
	}
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 3, ' ', 0)
	fmt.Fprintln(table, "NODE\tADDRESS\tPID\tLOG")
	for _, n := range c.nodes {
		fmt.Fprintf(table, "%d\t%s\t%d\t%s\n", n.number, n.Address, n.PID, strings.TrimPrefix(n.Log, c.src.Dir+"/"))
	}
	table.Flush()
	fmt.Fprintf(c.stdout, "%s\nThe cluster is ready. Control-C stops it. Connect with: %s\n", &b, c.nodes[0].client())
}

// client returns a command line that connects to the node. It has no password.
func (n *localNode) client() string {
	host, port, _ := net.SplitHostPort(n.Address)
	line := "redis-cli -p " + port
	if host != "127.0.0.1" {
		line += " -h " + host
	}
	if !n.cfg.Forward {
		line += " -c"
	}
	if !n.cfg.ServesPlain() {
		line += " --tls"
	}
	if n.cfg.Requirepass != "" {
		line += " --askpass"
	}
	return line
}

func (c *localCluster) running() bool {
	return slices.ContainsFunc(c.nodes, func(n *localNode) bool { return n.process != nil })
}

// watch reports nodes that end, and restarts them on request. It returns at a signal to stop, or when no node is left.
func (c *localCluster) watch() {
	for c.running() {
		select {
		case <-c.stop:
			return
		case e := <-c.ended:
			fmt.Fprintln(c.stderr, e.note())
			if c.running() {
				fmt.Fprintf(c.stderr, "To start it again: kill -USR1 %d\n", os.Getpid())
			}
		case <-c.restart:
			c.restartEnded()
		}
	}
	for _, n := range c.nodes { // nobody asked for this end
		n.failed = n.failed || n.killed
	}
}

// restartEnded starts the nodes that do not run.
func (c *localCluster) restartEnded() {
	// In "kill -9 NODE; kill -USR1 CLUSTER" the second signal may arrive before the node has ended.
	const endTime = 500 * time.Millisecond
	for wait := time.After(endTime); wait != nil; {
		select {
		case e := <-c.ended:
			fmt.Fprintln(c.stderr, e.note())
		case <-wait:
			wait = nil
		}
	}
	for _, n := range c.nodes {
		if n.process != nil {
			continue
		}
		if err := n.start(c.program, c.ended); err != nil {
			fmt.Fprintf(c.stderr, "node %d cannot start: %v\n", n.number, err)
			continue
		}
		fmt.Fprintf(c.stderr, "node %d is starting, pid %d\n", n.number, n.PID)
	}
}

// stopAll stops the nodes that run, and waits for them. A further signal is passed on, and ends their wait for each
// other. The error names the nodes that have failed, now or earlier.
func (c *localCluster) stopAll(notes io.Writer) error {
	c.eachProcess(terminate)
	deadline := time.After(c.first.ShutdownTimeout + localStopTime)
	for c.running() {
		select {
		case e := <-c.ended:
			if text := e.note(); e.err != nil {
				fmt.Fprintln(notes, text)
				e.node.failed = e.node.failed || deadline == nil
			}
		case <-c.stop:
			c.eachProcess(terminate)
		case <-deadline:
			deadline = nil
			c.eachProcess((*os.Process).Kill)
		}
	}
	var errs []error
	for _, n := range c.nodes {
		if n.failed {
			errs = append(errs, fmt.Errorf("node %d did not stop cleanly: see %s", n.number, n.Log))
		}
	}
	return errors.Join(errs...)
}

// eachProcess sends a signal to the nodes that run. That fails only for a process that has just ended.
func (c *localCluster) eachProcess(send func(*os.Process) error) {
	for _, n := range c.nodes {
		if n.process != nil {
			send(n.process)
		}
	}
}
