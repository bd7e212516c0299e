package overview

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"
)

// fakeNode is a member that answers from a table.
type fakeNode struct {
	id, addr string
	listener net.Listener

	mu      sync.Mutex
	replies map[string]string // by the beginning of the command; nil: it hangs
	conns   []net.Conn
	unknown []string // the commands that it has refused
}

func bulk(s string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(s), s) }

func startFake(t *testing.T, id string) *fakeNode {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n := &fakeNode{id: id, addr: l.Addr().String(), listener: l}
	t.Cleanup(n.kill)
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			n.mu.Lock()
			n.conns = append(n.conns, conn)
			n.mu.Unlock()
			go n.serve(conn)
		}
	}()
	return n
}

func (n *fakeNode) serve(conn net.Conn) {
	in := bufio.NewReader(conn)
	for {
		var count, size int
		if _, err := fmt.Fscanf(in, "*%d\r\n", &count); err != nil {
			return
		}
		command := ""
		for range count {
			fmt.Fscanf(in, "$%d\r\n", &size)
			word := make([]byte, size+2)
			io.ReadFull(in, word)
			command += strings.ToLower(string(word[:size])) + " "
		}
		io.WriteString(conn, n.replyTo(command))
	}
}

func (n *fakeNode) replyTo(command string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.replies == nil {
		return ""
	}
	for prefix, reply := range n.replies {
		if strings.HasPrefix(command, prefix) {
			return reply
		}
	}
	n.unknown = append(n.unknown, command)
	return "-ERR unknown command\r\n"
}

func (n *fakeNode) set(replies map[string]string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.replies = replies
}

func (n *fakeNode) kill() {
	n.listener.Close()
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, conn := range n.conns {
		conn.Close()
	}
}

var healthyInfo = fields{
	"rldb_version": "0.3.0", "cluster_enabled": "1", "rldb_cluster_id": "c", "rldb_cluster_state": "ok", "rldb_n": "3",
	"rldb_ready": "1", "rldb_safe_to_stop": "1", "rldb_my_keys": "10", "rldb_rebalance_state": "idle",
	"rldb_catching_up": "0", "rldb_hints_waiting": "0", "rldb_view_epoch": "5",
}

// show makes a node report healthy fields with some changes, and a view in which one member may be down.
func (n *fakeNode) show(all []*fakeNode, down *fakeNode, changes fields) {
	f := maps.Clone(healthyInfo)
	maps.Copy(f, changes)
	info, lines := "", ""
	for name, value := range f {
		if value != "" {
			info += name + ":" + value + "\r\n"
		}
	}
	for i, m := range all {
		flags, served := "master", fmt.Sprint(i)
		if m == n {
			flags = "myself,master"
		} else if m == down {
			flags, served = "master,fail", ""
		}
		lines += fmt.Sprintf("%s %s@1 %s - 0 0 5 connected %s\n", m.id, m.addr, flags, served)
	}
	n.set(map[string]string{"info server": bulk(info), "info keyspace": bulk("db0:keys=7,expires=0\r\n"), "cluster nodes": bulk(lines)})
}

func startFakes(t *testing.T) []*fakeNode {
	all := []*fakeNode{startFake(t, "a"), startFake(t, "b"), startFake(t, "c")}
	for _, n := range all {
		n.show(all, nil, nil)
	}
	return all
}

func newClient(t *testing.T, addr string, timeout time.Duration) *Client {
	c := New(Options{Addr: addr, Timeout: timeout})
	t.Cleanup(c.Close)
	return c
}

