package collection

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"sort"

	"github.com/zeebo/xxh3"
)

// pages are the pages of a collection except the roots of its trees.
type pages struct {
	seed    uint64
	next    uint64    // number of the next page
	open    pageTable // the first loaded pages, and all that were changed, added or removed
	edited  bool      // something was changed since the collection was opened
	entries []byte    // the pages in the body, in the order of their numbers
	bytes   []byte
	store   Pages    // may be nil
	name    uint64   // of the collection in store; 0 if its pages are in the body
	pool    []*page  // memory for the first loaded pages
	taken   []*page  // the first ones of pool, which are in use
	unused  *page    // memory for a page beyond keepPages, or nil
	order   []*page  // memory for changed
	wanted  []uint64 // see want
	stored  []Stored // memory for loadWanted
	mem     arena
}

// keepPages bounds the memory that is kept for the next use, in pages.
const keepPages = 256

// reset removes all pages.
func (s *pages) reset() {
	s.open.reset()
	clear(s.order)
	if cap(s.order) > 2*keepPages {
		s.order = nil
	}
	s.mem.reset()
	*s = pages{next: 1, open: s.open, pool: s.pool, order: s.order[:0], wanted: s.wanted, stored: s.stored, mem: s.mem}
}

// take returns a loaded or new page.
func (s *pages) take(id uint64, b []byte) *page {
	n := len(s.taken)
	if n == keepPages {
		p := s.unused
		if p == nil {
			p = new(page)
		}
		*p, s.unused = page{id: id, b: b, mem: &s.mem}, nil
		return p
	}
	if n == len(s.pool) {
		s.pool = append(s.pool, new(page))
	}
	s.taken = s.pool[:n+1]
	p := s.pool[n]
	p.reset(b, &s.mem)
	p.id = id
	s.open.set(p)
	return p
}

// leave says that the caller does not use a loaded page any more. Its bytes stay valid.
func (s *pages) leave(p *page) {
	if len(s.taken) == keepPages && p.id != 0 && s.open.find(p.id) != p { // so nobody else has got it
		s.unused = p
	}
}

// hashSize is the size of the separators of a tree by hash, in bytes.
const hashSize = 7

// hashBits is the number of bits of a hash.
const hashBits = 52

// newSeed is the seed of new collections. Most have the same one, so that an intersection finds the members of two
// sets in the same order.
var newSeed = rand.Uint64() | 1

// SetSeed replaces the random seed of new collections, so that a simulation can be repeated. It must be called before any
// collection is used.
func SetSeed(seed uint64) { newSeed = seed | 1 }

// hash returns the hash that orders the items of a tree by hash. It has 52 bits, because it is also
// the cursor of a scan, and clients written in JavaScript need numbers below 2^53.
func (s *pages) hash(key []byte) uint64 {
	if s.seed == 0 {
		s.seed = newSeed
	}
	return xxh3.HashSeed(key, s.seed) >> (64 - hashBits)
}

// load returns a page.
func (s *pages) load(id uint64) *page {
	if p := s.open.find(id); p != nil {
		if p.b == nil {
			panic(ErrFormat)
		}
		return p
	}
	if s.name != 0 {
		b, ref := s.read(id)
		p := s.take(id, b)
		p.was, p.ref = b, ref
		return p
	}
	n := len(s.entries) / entrySize
	i := sort.Search(n, func(i int) bool { return uint48(s.entries[i*entrySize:]) >= id })
	if i == n || uint48(s.entries[i*entrySize:]) != id {
		panic(ErrFormat)
	}
	return s.take(id, s.bytesOf(i))
}

// want notes a page for loadWanted.
func (s *pages) want(id uint64) {
	if s.name != 0 && s.open.find(id) == nil && !slices.Contains(s.wanted, id) {
		s.wanted = append(s.wanted, id)
	}
}

// loadWanted loads the noted pages together.
func (s *pages) loadWanted() {
	if len(s.wanted) < 2 || s.store == nil {
		return
	}
	s.stored = slices.Grow(s.stored[:0], len(s.wanted))[:len(s.wanted)]
	s.store.ReadAll(s.name, s.wanted, s.stored)
	for i, x := range s.stored {
		p := s.take(s.wanted[i], x.Bytes)
		p.was, p.ref = x.Bytes, x.Ref
		s.keep(p)
	}
	clear(s.stored)
}

// keep makes load return p for its number, however many pages are loaded.
func (s *pages) keep(p *page) {
	if len(s.taken) == keepPages {
		s.open.set(p)
	}
}

// bytesOf returns the i-th page in the body.
func (s *pages) bytesOf(i int) []byte {
	from, to := uint32(0), binary.LittleEndian.Uint32(s.entries[i*entrySize+6:])
	if i > 0 {
		from = binary.LittleEndian.Uint32(s.entries[i*entrySize-4:])
	}
	if from > to || int(to) > len(s.bytes) {
		panic(ErrFormat)
	}
	return s.bytes[from:to:to]
}

// change must be called for a page that will be or was changed, before it is loaded again.
func (s *pages) change(p *page) {
	s.edited = true
	if p.id != 0 && !p.dirty {
		p.dirty = true
		s.open.set(p)
	}
}

// add adds a page, and returns its number.
func (s *pages) add(b []byte) (id uint64) {
	id = s.next
	s.next++
	p := s.take(id, b)
	p.own, p.dirty = true, true
	s.keep(p)
	return id
}

// free removes a page.
func (s *pages) free(id uint64) { s.open.set(&page{id: id, dirty: true}) }

// changed returns the changed, new and removed pages in the order of their numbers. They must not change before
// its next call.
func (s *pages) changed() []*page {
	s.order = s.open.changed(s.order[:0])
	return s.order
}

// all calls f for all pages in the body in the order of their numbers.
func (s *pages) all(f func(id uint64, b []byte)) {
	changed := s.changed()
	until := func(limit uint64) {
		for len(changed) > 0 && changed[0].id < limit {
			if p := changed[0]; p.b != nil {
				f(p.id, p.b)
			}
			changed = changed[1:]
		}
	}
	for i := range len(s.entries) / entrySize {
		id := uint48(s.entries[i*entrySize:])
		until(id)
		if len(changed) == 0 || changed[0].id != id {
			f(id, s.bytesOf(i))
		}
	}
	until(math.MaxUint64)
}

// append appends all pages, as body.go describes it.
func (s *pages) append(b []byte) []byte {
	n, end, from := uint32(0), uint32(0), len(b)
	b = append(b, 0, 0, 0, 0)
	s.all(func(id uint64, page []byte) {
		n, end = n+1, end+uint32(len(page))
		b = binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint32(b, uint32(id)), uint16(id>>32))
		b = binary.LittleEndian.AppendUint32(b, end)
	})
	binary.LittleEndian.PutUint32(b[from:], n)
	b = slices.Grow(b, int(end))
	s.all(func(_ uint64, page []byte) { b = append(b, page...) })
	return b
}
