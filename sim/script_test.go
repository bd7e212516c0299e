package sim

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/slotlog"
)

const scriptKey = "{p}a"

// try has a client try a command on scriptKey. It goes on after 50 ms, whether or not that has ended.
func (p *player) try(v verb, n *node) {
	p.pairs, p.Only = []string{scriptKey, "{p}b"}, []verb{v}
	o := p.command(p.pairs)
	o.keys, o.values = p.pairs[:1], o.values[:min(len(o.values), 1)]
	p.await(o, n.process, 50*time.Millisecond)
	p.w.run(p.w.now + 10*time.Millisecond)
}

// between reports whether a message goes from one of two nodes to the other.
func (m *message) between(a, b *node) bool {
	return m.from == a.number && m.to == b.number || m.from == b.number && m.to == a.number
}

// deposeUnnoticed has a lead, and then c, without a noticing that.
func deposeUnnoticed(p *player) {
	a, c := p.nodes[0], p.nodes[2]
	p.try(swap, a)
	p.net.holds = func(m *message) bool { return m.between(a, c) }
	p.try(swap, c)
	p.try(get, a)
}

// restartAfterPromise restarts b when it has promised c a term. The previous leader writes before c's first write arrives.
func restartAfterPromise(p *player) {
	a, b, c := p.nodes[0], p.nodes[1], p.nodes[2]
	p.try(swap, a)
	p.net.holds = func(m *message) bool {
		writes := exact.HasRequests(m.data) && m.data[2] != byte(slotlog.Promise)
		return m.between(a, c) || m.from == b.number && exact.Handles(m.data) || m.from == c.number && writes
	}
	p.try(swap, c)
	p.restart(b, "is killed", b.disk)
	p.w.run(p.w.now + 150*time.Millisecond)
	p.try(swap, a)
}

// setWithoutMajority cuts one owner off, together with the nodes that can stand in. It takes a SET, and the others take
// commands before and after that.
func setWithoutMajority(before, after []verb) func(*player) {
	return func(p *player) {
		owners := p.ownersOf(scriptKey)
		for _, v := range before {
			p.try(v, owners[1])
		}
		p.side[owners[1].number], p.side[owners[2].number] = true, true
		p.split()
		p.try(set, owners[0])
		for _, v := range after {
			p.try(v, owners[1])
		}
	}
}

// missAChange replaces a, which is cut off and does not know that. It then reaches c, while b and d count without them.
func missAChange(p *player) {
	a, c, d := p.nodes[0], p.nodes[2], p.harm.newcomer()
	p.try(swap, a)
	a.lag, a.wish, p.side[a.number] = math.MaxInt, change.Forget, true
	p.harm.join(d, d.peer)
	p.split()
	for end := p.w.now + settleTime; p.w.now < end && (!p.council.inRing(d) || p.council.news().second != nil); {
		p.w.run(p.w.now + time.Second)
	}
	p.w.run(p.w.now + time.Second)
	p.side[c.number] = true
	p.split()
	p.w.run(p.w.now + 50*time.Millisecond)
	const counter = "{o01}"
	for _, n := range []*node{d, a} {
		p.await(&operation{verb: add, keys: []string{counter}}, n.process, time.Second)
	}
	p.checkLinear(counter, p.history.byKey[counter], objectModel)
	a.die()
}

// replaceWithoutCopies replaces a by d, while only a and b get the writes of a log. Then c and d count without b.
func replaceWithoutCopies(p *player) {
	const counter = "{o01}"
	count := func(n *node) { p.await(&operation{verb: add, keys: []string{counter}}, n.process, time.Second) }
	until := func(done func() bool) {
		for end := p.w.now + 10*time.Second; p.w.now < end && (!done() || p.council.news().second != nil); {
			p.w.run(p.w.now + time.Second)
		}
	}
	fourth := p.harm.newcomer()
	p.harm.join(fourth, fourth.peer)
	until(func() bool { return p.council.inRing(fourth) })
	owners := p.ownersOf(counter)
	others := slices.DeleteFunc([]*node{p.nodes[0], p.nodes[1], p.nodes[2], fourth}, func(n *node) bool { return slices.Contains(owners, n) })
	a := owners[0]
	b := owners[1]
	c := owners[2]
	d := others[0]
	count(a)
	p.w.run(p.w.now + time.Second)
	p.net.holds = func(m *message) bool { return exact.HasRequests(m.data) && (m.to == c.number || m.to == d.number) }
	count(a)
	a.wish = change.Leave
	until(func() bool { return !p.council.inRing(a) })
	p.net.holds, p.side[b.number] = nil, true
	p.split()
	p.w.run(p.w.now + time.Second)
	count(c)
	p.checkLinear(counter, p.history.byKey[counter], objectModel)
}

