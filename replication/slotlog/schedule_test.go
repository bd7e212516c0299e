package slotlog

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rldb/rldb/ring"
)

var schedules = flag.Int("schedules", 1000, "of each kind in TestSchedules")

// trouble is what may happen in a schedule, besides lost and reordered messages and competing candidates.
type trouble struct {
	owners                  int
	restarts, wipes, change bool
}

// A mistake is a rule that the owners of a schedule break.
type mistake string

const (
	none            mistake = ""
	ignorePromise   mistake = "a follower accepts writes of terms below its promise"
	forgetPromise   mistake = "a restart forgets promises"
	anybodyLeads    mistake = "a candidate leads without the newest version"
	lostCounts      mistake = "an owner without data counts"
	oldElection     mistake = "an owner without data counts again after an election that began before the loss"
	halfCopyCounts  mistake = "half a copy counts"
	oneRing         mistake = "one ring counts during a change"
	noWaitForOwners mistake = "a change ends before the new owners have the log"
)

// world is one schedule: owners that follow the rules of this package, and the messages between them.
type world struct {
	*rand.Rand
	trouble
	mistake mistake

	nodes     []*node
	decision  uint64 // 1: the old ring; 2: both; 3: the new one
	messages  []func()
	committed []Version // the longest log that was acknowledged
	wrong     string
}

type node struct {
	Voter
	decision, life uint64
	asked, highest Term
	copy           uint64
	log            []Version // stands for the entries
	history        History
	lead           *lead
}

type lead struct {
	term   Term
	whole  bool
	owners Owners
	copies uint64
}

func (w *world) ids(from int) (ids []ring.ID) {
	for _, n := range w.nodes[from : from+w.owners] {
		ids = append(ids, n.ID)
	}
	return ids
}

func (w *world) ownersAt(decision uint64) Owners {
	switch {
	case decision == 3:
		return Owners{First: w.ids(len(w.nodes) - w.owners)}
	case decision == 2 && w.mistake != oneRing:
		return Owners{First: w.ids(0), Second: w.ids(len(w.nodes) - w.owners)}
	}
	return Owners{First: w.ids(0)}
}

// ask sends a request. apply changes the entries if it is accepted.
func (w *world) ask(to *node, r Request, apply func(), answered func(Status, State)) {
	w.messages = append(w.messages, func() {
		from := to.State
		if w.mistake == ignorePromise && r.Kind != Promise {
			from.Promised = min(from.Promised, r.Term)
		}
		status := from.Judge(&r, to.decision)
		if status == Accepted && r.Kind > Begin && (r.Number != to.copy || r.Term != from.Promised) {
			status = Behind
		}
		if status == Accepted {
			to.State, to.lead = from.After(&r, to.asked), nil
			to.Incomplete = to.Incomplete && w.mistake != halfCopyCounts
			if r.Kind != Replace {
				to.copy = 0
			}
			apply()
		}
		state := to.State
		w.messages = append(w.messages, func() { answered(status, state) })
	})
}

func (w *world) others(n *node, o *Owners) []*node {
	return slices.DeleteFunc(slices.Clone(w.nodes), func(x *node) bool { return x == n || !o.Has(x.ID) })
}

// elect starts an election. If all is set, it waits for the promises of all owners.
func (w *world) elect(n *node, all bool) {
	o, before := w.ownersAt(n.decision), *n
	term := max(n.Promised, n.highest).Next(n.decision)
	if !slices.Contains(o.First, n.ID) || term.Decision() != n.decision {
		return
	}
	voters, ended := Voters{n.Voter}, false
	for _, x := range w.others(n, &o) {
		r := Request{Kind: Promise, Term: term, Number: x.life}
		promise := func() {
			if r.Fresh(x.life) || w.mistake == oldElection {
				x.asked = term
			}
		}
		w.ask(x, r, promise, func(status Status, s State) {
			n.highest = max(n.highest, s.Promised)
			if status != Accepted {
				return
			}
			if w.mistake == anybodyLeads {
				s.Version = Version{}
			}
			voters[0] = n.Voter
			voters = append(voters, Voter{x.ID, s})
			leader, ok := voters.Elect(&o)
			over := ended || n.Promised != before.Promised || n.life != before.life || n.decision != term.Decision()
			if over || !ok || leader != n.ID || all && !voters.AllAnswered(&o) {
				return
			}
			ended, n.lead = true, &lead{term: term, whole: voters.AllAnswered(&o), owners: o}
			n.Promised = term
			n.asked = term
			n.Incomplete = false
			n.Lost = n.Lost && !n.lead.whole
			n.history = n.history.Add(n.Version)
			w.write(n)
		})
	}
}

