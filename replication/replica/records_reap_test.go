package replica

import (
	"errors"
	"fmt"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"pgregory.net/rapid"
)

// listToReap returns the dead and long records of a slot, from pages of at most most.
func (b *harness) listToReap(slot uint16, most int) (names []string) {
	for from, more := uint64(0), true; more; {
		b.StartToReap(slot, from, most, func(page []Listed, next uint64, m bool, err error) {
			if err != nil {
				b.t.Fatal(err)
			}
			if m && next <= from {
				b.t.Fatalf("the page from %d continues at %d", from, next)
			}
			for i := range page {
				names = append(names, string(page[i].Key.Name))
				if w, err := b.whole(names[len(names)-1]); err != nil || w.Vector.Hash() != page[i].Hash {
					b.t.Fatalf("%q is listed with a wrong hash", page[i].Key.Name)
				}
			}
			from, more = next, m
		})
	}
	return names
}

// TestDead checks which records are dead, and from when on.
func TestDead(t *testing.T) {
	const minute = 60_000
	type sibling struct {
		hlc     int64
		expires int64 // ms from now; 0: no expiry
	}
	for _, c := range []struct {
		name   string
		values []sibling // none: a tombstone
		deadAt int64     // ms from now; -1: never
	}{
		{"a tombstone", nil, 0},
		{"a value", []sibling{{5, 0}}, -1},
		{"a value that expires", []sibling{{5, 1000}}, 1000 + minute},
		{"two that expire", []sibling{{9, 1000}, {5, 5000}}, 5000 + minute},
		{"one that expires, over one that does not", []sibling{{9, 1000}, {5, 0}}, -1},
		{"one that does not, over one that expires", []sibling{{9, 0}, {5, 1000}}, -1},
		{"one that was cut long ago, and another", []sibling{{9, 1000}, {7, 0}, {5, 2000}}, -1},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newRig(t, true)
			defer b.end()
			var w record.Versioned
			for i, v := range c.values {
				var one record.Versioned
				at := v.expires
				if at != 0 {
					at += b.ms
				}
				one = one.Put(record.Dot{Actor: uint64(i + 1), HLC: record.HLC(v.hlc)}, record.NewValue([]byte("v"), at))
				w = record.Merge(&w, &one)
			}
			if len(c.values) == 0 {
				w = w.Delete(record.Dot{Actor: 1, HLC: 5})
			}
			b.put("k", w)
			began, slot := b.ms, KeyOf([]byte("k")).Slot
			for _, ms := range []int64{0, 999, 1000, 1000 + minute - 1, 1000 + minute, 5000 + minute - 1, 5000 + minute, 100 * minute} {
				b.ms = began + ms
				b.sweepAll()
				want := c.deadAt >= 0 && ms >= c.deadAt
				listed := len(b.listToReap(slot, 10)) == 1
				var dead bool
				b.must(b.records(MetaOnly, func(r *Records) { dead = r.Dead(0) }, "k"))
				if dead != want || listed != want {
					t.Errorf("after %d ms: dead %v, listed %v, want %v", ms, dead, listed, want)
				}
			}
			if got, err := b.whole("k"); err != nil || got.Reapable(b.ms) != (c.deadAt >= 0) {
				t.Errorf("in the end: reapable %v, %v", got.Reapable(b.ms), err)
			}
			if b.Dead() != b.ToReapIn(slot) {
				t.Errorf("%d show nothing, %d of them in the only slot", b.Dead(), b.ToReapIn(slot))
			}
		})
	}
}

func (b *harness) must(err error) {
	if err != nil {
		b.t.Helper()
		b.t.Fatal(err)
	}
}

// TestDeadPages checks that every dead record is listed once, and no other, with pages of any size.
func TestDeadPages(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := newRig(t, true)
		defer b.end()
		want := map[string]bool{}
		for i := range rapid.IntRange(0, 60).Draw(t, "records") {
			key := fmt.Sprintf("{a}%d", i)
			var w record.Versioned
			dot := b.dot(1, &w)
			want[key] = rapid.Bool().Draw(t, "dead")
			if want[key] {
				b.put(key, w.Delete(dot))
			} else {
				delete(want, key)
				b.put(key, w.Put(dot, record.NewValue([]byte("v"), 0)))
			}
		}
		got := b.listToReap(KeyOf([]byte("{a}")).Slot, rapid.IntRange(1, 20).Draw(t, "most"))
		for _, name := range got {
			if !want[name] {
				t.Fatalf("%q is listed, and is not dead, or was listed before", name)
			}
			delete(want, name)
		}
		if len(want) > 0 {
			t.Fatalf("not listed: %v", want)
		}
	})
}

