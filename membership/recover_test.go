package membership

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/ring"
)

// lose stops some cores, and lets the others find that out.
func (l *lab) lose(names string) {
	for _, name := range []byte(names) {
		delete(l.cores, id(name))
	}
	l.run(3 * time.Second)
}

// run advances the time. Cores that run answer, and have all data of each decision at once.
func (l *lab) run(d time.Duration) {
	for end := l.now.Add(d); l.now.Before(end); {
		l.pass(50*time.Millisecond, func(_, to ring.ID, c *core) {
			if l.cores[to] == nil {
				c.suspect(l.now, to, "refused")
			} else {
				c.answers(l.now, to)
			}
		})
		for _, c := range l.cores {
			n := c.view.Decision
			c.setProgress(l.now, c.snap.cluster, Progress{Follows: n, Adopted: n, Equal: n})
		}
	}
}

// newQuorumLab is newLab with writes that need two nodes, after all have met.
func newQuorumLab(names string) *lab {
	l := newLab(names)
	for _, c := range l.cores {
		c.o.R, c.o.W = 2, 2
	}
	l.run(time.Second)
	return l
}

// checkRing checks that each core that runs has a ring of exactly these cores.
func (l *lab) checkRing(t *testing.T) {
	t.Helper()
	for name, c := range l.cores {
		members := c.view.Ring.Members()
		dead := slices.ContainsFunc(members, func(m ring.Member) bool { return l.cores[m.ID] == nil })
		if len(members) != len(l.cores) || dead || c.view.Moving || served(c.view) != ring.Slots {
			t.Errorf("%c has a ring of %d members, and %d slots are served", name[0], len(members), served(c.view))
		}
	}
}

func TestRecover(t *testing.T) {
	for _, tc := range []struct {
		members, lost string
		want          error
	}{
		{"abc", "", ErrMajorityAlive},
		{"abc", "c", ErrMajorityAlive},
		{"abcde", "de", ErrMajorityAlive},
		{"ab", "b", nil},
		{"abc", "bc", nil},
		{"abcd", "cd", nil},
		{"abcde", "cde", nil},
		{"abcde", "bcde", nil},
	} {
		t.Run(tc.members+" without "+tc.lost, func(t *testing.T) {
			l := newQuorumLab(tc.members)
			l.lose(tc.lost)
			c := l.cores[id('a')]
			r, err := c.recover()
			if !errors.Is(err, tc.want) {
				t.Fatalf("the error is %v, want %v", err, tc.want)
			}
			if err != nil {
				return
			}
			if len(r.GivenUp) != len(tc.lost) || len(r.Survivors) != len(l.cores) || r.Minority == 0 {
				t.Errorf("the plan is %+v", r)
			}
			l.run(2 * time.Second)
			l.checkRing(t)
		})
	}
}

// TestRecoverEndsAHopelessProposal checks that the steward does not go on asking members that were given up.
func TestRecoverEndsAHopelessProposal(t *testing.T) {
	l := newQuorumLab("abcde")
	l.lose("cde")
	must(t, l.cores[id('b')].leave())
	l.run(10 * time.Second)
	if !l.cores[id('a')].party.Busy() {
		t.Fatal("there is no proposal")
	}
	_, err := l.cores[id('b')].recover()
	must(t, err)
	l.run(time.Second)
	if v := l.cores[id('a')].view; len(v.Ring.Members()) > 2 {
		t.Errorf("the ring has %d members", len(v.Ring.Members()))
	}
}

// TestForgetActsOrNamesTheWay checks that a dead member is removed, or that the error names CLUSTER RECOVER.
func TestForgetActsOrNamesTheWay(t *testing.T) {
	for _, tc := range []struct {
		members, lost string
		want          error
	}{
		{"ab", "b", nil},
		{"abc", "c", nil},
		{"abcd", "cd", nil},
		{"abc", "bc", ErrNoMajority},
		{"abcde", "cde", ErrNoMajority},
	} {
		t.Run(tc.members+" without "+tc.lost, func(t *testing.T) {
			l := newQuorumLab(tc.members)
			l.lose(tc.lost)
			for _, name := range []byte(tc.lost) {
				if err := l.cores[id('a')].forget(id(name)); !errors.Is(err, tc.want) {
					t.Fatalf("forgetting %c: the error is %v, want %v", name, err, tc.want)
				}
			}
			if tc.want == nil {
				l.run(2 * time.Second)
				l.checkRing(t)
			}
		})
	}
}

