package memory

import (
	"bytes"
	"errors"
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/engine"
)

func TestShrunkEntryKeepsItsObject(t *testing.T) {
	a := newArena(math.MaxInt64)
	defer a.release()
	h := heap{arena: a, slabs: 1}
	for _, x := range []struct {
		from, to int
		want     bool
	}{{1024, 1024, true}, {1024, 860, true}, {1024, 850, false}, {1024, 1025, false}, {192, 112, true}, {192, 111, false},
		{120, 112, false}, {300_000, 280_000, false}} {
		r, err := h.newEntry(x.from, false)
		if err != nil || h.fits(r, x.to, true) != x.want || h.fits(r, x.to, false) != (x.from == x.to) {
			t.Errorf("from %d to %d bytes: want %v; error %v", x.from, x.to, x.want, err)
		}
	}
}

func TestNextSize(t *testing.T) {
	a := newArena(math.MaxInt64)
	defer a.release()
	h := heap{arena: a, slabs: 1}
	for _, x := range []struct{ from, to, want int }{{200, 210, 256}, {256, 170, 192}, {200, 600, 600}, {600, 200, 200}, {90, 100, 100}} {
		r, err := h.newEntry(x.from, false)
		if got := h.nextSize(r, x.to); err != nil || got != x.want || h.nextSize(0, x.to) != x.to {
			t.Errorf("from %d to %d bytes: %d, want %d; error %v", x.from, x.to, got, x.want, err)
		}
	}
}

// TestHeap allocates and frees at random, and checks that live objects keep their bytes and the
// heap its invariants.
func TestHeap(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		a := newArena(math.MaxInt64)
		defer a.release()
		h := heap{arena: a, slabs: 1}
		sizes := rapid.SampledFrom([]int{1, 20, 124, 128, 1000, 5000, maxEntry, maxEntry + 1, 300_000})
		live, refs := map[ref]class{}, []ref(nil)
		marks := map[ref]byte{}
		rt.Repeat(map[string]func(*rapid.T){
			"alloc": func(rt *rapid.T) {
				n := sizes.Draw(rt, "size")
				for range rapid.IntRange(1, min(50, 1+maxEntry/n)).Draw(rt, "n") {
					r, err := h.newEntry(n, false)
					if err != nil || !h.fits(r, n, false) || len(h.bytes(r)) < n || live[r] != 0 {
						rt.Fatalf("object %x for %d bytes, error %v", r, n, err)
					}
					live[r], marks[r] = entryClass(n), byte(len(marks))
					refs = append(refs, r)
					fillEnds(h.bytes(r), marks[r])
				}
			},
			"free": func(rt *rapid.T) {
				for range min(len(refs), rapid.IntRange(1, 50).Draw(rt, "n")) {
					i := rapid.IntRange(0, len(refs)-1).Draw(rt, "i")
					h.free(refs[i])
					delete(live, refs[i])
					refs[i] = refs[len(refs)-1]
					refs = refs[:len(refs)-1]
				}
			},
			"": func(rt *rapid.T) {
				for _, r := range refs {
					if b := h.bytes(r); b[0] != marks[r] || b[len(b)-1] != marks[r] {
						rt.Fatalf("object %x has changed", r)
					}
				}
				if err := verifyHeap(&h, live); err != nil {
					rt.Fatal(err)
				}
			},
		})
	})
}

func fillEnds(b []byte, mark byte) { b[0], b[len(b)-1] = mark, mark }

func TestNewTablesAndNodesAreEmpty(t *testing.T) {
	a := newArena(math.MaxInt64)
	defer a.release()
	h := heap{arena: a, slabs: 1}
	for range 2 {
		r, err := h.newTable(tableClass(100))
		if err != nil || !bytes.Equal(h.bytes(r), make([]byte, len(h.bytes(r)))) {
			t.Fatalf("new table %x, error %v", h.bytes(r), err)
		}
		fillEnds(h.bytes(r), 1)
		n, err := h.newNode()
		if err != nil || *h.node(n) != (node{}) {
			t.Fatalf("new node %v, error %v", h.node(n), err)
		}
		fillEnds(h.bytes(n), 1)
		h.free(r)
		h.free(n)
	}
}

// TestArenaKeepsSomeDirtyBlocks checks that a class that shrinks and grows does not cause a system
// call for each slab.
func TestArenaKeepsSomeDirtyBlocks(t *testing.T) {
	a := newArena(math.MaxInt64)
	defer a.release()
	var blocks []block
	for range 2 * keepDirty / maxSlab {
		b, err := a.take(maxSlab)
		if err != nil {
			t.Fatal(err)
		}
		a.touch(&b, maxSlab)
		blocks = append(blocks, b)
	}
	if a.used.Load() != 2*keepDirty {
		t.Errorf("%d bytes used, want %d", a.used.Load(), 2*keepDirty)
	}
	for _, b := range blocks {
		a.put(b)
	}
	if a.used.Load() != keepDirty || a.dirty != keepDirty {
		t.Errorf("%d bytes used and %d dirty after all blocks are free, want %d", a.used.Load(), a.dirty, keepDirty)
	}
	if b, err := a.take(maxSlab); err != nil || a.dirty+b.touched != keepDirty {
		t.Errorf("block with %d bytes touched, %d bytes dirty, error %v", b.touched, a.dirty, err)
	}
}

func TestArenaGivesLargeBlocksBack(t *testing.T) {
	a := newArena(2 * chunkSize)
	b, err := a.take(chunkSize + 1)
	if err != nil || len(b.mem) != chunkSize+a.page {
		t.Fatalf("block of %d bytes, error %v", len(b.mem), err)
	}
	a.touch(&b, 1)
	if _, err := a.take(2 * chunkSize); !errors.Is(err, engine.ErrFull) {
		t.Errorf("beyond the limit: error %v", err)
	}
	a.put(b)
	if n := a.used.Load(); n != 0 || len(a.large) != 0 {
		t.Errorf("%d bytes in %d blocks are left", n, len(a.large))
	}
	a.release()
}
