package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/replication/exact"
)

// TestAMoveSendsItsValueOnce counts the bytes that a leader sends for the first exact command on a plain key.
func TestAMoveSendsItsValueOnce(t *testing.T) {
	const key, size, followers = "key", 100_000, 2
	for _, x := range []struct{ older, copies int }{{0, 1}, {1, 2}} { // version 0.2.0 needs the value in the claim, too
		onStage(t, layout{nodes: 3, n: 3, older: x.older}, func(s stage) {
			leader, sent := s.ownersOf(key)[0], 0
			s.must(op(set, key, strings.Repeat("v", size)), leader)
			s.wait(100 * time.Millisecond)
			s.net.holds = func(m *message) bool {
				if exact.HasRequests(m.data) {
					sent += len(m.data)
				}
				return false
			}
			s.must(op(del, key), leader)
			s.wait(100 * time.Millisecond)
			if want := x.copies * followers * size; sent < want || sent > want+size/10 {
				t.Errorf("with %d older members the DEL took %d bytes, want about %d", x.older, sent, want)
			}
			s.wantEverywhere(key, "nil")
		})
	}
}

// TestALeaderIsLostDuringAMove cuts a leader off when the followers have its claim, and not the write that settles it.
func TestALeaderIsLostDuringAMove(t *testing.T) {
	const key = "key"
	long := strings.Repeat("v", 2000)
	for i, x := range []struct {
		ttl  time.Duration
		then *operation
		want string
	}{
		{time.Hour, op(get, key), long},
		{time.Hour, op(set, key, "short"), "short"},
		{time.Hour, op(del, key), "nil"},
		{500 * time.Millisecond, op(get, key), "nil"},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			onStage(t, layout{nodes: 3, n: 3}, func(s stage) {
				owners, first := s.ownersOf(key), op(setex, key, long)
				first.ttl = x.ttl
				s.must(first, owners[0])
				s.wait(100 * time.Millisecond)
				claimed := map[int]bool{}
				s.net.holds = func(m *message) bool {
					held := claimed[m.to] && m.from == owners[0].number
					claimed[m.to] = claimed[m.to] || exact.HasRequests(m.data) && len(m.data) > len(long)
					return held
				}
				s.await(op(swap, key, "lost"), owners[0].process, 100*time.Millisecond)
				s.net.holds, s.net.held = nil, nil
				for _, n := range owners[1:] {
					if got := n.process.store.Logged().Size(keyOf(key).Slot); got != 1 {
						t.Errorf("n%d has %d logged entries, want the one with the value of the claim", n.number, got)
					}
				}
				s.cutOff(owners[0])
				s.must(x.then, owners[1])
				s.want(op(get, key), owners[2], x.want)
				s.runs(owners[0], false, owners[0].disk)
				s.reunite()
				s.wantEverywhere(key, x.want)
				if got := owners[1].process.store.Logged().Size(keyOf(key).Slot); x.want == "nil" && got != 0 {
					t.Errorf("%d logged entries are left", got)
				}
			})
		})
	}
}
