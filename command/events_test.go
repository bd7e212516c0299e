package command

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/resp"
)

// everyEvent has all letters of notify-keyspace-events but K.
const everyEvent = "g$lshzxetdnEm"

// watcher is a client that gets all keyspace events, and one that causes them.
type watcher struct {
	events, client *peer
}

func watchEvents(t *testing.T, letters string) watcher {
	t.Helper()
	n := startNode(t, func(s *Settings, _ *resp.Limits) { s.Events = letters })
	w := watcher{n.dial(), n.dial()}
	w.events.do("PSUBSCRIBE __key*")
	w.events.do("SUBSCRIBE end")
	return w
}

// next returns the next event: the end of its channel, and the message. It returns "" at the end.
func (w watcher) next() string {
	w.events.t.Helper()
	words := strings.Split(w.events.read(), "\r\n")
	if len(words) < 9 {
		return ""
	}
	return strings.TrimPrefix(words[6], "__keyevent@0__:") + " " + words[8]
}

// after returns the events of commands.
func (w watcher) after(commands ...string) string {
	w.events.t.Helper()
	for _, command := range commands {
		w.client.do(command)
	}
	w.client.do("PUBLISH end x")
	var all []string
	for e := w.next(); e != ""; e = w.next() {
		all = append(all, e)
	}
	return strings.Join(all, ", ")
}

// TestEventsOfCommands has the events of redis-server 7.0. The keys a, b and c have values before each
// command, and c has an expiry.
func TestEventsOfCommands(t *testing.T) {
	notByCoordinator(t, "a command cannot have keys in several slots")
	w := watchEvents(t, everyEvent)
	for _, x := range []struct{ command, want string }{
		{"GET a", ""},
		{"GET x", "keymiss x"},
		{"SET a 1", "set a"},
		{"SET x 1", "new x, set x"},
		{"SET x 1 EX 100", "new x, set x, expire x"},
		{"SET a 1 NX", ""},
		{"SET x 1 GET", "keymiss x, new x, set x"},
		{"SETNX x 1", "new x, set x"},
		{"SETEX a 100 1", "set a, expire a"},
		{"GETSET a 1", "set a"},
		{"GETDEL a", "del a"},
		{"GETEX a", ""},
		{"GETEX a EX 100", "expire a"},
		{"GETEX a PXAT 1", "del a"},
		{"GETEX c PERSIST", "persist c"},
		{"MSET a 1 x 2", "set a, new x, set x"},
		{"MSETNX a 1 x 2", ""},
		{"APPEND a 1", "append a"},
		{"SETRANGE a 2 x", "setrange a"},
		{`SETRANGE a 2 ""`, ""},
		{"INCR x", "new x, incrby x"},
		{"DECRBY a 2", "incrby a"},
		{"INCRBYFLOAT a 0.5", "incrbyfloat a"},
		{"INCR b", ""}, // fails
		{"SETBIT a 100 1", "setbit a"},
		{"BITFIELD a SET u8 0 1", "setbit a"},
		{"BITOP NOT x a", "new x, set x"},
		{"BITOP NOT a x", "keymiss x, del a"},
		{"DEL a x b", "del a, del b"},
		{"UNLINK a", "del a"},
		{"EXPIRE a 100", "expire a"},
		{"EXPIRE a -1", "del a"},
		{"EXPIRE x 100", ""},
		{"PERSIST c", "persist c"},
		{"PERSIST a", ""},
		{"RENAME a x", "new x, rename_from a, rename_to x"},
		{"RENAME a b", "new b, rename_from a, rename_to b"},
		{"RENAMENX a b", ""},
		{"COPY a x", "new x, copy_to x"},
		{`EVAL "redis.call('SET', 'a', 1) return redis.call('INCR', 'b')" 0`, "set a"}, // fails after a change
	} {
		w.after("FLUSHALL", "MSET a 1 b x", "SET c 3 EX 100")
		if got := w.after(x.command); got != x.want {
			t.Errorf("%s: %q, want %q", x.command, got, x.want)
		}
		w.after("FLUSHALL", "MSET a 1 b x", "SET c 3 EX 100")
		if got := w.after("MULTI", x.command, "EXEC"); got != x.want {
			t.Errorf("%s in a transaction: %q, want %q", x.command, got, x.want)
		}
	}
}

