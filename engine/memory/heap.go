package memory

import (
	"math/bits"
	"sync/atomic"
	"unsafe"

	"github.com/rldb/rldb/engine"
)

// ref identifies an object of a heap by the number of its slab and its index there. No object has
// the zero ref.
type ref uint32

const (
	indexBits = 14
	maxIndex  = 1 << indexBits // objects in a slab
	maxSlabs  = 1 << (32 - indexBits)

	// Slabs grow with their class, so that the unused part of the last one stays in proportion. The
	// first slab is small. Further ones have a page or 1/slabShare of the memory that the class
	// uses, up to maxSlab, and room for at least minObjects.
	maxSlab    = 1 << 20
	slabShare  = 8
	minObjects = 4

	// A class is sparse if more than a third of its objects are free, and these have at least
	// sparseFloor bytes.
	sparseFloor = 2 << 10
)

func newRef(slab uint32, index int) ref { return ref(slab<<indexBits | uint32(index)) }

func (r ref) slab() uint32 { return uint32(r >> indexBits) }
func (r ref) index() int   { return int(r & (maxIndex - 1)) }

// heap allocates the objects of a shard from slabs. Each slab has objects of one class. The lock of
// the shard guards the heap.
//
// Invariants: a slab has at least one live object. A slab is in its class's ring of slabs with room
// if and only if it has room and is not being emptied.
type heap struct {
	arena   *arena
	held    atomic.Int64 // bytes of the live objects that are not cached; it may be read without the lock
	pages   []*slabPage  // slab i is pages[i/slabsToPage][i%slabsToPage]
	areas   []*areaPage  // likewise
	slabs   uint32       // number of slabs ever used, plus 1, because slab 0 is never used
	unused  uint32       // ring of slab numbers that can be reused, or 0
	classes [classes]classState
	sparse  [(classes + 63) / 64]uint64 // set of sparse classes
}

// slabsToPage is the number of slabs that are allocated together. Two loads reach a slab, and the
// list of pages, which append copies when it grows, stays within 128 KiB.
const slabsToPage = 16

type slabPage [slabsToPage]slab

const areasToPage = 128

type areaPage [areasToPage]area

// classState is the state of a class.
type classState struct {
	room     uint32 // ring of slabs with room, or 0
	live     uint32 // objects in use
	carved   uint32 // objects ever used, in the current slabs
	emptying uint32 // the slab that is being emptied, or 0: see evacuate.go
	cursor   uint32 // the next object of that slab to move
}

func (h *heap) slab(i uint32) *slab { return &h.pages[i/slabsToPage][i%slabsToPage] }

func (h *heap) area(r ref) *area { return &h.areas[r.slab()/areasToPage][r.slab()%areasToPage] }

// bytes returns the memory of object r.
func (h *heap) bytes(r ref) []byte {
	a := h.area(r)
	return unsafe.Slice((*byte)(a.object(r.index())), a.size)
}

func (h *heap) entry(r ref) entry { return entry(h.bytes(r)) }
func (h *heap) node(r ref) *node  { return (*node)(h.pointer(r)) }

// table returns the table that l refers to. l must not be a node.
func (h *heap) table(l *link) table {
	if l.n == 0 {
		return nil
	}
	return h.cells(l.ref, l.class.cells())
}

// cells returns the table of n cells at r.
func (h *heap) cells(r ref, n int) table {
	return unsafe.Slice((*cell)(h.pointer(r)), n)
}

func (h *heap) pointer(r ref) unsafe.Pointer { return h.area(r).object(r.index()) }

// An entry that varies would move at most of its changes: see engine.Change. So from slackFrom to maxEntry bytes it stays
// in its object until 1/slackShare of that is unused, and more than leastSlack bytes.
const (
	slackFrom  = 128
	slackShare = 6
	leastSlack = 80
)

// nextSize returns the bytes for an entry of n bytes that varies, and leaves object r, which is 0 if there is none. After a
// small step it gets whole cache lines, so that the next steps fit.
func (h *heap) nextSize(r ref, n int) int {
	if r == 0 || n < slackFrom || n > maxEntry {
		return n
	}
	if step := n - int(h.area(r).size); max(step, -step) > 2*cacheLine {
		return n
	}
	return roundUp(n, cacheLine)
}

// fits reports whether an entry of n bytes may stay in object r.
func (h *heap) fits(r ref, n int, varies bool) bool {
	size := int(h.area(r).size)
	if varies && size >= slackFrom && size <= maxEntry {
		return n <= size && size-n <= max(size/slackShare, leastSlack)
	}
	if c := entryClass(n); c != bigClass {
		return c.bytes() == size
	}
	return roundUp(n, h.arena.page) == size
}

// newEntry allocates an entry of n bytes.
func (h *heap) newEntry(n int, cached bool) (ref, error) {
	switch c := entryClass(n); {
	case c == bigClass:
	case cached:
		return h.alloc(bigClass + c)
	default:
		return h.alloc(c)
	}
	size := roundUp(n, h.arena.page)
	span := size
	if size > chunkSize { // smaller blocks are rounded up anyway
		span += size / 4 // address space, so that Edit can make the value longer
	}
	i, err := h.addSlab(bigClass, size, span)
	if err != nil {
		return 0, err
	}
	h.area(newRef(i, 0)).cached = cached
	return h.place(i), nil
}

