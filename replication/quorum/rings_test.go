package quorum

import (
	"fmt"
	"testing"

	"github.com/rldb/rldb/record"
)

// layouts returns pairs of overlapping rings, as the rings in which each node counts: one node is
// replaced, one joins, one leaves, or all are replaced.
func layouts(n int) map[string][]Count {
	both := make([]Count, n-1, n+1)
	for i := range both {
		both[i] = Both
	}
	with := func(more ...Count) []Count { return append(both[:n-1:n-1], more...) }
	all := map[string][]Count{"replaced": with(First, Second), "joins": with(Both, Second), "leaves": with(Both, First)}
	if n == 2 {
		all["all replaced"] = []Count{First, First, Second, Second}
	}
	return all
}

func twoRings(counts []Count) (ts []Target) {
	for i, c := range counts {
		ts = append(ts, Target{Node: node(i), Count: c, Current: true})
	}
	return ts
}

// in returns the number of nodes of a ring for which f is true.
func in(counts []Count, ring int, f func(i int) bool) (n int) {
	for i, c := range counts {
		if c.in(ring) && f(i) {
			n++
		}
	}
	return n
}

func TestTargetsOfTwoRings(t *testing.T) {
	all := map[string]Node{}
	list := func(names string) (ns []Node) {
		for _, c := range names {
			all[string(c)] = named(string(c))
			ns = append(ns, named(string(c)))
		}
		return ns
	}
	for _, c := range []struct {
		name, owners, second, others string
		down                         string
		want                         string
	}{
		{"an owner is replaced", "abc", "abd", "ef", "", "a+ b+ c d-"},
		{"the new owner is down", "abc", "abd", "ef", "d", "a+ b+ c e-(d)"},
		{"the old owner is down", "abc", "abd", "ef", "c", "a+ b+ d- e(c)"},
		{"both are down: one fallback for both", "abc", "abd", "ef", "cd", "a+ b+ e+(c)"},
		{"an owner in both rings is down", "abc", "abd", "ef", "a", "b+ c d- e+(a)"},
		{"two are down in the first ring, one in the second", "abc", "abd", "ef", "ac", "b+ d- e+(a) f(c)"},
		{"no fallback is left", "abc", "abd", "ef", "aef", "b+ c d-"},
	} {
		state := func(n Node) State {
			for _, d := range list(c.down) {
				if d == n {
					return Down
				}
			}
			return Up
		}
		owners, second := list(c.owners), list(c.second)
		got := ""
		for _, x := range Targets(owners, second, func() []Node { return list(c.others) }, state) {
			got += " " + nameOf(x.Node) + []string{"", "+", "-"}[x.Count]
			if !x.Owner() {
				got += "(" + nameOf(x.For) + ")"
			}
		}
		if got != " "+c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// replyMoved is a further kind of reply, which only writes to two rings get.
const replyMoved = replyKinds

// TestWriteTwoRingsEveryOrder tries every mix of replies in every order, and compares the result
// after each reply with the rule: W copies in both rings, and W clean ones in the first.
func TestWriteTwoRingsEveryOrder(t *testing.T) {
	for n := 1; n <= 5; n++ {
		kinds := replyKinds + 1
		if n >= 4 {
			kinds = 7 - n
		}
		for name, counts := range layouts(n) {
			if n >= 4 && name != "replaced" {
				continue
			}
			assignments(len(counts), kinds, func(as []Outcome) {
				permutations(len(counts), func(order []int) {
					for w := 1; w <= min(n, 3); w++ {
						if in(counts, 1, func(int) bool { return true }) >= w {
							writeTwo(t, counts, w, as, order)
						}
					}
				})
			})
		}
	}
}

func writeTwo(t *testing.T, counts []Count, w int, as []Outcome, order []int) {
	q, effects := NewWrite(WriteOptions{W: w, Two: true}, twoRings(counts))
	if len(effects) != len(counts) {
		t.Fatalf("NewWrite = %v, want one effect per target", effects)
	}
	replied := make([]bool, len(counts))
	is := func(kinds ...Outcome) func(int) bool {
		return func(i int) bool {
			for _, k := range kinds {
				if replied[i] && as[i] == k {
					return true
				}
			}
			return false
		}
	}
	for at, i := range order {
		r := WriteReply{Node: node(i)}
		replied[i] = true
		switch as[i] {
		case replyDirty, replyKnown:
			r.Met, r.Known = true, as[i] == replyKnown
		case replyFailed:
			r.Outcome = Failed
		case replyMoved:
			r.Outcome = Moved
		}
		effects := q.Reply(r)
		reissued := len(effects) > 0 && effects[0].Kind == Reissue
		v, _ := q.Verdict()
		left := func(i int) bool { return !replied[i] }
		copies := is(replyClean, replyDirty, replyKnown)
		possible := in(counts, 0, is(replyClean)) + in(counts, 0, left)
		want, wantReissue := Pending, false
		switch {
		case in(counts, 0, is(replyClean)) >= w && in(counts, 1, copies) >= w:
			want = Met
		case in(counts, 0, copies)+in(counts, 0, left) < w || in(counts, 1, copies)+in(counts, 1, left) < w:
			want = NoQuorum
		case possible < w && possible+in(counts, 0, is(replyKnown, replyMoved)) < w:
			wantReissue = true
		case possible < w && in(counts, 0, left) == 0:
			want = NoQuorum
		}
		if v != want || reissued != wantReissue {
			t.Fatalf("%v, w %d, %v in order %v, after %d: %v, reissued %v; want %v, %v", counts, w, as, order, at+1, v, reissued, want, wantReissue)
		}
		if v != Pending || reissued {
			return
		}
	}
	t.Fatalf("%v, w %d, %v in order %v: no end", counts, w, as, order)
}

// TestTooFewInOneRing checks that a write needs W reachable owners or fallbacks in each ring before
// it starts.
func TestTooFewInOneRing(t *testing.T) {
	targets := twoRings([]Count{Both, First, First})
	if q, es := NewWrite(WriteOptions{W: 2, Two: true}, targets); q.verdict != ClusterDown || !answered(es) {
		t.Error("a write began with one reachable owner in the second ring")
	}
	o := ConditionalOptions{N: 3, W: 2, NSecond: 3, Self: First}
	if q, es := NewConditional(o, targets[:2]); q.verdict != ClusterDown || !answered(es) {
		t.Error("a conditional write began with one reachable owner in the second ring")
	}
	o.Sent = true
	if q, es := NewConditional(o, targets[:2]); q.verdict != NoQuorum || es[0].Kind != MergeLocal {
		t.Errorf("a write that was sent before: %v, %+v", q.verdict, es)
	}
}

// TestNoFallbackForMoved checks that a replica that rejects an old ring gets no fallback, because
// it is not down and reads count it.
func TestNoFallbackForMoved(t *testing.T) {
	q, _ := NewWrite(WriteOptions{W: 2, Spares: func() []Node { return []Node{named("f")} }}, owners(2))
	q.Reply(WriteReply{Node: node(0)})
	if es := q.Reply(WriteReply{Node: node(1), Outcome: Moved}); len(es) != 1 || es[0].Kind != Answer || q.verdict != NoQuorum {
		t.Errorf("%+v, %v", es, q.verdict)
	}
}

// TestAFallbackCountsInBothRings checks that the last fallback can stand in for owners in both
// rings.
func TestAFallbackCountsInBothRings(t *testing.T) {
	q, _ := NewWrite(WriteOptions{W: 2, Two: true, Spares: func() []Node { return []Node{named("f")} }}, twoRings([]Count{Both, First, Second}))
	q.Reply(WriteReply{Node: node(0)})
	if es := q.Reply(WriteReply{Node: node(1), Outcome: Failed}); len(es) != 1 || es[0].Target.Node != named("f") || es[0].Target.Count != First {
		t.Fatalf("%+v", es)
	}
	if es := q.Reply(WriteReply{Node: node(2), Outcome: Failed}); len(es) != 0 {
		t.Fatalf("%+v", es)
	}
	if es := q.Reply(WriteReply{Node: named("f")}); !answered(es) || q.verdict != Met {
		t.Fatalf("%+v, %v", es, q.verdict)
	}
}

// TestConditionalTwoRingsEveryOrder is TestConditionalEveryOrder for two rings: Met needs W
// acceptances in both.
func TestConditionalTwoRingsEveryOrder(t *testing.T) {
	for n := 2; n <= 5; n++ {
		kinds := 5
		if n > 3 {
			kinds = 3
		}
		for name, counts := range layouts(n) {
			if n == 5 && name != "replaced" {
				continue
			}
			assignments(len(counts), kinds, func(as []Outcome) {
				permutations(len(counts)-1, func(order []int) {
					for w := 1; w <= min(n, 3); w++ {
						conditionalTwo(t, n, w, counts, as, order)
					}
				})
			})
		}
	}
}

// conditionalTwo runs one case. Node 0, an owner in the first ring, is this node; order holds the
// others, less 1.
func conditionalTwo(t *testing.T, n, w int, counts []Count, as []Outcome, order []int) {
	second := in(counts, 1, func(int) bool { return true })
	if second < w || !counts[0].in(0) {
		return
	}
	q, effects := NewConditional(ConditionalOptions{N: in(counts, 0, func(int) bool { return true }), W: w, NSecond: second, Self: counts[0]}, twoRings(counts)[1:])
	var accepts [2]int
	accept := func(i int) {
		for ring := range accepts {
			if counts[i].in(ring) {
				accepts[ring]++
			}
		}
	}
	local, merged, answers := false, false, 0
	feed := func(es []Effect) {
		for len(es) > 0 {
			e := es[0]
			es = es[1:]
			switch e.Kind {
			case ApplyLocal:
				local = as[0] == OK
				if local {
					accept(0)
				}
				es = append(es, q.Local(local)...)
			case MergeLocal:
				merged = true
			case Answer:
				answers++
			}
		}
	}
	feed(effects)
	unknown := false
	for _, i := range order {
		if q.verdict != Pending {
			break
		}
		i++
		if as[i] == OK {
			accept(i)
		}
		unknown = unknown || as[i] == Unknown
		feed(q.Reply(node(i), as[i]))
		feed(q.Reply(node(i), as[i]))
	}
	v, got := q.Verdict()
	least := min(accepts[0], accepts[1])
	if v == Pending || answers != 1 || got != least {
		t.Fatalf("%v w %d %v in order %v: %v, %d answers, %d of %d acceptances", counts, w, as, order, v, answers, got, least)
	}
	if (v == Met) != (least >= w) || v != Met && (v == Retry) != (accepts == [2]int{} && !unknown) {
		t.Fatalf("%v w %d %v in order %v: %v with %v acceptances", counts, w, as, order, v, accepts)
	}
	if v != Retry && !local && !merged {
		t.Fatalf("%v w %d %v in order %v: %v, but this node does not hold its own dot", counts, w, as, order, v)
	}
}

// TestReadTwoRingsEveryOrder checks that an answer includes the replies of R owners in the first
// ring, and is on W owners in each ring.
func TestReadTwoRingsEveryOrder(t *testing.T) {
	for n := 2; n <= 4; n++ {
		kinds := 4
		if n == 4 {
			kinds = 3 // the last kind is a failure
		}
		for name, counts := range layouts(n) {
			if n == 4 && name != "replaced" {
				continue
			}
			assignments(len(counts), kinds, func(as []Outcome) {
				if as[0] == Outcome(kinds-1) {
					return // the reader's own copy does not fail
				}
				permutations(len(counts)-1, func(order []int) {
					for _, rw := range [][2]int{{1, 1}, {1, 2}, {2, 1}, {2, 2}, {2, 3}} {
						if in(counts, 1, func(int) bool { return true }) >= rw[1] && n >= max(rw[0], rw[1]) {
							readTwo(t, rw[0], rw[1], counts, as, order, kinds-1)
						}
					}
				})
			})
		}
	}
}

// readTwo runs one case, in which node 0 reads.
func readTwo(t *testing.T, r, w int, counts []Count, as []Outcome, order []int, fails int) {
	n := len(counts)
	c := &cluster{t: t, holds: make([]record.Versioned, n), fails: make([]bool, n), counted: make([]bool, n), asked: make([]bool, n), replied: make([]bool, n)}
	vs := versions()
	for i, a := range as {
		c.fails[i] = int(a) == fails
		if !c.fails[i] {
			c.holds[i] = vs[a]
		}
	}
	before := append([]record.Versioned(nil), c.holds...)
	what := fmt.Sprintf("%v r %d w %d, %v in order %v", counts, r, w, as, order)
	var atW [2]int
	own := c.holds[0]
	q, es := NewRead(ReadOptions{R: r, W: w, Two: true}, Target{Node: node(0), Count: counts[0], Current: true}, &own, firstFirst(twoRings(counts)[1:]))
	c.q, c.counted[0] = q, true
	feed := func(es []Effect) {
		c.feed(es)
		if c.answers == 1 && atW == [2]int{} {
			for ring := range atW {
				atW[ring] = in(counts, ring, func(i int) bool { return c.holds[i].Vector.Covers(c.answer.Vector) })
			}
		}
	}
	feed(es)
	for i := c.nextReply(order, 1); i >= 0; i = c.nextReply(order, 1) {
		c.replied[i] = true
		if c.fails[i] {
			feed(q.Failed(node(i)))
			continue
		}
		pending := q.Verdict() == Pending
		es := q.Hash(node(i), c.holds[i].Vector.Hash(), true)
		c.counted[i] = c.counted[i] || pending && (len(es) == 0 || es[0].Kind != Fetch)
		feed(es)
	}
	alive := func(i int) bool { return !c.fails[i] }
	want := Met
	if in(counts, 0, alive) < r {
		want = ClusterDown
	} else if in(counts, 0, alive) < w || in(counts, 1, alive) < w {
		want = NoQuorum
	}
	if c.answers != 1 || q.Verdict() != want {
		t.Fatalf("%s: %d answers, %v, want %v", what, c.answers, q.Verdict(), want)
	}
	if want != Met {
		return
	}
	heard := 0
	for i := range before {
		if c.counted[i] && !c.answer.Vector.Covers(before[i].Vector) {
			t.Fatalf("%s: node %d was heard, but its data is not in the answer", what, i)
		}
		if c.counted[i] && counts[i].in(0) {
			heard++
		}
	}
	if heard < r || min(atW[0], atW[1]) < w {
		t.Fatalf("%s: answered after %d replies, with %v holders in the rings", what, heard, atW)
	}
}

// firstFirst returns the targets with those of the first ring in front.
func firstFirst(ts []Target) (all []Target) {
	for _, ring := range []bool{true, false} {
		for _, t := range ts {
			if t.Count.in(0) == ring {
				all = append(all, t)
			}
		}
	}
	return all
}

// TestTheSecondRingDoesNotAnswerReads checks that members that own the key in the second ring only
// do not count for R, and are asked only if W copies in that ring need them.
func TestTheSecondRingDoesNotAnswerReads(t *testing.T) {
	v := versions()
	q, es := NewRead(ReadOptions{R: 2, W: 2, Two: true, Others: always}, Target{Node: named("a"), Count: Both, Current: true}, &v[0],
		[]Target{{Node: named("b"), Count: Both, Current: true}, {Node: named("c"), Current: true}, {Node: named("d"), Count: Second, Current: true}})
	if len(es) != 1 || es[0].Target.Node != named("b") {
		t.Fatalf("%+v: want one request, to an owner in both rings", es)
	}
	es = q.Failed(named("b"))
	if len(es) != 2 || es[0].Target.Node != named("c") || es[1].Target.Node != named("d") {
		t.Fatalf("%+v: want one request for each ring", es)
	}
	q.Hash(named("d"), hashOf(v[0]), true)
	q.Failed(named("c"))
	if q.Verdict() != ClusterDown {
		t.Fatalf("%v: an owner in the second ring only was counted", q.Verdict())
	}
}
