package membership

import (
	"slices"
	"testing"

	"github.com/rldb/rldb/ring"
)

// TestShort checks in which clusters slots have too few copies. Members are a, b, c, …; each slot has
// three owners.
func TestShort(t *testing.T) {
	sloppy, strict := Quorum{3, 2, 2, true}, Quorum{3, 2, 2, false}
	for _, test := range []struct {
		name     string
		members  string
		down     string
		draining string
		self     byte
		needs    Quorum
		want     string // none, some, all
	}{
		{"all are well", "abc", "", "", 'a', sloppy, "none"},
		{"a node alone", "a", "", "", 'a', sloppy, "all"},
		{"a node alone that needs one copy", "a", "", "", 'a', Quorum{3, 1, 1, true}, "none"},
		{"two of three", "abc", "b", "", 'a', strict, "none"},
		{"one of three", "abc", "bc", "", 'a', sloppy, "all"},
		{"one of three cannot write", "abc", "", "b", 'a', sloppy, "none"},
		{"one is down, one cannot write", "abc", "b", "c", 'a', sloppy, "all"},
		{"none can write", "abc", "", "abc", 'a', sloppy, "all"},
		{"reads need all three", "abc", "b", "", 'a', Quorum{3, 3, 1, false}, "all"},
		{"draining members can be read", "abc", "", "bc", 'a', Quorum{3, 3, 1, false}, "none"},
		{"two of six are down: others stand in, but not for exact commands", "abcdef", "bc", "", 'a', sloppy, "some"},
		{"one of six is down", "abcdef", "b", "", 'a', sloppy, "none"},
		{"one of six is down, and another catches up", "abcdef", "b", "c", 'a', sloppy, "some"},
		{"two of six are down: nobody stands in", "abcdef", "bc", "", 'a', strict, "some"},
		{"five of six are down", "abcdef", "bcdef", "", 'a', sloppy, "all"},
		{"this node hears from nobody", "abc", "a", "", 'a', sloppy, "all"},
		{"which is no matter elsewhere", "abc", "a", "", 'b', sloppy, "none"},
	} {
		v := compute(snapshot{self: id(test.self), cluster: id(9), state: who(test.members)}, test.needs, isolation{}, nil)
		for i := range v.Members {
			m := &v.Members[i]
			if slices.Contains([]byte(test.down), m.ID[0]) {
				m.Health = Down
			}
			m.Draining = slices.Contains([]byte(test.draining), m.ID[0])
		}
		got := "none"
		if short := v.Short(); short != nil {
			got = "all"
			if slices.Contains(short, false) {
				got = "some"
			}
		}
		if got != test.want {
			t.Errorf("%s: %s of the slots have too few copies, want %s", test.name, got, test.want)
		}
	}
}

// TestWithoutMajority compares the number of slots without a majority with a count of their owners that are down.
func TestWithoutMajority(t *testing.T) {
	for _, test := range []struct {
		members, down string
		some          bool
	}{{"abc", "", false}, {"abc", "b", false}, {"abc", "bc", true}, {"ab", "b", true}, {"abcdef", "b", false}, {"abcdef", "bc", true}} {
		v := compute(snapshot{self: id('a'), cluster: id(9), state: who(test.members)}, Quorum{3, 2, 2, true}, isolation{}, nil)
		for i := range v.Members {
			if slices.Contains([]byte(test.down), v.Members[i].ID[0]) {
				v.Members[i].Health = Down
			}
		}
		want := 0
		for slot := range uint16(ring.Slots) {
			if len(slices.DeleteFunc(v.Owners(slot, nil), func(i uint16) bool { return v.Members[i].Health == Down })) < 2 {
				want++
			}
		}
		if got := v.WithoutMajority(); got != want || (got > 0) != test.some {
			t.Errorf("%q of %q are down: %d slots, want %d", test.down, test.members, got, want)
		}
		v.Members[v.Index(v.Self)].Health = Down
		if got := v.WithoutMajority(); got != ring.Slots {
			t.Errorf("a node that is cut off counts %d slots, want all", got)
		}
	}
}