// newTable allocates an empty table of class c.
func (h *heap) newTable(c class) (ref, error) {
	r, err := h.alloc(c)
	if err == nil {
		clear(h.cells(r, c.cells()))
	}
	return r, err
}

// newNode allocates an empty node.
func (h *heap) newNode() (ref, error) {
	r, err := h.alloc(nodeClass)
	if err == nil {
		*h.node(r) = node{}
	}
	return r, err
}

// alloc allocates an object of class c. Its content is undefined.
func (h *heap) alloc(c class) (ref, error) {
	state := &h.classes[c]
	if state.room == 0 {
		size, span := c.bytes(), minBlock
		if state.live > 0 {
			span = min(max(int(state.live)*size/slabShare, h.arena.page), maxSlab)
		}
		if _, err := h.addSlab(c, size, max(span, minObjects*size)); err != nil {
			return 0, err
		}
	}
	return h.place(state.room), nil
}

// place allocates the lowest free object of slab i, so that slabs fill from the front.
func (h *heap) place(i uint32) ref {
	s := h.slab(i)
	state := &h.classes[s.class]
	index := s.take()
	state.live++
	r := newRef(i, index)
	h.counter(r).Add(int64(s.size))
	if index >= int(s.carved) {
		if h.area(r).cached {
			h.arena.cachedRoom.Add(int64(s.size))
		}
		s.carved++
		state.carved++
		h.arena.touch(&s.block, (index+1)*int(s.size))
	}
	if s.full() && s.next != 0 {
		h.removeFromRing(&state.room, i)
	}
	return r
}

// counter returns the sum of live bytes to which object r belongs.
func (h *heap) counter(r ref) *atomic.Int64 {
	if h.area(r).cached {
		return &h.arena.cached
	}
	return &h.held
}

// free frees object r.
func (h *heap) free(r ref) {
	i := r.slab()
	s := h.slab(i)
	state := &h.classes[s.class]
	state.live--
	h.counter(r).Add(-int64(s.size))
	s.put(r.index())
	switch {
	case s.live == 0:
		h.dropSlab(i)
	case s.next == 0 && i != state.emptying:
		h.addToRing(&state.room, i)
	}
	if s.class != bigClass && state.isSparse(int(s.size)) {
		h.sparse[s.class/64] |= 1 << (s.class % 64)
	}
}

func (c *classState) isSparse(size int) bool {
	free := int(c.carved - c.live)
	return free*3 > int(c.carved) && free*size >= sparseFloor
}

// sparseClass returns a sparse class, or 0 if there is none.
func (h *heap) sparseClass() class {
	for i, set := range h.sparse {
		if set != 0 {
			return class(i*64 + bits.TrailingZeros64(set))
		}
	}
	return 0
}

// addSlab adds a slab of at least span bytes for objects of size bytes.
func (h *heap) addSlab(c class, size, span int) (uint32, error) {
	i := h.unused
	if i == 0 && h.slabs == maxSlabs {
		return 0, engine.ErrFull
	}
	b, err := h.arena.take(span)
	if err != nil {
		return 0, err
	}
	if i == 0 {
		i = h.slabs
		h.slabs++
		if int(i/slabsToPage) == len(h.pages) {
			h.pages = append(h.pages, new(slabPage))
			h.arena.charge(int(unsafe.Sizeof(slabPage{})))
		}
		if int(i/areasToPage) == len(h.areas) {
			h.areas = append(h.areas, new(areaPage))
			h.arena.charge(int(unsafe.Sizeof(areaPage{})))
		}
	} else {
		h.removeFromRing(&h.unused, i)
	}
	s := h.slab(i)
	had := cap(s.free)
	s.init(c, size, b)
	*h.area(newRef(i, 0)) = area{unsafe.Pointer(unsafe.SliceData(b.mem)), s.size, c > bigClass}
	h.arena.charge((cap(s.free) - had) * 8)
	if c != bigClass {
		h.addToRing(&h.classes[c].room, i)
	}
	return i, nil
}

// dropSlab returns the memory of slab i, which has no live objects, to the arena.
func (h *heap) dropSlab(i uint32) {
	s := h.slab(i)
	state := &h.classes[s.class]
	state.carved -= uint32(s.carved)
	if h.area(newRef(i, 0)).cached {
		h.arena.cachedRoom.Add(-int64(s.carved) * int64(s.size))
	}
	if s.next != 0 {
		h.removeFromRing(&state.room, i)
	}
	if state.emptying == i {
		state.emptying = 0
	}
	h.arena.put(s.block)
	s.block, *h.area(newRef(i, 0)) = block{}, area{}
	h.addToRing(&h.unused, i)
}

// addToRing puts slab i, which is in no ring, at the front of a ring.
func (h *heap) addToRing(ring *uint32, i uint32) {
	s := h.slab(i)
	if *ring == 0 {
		s.prev, s.next = i, i
	} else {
		next := h.slab(*ring)
		s.prev, s.next = next.prev, *ring
		h.slab(s.prev).next = i
		next.prev = i
	}
	*ring = i
}

// removeFromRing removes slab i from a ring.
func (h *heap) removeFromRing(ring *uint32, i uint32) {
	s := h.slab(i)
	if *ring == i {
		*ring = s.next
	}
	if *ring == i {
		*ring = 0
	}
	h.slab(s.prev).next = s.next
	h.slab(s.next).prev = s.prev
	s.prev, s.next = 0, 0
}
