package quorum

import "testing"

// The kinds of replies that writeMix mixes.
const (
	replyClean = iota
	replyDirty
	replyKnown
	replyFailed
	replyKinds
)

// TestTwoCleanRepliesAndADirtyOneDoNotReissue checks that two clean replies are enough, in whatever
// order the replies arrive.
func TestTwoCleanRepliesAndADirtyOneDoNotReissue(t *testing.T) {
	permutations(3, func(order []int) {
		q, _ := NewWrite(WriteOptions{W: 2}, owners(3))
		for _, i := range order {
			for _, e := range q.Reply(WriteReply{Node: node(i), Met: i == 2}) {
				if e.Kind != Answer {
					t.Fatalf("order %v: %+v", order, e)
				}
			}
		}
		if v, _ := q.Verdict(); v != Met {
			t.Fatalf("order %v: %v", order, v)
		}
	})
}

// TestWriteMixEveryOrder tries every mix of clean, dirty, known and failed replies in every order,
// and compares the result after each reply with the rule.
func TestWriteMixEveryOrder(t *testing.T) {
	for n := 1; n <= 5; n++ {
		assignments(n, replyKinds, func(as []Outcome) {
			permutations(n, func(order []int) {
				for _, w := range quorums(n) {
					writeMix(t, w, as, order)
				}
			})
		})
	}
}

func writeMix(t *testing.T, w int, as []Outcome, order []int) {
	q, _ := NewWrite(WriteOptions{W: w}, owners(len(order)))
	var n [replyKinds]int
	for at, i := range order {
		r := WriteReply{Node: node(i)}
		n[as[i]]++
		switch as[i] {
		case replyDirty, replyKnown:
			r.Met, r.Known = true, as[i] == replyKnown
		case replyFailed:
			r.Outcome = Failed
		}
		effects := q.Reply(r)
		left := len(order) - at - 1
		reissued := len(effects) > 0 && effects[0].Kind == Reissue
		v, _ := q.Verdict()
		possible := n[replyClean] + left
		want, wantReissue := Pending, false
		switch {
		case n[replyClean] >= w:
			want = Met
		case len(order)-n[replyFailed] < w:
			want = NoQuorum
		case possible < w && possible+n[replyKnown] < w:
			wantReissue = true
		case possible < w && left == 0:
			want = NoQuorum // the two cases cannot be told apart
		}
		if v != want || reissued != wantReissue {
			t.Fatalf("w %d, %v in order %v, after %d: %v, reissued %v; want %v, %v", w, as, order, at+1, v, reissued, want, wantReissue)
		}
		if v != Pending || reissued {
			return
		}
	}
	t.Fatalf("w %d, %v in order %v: no end", w, as, order)
}

func TestWriteOnceIsNotReissued(t *testing.T) {
	q, _ := NewWrite(WriteOptions{W: 2, Once: true}, owners(3))
	for i := range 2 {
		q.Reply(WriteReply{Node: node(i), Met: true})
	}
	if v, copies := q.Verdict(); v != Met || copies != 2 {
		t.Fatal(v, copies)
	}
}

// TestAcknowledgedWritesAreReadWhileOwnersFail tries every mix of owners that store a write, that
// fail but are reachable, and that are down, in every order, with enough fallbacks. Once the write
// has succeeded, any R = N-W+1 of the owners that are not down must include one that holds it.
func TestAcknowledgedWritesAreReadWhileOwnersFail(t *testing.T) {
	const stores, fails, down = 0, 1, 2
	met := 0
	for n := 1; n <= 4; n++ {
		assignments(n, 3, func(as []Outcome) {
			permutations(n, func(order []int) {
				for w := 1; w <= n; w++ {
					q, _ := NewWrite(WriteOptions{W: w, Spares: func() []Node { return []Node{named("f"), named("g"), named("h"), named("i")} }}, owners(n))
					lacks := n // owners that reads count and that do not hold the write
					for _, i := range order {
						r := WriteReply{Node: node(i)}
						if as[i] != stores {
							r.Outcome, r.Up = Unknown, as[i] == fails
						}
						if as[i] != fails {
							lacks--
						}
						for _, e := range q.Reply(r) {
							if e.Kind == Send {
								q.Reply(WriteReply{Node: e.Target.Node})
							}
						}
						if v, _ := q.Verdict(); v == Met {
							met++
							if lacks > n-w {
								t.Fatalf("w %d, %v in order %v: met, but %d reachable owners lack the write", w, as, order, lacks)
							}
							break
						}
					}
					if v, _ := q.Verdict(); v == Pending {
						t.Fatalf("w %d, %v in order %v: no end", w, as, order)
					}
				}
			})
		})
	}
	if met == 0 {
		t.Error("no write succeeded")
	}
}