// TestAForgottenMemberThatReturnsLeaves checks that it does not stay as a member without slots, which would drop its data.
func TestAForgottenMemberThatReturnsLeaves(t *testing.T) {
	l := newQuorumLab("abcd")
	d := l.cores[id('d')]
	l.lose("d")
	must(t, l.cores[id('a')].forget(id('d')))
	l.cores[id('d')] = d
	for range 60 {
		l.pass(50*time.Millisecond, func(_, to ring.ID, c *core) {
			c.answers(l.now, to)
			if n := c.view.Decision; l.health('a', 'd') == Alive {
				c.setProgress(l.now, c.snap.cluster, Progress{Follows: n, Adopted: n, Equal: n})
			}
		})
		if !d.view.Parted && !d.snap.state.decision.Holds(id('d')) {
			t.Fatal("it is a member without slots")
		}
	}
	if !d.view.Parted || !l.cores[id('a')].view.HasLeft(id('d')) {
		t.Error("it has not left")
	}
}

// formingLab is some empty nodes with one join list, and perhaps members of a cluster.
type formingLab struct {
	now   time.Time
	cores map[string]*core // by address
}

// run lets the nodes greet one another.
func (l *formingLab) run(d time.Duration) {
	for end := l.now.Add(d); l.now.Before(end); {
		l.now = l.now.Add(100 * time.Millisecond)
		for _, c := range l.cores {
			c.tick(l.now)
			for _, e := range c.take() {
				l.carryOut(c, e)
			}
		}
	}
}

func (l *formingLab) carryOut(c *core, e effect) {
	switch e := e.(type) {
	case greet:
		a := c.ask()
		if to := l.cores[e.addr]; to != nil {
			c.greeted(l.now, l.now, e.addr, to.greet(l.now, a), a, nil)
		} else {
			c.greeted(l.now, l.now, e.addr, greeting{}, a, ErrUnreachable)
		}
	case remind:
		if to := l.cores[strings.TrimSuffix(e.member.Peer, ":1")]; to != nil {
			to.greet(l.now, c.reminder())
		}
	case autoJoin:
		c.joinTried(e.addr, ErrRefused)
	}
}

// TestNoSecondCluster starts two empty nodes, b and c, in the place of two members of three.
func TestNoSecondCluster(t *testing.T) {
	restart := func(l *formingLab) {
		for _, name := range []string{"b", "c"} {
			saved, err := decodeSnapshot(l.cores[name].saved)
			must(t, err)
			l.cores[name] = newCore(l.cores[name].o, saved, l.now)
		}
	}
	for _, tc := range []struct {
		name   string
		list   []string
		before time.Duration       // until the survivor answers
		after  func(l *formingLab) // is called when the survivor has gone, too
	}{
		{name: "the survivor answers", list: []string{"a", "b", "c"}},
		{name: "it answers late", list: []string{"a", "b", "c"}, before: 8 * time.Second},
		{name: "it is not in the list", list: []string{"b", "c"}},
		{name: "they restart", list: []string{"a", "b", "c"}, after: restart},
		{name: "only one of three has met it", list: []string{"b", "c", "d"}, after: func(l *formingLab) {
			l.cores["c"] = newTestCore('c', "b", "c", "d")
			l.cores["d"] = newTestCore('d', "b", "c", "d")
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			old := newQuorumLab("abc")
			old.lose("bc")
			l := &formingLab{now: old.now, cores: map[string]*core{}}
			for _, name := range []byte("bc") {
				l.cores[string(name)] = newTestCore(name, tc.list...)
			}
			l.run(tc.before)
			l.cores["a"] = old.cores[id('a')]
			l.run(3 * time.Second)
			delete(l.cores, "a")
			if tc.after != nil {
				tc.after(l)
			}
			l.run(time.Minute)
			for name, c := range l.cores {
				if !c.snap.cluster.IsZero() {
					t.Errorf("%s has formed a cluster", name)
				}
			}
		})
	}
}

// TestAStrangerDoesNotPreventForming checks that only a member with the same name and secret counts as a cluster that was met.
func TestAStrangerDoesNotPreventForming(t *testing.T) {
	for _, change := range []func(*Options){
		func(o *Options) { o.Name = "other" },
		func(o *Options) { o.Secret = "other" },
	} {
		stranger, c := newLab("ab").cores[id('a')], newTestCore('b', "b", "c")
		change(&stranger.o)
		c.greet(epoch0, stranger.reminder())
		if !c.view.Met.IsZero() {
			t.Errorf("it has met the cluster %q with the secret %q", stranger.o.Name, stranger.o.Secret)
		}
	}
}
