package sim

import (
	"testing"
	"time"

	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/replication/exact"
)

// playScript runs a script on three nodes, and reports what the checks find.
func playScript(t *testing.T, kind kindOfSchedule, play func(*player)) {
	t.Helper()
	kind.script = play
	o := kind.options(3, 3)
	r := Run(o)
	if len(r.Faults) > 0 {
		report(t, &o, &r)
	}
}

// waitFor runs the cluster until a condition holds, or for ten seconds. It reports whether the condition holds.
func (p *player) waitFor(condition func() bool) bool {
	end := p.w.now + 10*time.Second
	for p.w.now < end && !condition() {
		p.w.run(p.w.now + 10*time.Millisecond)
	}
	return condition()
}

// TestShrinkingWaitsForTheLogs has two members of three leave while the third lacks the writes of a log. No member gains
// a slot by that.
func TestShrinkingWaitsForTheLogs(t *testing.T) {
	playScript(t, replacement, func(p *player) {
		const counter = "{o01}"
		a, b, c := p.nodes[0], p.nodes[1], p.nodes[2]
		p.net.holds = func(m *message) bool { return exact.HasRequests(m.data) && m.to == c.number }
		p.await(&operation{verb: add, keys: []string{counter}}, a.process, time.Second)
		a.wish = change.Leave
		b.wish = change.Leave
		left := func() bool { return !a.in && !b.in }
		p.waitFor(left)
		p.net.held = nil
		p.heal()
		if !p.waitFor(left) {
			p.w.fault("the members do not leave")
		}
		for range 2 { // the final checks need three members
			n := p.harm.newcomer()
			p.harm.join(n, n.peer)
		}
		p.settle()
		p.finalRead(size, counter)
		p.checkLinear(counter, p.history.byKey[counter], objectModel)
	})
}
