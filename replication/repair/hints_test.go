package repair

import (
	"slices"
	"testing"
	"time"

	"github.com/rldb/rldb/ring"
	"pgregory.net/rapid"
)

var threeOwners = []ring.ID{named('x'), named('y'), named('z')}

func reachableIDs(ids string) map[ring.ID]bool {
	m := map[ring.ID]bool{}
	for _, id := range []byte(ids) {
		m[named(id)] = true
	}
	return m
}

func (p *plan) ids() (s string) {
	for _, to := range p.to {
		s += string(to.id[0])
	}
	return s
}

// deliverAllOf plans the delivery of a slot, and lets it succeed.
func deliverAllOf(f *hints, now time.Duration, digest uint64, reachable string) (to string, mayDrop bool) {
	ps := f.plans(now, f.number(), []held{{7, digest, threeOwners}}, reachableIDs(reachable))
	if len(ps) == 0 {
		return "", false
	}
	f.done(now, &ps[0], ps[0].to, true)
	return ps[0].ids(), f.agreed(ps[0].held)
}

func TestHintsGoToAll(t *testing.T) {
	f := newHints()
	if to, drop := deliverAllOf(f, 0, 5, "xyz"); to != "xyz" || !drop {
		t.Fatal(to, drop)
	}
	if len(f.plans(0, f.number(), nil, reachableIDs("xyz"))) != 0 || len(f.slots) != 0 {
		t.Fatal("an empty slot is not forgotten")
	}
}

func TestHintsWhileAnOwnerIsDown(t *testing.T) {
	f := newHints()
	step := func(now time.Duration, digest uint64, reachable, wantTo string, wantDrop bool) {
		t.Helper()
		if to, drop := deliverAllOf(f, now, digest, reachable); to != wantTo || drop != wantDrop {
			t.Fatalf("sent to %q, may be dropped: %v; want %q, %v", to, drop, wantTo, wantDrop)
		}
	}
	step(0, 5, "xy", "xy", false)
	for now := range time.Duration(100) {
		step(now*time.Minute, 5, "xy", "", false) // nothing is sent twice
	}
	now := 100 * time.Minute
	step(now, 6, "xy", "xy", false)             // the slot has changed
	step(now+time.Second/2, 7, "xy", "", false) // and again: not all the time
	step(now+time.Minute, 7, "xy", "xy", false)
	now += time.Minute + time.Millisecond
	f.returned(now, named('z'), func(uint16) []ring.ID { return threeOwners })
	step(now, 7, "xyz", "z", true)
	step(now, 7, "xyz", "xyz", true) // it was not dropped: once more
	step(now, 7, "xyz", "", false)   // and then after a pause
	step(now+longPause, 7, "xyz", "xyz", true)
}

func TestHintsOfAnOwnerThatReturnsEmpty(t *testing.T) {
	f := newHints()
	deliverAllOf(f, 0, 5, "xy")
	p := f.plans(0, f.number(), []held{{7, 5, threeOwners}}, reachableIDs("xyz"))
	if len(p) != 0 {
		t.Fatal("a plan in the pause")
	}
	f.returned(0, named('z'), func(uint16) []ring.ID { return threeOwners })
	p = f.plans(0, f.number(), []held{{7, 5, threeOwners}}, reachableIDs("xyz"))
	f.returned(0, named('z'), func(uint16) []ring.ID { return threeOwners }) // while it is being sent to
	f.done(0, &p[0], p[0].to, true)
	if f.agreed(p[0].held) || !f.lacks(named('z'), p[0].held) {
		t.Fatal("what went to the process before counts")
	}
	if to, drop := deliverAllOf(f, 0, 5, "xyz"); to != "z" || !drop {
		t.Fatal(to, drop)
	}
}

// asked is the question of an owner, with a look at the hints before and after it.
func (h *hints) asked(id ring.ID, all []held, urgent func(uint16) bool) []uint16 {
	lacks := h.lacking(id, all, urgent)
	if len(lacks) == 0 {
		h.note(id, all)
	}
	return lacks
}

