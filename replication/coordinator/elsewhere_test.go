package coordinator

import (
	"testing"

	"github.com/rldb/rldb/engine"
)

// TestElsewhere: the writes of a connection are safe without this node when W other nodes hold each write that this
// node did not make durable.
func TestElsewhere(t *testing.T) {
	const need = 2
	var w Written
	told := 0
	check := func(durable, last engine.Position, yes, known bool) {
		t.Helper()
		if y, k := w.Elsewhere(durable, last, func() { told++ }); y != yes || k != known {
			t.Errorf("beyond %d, up to %d: %v, known %v", durable, last, y, k)
		}
	}
	check(0, 5, false, true) // nothing is known of it
	a := w.enter()
	w.wrote(acknowledged{number: a, pos: 10, others: 1, pending: 1, need: need})
	w.leave()
	b := w.enter()
	w.wrote(acknowledged{number: b, pos: 20, others: 2, pending: 0, need: need})
	w.leave()
	check(10, 20, true, true)
	check(0, 20, false, false)
	w.late(a, true)
	if told != 1 {
		t.Errorf("told %d times", told)
	}
	check(0, 20, true, true)
	c := w.enter()
	w.wrote(acknowledged{number: c, pos: 30, others: 1, pending: 1, need: need})
	w.leave()
	check(20, 30, false, false)
	w.late(c, false) // the third node does not have it
	if told != 2 {
		t.Errorf("told %d times", told)
	}
	check(20, 30, false, true)
	check(30, 30, true, true) // made durable here after all
	if len(w.mu.short)+len(w.mu.waits) != 0 {
		t.Errorf("something is left: %+v, %+v", w.mu.short, w.mu.waits)
	}
}

// TestElsewhereFollowsEveryWrite: a small and a large SET, which were answered with one other copy, are on both other
// nodes a moment later. With one of these nodes away, they never are.
func TestElsewhereFollowsEveryWrite(t *testing.T) {
	for _, away := range []bool{false, true} {
		eachSeed(t, 6, func(t *testing.T, seed uint64) {
			s := newSim(t, seed, three)
			x := s.nodes[0]
			x.eng.lost = errFull
			if away {
				s.lose = func(_ string, _, to int) bool { return to == 2 }
			}
			var w Written
			s.must(func(done func(error)) { x.setWith("k", "v", Call{Written: &w}, done) })
			s.must(func(done func(error)) {
				x.setWith("large", string(make([]byte, maxQuickRecord)), Call{Written: &w}, done)
			})
			s.run()
			if yes, known := w.Elsewhere(0, 2, func() {}); yes == away || !known {
				t.Errorf("one is away %v: all writes are elsewhere %v, known %v", away, yes, known)
			}
		})
	}
}

// threeParts are three commands.
type threeParts struct{ written *Written }

func (threeParts) Len() int         { return 3 }
func (p threeParts) Part(int) *Call { return &Call{Written: p.written} }

// TestPartsKeepTheirPlaces: WAIT asks about the last write of a pipeline, even if an earlier one starts later.
func TestPartsKeepTheirPlaces(t *testing.T) {
	var w Written
	all := &Call{Written: &w, Parts: threeParts{&w}}
	first := all.enter()
	w.wrote(acknowledged{number: first + 2, others: 1})
	w.wrote(acknowledged{number: all.part(1).enter(), others: 2})
	w.leave()
	if w.mu.open != 1 {
		t.Errorf("%d writes are open, want the part", w.mu.open)
	}
	if others, _ := w.Copies(); others != 1 {
		t.Errorf("the last write has %d copies, want 1", others)
	}
}
