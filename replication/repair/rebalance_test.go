package repair

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/ring"
)

// ownersOf returns the owners of slots in a ring with some members, like setMembers.
func ownersOf(n int, members string) func(slot uint16) []ring.ID {
	if members == "" {
		return nil
	}
	owners := make([][]ring.ID, len(members))
	for i := range members {
		for j := range min(n, len(members)) {
			owners[i] = append(owners[i], named(members[(i+j)%len(members)]))
		}
	}
	return func(slot uint16) []ring.ID { return owners[int(slot)%len(owners)] }
}

// decide makes a decision. Some nodes learn it now, as do nodes that start later.
func (c *cluster) decide(number uint64, members, current, next, gone, hear string) {
	c.mu.Lock()
	v := View{Ring: number, Owners: ownersOf(c.n, current), Next: ownersOf(c.n, next)}
	for _, m := range []byte(members) {
		v.Members = append(v.Members, named(m))
	}
	for _, m := range []byte(gone) {
		v.Gone = append(v.Gone, named(m))
	}
	c.view = v
	c.mu.Unlock()
	c.hear(hear)
}

// hear tells nodes the latest decision.
func (c *cluster) hear(names string) {
	for _, m := range []byte(names) {
		if n := c.node(m); n != nil {
			v := c.view
			v.Self = n.id
			n.adopt(&v)
		}
	}
}

func (c *cluster) waitEqual(names string, number uint64) {
	c.t.Helper()
	c.wait(fmt.Sprintf("%s holds all that it gains", names), func() bool {
		for _, m := range []byte(names) {
			if c.node(m).repair.Progress().Equal != number {
				return false
			}
		}
		return true
	})
}

// settled checks after a change that exactly the owners hold each key.
func (c *cluster) settled(keys int, members string) {
	c.t.Helper()
	c.wait("nothing is where it does not belong", func() bool { return c.foreign() == 0 })
	for i := range keys {
		k := keyOf(uint16(i), i)
		for _, m := range c.view.Members {
			n := c.node(m[0])
			if n == nil {
				continue
			}
			w := n.get(k)
			owns := false
			for _, o := range c.view.Owners(k.Slot) {
				owns = owns || o == m
			}
			if got := len(w.Values) == 1 && string(w.Values[0].Value) == fmt.Sprint("value ", i); got != owns {
				c.t.Fatalf("key %d: %c owns it: %v; it holds it: %v", i, m[0], owns, got)
			}
		}
	}
}

// fill writes each key to two of its three owners. Anti-entropy is off.
func (c *cluster) fill(keys int, owners func(slot uint16) []ring.ID) {
	for i := range keys {
		k := keyOf(uint16(i), i)
		var on []byte
		for j, o := range owners(k.Slot) {
			if j != i%3 || len(owners(k.Slot)) < 3 {
				on = append(on, o[0])
			}
		}
		c.set(k, fmt.Sprint("value ", i), string(on))
	}
}

// gains returns the number of keys in slots that a node owns only in the second ring.
func gains(keys int, m byte, current, next func(slot uint16) []ring.ID) (n int) {
	has := func(ids []ring.ID) bool {
		for _, id := range ids {
			if id[0] == m {
				return true
			}
		}
		return false
	}
	for i := range keys {
		if has(next(uint16(i))) && !has(current(uint16(i))) {
			n++
		}
	}
	return n
}

// moved checks that a node has fetched only the records of the slots that it takes over, each once, and that it did
// not catch up at the end of the change.
func (c *cluster) moved(m byte, keys int, current, next string) {
	c.t.Helper()
	want := gains(keys, m, ownersOf(c.n, current), ownersOf(c.n, next))
	p := c.node(m).repair.Progress()
	if records, bytes := c.node(m).repair.Gained(); records != p.Records || bytes != p.Bytes {
		c.t.Errorf("%c has gained %d records of %d bytes: %+v", m, records, bytes, p)
	}
	if p.Records > int64(want) || p.Slots != p.Of || p.Of == 0 && want > 0 {
		c.t.Errorf("%c gains %d records: %+v", m, want, p)
	}
}

const someKeys = 200

