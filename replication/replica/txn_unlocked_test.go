package replica_test

import (
	"errors"
	"log/slog"
	"strconv"
	"sync"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// long makes a step run without locks.
func long(f step) step {
	return func(x *replica.Txn) {
		if !x.Unlocked() {
			x.Leave()
			return
		}
		f(x)
	}
}

// add adds 1 to the number under key i.
func add(x *replica.Txn, i int) {
	v, _ := x.Get(i)
	n, _ := strconv.Atoi(string(v))
	x.Set(i, strconv.AppendInt(nil, int64(n+1), 10), 0)
}

// TestLongConflict changes a key of a long transaction while it runs. It must run again then, also if it
// has only read the key, or has asked for it late.
func TestLongConflict(t *testing.T) {
	for name, uses := range map[string]func(x *replica.Txn) (ok bool){
		"writes": func(x *replica.Txn) bool {
			add(x, 0)
			return true
		},
		"reads": func(x *replica.Txn) bool { return true },
		"more": func(x *replica.Txn) bool {
			_, ok := x.More(replica.KeyOf([]byte("later")))
			return ok
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, c := open(t)
			changed := map[string]string{"writes": "k", "reads": "k", "more": "later"}[name]
			runs := 0
			do(s, c, long(func(x *replica.Txn) {
				if !uses(x) {
					t.Error("a long transaction does not get a key")
					return
				}
				runs++
				if runs <= 3 { // Store.Do is never held back
					set(s, c, changed, strconv.Itoa(10*runs), 0)
				}
				add(x, 1)
			}), "k", "runs")
			if v, _ := get(s, c, "runs"); runs != 4 || v != "1" {
				t.Errorf("after %d runs the transaction has taken effect %s times", runs, v)
			}
			want := "30"
			if name == "writes" {
				want = "31"
			}
			if v, _ := get(s, c, changed); v != want {
				t.Errorf("%s is %s, want %s", changed, v, want)
			}
			if n := s.Keys(); n != int64(len(map[string]bool{changed: true, "runs": true})) {
				t.Errorf("the store counts %d keys", n)
			}
		})
	}
}

// TestLongStepFindsOtherKeys lets a long transaction use as many keys after a conflict as before it, but other ones. It
// changes each key twice, and must see its first change.
func TestLongStepFindsOtherKeys(t *testing.T) {
	s, c := open(t)
	for n := 1; n < 40; n++ {
		runs := 0
		name := func(i int) string { return strconv.Itoa(1000*n + 100*runs + i%n) }
		do(s, c, long(func(x *replica.Txn) {
			runs++
			for i := range 2 * n {
				key, _ := x.More(replica.KeyOf([]byte(name(i))))
				add(x, key)
			}
			if runs == 1 {
				set(s, c, "k", "changed", 0)
			}
		}), "k")
		for i := range n {
			if v, _ := get(s, c, name(i)); v != "2" {
				t.Fatalf("key %d of %d is %q after %d runs", i, n, v, runs)
			}
		}
	}
}

// TestLongStepCountsAtItsCommit counts the keys between the run of a long transaction and its commit.
func TestLongStepCountsAtItsCommit(t *testing.T) {
	c, e := &clock{}, &beforeStart{Engine: &refusing{Engine: memory.New(), slow: true}}
	s := replica.Open(replica.Options{Engine: e, Manual: true, Clock: record.NewClock(c.now), Actor: 7,
		Log: slog.New(slog.DiscardHandler)})
	defer s.Close()
	before := int64(-1)
	do(s, c, long(func(x *replica.Txn) {
		add(x, 0)
		e.call = func() { before = s.Keys() }
	}), "new")
	if before != 0 || s.Keys() != 1 {
		t.Errorf("there are %d keys before the commit, and %d after it", before, s.Keys())
	}
}

// TestLongGivesUp never lets a long transaction end undisturbed. It must fail and change nothing.
func TestLongGivesUp(t *testing.T) {
	s, c := open(t)
	runs := 0
	var x replica.Txn
	x.Reset(s, replica.Write, c.now(), long(func(x *replica.Txn) {
		runs++
		set(s, c, "k", strconv.Itoa(runs), 0)
		x.Set(0, []byte("long"), 0)
		x.Set(1, []byte("long"), 0)
	}))
	x.Key(replica.KeyOf([]byte("k")))
	x.Key(replica.KeyOf([]byte("new")))
	s.Do(&x)
	if !errors.Is(x.Err(), replica.ErrConflict) || x.Changes() != 0 {
		t.Errorf("after %d runs there are %d changes, error %v", runs, x.Changes(), x.Err())
	}
	if v, _ := get(s, c, "k"); v != strconv.Itoa(runs) || s.Keys() != 1 {
		t.Errorf("k is %s after %d runs, and there are %d keys", v, runs, s.Keys())
	}
}

// TestLongRejected lets the engine reject the changes of a long transaction.
func TestLongRejected(t *testing.T) {
	for _, slow := range []bool{false, true} {
		e, c := &refusing{Engine: memory.New(), slow: slow}, &clock{}
		s := replica.Open(replica.Options{Engine: e, Clock: record.NewClock(c.now), Actor: 7, Log: slog.New(slog.DiscardHandler)})
		t.Cleanup(func() { s.Close() })
		s.SetActiveExpire(false)
		set(s, c, "k", "before", 0)
		e.fault = engine.ErrDiskFull
		var x replica.Txn
		x.Reset(s, replica.Write, c.now(), long(func(x *replica.Txn) {
			x.Set(0, []byte("after"), c.now()+1000)
			x.Set(1, []byte("after"), c.now()+1000)
		}))
		x.Key(replica.KeyOf([]byte("k")))
		x.Key(replica.KeyOf([]byte("new")))
		s.Do(&x)
		if !errors.Is(x.Err(), engine.ErrDiskFull) || x.Changes() != 0 {
			t.Errorf("%d changes, error %v", x.Changes(), x.Err())
		}
		expiring, _ := s.Expiring(nil)
		if v, _ := get(s, c, "k"); v != "before" || s.Keys() != 1 || expiring != 0 {
			t.Errorf("k is %s, and there are %d keys, %d of them with an expiry", v, s.Keys(), expiring)
		}
	}
}

// TestLongTogether runs more long transactions than there are places, together with short ones. Each of
// them must count once.
func TestLongTogether(t *testing.T) {
	s, c := open(t)
	const clients, times = 80, 20
	var all sync.WaitGroup
	for i := range clients {
		all.Go(func() {
			f := step(func(x *replica.Txn) {
				add(x, 0)
				add(x, 1)
			})
			if i%4 != 0 {
				f = long(f)
			}
			for range times {
				do(s, c, f, "all", "of "+strconv.Itoa(i%8))
			}
		})
	}
	all.Wait()
	if v, _ := get(s, c, "all"); v != strconv.Itoa(clients*times) {
		t.Errorf("%s of %d transactions have taken effect", v, clients*times)
	}
	for i := range 8 {
		if v, _ := get(s, c, "of "+strconv.Itoa(i)); v != strconv.Itoa(clients/8*times) {
			t.Errorf("counter %d is %s, want %d", i, v, clients/8*times)
		}
	}
}
