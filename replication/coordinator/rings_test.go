package coordinator

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// fault is a rule that the cluster breaks, to show that the tests notice it.
type fault int

const (
	none               fault = iota
	oneRing                  // writes need copies in one ring only
	acceptsOldRings          // replicas serve whoever goes by an old ring
	equalToOne               // a gaining node meets one of the owners
	equalBeforeAdopted       // … owners that have not adopted the decision yet
	firstRingOnly            // the second ring is forgotten as soon as the current one is the new one
)

// simView is one node's view of who owns every slot by a decision.
type simView struct {
	self    Node
	number  uint64
	current []int
	second  []int // of the target, or the former one; nil: forgotten
	moving  bool  // second is the target
	nodes   int
}

func (v simView) Self() Node           { return v.self }
func (v simView) Version() uint64      { return v.number }
func (v simView) Owners(uint16) []Node { return simIDs(v.current) }
func (v simView) Second(uint16) []Node { return simIDs(v.second) }
func (v simView) Others(_ uint16, into []Node) []Node {
	for i := range v.nodes {
		if !slices.Contains(v.current, i) {
			into = append(into, simID(i))
		}
	}
	return into
}

func simIDs(is []int) (ids []Node) {
	for _, i := range is {
		ids = append(ids, simID(i))
	}
	return ids
}

// view returns a decision's view at node i.
func (s *sim) view(i int, number uint64, current, second []int) simView {
	return simView{simID(i), number, current, second, false, len(s.nodes)}
}

// adopts makes some nodes use a decision.
func (s *sim) adopts(number uint64, current, second []int, nodes ...int) {
	for _, i := range nodes {
		s.nodes[i].c.SetMembers(s.view(i, number, current, second))
		s.nodes[i].store.RingGate().Raise(number)
	}
}

var (
	oldRing = []int{0, 1, 2}
	newRing = []int{0, 1, 3} // 3 takes the place of 2
	strict4 = simOptions{nodes: 4, n: 3, r: 2, w: 2}
)

// atRing returns a cluster of four nodes that use decision 1, the old ring.
func atRing(t *testing.T, seed uint64, o simOptions) *sim {
	s := newSim(t, seed, o)
	s.adopts(1, oldRing, nil, 0, 1, 2, 3)
	return s
}

// TestAWriteThatStraddlesADecisionIsOneWrite: it begins by the old ring. Nodes that have adopted the next one reject
// it. It continues with the same dot when its coordinator has adopted the decision, and is then on W nodes of both
// rings.
func TestAWriteThatStraddlesADecisionIsOneWrite(t *testing.T) {
	s := atRing(t, 1, strict4)
	s.adopts(2, oldRing, newRing, 1, 2, 3)
	s.after(100_000, func() { s.adopts(2, oldRing, newRing, 0) })
	s.mustSet(0, "k", "v")
	if s.now.Load() < 100_000 {
		t.Error("the write was met before its coordinator went by the new ring")
	}
	s.run()
	first := s.nodes[0].whole("k")
	if len(first.Vector) != 1 || len(first.Values) != 1 {
		t.Errorf("it has more than one dot: %+v", first)
	}
	for i := range s.nodes {
		if w := s.nodes[i].whole("k"); w.Vector.Compare(first.Vector) != record.Equal {
			t.Errorf("node %d holds %+v", i, w)
		}
	}
	if n := s.nodes[0].c.Counters(); n.Restarts != 1 || n.NoQuorum != 0 {
		t.Errorf("%+v", n)
	}
}

// TestACoordinatorOfAnOldRingCannotComplete: commands fail once N−W+1 owners have adopted the next decision.
func TestACoordinatorOfAnOldRingCannotComplete(t *testing.T) {
	s := atRing(t, 2, strict4)
	s.mustSet(0, "n", "1")
	s.run()
	s.adopts(2, oldRing, newRing, 1, 2)
	for name, start := range map[string]func(func(error)){
		"NOQUORUM a SET":      func(done func(error)) { s.nodes[0].set("k", "v", done) },
		"CLUSTERDOWN a GET":   func(done func(error)) { s.nodes[0].get("n", func(_ string, err error) { done(err) }) },
		"CLUSTERDOWN an INCR": func(done func(error)) { s.nodes[0].incr("n", func(_ int, err error) { done(err) }) },
	} {
		began := s.now.Load()
		code := name[:strings.Index(name, " ")]
		if err := s.end(start); err == nil || !strings.HasPrefix(err.Error(), code) {
			t.Errorf("%s: %v", name, err)
		}
		if took := time.Duration(s.now.Load()-began) * time.Microsecond; took < newerTime || took > newerTime+time.Second {
			t.Errorf("%s: ended after %v", name, took)
		}
	}
	// It has met a write that was complete before, and one that goes by the new ring reads it.
	s.adopts(2, oldRing, newRing, 0, 3)
	if v := s.mustGet(1, "n"); v != "1" {
		t.Errorf("n is %q", v)
	}
}

