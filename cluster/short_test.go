package cluster

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/membership"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
)

// TestShortIsWhatWritesFindOut checks that CLUSTER INFO reports a slot as failed exactly if a write
// finds too few nodes, or the slot's log finds no majority. Members that drain are left out: a write
// is still sent to them, and they may refuse it.
func TestShortIsWhatWritesFindOut(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, 4).Draw(t, "n")
		w := rapid.IntRange(1, n).Draw(t, "w")
		sloppy := rapid.Bool().Draw(t, "sloppy")
		v := &membership.View{Quorum: membership.Quorum{R: 1, W: w, Sloppy: sloppy}}
		var tokens []ring.Member
		for i := range rapid.IntRange(1, 6).Draw(t, "members") {
			m := membership.Member{ID: ring.ID{byte(i + 1)}, Status: membership.Active}
			if i > 0 && rapid.Bool().Draw(t, "down") { // the first one is this node
				m.Health = membership.Down
			}
			v.Members = append(v.Members, m)
			tokens = append(tokens, ring.Member{ID: m.ID, Weight: 1, Tokens: ring.Allocate(tokens, m.ID, "", 1)})
		}
		v.Ring = ring.New(tokens, n)
		if rapid.Bool().Draw(t, "a change is under way") && len(tokens) > 1 {
			v.Second = ring.New(tokens[:len(tokens)-1], n)
		}
		state := func(id quorum.Node) quorum.State {
			if v.Members[v.Index(id)].Health == membership.Down {
				return quorum.Down
			}
			return quorum.Up
		}
		short := v.Short()
		for range 20 {
			slot := rapid.Uint16Range(0, ring.Slots-1).Draw(t, "slot")
			owners, second, others := targetsOf(v, slot)
			standIns := func() []quorum.Node {
				return slices.DeleteFunc(others, func(n quorum.Node) bool { return slices.Contains(second, n) })
			}
			if !sloppy {
				standIns = nil
			}
			targets := quorum.Targets(owners, second, standIns, state)
			q, _ := quorum.NewWrite(quorum.WriteOptions{W: w, Two: second != nil}, targets)
			verdict, _ := q.Verdict()
			log := slotlog.Owners{First: owners, Second: second}
			majority := log.Enough(func(id ring.ID) slotlog.Vote {
				if state(id) == quorum.Down {
					return slotlog.None
				}
				return slotlog.Full
			})
			if got := short != nil && short[slot]; got != (verdict == quorum.ClusterDown || !majority) {
				t.Fatalf("slot %d is short of copies: %v; a write to %v, of owners %v and %v, comes to %v", slot, got, targets,
					owners, second, verdict)
			}
		}
	})
}

// targetsOf returns a slot's owners, its owners in the second ring if those differ, and the members that may replace
// owners.
func targetsOf(v *membership.View, slot uint16) (owners, second, others []quorum.Node) {
	ids := func(r *ring.Ring, members []uint16) (all []quorum.Node) {
		for _, i := range members {
			all = append(all, r.Members()[i].ID)
		}
		return all
	}
	owners = ids(v.Ring, v.Ring.Owners(slot))
	others = ids(v.Ring, v.Ring.Order(slot, nil)[len(owners):])
	if v.Second != nil {
		second = ids(v.Second, v.Second.Owners(slot))
		if len(second) == len(owners) && !slices.ContainsFunc(second,
			func(n quorum.Node) bool { return !slices.Contains(owners, n) }) {
			second = nil
		}
	}
	return owners, second, others
}
