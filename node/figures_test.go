package node

import (
	"bufio"
	"fmt"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/rldb/rldb/metrics"
)

// TestMetricsOfANode checks that /metrics shows what a client has done.
func TestMetricsOfANode(t *testing.T) {
	n, err := Start(Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	c, err := net.Dial("tcp", n.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	fmt.Fprint(c, "SET k v\r\nGET k\r\nGET\r\n")
	r := bufio.NewReader(c)
	for range 4 {
		if _, err := r.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	fmt.Fprint(c, "PING\r\n") // once it answers, the commands before it are counted
	if line, err := r.ReadString('\n'); err != nil || line != "+PONG\r\n" {
		t.Fatal(line, err)
	}
	w := httptest.NewRecorder()
	metrics.Handler(n.commands.Metrics).ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	for _, line := range []string{
		`rldb_commands_total{cmd="get"} 1`, `rldb_commands_rejected_total{cmd="get"} 1`, `rldb_commands_total{cmd="set"} 1`,
		`rldb_command_duration_seconds_count{cmd="set"} 1`, `rldb_error_replies_total{code="ERR"} 1`,
		"rldb_keyspace_hits_total 1", "rldb_connected_clients 1", "rldb_connections_total 1", "rldb_keys 1",
		`redis_version="7.2.4",engine="bitcask"`,
	} {
		if !strings.Contains(w.Body.String(), line) {
			t.Errorf("/metrics lacks %s", line)
		}
	}
	if strings.Contains(w.Body.String(), "rldb_catching_up") {
		t.Error("a standalone node has figures of replication")
	}
}

func TestMetricsOfANodeOfACluster(t *testing.T) {
	n, err := Start(Options{Dir: t.TempDir(), Args: []string{"--cluster"}})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	w := httptest.NewRecorder()
	metrics.Handler(n.commands.Metrics).ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	for _, line := range []string{"rldb_hints 0", `rldb_quorum_failures_total{code="NOQUORUM"} 0`, "rldb_catching_up ",
		`rldb_members{health="down"} 0`, "rldb_security_changing 0"} {
		if !strings.Contains(w.Body.String(), line) {
			t.Errorf("/metrics lacks %s", line)
		}
	}
}