func TestANodeJoins(t *testing.T) {
	inCluster(t, "abc", nil, func(c *cluster) {
		c.decide(1, "abc", "abc", "", "", "abc")
		c.waitCurrent()
		c.decide(1, "abcd", "abc", "", "", "abc")
		d := c.start('d', true)
		c.fill(someKeys, c.view.Owners)
		c.waitCurrent()
		if p := d.repair.Progress(); p != (Progress{}) {
			t.Errorf("no change is under way: %+v", p)
		}
		actor := d.store.Actor()
		c.decide(2, "abcd", "abc", "abcd", "", "abcd")
		if p := d.repair.Progress(); p.Equal != 0 || p.Of == 0 {
			t.Errorf("it has not begun: %+v", p)
		}
		c.waitEqual("abcd", 2)
		c.moved('d', someKeys, "abc", "abcd")
		if c.heard('d', "percent=100.0") != 1 || c.heard('d', "gives this node slots") != 1 {
			t.Error("the log does not tell of the begin, and of the end")
		}
		c.decide(3, "abcd", "abcd", "", "", "abcd")
		if !d.repair.Current() || d.repair.Lost() {
			t.Error("it holds all that it owns now, and is not current")
		}
		if d.store.Actor() == actor {
			t.Error("it owns slots, and mints by its old name")
		}
		c.wait("all are equal", func() bool { return c.equal(someKeys) })
		c.settled(someKeys, "abcd")
	})
}

// equal reports whether all owners hold all keys.
func (c *cluster) equal(keys int) bool {
	for i := range keys {
		k := keyOf(uint16(i), i)
		for _, o := range c.view.Owners(k.Slot) {
			if w := c.node(o[0]).get(k); w.IsZero() {
				return false
			}
		}
	}
	return true
}

func TestANodeLeaves(t *testing.T) {
	inCluster(t, "abcd", nil, func(c *cluster) {
		c.decide(5, "abcd", "abcd", "", "", "abcd")
		c.waitCurrent()
		c.fill(someKeys, c.view.Owners)
		c.decide(6, "abcd", "abcd", "abc", "", "abcd")
		c.waitEqual("abcd", 6)
		for _, m := range []byte("abc") {
			c.moved(m, someKeys, "abcd", "abc")
		}
		c.decide(7, "abcd", "abc", "", "", "abcd")
		for _, m := range []byte("abc") {
			if !c.node(m).repair.Current() {
				t.Errorf("%c is not current", m)
			}
		}
		c.wait("all are equal", func() bool { return c.equal(someKeys) })
		c.settled(someKeys, "abc")
	})
}

// If a dead member is forgotten or replaced, no record is lost that two of three owners hold.
func TestADeadNodeIsForgottenOrReplaced(t *testing.T) {
	for _, next := range []string{"abc", "abce"} {
		inCluster(t, "abcd", nil, func(c *cluster) {
			c.decide(5, "abcd", "abcd", "", "", "abcd")
			c.waitCurrent()
			for i := range someKeys {
				c.set(keyOf(uint16(i), i), fmt.Sprint("value ", i), "abcd"[:0]+names(c.view.Owners(uint16(i))))
			}
			c.suspect('d', "abc")
			c.stop('d')
			members, gain := "abcd", "abc"
			if next == "abce" {
				members, gain = "abcde", "e"
				c.decide(5, members, "abcd", "", "", "abc")
				c.start('e', true)
			}
			c.decide(6, members, "abcd", next, "d", "abc"+next[3:])
			c.waitEqual(gain, 6)
			for _, m := range []byte(gain) {
				c.moved(m, someKeys, "abcd", next)
				if p := c.node(m).repair.Progress(); p.Poor != 0 || c.heard(m, "possible loss") != 0 {
					t.Errorf("%c: two owners are left, and two are enough: %+v", m, p)
				}
			}
			c.decide(7, strings.ReplaceAll(members, "d", ""), next, "", "", next)
			c.wait("all are equal", func() bool { return c.equal(someKeys) })
			c.settled(someKeys, next)
		})
	}
}

func names(ids []ring.ID) (s string) {
	for _, id := range ids {
		s += string(id[0])
	}
	return s
}

func TestTooFewOwnersAreLeft(t *testing.T) {
	inCluster(t, "ab", func(c *cluster) { c.n, c.w = 2, 1 }, func(c *cluster) {
		c.decide(1, "ab", "ab", "", "", "ab")
		c.waitCurrent()
		c.suspect('b', "a")
		c.stop('b')
		c.decide(1, "abc", "ab", "", "", "a")
		c.start('c', true)
		c.set(keyOf(0, 0), "value 0", "a")
		c.decide(2, "abc", "ab", "ac", "b", "ac")
		c.waitEqual("c", 2)
		if p := c.node('c').repair.Progress(); p.Poor == 0 || c.heard('c', "possible loss") != 1 {
			t.Errorf("one of two owners is left, and what the other one alone was given is lost: %+v", p)
		}
		c.want(keyOf(0, 0), "a:[value 0] c:[value 0]")
	})
}

