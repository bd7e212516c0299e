package repair

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
)

// disk is the content of a data directory.
type disk struct {
	marks   []byte
	entries []entry
}

type entry struct {
	key   engine.Key
	meta  engine.Meta
	value []byte
}

// paper is a Keeper in memory.
type paper struct {
	mu     sync.Mutex
	b      []byte
	broken bool
}

func (p *paper) Load() ([]byte, error) { return p.b, nil }

func (p *paper) Save(b []byte) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.broken {
		return errors.New("no room")
	}
	p.b = b
	return nil
}

// engine returns an engine with these entries.
func (d *disk) engine() engine.Engine {
	e := memory.New()
	for _, x := range d.entries {
		e.Try(&engine.Txn{Keys: []engine.Key{x.key}, Mode: engine.MetaOnly, Step: putting(x)})
	}
	return e
}

type putting entry

func (p putting) Decide(t *engine.Txn) {
	t.New[0] = engine.Change{Action: engine.Put, Meta: p.meta, Body: p.value}
}
func (putting) Done(*engine.Txn) {}

// backup copies a node's directory.
func (n *testNode) backup() (d disk) {
	n.marks.mu.Lock()
	d.marks = n.marks.b
	n.marks.mu.Unlock()
	for slot := range uint16(engine.Slots) {
		if n.eng.Len(slot, 0) > 0 {
			n.eng.TryScan(&engine.Scan{Slot: slot, Values: true, Visit: &d})
		}
	}
	return d
}

// Visit implements engine.Visitor.
func (d *disk) Visit(k engine.Key, e engine.Entry) bool {
	k.Name = bytes.Clone(k.Name)
	d.entries = append(d.entries, entry{k, e.Meta, bytes.Clone(e.Value)})
	return true
}

func keeping(c *cluster) { c.keeps, c.quiet = true, quiet }

// TestARestoredBackup checks that an old copy of a directory brings no deleted key back, and has all records in the
// end.
func TestARestoredBackup(t *testing.T) {
	for _, sloppy := range []bool{true, false} {
		inCluster(t, "abc", func(c *cluster) { c.keeps, c.sloppy, c.quiet = true, sloppy, quiet }, func(c *cluster) {
			c.waitCurrent()
			k, live := keyOf(slotA, 1), keyOf(slotA, 2)
			c.set(k, "old", "abc")
			c.set(live, "old", "abc")
			c.age(quiet)
			old := c.node('c').backup()
			c.set(k, "", "abc")
			c.set(live, "new", "abc")
			c.wait("the deleted key is reaped", func() bool {
				c.age(5 * time.Second)
				return c.entries("abc") == 3
			})
			c.stop('c')
			c.age(quiet)
			c.startOn('c', false, old)
			for range 600 {
				for _, m := range []byte("abc") {
					n := c.node(m)
					if n.store.Sealed() {
						continue
					}
					if w := n.get(k); !w.IsZero() {
						t.Fatalf("it is back on %c: %s", m, c.show(k))
					}
					if n.repair.Current() && len(n.get(live).Values) == 0 {
						t.Fatalf("%c is current without what it should hold", m)
					}
				}
				time.Sleep(10 * time.Millisecond)
			}
			c.waitCurrent()
			c.want(live, "a:[new] b:[new] c:[new]")
			c.want(k, "a:nothing b:nothing c:nothing")
			if c.heard('c', "old copy") == 0 {
				t.Error("the log does not say it")
			}
			// Its directory does not count as a copy any more.
			again := c.node('c').backup()
			c.stop('c')
			c.startOn('c', false, again)
			c.waitCurrent()
			if n := c.heard('c', "is an old copy"); n != 1 {
				t.Errorf("it was emptied %d times", n)
			}
		})
	}
}

