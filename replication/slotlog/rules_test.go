package slotlog

import (
	"reflect"
	"testing"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/ring"
)

var a, b, c, d = ring.ID{1}, ring.ID{2}, ring.ID{3}, ring.ID{4}

func TestEnough(t *testing.T) {
	three := []ring.ID{a, b, c}
	for _, x := range []struct {
		name   string
		owners Owners
		votes  map[ring.ID]Vote
		want   bool
	}{
		{"two of three", Owners{First: three}, map[ring.ID]Vote{a: Full, c: Full}, true},
		{"one of three", Owners{First: three}, map[ring.ID]Vote{a: Full, d: Full}, false},
		{"two of four", Owners{First: []ring.ID{a, b, c, d}}, map[ring.ID]Vote{a: Full, b: Full}, false},
		{"one has lost its data", Owners{First: three}, map[ring.ID]Vote{a: Full, b: Weak}, false},
		{"all answer, two without data", Owners{First: three}, map[ring.ID]Vote{a: Full, b: Weak, c: Weak}, true},
		{"the others are gone", Owners{First: three, Gone: []ring.ID{b, c}}, map[ring.ID]Vote{a: Full}, true},
		{"only the old ring", Owners{First: three, Second: []ring.ID{b, c, d}}, map[ring.ID]Vote{a: Full, b: Full}, false},
		{"both rings", Owners{First: three, Second: []ring.ID{b, c, d}}, map[ring.ID]Vote{b: Full, c: Full}, true},
		{"no owners", Owners{}, nil, false},
	} {
		if got := x.owners.Enough(func(id ring.ID) Vote { return x.votes[id] }); got != x.want {
			t.Errorf("%s: %v", x.name, got)
		}
	}
}

func TestElect(t *testing.T) {
	at := func(id ring.ID, term Term, n uint64) Voter { return Voter{id, State{Version: Version{term, n}}} }
	half, lost := at(a, 2, 9), at(b, 0, 0)
	half.Incomplete, lost.Lost = true, true
	for _, x := range []struct {
		name   string
		voters Voters
		want   ring.ID // zero: more promises are needed
	}{
		{"alone", Voters{at(a, 1, 1)}, ring.ID{}},
		{"equal versions", Voters{at(a, 1, 1), at(b, 1, 1)}, a},
		{"a later term wins over more writes", Voters{at(a, 1, 9), at(b, 2, 3)}, b},
		{"only a minority has more", Voters{at(a, 1, 1), at(b, 1, 2), at(c, 1, 1)}, a},
		{"the other voter has lost its data", Voters{at(a, 1, 1), lost}, ring.ID{}},
		{"half a copy had more than the other voter", Voters{half, at(b, 2, 8)}, ring.ID{}},
		{"half a copy does not lead", Voters{half, at(b, 2, 8), at(c, 2, 9)}, c},
	} {
		got, ok := x.voters.Elect(&Owners{First: []ring.ID{a, b, c}})
		if ok == x.want.IsZero() || ok && got != x.want {
			t.Errorf("%s: %v, %v", x.name, got, ok)
		}
	}
}

// TestElectWithoutAMajority checks that the last copy of a write counts, even at an owner that only gains the slot.
func TestElectWithoutAMajority(t *testing.T) {
	x, y := ring.ID{8}, ring.ID{9}
	o := &Owners{First: []ring.ID{a, x, y}, Second: []ring.ID{a, b, c}, Gone: []ring.ID{x, y}}
	voters := Voters{{a, State{Version: Version{1, 1}}}, {b, State{}}, {c, State{Version: Version{1, 2}}}}
	if leader, ok := voters[:2].Elect(o); ok {
		t.Errorf("%v leads before all have answered", leader)
	}
	if leader, ok := voters.Elect(o); !ok || leader != c || len(o.Leaders()) != 3 {
		t.Errorf("%v leads (%v), and %v may", leader, ok, o.Leaders())
	}
}

func TestJudge(t *testing.T) {
	old, now := Term(0).Next(1), Term(0).Next(2)
	has := State{Version: Version{old, 4}, Promised: old}
	for _, x := range []struct {
		name string
		s    State
		r    Request
		want Status
	}{
		{"a greater term", has, Request{Kind: Promise, Term: now}, Accepted},
		{"a term is promised once", State{Promised: now}, Request{Kind: Promise, Term: now}, Refused},
		{"no promise for an older ring", has, Request{Kind: Promise, Term: old + 1}, Refused},
		{"a leader of an older ring finishes", has, Request{Kind: Append, Term: old, Before: has.Version}, Accepted},
		{"unless the slot was dropped", State{}, Request{Kind: Begin, Term: old}, Refused},
		{"a write was missed", has, Request{Kind: Append, Term: old, Before: Version{old, 5}}, Behind},
		{"a deposed leader reads", State{Promised: now}, Request{Kind: Confirm, Term: old}, Refused},
	} {
		if got := x.s.Judge(&x.r, 2); got != x.want {
			t.Errorf("%s: status %d, want %d", x.name, got, x.want)
		}
	}
}

