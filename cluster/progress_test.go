package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/membership"
	"github.com/rldb/rldb/replication/repair"
	"github.com/rldb/rldb/ring"
)

// ringFor is a ring of members with one token each, in which a slot has so many owners.
func ringFor(copies int, tokens map[byte]ring.Token) *ring.Ring {
	var members []ring.Member
	for id := byte(1); id < 9; id++ {
		if at, ok := tokens[id]; ok {
			members = append(members, ring.Member{ID: ring.ID{id}, Weight: 1, Tokens: []ring.Token{at}})
		}
	}
	return ring.New(members, copies)
}

// TestRebalanceOf lets members 1 and 2 each take over all slots from 3.
func TestRebalanceOf(t *testing.T) {
	const all = ring.Slots
	one, two, three := ring.ID{1}, ring.ID{2}, ring.ID{3}
	before, after := ringFor(2, map[byte]ring.Token{3: 1}), ringFor(2, map[byte]ring.Token{1: 1, 2: 1 << 63})
	type progress = membership.Progress
	for name, test := range map[string]struct {
		first, second progress
		own           repair.Progress // three's, or that of self
		self          ring.ID
		done          int
		records       int64
		left          time.Duration
	}{
		"nobody has begun": {first: progress{Adopted: 4}, second: progress{Adopted: 4}, left: -1},
		"figures of the last": {first: progress{Adopted: 3, Done: 5, Of: 5, Records: 9}, second: progress{Adopted: 4},
			left: -1},
		"one has not begun": {first: progress{Adopted: 4, Done: all / 2, Of: all, Records: 9},
			second: progress{Adopted: 4}, done: all / 2, records: 9, left: -1},
		"the slower one counts": {first: progress{Adopted: 4, Done: all / 2, Records: 9}, second: progress{Adopted: 4,
			Done: all / 4, Records: 1}, done: all * 3 / 4, records: 10, left: 3 * all * time.Second},
		"one is done": {first: progress{Adopted: 4, Equal: 4, Records: 9}, second: progress{Adopted: 4,
			Done: all / 2}, done: all * 3 / 2, records: 9, left: all * time.Second},
		"both are": {first: progress{Adopted: 4, Equal: 4}, second: progress{Adopted: 4, Equal: 4},
			done: 2 * all},
		"equal by the last": {first: progress{Adopted: 4, Equal: 3}, second: progress{Adopted: 4, Equal: 4}, done: all,
			left: -1},
		"this node knows better": {first: progress{Adopted: 4, Done: 1}, second: progress{Adopted: 4, Equal: 4}, self: one,
			own: repair.Progress{Ring: 4, Got: 7, Of: all, Records: 8, Left: time.Minute}, done: all + 7, records: 8,
			left: time.Minute},
		"this node is done": {first: progress{Adopted: 4, Done: 1}, second: progress{Adopted: 4, Equal: 4}, self: one,
			own: repair.Progress{Ring: 4, Equal: 4, Got: all, Of: all, Records: 8}, done: 2 * all, records: 8},
		"what it had for the last": {first: progress{Adopted: 4}, second: progress{Adopted: 4, Equal: 4}, self: one,
			own: repair.Progress{Ring: 3, Equal: 3, Records: 8}, done: all, left: -1},
	} {
		if test.self.IsZero() {
			test.self = three
		}
		v := &membership.View{Self: test.self, Decision: 4, Ring: before, Second: after, Moving: true}
		said := map[ring.ID]progress{one: test.first, two: test.second, three: {Adopted: 4, Equal: 4}}
		b := rebalanceOf(v, said, test.own, all*time.Second)
		if b.Decision != 4 || b.State != command.Moving || !slices.Equal(b.Gaining, []string{one.String(), two.String()}) ||
			b.Of != 2*all || len(b.Members) != 3 {
			t.Errorf("%s: %+v", name, b)
		}
		if b.Slots != test.done || b.Records != test.records || b.Left != test.left {
			t.Errorf("%s: %d slots, %d records, %v left; want %d, %d, %v", name, b.Slots, b.Records, b.Left, test.done,
				test.records, test.left)
		}
		v.Moving = false
		if b := rebalanceOf(v, said, test.own, 1); b.State != command.Settling || b.Left >= 0 || len(b.Gaining) != 0 ||
			b.Of != 0 || b.Took != 1 || len(b.Members) != 3 {
			t.Errorf("%s: settling: %+v", name, b)
		}
		v.Second = nil
		if b := rebalanceOf(v, said, test.own, 0); b.State != command.Idle || b.Left != 0 || len(b.Gaining) != 0 ||
			b.Of != 0 {
			t.Errorf("%s: idle: %+v", name, b)
		}
	}
}

// TestRingChange checks when changes of the ring begin and end, and that the next one is a change of its own.
func TestRingChange(t *testing.T) {
	second := ringFor(1, map[byte]ring.Token{1: 1})
	at := func(n int) time.Time { return time.Unix(int64(n), 0) }
	var c *ringChange
	for i, step := range []struct {
		decision uint64
		second   *ring.Ring
		moving   bool
		began    int // -1: there is no change
	}{
		{1, nil, false, -1},
		{2, second, true, 1}, {2, second, true, 1}, {3, second, false, 1}, {3, second, false, 1}, {3, nil, false, -1},
		{4, second, true, 6}, {6, second, true, 7}, {7, nil, false, -1},
		{9, second, false, 9}, {10, second, true, 10}, {12, second, false, 11},
	} {
		c = c.next(&membership.View{Decision: step.decision, Second: step.second, Moving: step.moving}, at(i))
		switch {
		case step.began < 0 && c != nil, step.began >= 0 && (c == nil || !c.began.Equal(at(step.began))):
			t.Errorf("step %d: %+v, want a change that began at %d", i, c, step.began)
		}
	}
	c = c.next(new(membership.View), at(20))
	if c.took() != 0 {
		t.Error("there is no change, but it takes time")
	}
}