// TestTheOnlyCopyIsKept checks that a node keeps a record that nobody else has, if nothing shows that there is a better copy.
func TestTheOnlyCopyIsKept(t *testing.T) {
	for _, tt := range []struct {
		name   string
		copies int
		marks  func(old []byte) []byte
	}{
		{"one copy, damaged marks", 1, func(b []byte) []byte { return append(bytes.Clone(b), 0) }},
		{"one copy, no marks", 1, func([]byte) []byte { return nil }},
		{"one copy, an old directory", 1, func(b []byte) []byte { return b }},
		{"three copies, damaged marks", 3, func(b []byte) []byte { return b[1:] }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			setUp := func(c *cluster) {
				keeping(c)
				c.n, c.w = tt.copies, 1
				c.setMembers("abc")
			}
			inCluster(t, "abc", setUp, func(c *cluster) {
				c.waitCurrent()
				k := keyOf(slotA, 1)
				c.age(quiet)
				c.set(k, "v", "a")
				d := c.node('a').backup()
				d.marks = tt.marks(d.marks)
				if tt.copies == 1 {
					c.age(quiet)
				}
				c.stop('a')
				n := c.startOn('a', false, d)
				c.waitCurrent()
				if len(n.get(k).Values) != 1 {
					t.Errorf("the key is lost: %s", c.show(k))
				}
			})
		})
	}
}

// TestAnOldCopyIsSetAsideFirst checks that an old copy keeps its records until they are saved elsewhere.
func TestAnOldCopyIsSetAsideFirst(t *testing.T) {
	var room atomic.Bool
	var saved atomic.Int32
	setUp := func(c *cluster) {
		keeping(c)
		c.setAside = func(context.Context) error {
			if !room.Load() {
				return errors.New("no room")
			}
			saved.Add(1)
			return nil
		}
	}
	inCluster(t, "abc", setUp, func(c *cluster) {
		c.waitCurrent()
		c.set(keyOf(slotA, 1), "old", "abc")
		old := c.node('c').backup()
		c.age(quiet)
		c.stop('c')
		n := c.startOn('c', false, old)
		c.age(quiet)
		if !n.store.Sealed() || n.store.Keys() != 1 || c.heard('c', "make room") == 0 {
			t.Errorf("without room: sealed %v, %d keys", n.store.Sealed(), n.store.Keys())
		}
		room.Store(true)
		c.age(emptyPause)
		c.waitCurrent()
		if saved.Load() != 1 {
			t.Errorf("the keys were set aside %d times", saved.Load())
		}
	})
}

// TestAWholeClusterRestored restores all nodes from one backup. No node knows a later state than the others, so all
// keep their records.
func TestAWholeClusterRestored(t *testing.T) {
	inCluster(t, "abc", keeping, func(c *cluster) {
		c.waitCurrent()
		k := keyOf(slotA, 1)
		c.set(k, "v", "abc")
		c.age(7 * time.Second)
		disks := map[byte]disk{}
		for _, m := range []byte("abc") {
			disks[m] = c.node(m).backup()
		}
		c.set(k, "", "abc")
		c.age(4 * quiet)
		for _, m := range []byte("abc") {
			c.stop(m)
		}
		for _, m := range []byte("abc") {
			c.startOn(m, false, disks[m])
		}
		c.waitCurrent()
		c.want(k, "a:[v] b:[v] c:[v]")
		if n := c.heard('a', "old copy") + c.heard('b', "old copy") + c.heard('c', "old copy"); n > 0 {
			t.Errorf("%d are taken for old copies", n)
		}
	})
}

// TestAnOrdinaryRestart checks that a node which was killed keeps its records, whatever was written since its last
// mark.
func TestAnOrdinaryRestart(t *testing.T) {
	inCluster(t, "abc", keeping, func(c *cluster) {
		c.waitCurrent()
		k := keyOf(slotA, 1)
		for n := range 8 {
			c.age(time.Duration(14+2*n) * time.Second / 10)
			c.set(k, "v", "abc")
			d := c.node('c').backup()
			c.stop('c')
			c.age(time.Duration(n) * quiet / 4)
			c.startOn('c', false, d)
			c.waitCurrent()
		}
		if c.heard('c', "copy") > 0 {
			t.Error("it is taken for a copy")
		}
	})
}

