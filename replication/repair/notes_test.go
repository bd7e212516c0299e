package repair

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/rldb/rldb/ring"
)

// TestQuestionsDoNotGoThroughTheHints counts how often the owners of a slot are looked up while a question is answered.
// Questions arrive on connection loops, forty times a second in a cluster of five.
func TestQuestionsDoNotGoThroughTheHints(t *testing.T) {
	var lookups atomic.Int64
	count := func(c *cluster) {
		owners := c.view.Owners
		c.view.Owners = func(slot uint16) []ring.ID {
			lookups.Add(1)
			return owners(slot)
		}
	}
	inCluster(t, "abcd", count, func(c *cluster) {
		c.waitCurrent()
		c.suspect('c', "abd")
		for i := range 100 {
			c.set(keyOf(uint16(4*i), i), "value", "abd")
		}
		d := c.node('d').repair
		for _, n := range c.nodes { // so that only the questions look
			n.repair.Close()
		}
		before := lookups.Load()
		d.PeerStatus(named('c'))
		if d.PeerStatus(named('c')).Foreign == 0 {
			t.Error("the member is told that it has its hints")
		}
		if n := lookups.Load() - before; n != 0 {
			t.Errorf("two questions have looked at %d slots", n)
		}
	})
}

func TestNote(t *testing.T) {
	var n note
	want := func(what string, holds bool, lacks int64) {
		t.Helper()
		if got := n.answer(holds, true); got != lacks {
			t.Fatalf("%s: the answer is %d, want %d", what, got, lacks)
		}
	}
	want("nothing was noted", true, 0)
	want("the hints are not noted yet", true, 1)
	n.looked(n.number, 7)
	want("they are noted", true, 7)
	n.looked(n.number, 0)
	want("they are delivered", true, 0)
	old := n.number
	want("all are dropped", false, 0)
	want("new ones have come", true, 0)
	n.looked(old, 0)
	want("a look that began before the last answer has ended", true, 1)
}

// TestLeaseFollowsTheTimeout measures for how long a node that hears nothing more calls itself current.
func TestLeaseFollowsTheTimeout(t *testing.T) {
	for _, timeout := range []time.Duration{testTimeout / 4, 10 * testTimeout} {
		inCluster(t, "abc", nil, func(c *cluster) {
			a := c.node('a')
			a.repair.Close()
			r := newRepair(Options{
				Store: a.store, Peers: a, N: c.n, W: c.w, Sloppy: true, Ages: c.ages, Log: a.repair.o.Log, Timeout: testTimeout,
				LiveTimeout: func() time.Duration { return timeout },
			})
			view := c.view
			view.Self = a.id
			r.SetView(&view)
			r.Start()
			c.wait("it is current", r.Current)
			r.Close()
			began := time.Now()
			c.wait("its lease ends", func() bool { return !r.Current() })
			if got := time.Since(began); got < timeout/4 || got > timeout/2+20*time.Millisecond {
				t.Errorf("with a timeout of %v the lease has lasted %v", timeout, got)
			}
		})
	}
}
