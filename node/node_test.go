package node_test

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/version"
	"github.com/rldb/rldb/node"
	"github.com/rldb/rldb/node/nodetest"
)

// The tests in this file use only what another program can use. Most of them look at the whole process, so they must
// not run in parallel.

func dial(t *testing.T, n *node.Node) *redis.Client {
	_, password := n.Config().Login()
	c := redis.NewClient(&redis.Options{Addr: n.Addr(), Password: password, MaxRetries: -1, ReadTimeout: time.Minute})
	t.Cleanup(func() { c.Close() })
	return c
}

// want sends a command, and compares its reply as text.
func want(t *testing.T, c redis.UniversalClient, reply string, command ...any) {
	t.Helper()
	got, err := c.Do(t.Context(), command...).Result()
	if err != nil || fmt.Sprint(got) != reply {
		t.Errorf("%v returns %v, error %v; want %s", command, got, err, reply)
	}
}

// takePort returns a listener on a port that a node refuses at once. It would wait for one of those that the system
// gives to outgoing connections.
func takePort(t *testing.T) (net.Listener, string) {
	t.Helper()
	for range 100 {
		port := strconv.Itoa(2000 + rand.IntN(4000))
		if ln, err := net.Listen("tcp", "127.0.0.1:"+port); err == nil {
			t.Cleanup(func() { ln.Close() })
			return ln, port
		}
	}
	t.Fatal("no port is free")
	return nil, ""
}

// resources returns the process's goroutines and open files, with a description of each. Files are known only on Linux.
func resources() map[string]string {
	all := map[string]string{}
	stacks := make([]byte, 8<<20)
	for stack := range strings.SplitSeq(string(stacks[:runtime.Stack(stacks, true)]), "\n\n") {
		id, _, _ := strings.Cut(stack, " [")
		all[id] = stack
	}
	files, _ := filepath.Glob("/proc/self/fd/*")
	for _, file := range files {
		if target, err := os.Readlink(file); err == nil {
			all[file+" "+target] = "the open file " + target
		}
	}
	return all
}

// checkLeaks fails the test if it leaves a goroutine, an open file or a temporary file.
func checkLeaks(t *testing.T) {
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	ln, _ := takePort(t) // the runtime opens its poller at the first socket
	ln.Close()
	before := resources()
	t.Cleanup(func() {
		// A goroutine exists for a moment after it has reported its end.
		deadline, tick := time.Now().Add(10*time.Second), time.Tick(5*time.Millisecond)
		for {
			left := resources()
			maps.DeleteFunc(left, func(id, _ string) bool { return before[id] != "" })
			if len(left) == 0 || time.Now().After(deadline) {
				for _, what := range left {
					t.Errorf("left behind: %s", what)
				}
				break
			}
			<-tick
		}
		if files, _ := os.ReadDir(temp); len(files) > 0 {
			t.Errorf("left behind: the temporary file %s", files[0].Name())
		}
	})
}

func TestZeroOptionsDisturbNothing(t *testing.T) {
	checkLeaks(t)
	t.Chdir(t.TempDir())
	t.Setenv("RLDB_REQUIREPASS", "from the environment")
	a, b := nodetest.Start(t, node.Options{}), nodetest.Start(t, node.Options{})
	if !strings.HasPrefix(a.Addr(), "127.0.0.1:") || a.Addr() == b.Addr() || len(a.Addrs()) != 1 {
		t.Errorf("the nodes listen at %v and %v", a.Addrs(), b.Addrs())
	}
	if err := a.Ready(); err != nil {
		t.Error(err)
	}
	c := dial(t, a)
	want(t, c, "OK", "SET", "k", "v")
	want(t, dial(t, b), "0", "EXISTS", "k")
	want(t, c, "map[engine:memory requirepass:]", "CONFIG", "GET", "engine", "requirepass")
	if got := c.InfoMap(t.Context(), "server").Item("Server", "rldb_version"); got != version.Current().Version {
		t.Errorf("INFO shows the version %q", got)
	}
	if files, _ := os.ReadDir("."); len(files) > 0 {
		t.Errorf("%s was created", files[0].Name())
	}
}

func TestDirectoryKeepsData(t *testing.T) {
	for engine, args := range map[string][]string{"bitcask": nil, "lsm": {"--engine", "lsm"}} {
		t.Run(engine, func(t *testing.T) {
			checkLeaks(t)
			o := node.Options{Dir: filepath.Join(t.TempDir(), "new directory"), Args: args}
			for _, length := range []string{"1", "2"} {
				n := nodetest.Start(t, o)
				if got := n.Config().Engine; got != engine {
					t.Errorf("the engine is %s", got)
				}
				want(t, dial(t, n), length, "RPUSH", "starts", "x")
				if second, err := node.Start(o); err == nil {
					second.Close()
					t.Error("a second node has opened the directory")
				}
				n.Close()
			}
		})
	}
}