// deposeInDoubt has a miss a SET, and make a tentative write of its key. Before that arrives anywhere, c deposes a, which
// then leads again.
func deposeInDoubt(p *player) {
	a, b, c := p.nodes[0], p.nodes[1], p.nodes[2]
	other := func(n *node, value string) {
		p.await(&operation{verb: swap, keys: []string{"{p}b"}, values: []string{value}}, n.process, 20*time.Millisecond)
	}
	other(a, "first")
	p.net.holds = func(m *message) bool {
		if !exact.Handles(m.data) {
			return m.to == a.number
		}
		return m.between(b, c) || m.from == a.number && exact.HasRequests(m.data) && m.data[2] != byte(slotlog.Promise)
	}
	p.try(set, b)
	p.try(swap, a)
	other(c, "second")
}

// setBelowAMove has a SET arrive late at b and c, which have a greater dot by then, because the log has taken the key. If
// the SET is reissued, that arrives after the log has taken and deleted its value.
func setBelowAMove(p *player) {
	a, b := p.nodes[0], p.nodes[1]
	late := func(m *message) bool { return m.from == a.number && !exact.Handles(m.data) }
	p.try(set, a)
	p.net.holds = late
	p.try(set, a)
	p.try(del, b)
	first := len(p.net.held[0].data)
	p.net.heal()
	p.net.holds = func(m *message) bool { return late(m) && len(m.data) > first } // its vector has grown
	p.w.run(p.w.now + 10*time.Millisecond)
	p.try(del, b)
}

// setAfterAWipe has a and b create a set, and wipes b. A SET then reaches c and b, which do not know the key, before a.
func setAfterAWipe(p *player) {
	a, b, c := p.nodes[0], p.nodes[1], p.nodes[2]
	logs := func(m *message) bool { return exact.HasRequests(m.data) }
	p.net.holds = func(m *message) bool { return logs(m) && m.to == c.number }
	p.try(grow, a)
	p.net.holds = logs
	p.restart(b, "is wiped", b.disk.wiped())
	p.w.run(p.w.now + 20*time.Millisecond)
	p.net.holds = func(m *message) bool { return logs(m) || m.between(a, c) }
	p.try(set, c)
}

// TestSetsOfLoggedKeys checks that the log takes a SET, and only once.
func TestSetsOfLoggedKeys(t *testing.T) {
	for name, play := range map[string]func(*player){"below a move": setBelowAMove, "after a wipe": setAfterAWipe} {
		t.Run(name, func(t *testing.T) {
			kind := calm
			kind.script = play
			o := kind.options(1, 3)
			if r := Run(o); len(r.Faults) > 0 {
				report(t, &o, &r)
			}
		})
	}
}

// TestScripts plays the schedules that show why a rule is needed: without the fault, and with it.
func TestScripts(t *testing.T) {
	for _, x := range []struct {
		fault string
		kind  kindOfSchedule
		play  func(*player)
		bugs  Bugs
	}{
		{"a leader reads without asking", calm, deposeUnnoticed, Bugs{Logs: exact.Faults{NoConfirm: true}}},
		{"a deposed leader trusts its tentative writes", calm, deposeInDoubt, Bugs{Logs: exact.Faults{NoSecondLook: true}}},
		{"a restart forgets promises", calm, restartAfterPromise, Bugs{LogBugs: LogBugs{NoPromises: true}}},
		{"a string beside a collection replaces it", splits, setWithoutMajority(nil, []verb{grow}), Bugs{LogBugs: LogBugs{StringWins: true}}},
		{"strings beside the log are dropped", splits, setWithoutMajority([]verb{swap}, nil), Bugs{LogBugs: LogBugs{DropBeside: true}}},
		{"one ring counts during a change", replacement, replaceWithoutCopies, Bugs{Logs: exact.Faults{OneRing: true}}},
		{"decisions are not compared", replacement, missAChange, Bugs{LogBugs: LogBugs{LateRing: true}}},
		{"an owner promises by an old decision", replacement, missAChange, Bugs{Logs: exact.Faults{OldDecisions: true}}},
	} {
		t.Run(x.fault, func(t *testing.T) {
			if x.kind.changes && raceDetector && !*plantedToo {
				t.Skip("too slow under the race detector: -planted has it run")
			}
			x.kind.script = x.play
			o := x.kind.options(1, 3)
			o.Repeat = fmt.Sprintf("go test ./sim -v -run '%s' -seed 1", t.Name())
			if *oneSeed >= 0 {
				o.Trace = os.Stdout
			}
			if r := Run(o); len(r.Faults) > 0 {
				report(t, &o, &r)
			}
			// Whether a client sees the fault also depends on the order of messages that the script leaves to chance.
			var found string
			for seed := range uint64(8) {
				o := x.kind.options(1+seed, 3)
				o.Bugs = x.bugs
				found = strings.Join(Run(o).Faults, "\n")
				if strings.Contains(found, "not linearizable") || strings.Contains(found, "is lost") {
					return
				}
			}
			t.Errorf("the fault is not noticed: %q", found)
		})
	}
}
