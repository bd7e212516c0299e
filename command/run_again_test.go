package command

import (
	"net"
	"strings"
	"testing"
)

// These tests have steps that decide more than once: because a script leaves its locks, or because a page is
// needed that is locked by others or on a disk.

// TestScriptsOnAllKeys has scripts that remove or exchange all keys while they use some.
func TestScriptsOnAllKeys(t *testing.T) {
	notByCoordinator(t, "scripts cannot flush")
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	for _, x := range []struct {
		script, key, want string // the script gets the key, which is "old" before
		after             string
	}{
		{"redis.call('DBSIZE') if redis.call('EXISTS', KEYS[1]) == 1 then redis.call('RPUSH', 'l', 'x') redis.call('FLUSHALL') end return 1",
			"k", ":1", "nil"},
		{"local v = redis.call('GET', KEYS[1]) redis.call('FLUSHALL') return v", "k", `"old"`, "nil"},
		{"redis.call('SET', KEYS[1], 'v') redis.call('FLUSHDB') return redis.call('EXISTS', KEYS[1])", "k", ":0", "nil"},
		{"redis.call('FLUSHALL') redis.call('SET', KEYS[1], 'new') return redis.call('GET', KEYS[1])", "k", `"new"`, `"new"`},
		{"redis.call('DEL', KEYS[1]) for i = 1, 100 do redis.call('RPUSH', KEYS[1], string.rep('x', 1000)) end " +
			"redis.call('FLUSHALL') return redis.call('LLEN', KEYS[1])", "k", ":0", "nil"},
		{"redis.call('SWAPDB', 0, 1) return 1", "k", ":1", "nil"},
	} {
		c.do("SET", "k", "old")
		if got := c.do("EVAL", x.script, "1", x.key); got != x.want {
			t.Errorf("%s\nreplies %s, want %s", x.script, got, x.want)
		}
		if got := c.do("GET", "k"); got != x.after {
			t.Errorf("after %s\nthe key is %s, want %s", x.script, got, x.after)
		}
	}
	c.do("SELECT", "1")
	if got := c.do("GET", "k"); got != `"old"` {
		t.Errorf("after SWAPDB in a script the other database has %s", got)
	}
}

// TestWaitForLargeLists: clients wait for lists whose pages are entries of their own, so that the transactions
// which give them elements have to decide again.
func TestWaitForLargeLists(t *testing.T) {
	inOneSlot(t)
	n := newGenericNode(t, 2)
	waiting, c := dialGeneric(t, n.addr), dialGeneric(t, n.addr)
	blocked := func() bool { return n.srv.waits.count() == 1 }
	elements := make([]string, 100)
	for i := range elements {
		elements[i] = strings.Repeat("x", 1000)
	}
	waiting.send("BLPOP", "foo", "0")
	eventually(t, "the client waits", blocked)
	c.do(append([]string{"RPUSH", "bar"}, elements...)...)
	c.do("RENAME", "bar", "foo")
	if got, want := waiting.read(), `["foo" "`+elements[0]+`"]`; got != want {
		t.Errorf("BLPOP replies %.40s", got)
	}

	c.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
	for _, x := range []*genericConn{c, waiting} {
		x.do("SELECT", "1")
	}
	c.do(append([]string{"RPUSH", "foo"}, elements...)...)
	c.do("PEXPIRE", "foo", "1")
	for c.do("EXISTS", "foo") != ":0" {
	}
	waiting.send("BLPOP", "foo", "0")
	eventually(t, "the client waits", blocked)
	c.do("RPUSH", "foo", "y")
	if got := waiting.read(); got != `["foo" "y"]` {
		t.Errorf("BLPOP of a list that had expired replies %.40s", got)
	}
}

