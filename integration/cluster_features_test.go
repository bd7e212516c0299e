package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// loginError returns why a user cannot log in at an address, or nil.
func loginError(addr, user, password string) error {
	c, err := dial(addr)
	if err != nil {
		return err
	}
	defer c.Close()
	return c.try("AUTH", user, password)
}

// TestACLFile: users survive a restart through ACL SAVE, and a wrong file changes nothing.
func TestACLFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "users.acl")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("user reader on >first +get ~*\n")
	o := nodeOptions{flags: []string{"--aclfile", file}}
	c := mustDial(t, startNode(t, o).addr)
	c.mustDo(t, "ACL", "SETUSER", "writer", "on", ">second", "+set", "~*")
	c.mustDo(t, "ACL", "SAVE")
	if saved, _ := os.ReadFile(file); strings.Contains(string(saved), "second") {
		t.Errorf("the file shows a password: %s", saved)
	}
	addr := startNode(t, o).addr
	write("user reader on +nosuch\n")
	if err := mustDial(t, addr).try("ACL", "LOAD"); err == nil || !strings.Contains(err.Error(), "users.acl:1") {
		t.Errorf("ACL LOAD: %v", err)
	}
	for user, password := range map[string]string{"reader": "first", "writer": "second"} {
		if err := loginError(addr, user, password); err != nil {
			t.Error(err)
		}
	}
	if text := startMustFail(t, o); !strings.Contains(text, "users.acl:1") {
		t.Errorf("with a wrong file: %s", text)
	}
}

// TestClusterFeatures tests users and tracking on one cluster.
func TestClusterFeatures(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", longTimeout: true})
	t.Run("tracking", func(t *testing.T) { testClusterTracking(t, c) })
	t.Run("users", func(t *testing.T) { testClusterUsers(t, c) })
}

// testClusterTracking: a client gets a message for a write, whichever node has carried it out.
func testClusterTracking(t *testing.T, c *testCluster) {
	for _, n := range c.nodes {
		for _, writer := range c.nodes {
			reader := mustDial(t, n.addr())
			for _, args := range [][]string{{"HELLO", "3"}, {"CLIENT", "TRACKING", "ON"}, {"GET", "k"}} {
				reader.mustDo(t, args...)
			}
			writer.mustDoRouted("INCR", "k")
			if f, err := reader.read(); err != nil || string(f.raw) != ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n" {
				t.Errorf("at %s: %q, %v", n.addr(), f.raw, err)
			}
			reader.Close()
		}
	}
}

// testClusterUsers: a change of users holds on all members at once, also on one that was away, and after a restart.
func testClusterUsers(t *testing.T, c *testCluster) {
	c.nodes[0].mustDo("ACL", "SETUSER", "old", "on", ">pw")
	for _, n := range c.nodes {
		if err := loginError(n.addr(), "old", "pw"); err != nil {
			t.Error(err)
		}
	}
	c.nodes[2].kill()
	c.nodes[1].mustDo("ACL", "DELUSER", "old")
	c.nodes[1].mustDo("ACL", "SETUSER", "new", "on", ">pw")
	c.nodes[0].kill()
	c.nodes[1].kill()
	c.startAll()
	for _, n := range c.nodes {
		eventually(t, agreeTimeout, "the users are the same", func() error { return loginError(n.addr(), "new", "pw") })
		if loginError(n.addr(), "old", "pw") == nil {
			t.Errorf("%s still has the deleted user", n.addr())
		}
	}
}

// TestClusterEviction: all members stay at their limit, keep a key that one of them reads often, and repair brings
// no evicted key back.
func TestClusterEviction(t *testing.T) {
	t.Parallel()
	const limit, writes = 4 << 20, 3000
	c := startCluster(t, 3, clusterOptions{longTimeout: true,
		flags: []string{"--maxmemory", strconv.Itoa(limit), "--maxmemory-policy", "allkeys-lfu"}})
	rdb, ctx, value := c.client(nil), t.Context(), strings.Repeat("v", limit*10/writes)
	for i := range writes / 10 { // their bytes must go first
		must(t, rdb.Set(ctx, fmt.Sprint("expired", i), value, time.Millisecond).Err())
	}
	rdb.Set(ctx, "hot", value, 0)
	for from := 0; from < writes; from += 4 {
		if _, err := rdb.Pipelined(ctx, func(p redis.Pipeliner) error {
			for i := range 4 {
				p.Set(ctx, strconv.Itoa(from+i), value, 0)
			}
			return p.Get(ctx, "hot").Err()
		}); err != nil {
			t.Fatalf("after %d writes: %v", from, err)
		}
	}
	count := func() (keys, evicted int) {
		for _, n := range c.nodes {
			its, _ := strconv.Atoi(n.mustDo("DBSIZE").str())
			keys, evicted = keys+its, evicted+n.number("evicted_keys")
		}
		return keys, evicted
	}
	eventually(t, agreeTimeout, "all members are within the limit", func() error {
		for _, n := range c.nodes {
			if used := n.number("used_memory") - n.number("mem_not_counted_for_evict"); used > limit+limit/20 {
				return fmt.Errorf("%s uses %d bytes", n.addr(), used)
			}
		}
		return nil
	})
	for _, n := range c.nodes {
		n.mustDo("CLUSTER", "REPAIR")
	}
	eventually(t, agreeTimeout, "the keys that fit are left, and the others were evicted", func() error {
		if keys, evicted := count(); keys < writes/40 || keys > writes/10 || keys+evicted <= writes {
			return fmt.Errorf("%d keys are left, and %d were evicted", keys, evicted)
		}
		return nil
	})
}

// serverField returns a field of INFO.
func (n *clusterNode) serverField(field string) string {
	_, rest, _ := strings.Cut(n.mustDo("INFO").str(), "\n"+field+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}

// number returns a field of INFO that is a number.
func (n *clusterNode) number(field string) int {
	v, err := strconv.Atoi(n.serverField(field))
	if err != nil {
		n.t.Fatalf("%s: %v", field, err)
	}
	return v
}