// TestEventClasses checks that only events of the chosen classes are published, on the chosen
// channels.
func TestEventClasses(t *testing.T) {
	for letters, want := range map[string]string{
		"":     "",
		"g$":   "",
		"E":    "",
		"E$":   "set k",
		"Eg":   "expire k, del k",
		"K$":   "__keyspace@0__:k set",
		"KEg$": "__keyspace@0__:k set, set k, __keyspace@0__:k expire, expire k, __keyspace@0__:k del, del k",
	} {
		if got := watchEvents(t, letters).after("SET k v EX 100", "DEL k"); got != want {
			t.Errorf("%q: %q, want %q", letters, got, want)
		}
	}
}

// TestEventsInOrder checks that subscribers see the order in which the commands of several clients
// took effect: a key is created before it is deleted, and deleted before it is created again.
func TestEventsInOrder(t *testing.T) {
	n := startNode(t, func(s *Settings, _ *resp.Limits) { s.Events = "gnE" })
	sub := n.dial()
	sub.do("PSUBSCRIBE *")
	const clients, rounds = 4, 500
	done := make(chan struct{}, clients)
	for i := range clients {
		p := n.dial()
		go func() {
			defer func() { done <- struct{}{} }()
			for range rounds {
				p.send("SET k v", "DEL k")
				for range 2 {
					if _, err := readFrame(p.r); err != nil {
						t.Errorf("client %d: %v", i, err)
						return
					}
				}
			}
		}()
	}
	for range clients {
		<-done
	}
	n.dial().do("PUBLISH end x")
	exists := false
	for i := 0; ; i++ {
		words := strings.Split(sub.read(), "\r\n")
		created := words[6] == "__keyevent@0__:new"
		if words[6] == "end" {
			break
		}
		if created == exists {
			t.Fatalf("event %d is %s, but the key exists: %v", i, words[6], exists)
		}
		exists = created
	}
	if exists {
		t.Error("the last DEL has no event")
	}
}

// TestExpiredEvent checks that the expiry of a key is published when it is removed in the background,
// and when a command finds it.
func TestExpiredEvent(t *testing.T) {
	w := watchEvents(t, everyEvent)
	w.client.do("SET k v PX 300") // a member has no event for a value that expires before it is stored
	for _, want := range []string{"new k", "set k", "expire k", "expired k"} {
		if got := w.next(); got != want {
			t.Fatalf("%q, want %q", got, want)
		}
	}
	notByCoordinator(t, "members of a cluster publish the expiry when they mark the key")
	w = watchEvents(t, "xE")
	w.client.do("DEBUG SET-ACTIVE-EXPIRE 0")
	for _, command := range []string{"SET k v", "DEL k"} {
		w.client.do("SET k v PX 1")
		set := time.Now()
		eventually(t, "the key has expired", func() bool { return time.Since(set) > 5*time.Millisecond })
		if got := w.after(command); got != "expired k" {
			t.Errorf("%s: %q", command, got)
		}
	}
}

// TestNotices checks that notices are published in the order in which they were added, each after its
// end, and all of them at last.
func TestNotices(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var x notices
		var open []*notice
		var got []string
		added := 0
		publish := func(e keyEvent) { got = append(got, e.key) }
		end := func(i int) {
			x.end(open[i], publish)
			open = slices.Delete(open, i, i+1)
		}
		for range rapid.IntRange(0, 50).Draw(t, "steps") {
			if len(open) == 0 || rapid.Bool().Draw(t, "add") {
				n := &notice{events: []keyEvent{{key: fmt.Sprintf("%02d", added)}}}
				x.add(n)
				open, added = append(open, n), added+1
			} else {
				end(rapid.IntRange(0, len(open)-1).Draw(t, "which"))
			}
			for _, n := range open {
				if slices.Contains(got, n.events[0].key) {
					t.Fatal("published before its end")
				}
			}
		}
		for len(open) > 0 {
			end(0)
		}
		if len(got) != added || !slices.IsSorted(got) {
			t.Fatalf("published %v of %d", got, added)
		}
	})
}
