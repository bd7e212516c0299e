package change

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/ring"
)

func next(d Decision, n, r, w int, facts []Fact) (Decision, bool) {
	return Compute(d, n, nil).Next(r, w, facts)
}

func formerNeeded(d Decision, facts []Fact, n, r, w int) bool {
	return Compute(d, n, nil).FormerNeeded(r, w, facts)
}

// facts parses a short notation. In "a b- c! d+ e? f+@b", b is down, c is down and forgotten, d
// wants to join, e wants to leave, and f wants to join and has b's address. "a=2" has adopted
// decision 2 and holds all slots that it gains by it.
func facts(text string) []Fact {
	var all []Fact
	for _, word := range strings.Fields(text) {
		f := Fact{ID: id(word[0]), Weight: 1, Peer: word[:1]}
		for i := 1; i < len(word); i++ {
			switch word[i] {
			case '-':
				f.Down = true
			case '!':
				f.Down, f.Wish = true, Forget
			case '+':
				f.Wish = Join
			case '?':
				f.Wish = Leave
			case '@':
				i++
				f.Peer = word[i : i+1]
			case '=':
				i++
				f.Adopted = uint64(word[i] - '0')
				f.Equal = f.Adopted
			}
		}
		all = append(all, f)
	}
	return all
}

// names returns the IDs of members as text.
func names(list []ring.Member) string {
	b := []byte{}
	for _, m := range list {
		b = append(b, m.ID[0])
	}
	return string(b)
}

func idNames(list []ring.ID) string {
	b := []byte{}
	for _, one := range list {
		b = append(b, one[0])
	}
	return string(b)
}

func (d Decision) String() string {
	text := names(d.Current)
	if d.Target != nil {
		text += ">" + names(d.Target)
	}
	if d.Former != nil {
		text += "<" + names(d.Former)
	}
	if d.Gone != nil {
		text += " without " + idNames(d.Gone)
	}
	return text
}

// from parses what Decision.String returns.
func from(number uint64, text string) Decision {
	d := Decision{Number: number}
	text, gone, _ := strings.Cut(text, " without ")
	for i := range gone {
		d.Gone = append(d.Gone, id(gone[i]))
	}
	if a, b, found := strings.Cut(text, ">"); found {
		text, d.Target = a, members(b)
	} else if a, b, found := strings.Cut(text, "<"); found {
		text, d.Former = a, members(b)
	}
	d.Current = members(text)
	return d
}

