package repair

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

const (
	slotA = 0 // owned by the first three members, led by the first

	// quiet is Options.Quiet, which is a minute in a running node. The times in these tests are multiples of it.
	quiet = 6 * time.Second
)

// quickly sets a short Options.Quiet, because the tests would spend most of their time on ticks otherwise.
func quickly(c *cluster) { c.quiet = quiet }

// entries returns the number of records in a node's engine.
func (c *cluster) entries(names string) (n int64) {
	for _, m := range []byte(names) {
		n += c.node(m).store.Stats().Keys
	}
	return n
}

// age lets fake time pass.
func (c *cluster) age(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		time.Sleep(min(time.Second, time.Until(end)))
	}
}

// gone waits until no record is left on any node, and checks that none returns and all digests are equal.
func (c *cluster) gone(k engine.Key) {
	c.t.Helper()
	names := ""
	for id := range c.nodes {
		names += string(id[0])
	}
	for range 600 {
		if c.entries(names) == 0 {
			break
		}
		c.age(time.Second)
	}
	for range 4 {
		if n := c.entries(names); n != 0 {
			c.t.Fatalf("%d records are left: %s", n, c.show(k))
		}
		c.age(2 * time.Second)
	}
	for _, n := range c.nodes {
		if n.store.Digest(k.Slot) != 0 || n.store.Keys() != 0 || n.repair.Counters().Dead != 0 {
			c.t.Fatalf("%c: digest %d, %d keys, %d dead", n.id[0], n.store.Digest(k.Slot), n.store.Keys(), n.repair.Counters().Dead)
		}
	}
}

// TestTombstonesAreReaped checks that tombstones are removed on all nodes, but not before two quiet periods, and
// that live records stay.
func TestTombstonesAreReaped(t *testing.T) {
	inCluster(t, "abcd", quickly, func(c *cluster) {
		c.waitCurrent()
		for i := range 2000 {
			k := keyOf(slotA, i)
			c.set(k, "v", "abc")
			c.set(k, "", "abc")
		}
		live := keyOf(slotA, 9999)
		c.set(live, "v", "abc")
		c.age(2*quiet - time.Second)
		if n := c.entries("abcd"); n != 3*2001 {
			t.Fatalf("%d records after a time in which nothing may go", n)
		}
		c.age(4 * time.Second)
		if n := c.entries("abcd"); n != 3 {
			t.Fatalf("%d records are left", n)
		}
		c.want(live, "a:[v] b:[v] c:[v] d:nothing")
		for _, m := range []byte("abc") {
			if n := c.node(m).repair.Counters().Reaped; n != 2000 {
				t.Errorf("%c counts %d", m, n)
			}
			if c.node(m).store.Digest(slotA) != c.node('a').store.Digest(slotA) {
				t.Errorf("%c's digest differs", m)
			}
		}
	})
}

// TestExpiredValuesAreReaped checks that expired values are removed like tombstones, once they were cut a minute
// after their expiry.
func TestExpiredValuesAreReaped(t *testing.T) {
	inCluster(t, "abc", quickly, func(c *cluster) {
		k := replica.KeyOf([]byte("k")) // in its own slot: the sweep goes by names
		var none record.Versioned
		w := none.Put(record.Dot{Actor: 1, HLC: 5 << 16}, record.NewValue([]byte("v"), time.Now().Add(-50*time.Second).UnixMilli()))
		for _, m := range []byte("abc") {
			c.node(m).store1(k, &w)
		}
		c.age(9 * time.Second)
		if got := c.node('b').get(k); len(got.Values) != 1 || got.Values[0].Cut {
			t.Fatalf("before its time: %+v", got)
		}
		c.age(3 * time.Second)
		if got := c.node('b').get(k); len(got.Values) != 1 || !got.Values[0].Cut || got.Values[0].Dot != w.Values[0].Dot || got.Vector.Hash() != w.Vector.Hash() {
			t.Fatalf("cut: %+v", got)
		}
		c.gone(k)
	})
}

// TestOwnerAwayForDays checks that nothing is reaped while an owner with an old value is away.
func TestOwnerAwayForDays(t *testing.T) {
	inCluster(t, "abcd", quickly, func(c *cluster) {
		c.waitCurrent()
		k := keyOf(slotA, 1)
		c.set(k, "old", "abc")
		c.suspect('c', "abd")
		c.set(k, "", "ab")
		c.age(5 * quiet) // no time is long enough, because the age does not matter
		c.want(k, "a:deleted b:deleted c:[old] d:nothing")
		c.answers('c', "abd")
		c.wait("the delete reaches it", func() bool { return c.show(k) == "a:deleted b:deleted c:deleted d:nothing" })
		c.gone(k)
	})
}