// TestEventsOfLongScripts: the events of a script that has left its locks are those of its last run.
func TestEventsOfLongScripts(t *testing.T) {
	notByCoordinator(t, "a script cannot use all keys of database 0")
	n := newGenericNode(t, 2)
	set := *n.srv.Settings()
	set.Events = "Eg$"
	n.srv.SetSettings(set)
	c, sub := dialGeneric(t, n.addr), dialGeneric(t, n.addr)
	sub.do("PSUBSCRIBE", "__keyevent@0__:*")
	sub.do("SSUBSCRIBE", "c")
	if got := c.do("EVAL", "redis.call('SPUBLISH','c','m') redis.call('SET',KEYS[1],1) redis.call('DBSIZE') return redis.call('DEL',KEYS[1])", "1", "k"); got != ":1" {
		t.Fatalf("EVAL replies %s", got)
	}
	c.do("SET", "end", "1")
	var got []string
	for len(got) == 0 || !strings.Contains(got[len(got)-1], `"end"`) {
		got = append(got, sub.read())
	}
	want := `["smessage" "c" "m"] ["pmessage" "__keyevent@0__:*" "__keyevent@0__:set" "k"] ` +
		`["pmessage" "__keyevent@0__:*" "__keyevent@0__:del" "k"] ["pmessage" "__keyevent@0__:*" "__keyevent@0__:set" "end"]`
	if got := strings.Join(got, " "); got != want {
		t.Errorf("the subscriber gets\n%s\nwant\n%s", got, want)
	}
}

// TestExecOfAClientThatLeaves: a transaction that has to wait in the middle does not stop there if its client goes away.
func TestExecOfAClientThatLeaves(t *testing.T) {
	n := newGenericNode(t, 2)
	c, other := dialGeneric(t, n.addr), dialGeneric(t, n.addr)
	for _, words := range [][]string{{"MULTI"}, {"SET", "{k}a", "1"}, {"DEBUG", "SLEEP", "0.2"}, {"SET", "{k}b", "2"}} {
		c.do(words...)
	}
	c.send("EXEC")
	eventually(t, "the transaction begins", func() bool { return other.do("GET", "{k}a") == `"1"` })
	c.Conn.(*net.TCPConn).SetLinger(0) // the node gets a reset
	c.Close()
	eventually(t, "the transaction ends", func() bool { return other.do("GET", "{k}b") == `"2"` })
}

// TestFlushAfterMove: a script cannot flush a database whose pages another key needs now.
func TestFlushAfterMove(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	for range 100 {
		c.do("RPUSH", "large", strings.Repeat("x", 1000))
	}
	if got := c.do("EVAL", "redis.call('MOVE', KEYS[1], '1') redis.call('FLUSHDB') return 1", "1", "large"); got[0] != '-' {
		t.Errorf("EVAL replies %s", got)
	}
	c.do("SELECT", "1")
	if got := c.do("LLEN", "large"); got != ":100" {
		t.Errorf("the list has %s elements", got)
	}
	if got := c.do("LINDEX", "large", "50"); len(got) != 1002 {
		t.Errorf("an element is %.60s", got)
	}
}

// TestReadOnlyScriptsAndLaterWrites: a script without declared keys is not overtaken by the next command of its client.
func TestReadOnlyScriptsAndLaterWrites(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	c.do("SET", "k", "old")
	c.send("EVAL_RO", "for i = 1, 1e6 do end return redis.call('GET', 'k')", "0")
	c.send("SET", "k", "new")
	if got := c.read(); got != `"old"` {
		t.Errorf("the script replies %s", got)
	}
	c.read()
}

// TestExpiredKeyOfAScript: clients that wait for a stream learn that a script has removed it because it had expired.
func TestExpiredKeyOfAScript(t *testing.T) {
	inOneSlot(t)
	n := newGenericNode(t, 2)
	waiting, c := dialGeneric(t, n.addr), dialGeneric(t, n.addr)
	c.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
	c.do("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM")
	waiting.send("XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "s", ">")
	eventually(t, "the client waits", func() bool { return n.srv.waits.count() == 1 })
	c.do("PEXPIRE", "s", "1")
	eventually(t, "the stream has expired", func() bool { return c.do("EVAL", "return redis.call('EXISTS', 's')", "0") == ":0" })
	if got := waiting.read(); !strings.HasPrefix(got, "-UNBLOCKED") {
		t.Errorf("XREADGROUP replies %s", got)
	}
}
