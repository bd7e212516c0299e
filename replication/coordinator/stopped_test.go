package coordinator

import (
	"fmt"
	"testing"
)

// forget makes every node consider all others reachable again.
func (s *sim) forget() {
	for _, x := range s.nodes {
		clear(x.suspects)
	}
}

// TestACoordinatorStoppedBetweenTheQuorumReadAndTheWriteOfAnIncrUndoesNothing: when the coordinator continues, its
// write is rejected, and it decides again over the current value.
func TestACoordinatorStoppedBetweenTheQuorumReadAndTheWriteOfAnIncrUndoesNothing(t *testing.T) {
	eachSeed(t, 20, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, three)
		s.mustSet(0, "n", "10")
		s.run()
		// Its conditional writes are on their way for a long time.
		var held []func()
		stopped := true
		s.lose = func(kind string, from, to int) bool { return stopped && kind == "conditional" && from == 0 }
		got, ended := 0, false
		hold := &holding{simNode: s.nodes[0], held: &held, on: &stopped}
		s.nodes[0].c.o.Peers = hold
		s.nodes[0].incr("n", func(n int, err error) {
			got, ended = n, true
			if err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
		})
		for len(held) < 2 && s.step() {
		}
		s.must(func(done func(error)) { s.nodes[1].incr("n", func(_ int, err error) { done(err) }) })
		s.mustSet(2, "n", "100")
		stopped = false
		for _, f := range held {
			f()
		}
		s.run()
		if v := s.mustGet(1, "n"); v != "101" || got != 101 || !ended {
			t.Fatalf("seed %d: %s at last, and INCR answered %d", seed, v, got)
		}
		if n := s.nodes[0].c.Counters(); n.Retries == 0 {
			t.Fatalf("seed %d: %+v", seed, n)
		}
	})
}

// holding delays the conditional writes of a node.
type holding struct {
	*simNode
	held *[]func()
	on   *bool
}

func (h *holding) Write(to Node, w *WriteRequest, done func(WriteAnswer, error)) {
	send := func() { h.simNode.Write(to, w, done) }
	if *h.on && w.Conditional {
		*h.held = append(*h.held, send)
		return
	}
	send()
}

// TestARetriedOrDuplicatedPeerWriteChangesNothing: every write arrives twice, the second time late.
func TestARetriedOrDuplicatedPeerWriteChangesNothing(t *testing.T) {
	eachSeed(t, 15, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, three)
		s.dup = 1
		for i := range 10 {
			s.mustSet(s.rng.IntN(3), "k", fmt.Sprint("v", i))
		}
		s.must(func(done func(error)) { s.nodes[1].incr("n", func(_ int, err error) { done(err) }) })
		s.must(func(done func(error)) { s.nodes[2].incr("n", func(_ int, err error) { done(err) }) })
		s.run() // the late ones, too
		for i := range 3 {
			if v, n := s.mustGet(i, "k"), s.mustGet(i, "n"); v != "v9" || n != "2" {
				t.Fatalf("seed %d: node %d reads %q and %q", seed, i, v, n)
			}
			s.run()
		}
		if a, b := s.nodes[0].whole("k"), s.nodes[1].whole("k"); a.Vector.Hash() != b.Vector.Hash() {
			t.Fatalf("seed %d: %+v and %+v", seed, a, b)
		}
	})
}

// TestOneThatWasStoppedDoesNotTakeOthersWordForIt: two owners were paused while the third one and a fallback accepted a
// write. When they continue, their records agree, and the third owner does not reply at once. A read must wait until it
// replies, or is known to be down.
func TestOneThatWasStoppedDoesNotTakeOthersWordForIt(t *testing.T) {
	s := newSim(t, 5, simOptions{nodes: 4, n: 3, r: 2, w: 2, sloppy: true})
	for i := 1; i < 3; i++ {
		s.nodes[0].suspects[i] = true
	}
	s.mustSet(0, "k", "v")
	s.run()
	for i := 1; i < 3; i++ {
		s.nodes[i].trust(false, false, false)
	}
	clear(s.nodes[0].suspects)
	s.cut[[2]int{1, 0}] = true
	s.after(simTimeout/2, func() { delete(s.cut, [2]int{1, 0}) })
	s.after(simTimeout*9/8, func() { clear(s.nodes[1].suspects) })
	s.after(simTimeout*5/4, func() { s.nodes[1].trust(false, true, false) })
	if v := s.mustGet(1, "k"); v != "v" {
		t.Errorf("GET: %q", v)
	}
	// Of one that nobody answers, others' word is all there is, in the end.
	s.nodes[1].trust(false, false, false)
	s.nodes[1].suspects[0] = true
	if v := s.mustGet(1, "other"); v != "" {
		t.Errorf("GET of a key that is not there: %q", v)
	}
}