// TestNext checks what a steward proposes with N=3, R=2 and W=2.
func TestNext(t *testing.T) {
	for _, tc := range []struct {
		name, now, facts, want string // an empty want means no proposal
	}{
		{"no wishes", "abc", "a b c", ""},
		{"a member is down", "abc", "a b c-", ""},
		{"a member joins", "abc", "a b c d+", "abc>abcd"},
		{"a member that is down does not join", "abc", "a b c d+-", ""},
		{"two members want to join: the first one does", "abc", "a b c d+ e+", "abc>abcd"},
		{"a newcomer with the address of a live member", "abc", "a b c d+@b", ""},
		{"a newcomer without an address", "ab", "a b", ""},
		{"a member leaves", "abcd", "a b? c d", "abcd>acd"},
		{"two members want to leave: the first one does", "abcd", "a b? c d?", "abcd>acd"},
		{"a member that is down cannot leave", "abcd", "a b?- c d", ""},
		{"the last member cannot leave", "a", "a?", ""},
		{"a member outside the ring wants to leave", "ab", "a b c?", ""},
		{"a member is forgotten", "abcd", "a b c d!", "abcd>abc without d"},
		{"two members are forgotten", "abcde", "a b c d! e!", "abcde>abc without de"},
		{"all members are forgotten", "ab", "a! b!", ""},
		{"a member is replaced", "abc", "a b- c x+@b", "abc>acx without b"},
		{"a forgotten member is replaced", "abc", "a b! c x+@b", "abc>acx without b"},
		{"the newcomer is down", "abc", "a b- c x+-@b", ""},
		{"a replacement comes first; a forgotten member is gone too", "abcd", "a b- c d! x+@b", "abcd>acdx without bd"},
		{"forgetting comes before joining and leaving", "abc", "a? b c! d+", "abc>ab without c"},
		{"joining comes before leaving", "abc", "a? b c d+", "abc>abcd"},

		{"a change waits for the gaining member", "abc>abcd", "a b c d+", ""},
		{"holding the slots of an earlier decision does not count", "abc>abcd", "a b c d+=4", ""},
		{"a change ends when the gaining member is ready", "abc>abcd", "a b c d+=5", "abcd<abc"},
		{"the leaving member need not be ready", "abcd>abc", "a=5 b=5 c=5 d?", "abc<abcd"},
		{"all gaining members must be ready", "abcd>abc", "a=5 b=5 c d?", ""},
		{"a change to fewer copies waits for all that remain", "abc>ab", "a=5 b c?", ""},
		{"a change to fewer copies ends", "abc>ab", "a=5 b=5 c?", "ab<abc"},
		{"a change goes on without a lost majority", "abc>abcd", "a b! c! d+", "abc>ad without bc"},
		{"so does a replacement", "abc>abx without c", "a b! c! x+", "abc>ax without bc"},
		{"unless none of its target is left", "abc>bc", "a? b! c!", "abc"},
		{"members that are gone stay in Gone", "abcd>abc without d", "a=5 b=5 c=5 d!", "abc<abcd without d"},
		{"the gaining member is down and may come back", "abc>abcd", "a b c d+-", ""},
		{"the joining member is forgotten", "abc>abcd", "a b c d!", "abc"},
		{"the joining member wants to leave", "abc>abcd", "a b c d?", "abc"},
		{"the joining member is replaced", "abc>abcd", "a b c d+- e+@d", "abc"},
		{"two members leave: the second one gains slots from the first", "abcd>acd", "a b? c d?", ""},
		{"a gaining member is forgotten", "abcd>abc", "a b c! d?", "abcd"},
		{"a member is forgotten while another joins", "abc>abcd", "a b c! d+", "abc"},
		{"a second member is forgotten", "abcd>abc without d", "a b c! d!", "abcd>ab without cd"},
		{"a member is replaced while another joins", "abc>abcd", "a b c- d+ x+@c", "abc"},
		{"a replacement waits for the newcomer", "abc>acx without b", "a b- c x+@b", ""},
		{"a second replaced member is in Gone already", "abc>acx without bc", "a b- c- x+@b y+@c", ""},

		{"the former ring is needed", "abcd<abc", "a b c d e+", ""},
		{"one former owner has not adopted the decision", "abcd<abc", "a=5 b c d=5 e+", ""},
		{"the former ring is no longer needed", "abcd<abc", "a=5 b c=5 d e+", "abcd>abcde"},
		{"members that are gone need not adopt the decision", "abd<abc without c", "a=5 b=5 d e+", "abd>abde"},
		{"adopting a later decision counts", "abcd<abc", "a=7 b=6 c d e+", "abcd>abcde"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := from(5, tc.now)
			got, ok := next(d, 3, 2, 2, facts(tc.facts))
			if !ok {
				got = Decision{}
			}
			if got.String() != tc.want || ok && got.Number != 6 {
				t.Errorf("%s, %s: %v, want %s", tc.now, tc.facts, got, tc.want)
			}
			if _, err := decodeDecision(encode(&got)); err != nil {
				t.Error(err)
			}
		})
	}
	if d, ok := next(Decision{}, 3, 2, 2, facts("a+")); ok {
		t.Errorf("Next of the zero Decision = %v", d)
	}
}

// TestReplacementTakesTheTokens checks that a newcomer that replaces a member gets its tokens, so
// that only the slots of that member move. A newcomer that joins gets tokens of its own.
func TestReplacementTakesTheTokens(t *testing.T) {
	d := from(1, "abc")
	got, _ := next(d, 2, 1, 1, facts("a b- c x+@b"))
	at, found := search(got.Target, id('x'))
	if !found || !slices.Equal(got.Target[at].Tokens, d.Current[1].Tokens) {
		t.Errorf("%v", got.Target)
	}
	if x := Compute(got, 2, nil); idNames(x.Gaining) != "x" {
		t.Errorf("gaining members: %q", idNames(x.Gaining))
	}
	got, _ = next(d, 2, 1, 1, facts("a b c x+"))
	at, _ = search(got.Target, id('x'))
	if want := ring.Allocate(d.Current, id('x'), "", 1); !slices.Equal(got.Target[at].Tokens, want) {
		t.Errorf("%v, want %v", got.Target[at].Tokens, want)
	}
}

