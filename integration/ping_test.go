package integration

import (
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// TestPing: "rldb ping" exits with 0 exactly if a node answers.
func TestPing(t *testing.T) {
	skipIfRedis(t)
	open := startNode(t, nodeOptions{noRace: true})
	locked := startNode(t, nodeOptions{noRace: true, requirepass: "pass"})
	config := filepath.Join(t.TempDir(), "node.json")
	must(t, os.WriteFile(config, []byte(`{"port": `+locked.port()+`, "requirepass": "pass"}`), 0o600))
	for _, test := range []struct {
		args string
		code int
		want string
	}{
		{open.addr, 0, "PONG"},
		{"--port " + open.port(), 0, "PONG"},
		{"127.0.0.1 --port " + open.port(), 0, "PONG"},
		{"--bind * --port " + open.port(), 0, "PONG"},
		{"--config " + config, 0, "PONG"},
		{locked.addr + " --requirepass pass", 0, "PONG"},
		{locked.addr, 1, "NOAUTH"},
		{locked.addr + " --requirepass wrong", 1, "WRONGPASS"},
		{localAddr(freePort(t)), 1, "refused"},
		{startFakeServer(t, "nonsense\r\n"), 1, "rldb ping:"},
		{"--ready " + open.addr, 0, "ready"},
		{locked.addr + " --requirepass pass --ready", 0, "ready"},
		{"--ready " + locked.addr, 1, "NOAUTH"},
		{"--safe-to-stop " + open.addr, 1, "not safe to stop: it is in no cluster"},
		{"--ready " + startFakeServer(t, "$30\r\n# Cluster\r\ncluster_enabled:1\r\n\r\n"), 1, "does not report"},
		{"--nosuch", 2, "no such flag"},
		{"--help", 0, "Usage: rldb ping"},
	} {
		out, errs, code := runBinary(t, append([]string{"ping"}, strings.Fields(test.args)...)...)
		out += errs
		if code != test.code || !strings.Contains(out, test.want) {
			t.Errorf("rldb ping %s exits with %d and prints %q, want code %d and %q", test.args, code, out, test.code,
				test.want)
		}
		if lines := strings.Count(out, "\n"); test.code == 1 && lines != 1 {
			t.Errorf("rldb ping %s prints %d lines, want 1: %s", test.args, lines, out)
		}
	}
}

// TestPortInUse: a node whose port is in use says which setting chooses another.
func TestPortInUse(t *testing.T) {
	skipIfRedis(t)
	port := freePort(t)
	l, err := net.Listen("tcp", localAddr(port))
	must(t, err)
	defer l.Close()
	p := strconv.Itoa(port)
	out, errs, code := runBinary(t, "--engine", "memory", "--port", p)
	want := "port " + p + " is in use: stop the program that has it, or choose another port with --port"
	if code == 0 || !strings.Contains(out+errs, want) {
		t.Errorf("rldb exits with %d and prints %q, want an error with %q", code, out+errs, want)
	}
}
