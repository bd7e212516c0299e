package record

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func names(w Versioned) (s []string) {
	for _, v := range w.Values {
		s = append(s, string(v.Value))
	}
	slices.Sort(s)
	return s
}

func expect(t *testing.T, w Versioned, want ...string) {
	t.Helper()
	if got := names(w); !slices.Equal(got, want) {
		t.Fatalf("values %q, want %q", got, want)
	}
}

func plainValue(s string) Value { return NewValue([]byte(s), 0) }

// TestDottedVersionVectorsPaper is an example from Preguiça et al., Dotted Version Vectors (2012).
// Two clients write through one server without having seen each other's write. With plain version
// vectors the later write would win. Then one client overwrites what it has read, and the other
// value must survive.
func TestDottedVersionVectorsPaper(t *testing.T) {
	const a, b = 1, 2
	var w Versioned
	w, _ = w.PutContext(nil, Dot{a, 1}, plainValue("v"), MaxSiblings)
	read := w.Vector
	w, _ = w.PutContext(nil, Dot{a, 2}, plainValue("w"), MaxSiblings)
	expect(t, w, "v", "w")
	other := w // a second server has this version
	w, _ = w.PutContext(read, Dot{a, 3}, plainValue("x"), MaxSiblings)
	expect(t, w, "w", "x")
	other, _ = other.PutContext(other.Vector, Dot{b, 3}, plainValue("y"), MaxSiblings)
	expect(t, other, "y")
	m := Merge(&w, &other)
	expect(t, m, "x", "y")
	if !slices.Equal(m.Vector, Vector{{a, 3}, {b, 3}}) {
		t.Fatalf("vector %v", m.Vector)
	}
	m, _ = m.PutContext(m.Vector, Dot{b, 4}, plainValue("z"), MaxSiblings)
	expect(t, m, "z")
}

// TestSiblingExplosion is an example from Riak. Two clients write in turn, each with the context of
// its own last write, so that each write races with the other's. With one vector for all values the
// number of siblings grew with every write.
func TestSiblingExplosion(t *testing.T) {
	var w Versioned
	var contexts [2]Vector
	for i := range 1000 {
		w, _ = w.PutContext(contexts[i%2], Dot{1, HLC(i + 1)}, plainValue(fmt.Sprint(i)), MaxSiblings)
		contexts[i%2] = w.Vector
		if len(w.Values) > 2 {
			t.Fatalf("%d siblings after %d writes", len(w.Values), i+1)
		}
	}
}

func TestCapLeavesOutTheOldest(t *testing.T) {
	var w Versioned
	total := 0
	for i := range 40 {
		var dropped int
		w, dropped = w.PutContext(nil, Dot{uint64(i%3 + 1), HLC(i + 1)}, plainValue(fmt.Sprint(i)), MaxSiblings)
		total += dropped
	}
	if len(w.Values) != MaxSiblings || total != 40-MaxSiblings || w.Values[15].Dot.HLC != 25 {
		t.Fatalf("%d values, %d dropped, the oldest is %v", len(w.Values), total, w.Values[15].Dot)
	}
	// The vector covers the dropped values, so a copy that holds them does not bring them back.
	old := Versioned{Vector{{1, 1}}, []Value{{Dot: Dot{1, 1}}}}
	if m := Merge(&old, &w); !same(m, w) {
		t.Fatal("a dropped sibling came back")
	}
	// Merge drops nothing, even above the limit.
	more := Versioned{}.putBeside(Dot{9, 99})
	if m := Merge(&w, &more); len(m.Values) != MaxSiblings+1 {
		t.Fatalf("merging left %d values", len(m.Values))
	}
	w, dropped := w.PutContext(nil, Dot{4, 100}, plainValue("last"), LastWriteWins)
	expect(t, w, "last")
	if dropped != MaxSiblings {
		t.Fatalf("lww dropped %d", dropped)
	}
}

