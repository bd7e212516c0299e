package integration

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// sharedConf is a redis.conf for both servers.
const sharedConf = `# It's a comment.
bind 127.0.0.1
dir .
save 900 1
save "300 10"
appendfsync always
TIMEOUT 1
timeout 700
maxmemory 2GB
loglevel verbose
logfile 'the log'
pidfile pid
masterauth "a\x41\n\q\" '"
masteruser a'b\' \n'
notify-keyspace-events "Ex"
client-output-buffer-limit normal 1gb 1m 30
client-output-buffer-limit pubsub 64mb 16mb 90
cluster-announce-ip 10.0.0.1
cluster-announce-port 7000
rename-command FLUSHALL ""
user reader on >"p w" ~r:* +get
lazyfree-lazy-expire yes
`

func writeConf(t *testing.T, text string) (name string) {
	name = filepath.Join(t.TempDir(), "redis.conf")
	must(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

// startWithConf starts a program in a new directory, with arguments in redis-server's forms.
func startWithConf(t *testing.T, program, file string, env ...string) *process {
	return startServer(t, filepath.Base(program), func(port int) *exec.Cmd {
		cmd := exec.Command(program, file, "--port "+strconv.Itoa(port), "--maxclients", "5", "--maxclients", "77", "--save", "60", "1")
		cmd.Dir, cmd.Env = t.TempDir(), append(childEnv(), env...)
		return cmd
	})
}

// compareConfigured compares the replies that depend on sharedConf.
func compareConfigured(t *testing.T, node, redis *process) {
	t.Helper()
	var commands [][]string
	for key := range strings.FieldsSeq(`bind appendfsync timeout maxmemory maxclients loglevel masterauth masteruser
		notify-keyspace-events client-output-buffer-limit cluster-announce-ip cluster-announce-port`) {
		commands = append(commands, []string{"CONFIG", "GET", key})
	}
	commands = append(commands, []string{"FLUSHALL"}, []string{"ACL", "USERS"}, []string{"AUTH", "reader", "p w"},
		[]string{"GET", "r:1"}, []string{"GET", "other"})
	ours, theirs := mustDial(t, node.addr), mustDial(t, redis.addr)
	for _, args := range commands {
		got, err := ours.do(args...)
		must(t, err)
		want, err := theirs.do(args...)
		must(t, err)
		if !bytes.Equal(got.raw, want.raw) {
			t.Errorf("%q: %q, and from Redis %q", args, got.raw, want.raw)
		}
	}
}

// TestRedisConfBesideRedis gives both servers one file. Then each starts with the file that the other has rewritten.
func TestRedisConfBesideRedis(t *testing.T) {
	rldb, redisServer := nodeBinary(t, false), findProgram(t, "redis-server")
	ours, theirs := writeConf(t, sharedConf), writeConf(t, sharedConf)
	node, redis := startWithConf(t, rldb, ours), startWithConf(t, redisServer, theirs)
	compareConfigured(t, node, redis)
	for _, p := range []*process{node, redis} {
		c := mustDial(t, p.addr)
		c.mustDo(t, "CONFIG", "SET", "loglevel", "warning", "masterauth", "\xff \"\\\r\n", "appendfsync", "everysec",
			"client-output-buffer-limit", "pubsub 1gb 2 3")
		c.mustDo(t, "CONFIG", "REWRITE")
		p.kill()
	}
	compareConfigured(t, startWithConf(t, rldb, theirs), startWithConf(t, redisServer, ours))
}

// TestRedisDefaultsAreAccepted starts a node with each setting that redis-server shows.
func TestRedisDefaultsAreAccepted(t *testing.T) {
	skipIfRedis(t)
	redis := startWithConf(t, findProgram(t, "redis-server"), writeConf(t, "bind 127.0.0.1"))
	all := mustDial(t, redis.addr).mustDo(t, "CONFIG", "GET", "*").elems
	if len(all) < 300 {
		t.Fatalf("redis-server shows only %d settings", len(all)/2)
	}
	var text strings.Builder
	for ; len(all) > 0; all = all[2:] {
		fmt.Fprintf(&text, "%s %q\n", all[0].str(), all[1].str())
	}
	startWithConf(t, nodeBinary(t, false), writeConf(t, text.String())).kill()
}

// TestSupervised checks what a service manager sees: messages, the pidfile and the logfile.
func TestSupervised(t *testing.T) {
	skipIfRedis(t)
	socket := filepath.Join(t.TempDir(), "n")
	systemd, err := net.ListenPacket("unixgram", socket)
	must(t, err)
	defer systemd.Close()
	must(t, systemd.SetDeadline(time.Now().Add(startTimeout)))
	expect := func(want string) {
		b := make([]byte, 1000)
		n, _, err := systemd.ReadFrom(b)
		for err == nil && bytes.HasPrefix(b[:n], []byte("EXTEND_TIMEOUT_USEC=")) {
			n, _, err = systemd.ReadFrom(b)
		}
		if first, _, _ := strings.Cut(string(b[:n]), "\n"); first != want {
			t.Fatalf("systemd got %q and %v, want %s", b[:n], err, want)
		}
	}

	p := startWithConf(t, nodeBinary(t, false), writeConf(t, sharedConf+"supervised auto\ndaemonize yes"), "NOTIFY_SOCKET="+socket)
	expect("READY=1")
	if pid, err := os.ReadFile(filepath.Join(p.dir, "pid")); string(pid) != fmt.Sprintln(p.cmd.Process.Pid) {
		t.Errorf("the pidfile has %q (%v)", pid, err)
	}
	p.stop(t)
	expect("STOPPING=1")
	if _, err := os.Stat(filepath.Join(p.dir, "pid")); err == nil {
		t.Error("the pidfile stays")
	}
	if log, err := os.ReadFile(filepath.Join(p.dir, "the log")); bytes.Count(log, []byte("lazyfree-lazy-expire")) != 1 {
		t.Errorf("the log does not list an ignored directive once (%v):\n%s", err, log)
	}
}

func TestUserLinesAreChecked(t *testing.T) {
	skipIfRedis(t)
	file := writeConf(t, "bind 127.0.0.1\nrequirepass hush\nuser a on hush\nuser b \"\" +nosuch\nuser default on nopass")
	_, stderr, code := runBinary(t, file, "--port", strconv.Itoa(freePort(t)))
	for _, want := range []string{":3: user: word 4 is not a valid rule", ":4: user: Error in applying operation '+nosuch'",
		":5: user: default has nopass"} {
		if code != 1 || !strings.Contains(stderr, want) || strings.Contains(stderr, "hush") {
			t.Errorf("exit code %d, want 1 and %q in:\n%s", code, want, stderr)
		}
	}
}