// TestFormerNeeded checks how many former owners of each slot must have adopted the decision.
func TestFormerNeeded(t *testing.T) {
	for _, tc := range []struct {
		n, r, w int
		need    int // of n owners
	}{
		{1, 1, 1, 1}, {2, 1, 2, 2}, {2, 2, 1, 2}, {2, 2, 2, 1}, {3, 2, 2, 2}, {3, 1, 3, 3}, {3, 3, 1, 3}, {3, 1, 1, 3},
		{5, 3, 3, 3}, {5, 2, 4, 4},
	} {
		d := Decision{Number: 4, Current: members("z"), Former: members("abcde")[:tc.n]}
		for have := range tc.n + 1 {
			var all []Fact
			for i := range tc.n {
				f := Fact{ID: id("abcde"[i]), Adopted: 3}
				if i < have {
					f.Adopted = 4
				}
				all = append(all, f)
			}
			if got := formerNeeded(d, all, tc.n, tc.r, tc.w); got != (have < tc.need) {
				t.Errorf("N=%d R=%d W=%d: with %d former owners, needed: %v", tc.n, tc.r, tc.w, have, got)
			}
		}
	}
	gone := Decision{Number: 4, Current: members("z"), Former: members("abc"), Gone: []ring.ID{id('a'), id('b')}}
	if !formerNeeded(gone, facts("a=4 b=4 c=3"), 3, 2, 2) || formerNeeded(gone, facts("c=4"), 3, 2, 2) {
		t.Error("one of the owners that are not gone must have adopted the decision, and one is enough")
	}
	gone.Gone = append(gone.Gone, id('c'))
	if formerNeeded(gone, nil, 3, 2, 2) {
		t.Error("the former ring is needed although all of its owners are gone")
	}
	if !formerNeeded(Decision{Number: 4, Current: members("z"), Former: members("abc")}, nil, 3, 2, 2) {
		t.Error("the former ring is not needed although nothing is known about its owners")
	}
}

// TestComputeReusesRings checks that the target's ring is reused when it becomes the current one.
func TestComputeReusesRings(t *testing.T) {
	moving := Compute(from(5, "abc>abcd"), 3, nil)
	if moving.Target == nil || idNames(moving.Gaining) != "d" {
		t.Fatalf("gaining members: %q", idNames(moving.Gaining))
	}
	after := Compute(from(6, "abcd<abc"), 3, moving)
	if after.Current != moving.Target || after.Former != moving.Current {
		t.Error("the rings were computed again")
	}
	if Compute(from(6, "abcd<abc"), 3, after) != after {
		t.Error("the rings of the same decision were computed again")
	}
	if x := Compute(from(6, "abcd<abc"), 2, after); len(x.Current.Owners(0)) != 2 {
		t.Error("the rings were reused for another number of owners")
	}
}

// fakeCluster is a cluster whose members do what the decisions require.
type fakeCluster struct {
	t     *rapid.T
	d     Decision
	rings *Rings // of the last decision
	facts []Fact
	next  byte
}

// disturb makes one random event happen.
func (c *fakeCluster) disturb() {
	f := &c.facts[rapid.IntRange(0, len(c.facts)-1).Draw(c.t, "member")]
	switch rapid.IntRange(0, 6).Draw(c.t, "what") {
	case 0:
		if len(c.facts) < 9 {
			c.facts = append(c.facts, Fact{ID: id(c.next), Peer: fmt.Sprint(c.next), Weight: 1, Wish: Join})
			c.next++
		}
	case 1: // a newcomer replaces a member
		if f.Down && len(c.facts) < 9 {
			c.facts = append(c.facts, Fact{ID: id(c.next), Peer: f.Peer, Weight: 1, Wish: Join})
			c.next++
		}
	case 2:
		if c.stay() > 1 && f.Wish != Forget {
			f.Wish = Leave
		}
	case 3:
		if c.stay() > 1 && f.Wish != Forget {
			f.Down, f.Wish = true, Forget
		}
	case 4:
		f.Down = true
	case 5:
		f.Down = f.Wish == Forget
	}
}

// stay returns the number of members that do not want to leave.
func (c *fakeCluster) stay() (n int) {
	for _, f := range c.facts {
		if f.Wish < Leave && !f.Down {
			n++
		}
	}
	return n
}

// obey makes all members do what the decision requires.
func (c *fakeCluster) obey() {
	for i := range c.facts {
		if f := &c.facts[i]; !f.Down {
			f.Adopted, f.Equal = c.d.Number, c.d.Number
			if f.Wish == Join && c.d.Holds(f.ID) {
				f.Wish = Stay
			}
		}
	}
	c.facts = slices.DeleteFunc(c.facts, func(f Fact) bool {
		if c.d.Has(f.ID, true) {
			return false
		}
		// Who was replaced has left, for good.
		replaced := slices.ContainsFunc(c.facts, func(o Fact) bool { return o.Peer == f.Peer && !o.Down })
		return f.Wish != Join || f.Down && replaced
	})
}

