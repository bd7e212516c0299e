package node

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/transfer"
)

// mentions checks that the reply to a command contains a text.
func (c *plainClient) mentions(text string, words ...string) {
	c.t.Helper()
	if got := fmt.Sprint(c.do(words...)); !strings.Contains(got, text) {
		c.t.Errorf("%q: got %q, want %q in it", words, got, text)
	}
}

// synced returns the keys of the node's RDB file, each after its database.
func synced(t *testing.T, n *Node) (keys []string) {
	t.Helper()
	c := dialPlain(t, n)
	c.send("SYNC")
	if _, err := c.r.ReadString('$'); err != nil {
		t.Fatal(err)
	}
	c.r.ReadString('\n')
	file := rdb.NewReader(c.r, time.Now().UnixMilli)
	for k, err := file.Next(); err == nil; k, err = file.Next() {
		keys = append(keys, fmt.Sprintf("%d:%s", k.Database, k.Name))
	}
	return keys
}

func TestDefaultDatabase(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startOn(t, dir, "--default-database", "3", "--notify-keyspace-events", "KA")
	c, events, monitor := dialPlain(t, n), dialPlain(t, n), dialPlain(t, n)
	events.do("PSUBSCRIBE", "__keyspace@*")
	monitor.want("OK", "MONITOR")
	c.want("OK", "EVAL", "redis.call('set', 'a', 0) redis.call('select', 3) return redis.call('set', 'b', 3)", "0")
	for _, want := range []string{"__keyspace@0__:a", "__keyspace@3__:b"} {
		if got := events.read().([]any)[2]; got != want {
			t.Errorf("an event is published on %v, want %s", got, want)
		}
	}
	for _, want := range []string{`[0 127.0.0.1`, `[0 lua] "set"`, ` lua] "select"`, `[3 lua] "set"`} {
		if got := monitor.read().(string); !strings.Contains(got, want) {
			t.Errorf("MONITOR shows %s, want %s", got, want)
		}
	}
	c.mentions(" db=0 ", "CLIENT", "INFO")
	c.want(1, "COPY", "a", "copy", "DB", "3")
	c.mentions("db0:keys=1,expires=0,avg_ttl=0\r\ndb3:keys=2,", "INFO", "keyspace")
	c.mentions("same", "MOVE", "a", "0")
	c.want("OK", "SELECT", "3")
	c.mentions(" db=3 ", "CLIENT", "INFO")
	c.want(1, "MOVE", "copy", "0")
	c.want("RESET", "RESET")
	c.want(1, "DEL", "copy")
	c.mentions(" a ", "RLDB.KEYS", "0", "0", "10")
	c.want("OK", "SWAPDB", "3", "5")
	if got := fmt.Sprint(synced(t, n)); !strings.Contains(got, "0:a") || !strings.Contains(got, "5:b") {
		t.Errorf("SYNC sends %s", got)
	}
	n.Close()

	n = startOn(t, dir)
	defer n.Close()
	if got := fmt.Sprint(synced(t, n)); got != "[3:a 5:b]" {
		t.Errorf("without the setting the keys are %s", got)
	}
}

// logText is the output of a log.
type logText struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logText) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *logText) has(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(l.text.String(), text)
}

func TestDefaultDatabaseInCluster(t *testing.T) {
	t.Parallel()
	_, err := Start(Options{Args: []string{"--port", "0", "--dir", t.TempDir(), "--cluster", "--default-database", "3"}})
	if err == nil || !strings.Contains(err.Error(), "need forward") {
		t.Errorf("a member without forward starts with the error %v", err)
	}
	var log logText
	flags := []string{"--engine", "memory", "--forward", "yes"}
	nodes := startLogging(t, 3, slog.New(slog.NewTextHandler(&log, nil)), append(flags, "--default-database", "3")...)
	for i, n := range nodes {
		c := dialPlain(t, n)
		c.want("OK", "MSET", "a", "1", "b", "2")
		c.want(i+1, "EVAL", "redis.call('select', 0) return redis.call('incr', 'undeclared')", "0")
		c.want(3, "DBSIZE")
		c.mentions("db0:keys=3,", "INFO", "keyspace")
		c.mentions("need forward", "CONFIG", "SET", "forward", "no")
		c.want("OK", "SELECT", "3")
		c.mentions("CROSSSLOT", "MSET", "a", "1", "b", "2")
	}
	const warning = "a member has another default-database"
	if log.has(warning) {
		t.Error("members that agree warn of each other")
	}

	// A script of this member's client keeps its meaning at the leader, whichever member that is.
	other := startOn(t, t.TempDir(), append(flags, "--cluster", "--cluster-node-timeout", "10000", "--join", nodes[0].Addr())...)
	defer other.Close()
	c := dialPlain(t, other)
	c.await("the members warn of the new one", func() bool { return log.has(warning) })
	c.await("it is ready", func() bool { return ready(append(nodes, other)) })
	_, err = transfer.Connect(t.Context(), &redis.Options{Addr: other.Addr()})
	if err == nil || !strings.Contains(err.Error(), "give all members the same value") {
		t.Errorf("a back-up of members that differ begins with the error %v", err)
	}
	c.want("OK", "SELECT", "3")
	c.want("2", "EVAL", "redis.call('select', 3) return redis.call('get', 'b')", "0")
	for _, n := range nodes {
		dialPlain(t, n).want("2", "EVAL", "redis.call('select', 0) return redis.call('get', 'b')", "0")
	}
}
