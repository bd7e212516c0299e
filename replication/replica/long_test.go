package replica

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"pgregory.net/rapid"
)

// writtenBy returns a record that several processes have overwritten, one after another.
func writtenBy(actors int, expireAt int64) (w record.Versioned) {
	for i := range actors {
		w = w.Put(record.Dot{Actor: uint64(i + 1), HLC: record.HLC(i + 1)}, record.NewValue([]byte("v"), expireAt))
	}
	return w
}

// TestLong checks which records are long, and how they are counted and listed. The next store must
// agree, with and without a note.
func TestLong(t *testing.T) {
	b := newRig(t, true)
	defer b.end()
	slot := KeyOf([]byte("{a}")).Slot
	var want []string
	for i, w := range []record.Versioned{
		writtenBy(1, 0), writtenBy(mostSpent+1, 0), writtenBy(mostSpent+2, 0), writtenBy(50, b.ms+1000), writtenBy(50, math.MaxInt64),
	} {
		key := fmt.Sprintf("{a}%d", i)
		b.put(key, w)
		if i >= 2 {
			want = append(want, key)
		}
	}
	siblings := writtenBy(20, 0)
	for i := range uint64(10) {
		siblings, _ = siblings.PutContext(nil, record.Dot{Actor: i + 1, HLC: record.HLC(100 + i)}, record.NewValue([]byte("v"), 0), record.MaxSiblings)
	}
	b.put("{a}siblings", siblings) // 11 of its 20 entries belong to values
	b.put("{a}more", siblings.Put(record.Dot{Actor: 2, HLC: 1000}, record.NewValue([]byte("v"), 0)))
	want = append(want, "{a}siblings", "{a}more")
	slices.Sort(want)
	check := func(when string) {
		t.Helper()
		got := b.listToReap(slot, 2)
		slices.Sort(got)
		if !slices.Equal(got, want) || b.ToReapIn(slot) != int64(len(want)) || b.Dead() != 0 || b.Keys() != 7 || b.Counters().Siblings != 1 {
			t.Errorf("%s: %v are listed, %d counted, %d dead, %d keys, %d with siblings; want %v", when, got, b.ToReapIn(slot), b.Dead(), b.Keys(), b.Counters().Siblings, want)
		}
		b.must(b.records(MetaOnly, func(r *Records) {
			if r.Dead(0) || !r.ToReap(0) || r.ToReap(1) {
				t.Errorf("%s: dead %v, to reap %v, and one that is not long %v", when, r.Dead(0), r.ToReap(0), r.ToReap(1))
			}
		}, "{a}3", "{a}1"))
	}
	check("at first")
	b.Close()
	b.open(true)
	check("by the note")
	b.Close()
	b.eng.note = nil
	b.open(true)
	check("without")
	short := siblings.Shortened()
	b.put("{a}siblings", short)
	want = slices.DeleteFunc(want, func(key string) bool { return key == "{a}siblings" })
	check("when one is shortened")
}

// TestMetaTellsAll checks that the parts of a meta are independent.
func TestMetaTellsAll(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := &Store{mostSpent: 2}
		w := writtenBy(rapid.IntRange(1, 5).Draw(t, "actors"), 0)
		w.Values = slices.Clone(w.Values)
		at := rapid.OneOf(rapid.Just(int64(0)), rapid.Int64Range(1, 1<<43), rapid.Just(int64(math.MaxInt64)))
		w.Values[0].ExpireAt = at.Draw(t, "expiry")
		if rapid.Bool().Draw(t, "another") {
			w, _ = w.PutContext(nil, record.Dot{Actor: 99, HLC: 99}, record.NewValue(nil, at.Draw(t, "its expiry")), 2)
		}
		now := rapid.Int64Range(1, 1<<43).Draw(t, "now")
		shown, siblings, long := decodeMeta(new(s.metaBy(&w, now)))
		if want := min(max(shownBy(&w, now), 1-longBit), longBit-2); shown != want || siblings != (len(w.Values) > 1) || long != (w.Spent() > 2) {
			t.Fatalf("%d (want %d), siblings %v, long %v: %+v", shown, want, siblings, long, w)
		}
	})
}

// TestMetasFromBeforeLong checks that metas from directories of older versions are read correctly.
func TestMetasFromBeforeLong(t *testing.T) {
	for _, want := range []int64{0, -1, -2, 1, 1_700_000_000_000, -1_700_000_000_000, siblingsBit - 1, -siblingsBit} {
		for _, several := range []bool{false, true} {
			var m engine.Meta
			raw := want
			if several {
				raw ^= siblingsBit
			}
			binary.LittleEndian.PutUint64(m[:], uint64(raw))
			m[15] = 1 // a hash
			if shown, siblings, long := decodeMeta(&m); shown != want || siblings != several || long {
				t.Errorf("%d, siblings %v: read as %d, %v, long %v", want, several, shown, siblings, long)
			}
		}
	}
}
