package membership

import (
	"slices"
	"testing"

	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/ring"
)

func TestRestoredViewMethods(t *testing.T) {
	v := &View{}
	if _, ok := v.Primary(0); ok || v.Mine(0) || v.Gaining() != nil || v.SlotsServed() != 0 {
		t.Error("a node without a cluster serves or gains slots")
	}

	a := ring.Member{ID: ring.ID{1}, Weight: 1, Tokens: []ring.Token{0}}
	b := ring.Member{ID: ring.ID{2}, Weight: 1, Tokens: ring.Allocate([]ring.Member{a}, ring.ID{2}, "", 1)}
	v.rings = change.Compute(change.Decision{Number: 1, Current: []ring.Member{a}, Target: []ring.Member{a, b}}, 1, nil)
	v.Ring, v.Self = v.rings.Current, a.ID
	v.Members = []Member{{ID: a.ID, Info: Self{Host: "a"}, Status: Active}, {ID: b.ID, Status: Joining}}
	v.assign()
	if m, ok := v.Primary(7); !ok || m.Host != "a" || !v.Mine(7) || v.SlotsServed() != ring.Slots {
		t.Errorf("the primary is %+v of %d served slots, want this node of all", m, v.SlotsServed())
	}
	if got := v.Gaining(); !slices.Equal(got, []ring.ID{b.ID}) {
		t.Errorf("%v gain slots, want %v", got, b.ID)
	}
	v.Self = b.ID
	if v.Mine(7) {
		t.Error("a joining member is a primary")
	}
}