// delayed holds back the writes of a node.
type delayed struct {
	*simNode
	writes []func()
}

func (d *delayed) Write(to Node, w *WriteRequest, done func(WriteAnswer, error)) {
	d.writes = append(d.writes, func() { d.simNode.Write(to, w, done) })
}

// letGo sends the writes that were held back, one after the other.
func (d *delayed) letGo() {
	d.c.o.Peers = d.simNode
	for i, send := range d.writes {
		d.sim.after(int64(i)*10_000, send)
	}
}

// TestXYXCannotBeReadWhileAChangeEnds: x is read by the next decision, then y, which has a greater dot. y has arrived
// first at the only former owner that still accepts x. The other former owner rejects x, so it is unknown whether x was
// clean there, and x must not be reissued.
func TestXYXCannotBeReadWhileAChangeEnds(t *testing.T) {
	s := newSim(t, 1, strict4)
	s.fixed = 500
	s.adopts(2, oldRing, newRing, 0, 1, 2, 3)
	x, y := &delayed{simNode: s.nodes[0]}, &delayed{simNode: s.nodes[2]}
	x.c.o.Peers, y.c.o.Peers = x, y
	ended := 0
	x.set("k", "x", func(error) { ended++ })
	s.after(100_000, func() { y.set("k", "y", func(error) { ended++ }) })
	s.run()
	s.adopts(3, newRing, oldRing, 1, 3)
	read := []string{s.mustGet(1, "k")}
	s.run()
	y.letGo()
	s.after(50_000, x.letGo) // to 1, which refuses, to 2, and to 3
	s.after(49_000, func() { s.nodes[1].get("k", func(v string, err error) { read = append(read, v) }) })
	s.after(200_000, func() { s.adopts(3, newRing, oldRing, 0, 2) })
	s.run()
	read = append(read, s.mustGet(1, "k"))
	if fmt.Sprint(read) != "[x y y]" || ended != 2 {
		t.Fatalf("%v was read, and %d of 2 writes have ended", read, ended)
	}
}

// TestANewcomerDoesNotTellWhatWasThereBefore: a SET begins while the ring changes, at a node that has missed the
// previous SET and whose clock is behind. The new owner lacks that SET too, because it has not received the slot's data
// yet, and the former owners reject the write. When the write starts over, the new owner's earlier reply must not count
// as a proof that the previous SET was incomplete.
func TestANewcomerDoesNotTellWhatWasThereBefore(t *testing.T) {
	s := newSim(t, 1, strict4)
	s.fixed = 500
	for i, ms := range []int64{0, 5000, 5000, 0} {
		s.nodes[i].skew = ms
	}
	s.adopts(1, oldRing, nil, 0, 1, 2, 3)
	s.lose = func(kind string, from, to int) bool { return from == 2 && to == 0 }
	s.mustSet(2, "k", "before") // on 1 and 2
	s.run()
	s.lose = nil
	s.forget()
	s.adopts(2, oldRing, newRing, 0, 1, 2, 3)
	x := &delayed{simNode: s.nodes[0]}
	x.c.o.Peers = x
	failed := error(nil)
	x.set("k", "x", func(err error) { failed = err })
	s.settle() // the writes are on their way
	x.c.o.Peers = x.simNode
	last := len(x.writes) - 1
	x.writes[last]()         // to the newcomer
	s.after(50_000, func() { // it is made equal with the others
		for _, from := range []int{1, 2} {
			s.nodes[3].store1(&WriteRequest{Records: []Entry{{replica.KeyOf([]byte("k")), s.nodes[from].whole("k")}}})
		}
	})
	s.after(60_000, func() { s.adopts(3, newRing, oldRing, 0, 1, 2, 3) })
	s.after(70_000, func() {
		for _, send := range x.writes[:last] {
			send()
		}
	})
	s.run()
	if v := s.mustGet(1, "k"); failed == nil && v != "x" {
		t.Errorf("the second SET was answered, and %q is read", v)
	}
}

