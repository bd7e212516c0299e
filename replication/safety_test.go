package replication

import (
	"strings"
	"testing"

	"github.com/rldb/rldb/ring"
)

// idsNamed returns an ID for each letter.
func idsNamed(letters string) (ids []ring.ID) {
	for i := range len(letters) {
		ids = append(ids, ring.ID{letters[i]})
	}
	return ids
}

func ringNamed(letters string, n int) *ring.Ring {
	var members []ring.Member
	for _, id := range idsNamed(letters) {
		members = append(members, ring.Member{ID: id, Weight: 1, Tokens: ring.Allocate(members, id, "", 1)})
	}
	return ring.New(members, n)
}

// TestSafety judges a stop of member a.
func TestSafety(t *testing.T) {
	for _, tt := range []struct {
		name                           string
		members, up, complete, drains  string
		next                           string // the members after a change
		n, quorum                      int
		hints                          int64
		risk                           string
		improves, someLast, allAreLast bool
	}{
		{name: "all is well", members: "abc", up: "bc", complete: "bc"},
		{name: "one is down", members: "abc", up: "b", complete: "b", risk: "63000000 does not answer"},
		{name: "one catches up", members: "abc", up: "bc", complete: "b", risk: "63000000 has not caught up", improves: true},
		{name: "one stops", members: "abc", up: "bc", complete: "bc", drains: "c", risk: "63000000 has handed"},
		{name: "both are empty", members: "abc", up: "bc", risk: "16384 slots", improves: true, allAreLast: true},
		{name: "both are down", members: "abc", risk: "does not answer", allAreLast: true},
		{name: "two members", members: "ab", up: "b", complete: "b", risk: "too few owners"},
		{name: "one copy", members: "abc", up: "bc", complete: "bc", n: 1, quorum: 1, risk: "too few owners", someLast: true},
		{name: "one of five is down", members: "abcde", up: "bcd", complete: "bcd", risk: "65000000 does not answer"},
		{name: "one of five copies is down", members: "abcde", up: "bcd", complete: "bcd", n: 5, quorum: 3},
		{name: "writes need four of five", members: "abcde", up: "bcd", complete: "bcd", n: 5, quorum: 4, risk: "does not answer"},
		{name: "writes need all", members: "abc", up: "bc", complete: "bc", n: 3, quorum: 3},
		{name: "a change", members: "abc", next: "abcd", up: "bc", complete: "bc", risk: "changing"},
		{name: "hints", members: "abcd", up: "bcd", complete: "bcd", hints: 7, risk: "7 records"},
		{name: "no owner", members: "bcd", up: "b", complete: "b"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if tt.n == 0 {
				tt.n, tt.quorum = 3, 2
			}
			v := &View{Self: ring.ID{'a'}, Ring: ringNamed(tt.members, tt.n)}
			if tt.next != "" {
				v.Second = ringNamed(tt.next, tt.n)
			}
			for _, id := range idsNamed(tt.drains) {
				v.Members = append(v.Members, Member{ID: id, Draining: true})
			}
			facts := peerFacts{up: idsNamed(tt.up), complete: idsNamed(tt.complete), hints: tt.hints}
			got := ownersOf(v, new(owners)).safety(facts, tt.quorum, tt.n)
			if !strings.Contains(got.Risk, tt.risk) || (got.Risk == "") != (tt.risk == "") {
				t.Errorf("the risk is %q, want %q", got.Risk, tt.risk)
			}
			all := got.LastCopies == ring.Slots
			some := got.LastCopies > 0 && !all
			if got.Improves != tt.improves || all != tt.allAreLast || some != tt.someLast {
				t.Errorf("got %+v", got)
			}
		})
	}
}
