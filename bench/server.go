package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// patience is the time in which a server must start, or stop, with all its data.
const patience = 10 * time.Minute

// serverLog is the name of the file with a node's output, in the node's directory.
const serverLog = "server.log"

// subject is a server or a cluster that can be measured.
type subject struct {
	name string
	path string // of the binary
	args func(n node) ([]string, error)
	// primaries is the number of nodes that clients use, which come first. replicas is the number
	// of nodes after them.
	primaries, replicas int
	inOrder             bool // each node starts only when those before it answer
	// form makes a cluster of the nodes. It is nil if they do that by themselves.
	form func(ctx context.Context, c *cluster) error
	// formed returns nil when the nodes can be used.
	formed func(ctx context.Context, c *cluster) error

	set, get string // the words before the key, if they are not SET and GET
	slots    bool   // each key belongs to a node by its slot; otherwise every node accepts every key
	async    bool   // a SET is acknowledged before it has a copy, so it is also measured with WAIT
}

// node is what the arguments of a node depend on.
type node struct {
	i     int   // its number, from 0
	ports []int // the client ports of all nodes
	dir   string
}

func (n node) port() string { return strconv.Itoa(n.ports[n.i]) }

// cluster is a running subject. A single server is a cluster of one node.
type cluster struct {
	subject
	dir   string
	nodes []*server
}

// server is a running node.
type server struct {
	addr   string
	cmd    *exec.Cmd
	log    string        // path of the file with its output
	exited chan struct{} // closed after the process has ended
	ending bool          // end has sent a signal to the process
}

// with starts subjects in new directories, calls f with them, and ends them.
func (b *bench) with(ctx context.Context, subjects []subject, f func([]*cluster) error) (err error) {
	var running []*cluster
	defer func() {
		for _, c := range running {
			ended := errors.Join(c.end(), os.RemoveAll(c.dir))
			if ctx.Err() == nil { // otherwise the context has ended the nodes
				err = errors.Join(err, ended)
			}
		}
	}()
	for _, s := range subjects {
		dir, err := os.MkdirTemp(cmp.Or(b.opt.diskDir, b.dir), "rldb-bench-data-")
		if err != nil {
			return err
		}
		c := &cluster{subject: s, dir: dir}
		running = append(running, c)
		if err := c.start(ctx); err != nil {
			return err
		}
	}
	return f(running)
}

// start starts all nodes and waits until they can be used. It may be called again after they have
// ended.
func (c *cluster) start(ctx context.Context) error {
	ports, err := freePorts(c.primaries + c.replicas)
	if err != nil {
		return err
	}
	c.nodes = nil
	for i := range ports {
		srv, err := c.launch(ctx, node{i, ports, filepath.Join(c.dir, "node"+strconv.Itoa(i+1))})
		if err != nil {
			return err
		}
		c.nodes = append(c.nodes, srv)
		if c.inOrder {
			if err := c.await(ctx, answer); err != nil {
				return err
			}
		}
	}
	if c.form != nil {
		if err := c.form(ctx, c); err != nil {
			return err
		}
	}
	return c.await(ctx, c.formed)
}

// launch starts the process of a node. It does not wait until the process answers.
func (c *cluster) launch(ctx context.Context, n node) (*server, error) {
	if err := os.MkdirAll(n.dir, 0o755); err != nil {
		return nil, err
	}
	args, err := c.args(n)
	if err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(n.dir, serverLog))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd := exec.CommandContext(ctx, c.path, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = n.dir, log, log
	// The user's environment must not configure rldb.
	configures := func(s string) bool { return strings.HasPrefix(s, "RLDB_") }
	cmd.Env = slices.DeleteFunc(os.Environ(), configures)
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	srv := &server{addr: "127.0.0.1:" + n.port(), cmd: cmd, log: log.Name(), exited: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // only the end matters, not the exit code
		close(srv.exited)
	}()
	return srv, nil
}

// answer returns nil if all nodes answer.
func answer(ctx context.Context, c *cluster) error {
	for _, addr := range c.addrs() {
		if _, err := ask(ctx, addr, "PING"); err != nil {
			return err
		}
	}
	return nil
}

// await calls check until it returns nil. It fails when a node has ended.
func (c *cluster) await(ctx context.Context, check func(context.Context, *cluster) error) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		err := check(ctx, c)
		if err == nil {
			return nil
		}
		if slices.ContainsFunc(c.nodes, (*server).ended) || pause(ctx, 20*time.Millisecond) != nil {
			return fmt.Errorf("%s did not start: %w; output of its first node:\n%s", c.name, err, c.nodes[0].lastWords())
		}
	}
}

// addrs returns the client addresses of all nodes.
func (c *cluster) addrs() []string {
	var all []string
	for _, srv := range c.nodes {
		all = append(all, srv.addr)
	}
	return all
}

// used returns the addresses of the nodes that clients use.
func (c *cluster) used() []string { return c.addrs()[:c.primaries] }

// signal sends a signal to all nodes.
func (c *cluster) signal(sig syscall.Signal) {
	for _, pid := range c.pids() {
		_ = syscall.Kill(pid, sig) // the next measurement notices a node that has ended
	}
}

func (c *cluster) pids() []int {
	var all []int
	for _, srv := range c.nodes {
		all = append(all, srv.cmd.Process.Pid)
	}
	return all
}

// end kills all nodes, because their data is no longer needed. It returns an error if a node had
// ended by itself.
func (c *cluster) end() error {
	var all error
	for _, srv := range c.nodes {
		if srv.ended() && !srv.ending {
			all = errors.Join(all, fmt.Errorf("%s: a node ended by itself; its output:\n%s", c.name, srv.lastWords()))
		}
	}
	for _, srv := range c.nodes {
		all = errors.Join(all, srv.end(syscall.SIGKILL))
	}
	return all
}

func (s *server) ended() bool {
	select {
	case <-s.exited:
		return true
	default:
		return false
	}
}

// end ends a node with a signal, and kills it if that does not work.
func (s *server) end(sig syscall.Signal) error {
	s.ending = true
	if err := s.cmd.Process.Signal(sig); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	select {
	case <-s.exited:
		return nil
	case <-time.After(patience):
		return errors.Join(fmt.Errorf("%s did not stop within %v", s.addr, patience), s.cmd.Process.Kill())
	}
}

// lastWords returns the end of a node's output.
func (s *server) lastWords() string {
	text := readAll(s.log)
	return text[max(0, len(text)-2000):]
}

// The distances of a node's other ports from its client port.
const (
	busOffset    = 10_000
	gossipOffset = 20_000
)

// freePorts returns n free ports on the loopback interface. The other ports of a node at each of
// them are free too. They lie below the range that systems use for outgoing connections, so that
// none is taken while its node is down.
func freePorts(n int) ([]int, error) {
	var ports []int
	for range 1000 {
		port := 3000 + rand.IntN(7000)
		if !slices.Contains(ports, port) && free(port) {
			ports = append(ports, port)
		}
		if len(ports) == n {
			return ports, nil
		}
	}
	return nil, errors.New("found no free ports")
}

func free(port int) bool {
	for _, p := range []int{port, port + busOffset, port + gossipOffset} {
		l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(p)))
		if err != nil {
			return false
		}
		_ = l.Close() // only a check
	}
	u, err := net.ListenPacket("udp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port+gossipOffset)))
	if err != nil {
		return false
	}
	_ = u.Close() // only a check
	return true
}