// TestACopyOfAMomentAgo checks that a very young copy keeps its records, because nothing was reaped since, but is
// rebuilt like a node that has lost data.
func TestACopyOfAMomentAgo(t *testing.T) {
	inCluster(t, "abc", keeping, func(c *cluster) {
		c.waitCurrent()
		k, only := keyOf(slotA, 1), keyOf(slotA, 2)
		c.set(only, "v", "c") // the last copy that there is
		c.age(quiet / markDivisor)
		d := c.node('c').backup()
		c.age(quiet / markDivisor * 3 / 2)
		c.set(k, "v", "bc")
		c.stop('c')
		c.stop('b')
		n := c.startOn('c', false, d)
		c.age(20 * time.Second) // it needs b to have all records
		if !n.repair.Lost() || n.repair.Current() || len(n.get(only).Values) != 1 {
			t.Errorf("lost %v, current %v, %s", n.repair.Lost(), n.repair.Current(), c.show(only))
		}
	})
}

// TestEmptyingGoesOn checks that a node which was killed while it removed its records continues with that.
func TestEmptyingGoesOn(t *testing.T) {
	inCluster(t, "abc", keeping, func(c *cluster) {
		c.waitCurrent()
		k, live := keyOf(slotA, 1), keyOf(slotA, 2)
		c.set(live, "v", "ab")
		c.set(k, "old", "c")
		d := c.node('c').backup()
		d.marks = (&marks{own: 1, emptying: true, rebuilding: true}).encode()
		c.stop('c')
		n := c.startOn('c', false, d)
		if !n.repair.Lost() || n.repair.Current() {
			t.Error("it does not know that it has lost its data")
		}
		c.waitCurrent()
		c.want(live, "a:[v] b:[v] c:[v]")
		c.want(k, "a:nothing b:nothing c:nothing")
	})
}

// TestRebuildingIsRemembered checks that a node which began without data, and was killed before it had all of it,
// still counts as one that has lost data.
func TestRebuildingIsRemembered(t *testing.T) {
	inCluster(t, "abc", keeping, func(c *cluster) {
		c.waitCurrent()
		for i := range 10 {
			c.set(keyOf(slotA, i), "v", "ab")
		}
		c.stop('c')
		c.suspect('c', "ab") // nothing reaches it
		n := c.start('c', true)
		half := n.backup()
		half.entries = c.node('a').backup().entries[:3]
		c.stop('c')
		n = c.startOn('c', false, half)
		if !n.repair.Lost() {
			t.Error("it takes itself for whole")
		}
		c.answers('c', "ab")
		c.waitCurrent()
		if n.repair.Lost() || n.store.Keys() != 10 {
			t.Errorf("lost %v, %d keys", n.repair.Lost(), n.store.Keys())
		}
	})
}

// TestNobodyToAsk checks that a node which reaches nobody serves again in the end, and logs it.
func TestNobodyToAsk(t *testing.T) {
	inCluster(t, "abc", keeping, func(c *cluster) {
		c.waitCurrent()
		k := keyOf(slotA, 1)
		c.set(k, "v", "abc")
		d := c.node('a').backup()
		for _, m := range []byte("abc") {
			c.stop(m)
		}
		n := c.startOn('a', false, d)
		c.age(maxPatience - 2*time.Second)
		if !n.store.Sealed() || n.repair.Current() || n.repair.Counters().Reason == "" {
			t.Error("it serves before it has waited")
		}
		c.age(4 * time.Second)
		if n.store.Sealed() || len(n.get(k).Values) != 1 || c.heard('a', "no member can be asked") != 1 {
			t.Error("it still waits")
		}
	})
}

// TestNothingIsReapedWithoutMarks checks that nothing is reaped while a member cannot save its marks.
func TestNothingIsReapedWithoutMarks(t *testing.T) {
	inCluster(t, "abcd", keeping, func(c *cluster) {
		c.waitCurrent()
		k := keyOf(slotA, 1)
		c.set(k, "", "abc")
		c.node('d').marks.mu.Lock()
		c.node('d').marks.broken = true
		c.node('d').marks.mu.Unlock()
		c.age(5 * quiet)
		c.want(k, "a:deleted b:deleted c:deleted d:nothing")
		c.node('d').marks.mu.Lock()
		c.node('d').marks.broken = false
		c.node('d').marks.mu.Unlock()
		c.gone(k)
	})
}