// TestAFallbackHoldsAnOldValue checks that nothing is reaped while a member has hints, nor for two quiet periods
// after their delivery.
func TestAFallbackHoldsAnOldValue(t *testing.T) {
	inCluster(t, "abcd", quickly, func(c *cluster) {
		c.waitCurrent()
		k, other := keyOf(slotA, 1), keyOf(slotA+1, 2) // the other is d's to hold, and a's not: b, c, d own it
		old := c.set(k, "old", "a")
		c.set(k, "", "abc")
		c.age(quiet * 5 / 3) // the delete is confirmed by now
		c.node('d').store1(k, &old)
		c.age(quiet * 5 / 6)
		c.want(k, "a:deleted b:deleted c:deleted d:nothing")
		c.gone(k)
		// A hint that cannot be delivered prevents all reaping.
		c.set(other, "", "bcd")
		c.mu.Lock()
		c.heavy = map[string]bool{string(k.Name): true}
		c.mu.Unlock()
		c.node('d').store1(k, &old)
		c.age(4 * quiet)
		c.want(other, "a:nothing b:deleted c:deleted d:deleted")
	})
}

// TestADelayedWrite checks that a record is rejected which was read before the delete and arrives after the
// reaping.
func TestADelayedWrite(t *testing.T) {
	inCluster(t, "abc", quickly, func(c *cluster) {
		c.waitCurrent()
		k := keyOf(slotA, 1)
		late := &coordinator.WriteRequest{Since: c.ages(), Records: []coordinator.Entry{{Key: k, Versioned: c.set(k, "old", "ab")}}}
		c.set(k, "", "abc")
		c.age(coordinator.MaxAge)
		c.gone(k)
		refused := make(chan error, 1)
		c.node('a').Write(named('c'), late, func(_ coordinator.WriteAnswer, err error) { refused <- err })
		if err := <-refused; err != coordinator.ErrTooOld {
			t.Errorf("it is answered with %v", err)
		}
		c.gone(k)
	})
}

// TestATombstoneFromTheFuture: a node's clock was a minute ahead. b has deleted what that node wrote, with a dot
// above it. The later dots of b are lower again. If b forgot the tombstone before another owner did, its next write
// would count as seen there.
func TestATombstoneFromTheFuture(t *testing.T) {
	inCluster(t, "abc", quickly, func(c *cluster) {
		c.waitCurrent()
		k := replica.KeyOf([]byte("k")) // in its own slot: the sweep goes by names
		var none record.Versioned
		ahead := none.Put(record.Dot{Actor: 77, HLC: record.HLC(time.Now().Add(time.Minute).UnixMilli()) << 16}, record.NewValue([]byte("old"), 0))
		c.node('b').store1(k, &ahead)
		c.set(k, "", "bac")
		c.mu.Lock()
		c.refuse = func(kind string, _, to ring.ID) bool { return kind == "reap" && to != named('b') }
		c.mu.Unlock()
		for end := time.Now().Add(3 * quiet); c.entries("b") > 0 && time.Now().Before(end); {
			time.Sleep(10 * time.Millisecond)
		}
		c.set(k, "new", "b")
		c.mu.Lock()
		c.refuse = nil
		c.mu.Unlock()
		c.age(quiet)
		c.want(k, "a:[new] b:[new] c:[new]")
		c.set(k, "", "bac")
		c.gone(k)
	})
}

// TestAForgottenMemberReturns checks that nobody accepts records from a former member that returns with an old
// value and its old view.
func TestAForgottenMemberReturns(t *testing.T) {
	inCluster(t, "abcd", quickly, func(c *cluster) {
		c.waitCurrent()
		k := keyOf(slotA+1, 1) // b, c and d own it
		c.set(k, "old", "bcd")
		before, old := c.view, c.node('d').backup()
		c.stop('d')
		c.set(k, "", "bc")
		c.ring = 1
		c.changeView("abc")
		c.gone(k)
		now := c.view
		c.view = before
		c.startOn('d', false, old)
		c.view = now
		for range 10 {
			c.age(quiet / 2)
			c.want(k, "a:nothing b:nothing c:nothing")
		}
		c.stop('d')
	})
}

