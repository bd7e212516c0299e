package node

import (
	"crypto/sha1"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// oneServer is a cluster with forward all, and a client at each node.
type oneServer struct {
	top   *testing.T // owns the nodes
	nodes []*Node
	at    []*plainClient
}

// TestSharedState checks what the members share with forward all, besides keys.
func TestSharedState(t *testing.T) {
	t.Parallel()
	x := &oneServer{top: t, nodes: startLogging(t, 4, slog.New(slog.DiscardHandler), "--forward", "all")}
	run := func(name string, test func(*testing.T, *oneServer)) {
		t.Run(name, func(t *testing.T) {
			x.at = nil
			for _, n := range x.nodes {
				x.at = append(x.at, dialPlain(t, n))
			}
			test(t, x)
		})
	}
	run("scripts", testSharedScripts)
	run("functions", testSharedFunctions)
	run("SCRIPT KILL", testKillElsewhere)
	run("settings", testSharedSettings)
	run("channels", testSharedChannels)
	run("order of messages", testOrderOfMessages)
	run("keyspace events", testEventsOnce)
	run("clients", testClientsElsewhere)
	run("tracking", testTrackingElsewhere)
	run("subscribers of a member that returns", testSubscribersReturn)
	run("the member of a redirect stops", testRedirectToStoppedMember)
	run("a member returns", testMemberReturns)
}

// restart stops the last node, calls meanwhile, and starts the node again.
func (x *oneServer) restart(t *testing.T, meanwhile func(), flags ...string) *plainClient {
	last := len(x.nodes) - 1
	old := x.nodes[last]
	args := []string{"--port", "0", "--cluster", "--dir", old.live.Config().Dir, "--n", "3", "--r", "2", "--w", "2",
		"--cluster-node-timeout", "10000", "--forward", "all", "--join", x.nodes[0].Addr()}
	old.Close()
	meanwhile()
	n, err := Start(Options{Args: append(args, flags...), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	x.top.Cleanup(func() { n.Close() })
	x.nodes[last], x.at[last] = n, dialPlain(t, n)
	return x.at[last]
}

// wantText checks how a reply is printed.
func (c *plainClient) wantText(reply string, words ...string) {
	c.t.Helper()
	if got := fmt.Sprint(c.do(words...)); got != reply {
		c.t.Errorf("%q: got %s, want %s", words, got, reply)
	}
}

// wantNext checks how the next replies or messages are printed.
func (c *plainClient) wantNext(replies ...string) {
	c.t.Helper()
	for _, reply := range replies {
		if got := fmt.Sprint(c.read()); got != reply {
			c.t.Fatalf("after %q: got %s, want %s", c.last, got, reply)
		}
	}
}

func sha(script string) string { return fmt.Sprintf("%x", sha1.Sum([]byte(script))) }

const noScript = errorReply("NOSCRIPT No matching script. Please use EVAL.")

func testSharedScripts(t *testing.T, x *oneServer) {
	for i := range 12 {
		c, next, third := x.at[i%4], x.at[(i+1)%4], x.at[(i+2)%4]
		script := "redis.call('incr', KEYS[1]) return " + strconv.Itoa(i) + strings.Repeat(" ", i/8*10_000)
		key := "key" + strconv.Itoa(i)
		switch i % 3 {
		case 0:
			c.want(sha(script), "SCRIPT", "LOAD", script)
		case 1:
			c.want(i, "EVAL", script, "1", key)
		case 2:
			c.sendAll([][]string{{"MULTI"}, {"SCRIPT", "LOAD", script}, {"INCR", key}, {"EXEC"}, {"PING"}})
			c.wantNext("OK", "QUEUED", "QUEUED", "["+sha(script)+" 1]", "PONG")
		}
		next.sendAll([][]string{{"HSET", "{" + key + "}", "f", "v"}, {"EVALSHA", sha(script), "1", key}})
		next.wantNext("1", strconv.Itoa(i))
		third.wantText("[1 0]", "SCRIPT", "EXISTS", sha(script), sha("return"))
		next.sendAll([][]string{{"CLIENT", "REPLY", "SKIP"}, {"SCRIPT", "FLUSH"}, {"PING"}})
		next.wantNext("PONG")
		for _, c := range x.at {
			c.want(noScript, "EVALSHA", sha(script), "1", key)
		}
	}
}

func libraryOf(name, result string) string {
	return "#!lua name=" + name + "\nredis.register_function('" + name + "', function() return '" + result + "' end)"
}

const noFunction = errorReply("ERR Function not found")

func testSharedFunctions(t *testing.T, x *oneServer) {
	everywhere := func(reply any, function string) {
		t.Helper()
		for _, c := range x.at {
			c.want(reply, "FCALL", function, "1", "key")
		}
	}
	x.at[0].want("f", "FUNCTION", "LOAD", libraryOf("f", "one"))
	everywhere("one", "f")
	x.at[1].want(errorReply("ERR Library 'f' already exists"), "FUNCTION", "LOAD", libraryOf("f", "two"))
	x.at[1].want("f", "FUNCTION", "LOAD", "REPLACE", libraryOf("f", "two"))
	everywhere("two", "f")
	dump := x.at[2].do("FUNCTION", "DUMP").(string)
	x.at[2].want("OK", "FUNCTION", "DELETE", "f")
	everywhere(noFunction, "f")
	x.at[3].want("OK", "FUNCTION", "RESTORE", dump)
	everywhere("two", "f")

	for i, c := range x.at {
		c.send("FUNCTION", "LOAD", libraryOf("f"+strconv.Itoa(i), "at once"))
	}
	for i, c := range x.at {
		c.wantNext("f" + strconv.Itoa(i))
	}
	for i := range x.at {
		everywhere("at once", "f"+strconv.Itoa(i))
	}
	x.at[0].want("OK", "FUNCTION", "FLUSH")
	for _, c := range x.at {
		c.wantText("[]", "FUNCTION", "LIST")
	}
}

func testKillElsewhere(t *testing.T, x *oneServer) {
	for _, c := range x.at[:2] { // at least one of them does not lead the key
		x.at[2].send("EVAL", "while true do end", "1", "key")
		c.await("the script is killed", func() bool { return c.do("SCRIPT", "KILL") == "OK" })
		x.at[2].wantNext("ERR Error running script: Script killed by user with SCRIPT KILL...")
	}
	x.at[0].want(errorReply("NOTBUSY No scripts in execution right now."), "FUNCTION", "KILL")
}

func testMemberReturns(t *testing.T, x *oneServer) {
	c := x.at[3]
	c.want(sha("return 1"), "SCRIPT", "LOAD", "return 1")
	for _, name := range []string{"kept", "replaced", "deleted"} {
		c.want(name, "FUNCTION", "LOAD", libraryOf(name, "old"))
	}
	c = x.restart(t, func() {
		x.at[0].want(sha("return 2"), "SCRIPT", "LOAD", "return 2")
		x.at[1].want("replaced", "FUNCTION", "LOAD", "REPLACE", libraryOf("replaced", "new"))
		x.at[2].want("OK", "FUNCTION", "DELETE", "deleted")
		x.at[0].want("OK", "CONFIG", "SET", "slowlog-max-len", "7")
	}, "--slowlog-max-len", "9")
	c.wantText("[slowlog-max-len 7]", "CONFIG", "GET", "slowlog-max-len")
	c.want("new", "FCALL", "replaced", "0")
	c.want("old", "FCALL", "kept", "0")
	c.want(noFunction, "FCALL", "deleted", "0")
	x.at[0].want(noFunction, "FCALL", "deleted", "0")
	c.wantText("[1 1]", "SCRIPT", "EXISTS", sha("return 1"), sha("return 2"))
}

func testSharedSettings(t *testing.T, x *oneServer) {
	for i, step := range []struct{ name, text, shown string }{
		{"maxmemory-policy", "allkeys-lfu", "allkeys-lfu"},
		{"HASH-max-ziplist-entries", "3", "3"},
		{"busy-reply-threshold", "60000", "60000"},
		{"commandlog-slow-execution-max-len", "5", "5"},
		{"proto-max-bulk-len", "20mb", "20971520"},
		{"client-output-buffer-limit", "pubsub 9000000 0 0", "normal 1073741824 0 0 slave 268435456 67108864 60 pubsub 9000000 0 0"},
		{"maxmemory-policy", "noeviction", "noeviction"},
	} {
		x.at[i%4].want("OK", "CONFIG", "SET", step.name, step.text)
		for _, c := range x.at {
			c.wantText("["+step.name+" "+step.shown+"]", "CONFIG", "GET", step.name)
		}
	}
	x.at[0].want("OK", "CONFIG", "SET", "maxclients", "777")
	if got := x.at[1].do("CONFIG", "GET", "maxclients").([]any); got[1] == "777" {
		t.Error("maxclients is shared")
	}
	for _, n := range x.nodes {
		saved, err := os.ReadFile(filepath.Join(n.live.Config().Dir, "cluster.settings"))
		if err != nil || !strings.Contains(string(saved), `"noeviction"`) {
			t.Errorf("a member has saved %q: %v", saved, err)
		}
	}
}

// TestSettingsOutliveAllMembers checks that with forward all, and only then, a stored value wins over a flag.
func TestSettingsOutliveAllMembers(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, start := range []struct{ mode, finds, sets string }{
		{"all", "9", "1"}, {"all", "1", "2"}, {"yes", "9", "3"}, {"all", "2", "4"},
	} {
		n, err := Start(Options{Logger: slog.New(slog.DiscardHandler),
			Args: []string{"--port", "0", "--cluster", "--dir", dir, "--forward", start.mode, "--slowlog-max-len", "9"}})
		if err != nil {
			t.Fatal(err)
		}
		c := dialPlain(t, n)
		c.wantText("[slowlog-max-len "+start.finds+"]", "CONFIG", "GET", "slowlog-max-len")
		c.want("OK", "CONFIG", "SET", "slowlog-max-len", start.sets)
		n.Close()
	}
}
