package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/replication/replica"
)

// flush runs FLUSHALL for the slot of a key, and returns OK or the code of the error.
func (s stage) flush(key string, at *node) string {
	var slots replica.SlotSet
	slots.Add(keyOf(key).Slot)
	reply := "no reply"
	at.process.tasks.Go(func() {
		_, err := at.process.replication.Coordinator().Clear(&slots)
		reply = "OK"
		if err != nil {
			reply, _, _ = strings.Cut(err.Error(), " ")
		}
	})
	s.wait(patience)
	return reply
}

// TestOwnersAway is the table "While owners are away" of docs/promises.md, for each size of a cluster.
func TestOwnersAway(t *testing.T) {
	const no = "CLUSTERDOWN"
	for _, x := range []struct {
		nodes, away int
		sloppy      bool
		// The replies to a GET of an old key, a SET, a GET of that, RLDB.PUT, and exact commands.
		oldKey, set, newKey, put, exact string
	}{
		{3, 1, true, "old", "OK", "new", "OK", "OK"},
		{3, 2, true, no, no, no, no, no},
		{4, 2, true, "old", "OK", "new", "OK", no},
		{4, 3, true, no, no, no, no, no},
		{5, 2, true, "old", "OK", "new", "OK", no},
		{5, 3, true, no, "OK", "new", no, no},
		{5, 1, false, "old", "OK", "new", "OK", "OK"},
		{5, 2, false, no, no, no, no, no},
	} {
		t.Run(fmt.Sprintf("%d of %d away, sloppy=%v", x.away, x.nodes, x.sloppy), func(t *testing.T) {
			onStage(t, layout{nodes: x.nodes, n: 3, sloppy: x.sloppy}, func(s stage) {
				owners := s.ownersOf("{k}")
				s.must(op(set, "{k}old", "old"), owners[0])
				s.wait(10 * time.Millisecond)
				s.cutOff(owners[:x.away]...)
				at := append(owners, s.strangers("{k}")...)[x.away]
				s.want(op(get, "{k}old"), at, x.oldKey)
				s.want(op(set, "{k}new", "new"), at, x.set)
				s.want(op(get, "{k}new"), at, x.newKey)
				s.want(op(put, "{k}put", "put"), at, x.put)
				if got := s.flush("{k}", at); got != x.exact {
					t.Errorf("FLUSHALL: got %s, want %s", got, x.exact)
				}
				want := strings.Replace(x.exact, "OK", "nil", 1)
				s.want(exists("{k}none"), at, want)
				s.want(op(swap, "{k}lock", "v"), at, want)
				s.want(op(grow, "{k}set", "v"), at, want)

				s.reunite()
				if x.exact == no { // what was refused has had no effect, and the rest has reached the owners
					s.wantEverywhere("{k}old", "old")
					s.wantEverywhere("{k}new", strings.Replace(x.newKey, no, "nil", 1))
					s.wantEverywhere("{k}lock", "nil")
				}
			})
		})
	}
}

// TestSmallWGoesOnWithoutMajority checks what 2W ≤ N allows: exact commands on strings, but none on collections.
func TestSmallWGoesOnWithoutMajority(t *testing.T) {
	// Before it writes, a command hears N−W+1 nodes, so two must stand in.
	for sloppy, replies := range map[bool][2]string{true: {"old", "new"}, false: {"CLUSTERDOWN", "old"}} {
		onStage(t, layout{nodes: 5, n: 3, r: 1, w: 1, sloppy: sloppy}, func(s stage) {
			owners := s.ownersOf("{k}")
			s.must(op(set, "{k}text", "old"), owners[0])
			s.wait(10 * time.Millisecond)
			s.cutOff(owners[0], owners[1])
			s.want(op(swap, "{k}text", "new"), owners[2], replies[0])
			s.want(exists("{k}text"), owners[2], replies[1])
			s.want(exists("{k}none"), owners[2], "CLUSTERDOWN") // it may be a collection
			s.want(op(grow, "{k}set", "v"), owners[2], "CLUSTERDOWN")
		})
	}
}

// TestFlushAtAnOwnerThatHasMissedALog runs FLUSHALL at the owner that the first writes of a slot have not reached.
func TestFlushAtAnOwnerThatHasMissedALog(t *testing.T) {
	onStage(t, layout{nodes: 3, n: 3}, func(s stage) {
		const key = "set"
		owners := s.ownersOf(key)
		s.wait(6 * time.Second) // a survey has found that nobody lacks anything
		s.holdLogs(owners[2])
		s.must(op(grow, key, "member"), owners[0])
		s.w.after(20*time.Millisecond, s.net.heal)
		if got := s.flush(key, owners[2]); got != "OK" {
			t.Errorf("FLUSHALL: %s", got)
		}
		s.wantEverywhere(key, "nil")
	})
}

// TestFlushAtAnOwnerThatItsLeaderCannotReach checks that an owner does not list the keys from a copy that is behind.
func TestFlushAtAnOwnerThatItsLeaderCannotReach(t *testing.T) {
	onStage(t, layout{nodes: 3, n: 3}, func(s stage) {
		const key = "set"
		owners := s.ownersOf(key)
		s.holdLogs(owners[2])
		s.must(op(grow, key, "member"), owners[0])
		if got := s.flush(key, owners[2]); got == "OK" {
			t.Errorf("FLUSHALL has replied OK, but it cannot know the key")
		}
		s.net.heal()
		if got := s.flush(key, owners[2]); got != "OK" {
			t.Errorf("FLUSHALL: %s", got)
		}
		s.wantEverywhere(key, "nil")
	})
}

// wipe starts a node again with an empty disk.
func (s stage) wipe(n *node) { s.restart(n, "is wiped", n.disk.wiped()) }

// TestAnEmptiedOwnerCountsAfterAllHaveMet also checks the reply to a SET that only it and one other owner have.
func TestAnEmptiedOwnerCountsAfterAllHaveMet(t *testing.T) {
	onStage(t, layout{nodes: 3, n: 3}, func(s stage) {
		owners := s.ownersOf("{k}")
		s.must(op(swap, "{k}lock", "held"), owners[0])
		s.cutOff(owners[0])
		s.wipe(owners[1])
		s.wait(2 * time.Second)
		s.want(op(swap, "{k}lock", "taken"), owners[2], "CLUSTERDOWN")
		s.want(op(set, "{k}text", "v"), owners[2], "NOQUORUM")
		s.reunite()
		s.cutOff(owners[0])
		s.want(op(swap, "{k}lock", "taken"), owners[2], "held")
	})
}

// TestAMajorityLosesItsData checks that the cluster goes on with the copy that is left.
func TestAMajorityLosesItsData(t *testing.T) {
	onStage(t, layout{nodes: 3, n: 3}, func(s stage) {
		owners := s.ownersOf("{k}")
		s.must(op(grow, "{k}set", "member"), owners[0])
		s.must(op(set, "{k}text", "v"), owners[0])
		s.wait(10 * time.Millisecond)
		s.wipe(owners[0])
		s.wipe(owners[1])
		s.reunite()
		s.wantEverywhere("{k}set", "+member")
		s.wantEverywhere("{k}text", "v")
	})
}
