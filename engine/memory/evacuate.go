package memory

import "github.com/rldb/rldb/engine"

// Only objects of the same class reuse the memory that deletes and changes of size leave free. To
// return memory that a class no longer needs, writes to a shard with a sparse class each move a few
// objects out of the class's emptiest slab, until the slab is empty.
//
// This keeps up with deletes: a slab is emptied only if at most three quarters of it are in use, so
// three moves free at least one object more than they fill, and each write leaves at most one free
// object behind.
const (
	movesPerWrite = 4
	bytesPerWrite = 16 << 10 // but at least one object
	candidates    = 16       // slabs that are compared to choose one
)

// tidy does one write's share of the evacuation.
func (s *shard) tidy() {
	c := s.heap.sparseClass()
	if c == 0 {
		return
	}
	size := c.bytes()
	for n := 0; n < movesPerWrite && (n == 0 || n*size < bytesPerWrite); n++ {
		if !s.evacuateOne(c) {
			s.heap.stopEmptying(c)
			return
		}
	}
}

// evacuateOne moves one object of a sparse class, and reports whether there may be more to move.
func (s *shard) evacuateOne(c class) bool {
	state := &s.heap.classes[c]
	if state.emptying == 0 && !s.heap.startEmptying(c) {
		return false
	}
	i := state.emptying
	index := s.heap.slab(i).nextLive(int(state.cursor))
	if index < 0 {
		return false // the remaining objects cannot be moved
	}
	state.cursor = uint32(index) + 1
	s.steps++
	return s.move(newRef(i, index), c)
}

// startEmptying chooses the emptiest of a few slabs of a class. It returns false if the class is no
// longer sparse.
func (h *heap) startEmptying(c class) bool {
	state := &h.classes[c]
	if !state.isSparse(c.bytes()) {
		return false
	}
	best := uint32(0)
	for n := 0; n < candidates && state.room != 0; n++ {
		s := h.slab(state.room)
		if int(s.live)*4 < int(s.carved)*3 && (best == 0 || emptier(s, h.slab(best))) {
			best = state.room
		}
		state.room = s.next // so that the next search starts with other slabs
	}
	if best == 0 {
		return false
	}
	h.removeFromRing(&state.room, best)
	state.emptying, state.cursor = best, 0
	return true
}

// emptier reports whether a smaller part of a than of b is in use.
func emptier(a, b *slab) bool {
	return int(a.live)*int(b.carved) < int(b.live)*int(a.carved)
}

// stopEmptying ends the evacuation of a class. The next free of one of its objects checks again
// whether the class is sparse.
func (h *heap) stopEmptying(c class) {
	state := &h.classes[c]
	if i := state.emptying; i != 0 {
		state.emptying = 0
		h.addToRing(&state.room, i)
	}
	h.sparse[c/64] &^= 1 << (c % 64)
}

// move moves an object within its class. It returns false if there is no memory to move it to. An
// object of a slot that is being dropped has no owner and stays where it is, because it will be
// freed soon.
func (s *shard) move(r ref, c class) bool {
	owner := s.owner(r, c)
	if owner.link == nil {
		return true
	}
	to, err := s.heap.alloc(c)
	if err != nil {
		return false
	}
	copy(s.heap.bytes(to), s.heap.bytes(r))
	if c.isEntry() {
		t := s.heap.table(owner.link)
		t[owner.pos] = newCell(t[owner.pos].hash(), to)
	} else {
		owner.link.ref = to
	}
	s.heap.free(r)
	return true
}

// owner returns the cell or link that refers to an object. It finds it through the key of an entry
// at or below the object.
func (s *shard) owner(r ref, c class) location {
	below := s.anyEntry(r, c)
	if below == 0 {
		return location{}
	}
	e := s.heap.entry(below)
	if c.isEntry() {
		slot, space := slotAt(0, e.place()) // find needs no shard
		k := engine.Key{Slot: slot, Space: space, Hash: e.hash(), Name: e.name()}
		if at := s.find(&k); at.ref == r {
			return at
		}
		return location{}
	}
	hash := e.hash()
	l, bits := &s.root(e.place()).link, uint(0)
	for l.ref != r && l.isNode() {
		l = &s.heap.node(l.ref)[branch(hash, bits)]
		bits += fanBits
	}
	if l.ref != r {
		return location{}
	}
	return location{link: l}
}

// anyEntry returns an entry at or below an object, or 0.
func (s *shard) anyEntry(r ref, c class) ref {
	for c == nodeClass {
		children := s.heap.node(r)
		r, c = 0, 0
		for i := range children {
			if children[i].class != 0 {
				r, c = children[i].ref, children[i].class
				break
			}
		}
	}
	if !c.isTable() {
		return r
	}
	for _, cell := range s.heap.cells(r, c.cells()) {
		if cell != 0 {
			return cell.ref()
		}
	}
	return 0
}