// TestOneOwnerUnreachable checks that nothing is reaped while one member cannot reach another one, whether that
// owns the slot or not.
func TestOneOwnerUnreachable(t *testing.T) {
	for _, who := range "cd" {
		inCluster(t, "abcd", quickly, func(c *cluster) {
			c.waitCurrent()
			k := keyOf(slotA, 1)
			c.set(k, "", "abc")
			c.oneWay('b', byte(who))
			c.age(4 * quiet)
			c.want(k, "a:deleted b:deleted c:deleted d:nothing")
			c.answers(byte(who), "b")
			c.gone(k)
		})
	}
}

// TestInterruptionsForgetNotes checks that any disturbance between the two steps restarts both.
func TestInterruptionsForgetNotes(t *testing.T) {
	for name, disturb := range map[string]func(c *cluster){
		"a member does not answer for a moment": func(c *cluster) {
			c.suspect('d', "b")
			c.age(time.Second)
			c.answers('d', "b")
		},
		"a member restarts": func(c *cluster) {
			c.stop('d')
			c.start('d', true)
		},
		"the ring changes": func(c *cluster) {
			c.ring++
			c.changeView("abcd")
		},
		"a foreign record comes and goes": func(c *cluster) {
			var none record.Versioned
			w := none.Delete(record.Dot{Actor: 77, HLC: 1 << 16})
			c.node('d').store1(keyOf(slotA, 99), &w)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, "abcd", quickly, func(c *cluster) {
				c.waitCurrent()
				k := keyOf(slotA, 1)
				c.set(k, "", "abc")
				c.age(quiet * 5 / 3)
				disturb(c)
				c.age(2*quiet - time.Second) // until it is quiet, and as long once more
				if got := c.show(k); got != "a:deleted b:deleted c:deleted d:nothing" {
					t.Fatalf("too early: %s", got)
				}
				c.gone(k)
			})
		})
	}
}

// TestLeaderDiesBetweenTheSteps stops the leader between the steps, and at each call within them. That must only
// cause a delay.
func TestLeaderDiesBetweenTheSteps(t *testing.T) {
	for _, kind := range []string{"confirm", "reap"} {
		for nth := int64(1); nth <= 2; nth++ {
			t.Run(fmt.Sprint(kind, nth), func(t *testing.T) {
				inCluster(t, "abc", quickly, func(c *cluster) {
					c.waitCurrent()
					k := keyOf(slotA, 1)
					c.set(k, "old", "abc")
					c.set(k, "", "abc")
					var n atomic.Int64
					c.mu.Lock()
					c.before = func(is string, from, to ring.ID) {
						if is == kind && from == named('a') && n.Add(1) == nth {
							go c.suspect('a', "bc")
						}
					}
					c.mu.Unlock()
					c.age(4 * quiet)
					if n.Load() < nth {
						t.Fatalf("only %d calls", n.Load())
					}
					c.answers('a', "bc")
					c.gone(k)
				})
			})
		}
	}
}

// TestAnotherLeads checks that the next owner leads if the first one does not.
func TestAnotherLeads(t *testing.T) {
	inCluster(t, "abc", quickly, func(c *cluster) {
		c.waitCurrent()
		k := keyOf(slotA, 1)
		c.set(k, "", "abc")
		c.mu.Lock()
		c.refuse = func(_ string, from, _ ring.ID) bool { return from == named('a') }
		c.mu.Unlock()
		c.age(10 * quiet)
		c.want(k, "a:deleted b:deleted c:deleted")
		c.gone(k)
	})
}

// TestAloneReapsAtOnce checks a cluster that has only ever had one member, so that there are no other copies.
func TestAloneReapsAtOnce(t *testing.T) {
	inCluster(t, "a", func(c *cluster) { c.view.Alone, c.quiet = true, quiet }, func(c *cluster) {
		for i := range 1000 {
			c.set(keyOf(slotA, i), "v", "a")
			if i > 0 {
				c.set(keyOf(slotA, i), "", "a")
			}
		}
		c.age(3 * time.Second)
		if n := c.entries("a"); n != 1 {
			t.Fatalf("%d records are left", n)
		}
		c.want(keyOf(slotA, 0), "a:[v]")
	})
}
