package replica

import (
	"time"

	"github.com/rldb/rldb/engine"
)

// The digest trees grow and shrink with their slots. Every growEvery ticks all slots are checked.
// If a tree no longer suits its slot, it is replaced and filled from the metas of the slot's
// entries. This takes at most growWork in every sweepEvery. A slot is read completely once for each
// growth by the factor Fan.
const (
	growEvery = 10 // ticks of the sweep
	growWork  = 10 * time.Millisecond
	// treePage is the number of entries that are read while a slot is locked.
	treePage = 512
	// growPause is the number of ticks to wait after a slot could not be read.
	growPause = 600
)

// bitsFor returns the number of bits that identify the parts of a slot's tree, for a slot with this
// many records. have is the current number.
func (s *Store) bitsFor(records int64, have uint8) uint8 {
	bits := uint8(0)
	if !s.replicated {
		return 0
	}
	for bits < mostKept && records > s.partKeys<<bits {
		bits += fanBits
	}
	if bits < have && records >= s.partKeys<<(have-fanBits)/4 {
		return have // it may grow again
	}
	return bits
}

// grower is the state of the work on the trees.
type grower struct {
	store *Store
	slot  int     // ticks until the next check
	rest  int     // minimum for rest, because a slot could not be read
	pause int     // at least so many, as a slot could not be read
	fill  *filler // fills the tree of the slot; nil if none is being filled
	page  int
}

func newGrower(s *Store) *grower { return &grower{store: s, page: treePage, rest: growEvery} }

// round works until late returns true.
func (g *grower) round(late func() bool) {
	if !g.store.replicated {
		return
	}
	if g.rest > 0 {
		g.rest--
		return
	}
	for ; g.slot < engine.Slots; g.slot++ {
		if !g.tend(uint16(g.slot), late) {
			return
		}
	}
	g.slot, g.rest, g.pause = 0, max(growEvery, g.pause), 0
}

// tend gives a slot the tree that suits it. It returns false if time is up before.
func (g *grower) tend(slot uint16, late func() bool) bool {
	x, s := &g.store.slots[slot], g.store
	t := x.tree.Load()
	if g.fill != nil && g.fill.tree != t {
		g.fill = nil // the tree was dropped
	}
	if g.fill == nil {
		bits := s.bitsFor(s.entries(region(slot)), t.bits())
		switch {
		case bits == t.bits() && (t == nil || t.ready.Load()):
			return true
		case bits == 0:
			x.tree.Store(nil)
			return true
		}
		t = newTree(bits)
		x.tree.Store(t)
		g.fill = &filler{store: s, slot: slot, tree: t, most: g.page}
	}
	for more := true; more; {
		if late() {
			return false
		}
		var err error
		more, err = g.fill.next()
		if err != nil {
			s.log.Error("cannot compute the digests of a slot", "slot", slot, "err", err)
			g.pause, more = growPause, false
		}
	}
	g.fill = nil
	return true
}

// filler fills a tree.
type filler struct {
	store *Store
	slot  uint16
	tree  *tree
	most  int // entries on a page
	from  uint64
	seen  int
	more  bool
	gen   uint64 // the slot's number of changes when the last entry was visited
}

// next processes a page. more is false at the end.
func (f *filler) next() (more bool, err error) {
	x := &f.store.slots[f.slot]
	f.seen, f.more, f.gen = 0, false, x.changed.Load()
	scan := engine.Scan{Slot: f.slot, From: f.from, Visit: f}
	f.store.scan(&scan, true)
	if scan.Err != nil {
		x.tree.CompareAndSwap(f.tree, nil)
		return false, scan.Err
	}
	if f.more {
		return true, nil
	}
	// After the last entry nothing is locked. A concurrent writer first increases the slot's number
	// of changes, and then checks whether its change must be added to the tree.
	f.tree.upTo.Store(allCounted)
	if x.changed.Load() != f.gen {
		x.tree.CompareAndSwap(f.tree, nil) // try again later
		return false, nil
	}
	f.tree.ready.Store(true)
	return false, nil
}

// Visit implements engine.Visitor. It stops only between two entries that upTo can separate.
func (f *filler) Visit(k engine.Key, e engine.Entry) bool {
	at := k.Hash >> 1
	if f.seen >= f.most && at >= f.tree.upTo.Load() {
		f.from, f.more = at<<1, true
		f.tree.upTo.Store(at)
		return false
	}
	f.seen++
	if d := f.store.counts(&k, e.Meta); d != 0 {
		xor(&f.tree.sums[k.Hash>>f.tree.shift], d)
	}
	f.tree.upTo.Store(at + 1)
	f.gen = f.store.slots[f.slot].changed.Load()
	return true
}