// amends reports whether a decision continues a change, and adds no member to its target.
func amends(next, d Decision) bool {
	added := slices.ContainsFunc(next.Target, func(m ring.Member) bool { return !in(d.Target, m.ID) })
	return names(next.Current) == names(d.Current) && !added && len(next.Gone) > 0
}

// decide makes the next decision, if there is one, and checks that it may follow the last one.
func (c *fakeCluster) decide(n, r, w int) bool {
	c.rings = Compute(c.d, n, c.rings)
	next, ok := c.rings.Next(r, w, c.facts)
	if !ok {
		return false
	}
	same := func(a, b []ring.Member) bool { return names(a) == names(b) }
	switch {
	case next.Number != c.d.Number+1:
		c.t.Fatalf("decision %d is followed by number %d", c.d.Number, next.Number)
	case c.d.Target == nil && (next.Target == nil || !same(next.Current, c.d.Current) || next.Former != nil):
		c.t.Fatalf("%v is followed by %v, which does not keep the current ring", c.d, next)
	case c.d.Target != nil && next.Target != nil && !amends(next, c.d):
		c.t.Fatalf("%v is followed by %v, which is not the next step of the change", c.d, next)
	case c.d.Target != nil && !same(next.Current, c.d.Current) &&
		(!same(next.Current, c.d.Target) || !same(next.Former, c.d.Current)):
		c.t.Fatalf("%v is followed by %v, which does not end the change", c.d, next)
	case next.Target != nil && len(next.Target) > len(next.Current)+1:
		c.t.Fatalf("%v changes more than one member", next)
	}
	if _, err := decodeDecision(encode(&next)); err != nil {
		c.t.Fatal(err)
	}
	c.d = next
	return true
}

// TestWishesComeTrue disturbs a cluster at random. Once all live members do what the decisions
// require, the changes must end: members that want to join are in the ring, members that want to
// leave are not, and no others have changed.
func TestWishesComeTrue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := &fakeCluster{t: t, d: from(1, "abc"), facts: facts("a b c"), next: 'm'}
		for range rapid.IntRange(0, 25).Draw(t, "steps") {
			c.disturb()
			if rapid.Bool().Draw(t, "obey") {
				c.obey()
			}
			c.decide(2, 1, 2)
		}
		for i := range c.facts { // all members come back or are forgotten
			if f := &c.facts[i]; f.Down && f.Wish != Forget {
				if slices.ContainsFunc(c.facts, func(o Fact) bool { return o.ID != f.ID && o.Peer == f.Peer && !o.Down }) {
					f.Wish = Forget
				} else {
					f.Down = false
				}
			}
		}
		idle := 0
		for steps := 0; idle < 3; steps++ {
			if steps > 200 {
				t.Fatalf("the changes do not end: %v, %+v", c.d, c.facts)
			}
			c.obey()
			if c.decide(2, 1, 2) {
				idle = 0
			} else {
				idle++
			}
		}
		if c.d.Target != nil {
			t.Fatalf("no next decision in the middle of a change: %v, %+v", c.d, c.facts)
		}
		staying := 0
		for _, f := range c.facts {
			if f.Wish < Leave {
				staying++
			}
		}
		for _, f := range c.facts {
			want := f.Wish < Leave
			twice := slices.ContainsFunc(c.facts, func(o Fact) bool { return o.ID != f.ID && o.Peer == f.Peer })
			if twice || staying == 0 {
				continue // two newcomers with one address wait forever, and the last member stays
			}
			if slices.Contains(c.d.Gone, f.ID) {
				want = false // it was given up while another node had its address, and has come back too late
			}
			if c.d.Holds(f.ID) != want {
				t.Fatalf("%c is in the ring: %v; the last decision is %v, %+v", f.ID[0], c.d.Holds(f.ID), c.d, c.facts)
			}
		}
	})
}

// TestFarNumbers checks that a member that has left counts as one that adopts every decision.
func TestFarNumbers(t *testing.T) {
	if formerNeeded(from(5, "bc<a"), []Fact{{ID: id('a'), Adopted: math.MaxUint64}}, 3, 2, 2) {
		t.Error("the former ring is needed")
	}
}
