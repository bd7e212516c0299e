package coordinator

import (
	"fmt"
	"testing"
)

// deaf keeps the replies to writes from its node's coordinator, as a pause of the process does.
type deaf struct {
	*simNode
	replies []func()
	awake   bool
}

func (x *deaf) Write(to Node, w *WriteRequest, done func(WriteAnswer, error)) {
	x.simNode.Write(to, w, func(a WriteAnswer, err error) {
		if x.awake {
			done(a, err)
			return
		}
		x.replies = append(x.replies, func() { done(a, err) })
	})
}

func (x *deaf) wake() {
	x.awake = true
	for _, reply := range x.replies {
		reply()
	}
}

// TestAPausedCoordinatorDoesNotReissueWhatWasRead: the former owners hold a greater write that the new ones have not got
// yet. The change ends while the coordinator is paused, and the new owners return its write.
func TestAPausedCoordinatorDoesNotReissueWhatWasRead(t *testing.T) {
	s := newSim(t, 1, simOptions{nodes: 5, n: 3, r: 2, w: 2})
	s.fixed = 500
	target := []int{0, 3, 4}
	s.adopts(2, oldRing, target, 0, 1, 2, 3, 4)
	s.nodes[2].skew = 10_000
	x, y := &deaf{simNode: s.nodes[0]}, &delayed{simNode: s.nodes[2]}
	x.c.o.Peers, y.c.o.Peers = x, y
	y.set("k", "y", func(error) {})
	s.settle()
	y.c.o.Peers = y.simNode
	y.writes[1]() // to node 1
	y.writes = append(y.writes[:1], y.writes[2:]...)
	s.run()
	x.set("k", "x", func(error) {})
	s.run()

	s.adopts(3, target, nil, 1, 2, 3, 4)
	s.nodes[3].suspects[0] = true
	read := []string{s.mustGet(3, "k")}
	y.letGo()
	s.run()
	read = append(read, s.mustGet(3, "k"))
	s.after(300_000, x.wake)
	s.after(400_000, func() { s.adopts(3, target, nil, 0) })
	s.run()
	read = append(read, s.mustGet(3, "k"))
	if fmt.Sprint(read) != "[x y y]" {
		t.Errorf("%v was read", read)
	}
}

// TestASetIsReissuedWhileTheMembersChange: the same without a pause ends with OK.
func TestASetIsReissuedWhileTheMembersChange(t *testing.T) {
	eachSeed(t, 10, func(t *testing.T, seed uint64) {
		s := atRing(t, seed, strict4)
		s.missedBy(0, "before")
		s.adopts(2, oldRing, newRing, 0, 1, 2, 3)
		s.mustSet(0, "k", "x")
		if v := s.mustGet(1, "k"); v != "x" {
			t.Errorf("%q is read", v)
		}
	})
}

// missedBy sets the key "k" through node 1, whose clock is far ahead. One other node misses that.
func (s *sim) missedBy(node int, value string) {
	s.nodes[1].skew = 10_000
	s.lose = func(_ string, _, to int) bool { return to == node }
	s.mustSet(1, "k", value)
	s.run()
	s.lose = nil
	s.forget()
}

// TestAnEmptiedOwnerDoesNotVouchForASet: one of the two owners of a value loses it. A SET with a lower timestamp comes
// through the third owner, or through the emptied one.
func TestAnEmptiedOwnerDoesNotVouchForASet(t *testing.T) {
	for _, sloppy := range []bool{false, true} {
		for _, through := range []int{0, 2} {
			t.Run(fmt.Sprintf("sloppy=%v/through=%d", sloppy, through), func(t *testing.T) {
				eachSeed(t, 10, func(t *testing.T, seed uint64) {
					s := newSim(t, seed, simOptions{nodes: 3, n: 3, r: 2, w: 2, sloppy: sloppy})
					s.missedBy(0, "before")
					s.nodes[2].wipe("k")
					s.mustSet(through, "k", "x")
					if v := s.mustGet(1, "k"); v != "x" {
						t.Errorf("%q is read after the SET was answered", v)
					}
				})
			})
		}
	}
}

// TestAnOwnerThatHasCaughtUpMayHaveBeenRead: the emptied owner becomes current before the coordinator hears of a greater,
// concurrent write. A read has returned the SET by then, so it must keep its timestamp.
func TestAnOwnerThatHasCaughtUpMayHaveBeenRead(t *testing.T) {
	s := newSim(t, 2, three)
	s.fixed = 500
	s.nodes[1].skew = 100
	s.nodes[2].wipe("k")
	x, y := &deaf{simNode: s.nodes[0]}, &delayed{simNode: s.nodes[1]}
	x.c.o.Peers, y.c.o.Peers = x, y
	y.set("k", "y", func(error) {})
	x.set("k", "x", func(error) {})
	s.run()
	s.nodes[2].trust(true, true, false)
	s.nodes[2].suspects[1] = true
	read := []string{s.mustGet(2, "k")}
	y.letGo()
	s.run()
	read = append(read, s.mustGet(2, "k"))
	s.after(300_000, x.wake)
	s.run()
	read = append(read, s.mustGet(2, "k"))
	if fmt.Sprint(read) != "[x y y]" {
		t.Errorf("%v was read", read)
	}
}