func TestSettingsFromAFile(t *testing.T) {
	ln, port := takePort(t)
	ln.Close()
	dir := t.TempDir()
	file := filepath.Join(dir, "rldb.json")
	text := fmt.Appendf(nil, `{"port": %s, "dir": %q, "log-level": "warn"}`, port, filepath.Join(dir, "data"))
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	level := new(slog.LevelVar)
	n := nodetest.Start(t, node.Options{Args: []string{"--config", file}, LogLevel: level})
	if n.Addr() != "127.0.0.1:"+port || n.Config().Engine != "bitcask" || level.Level() != slog.LevelWarn {
		t.Errorf("address %s, engine %s, level %v", n.Addr(), n.Config().Engine, level)
	}
	want(t, dial(t, n), "OK", "CONFIG", "SET", "log-level", "debug")
	if level.Level() != slog.LevelDebug {
		t.Errorf("after CONFIG SET the level is %v", level)
	}
}

// TestStartFails makes Start fail at each of its steps.
func TestStartFails(t *testing.T) {
	_, taken := takePort(t)
	missing := filepath.Join(t.TempDir(), "missing")
	flags := func(text string) node.Options { return node.Options{Args: strings.Fields(text)} }
	for _, tt := range []struct {
		name string
		o    node.Options
		want string
	}{
		{"unknown flag", flags("--nosuch 1"), "there is no such flag"},
		{"bad value", flags("--maxmemory lots"), `--maxmemory "lots"`},
		{"engine without a directory", flags("--engine lsm"), "lsm needs a data directory"},
		{"two directories", node.Options{Dir: missing, Args: []string{"--dir", missing}}, "is given twice"},
		{"Config and Args", node.Options{Config: new(conf.Config), Args: []string{"--cluster"}}, "cannot be combined"},
		{"logfile", flags("--logfile " + missing), "use Options.Logger"},
		{"pidfile", flags("--pidfile " + missing), "pidfile"},
		{"directory is a file", node.Options{Dir: os.DevNull}, os.DevNull},
		{"users", flags("--cluster --user ann nosuchrule"), "not a valid rule"},
		{"certificate", flags("--tls-port 1 --tls-cert " + missing + " --tls-key " + missing), missing},
		{"port", node.Options{Dir: t.TempDir(), Args: []string{"--port", taken}}, "--port"},
		{"metrics port", flags("--metrics-port " + taken), "--metrics-port"},
		{"peer port", flags("--cluster --peer-port " + taken), "--peer-port"},
		{"gossip port", flags("--cluster --gossip-port " + taken), "--gossip-port"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			checkLeaks(t)
			n, err := node.Start(tt.o)
			if err == nil {
				n.Close()
			}
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("the error is %v, want one with %q", err, tt.want)
			}
		})
	}
	if _, err := node.Start(flags("--port x")); !errors.As(err, new(conf.Faults)) {
		t.Errorf("%v does not wrap conf.Faults", err)
	}
}

// TestCloseWithClients stops a node from several goroutines, while clients wait at its ports.
func TestCloseWithClients(t *testing.T) {
	checkLeaks(t)
	ln, metricsPort := takePort(t)
	ln.Close()
	n := nodetest.Start(t, node.Options{Args: []string{"--metrics-port", metricsPort}})
	var clients []net.Conn
	for addr, request := range map[string]string{
		n.Addr(): "PING\r\nBLPOP k 0\r\n", ln.Addr().String(): "GET /readyz HTTP/1.1\r\nHost: x\r\n\r\n",
	} {
		c, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		c.SetDeadline(time.Now().Add(time.Minute))
		io.WriteString(c, request)
		if _, err := c.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
		clients = append(clients, c)
	}
	var stops sync.WaitGroup
	for _, stop := range []func() error{n.Close, n.Close, func() error { return n.Shutdown(t.Context()) }} {
		stops.Go(func() {
			if err := stop(); err != nil {
				t.Error(err)
			}
		})
	}
	stops.Wait()
	for _, c := range clients {
		if _, err := io.ReadAll(c); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the connection to %s is still open", c.RemoteAddr())
		}
	}
	if n.Ready() == nil {
		t.Error("a closed node is ready")
	}
}

func TestShutdownCommandIsOnlyReported(t *testing.T) {
	n := nodetest.Start(t, node.Options{})
	for range 5 { // more than the channel holds
		dial(t, n).Shutdown(t.Context())
	}
	want(t, dial(t, n), "PONG", "PING")
	n.Close()
	reports := 0
	for range n.ShutdownRequests() {
		reports++
	}
	if reports == 0 {
		t.Error("SHUTDOWN was not reported")
	}
}

// TestClusterInOneProcess uses a cluster as soon as StartCluster returns, and after one of its nodes has stopped.
func TestClusterInOneProcess(t *testing.T) {
	checkLeaks(t)
	nodes := nodetest.StartCluster(t, 3, node.Options{
		Args: []string{"--requirepass", "secret", "--forward", "--cluster-node-timeout", "10000"}, // the machine may be busy
	})
	for i, n := range nodes {
		c := dial(t, n)
		for k := range 10 {
			want(t, c, strconv.Itoa(i+1), "HINCRBY", fmt.Sprint("key", k), "visits", 1)
		}
		c.Close()
	}
	if err := nodes[0].Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	c := dial(t, nodes[1])
	for k := range 10 {
		want(t, c, "4", "HINCRBY", fmt.Sprint("key", k), "visits", 1)
	}
	if nodes[1].SafeToStop() == nil {
		t.Error("a second node of three is safe to stop")
	}
}
