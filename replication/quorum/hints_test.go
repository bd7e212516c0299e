package quorum

import (
	"testing"

	"github.com/rldb/rldb/record"
)

// TestHintsAreAskedWhereNobodyIsCurrent: three owners are back with nothing, and a member that stood in for them holds
// a write that has not gone home yet. It is asked and waited for, but it does not count, and is not sent what others
// hold.
func TestHintsAreAskedWhereNobodyIsCurrent(t *testing.T) {
	v, none := versions()[1], record.Versioned{}
	calls := 0
	hints := func() []Target {
		calls++
		return []Target{{Node: named("d"), For: named("b")}, {Node: named("e"), For: named("b")}}
	}
	start := func(current bool) (*Read, []Effect) {
		self := Target{Node: named("self"), Current: current}
		return NewRead(ReadOptions{R: 2, W: 2, Others: always, Hints: hints}, self, &none, []Target{{Node: named("b"), Current: current}, {Node: named("c"), Current: current}})
	}
	if _, es := start(true); len(es) != 1 || calls != 0 {
		t.Fatalf("with current owners %d are asked, for hints %d times", len(es), calls)
	}
	q, es := start(false)
	if len(es) != 4 || calls != 1 {
		t.Fatalf("%+v, for hints %d times", es, calls)
	}
	for _, n := range []string{"b", "c", "e"} {
		es = q.Hash(named(n), 0, false)
		if len(es) != 0 {
			t.Fatalf("after %s: %+v", n, es)
		}
	}
	es = q.Hash(named("d"), hashOf(v), false)
	if len(es) != 1 || es[0].Kind != Fetch {
		t.Fatalf("the hint is not fetched: %+v", es)
	}
	repaired := map[Node]bool{}
	for _, e := range q.Fetched(named("d"), v) {
		if e.Kind == Repair {
			repaired[e.Target.Node] = true
		}
	}
	if len(repaired) != 3 || repaired[named("e")] {
		t.Errorf("repaired are %v", repaired)
	}
	q.Repaired(named("self"), hashOf(v), true, nil)
	q.Repaired(named("b"), hashOf(v), true, nil)
	if heard, current := q.Owners(); q.Verdict() != Met || heard != 3 || current != 0 {
		t.Errorf("verdict %v, %d owners heard, %d of them current", q.Verdict(), heard, current)
	}
}

// TestHintsThatDoNotAnswer are not waited for longer than they take to fail.
func TestHintsThatDoNotAnswer(t *testing.T) {
	none := record.Versioned{}
	hints := func() []Target { return []Target{{Node: named("d"), For: named("b")}} }
	q, _ := NewRead(ReadOptions{R: 2, W: 2, Others: always, Hints: hints}, Target{Node: named("self")}, &none, []Target{{Node: named("b")}})
	q.Hash(named("b"), 0, false)
	if q.Verdict() != Pending {
		t.Fatal("it is answered before the hint is known")
	}
	q.Failed(named("d"))
	if q.Verdict() != Met {
		t.Errorf("%v", q.Verdict())
	}
}
