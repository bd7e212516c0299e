package datatype

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

// TestEncodingsAgree checks that a sparse HyperLogLog has the same registers as a dense one.
func TestEncodingsAgree(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		sparse, dense := newHyperLogLog(3000), newHyperLogLog(3000)
		dense.makeDense()
		near := rapid.IntRange(0, hllSize-1)
		for range rapid.IntRange(0, 60).Draw(t, "elements") {
			i, rank := near.Draw(t, "i")&^0x3fe0, rapid.ByteRange(1, 34).Draw(t, "rank")
			a, ok := sparse.raise(i, rank)
			if b, _ := dense.raise(i, rank); a != b || !ok {
				t.Fatalf("register %d, rank %d: %v and %v", i, rank, a, b)
			}
		}
		var a, b hllRegisters
		if !a.merge(sparse) || !b.merge(dense) || a != b {
			t.Fatal("the registers differ")
		}
	})
}

func TestHyperLogLogError(t *testing.T) {
	h := newHyperLogLog(3000)
	for n := 1; n <= 300_000; n++ {
		h.raise(hllPlace(fmt.Append(nil, "element", n)))
		if n != 100 && n != 5000 && n != 300_000 {
			continue
		}
		if got, ok := h.count(); !ok || got < int64(n)*97/100 || got > int64(n)*103/100 {
			t.Errorf("%d elements: the estimate is %d", n, got)
		}
	}
}

// FuzzHyperLogLog reads and changes damaged values.
func FuzzHyperLogLog(f *testing.F) {
	h := newHyperLogLog(3000)
	f.Add(h.value, "a")
	h.raise(hllPlace([]byte("b")))
	f.Add(h.value, "a")
	f.Fuzz(func(t *testing.T, value []byte, element string) {
		if !isHyperLogLog(value) {
			return
		}
		h := &hyperLogLog{value: value, sparse: 3000}
		before, valid := h.count()
		i, rank := hllPlace([]byte(element))
		raised, ok := h.raise(i, rank)
		after, stillValid := h.count()
		if valid && (!ok || !stillValid || after < before || !raised && after != before) {
			t.Errorf("the estimate was %d and is %d (%v, %v)", before, after, ok, stillValid)
		}
	})
}