func gather(t *testing.T, c *Client) (*Cluster, map[string]Member) {
	t.Helper()
	state, err := c.Gather(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	byID := map[string]Member{}
	for _, m := range state.Members {
		byID[m.ID] = m
	}
	return state, byID
}

func TestVerdicts(t *testing.T) {
	all := startFakes(t)
	for _, tt := range []struct {
		changes fields // of member b
		verdict Verdict
		problem string
	}{
		{nil, Healthy, ""},
		{fields{"rldb_safe_to_stop": "0"}, Healthy, ""},
		{fields{"rldb_ready": "0", "rldb_ready_why": "a: b"}, Degraded, "is not ready: a: b"},
		{fields{"rldb_ready": ""}, Degraded, "does not report whether it is ready"},
		{fields{"rldb_hints_waiting": "3"}, Degraded, "keeps 3 records"},
		{fields{"aof_last_write_status": "err"}, Degraded, "cannot write"},
		{fields{"rldb_engine_bitcask_corrupt_entries": "1"}, Degraded, "damaged"},
		{fields{"maxmemory": "5", "used_memory": "6", "maxmemory_policy": "noeviction"}, Degraded, "maxmemory"},
		{fields{"maxmemory": "5", "used_memory": "6", "maxmemory_policy": "allkeys-lru"}, Healthy, ""},
		{fields{"rldb_rebalance_state": "moving", "rldb_view_epoch": "4"}, Degraded, "the members are changing"},
		{fields{"rldb_cluster_id": "other"}, Degraded, "is not in this cluster"},
		{fields{"rldb_version": ""}, Degraded, "is unreachable: it is no rldb node"},
		{fields{"rldb_cluster_state": "fail", "rldb_view_epoch": "4"}, Degraded, "cannot carry out commands"},
		{fields{"rldb_cluster_state": "fail", "rldb_view_epoch": "6", "rldb_cluster_slots_ok": "16000"}, Failing, "fail on 384 slots"},
		{fields{"rldb_n": "5", "rldb_view_epoch": "6"}, Degraded, "too few members for 5 copies"},
	} {
		all[1].show(all, nil, tt.changes)
		state, _ := gather(t, newClient(t, all[0].addr, time.Minute))
		if state.Verdict != tt.verdict || !strings.Contains(strings.Join(state.Problems, "\n"), tt.problem) {
			t.Errorf("with %v: %s %q, want %s %q", tt.changes, state.Verdict, state.Problems, tt.verdict, tt.problem)
		}
	}
}

func TestOlderMember(t *testing.T) {
	all := startFakes(t)
	all[0].show(all, nil, fields{"rldb_ready": "", "rldb_safe_to_stop": "", "rldb_my_keys": ""})
	state, members := gather(t, newClient(t, all[0].addr, time.Minute))
	if m := members["a"]; m.Ready != nil || m.SafeToStop != nil || m.Memory != nil || *m.Keys != 7 || *state.Keys != 27 {
		t.Errorf("the member is %+v, and the cluster has %d keys", m, *state.Keys)
	}
}

// TestNoFailingCommands: a watcher must not add to the error replies that operators have alerts on.
func TestNoFailingCommands(t *testing.T) {
	for lacks, changes := range map[string]fields{"cluster": {"cluster_enabled": "0"}, "cluster ring": {"rldb_my_keys": ""}} {
		n := startFake(t, "a")
		n.show([]*fakeNode{n}, nil, changes)
		gather(t, newClient(t, n.addr, time.Minute))
		n.mu.Lock()
		if refused := strings.Join(n.unknown, ","); strings.Contains(refused, lacks) {
			t.Errorf("a node without %q gets %s", lacks, refused)
		}
		n.mu.Unlock()
	}
}

// TestFirstMemberFails has a timeout beyond the test's, so it ends only if Gather does not wait for a member that is down.
func TestFirstMemberFails(t *testing.T) {
	for name, fail := range map[string]func(*fakeNode){"killed": (*fakeNode).kill, "hung": func(n *fakeNode) { n.set(nil) }} {
		all := startFakes(t)
		c := newClient(t, all[0].addr, time.Hour)
		gather(t, c)
		fail(all[0])
		all[1].show(all, all[0], nil)
		all[2].show(all, all[0], nil)
		state, members := gather(t, c)
		if m := members["a"]; m.Health != Down || m.Error == "" || m.Ready != nil || state.Verdict != Degraded || *state.Keys != 20 {
			t.Errorf("%s: the cluster is %s, and the member %+v", name, state.Verdict, m)
		}
	}
}

func TestMemberThatOnlyOthersReach(t *testing.T) {
	all := startFakes(t)
	all[2].kill()
	state, members := gather(t, newClient(t, all[0].addr, time.Minute))
	if members["c"].Health != Unreachable || state.Verdict != Degraded || state.Keys != nil {
		t.Errorf("got %+v", state)
	}
}

func TestNoAnswer(t *testing.T) {
	n := startFake(t, "a")
	_, err := newClient(t, n.addr, 50*time.Millisecond).Gather(t.Context())
	if err == nil || !strings.Contains(err.Error(), "no answer within 50ms") {
		t.Errorf("a node that hangs: %v", err)
	}
	for reply, want := range map[string]error{"-NOAUTH x": ErrLogin, "-WRONGPASS x": ErrLogin, "-NOPERM x": ErrRights} {
		n.set(map[string]string{"": reply + "\r\n"})
		if _, err := newClient(t, n.addr, time.Minute).Gather(t.Context()); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", reply, err, want)
		}
	}
}

func TestRates(t *testing.T) {
	read := func(run, at, get string) *Counters {
		return countersOf(fields{"run_id": run, "server_time_usec": at, "cmdstat_get": get, "cmdstat_cluster|nodes": "calls=" + at})
	}
	old := read("x", "1000000", "calls=10,usec=100,rejected_calls=0,failed_calls=0")
	const later = "calls=110,usec=600,rejected_calls=1,failed_calls=3"
	if got, want := read("x", "3000000", later).since(old), (&Rates{Commands: 50, Errors: 2, Latency: new(5.0)}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for name, c := range map[string]*Counters{
		"restarted": read("y", "3000000", later), "reset": read("x", "3000000", "calls=1"), "no time": read("x", "1000000", later),
	} {
		if got := c.since(old); got != nil {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func FuzzParseNodes(f *testing.F) {
	f.Add("a ::1:7000@17000,db1 myself,master - 0 0 5 connected 0-5 9\nb h:1@2 master,fail - 0 0 5 disconnected 9-3 99999 -\n")
	f.Fuzz(func(t *testing.T, text string) {
		_, members, ranges := parseNodes(text)
		count := 0
		for _, r := range ranges {
			if r.From < 0 || r.To < r.From || r.To >= slots {
				t.Fatalf("range %+v", r)
			}
			count += r.To - r.From + 1
		}
		for _, m := range members {
			count -= m.Slots
		}
		if count != 0 {
			t.Fatalf("the ranges and the members differ by %d slots", count)
		}
	})
}

func TestParseAddress(t *testing.T) {
	for word, want := range map[string]string{"::1:7000@17000,db1": "[::1]:7000", "db1:1@2": "db1:1", "x": "x"} {
		if got := parseAddress(word); got != want {
			t.Errorf("%s: got %s, want %s", word, got, want)
		}
	}
}
