package replica

import (
	"fmt"
	"testing"

	"github.com/rldb/rldb/engine"
	"pgregory.net/rapid"
)

// everyThird returns the set of every third slot, from one on.
func everyThird(from int) *SlotSet {
	set := new(SlotSet)
	for slot := from; slot < engine.Slots; slot += 3 {
		set.Add(uint16(slot))
	}
	return set
}

// checkCounts compares the counts of a store with a walk over the engine's slots.
func checkCounts(t rapid.TB, s *Store) {
	t.Helper()
	for i, set := range []*SlotSet{everyThird(0), nil, everyThird(1), Database(1), All} {
		var want counts
		for r := range s.regions(set, 0) {
			want.add(counts{s.shownIn(r), s.slots[r].expiring.Load(), s.slots[r].expirySum.Load()})
		}
		if got := s.countsIn(set); got != want {
			t.Fatalf("set %d has the counts %+v, want %+v", i, got, want)
		}
	}
}

// setIn sets a key of a database, or deletes it if the time is in the past.
func (b *harness) setIn(database uint8, name string, expireAt int64) {
	var x Txn
	x.Reset(b.Store, Write, b.ms, setter{expireAt})
	x.Key(KeyIn(database, []byte(name)))
	b.Do(&x)
}

func TestCountsFollowChanges(t *testing.T) {
	b := newRig(t, false)
	defer b.end()
	for _, change := range []func(){
		func() { b.setIn(0, "a", 0) },
		func() { b.setIn(0, "b", b.ms+5) },
		func() { b.setIn(0, "b", b.ms+9) },
		func() { b.setIn(1, "c", b.ms+7) },
		func() { b.Swap(0, 1) },
		func() { b.setIn(1, "a", 1) },
		func() { b.eng.fault = engine.ErrFull },
		func() { b.setIn(1, "d", b.ms+3) },
		func() { b.eng.fault = nil },
		func() {
			b.Store.Close()
			b.open(false)
		},
		func() { b.Clear(Database(1), true) },
		func() { b.Empty() },
	} {
		change()
		checkCounts(t, b.Store)
	}
}

func TestCountsReadOnlyChangedSlots(t *testing.T) {
	b := newRig(t, false)
	defer b.end()
	for i := range 2000 {
		b.setIn(0, fmt.Sprint(i), 0)
	}
	mine := everyThird(0)
	read := func() int {
		before := b.census.read
		b.Keys()
		b.KeysIn(mine)
		b.Expiring(mine)
		return b.census.read - before
	}
	read()
	b.setIn(0, "7", 0)
	if n := read(); n != 0 {
		t.Errorf("%d slots were read after an overwrite, want 0", n)
	}
	b.setIn(0, "new", b.ms+5)
	if n := read(); n != groupSlots {
		t.Errorf("%d slots were read after one new key, want %d", n, groupSlots)
	}
}