// TestTheCoordinatorsOwnReplicaRefusesAnOldRing: a node that knows of a decision, but does not use it yet, rejects its
// own commands by the old ring, as other nodes would.
func TestTheCoordinatorsOwnReplicaRefusesAnOldRing(t *testing.T) {
	s := atRing(t, 3, simOptions{nodes: 4, n: 3, r: 1, w: 1})
	s.nodes[0].store.RingGate().Raise(2)
	began := s.now.Load()
	s.after(50_000, func() { s.adopts(2, oldRing, newRing, 0, 1, 2, 3) })
	s.mustSet(0, "k", "v")
	if s.mustGet(0, "k") != "v" || s.now.Load() < began+50_000 {
		t.Error("a write of the old ring was applied")
	}
}

// TestWOfBothRingsAreNeeded, by a plain write, by a conditional command, and by the repairs of a read.
func TestWOfBothRingsAreNeeded(t *testing.T) {
	s := newSim(t, 4, simOptions{nodes: 6, n: 3, r: 2, w: 2})
	all := []int{0, 1, 2, 3, 4, 5}
	s.adopts(1, oldRing, nil, all...)
	s.mustSet(0, "k", "v")
	s.run()
	// (More than one member changes at a time here: so one can see it at once.)
	target := []int{0, 4, 5}
	s.adopts(2, oldRing, target, all...)
	s.lose = func(kind string, from, to int) bool { return to >= 3 }
	for name, start := range map[string]func(func(error)){
		"SET":  func(done func(error)) { s.nodes[0].set("a", "v", done) },
		"INCR": func(done func(error)) { s.nodes[0].incr("b", func(_ int, err error) { done(err) }) },
		"GET":  func(done func(error)) { s.nodes[0].get("k", func(_ string, err error) { done(err) }) },
	} {
		if err := s.end(start); err == nil || !strings.HasPrefix(err.Error(), "NOQUORUM") {
			t.Errorf("%s, with one reachable owner of the target: %v", name, err)
		}
		s.forget()
	}
	s.lose = nil
	s.mustSet(0, "c", "v")
	if v := s.mustGet(1, "k"); v != "v" {
		t.Fatalf("k is %q", v)
	}
	for _, key := range []string{"c", "k"} {
		n := 0
		for _, i := range target {
			if w := s.nodes[i].whole(key); len(w.Values) == 1 {
				n++
			}
		}
		if n < 2 {
			t.Errorf("%s is on %d owners of the target", key, n)
		}
	}
}

// TestALoserAnswersMoved: a node that loses a slot answers ErrMoved if nothing was applied. It completes a write that
// may have been seen.
func TestALoserAnswersMoved(t *testing.T) {
	moved := func(s *sim, what string, start func(func(error))) {
		t.Helper()
		s.adopts(2, newRing, oldRing, 0, 1, 3)
		s.after(20_000, func() { s.adopts(2, newRing, oldRing, 2) })
		if err := s.end(start); !errors.Is(err, ErrMoved) {
			t.Errorf("%s: %v", what, err)
		}
		// And from then on at once.
		if err := s.end(start); !errors.Is(err, ErrMoved) {
			t.Errorf("%s, afterwards: %v", what, err)
		}
	}
	eachSeed(t, 10, func(t *testing.T, seed uint64) {
		s := atRing(t, seed, strict4)
		moved(s, "GET", func(done func(error)) { s.nodes[2].get("k", func(_ string, err error) { done(err) }) })
		s = atRing(t, seed, strict4)
		moved(s, "INCR", func(done func(error)) { s.nodes[2].incr("n", func(_ int, err error) { done(err) }) })
		s = atRing(t, seed, strict4)
		moved(s, "RLDB.GET", func(done func(error)) {
			s.nodes[2].c.Get(replica.KeyOf([]byte("k")), Quorum{}, func(g Got) { done(g.Err) })
		})
		s = atRing(t, seed, strict4)
		s.nodes[2].store.RingGate().Raise(2)
		moved(s, "SET", func(done func(error)) { s.nodes[2].set("k", "v", done) })

		s = atRing(t, seed, strict4)
		s.adopts(2, newRing, oldRing, 0, 1, 3)
		s.after(20_000, func() { s.adopts(2, newRing, oldRing, 2) })
		s.mustSet(2, "k", "v")
		s.run()
		for _, i := range newRing {
			if w := s.nodes[i].whole("k"); len(w.Vector) != 1 {
				t.Errorf("seed %d: node %d holds %+v", seed, i, w)
			}
		}
	})
}

