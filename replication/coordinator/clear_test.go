package coordinator

import (
	"fmt"
	"testing"

	"github.com/rldb/rldb/replication/replica"
)

// clear runs Clear on a node.
func (s *sim) clear(node int, slots *replica.SlotSet) (n int64, err error) {
	s.t.Helper()
	ended := false
	s.tasks.Go(func() {
		n, err = s.nodes[node].c.Clear(slots)
		ended = true
	})
	s.run()
	if !ended {
		s.t.Fatal("Clear has no end")
	}
	return n, err
}

// TestClearDeletesWhatThisNodeMissed: keys that were written while the node was away, or that it has lost.
func TestClearDeletesWhatThisNodeMissed(t *testing.T) {
	const keys = 600 // more than a page, most of one slot
	for _, sloppy := range []bool{false, true} {
		t.Run(fmt.Sprint("sloppy ", sloppy), func(t *testing.T) {
			o := three
			o.sloppy = sloppy
			s := newSim(t, 8, o)
			var slots replica.SlotSet
			name := func(i int) string {
				if i%50 == 0 {
					return fmt.Sprint("k", i)
				}
				return fmt.Sprint("{a}", i)
			}
			for i := range keys {
				slots.Add(replica.KeyOf([]byte(name(i))).Slot)
				s.nodes[0].down = i%3 > 0 // it misses two of three
				s.mustSet(1, name(i), "v")
				s.run()
			}
			s.mustSet(1, "other", "v")
			s.run()
			s.nodes[0].down = false
			for _, x := range s.nodes {
				clear(x.suspects)
			}
			if w := s.nodes[0].whole(name(1)); !w.IsZero() {
				t.Fatal("the node has missed nothing")
			}
			if n, err := s.clear(0, &slots); err != nil || n < keys {
				t.Fatal(n, err)
			}
			for i := range keys {
				for j := range 3 {
					if v := s.mustGet(j, name(i)); v != "" {
						t.Fatalf("node %d reads %q of %s", j, v, name(i))
					}
				}
			}
			if v := s.mustGet(2, "other"); v != "v" {
				t.Error("a key of another slot is gone")
			}
		})
	}
}

// TestClearNeedsAsManyAsARead: with fewer members, it is not known which keys there are.
func TestClearNeedsAsManyAsARead(t *testing.T) {
	s := newSim(t, 9, three)
	s.mustSet(0, "k", "v")
	s.run()
	for _, x := range s.nodes[1:] {
		x.down, x.c.o.Sloppy = true, false
		s.nodes[0].suspects[x.i] = true
	}
	s.nodes[0].c.o.Sloppy = false
	var slots replica.SlotSet
	slots.Add(replica.KeyOf([]byte("k")).Slot)
	if n, err := s.clear(0, &slots); err == nil || n != 0 || err.Error()[:11] != "CLUSTERDOWN" {
		t.Error(n, err)
	}
	if w := s.nodes[0].whole("k"); len(w.Values) != 1 {
		t.Error("something was applied")
	}
}

func TestClear(t *testing.T) {
	s := newSim(t, 6, three)
	var slots replica.SlotSet
	for i := range 700 {
		tag := fmt.Sprintf("{a}%d", i)
		if i%7 == 0 {
			tag = fmt.Sprint("k", i)
		}
		s.mustSet(0, tag, "v")
		slots.Add(replica.KeyOf([]byte(tag)).Slot)
	}
	s.mustSet(0, "other", "v")
	s.run()
	s.nodes[1].set("{a}late", "v", func(error) {}) // node 0 may not have it
	n, err := s.clear(0, &slots)
	if err != nil || n < 700 {
		t.Fatal(n, err)
	}
	if v := s.mustGet(2, "other"); v != "v" {
		t.Error("a key of another slot is gone")
	}
	for i := range 3 {
		for _, k := range []string{"{a}1", "k0", "k7"} {
			if v := s.mustGet(i, k); v != "" {
				t.Errorf("node %d reads %q", i, v)
			}
		}
	}
}
