package memory

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
)

// filledWith returns an engine with n keys, spread over slots of all shards.
func filledWith(t *testing.T, n int, size func(i int) int) *Engine {
	e := New()
	t.Cleanup(func() { e.Close() })
	for i := range n {
		if err := put(e, spreadKey(i), size(i)); err != nil {
			t.Fatal(err)
		}
	}
	return e
}

// spreadKey returns the i-th key, in one of 512 slots.
func spreadKey(i int) engine.Key { return numberedKey(uint16(i%512), i) }

func sized(n int) func(int) int { return func(int) int { return n } }

const manyKeys = 40_000

func TestMemoryComesBackAfterDeletes(t *testing.T) {
	for name, size := range map[string]func(int) int{
		"small": sized(87),
		"mixed": func(i int) int { return i * 37 % 1000 },
	} {
		t.Run(name, func(t *testing.T) {
			e := filledWith(t, manyKeys, size)
			full := inUse(e)
			order := rand.New(rand.NewPCG(1, 1)).Perm(manyKeys)
			for _, i := range order[manyKeys/10:] {
				remove(e, spreadKey(i))
			}
			verify(t, e)
			// A tenth of the data is left. Half as much again may be free, and in addition the
			// floor below which no class is sparse, for each class of each shard.
			if used := inUse(e); used > full/4 {
				t.Errorf("a tenth of the keys uses %d bytes, all keys used %d", used, full)
			}
			for _, i := range order[:manyKeys/10] {
				remove(e, spreadKey(i))
			}
			verify(t, e)
			if used := inUse(e); used > full/6 {
				t.Errorf("%d bytes are in use without keys, %d with all keys", used, full)
			}
		})
	}
}

// TestMemoryFollowsAChangeOfSize makes all values a little larger, so that their entries change
// class.
func TestMemoryFollowsAChangeOfSize(t *testing.T) {
	e := filledWith(t, manyKeys, sized(87))
	worst := int64(0)
	for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(manyKeys) {
		if err := put(e, spreadKey(i), 103); err != nil {
			t.Fatal(err)
		}
		worst = max(worst, inUse(e))
	}
	verify(t, e)
	fresh := inUse(filledWith(t, manyKeys, sized(103)))
	if used := inUse(e); used > fresh*11/10 {
		t.Errorf("%d bytes are in use after the change, %d in a new engine with the same data", used, fresh)
	}
	if worst > fresh*3/2 {
		t.Errorf("%d bytes are in use during the change, %d in a new engine with the same data", worst, fresh)
	}
}

func TestBigValuesComeBack(t *testing.T) {
	const n = 1 << 20
	e := filledWith(t, 40, sized(n))
	full := inUse(e)
	if full < 40*n || full > 42*n {
		t.Errorf("40 values of 1 MiB use only %d bytes", full)
	}
	for i := range 40 {
		if err := put(e, spreadKey(i), n/4); err != nil {
			t.Fatal(err)
		}
	}
	verify(t, e)
	if used := inUse(e); used > full/3 {
		t.Errorf("values of a quarter of the size use %d bytes, the old ones used %d", used, full)
	}
	for i := range 40 {
		remove(e, spreadKey(i))
	}
	verify(t, e)
	if used := inUse(e); used > full/50 {
		t.Errorf("%d bytes are in use without keys", used)
	}
}

// TestEverythingMoves empties every slab of every class, whether or not that is necessary. No cell,
// link or byte may be lost.
func TestEverythingMoves(t *testing.T) {
	e := filledWith(t, 20_000, func(i int) int { return i % 100 })
	for i := range 5000 { // a slot with nodes
		if err := put(e, numberedKey(7, i), 10); err != nil {
			t.Fatal(err)
		}
	}
	before := e.Stats()
	moved := map[class]int{}
	for i := range e.shards {
		h := &e.shards[i].heap
		for last, j := h.slabs, uint32(1); j < last; j++ {
			s := h.slab(j)
			if s.block.mem == nil || s.next == 0 {
				continue
			}
			c := s.class
			h.removeFromRing(&h.classes[c].room, j)
			h.classes[c].emptying, h.classes[c].cursor = j, 0
			for h.classes[c].emptying == j {
				if !e.shards[i].evacuateOne(c) {
					t.Fatalf("shard %d: class %d has an object that cannot move", i, c)
				}
				moved[c]++
			}
		}
	}
	verify(t, e)
	after := e.Stats()
	if after.Keys != before.Keys || after.LiveBytes != before.LiveBytes {
		t.Errorf("Stats before %+v, after %+v", before, after)
	}
	for _, c := range []class{entryClass(80), tableClass(44), nodeClass} {
		if moved[c] == 0 {
			t.Errorf("no object of class %d has moved: %v", c, moved)
		}
	}
}

// TestEvacuationDuringDrop checks that evacuation leaves the objects of a dropped slot alone,
// because nothing refers to them.
func TestEvacuationDuringDrop(t *testing.T) {
	e := New()
	t.Cleanup(func() { e.Close() })
	s := &e.shards[0]
	for i := range 20_000 {
		if err := put(e, numberedKey(uint16(i%2*shards), i), 50); err != nil {
			t.Fatal(err)
		}
	}
	d := dropper{shard: s}
	d.detach()
	for i := 1; d.free(20); i += 2 {
		for j := i * 8; j < i*8+16; j++ {
			remove(e, numberedKey(shards, j))
		}
		// Write the same keys again, in the slot that is being dropped.
		if err := put(e, numberedKey(0, i-1), 50); err != nil {
			t.Fatal(err)
		}
	}
	verify(t, e)
	if err := e.Drop(0, 0); err != nil {
		t.Fatal(err)
	}
	verify(t, e)
}

// TestEntriesThatVary checks that they keep their values, and that the room for them stays small.
func TestEntriesThatVary(t *testing.T) {
	const keys, first = 4000, 400
	e := filledWith(t, keys, sized(first))
	fresh, random := inUse(e), rand.New(rand.NewPCG(1, 1))
	for round := range 20 {
		for i := range keys {
			value := bytes.Repeat([]byte{byte(round)}, first-50+random.IntN(100))
			var old []byte
			_, err := enginetest.Do(e, engine.Write, []engine.Key{spreadKey(i)}, func(x *engine.Txn) {
				old, x.New[0] = bytes.Clone(x.Old[0].Value), engine.Change{Action: engine.Put, Varies: true, Body: value}
			})
			if err != nil || round > 0 && bytes.Count(old, []byte{byte(round - 1)}) != len(old) {
				t.Fatalf("round %d: %v, %v", round, old, err)
			}
		}
	}
	verify(t, e)
	if inUse(e) > fresh*3/2 {
		t.Errorf("%d bytes are in use, %d in a new engine with as much data", inUse(e), fresh)
	}
}
