package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// logBuffer keeps the last 4 MB that a process has written.
type logBuffer struct {
	mu   sync.Mutex
	text []byte
}

func (b *logBuffer) Write(p []byte) (int, error) {
	const size = 4 << 20
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text = append(b.text, p...)
	if extra := len(b.text) - size; extra > 0 {
		b.text = append(b.text[:0], b.text[extra:]...)
	}
	return len(p), nil
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return string(b.text)
}

// tail returns the last n lines.
func (b *logBuffer) tail(n int) string {
	lines := strings.SplitAfter(b.String(), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "")
}

// process is a running server.
type process struct {
	name  string
	addr  string // where it serves clients
	dir   string // its working directory
	cmd   *exec.Cmd
	log   *logBuffer    // its standard output and error
	done  chan struct{} // closed when the process has exited
	err   error         // of Wait, valid once done is closed
	ended bool          // the test has ended the process: an exit is no error any more
}

// startProcess starts a server that will listen on addr. At the end of the test the server is stopped, and its log is
// shown if the test failed.
func startProcess(t testing.TB, name, addr string, cmd *exec.Cmd) *process {
	t.Helper()
	p := &process{name: name, addr: addr, dir: cmd.Dir, cmd: cmd, log: &logBuffer{}, done: make(chan struct{})}
	if cmd.Stdout == nil {
		cmd.Stdout, cmd.Stderr = p.log, p.log
	}
	cmd.SysProcAttr = childAttr()
	if err := cmd.Start(); err != nil {
		t.Fatalf("starting %s: %v", name, err)
	}
	go func() {
		p.err = cmd.Wait()
		close(p.done)
	}()
	t.Cleanup(func() {
		p.stop(t)
		if t.Failed() {
			t.Logf("end of the log of %s (%v):\n%s", name, cmd.Args, p.log.tail(60))
		}
	})
	return p
}

func (p *process) exited() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// waitReady waits until the server answers PING. It returns an error if the server exits.
func (p *process) waitReady() error {
	err := waitUntil(startTimeout, func() error {
		if p.exited() {
			return nil
		}
		c, err := dial(p.addr)
		if err != nil {
			return err
		}
		defer c.Close()
		reply, err := c.do("PING")
		if err != nil {
			return err
		}
		if text := reply.str(); text != "PONG" && !strings.HasPrefix(text, "NOAUTH") {
			return fmt.Errorf("the reply to PING is %q", reply.raw)
		}
		return nil
	})
	if p.exited() {
		return fmt.Errorf("it has exited: %v", p.err)
	}
	return err
}

// stop ends the process with SIGTERM and checks how it exits. It does nothing if the test has ended the process
// already.
func (p *process) stop(t testing.TB) {
	t.Helper()
	if p.ended {
		return
	}
	if p.exited() {
		t.Errorf("%s exited before the test stopped it: %v", p.name, p.err)
	}
	p.signal(t, syscall.SIGTERM)
	p.waitExit(t)
}

func (p *process) signal(t testing.TB, sig os.Signal) {
	t.Helper()
	if err := p.cmd.Process.Signal(sig); err != nil && !errors.Is(err, os.ErrProcessDone) {
		t.Errorf("sending %v to %s: %v", sig, p.name, err)
	}
}

// waitExit fails the test unless the process exits in time, with code 0, and without a data race or a panic in its log.
func (p *process) waitExit(t testing.TB) {
	t.Helper()
	p.ended = true
	select {
	case <-p.done:
	case <-time.After(stopTimeout):
		t.Errorf("%s still runs %v after it was told to stop", p.name, stopTimeout)
		p.kill()
	}
	p.checkExit(t, p.err)
}

// kill ends the process at once.
func (p *process) kill() {
	p.ended = true
	p.cmd.Process.Kill()
	<-p.done
}

// checkExit fails the test if exitProblems finds something.
func (p *process) checkExit(t testing.TB, exit error) {
	t.Helper()
	for _, problem := range exitProblems(exit, p.log.String()) {
		t.Errorf("%s %s", p.name, problem)
	}
}

// exitProblems describes what is wrong with how a process exited, and with what it logged.
func exitProblems(exit error, log string) []string {
	var out []string
	if exit != nil {
		out = append(out, fmt.Sprintf("exited with %v, want exit code 0", exit))
	}
	for _, sign := range []string{"WARNING: DATA RACE", "panic: ", "fatal error: ", "[signal SIG"} {
		if i := strings.Index(log, sign); i >= 0 {
			out = append(out, fmt.Sprintf("logged %q:\n%s", sign,
				strings.TrimSpace(log[max(0, i-500):min(len(log), i+6000)])))
		}
	}
	return out
}

// childEnv is the environment for started programs: without RLDB_ variables, which are settings of the tests here,
// and would be settings of a node there.
func childEnv() []string {
	env := slices.DeleteFunc(os.Environ(), func(s string) bool { return strings.HasPrefix(s, "RLDB_") })
	return append(env, "GORACE=halt_on_error=1 exitcode=66 atexit_sleep_ms=0") // by default each exit takes a second
}

// commandTimeout is for a program that a test runs to its end. Docker may build an image meanwhile.
const commandTimeout = 5 * time.Minute

// runCommand runs a program that must succeed, and returns what it printed. It works in functions for t.Cleanup, too.
func runCommand(t testing.TB, name string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = childEnv()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}
