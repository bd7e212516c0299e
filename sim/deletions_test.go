package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/remote"
	"github.com/rldb/rldb/replication/replica"
)

// TestLaterWriteWinsAfterASplit cuts five nodes into two and three. The minority takes a SET, and the majority other
// commands before and after that. The split may last longer than a claim lives.
func TestLaterWriteWinsAfterASplit(t *testing.T) {
	const key = "key"
	expiring := func() *operation {
		o := op(swap, key, "brief")
		o.ttl = 100 * time.Millisecond
		return o
	}
	for _, lasts := range []time.Duration{0, 3 * quiet} {
		for _, x := range []struct {
			name          string
			first         *operation
			before, after []*operation
			want          string
		}{
			{"DEL of a plain key", op(set, key, "old"), nil, []*operation{op(del, key)}, "nil"},
			{"DEL of a logged key", op(swap, key, "old"), nil, []*operation{op(del, key)}, "nil"},
			{"DEL of a set", op(del, key), []*operation{op(grow, key, "old")}, []*operation{op(del, key)}, "nil"},
			{"a write that expires", op(swap, key, "old"), nil, []*operation{expiring()}, "nil"},
			{"a later write", op(swap, key, "old"), nil, []*operation{op(swap, key, "new")}, "new"},
			{"a first exact command", op(set, key, "new"), nil, []*operation{op(grow, key, "refused")}, "new"},
			{"an earlier set", op(del, key), []*operation{op(grow, key, "member")}, nil, "+member"},
			{"an earlier DEL", op(swap, key, "old"), []*operation{op(del, key)}, []*operation{op(del, key)}, "minority"},
			{"an earlier write that expires", op(swap, key, "old"), []*operation{expiring()}, nil, "minority"},
		} {
			t.Run(fmt.Sprint(x.name, "/", lasts), func(t *testing.T) {
				onStage(t, layout{nodes: 5, n: 3, sloppy: true}, func(s stage) {
					owners := s.ownersOf(key)
					s.must(x.first, owners[0])
					s.cutOff(owners[2], s.strangers(key)[0])
					for _, o := range x.before {
						s.must(o, owners[0])
					}
					s.wait(10 * time.Millisecond)
					s.must(op(set, key, "minority"), owners[2])
					s.wait(10 * time.Millisecond)
					for _, o := range x.after {
						s.must(o, owners[0])
					}
					s.wait(200*time.Millisecond + lasts)
					s.want(op(get, key), owners[0], "nil", "new", "+member") // this renews an old claim
					s.wait(lasts)
					s.reunite()
					s.wantEverywhere(key, x.want)
					s.checkTidy()
					s.wantEverywhere(key, x.want)
				})
			})
		}
	}
}

// TestSetAfterADeletionWithASlowClock checks that timestamps decide nothing while there is a majority.
func TestSetAfterADeletionWithASlowClock(t *testing.T) {
	onStage(t, layout{nodes: 3, n: 3, sloppy: true}, func(s stage) {
		const key = "key"
		owners := s.ownersOf(key)
		s.must(op(swap, key, "old"), owners[0])
		s.wait(800 * time.Millisecond)
		owners[2].process.time.last.Offset -= 700 * time.Millisecond // until its next step
		s.holdLogs(owners[2])
		s.must(op(del, key), owners[0])
		s.must(op(set, key, "new"), owners[2])
		s.heal()
		s.wantEverywhere(key, "new")
	})
}

// TestSetBelowAFlush has a SET meet the greater timestamp of a FLUSHALL that its node has missed. The first exact command
// on the key then deletes the SET's value, which must not come back.
func TestSetBelowAFlush(t *testing.T) {
	onStage(t, layout{nodes: 3, n: 3}, func(s stage) {
		const key = "key"
		owners := s.ownersOf(key)
		leader, late := owners[0], owners[2]
		s.must(op(set, key, "old"), leader)
		s.wait(300 * time.Millisecond)
		sent := 0 // the SET goes to both other owners twice, before it is issued again
		s.net.holds = func(m *message) bool {
			writes := m.data[0] == remote.KindWrite
			if writes && m.from == late.number {
				sent++
				return sent > 4
			}
			return m.to == late.number && (writes || exact.Handles(m.data))
		}
		late.process.time.last.Offset -= 200 * time.Millisecond // until its next step
		var slots replica.SlotSet
		slots.Add(keyOf(key).Slot)
		leader.process.tasks.Go(func() {
			if _, err := leader.process.replication.Coordinator().Clear(&slots); err != nil {
				t.Error(err)
			}
		})
		s.wait(20 * time.Millisecond)
		s.await(op(set, key, "new"), late.process, 20*time.Millisecond)
		s.want(op(del, key), leader, "new")
		s.reunite()
		s.wantEverywhere(key, "nil")
	})
}

// TestFlushUncoversNoSet has FLUSHALL remove the value below which a SET has arrived, before that SET is reissued. The
// log must not take the SET then, because it would take it again.
func TestFlushUncoversNoSet(t *testing.T) {
	onStage(t, layout{nodes: 5, n: 5}, func(s stage) {
		const key = "key"
		owners := s.ownersOf(key)
		leader, flusher, late := owners[0], owners[1], owners[4]
		for _, way := range [][2]*node{{late, flusher}, {flusher, late}} {
			s.net.cut[way[0].number][way[1].number] = true
			way[0].process.links[way[1].number].drop()
		}
		s.wait(300 * time.Millisecond)
		sent := map[int]int{} // only the first round of the SET arrives
		s.net.holds = func(m *message) bool {
			if m.from == late.number && m.data[0] == remote.KindWrite {
				sent[m.to]++
				return sent[m.to] > 1
			}
			records := m.data[0] == remote.KindWrite || m.data[0] == remote.KindHash || m.data[0] == remote.KindFetch
			return m.to == late.number && (records || exact.Handles(m.data))
		}
		s.must(op(set, key, "old"), leader)
		late.process.time.last.Offset -= 200 * time.Millisecond // until its next step
		s.await(op(set, key, "new"), late.process, 20*time.Millisecond)
		if late.process.replication.Status().Commands.Reissues == 0 {
			t.Error("the SET was not reissued")
		}
		var slots replica.SlotSet
		slots.Add(keyOf(key).Slot)
		flusher.process.tasks.Go(func() { _, _ = flusher.process.replication.Coordinator().Clear(&slots) })
		for end := s.w.now + time.Second; s.w.now < end && len(decode(flusher.copyOf(key)).Vector) == 1; {
			s.wait(100 * time.Microsecond)
		}
		s.wait(200 * time.Microsecond)
		flusher.process.end() // the deletion is on its way, and gets no second round that would remove the SET
		s.wait(200 * time.Millisecond)
		deleted := s.do(op(del, key), leader)
		flusher.start()
		s.reunite()
		last := s.do(op(get, key), leader)
		if deleted != "nil" || last != "new" && last != "nil" {
			t.Errorf("DEL has found %s, and then the key is %s", deleted, last)
		}
	})
}
