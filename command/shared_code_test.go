package command

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func forwardAll(s *Settings) { s.Forward, s.ForwardAll = true, true }

// setForwardAll changes between forward yes and forward all.
func (n *adminNode) setForwardAll(on bool) {
	set := *n.srv.Settings()
	set.ForwardAll = on
	n.srv.SetSettings(set)
}

// sharer is a member with forward all that reaches no other one by itself, and a client of it.
type sharer struct {
	*adminNode
	c *adminClient
}

func startSharer(t *testing.T) sharer {
	n, _ := startMember(t, forwardAll)
	return sharer{n, n.dial(2)}
}

func (x sharer) load(name, result string) {
	x.t.Helper()
	x.c.text("function", "load", "replace", libraryAt(0, name, name, result).text)
}

func (x sharer) enter(cluster string) {
	x.srv.SetTopology(threeMembers(2, memberA, func(o *TopologyOptions) { o.Cluster = cluster }))
}

// learn takes the ledger of another member.
func (x sharer) learn(other sharer) {
	x.t.Helper()
	x.srv.activate()
	other.srv.activate()
	other.srv.code.mu.Lock()
	page, _ := other.srv.code.ledger.since(0)
	other.srv.code.mu.Unlock()
	if err := x.srv.take(page); err != nil {
		x.t.Fatal(err)
	}
}

// TestCodeOfMembersThatMeet lets two members that have the library f and a script change them apart from each other.
func TestCodeOfMembersThatMeet(t *testing.T) {
	const script, missing = "return 1", "-ERR Function not found\r\n"
	away := func(x sharer, words ...string) {
		x.setForwardAll(false)
		x.c.do(words...)
		x.setForwardAll(true)
	}
	later := func(first, second sharer) {
		first.srv.code.mu.Lock()
		stamp := first.srv.stamp()
		first.srv.code.mu.Unlock()
		second.srv.code.mu.Lock()
		second.srv.code.ledger.latest = stamp
		second.srv.code.mu.Unlock()
	}
	for _, tc := range []struct {
		name     string
		apart    func(a, b sharer)
		function string
		scripts  int
	}{
		{"a load after a removal", func(a, b sharer) {
			a.c.do("script", "flush")
			a.c.do("function", "flush")
			later(a, b)
			b.c.do("script", "load", script)
			b.load("f", "old")
		}, "old", 1},
		{"a removal before a join", func(_, b sharer) {
			b.enter("alone")
			b.c.do("script", "flush")
			b.c.do("function", "flush")
			b.enter(strings.Repeat("1", 40))
		}, "old", 1},
		{"a load before a join", func(_, b sharer) {
			b.enter("alone")
			b.load("f", "other")
			b.enter(strings.Repeat("1", 40))
		}, "old", 1},
		{"a removal at all members without forward all", func(a, b sharer) {
			away(a, "function", "flush")
			away(b, "function", "flush")
		}, missing, 1},
		{"a removal at one member without forward all", func(_, b sharer) { away(b, "function", "flush") }, "old", 1},
		{"a load at one member without forward all", func(_, b sharer) {
			away(b, "function", "load", "replace", libraryAt(0, "f", "f", "other").text)
		}, "old", 1},
		{"a removal while a member is without forward all", func(a, b sharer) {
			a.c.do("script", "flush")
			a.c.do("function", "flush")
			later(a, b)
			away(b, "ping")
		}, missing, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			a, b := startSharer(t), startSharer(t)
			a.load("f", "old")
			a.c.do("script", "load", script)
			b.learn(a)
			tc.apart(a, b)
			a.learn(b)
			b.learn(a)
			for _, x := range []sharer{a, b} {
				scripts, _ := x.srv.admin.scripts.counts()
				if got := x.c.do("fcall", "f", "0"); !strings.Contains(got, tc.function) || scripts != tc.scripts {
					t.Errorf("the function replies %q, and there are %d scripts", got, scripts)
				}
			}
		})
	}
}