func (w Versioned) putBeside(d Dot) Versioned {
	m, _ := w.PutContext(nil, d, plainValue("beside"), MaxSiblings)
	return m
}

func TestConcurrentSetWinsOverDel(t *testing.T) {
	base := (&Versioned{}).Put(Dot{1, 1}, plainValue("old"))
	set := base.Put(Dot{1, 2}, plainValue("new"))
	del := base.Delete(Dot{2, 50}) // later, but has not seen the SET
	m := Merge(&set, &del)
	expect(t, m, "new")
	if got := m.Unseen(nil, &del); !slices.Equal(got, []Dot{{1, 2}}) {
		t.Fatalf("the DEL is told of %v", got)
	}
	m = m.Delete(Dot{2, 51}) // reissued after the merge
	m = Merge(&m, &set)
	if len(m.Values) != 0 || m.IsZero() {
		t.Fatalf("%+v is no tombstone", m)
	}
}

func TestWinnerIsTheGreatestEvenExpired(t *testing.T) {
	w := (&Versioned{}).putBeside(Dot{1, 5}).putBeside(Dot{2, 5})
	if v := w.Winner(0); v == nil || v.Dot.Actor != 2 {
		t.Fatalf("winner %+v", v)
	}
	w, _ = w.PutContext(nil, Dot{1, 6}, NewValue([]byte("short"), 100), MaxSiblings)
	if v := w.Winner(99); string(v.Value) != "short" {
		t.Fatalf("winner %+v", v)
	}
	if v := w.Winner(100); v != nil {
		t.Fatalf("%+v is answered in the place of an expired value", v)
	}
	if _, ok := w.Keep(Dot{1, 7}, 500, 100); ok {
		t.Fatal("an expired value got another expiry")
	}
	kept, ok := w.Keep(Dot{1, 7}, 500, 99)
	if v := kept.Winner(200); !ok || string(v.Value) != "short" || v.ExpireAt != 500 || len(kept.Values) != 3 || kept.Verify() != nil {
		t.Fatalf("%+v, %v", kept, ok)
	}
	cut, changed := w.CutExpired(100)
	if !changed || len(cut.Values[0].Value) != 0 || cut.Vector.Hash() != w.Vector.Hash() || w.Values[0].Cut {
		t.Fatalf("%+v, cut: %+v", w, cut)
	}
	if m := Merge(&w, &cut); !same(m, cut) {
		t.Fatalf("%+v has its bytes back", m)
	}
	if cut.Winner(0) != nil || cut.Verify() != nil {
		t.Fatal("a cut value is answered")
	}
	_, changed = cut.CutExpired(100)
	if changed {
		t.Fatal("cut twice")
	}
}

func TestShortened(t *testing.T) {
	w := (&Versioned{}).Put(Dot{1, 1}, plainValue("a")).putBeside(Dot{2, 2})
	w, _ = w.DeleteContext(Vector{{1, 1}}, Dot{3, 3}, MaxSiblings)
	s := w.Shortened()
	mark := Dot{w.Vector.Hash(), 3}
	if w.Spent() != 2 || s.Spent() != 1 || !slices.Equal(s.Vector, Vector{{2, 2}}.Union(Vector{mark})) || len(s.Values) != 1 || len(w.Vector) != 3 {
		t.Fatalf("%+v of %+v", s, w)
	}
	if s.Reapable(1 << 60) {
		t.Fatal("a live value may be reaped")
	}
	if tomb := s.Delete(Dot{3, 4}); !tomb.Reapable(0) {
		t.Fatalf("%+v may not be reaped", tomb)
	}
}

// TestNoDotTwiceWhateverADiskForgets checks that a new actor for each start is enough. Nodes lose
// data that was not on their disk, lose all data, or return to an old copy. Their clocks are set
// back by an hour. Other nodes take their names. No dot may stand for two writes, and nothing that
// another node holds may count as seen.
func TestNoDotTwiceWhateverADiskForgets(t *testing.T) {
	rapid.Check(t, restarts)
}

