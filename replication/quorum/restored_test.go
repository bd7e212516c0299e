package quorum

import (
	"slices"
	"testing"

	"github.com/rldb/rldb/record"
)

func TestRestoredDeadlines(t *testing.T) {
	all := owners(3)
	w, _ := NewWrite(WriteOptions{W: 2}, all)
	effects := w.Deadline()
	if v, _ := w.Verdict(); v != NoQuorum || !answered(effects) || w.Deadline() != nil {
		t.Errorf("a write ends with %v, %v; want NoQuorum, once", v, effects)
	}
	c, _ := NewConditional(ConditionalOptions{N: 3, W: 2}, all[1:])
	effects = c.Deadline()
	if v, _ := c.Verdict(); v != NoQuorum || effects[0].Kind != MergeLocal || c.Deadline() != nil {
		t.Errorf("a conditional write ends with %v, %v; want MergeLocal and NoQuorum, once", v, effects)
	}
	r, _ := NewRead(ReadOptions{R: 2, W: 2}, all[0], &record.Versioned{}, all[1:])
	effects = r.Deadline()
	if r.Verdict() != ClusterDown || !answered(effects) || r.Deadline() != nil {
		t.Errorf("a read ends with %v, %v; want ClusterDown, once", r.Verdict(), effects)
	}
}

func TestRestoredNames(t *testing.T) {
	all := owners(2)
	want := put(&record.Versioned{}, 1, 1)
	r, _ := NewRead(ReadOptions{R: 2, W: 2}, all[0], &record.Versioned{}, all[1:])
	r.Hash(all[1].Node, hashOf(want), true)
	r.Whole(all[1].Node, want)
	if got := r.Record(); hashOf(*got) != hashOf(want) {
		t.Errorf("the read has %v, want %v", got, want)
	}
	w, _ := NewWrite(WriteOptions{W: 1}, all[:1])
	if got := w.Reply(WriteReply{Node: all[0].Node, Met: true}); got[0].Kind != Remint {
		t.Errorf("a write that met a greater one has the effects %v, want Remint", got)
	}
}

func TestRestoredFallbacks(t *testing.T) {
	states := map[Node]State{node(1): Up, node(3): CatchingUp, node(5): Draining, node(6): Up, node(7): Up}
	state := func(m Node) State { return states[m] }
	first, second := []Node{node(1), node(2)}, []Node{node(1), node(3), node(4)}
	others := []Node{node(5), node(6), node(7)}

	got, spares := Fallbacks(Targets(first, nil, nil, state), first, others, state)
	if want := Targets(first, nil, func() []Node { return others }, state); !slices.Equal(got, want) {
		t.Errorf("one ring: got %v, want %v", got, want)
	}
	if !slices.Equal(spares, others[2:]) {
		t.Errorf("the spares are %v, want %v", spares, others[2:])
	}
	got, absent := AddSecond(Targets(first, nil, nil, state), first, second, state)
	got = FallbacksOfTwo(got, first, second, others, state)
	if want := Targets(first, second, func() []Node { return others }, state); !slices.Equal(got, want) || absent != 1 {
		t.Errorf("two rings: got %v with %d absent, want %v with 1", got, absent, want)
	}
}
