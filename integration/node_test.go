package integration

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// nodeOptions are the options of a single server that tests vary. With the zero value it is a node like that of
// TestDifferential: with the race detector, the memory engine and no password.
type nodeOptions struct {
	binary      string     // "": the binary under test
	noRace      bool       // without the race detector, for tests that measure memory
	clock       *wallClock // the wall clock of the process; nil: the machine's
	output      *os.File   // standard output and error; nil: process.log
	requirepass string
	unixsocket  string
	maxmemory   string
	maxclients  int
	metricsPort int
	tlsPort     int
	tlsCert     string
	tlsKey      string
	tlsCA       string
	tlsClients  string   // tls-auth-clients: yes, no or optional
	engine      string   // "": memory; "default": no --engine flag
	dir         string   // the data directory; "": "data" in the process's directory
	flags       []string // further flags
}

// commonFlags are the flags that rldb and redis-server spell alike.
func (o nodeOptions) commonFlags() []string {
	var args []string
	add := func(name, value string) {
		if value != "" && value != "0" {
			args = append(args, name, value)
		}
	}
	add("--requirepass", o.requirepass)
	add("--unixsocket", o.unixsocket)
	add("--maxmemory", o.maxmemory)
	add("--maxclients", strconv.Itoa(o.maxclients))
	add("--tls-port", strconv.Itoa(o.tlsPort))
	if o.tlsPort != 0 {
		args = append(args, "--tls-cert-file", o.tlsCert, "--tls-key-file", o.tlsKey,
			"--tls-ca-cert-file", o.tlsCA, "--tls-auth-clients", o.tlsClients)
	}
	return append(args, o.flags...)
}

func (o nodeOptions) redisArgs(port int) []string {
	appendOnly := "yes" // both servers then report a log in INFO
	if cmp.Or(o.engine, "memory") == "memory" {
		appendOnly = "no"
	}
	args := []string{
		"--port", strconv.Itoa(port), "--save", "", "--appendonly", appendOnly,
		"--enable-debug-command", "local",
	}
	return append(args, o.commonFlags()...)
}

func (o nodeOptions) rldbArgs(port int) []string {
	args := []string{"--port", strconv.Itoa(port)}
	if engine := cmp.Or(o.engine, "memory"); engine != "default" {
		args = append(args, "--engine", engine)
	}
	if o.dir != "" {
		args = append(args, "--dir", o.dir)
	}
	if o.metricsPort != 0 {
		args = append(args, "--metrics-port", strconv.Itoa(o.metricsPort))
	}
	args = append(args, o.commonFlags()...)
	return append(args, strings.Fields(os.Getenv("RLDB_ARGS"))...)
}

// command makes the command that starts the binary under test on a port, in a new directory.
func (o nodeOptions) command(t testing.TB, port int) *exec.Cmd {
	t.Helper()
	path, args := o.binary, o.rldbArgs(port)
	switch {
	case path != "":
	case o.clock != nil:
		path = clockBinaryPath(t)
	default:
		path = nodeBinary(t, o.noRace)
	}
	if testingRedis() {
		args = o.redisArgs(port)
	}
	cmd := exec.Command(path, args...)
	cmd.Dir, cmd.Env = t.TempDir(), childEnv()
	if o.clock != nil {
		cmd.Env = append(cmd.Env, o.clock.env())
	}
	if o.output != nil {
		cmd.Stdout, cmd.Stderr = o.output, o.output
	}
	return cmd
}

// startNode starts the binary under test and waits until it answers. The end of the test stops it.
func startNode(t testing.TB, o nodeOptions) *process {
	t.Helper()
	return startServer(t, "rldb", func(port int) *exec.Cmd { return o.command(t, port) })
}

// startRedis starts a redis-server to compare with, as startNode does. o.binary may name another program with the same
// flags.
func startRedis(t testing.TB, o nodeOptions) *process {
	t.Helper()
	path := findProgram(t, cmp.Or(o.binary, "redis-server"))
	return startServer(t, "redis-server", func(port int) *exec.Cmd {
		cmd := exec.Command(path, o.redisArgs(port)...)
		cmd.Dir, cmd.Env = t.TempDir(), childEnv()
		return cmd
	})
}

