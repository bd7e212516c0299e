package replica_test

import (
	"log/slog"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// clientStep is the step of a client's command.
type clientStep struct {
	step
	done func()
}

func (c clientStep) Done(*replica.Txn) { c.done() }

// send runs a write as a client's command does: at once, or started. ended counts it until its end.
func send(s *replica.Store, c *clock, ended *sync.WaitGroup, f step, keys ...string) {
	sendAs(0, s, c, ended, f, keys...)
}

// sendAs is send for the client with an ID.
func sendAs(client int64, s *replica.Store, c *clock, ended *sync.WaitGroup, f step, keys ...string) {
	x := new(replica.Txn)
	x.Reset(s, replica.Write, c.now(), f)
	x.Origin = client
	for _, k := range keys {
		x.Key(replica.KeyOf([]byte(k)))
	}
	if !s.Try(x) {
		ended.Add(1)
		s.Start(x, clientStep{f, ended.Done})
	}
}

// TestLongStepRunsTwice lets other clients write a key of a long transaction in each of its runs. Its second run without
// locks must count, and no write may be lost.
func TestLongStepRunsTwice(t *testing.T) {
	increment := step(func(x *replica.Txn) { add(x, 0) })
	for _, tt := range []struct {
		name  string
		slow  bool // the engine runs no write at once
		other step
		key   string // that the others write
	}{
		{"a write", false, increment, "k"},
		{"a started write", true, increment, "k"},
		{"another long transaction", false, long(increment), "k"},
		{"a write of a key that is added late", false, increment, "later"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &clock{}
				s := replica.Open(replica.Options{Engine: &refusing{Engine: memory.New(), slow: tt.slow}, Manual: true,
					Clock: record.NewClock(c.now), Actor: 7, Log: slog.New(slog.DiscardHandler)})
				defer s.Close()
				var ended sync.WaitGroup
				runs, seen := 0, ""
				ran := make(chan struct{})
				proceed := make(chan struct{})
				send(s, c, &ended, long(func(x *replica.Txn) {
					runs++
					i, _ := x.More(replica.KeyOf([]byte(tt.key)))
					add(x, i)
					ran <- struct{}{}
					<-proceed
				}), "k")
				for range 2 {
					<-ran
					send(s, c, &ended, tt.other, tt.key)
					synctest.Wait() // the write has ended, or is held back
					seen, _ = get(s, c, tt.key)
					proceed <- struct{}{}
				}
				synctest.Wait()
				if runs != 2 || seen != "1" {
					t.Fatalf("the transaction has run %d times, and a read in its second run has seen %q", runs, seen)
				}
				ended.Wait()
				if v, _ := get(s, c, tt.key); v != "3" {
					t.Errorf("after three increments the key is %q", v)
				}
			})
		})
	}
}

// contended makes a step run without locks, and expect that others change its keys.
func contended(f step) step {
	return func(x *replica.Txn) {
		if !x.Unlocked() {
			x.LeaveContended()
			return
		}
		f(x)
	}
}

// TestContendedStepHoldsBackOnlyItsKeys lets clients write during the first run of a step that expects conflicts.
func TestContendedStepHoldsBackOnlyItsKeys(t *testing.T) {
	increment := step(func(x *replica.Txn) { add(x, 0) })
	writes := []struct {
		client int64
		key    string
		f      step
		want   string // the value during the run
	}{
		{1, "other", increment, "1"},
		{1, "another", long(increment), "1"},
		{2, "declared", increment, ""},
		{2, "after a held one", increment, ""},
		{3, "added", increment, ""},
		{4, "declared", long(increment), ""},
	}
	for _, slow := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := &clock{}
			s := replica.Open(replica.Options{Engine: &refusing{Engine: memory.New(), slow: slow}, Manual: true,
				Clock: record.NewClock(c.now), Actor: 7, Log: slog.New(slog.DiscardHandler)})
			defer s.Close()
			var ended sync.WaitGroup
			runs, proceed := 0, make(chan struct{})
			send(s, c, &ended, contended(func(x *replica.Txn) {
				runs++
				i, _ := x.More(replica.KeyOf([]byte("added")))
				add(x, 0)
				add(x, i)
				<-proceed
			}), "declared")
			for _, w := range writes {
				synctest.Wait()
				sendAs(w.client, s, c, &ended, w.f, w.key)
				synctest.Wait()
				if v, _ := get(s, c, w.key); v != w.want {
					t.Errorf("during the run %q is %q, want %q", w.key, v, w.want)
				}
			}
			close(proceed)
			ended.Wait()
			for key, want := range map[string]string{"declared": "3", "added": "2", "after a held one": "1"} {
				if v, _ := get(s, c, key); v != want || runs != 1 {
					t.Errorf("after %d runs %q is %q, want %q", runs, key, v, want)
				}
			}
		})
	}
}

