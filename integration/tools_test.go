package integration

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// The tests in this file check what monitoring tools and clients of Sentinel need.

// newIn72 are the fields that Redis 7.2 added to INFO, by section.
var newIn72 = map[string]string{
	"Server":  "listener0",
	"Clients": "total_blocking_keys total_blocking_keys_on_nokey",
	"Stats": "eventloop_cycles eventloop_duration_sum eventloop_duration_cmd_sum instantaneous_eventloop_cycles_per_sec " +
		"instantaneous_eventloop_duration_usec acl_access_denied_auth acl_access_denied_cmd acl_access_denied_key " +
		"acl_access_denied_channel",
}

// infoBySection returns the values of INFO under names such as "Server hz".
func infoBySection(t *testing.T, c *conn) map[string]string {
	t.Helper()
	all, section := map[string]string{}, ""
	for line := range strings.Lines(c.mustDo(t, "INFO").str()) {
		if title, ok := strings.CutPrefix(line, "# "); ok {
			section = strings.TrimSpace(title)
		} else if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
			all[section+" "+name] = value
		}
	}
	return all
}

// numberForms are the forms of numbers in INFO. Tools parse a field by its form.
var numberForms = []*regexp.Regexp{
	regexp.MustCompile(`^-?\d+$`), regexp.MustCompile(`^\d+\.\d+$`), regexp.MustCompile(`^\d+\.\d+%$`),
}

// TestInfoLikeRedis checks that INFO has each field of redis-server in the same section and form, and compares the
// figures that do not depend on the implementation.
func TestInfoLikeRedis(t *testing.T) {
	skipIfRedis(t)
	p := startPair(t, nodeOptions{engine: "bitcask"})
	var infos [2]map[string]string
	for i, addr := range []string{p.redisAddr, p.rldbAddr} {
		c := mustDial(t, addr)
		c.mustDo(t, "XGROUP", "CREATE", "stream", "g", "$", "MKSTREAM")
		for _, command := range []string{"BLPOP a b 1000", "BZPOPMIN a 0", "XREADGROUP GROUP g c BLOCK 900000 STREAMS stream >"} {
			must(t, mustDial(t, addr).send(appendCommand(nil, strings.Fields(command)...)))
		}
		eventually(t, replyTimeout, "three clients wait", func() error {
			infos[i] = infoBySection(t, c)
			if infos[i]["Clients blocked_clients"] != "3" {
				return errors.New(infos[i]["Clients blocked_clients"] + " do")
			}
			return nil
		})
	}
	ref, sub := infos[0], infos[1]
	for name, want := range ref {
		got, ok := sub[name]
		identifier := strings.HasSuffix(name, "_id") || strings.HasSuffix(name, "replid") // may happen to be a number
		if !ok || !identifier && slices.ContainsFunc(numberForms, func(form *regexp.Regexp) bool {
			return form.MatchString(want) && !form.MatchString(got)
		}) {
			t.Errorf("%s is %q (there: %v), and %q in Redis", name, got, ok, want)
		}
	}
	for section, names := range newIn72 {
		for name := range strings.FieldsSeq(names) {
			if sub[section+" "+name] == "" {
				t.Errorf("the section %s has no %s", section, name)
			}
		}
	}
	_, port, _ := net.SplitHostPort(p.rldbAddr)
	for name, want := range map[string]string{
		"Clients clients_in_timeout_table": ref["Clients clients_in_timeout_table"], "Keyspace db0": ref["Keyspace db0"],
		"Clients total_blocking_keys": "3", "Clients total_blocking_keys_on_nokey": "1",
		"Server listener0": "name=tcp,bind=127.0.0.1,port=" + port,
	} {
		if sub[name] != want {
			t.Errorf("%s is %q, want %q", name, sub[name], want)
		}
	}
}

// startSentinel starts redis-server as a Sentinel that watches a server under the name mymaster.
func startSentinel(t *testing.T, master string) *process {
	t.Helper()
	path, file := findProgram(t, "redis-server"), filepath.Join(t.TempDir(), "sentinel.conf")
	return startServer(t, "sentinel", func(port int) *exec.Cmd {
		text := fmt.Sprintf("bind 127.0.0.1\nport %d\nsentinel monitor mymaster %s 1\n", port, strings.ReplaceAll(master, ":", " "))
		must(t, os.WriteFile(file, []byte(text), 0o600))
		cmd := exec.Command(path, file, "--sentinel")
		cmd.Dir, cmd.Env = filepath.Dir(file), childEnv()
		return cmd
	})
}