var (
	memoryEngine   = []string{"memory"}
	durableEngines = []string{"bitcask", "lsm"} // which store data on the disk
	allEngines     = []string{"memory", "bitcask", "lsm"}
)

// forEachEngine runs a test with each engine.
func forEachEngine(t *testing.T, engines []string, test func(t *testing.T, engine string)) {
	if testingRedis() && !slices.Contains(engines, "memory") {
		t.Skip("RLDB_SUBJECT is redis-server, which has no engines")
	}
	for _, engine := range engines {
		t.Run(engine, func(t *testing.T) { test(t, engine) })
	}
}

// memoryOrAll returns the memory engine, and all engines in the long form.
func memoryOrAll() []string {
	if soak() {
		return allEngines
	}
	return memoryEngine
}

// startServer starts a server on a free port and waits until it answers. Another program may take the port before the
// server does: then it tries two more.
func startServer(t testing.TB, name string, command func(port int) *exec.Cmd) *process {
	t.Helper()
	for try := 1; ; try++ {
		port := freePort(t)
		p := startProcess(t, name, localAddr(port), command(port))
		err := p.waitReady()
		if err == nil {
			return p
		}
		portTaken := strings.Contains(strings.ToLower(p.log.String()), "address already in use")
		if !p.exited() || !portTaken || try == 3 {
			t.Fatalf("%s did not become ready: %v\n%s", name, err, p.log.tail(40))
		}
		p.ended = true
	}
}

// startMustFail starts the binary under test, which must exit with an error, and returns what it printed.
func startMustFail(t testing.TB, o nodeOptions) string {
	t.Helper()
	p := startProcess(t, "rldb", "", o.command(t, freePort(t)))
	p.ended = true
	select {
	case <-p.done:
	case <-time.After(startTimeout):
		p.kill()
		t.Errorf("the node started, and should have refused to:\n%s", p.log)
	}
	if p.err == nil {
		t.Error("the node exited with code 0, want an error")
	}
	return p.log.String()
}

// runBinary runs the binary under test to its end, and returns what it printed and its exit code.
func runBinary(t testing.TB, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	path := nodeBinary(t, false) // first, because building it may take longer than the timeout
	ctx, cancel := context.WithTimeout(t.Context(), toolTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, args...)
	var out, errs bytes.Buffer
	cmd.Dir = t.TempDir()
	cmd.Env = childEnv()
	cmd.Stdout = &out
	cmd.Stderr = &errs
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return out.String(), errs.String(), cmd.ProcessState.ExitCode()
}

// skipIfRedis skips a test of what redis-server does not have, when the tests run against one to test themselves.
func skipIfRedis(t testing.TB) {
	t.Helper()
	if testingRedis() {
		t.Skip("RLDB_SUBJECT is redis-server")
	}
}

// reservedPorts are the ports that freePort has returned or tried. A node that does not run keeps its port.
var reservedPorts sync.Map

// freePort returns a free port P, of which P+10000 and P+20000 are free, too: a member of a cluster uses them for the
// other members. All three are below the ports that the system gives to clients, so that no client takes them while a
// node is down.
func freePort(t testing.TB) int {
	t.Helper()
	for range 1000 {
		port := 3000 + rand.IntN(7000)
		if _, taken := reservedPorts.LoadOrStore(port, true); !taken && portsFree(port) {
			return port
		}
	}
	t.Fatal("found no free port in 1000 tries")
	return 0
}

func portsFree(port int) bool {
	for _, p := range []int{port, port + 10000, port + 20000} {
		l, err := net.Listen("tcp", localAddr(p))
		if err != nil {
			return false
		}
		l.Close()
	}
	u, err := net.ListenPacket("udp", localAddr(port+20000))
	if err != nil {
		return false
	}
	u.Close()
	return true
}

func localAddr(port int) string { return fmt.Sprint("127.0.0.1:", port) }

func (p *process) port() string {
	_, port, _ := net.SplitHostPort(p.addr)
	return port
}