// TestLongStepsAmongWriters lets long and short transactions increment one key at the same time.
func TestLongStepsAmongWriters(t *testing.T) {
	const clients, each = 8, 300
	s, c := open(t)
	var all sync.WaitGroup
	for client := range clients {
		all.Go(func() {
			for range each {
				runs := 0
				f := step(func(x *replica.Txn) {
					runs++
					add(x, 0)
				})
				switch client % 4 {
				case 0:
					f = long(f)
				case 1:
					f = contended(f)
				}
				var ended sync.WaitGroup
				sendAs(int64(client), s, c, &ended, f, "k")
				ended.Wait()
				if runs > 2 {
					t.Errorf("a transaction has run %d times", runs)
					return
				}
			}
		})
	}
	all.Wait()
	if v, _ := get(s, c, "k"); v != strconv.Itoa(clients*each) {
		t.Errorf("after %d increments the key is %s", clients*each, v)
	}
}

// excluding calls f while a long transaction holds back the writes of others.
func excluding(s *replica.Store, c *clock, f func()) {
	var ended sync.WaitGroup
	runs := 0
	send(s, c, &ended, long(func(*replica.Txn) {
		runs++
		if runs == 1 {
			set(s, c, "busy", "changed", 0)
			return
		}
		f()
	}), "busy")
	ended.Wait()
}

// TestLooksAreNotHeldBack tries transactions that need no values, as those of EXISTS and DEL do, during an exclusion.
func TestLooksAreNotHeldBack(t *testing.T) {
	s, c := open(t)
	set(s, c, "k", "v", 0)
	try := func(f step) bool {
		var x replica.Txn
		x.Reset(s, replica.MetaOnly, c.now(), f)
		x.Key(replica.KeyOf([]byte("k")))
		return s.Try(&x)
	}
	looked, deleted := false, true
	excluding(s, c, func() {
		looked = try(func(x *replica.Txn) { x.Exists(0) })
		deleted = try(func(x *replica.Txn) { x.Delete(0) })
	})
	if _, found := get(s, c, "k"); !looked || deleted || !found {
		t.Errorf("looked: %t, deleted: %t, the key is left: %t", looked, deleted, found)
	}
}

// TestManyHeldWrites holds back more writes than the engine's queue takes. None may be rejected.
func TestManyHeldWrites(t *testing.T) {
	const writes = 40_000
	s, c := open(t)
	var ended sync.WaitGroup
	excluding(s, c, func() {
		for range writes {
			send(s, c, &ended, func(x *replica.Txn) { add(x, 0) }, "k")
		}
	})
	ended.Wait()
	if v, _ := get(s, c, "k"); v != strconv.Itoa(writes) {
		t.Errorf("after %d increments the key is %s", writes, v)
	}
}

// TestAbandonedStepDoesNotRunAgain changes the key of a long transaction that gives up, as a killed script does.
func TestAbandonedStepDoesNotRunAgain(t *testing.T) {
	s, c := open(t)
	var ended sync.WaitGroup
	runs := 0
	send(s, c, &ended, long(func(x *replica.Txn) {
		runs++
		add(x, 0)
		set(s, c, "k", "other"+strconv.Itoa(runs), 0)
		x.Abandon()
	}), "k")
	ended.Wait()
	if v, _ := get(s, c, "k"); runs != 1 || v != "other1" || s.Keys() != 1 {
		t.Errorf("after %d runs the key is %q, and there are %d keys", runs, v, s.Keys())
	}
}

// beforeStart is an engine that calls a function once, when it is about to get a started transaction.
type beforeStart struct {
	engine.Engine
	call func()
}

func (e *beforeStart) Start(t *engine.Txn) {
	if call := e.call; call != nil {
		e.call = nil
		call()
	}
	e.Engine.Start(t)
}

// TestHeldWriteIsNotOvertaken sends a write when an exclusion ends, and the engine does not have the held one yet. Both
// may be of one client if the engine executes writes in order.
func TestHeldWriteIsNotOvertaken(t *testing.T) {
	c, e := &clock{}, &beforeStart{Engine: memory.New()}
	s := replica.Open(replica.Options{Engine: e, Manual: true, Clock: record.NewClock(c.now), Actor: 7,
		Log: slog.New(slog.DiscardHandler)})
	defer s.Close()
	var ended sync.WaitGroup
	overtook := true
	excluding(s, c, func() {
		send(s, c, &ended, func(x *replica.Txn) { add(x, 0) }, "k")
		e.call = func() {
			var later replica.Txn
			later.Reset(s, replica.Write, c.now(), step(func(x *replica.Txn) { add(x, 0) }))
			later.Key(replica.KeyOf([]byte("k")))
			overtook = s.Try(&later)
		}
	})
	ended.Wait()
	if overtook {
		t.Error("a write has overtaken one that was held back")
	}
}