func TestHistoryForgetsOldTerms(t *testing.T) {
	var h History
	for term := Term(2); term <= 2*(historyLen+1); term += 2 {
		h = h.Add(Version{term, uint64(term) * 10})
	}
	for _, x := range []struct {
		term  Term
		end   uint64
		known bool
	}{{2, 0, false}, {3, 0, false}, {4, 40, true}, {5, 0, true}, {34, 340, true}} {
		if end, known := h.End(x.term); end != x.end || known != x.known {
			t.Errorf("term %d: %d, %v", x.term, end, known)
		}
	}
}

// written returns a record with a plain write on top of another record.
func written(over record.Versioned, actor uint64, at record.HLC, text string) record.Versioned {
	v := record.NewValue([]byte(text), 0)
	v.Dot = record.Dot{Actor: actor, HLC: at}
	return record.Versioned{Vector: over.Vector.Union(record.Vector{v.Dot}), Values: []record.Value{v}}
}

func TestPlan(t *testing.T) {
	next := func(floor record.HLC) record.HLC { return floor + 1 }
	first, beside := written(record.Versioned{}, 10, 100, "first"), written(record.Versioned{}, 11, 50, "beside")
	moving := new(Claim).Plan(&first, 1, next)
	for _, x := range []struct {
		name  string
		claim Claim
		plain record.Versioned
		value string
		rest  int // values
	}{
		{"no plain record", Claim{}, record.Versioned{}, "", 0},
		{"a value", Claim{}, first, "first", 0},
		{"siblings stay plain", Claim{}, record.Merge(&first, &beside), "first", 1},
		{"planned again", moving, first, "first", 0},
		{"overwritten meanwhile", moving, written(first, 11, 200, "second"), "second", 0},
		{"deleted meanwhile", moving, first.Delete(record.Dot{Actor: 11, HLC: 200}), "", 0},
		{"an older sibling arrives", moving, record.Merge(&first, &beside), "first", 1},
		{"a value is moved only once", Claim{Rest: moving.Rest}, first, "", 0},
	} {
		got, value := x.claim.Plan(&x.plain, 1, next), ""
		if got.Value != nil {
			value = string(got.Value.Value)
		}
		if !got.Moving || value != x.value || len(got.Rest.Values) != x.rest {
			t.Errorf("%s: the value is %q, and %d stay", x.name, value, len(got.Rest.Values))
		}
		if back, err := DecodeClaim(got.Append(nil)); err != nil || !reflect.DeepEqual(back.Append(nil), got.Append(nil)) {
			t.Errorf("%s: decoded as %+v, %v", x.name, back, err)
		}
	}
}

// TestAValueIsNotMovedTwice has a leader that has missed an earlier move of its value, whose claim is gone.
func TestAValueIsNotMovedTwice(t *testing.T) {
	stale := written(record.Versioned{}, 10, 100, "old")
	earlier := new(Claim).Plan(&stale, 1, func(record.HLC) record.HLC { return 200 })
	c := new(Claim).Plan(&stale, 1, func(record.HLC) record.HLC { return 300 })
	if c.Covers(&earlier.Rest) || c.Plan(&earlier.Rest, 1, nil).Value != nil {
		t.Error("the earlier move was not noticed")
	}
	if !c.Covers(&c.Rest) || !c.Covers(&stale) || c.Plan(&c.Rest, 1, nil).Value == nil {
		t.Error("the claim's own move was taken for an earlier one")
	}
}

// TestACoverGivesTheLogNoValue checks that a move takes neither a cover nor what that hides, not even from an earlier plan.
func TestACoverGivesTheLogNoValue(t *testing.T) {
	next := func(floor record.HLC) record.HLC { return floor + 1 }
	hidden := written(record.Versioned{}, 10, 100, "hidden")
	cover := new(record.Versioned).Cover(record.Dot{Actor: 11, HLC: 500})
	plain := record.Merge(&hidden, &cover)
	for _, c := range []Claim{{}, new(Claim).Plan(&hidden, 1, next)} {
		got := c.Plan(&plain, 1, next)
		if got.Value != nil || len(got.Rest.Values) > 0 {
			t.Errorf("the plan after %+v is %+v", c, got)
		}
	}
}
