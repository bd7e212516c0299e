package sim

import (
	"testing"
	"time"
)

// TestSeedsWithAnUpgrade is TestSeedsWithLogs for a cluster of version 0.2.0, whose nodes are upgraded between other
// faults.
func TestSeedsWithAnUpgrade(t *testing.T) {
	runSeeds(t, func(seed uint64) Options {
		o := OptionsWithLogs(2*seed + 4) // the members do not change
		o.Nodes, o.Older, o.Finale = o.N, 1+int(seed%2), NoFinale
		return o
	}, 2)
}

// runs restarts a node with a disk, as version 0.2.0 or as this one.
func (s stage) runs(n *node, older bool, d *disk) {
	n.older = older
	s.restart(n, "is replaced", d)
	s.wait(2 * time.Second)
}

// wantAdvanced checks whether some nodes use the new formats.
func (s stage) wantAdvanced(want bool, when string, nodes ...*node) {
	s.t.Helper()
	for _, n := range nodes {
		if got := n.process.replication.Status().Logs.Advanced; got != want {
			s.t.Errorf("%s: n%d uses the new formats: %v, want %v", when, n.number, got, want)
		}
	}
}

func TestANewClusterAdvancesAndRemembersIt(t *testing.T) {
	onStage(t, layout{nodes: 3, n: 3}, func(s stage) {
		s.wantAdvanced(true, "after the first exact command", s.nodes[:3]...)
		n := s.nodes[0]
		s.cutOff(n)
		s.runs(n, false, n.disk)
		s.wantAdvanced(true, "after a restart without contact", n)
		s.reunite()
		s.runs(n, false, n.disk.wiped())
		s.wantAdvanced(true, "after a restart with an empty disk", n)
	})
}

func TestAClusterAdvancesAfterItsLastUpgrade(t *testing.T) {
	onStage(t, layout{nodes: 3, n: 3, older: 3}, func(s stage) {
		a, b, c := s.nodes[0], s.nodes[1], s.nodes[2]
		for _, step := range []struct {
			n     *node
			older bool
		}{{a, false}, {b, false}, {a, true}, {c, false}} { // b has seen each of the others upgraded
			s.runs(step.n, step.older, step.n.disk)
			s.must(op(swap, "k", "v"), step.n)
			s.wantAdvanced(false, "while a member runs 0.2.0", a, b, c)
		}
		s.runs(a, false, a.disk)
		s.wantAdvanced(true, "after the last upgrade", a, b, c)
	})
}

func TestAnOlderMemberGetsNothingOfAnAdvancedCluster(t *testing.T) {
	onStage(t, layout{nodes: 3, n: 3}, func(s stage) {
		owners := s.ownersOf(copiedKey)
		older := owners[0]
		s.addItem(older)
		s.runs(older, true, older.disk.wiped())
		for _, n := range owners[1:] {
			if o := s.addItem(n); o.end != ok {
				t.Errorf("%v: %v", o, o.err)
			}
		}
		read := &operation{verb: size, keys: []string{copiedKey}}
		if got := s.do(read, older); read.end == ok {
			t.Errorf("the node of version 0.2.0 has answered %s", got)
		}
		if n := older.process.store.Logged().Size(keyOf(copiedKey).Slot); n > 0 {
			t.Errorf("the node of version 0.2.0 has %d entries of the log", n)
		}
		s.runs(older, false, older.disk)
		s.want(&operation{verb: size, keys: []string{copiedKey}}, older, "3")
	})
}