// TestAConditionalCommandAcrossADecisionAppliesOnce: some replicas accept the command by the old ring, and others
// reject it. The coordinator sends the same record again, whether it still owns the slot or not.
func TestAConditionalCommandAcrossADecisionAppliesOnce(t *testing.T) {
	eachSeed(t, 20, func(t *testing.T, seed uint64) {
		for _, at := range []int{0, 2} {
			s := atRing(t, seed, simOptions{nodes: 4, n: 3, r: 2, w: 3})
			s.mustSet(1, "n", "10")
			s.run()
			s.nodes[3].store1(&WriteRequest{Records: []Entry{{replica.KeyOf([]byte("n")), s.nodes[1].whole("n")}}})
			// Node 1 accepts; who is refused by the other one is to know it only then.
			other := 2 - at
			s.lose = func(kind string, from, to int) bool {
				if kind == "conditional" && to == other && s.nodes[to].store.RingGate().Ring() == 1 {
					s.adopts(2, newRing, oldRing, other)
				}
				return false
			}
			s.after(200_000, func() { s.adopts(2, newRing, oldRing, 0, 1, 2, 3) })
			got := 0
			if err := s.end(func(done func(error)) {
				s.nodes[at].incr("n", func(n int, err error) {
					got = n
					done(err)
				})
			}); err != nil || got != 11 {
				t.Fatalf("seed %d, at %d: %d, %v", seed, at, got, err)
			}
			s.run()
			if v := s.mustGet(3, "n"); v != "11" {
				t.Fatalf("seed %d, at %d: n is %s", seed, at, v)
			}
			if w := s.nodes[3].whole("n"); len(w.Vector) > 2 || len(w.Values) != 1 {
				t.Fatalf("seed %d, at %d: %+v", seed, at, w)
			}
			if s.nodes[at].c.Counters().Restarts == 0 {
				t.Fatalf("seed %d, at %d: it did not start over", seed, at)
			}
		}
	})
}

// TestAConditionalCommandThatStartsOverUndoesNothing: another command of the key runs between its rejection and its
// second attempt.
func TestAConditionalCommandThatStartsOverUndoesNothing(t *testing.T) {
	eachSeed(t, 20, func(t *testing.T, seed uint64) {
		s := atRing(t, seed, strict4)
		s.mustSet(1, "n", "10")
		s.run()
		s.nodes[3].store1(&WriteRequest{Records: []Entry{{replica.KeyOf([]byte("n")), s.nodes[1].whole("n")}}})
		s.adopts(2, oldRing, newRing, 1, 2, 3)
		ended := false
		s.nodes[0].incr("n", func(n int, err error) {
			ended = true
			if err != nil || n != 12 {
				t.Errorf("seed %d: %d, %v", seed, n, err)
			}
		})
		s.after(100_000, func() {
			s.nodes[1].incr("n", func(n int, err error) {
				if err != nil || n != 11 {
					t.Errorf("seed %d: %d, %v", seed, n, err)
				}
			})
		})
		s.after(200_000, func() { s.adopts(2, oldRing, newRing, 0) })
		s.run()
		if v := s.mustGet(2, "n"); v != "12" || !ended {
			t.Fatalf("seed %d: n is %s", seed, v)
		}
	})
}

// TestClearOfASlotThatHasMoved: the error names the slot.
func TestClearOfASlotThatHasMoved(t *testing.T) {
	s := atRing(t, 5, strict4)
	s.mustSet(2, "k", "v")
	s.run()
	slot := replica.KeyOf([]byte("k")).Slot
	var slots replica.SlotSet
	slots.Add(slot)
	s.adopts(2, newRing, oldRing, 2)
	_, err := s.nodes[2].c.Clear(&slots)
	var moved *Moved
	if !errors.Is(err, ErrMoved) || !errors.As(err, &moved) || moved.Slot != slot {
		t.Errorf("%v", err)
	}
}

// TestWaitsForNewerMembers: the decision for which tasks wait wakes them, once each and in their order.
func TestWaitsForNewerMembers(t *testing.T) {
	s := atRing(t, 6, strict4)
	c := s.nodes[0].c
	var woken []string
	wait := func(ring uint64) {
		s.tasks.Go(func() { woken = append(woken, fmt.Sprint(ring, c.awaitRing(c.o.Tasks, ring))) })
		s.settle()
	}
	wait(1)
	for _, ring := range []uint64{3, 2, 4, 2} {
		wait(ring)
	}
	s.adopts(2, oldRing, newRing, 0)
	s.adopts(2, oldRing, newRing, 0)
	s.settle()
	wait(2)
	s.adopts(3, oldRing, newRing, 0)
	s.run() // until the last one's time is up
	s.adopts(9, oldRing, newRing, 0)
	if got := fmt.Sprint(woken); got != "[1 true 2 true 2 true 2 true 3 true 4 false]" {
		t.Error(got)
	}
	if n := c.waiters.list.Len(); n != 0 {
		t.Errorf("%d are still on the list", n)
	}
}