func TestAnOwnerThatHasNotAdopted(t *testing.T) {
	inCluster(t, "abc", nil, func(c *cluster) {
		c.decide(1, "abcd", "abc", "", "", "abc")
		c.start('d', true)
		c.waitCurrent()
		c.fill(someKeys, c.view.Owners)
		c.decide(2, "abcd", "abc", "abcd", "", "ad")
		time.Sleep(10 * time.Second)
		late := keyOf(3, 1000) // d, a, b in the next ring
		c.set(late, "late", "bc")
		if p := c.node('d').repair.Progress(); p.Equal != 0 || p.Slots != 0 {
			t.Errorf("only one owner of two goes by the decision: %+v", p)
		}
		c.hear("b")
		time.Sleep(10 * time.Second)
		if p := c.node('d').repair.Progress(); p.Equal != 0 || p.Slots < p.Of {
			t.Errorf("c may still keep for others what is d's: %+v", p)
		}
		c.hear("c")
		c.waitEqual("d", 2)
		if n := c.heard('d', "getting slots from a member failed"); n != 0 {
			t.Errorf("the log complains of owners that are late %d times", n)
		}
		if w := c.node('d').get(late); w.IsZero() {
			t.Error("d lacks what was written by the ring before")
		}
	})
}

// A node that takes over a slot also gets the hints that a fallback keeps for the previous owners, before it
// reports that it has everything.
func TestAGainWaitsForWhatFallbacksKeep(t *testing.T) {
	inCluster(t, "abcd", nil, func(c *cluster) {
		c.decide(1, "abcd", "abc", "", "", "abcd")
		c.waitCurrent()
		k := keyOf(3, 1) // a, b, c, and d, a, b in the next ring
		c.decide(1, "abcde", "abc", "", "", "abcd")
		e := c.start('e', true)
		c.waitCurrent()
		c.suspect('b', "acde")
		c.suspect('c', "ade")
		c.set(k, "on a and e", "ae")
		c.suspect('a', "de")
		c.answers('b', "c")
		c.answers('c', "b")
		c.answers('b', "d")
		c.answers('c', "d")
		c.decide(2, "abcde", "abc", "abcd", "", "abcd")
		time.Sleep(5 * time.Second)
		c.answers('b', "e")
		c.answers('c', "e")
		c.answers('e', "d")
		time.Sleep(3 * time.Second)
		if p := c.node('d').repair.Progress(); p.Equal == 2 {
			t.Fatal("d has all, and e has not heard of the decision")
		}
		_ = e
		c.hear("e")
		c.waitEqual("d", 2)
		if w := c.node('d').get(k); w.IsZero() {
			t.Errorf("it says that it has all: %s", c.show(k))
		}
	})
}

func TestAJoinerIsKilled(t *testing.T) {
	for _, when := range []string{"in the middle", "when it has said that it has all"} {
		for _, wiped := range []bool{true} {
			inCluster(t, "abc", func(c *cluster) { c.gainRate = 20_000 }, func(c *cluster) {
				c.decide(1, "abcd", "abc", "", "", "abc")
				c.start('d', true)
				c.waitCurrent()
				c.fill(someKeys, c.view.Owners)
				c.decide(2, "abcd", "abc", "abcd", "", "abcd")
				if when == "in the middle" {
					c.wait("it has begun", func() bool {
						p := c.node('d').repair.Progress()
						return p.Slots > 0 && p.Records > 0
					})
				} else {
					c.waitEqual("d", 2)
				}
				c.suspect('d', "abc")
				c.stop('d')
				d := c.start('d', wiped)
				if p := d.repair.Progress(); p.Equal != 0 || p.Slots != 0 {
					t.Errorf("it begins again, and says %+v", p)
				}
				c.answers('d', "abc")
				if when == "in the middle" {
					c.waitEqual("d", 2)
					c.decide(3, "abcd", "abcd", "", "", "abcd")
				} else { // the others rely on its earlier report
					c.decide(3, "abcd", "abcd", "", "", "abcd")
					if d.repair.Current() || !d.repair.Lost() {
						t.Error("it owns slots, and holds nothing of them, and is current")
					}
				}
				c.waitCurrent()
				c.wait("all are equal", func() bool { return c.equal(someKeys) })
				c.settled(someKeys, "abcd")
			})
		}
	}
}