// TestSentinelLikeRedis compares a node's replies with those of a real Sentinel that watches this node.
func TestSentinelLikeRedis(t *testing.T) {
	skipIfRedis(t)
	node := startNode(t, nodeOptions{flags: []string{"--sentinel-name", "mymaster"}})
	ref, sub := mustDial(t, startSentinel(t, node.addr).addr), mustDial(t, node.addr)
	for _, proto := range []string{"2", "3"} {
		ref.mustDo(t, "HELLO", proto)
		sub.mustDo(t, "HELLO", proto)
		for words := range strings.SplitSeq(",nosuch,masters x,get-master-addr-by-name,get-master-addr-by-name mymaster,"+
			"GET-MASTER-ADDR-BY-NAME MyMaster,master x,replicas mymaster,replicas x,slaves mymaster,sentinels mymaster,"+
			"sentinels x,ckquorum mymaster,ckquorum x", ",") {
			args := append([]string{"SENTINEL"}, strings.Fields(words)...)
			want, _ := ref.do(args...)
			if got, err := sub.do(args...); err != nil || string(got.raw) != string(want.raw) {
				t.Errorf("RESP%s %q: %q, %v; want %q", proto, args, got.raw, err, want.raw)
			}
		}
		eventually(t, replyTimeout, "the Sentinel says the same about the node", func() error {
			want := ref.mustDo(t, "SENTINEL", "MASTER", "mymaster")
			return errors.Join(fieldsAmong(want, sub.mustDo(t, "SENTINEL", "MASTER", "mymaster")),
				fieldsAmong(want, sub.mustDo(t, "SENTINEL", "MASTERS").elems[0]))
		})
	}
}

// fieldsAmong checks that got has the ten fields that clients read, each with its value in want.
func fieldsAmong(want, got frame) error {
	values := map[string]string{}
	for pair := range slices.Chunk(want.elems, 2) {
		values[pair[0].str()] = string(pair[1].raw)
	}
	for pair := range slices.Chunk(got.elems, 2) {
		if name := pair[0].str(); values[name] != string(pair[1].raw) {
			return fmt.Errorf("%s is %q, want %q", name, pair[1].raw, values[name])
		}
	}
	if got.kind != want.kind || len(got.elems) != 20 {
		return fmt.Errorf("the reply is %q", got.raw)
	}
	return nil
}

// hears checks the channel and the text of the next message to a subscriber.
func hears(t *testing.T, c *conn, want string) {
	t.Helper()
	f, err := c.read()
	if n := len(f.elems); err != nil || n < 3 || f.elems[n-2].str()+" "+f.elems[n-1].str() != want {
		t.Fatalf("the message is %q, %v; want %q", f.raw, err, want)
	}
}

// TestClusterAsOneServer uses three nodes with forward as programs do that know no cluster, and kills the node that
// clients of Sentinel were given.
func TestClusterAsOneServer(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, clusterOptions{longTimeout: true, flags: append([]string{"--sentinel-name", "mymaster"}, forwarding...)})
	master, others := c.byRole(1, "")
	x := others[0].connectTo(1)
	x.mustDo(t, "CONFIG", "SET", "notify-keyspace-events", "E$x", "maxmemory-policy", "allkeys-lfu")

	t.Run("settings and events reach all nodes", func(t *testing.T) {
		var subscribers []*conn
		for _, n := range c.nodes {
			s := n.connectTo(1)
			says(t, s, "*2 $16 maxmemory-policy $11 allkeys-lfu$", "CONFIG", "GET", "maxmemory-policy")
			s.mustDo(t, "PSUBSCRIBE", "__keyevent@*")
			subscribers = append(subscribers, s)
		}
		x.mustDo(t, "SET", "brief", "v", "PX", "50")
		for _, s := range subscribers {
			hears(t, s, "__keyevent@1__:set brief")
			hears(t, s, "__keyevent@1__:expired brief")
		}
		x.mustDo(t, "SET", "kept", "v")
		for _, s := range subscribers {
			hears(t, s, "__keyevent@1__:set kept") // so nothing came twice
		}
	})

	t.Run("INFO of each node counts the keys", func(t *testing.T) {
		says(t, x, ":2$", "WAIT", "2", "0")
		for _, n := range c.nodes {
			if got := n.serverField("db1"); got != "keys=1,expires=0,avg_ttl=0" {
				t.Errorf("%s has db1:%s", n.name, got)
			}
		}
	})

	// The client knows only the node that is killed. It learns of the others from that one.
	ctx := context.Background()
	rdb := redis.NewFailoverClient(&redis.FailoverOptions{
		MasterName: "mymaster", SentinelAddrs: []string{master.addr()}, DB: 1, DialerRetries: 1, MaxRetries: -1,
	})
	defer rdb.Close()
	equal(t, "INCR", int64(1))(rdb.Incr(ctx, "count").Result())
	x.mustDo(t, "SUBSCRIBE", "+switch-master")
	master.kill()
	eventually(t, agreeTimeout, "the client goes on", func() error {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		return rdb.Get(ctx, "count").Err()
	})
	equal(t, "INCR", int64(2))(rdb.Incr(ctx, "count").Result())
	c.waitAgreed(others...)
	next := others[1].mustDo("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")
	old, now := master.host+" "+strconv.Itoa(master.port), next.elems[0].str()+" "+next.elems[1].str()
	hears(t, x, "+switch-master mymaster "+old+" "+now)

	master.start()
	eventually(t, agreeTimeout, "the restarted node has the shared settings", func() error {
		if got := master.mustDo("CONFIG", "GET", "notify-keyspace-events").elems[1].str(); got != "$xE" {
			return fmt.Errorf("it has %q", got)
		}
		return nil
	})
}