// While writes go on for z, which is away, y learns that it has received everything that was there at one moment,
// even if the slots are sent at different moments and y asks in between.
func TestHintsAsAnotherOwnerAsks(t *testing.T) {
	f := newHints()
	digests := map[uint16]uint64{7: 1, 8: 1, 9: 1}
	slots := func() (all []held) {
		for slot := range uint16(10) {
			if digest := digests[slot]; digest != 0 {
				all = append(all, held{slot, digest, threeOwners})
			}
		}
		return all
	}
	lacks := func() (n int) {
		n = len(f.asked(named('y'), slots(), func(uint16) bool { return true }))
		for slot := range digests {
			digests[slot]++ // writes go on
		}
		return n
	}
	if lacks() != 0 || lacks() != 3 {
		t.Fatal("what was there when it first asked is not noted")
	}
	for round := range 5 {
		plans := f.plans(0, f.number(), slots(), reachableIDs("xy"))
		if len(plans) != 3 {
			t.Fatalf("it waits, and is sent %d slots", len(plans))
		}
		for i := range plans {
			if n := lacks(); n != 3-i {
				t.Fatalf("round %d: it lacks %d slots when %d were sent", round, n, i)
			}
			f.done(0, &plans[i], plans[i].to, true)
		}
		if lacks() != 0 {
			t.Fatal("it has all that was noted")
		}
		if lacks() != 3 {
			t.Fatal("what is there now is not noted")
		}
	}
	// What began before it was noted does not count.
	number := f.number()
	all := slots()
	for _, p := range f.plans(0, f.number(), slots(), reachableIDs("xy")) {
		f.done(0, &p, p.to, true)
	}
	for range 2 { // what was written between the two is noted
		if lacks() != 0 {
			t.Fatal("it has all that was noted")
		}
	}
	for i := range all {
		all[i].digest = 0 // not what was confirmed
	}
	for _, p := range f.plans(0, number, all, reachableIDs("xy")) {
		f.done(0, &p, p.to, true)
	}
	if n := lacks(); n != 3 {
		t.Fatalf("what began before it was noted counts: it lacks %d slots", n)
	}
	// Where nobody waits there is a pause, as z is away.
	deliverAllOf(f, 0, digests[7], "xy")
	digests = map[uint16]uint64{7: digests[7] + 1}
	f.asked(named('y'), slots(), func(uint16) bool { return false })
	if plans := f.plans(0, f.number(), slots(), reachableIDs("xy")); len(plans) != 0 {
		t.Fatalf("nobody waits, and %d slots are sent", len(plans))
	}
}

// A slot is dropped only if each owner has confirmed it since it last returned. While nothing changes, no owner is
// sent the slot twice.
func TestHintsProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := newHints()
		owners := threeOwners
		version := uint64(1)         // of the slot: its digest
		has := map[ring.ID]uint64{}  // the version that each owner has received completely since it returned
		sent := map[ring.ID]uint64{} // what was last sent to each
		reach := map[ring.ID]bool{}
		now := time.Duration(0)
		deliver := func(failing bool) (dropped bool) {
			plans := f.plans(now, f.number(), []held{{7, version, owners}}, reach)
			if len(plans) == 0 {
				return false
			}
			p := plans[0]
			began, well := version, true
			var got []recipient
			for _, to := range p.to {
				if !reach[to.id] {
					t.Fatal("sent to who is not reachable")
				}
				if sent[to.id] == began && !p.again {
					t.Fatal("sent twice")
				}
				if failing && rapid.Bool().Draw(t, "fails") {
					well = false
					continue
				}
				got = append(got, to)
				has[to.id], sent[to.id] = began, began
			}
			if rapid.IntRange(0, 9).Draw(t, "changes meanwhile") == 0 {
				version++
			}
			if id := rapid.SampledFrom(owners).Draw(t, "id"); rapid.IntRange(0, 9).Draw(t, "returns meanwhile") == 0 {
				delete(has, id)
				delete(sent, id)
				f.returned(now, id, func(uint16) []ring.ID { return owners })
			}
			f.done(now, &p, got, well)
			if !f.agreed(p.held) || version != began {
				return false
			}
			for _, id := range owners {
				if has[id] != version {
					t.Fatalf("dropped, and %c has version %d of %d", id[0], has[id], version)
				}
			}
			return true
		}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			id := rapid.SampledFrom(owners).Draw(t, "id")
			switch rapid.IntRange(0, 5).Draw(t, "event") {
			case 0:
				version++
			case 1:
				reach[id] = false
			case 2:
				if !reach[id] {
					reach[id] = true
					delete(has, id)
					delete(sent, id)
					f.returned(now, id, func(uint16) []ring.ID { return owners })
				}
			case 3:
				now += rapid.SampledFrom([]time.Duration{time.Second, longPause}).Draw(t, "time")
			case 4:
				urgent := rapid.Bool().Draw(t, "urgent")
				f.asked(id, []held{{7, version, owners}}, func(uint16) bool { return urgent })
			default:
				if deliver(true) {
					version++ // the slot was emptied, and filled again
				}
			}
		}
		for _, id := range owners {
			reach[id] = true
		}
		for range 8 {
			now += longPause
			v := version
			if deliver(false) {
				return
			}
			if version == v && !slices.ContainsFunc(owners, func(id ring.ID) bool { return has[id] != version }) {
				continue
			}
		}
		t.Log("no quiet pass: changes went on")
	})
}