func TestASourceDies(t *testing.T) {
	inCluster(t, "abcd", func(c *cluster) { c.n, c.w, c.gainRate = 3, 2, 20_000 }, func(c *cluster) {
		c.decide(1, "abcde", "abcd", "", "", "abcd")
		c.start('e', true)
		c.waitCurrent()
		for i := range someKeys {
			c.set(keyOf(uint16(i), i), fmt.Sprint("value ", i), names(c.view.Owners(uint16(i))))
		}
		c.decide(2, "abcde", "abcd", "abcde", "", "abcde")
		c.wait("it has begun", func() bool { return c.node('e').repair.Progress().Records > 10 })
		c.suspect('a', "bcde")
		c.stop('a')
		c.waitEqual("e", 2)
		c.moved('e', someKeys, "abcd", "abcde")
		c.decide(3, "abcde", "abcde", "", "", "bcde")
		if !c.node('e').repair.Current() {
			t.Error("it is not current")
		}
		for i := range someKeys {
			for _, o := range c.view.Owners(uint16(i)) {
				if o[0] != 'a' && c.node(o[0]).get(keyOf(uint16(i), i)).Vector == nil {
					t.Fatalf("%c lacks key %d", o[0], i)
				}
			}
		}
	})
}

func TestTwoJoinOneAfterTheOther(t *testing.T) {
	inCluster(t, "abc", nil, func(c *cluster) {
		c.decide(1, "abcde", "abc", "", "", "abc")
		c.start('d', true)
		c.start('e', true)
		c.fill(someKeys, c.view.Owners)
		c.waitCurrent()
		c.decide(2, "abcde", "abc", "abcd", "", "abcde")
		c.waitEqual("d", 2)
		c.moved('d', someKeys, "abc", "abcd")
		c.decide(3, "abcde", "abcd", "", "", "abcde")
		c.decide(4, "abcde", "abcd", "abcde", "", "abcde") // what d gave up is not home yet
		c.waitEqual("abcde", 4)
		c.moved('e', someKeys, "abcd", "abcde")
		c.decide(5, "abcde", "abcde", "", "", "abcde")
		c.waitCurrent()
		c.wait("all are equal", func() bool { return c.equal(someKeys) })
		c.settled(someKeys, "abcde")
	})
}

// If a change is taken back, the records that were fetched for it are delivered to the owners.
func TestAChangeIsTakenBack(t *testing.T) {
	inCluster(t, "abc", nil, func(c *cluster) {
		c.decide(1, "abcd", "abc", "", "", "abc")
		d := c.start('d', true)
		c.fill(someKeys, c.view.Owners)
		c.waitCurrent()
		c.decide(2, "abcd", "abc", "abcd", "", "abcd")
		c.waitEqual("d", 2)
		only := keyOf(3, 5000)
		c.set(only, "on d alone", "d")
		time.Sleep(time.Second)
		if w := d.get(only); w.IsZero() {
			t.Fatal("what it gains is no foreign data")
		}
		c.decide(3, "abcd", "abc", "", "", "abcd")
		if p := d.repair.Progress(); p.Equal != 0 {
			t.Errorf("%+v", p)
		}
		c.settled(someKeys, "abc")
		c.want(only, "a:[on d alone] b:[on d alone] c:[on d alone] d:nothing")
	})
}

func TestTheRateOfAGain(t *testing.T) {
	inCluster(t, "abc", func(c *cluster) { c.gainRate = 100_000 }, func(c *cluster) {
		c.decide(1, "abcd", "abc", "", "", "abc")
		d := c.start('d', true)
		c.waitCurrent()
		value := strings.Repeat("v", 10_000)
		for i := range 133 {
			c.set(keyOf(uint16(i), i), value, names(c.view.Owners(uint16(i))))
		}
		began := time.Now()
		c.decide(2, "abcd", "abc", "abcd", "", "abcd")
		var half Progress
		c.wait("half of it", func() bool {
			half = d.repair.Progress()
			return half.Bytes > 400_000
		})
		c.waitEqual("d", 2)
		took, p := time.Since(began), d.repair.Progress()
		if took < 7*time.Second || took > 14*time.Second || p.Bytes < 900_000 || p.Bytes > 1_100_000 {
			t.Errorf("%d bytes took %v at 100,000 bytes a second", p.Bytes, took)
		}
		if half.Got == 0 || half.Got == half.Of || half.Left <= 0 || half.Left > 10*time.Minute || half.Equal != 0 {
			t.Errorf("half way: %+v", half)
		}
	})
}
