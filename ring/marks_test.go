package ring

import (
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestMarks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var m Marks
		model := map[uint16]bool{}
		slots := rapid.OneOf(rapid.Uint16Range(60, 68), rapid.Uint16Max(Slots-1))
		for _, slot := range rapid.SliceOf(slots).Draw(t, "slots") {
			if m.Has(slot) != model[slot] {
				t.Fatalf("Has(%d) = %v", slot, m.Has(slot))
			}
			if rapid.Bool().Draw(t, "add") {
				m.Add(slot)
				model[slot] = true
			} else {
				m.Remove(slot)
				delete(model, slot)
			}
		}
		if m.Empty() != (len(model) == 0) {
			t.Fatalf("Empty() = %v with %d slots", m.Empty(), len(model))
		}
		var taken []uint16
		m.Take(func(slot uint16) { taken = append(taken, slot) })
		if want := slices.Sorted(maps.Keys(model)); !slices.Equal(taken, want) || !m.Empty() {
			t.Fatalf("took %v, want %v; empty afterwards: %v", taken, want, m.Empty())
		}
	})
}

func TestAllMarks(t *testing.T) {
	for _, want := range []int{Slots, 0} {
		var m Marks
		m.Add(7)
		m.SetAll(want > 0)
		n := 0
		m.Take(func(uint16) { n++ })
		if n != want {
			t.Errorf("after SetAll(%v) there are %d slots", want > 0, n)
		}
	}
}
