package memory

import (
	"math/bits"
	"unsafe"
)

// slab is a block that is divided into objects of one size. A bitmap outside the block says which
// of them are free. So evacuation can find the live ones, and freeing an object touches no cold
// memory.
type slab struct {
	size   uint32 // bytes of an object
	class  class
	live   uint16 // objects in use; like carved and cap, at most maxIndex
	carved uint16 // objects ever used: the first ones
	cap    uint16 // number of objects
	hint   uint16 // all words of free before this one are 0
	prev   uint32 // in a ring of the heap; 0 if the slab is in none
	next   uint32
	free   []uint64 // bit i is set: object i is free
	block  block
}

// area is the part of a slab that a look-up needs. Areas are kept apart from slabs, so that they take few cache lines.
type area struct {
	base   unsafe.Pointer // start of block.mem
	size   uint32
	cached bool // its objects are cached entries
}

func (a *area) object(i int) unsafe.Pointer { return unsafe.Add(a.base, i*int(a.size)) }

// init makes s an empty slab. It reuses the bitmap of the slab's previous use.
func (s *slab) init(c class, size int, b block) {
	n := min(len(b.mem)/size, maxIndex)
	if c == bigClass {
		n = 1
	}
	words := (n + 63) / 64
	free := s.free
	if cap(free) < words {
		free = make([]uint64, words)
	}
	free = free[:words]
	for i := range free {
		free[i] = ^uint64(0)
	}
	if n%64 != 0 {
		free[words-1] = 1<<(n%64) - 1
	}
	*s = slab{
		size: uint32(size), class: c, cap: uint16(n), free: free, block: b,
	}
}

func (s *slab) full() bool { return s.live == s.cap }

// take allocates the lowest free object. There must be one.
func (s *slab) take() int {
	w := int(s.hint)
	for s.free[w] == 0 {
		w++
	}
	s.hint = uint16(w)
	bit := bits.TrailingZeros64(s.free[w])
	s.free[w] &^= 1 << bit
	s.live++
	return w*64 + bit
}

// put frees a live object.
func (s *slab) put(i int) {
	w := i / 64
	s.free[w] |= 1 << (i % 64)
	s.hint = min(s.hint, uint16(w))
	s.live--
}

// nextLive returns the first live object from i on, or -1.
func (s *slab) nextLive(i int) int {
	for i < int(s.carved) {
		live := ^s.free[i/64] >> (i % 64)
		if live != 0 {
			i += bits.TrailingZeros64(live)
			break
		}
		i = (i/64 + 1) * 64
	}
	if i >= int(s.carved) {
		return -1
	}
	return i
}
