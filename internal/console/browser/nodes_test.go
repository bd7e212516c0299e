package browser

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	password = "a password"
	patience = 2 * time.Minute // the machine may be busy
)

var binary = os.Getenv("RLDB_SUBJECT")

func TestMain(m *testing.M) {
	if binary == "" {
		dir, err := os.MkdirTemp("", "rldb-browser")
		if err != nil {
			panic(err)
		}
		defer os.RemoveAll(dir)
		binary = filepath.Join(dir, "rldb")
		if out, err := exec.Command("go", "build", "-C", "../../..", "-o", binary, ".").CombinedOutput(); err != nil {
			panic(fmt.Sprintf("building rldb: %v\n%s", err, out))
		}
	}
	m.Run()
}

// node is a process of rldb.
type node struct {
	t             *testing.T
	addr, console string
	args          []string
	process       *exec.Cmd
}

// startNode starts the i-th node of a test.
func startNode(t *testing.T, i int, args ...string) *node {
	port, metrics := strconv.Itoa(7451+i), strconv.Itoa(7471+i)
	n := &node{t: t, addr: "127.0.0.1:" + port, console: "http://127.0.0.1:" + metrics + "/"}
	n.args = append([]string{"--port", port, "--metrics-port", metrics, "--dir", t.TempDir(), "--requirepass", password}, args...)
	n.start()
	t.Cleanup(n.kill)
	return n
}

func (n *node) start() {
	n.process = exec.Command(binary, append(n.args, "--log-level", "error")...)
	n.process.Env = []string{} // a node takes variables such as RLDB_SUBJECT for settings
	n.process.Stderr = n.t.Output()
	if err := n.process.Start(); err != nil {
		n.t.Fatal(err)
	}
	eventually(n.t, func() error {
		answer, err := http.Get(n.console + "readyz")
		if err == nil {
			answer.Body.Close()
		}
		return err
	})
}

func (n *node) kill() {
	n.process.Process.Kill()
	n.process.Wait()
}

// eventually waits until a function succeeds.
func eventually(t *testing.T, try func() error) {
	t.Helper()
	deadline, tick := time.After(patience), time.Tick(20*time.Millisecond)
	for err := try(); err != nil; err = try() {
		select {
		case <-tick:
		case <-deadline:
			t.Fatal(err)
		}
	}
}

// send sends commands on one connection. Each reply must be one line, and no error.
func (n *node) send(commands ...[]string) error {
	c, err := net.Dial("tcp", n.addr)
	if err != nil {
		return err
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(patience))
	commands = append([][]string{{"AUTH", password}}, commands...)
	var request strings.Builder
	for _, words := range commands {
		fmt.Fprintf(&request, "*%d\r\n", len(words))
		for _, word := range words {
			fmt.Fprintf(&request, "$%d\r\n%s\r\n", len(word), word)
		}
	}
	if _, err := io.WriteString(c, request.String()); err != nil {
		return err
	}
	replies := bufio.NewReader(c)
	for _, words := range commands {
		reply, err := replies.ReadString('\n')
		if err != nil || reply[0] == '-' {
			return fmt.Errorf("%.80q: %q, %v", words, reply, err)
		}
	}
	return nil
}

func (n *node) do(commands ...[]string) {
	n.t.Helper()
	if err := n.send(commands...); err != nil {
		n.t.Fatal(err)
	}
}

// load writes 20,000 keys again and again until the test ends. It goes on after errors, because tests kill nodes.
func (n *node) load() {
	var writer sync.WaitGroup
	n.t.Cleanup(writer.Wait)
	writer.Go(func() {
		tick := time.Tick(50 * time.Millisecond)
		for i := 0; n.t.Context().Err() == nil; <-tick {
			var batch [][]string
			for range 100 {
				batch = append(batch, []string{"SET", fmt.Sprint("session:", i%20_000), strings.Repeat("v", 40)})
				i++
			}
			n.send(batch...)
		}
	})
}