// TestLedgerOutlivesARestart checks that the stamps in the file hold only in their cluster.
func TestLedgerOutlivesARestart(t *testing.T) {
	for cluster, want := range map[string]string{strings.Repeat("1", 40): "new", "another": "old"} {
		functions, file := new(memoryFile), new(memoryFile)
		start := func() sharer {
			x := startSharer(t)
			if x.srv.KeepFunctions(functions) != nil || x.srv.KeepSharedLibraries(file) != nil {
				t.Fatal("the files cannot be used")
			}
			return x
		}
		other, before := startSharer(t), start()
		other.load("f", "old")
		before.learn(other)
		before.load("f", "new") // it loses against "old" if their stamps are equal
		after := start()
		after.enter(cluster)
		after.learn(other)
		if got := after.c.text("fcall", "f", "0"); got != want {
			t.Errorf("in the cluster %s the function is the %s one", cluster, got)
		}
	}
}

// startAsker starts a member with forward all. hear is called with the kind of each question that it asks another one.
func startAsker(t *testing.T, other sharer, hear func(question)) *adminNode {
	answer := func(ctx context.Context, request []byte) ([]byte, error) {
		hear(question(request[0]))
		return other.srv.Answer(ctx, request)
	}
	n := startAdminNodeIn(t, &askingCluster{members: map[string]func(context.Context, []byte) ([]byte, error){memberB: answer}}, forwardAll)
	n.srv.SetTopology(threeMembers(1, memberA))
	return n
}

// TestFirstCatchUp checks that the clients of a node that has started share its questions, and miss no change that a
// member has made before it could reach the node.
func TestFirstCatchUp(t *testing.T) {
	other := startSharer(t)
	var exchanges atomic.Int32
	loaded, _ := compileScript([]byte("return 1"), shaOf([]byte("return 1")))
	n := startAsker(t, other, func(q question) {
		if q == askSettings {
			exchanges.Add(1)
			other.srv.keepScript(loaded)
		}
	})
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			n.srv.catchUp()
			if n.srv.admin.scripts.find([]byte(loaded.sha)) == nil {
				t.Error("a script is missing")
			}
		})
	}
	all.Wait()
	if exchanges.Load() != 1 {
		t.Errorf("the node asks for the settings %d times", exchanges.Load())
	}
}

func TestTransactionSpreadsItsScriptsOnce(t *testing.T) {
	var pulls atomic.Int32
	c := startAsker(t, startSharer(t), func(q question) { pulls.Add(int32(bit(q == askPull))) }).dial(2)
	c.do("multi")
	for i := range 10 {
		c.do("script", "load", "return "+strconv.Itoa(i))
	}
	if reply := c.do("exec"); !strings.HasPrefix(reply, "*10\r\n") || pulls.Load() != 1 {
		t.Errorf("a member is asked %d times, and the reply is %q", pulls.Load(), reply)
	}
}

// watchedFile calls a function while it is saved.
type watchedFile struct {
	memoryFile
	saving func()
}

func (f *watchedFile) Save([]byte) error {
	f.saving()
	return nil
}

// TestFunctionsAreFoundWhileSaved matters because connection loops look for functions.
func TestFunctionsAreFoundWhileSaved(t *testing.T) {
	x := startSharer(t)
	var free atomic.Bool
	err := x.srv.KeepFunctions(&watchedFile{saving: func() {
		mu := &x.srv.admin.scripts.libraries.mu
		free.Store(mu.TryRLock())
		if free.Load() {
			mu.RUnlock()
		}
	}})
	x.load("f", "x")
	if err != nil || !free.Load() {
		t.Errorf("the libraries are locked while they are saved: %v", err)
	}
}

// TestSharedCommandsWaitForTheJoin matters because the cluster's library would replace one that was loaded before.
func TestSharedCommandsWaitForTheJoin(t *testing.T) {
	n := startAdminNodeIn(t, new(fakeCluster), forwardAll)
	n.srv.SetTopology(NewTopology(TopologyOptions{Epoch: 1, Self: Member{ID: memberA}, Primary: func(uint16) int { return -1 }, Seeking: true}))
	n.srv.seeking.begin(pauseAll, time.Hour)
	n.dial(2).do("config", "get", "port") // the operator may have to correct something
	c := n.dial(2)
	c.send("function", "load", libraryAt(0, "f", "f", "x").text)
	eventually(t, "the command waits", func() bool { return n.srv.seeking.suspended() == 1 })
	n.srv.SetTopology(threeMembers(2, memberA))
	if got, err := c.read(); got != "$1\r\nf\r\n" {
		t.Errorf("the reply is %q: %v", got, err)
	}
}