func (w *world) write(n *node) {
	l := n.lead
	r := Request{Kind: Append, Term: l.term, Whole: l.whole, Before: n.Version, Version: Version{l.term, n.Version.N + 1}}
	n.Version, n.log = r.Version, append(slices.Clone(n.log), r.Version)
	log, history, voters := n.log, n.history, Voters{n.Voter}
	for _, x := range w.others(n, &l.owners) {
		apply := func() { x.log, x.history = append(slices.Clone(x.log), r.Version), history }
		w.ask(x, r, apply, func(status Status, s State) {
			switch {
			case n.lead != l:
			case status == Behind:
				w.copyTo(n, x)
			case status == Accepted:
				voters = append(voters, Voter{x.ID, s})
				if l.owners.Enough(voters.votes(anybody)) {
					w.commit(log, history)
				}
			}
		})
	}
}

// copyTo replaces a follower's entries. If it lacks acknowledged writes, that takes two steps, and after the first one
// its entries are those of no version.
func (w *world) copyTo(n, x *node) {
	l := n.lead
	l.copies++
	r := Request{Kind: Begin, Term: l.term, Whole: l.whole, Number: l.copies}
	step := func(kind Kind, apply, then func()) {
		r.Kind = kind
		w.ask(x, r, apply, func(status Status, _ State) {
			if status == Accepted && n.lead == l {
				then()
			}
		})
	}
	finish := func() {
		log, history := n.log, n.history
		r.Version = n.Version
		step(Finish, func() { x.log, x.history = log, history }, func() {})
	}
	step(Begin, func() { x.copy = r.Number }, func() {
		if len(x.log) < len(w.committed) {
			step(Replace, func() { x.log = []Version{{}} }, finish)
		} else {
			finish()
		}
	})
}

// commit checks that an acknowledged log agrees with all others, and that its history describes it.
func (w *world) commit(log []Version, h History) {
	if n := min(len(log), len(w.committed)); !slices.Equal(log[:n], w.committed[:n]) {
		w.wrong = fmt.Sprintf("both %v and %v were acknowledged", w.committed, log)
	}
	for i, v := range log[:len(log)-1] {
		if end, known := h.End(v.Term); known && log[i+1].Term != v.Term && end != v.N {
			w.wrong = fmt.Sprintf("the history of %v is %v", log, h)
		}
	}
	if len(log) > len(w.committed) {
		w.committed = log
	}
}

func (w *world) restart(n *node, wipe bool) {
	n.asked = 0
	n.highest = 0
	n.copy = 0
	n.lead = nil
	n.life++
	if w.mistake == forgetPromise {
		n.Promised = n.Version.Term
	}
	// An owner that is getting a copy is without its data, too.
	if wipe && !slices.ContainsFunc(w.nodes, func(x *node) bool { return x.Lost || x.Incomplete || x.copy != 0 }) {
		n.State, n.log, n.history = State{Lost: w.mistake != lostCounts}, nil, nil
	}
}

// decide takes the next decision on the ring if the owners are ready for it.
func (w *world) decide() {
	if w.decision == 1 {
		w.decision = 2
		return
	}
	var all Voters
	for _, n := range w.nodes {
		all = append(all, n.Voter)
		if n.decision < 2 {
			return
		}
	}
	o := w.ownersAt(2)
	for i := len(all) - w.owners; i < len(all) && w.mistake != oneRing && w.mistake != noWaitForOwners; i++ {
		all[0], all[i] = all[i], all[0]
		if !all.Survey(&o, 2).Arrived {
			return
		}
	}
	w.decision = 3
}