// TestDeadPagesPassOver checks that a page ends after many skipped records.
func TestDeadPagesPassOver(t *testing.T) {
	b := newRig(t, true)
	defer b.end()
	for i := range reapPage + 10 {
		var w record.Versioned
		b.put(fmt.Sprintf("{a}%d", i), w.Put(record.Dot{Actor: 1, HLC: 1}, record.NewValue([]byte("v"), 0)))
	}
	pages := 0
	for from, more := uint64(0), true; more; pages++ {
		b.StartToReap(KeyOf([]byte("{a}")).Slot, from, 10, func(page []Listed, next uint64, m bool, err error) {
			b.must(err)
			if len(page) > 0 {
				t.Error("a live record is listed")
			}
			from, more = next, m
		})
	}
	if pages != 2 {
		t.Errorf("%d pages", pages)
	}
}

// TestSeal checks that a sealed store returns nothing and accepts nothing, and is unchanged
// afterwards.
func TestSeal(t *testing.T) {
	b := newRig(t, true)
	defer b.end()
	var w record.Versioned
	b.put("k", w.Put(b.dot(1, &w), record.NewValue([]byte("v"), 0)))
	slot := KeyOf([]byte("k")).Slot
	b.Seal(true)
	for _, mode := range []engine.Mode{Read, Write, MetaOnly} {
		asked := false
		if err := b.records(mode, func(*Records) { asked = true }, "k"); !errors.Is(err, ErrSealed) || asked {
			t.Errorf("mode %d: %v, decided: %v", mode, err, asked)
		}
	}
	var r Records
	r.Reset(b.Store, Read, recordStep(func(*Records) { t.Error("the transaction ran") }))
	r.Key(KeyOf([]byte("k")))
	ended := false
	b.StartRecords(&r, ending(func() { ended = true }))
	if !ended || !errors.Is(r.Err(), ErrSealed) {
		t.Errorf("started: over %v, %v", ended, r.Err())
	}
	b.StartRange(slot, 0, 0, 10, func(_ []Listed, _ uint64, _ bool, err error) {
		if !errors.Is(err, ErrSealed) {
			t.Errorf("a page: %v", err)
		}
	})
	b.StartToReap(slot, 0, 10, func(_ []Listed, _ uint64, _ bool, err error) {
		if !errors.Is(err, ErrSealed) {
			t.Errorf("a page of the dead: %v", err)
		}
	})
	visit := func([]byte, record.Type) { t.Error("a key is shown") }
	if _, err := b.Scan(nil, 0, 10, b.ms, true, visit); !errors.Is(err, ErrSealed) {
		t.Errorf("a scan: %v", err)
	}
	if err := b.ScanSlot(slot, 10, b.ms, true, visit); !errors.Is(err, ErrSealed) {
		t.Errorf("a scan of a slot: %v", err)
	}
	b.Seal(false)
	if got, err := b.whole("k"); err != nil || len(got.Values) != 1 || b.Sealed() {
		t.Errorf("afterwards: %v, %v", got, err)
	}
}

// ending is a RecordStep that only reports its end.
type ending func()

func (f ending) Decide(*Records) {}
func (f ending) Done(*Records)   { f() }

// TestEmpty checks that nothing remains, neither entries nor counts, whatever the records are, in a
// sealed store and in others.
func TestEmpty(t *testing.T) {
	for _, sealed := range []bool{false, true} {
		b, e := newRot(t)
		for i := range 3 * sweepPage {
			key := fmt.Sprintf("{%d}%d", i%5, i)
			var w record.Versioned
			dot := b.dot(1, &w)
			switch i % 4 {
			case 0:
				b.put(key, w.Delete(dot))
			case 1:
				b.put(key, w.Put(dot, record.NewValue([]byte("v"), 0)))
			case 2:
				b.put(key, w.Put(dot, record.NewValue([]byte("v"), b.ms+1000)))
			case 3:
				b.put(key, w.Put(dot, record.NewValue([]byte("v"), b.ms-1)))
			}
		}
		e.bad["{1}1"] = true
		if _, err := b.whole("{1}1"); !errors.Is(err, engine.ErrCorrupt) {
			t.Fatalf("the record is not damaged: %v", err)
		}
		b.Seal(sealed)
		b.must(b.Empty())
		b.Seal(false)
		if n := b.Stats().Keys; n != 0 || b.Keys() != 0 || b.Dead() != 0 || b.Counters().Damaged != 0 {
			t.Errorf("%d entries, %d keys, %d dead, %d damaged", n, b.Keys(), b.Dead(), b.Counters().Damaged)
		}
		for slot := range uint16(engine.Slots) {
			if b.Digest(slot) != 0 {
				t.Fatalf("slot %d still has a digest", slot)
			}
		}
		if n, _ := b.Expiring(nil); n != 0 {
			t.Errorf("%d expire", n)
		}
		b.end()
	}
}

// TestEmptyFails checks that a failure is reported.
func TestEmptyFails(t *testing.T) {
	b := newRig(t, true)
	defer b.end()
	var w record.Versioned
	b.put("k", w.Put(b.dot(1, &w), record.NewValue([]byte("v"), 0)))
	b.eng.fault = errRefused
	if err := b.Empty(); !errors.Is(err, errRefused) || b.Keys() != 1 {
		t.Errorf("%v, %d keys", err, b.Keys())
	}
}
