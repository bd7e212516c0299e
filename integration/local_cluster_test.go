package integration

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// freePortRange returns the first of some consecutive ports that are free as those of freePort are.
func freePortRange(t testing.TB, count int) int {
	t.Helper()
next:
	for range 1000 {
		first := 3000 + rand.IntN(7000-count)
		for port := first; port < first+count; port++ {
			if _, taken := reservedPorts.LoadOrStore(port, true); taken || !portsFree(port) {
				continue next
			}
		}
		return first
	}
	t.Fatal("found no free ports in 1000 tries")
	return 0
}

// runClusterStart starts "rldb cluster start".
func runClusterStart(t *testing.T, args ...string) *process {
	t.Helper()
	cmd := exec.Command(nodeBinary(t, true), append([]string{"cluster", "start"}, args...)...)
	cmd.Dir, cmd.Env = t.TempDir(), childEnv()
	return startProcess(t, "rldb cluster start", "", cmd)
}

// waitReadyLine waits until "rldb cluster start" has printed its addresses.
func waitReadyLine(t *testing.T, p *process) {
	t.Helper()
	eventually(t, 2*startTimeout, "rldb cluster start prints its addresses", func() error {
		if !p.exited() && !strings.HasSuffix(p.log.String(), "\n") {
			return errors.New("it has printed no line")
		}
		return nil
	})
	if p.exited() {
		t.Fatalf("rldb cluster start has ended: %v", p.err)
	}
}

// localNode is a node in the output of "rldb cluster start --json".
type localNode struct {
	Address, Log string
	PID          int
}

// startLocalCluster starts a cluster at ports that the system chooses.
func startLocalCluster(t *testing.T, dir string, args ...string) (*process, []localNode) {
	t.Helper()
	p := runClusterStart(t, append(args, "--port", "0", "--dir", dir, "--json")...)
	waitReadyLine(t, p)
	var out struct{ Nodes []localNode }
	must(t, json.Unmarshal([]byte(p.log.String()), &out))
	return p, out.Nodes
}

// wantGone checks that the processes of nodes have ended.
func wantGone(t *testing.T, nodes []localNode) {
	t.Helper()
	for _, n := range nodes {
		if err := syscall.Kill(n.PID, 0); !errors.Is(err, syscall.ESRCH) {
			t.Errorf("the node at %s still exists: %v", n.Address, err)
		}
	}
}

// wantFailure waits until a command has ended with the status 1 and a text.
func wantFailure(t *testing.T, p *process, text string) {
	t.Helper()
	eventually(t, 2*startTimeout, "the command ends", func() error {
		if !p.exited() {
			return errors.New("it still runs")
		}
		return nil
	})
	p.ended = true
	if code := p.cmd.ProcessState.ExitCode(); code != 1 || !strings.Contains(p.log.String(), text) {
		t.Errorf("it ends with %d and prints %q, want 1 and %q", code, p.log, text)
	}
}

func TestClusterStart(t *testing.T) {
	skipIfRedis(t)
	dir := t.TempDir()
	want := func(n localNode, reply string, command ...string) {
		t.Helper()
		c := mustDial(t, n.Address)
		defer c.Close()
		c.mustDo(t, "AUTH", "secret")
		if got := c.mustDo(t, command...); !strings.Contains(string(got.raw), reply) {
			t.Errorf("%q at %s answers %q, want %q", command, n.Address, got.raw, reply)
		}
	}
	p, nodes := startLocalCluster(t, dir, "--requirepass", "secret")
	if len(nodes) != 3 {
		t.Fatalf("it prints %s, want three nodes", p.log)
	}
	for i, n := range nodes { // at the first try, and on several slots
		want(n, "+OK", "MSET", "a", "1", "b", "2")
		want(n, fmt.Sprint(":", i+1), "INCR", "n")
	}
	wantFailure(t, runClusterStart(t, "--port", "0", "--dir", dir), "is in use: stop the cluster")

	must(t, syscall.Kill(nodes[2].PID, syscall.SIGSTOP))
	p.signal(t, os.Interrupt)
	p.waitExit(t)
	wantGone(t, nodes)
	for _, n := range nodes {
		log, err := os.ReadFile(n.Log)
		if problems := exitProblems(err, string(log)); problems != nil || !strings.Contains(string(log), "stopped") {
			t.Errorf("the node at %s did not stop cleanly: %q\n%s", n.Address, problems, log)
		}
	}

	p, nodes = startLocalCluster(t, dir, "--requirepass", "secret") // at other ports
	want(nodes[2], ":4", "INCR", "n")
	want(nodes[0], "cluster_known_nodes:3", "CLUSTER", "INFO")
	for _, n := range nodes {
		must(t, syscall.Kill(n.PID, syscall.SIGKILL))
	}
	wantFailure(t, p, "node 3 has ended (signal: killed)")
}

func TestClusterStartFails(t *testing.T) {
	skipIfRedis(t)
	t.Run("a port is in use", func(t *testing.T) {
		first := freePortRange(t, 3)
		ln, err := net.Listen("tcp", localAddr(first+1))
		must(t, err)
		defer ln.Close()
		wantFailure(t, runClusterStart(t, "--port", fmt.Sprint(first)), fmt.Sprintf("node 2 cannot have %d as its port", first+1))
	})
	t.Run("a node cannot start", func(t *testing.T) {
		dir := t.TempDir()
		must(t, os.WriteFile(filepath.Join(dir, "node_2"), nil, 0o644))
		p := runClusterStart(t, "--port", "0", "--dir", dir)
		wantFailure(t, p, "node 2 has failed (exit status 1)")
		left, _ := filepath.Glob(filepath.Join(dir, "*.pid"))
		if !strings.Contains(p.log.String(), "not a directory") || strings.Contains(p.log.String(), "node 1") || len(left) > 0 {
			t.Errorf("it prints %q and leaves %q, want only the cause, and no process", p.log, left)
		}
	})
}

// TestNodesEndWithClusterStart kills the command, as the runner of a test that takes too long does.
func TestNodesEndWithClusterStart(t *testing.T) {
	skipIfRedis(t)
	dir := t.TempDir()
	p, nodes := startLocalCluster(t, dir, "--nodes", "1", "--n", "1", "--r", "1", "--w", "1")
	p.kill()
	eventually(t, stopTimeout, "the node stops", func() error {
		log, err := os.ReadFile(nodes[0].Log)
		if _, statErr := os.Stat(filepath.Join(dir, "node_1.pid")); err != nil || statErr == nil || !strings.Contains(string(log), "stopped") {
			return fmt.Errorf("its log is %s, error %v", log, err)
		}
		return nil
	})
}