func newWorld(seed uint64, t trouble, m mistake) *world {
	w := &world{Rand: rand.New(rand.NewPCG(seed, 1)), trouble: t, mistake: m, decision: 1}
	for i := range t.owners + 2 {
		if i < t.owners || t.change {
			w.nodes = append(w.nodes, &node{Voter: Voter{ID: ring.ID{byte(i + 1)}}, decision: 1})
		}
	}
	return w
}

func schedule(seed uint64, t trouble, m mistake) *world {
	w := newWorld(seed, t, m)
	for step := 0; step < 100*len(w.nodes) && w.wrong == ""; step++ {
		switch n, what := w.nodes[w.IntN(len(w.nodes))], w.IntN(100); {
		case what < 2 || len(w.messages) == 0 && what < 30:
			w.elect(n, w.IntN(3) == 0)
		case what < 20 && n.lead != nil:
			w.write(n)
		case what == 20 && (t.restarts || t.wipes):
			w.restart(n, t.wipes)
		case what > 20 && what < 23 && t.change:
			w.decide()
		case what > 22 && what < 33 && t.change:
			n.decision = w.decision
		case len(w.messages) > 0:
			i := min(w.IntN(len(w.messages)), w.IntN(len(w.messages)))
			deliver := w.messages[i]
			w.messages = slices.Delete(w.messages, i, i+1)
			if w.IntN(12) > 0 {
				deliver()
			}
		}
	}
	return w
}

// TestSchedules checks that no two acknowledged logs contradict each other.
func TestSchedules(t *testing.T) {
	seeds := uint64(*schedules)
	if testing.Short() {
		seeds /= 5
	}
	for _, x := range []trouble{
		{owners: 3, restarts: true}, {owners: 5, restarts: true}, {owners: 3, wipes: true}, {owners: 5, wipes: true},
		{owners: 3, restarts: true, change: true},
	} {
		writes, changed := 0, 0
		for seed := range seeds {
			w := schedule(seed, x, none)
			if w.wrong != "" {
				t.Fatalf("%+v, seed %d: %s", x, seed, w.wrong)
			}
			writes, changed = writes+len(w.committed), changed+int(w.decision/3)
		}
		t.Logf("%+v: %d writes, %d changes", x, writes, changed)
		if writes < 3*int(seeds) || x.change && changed < int(seeds)/20 {
			t.Errorf("%+v: too little has happened", x)
		}
	}
}

// TestSchedulesFindMistakes checks that each rule is needed.
func TestSchedulesFindMistakes(t *testing.T) {
	plain, wipes, change := trouble{owners: 3, restarts: true}, trouble{owners: 3, wipes: true}, trouble{owners: 3, change: true}
	for m, x := range map[mistake]trouble{
		ignorePromise: plain, forgetPromise: plain, anybodyLeads: plain, halfCopyCounts: plain,
		lostCounts: wipes, oneRing: change, noWaitForOwners: change,
	} {
		seed := uint64(0)
		for ; schedule(seed, x, m).wrong == ""; seed++ {
			if seed == 20_000 {
				t.Fatalf("%d schedules have not noticed that %s", seed, m)
			}
		}
		t.Logf("seed %d: %s", seed, m)
	}
}

// TestLateRequestForAPromise delays a candidate's request until another term has passed, and its voter is wiped.
func TestLateRequestForAPromise(t *testing.T) {
	for _, m := range []mistake{none, oldElection} {
		w := newWorld(0, trouble{owners: 3}, m)
		a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
		deliver := func(i int) {
			message := w.messages[i]
			w.messages = slices.Delete(w.messages, i, i+1)
			message()
		}
		w.elect(c, true)
		deliver(0) // a promises
		deliver(1)
		late := w.messages[0]
		w.messages = nil
		w.elect(a, false)
		for _, i := range []int{0, 1, 1, 2} { // b promises, and accepts a's write
			deliver(i)
		}
		w.restart(b, true)
		w.messages = []func(){late}
		for len(w.messages) > 0 {
			deliver(0)
		}
		if len(w.committed) != 1 || (w.wrong != "") != (m == oldElection) {
			t.Errorf("with the mistake %q: %v was acknowledged; %s", m, w.committed, w.wrong)
		}
	}
}