// TestReusedActorLosesWrites shows that the test above can fail: with an actor that is used again,
// the same runs lose an acknowledged write.
func TestReusedActorLosesWrites(t *testing.T) {
	a := (&Versioned{}).Put(Dot{1, 1000}, plainValue("acknowledged"))
	wiped := (&Versioned{}).putBeside(Dot{1, 2000}) // actor 1 again, which has forgotten 1000
	if m := Merge(&a, &wiped); len(m.Values) != 1 {
		t.Fatalf("%+v: the write was not lost", m)
	}
	fresh := (&Versioned{}).putBeside(Dot{2, 2000})
	if m := Merge(&a, &fresh); len(m.Values) != 2 {
		t.Fatalf("%+v: a new actor lost a write", m)
	}
}

func restarts(t *rapid.T) {
	type node struct {
		whole, backup Versioned
		actor         uint64
		clock         *Clock
		wall          int64
	}
	actors := uint64(0)
	nodes := make([]*node, 3)
	start := func(n *node) {
		actors++
		n.actor = actors
		n.clock = NewClock(func() int64 { return n.wall })
	}
	for i := range nodes {
		nodes[i] = &node{wall: 10_000_000}
		start(nodes[i])
	}
	issued, held := map[Dot]bool{}, Versioned{} // held: on a node that never fails
	for range rapid.IntRange(1, 40).Draw(t, "steps") {
		n := nodes[rapid.IntRange(0, 2).Draw(t, "node")]
		switch rapid.IntRange(0, 6).Draw(t, "what") {
		case 0:
			n.backup = n.whole
		case 1: // a restored copy
			n.whole = n.backup
			start(n)
		case 2: // a wiped disk, or another node with this node's name
			n.whole = Versioned{}
			start(n)
		case 3:
			n.wall = max(1, n.wall-3_600_000)
			start(n)
		case 4:
			n.whole = Merge(&n.whole, &nodes[rapid.IntRange(0, 2).Draw(t, "from")].whole)
		default:
			d := Dot{n.actor, n.clock.After(n.whole.Floor(nil), n.wall)}
			if issued[d] {
				t.Fatalf("dot %v was issued twice", d)
			}
			issued[d] = true
			before := n.whole
			n.whole = n.whole.putBeside(d)
			// The write reaches the other node, which must not lose anything that the writer had
			// not seen.
			m := Merge(&held, &n.whole)
			for _, v := range held.Values {
				if kept := slices.ContainsFunc(m.Values, func(u Value) bool { return u.Dot == v.Dot }); !kept && !before.Vector.Has(v.Dot) {
					t.Fatalf("%v was lost to a write that had not seen it", v.Dot)
				}
			}
			held = m
		}
		n.wall++
	}
}

func TestClockDoesNotFollowFarTimes(t *testing.T) {
	wall := int64(1000)
	c := NewClock(func() int64 { return wall })
	at := func(ms int64) HLC { return HLC(ms << counterBits) }
	if c.Observe(at(1500)) || c.Next().Milli() != 1500 {
		t.Fatalf("a time of 500 ms ahead was not followed: %d", c.Next().Milli())
	}
	if !c.Observe(at(1501)) || c.Next().Milli() != 1500 {
		t.Fatalf("a time of 501 ms ahead was followed: %d", c.Next().Milli())
	}
	hour := at(3_600_000)
	x, y := c.After(hour, wall), c.After(hour, wall)
	if x <= hour || y <= hour || x == y || c.Next().Milli() != 1500 {
		t.Fatalf("above %d: %d and %d, the clock shows %d", hour, x, y, c.Next().Milli())
	}
	// An hour later the clock does not issue these times again.
	wall = 3_600_000
	for range 100 {
		if z := c.Next(); z == x || z == y {
			t.Fatalf("%d was issued twice", z)
		}
	}
}
