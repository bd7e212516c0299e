package collection

import (
	"encoding/binary"
	"slices"
)

// item is a decoded item of a page.
type item struct {
	key, value []byte
	hash       uint64 // of the key, while a leaf of a tree by hash is split
}

func (x *item) size() int {
	return lengthSize(len(x.key)) + lengthSize(len(x.value)) + len(x.key) + len(x.value)
}

// items returns all items, with room for more. The slice is valid until the next call for a page of the collection.
func (p *page) items(more int) []item { return p.appendItems(p.mem.takeItems(p.len() + more)) }

func (p *page) appendItems(items []item) []item {
	for n, off := p.len(), pageHead; n > 0; n-- {
		items = append(items, item{})
		x := &items[len(items)-1]
		x.key, x.value, off = p.item(off)
	}
	return items
}

// pack returns a page with some items, at least one. If flags contain integers and all keys are
// integers, it is a page of integers.
func pack(mem *arena, flags byte, items []item) []byte {
	if flags&integers != 0 {
		if b, ok := packIntegers(items); ok {
			return b
		}
	}
	flags &^= integers | sameLengths
	size, k, v := pageHead, len(items[0].key), len(items[0].value)
	same := k < 256 && v < 256 && k+v > 0
	for i := range items {
		x := &items[i]
		size += x.size()
		same = same && len(x.key) == k && len(x.value) == v
	}
	p := page{b: mem.take(size)[:pageHead]}
	p.b[0], p.b[3], p.b[4] = flags, 0, 0
	if same {
		p.b[0], p.b[3], p.b[4] = flags|sameLengths, byte(k), byte(v)
	}
	p.setLen(len(items))
	for i := range items {
		from := len(p.b)
		p.b = p.b[:from+p.sizeOf(items[i].key, items[i].value)]
		p.put(p.b[from:], items[i].key, items[i].value)
	}
	return p.b
}

func (p *page) setLen(n int) { binary.LittleEndian.PutUint16(p.b[1:], uint16(n)) }

// fits reports whether the page can contain an item without being packed again.
func (p *page) fits(key, value []byte) bool {
	if p.has(integers) {
		i, ok := parseInteger(key)
		return ok && integerSize(i) <= int(p.b[3])
	}
	return !p.has(sameLengths) || len(key) == int(p.b[3]) && len(value) == int(p.b[4]) && len(key)+len(value) > 0
}

// sizeOf returns the size of an item that fits.
func (p *page) sizeOf(key, value []byte) int {
	if p.has(sameLengths) {
		return int(p.b[3]) + int(p.b[4])
	}
	n := lengthSize(len(key)) + len(key)
	if p.has(hasValues) {
		n += lengthSize(len(value)) + len(value)
	}
	return n
}

// put stores an item that fits in all of b.
func (p *page) put(b, key, value []byte) {
	if p.has(integers) {
		i, _ := parseInteger(key)
		putInteger(b, i)
		return
	}
	if !p.has(sameLengths) {
		b = putLength(b, len(key))
		if p.has(hasValues) {
			b = putLength(b, len(value))
		}
	}
	copy(b[copy(b, key):], value)
}

// splice replaces cut bytes at an offset by n others, and returns these for the caller to set.
func (p *page) splice(off, cut, n int) []byte {
	old := p.b
	size := len(old) - cut + n
	if p.own && size <= cap(old) {
		p.b = old[:size]
	} else {
		room := min(size/4, 1024) + 32 // for more items
		p.b, p.own = p.mem.take(size + room)[:size], true
		copy(p.b, old[:off])
	}
	copy(p.b[off+n:], old[off+cut:])
	return p.b[off : off+n]
}

// reset sets the bytes of a page, and the memory for their copies.
func (p *page) reset(b []byte, mem *arena) { *p = page{b: b, mem: mem, text: p.text[:0]} }

// insert inserts an item at an offset. In a page of integers, this must be the result of find.
func (p *page) insert(off int, key, value []byte) {
	n := p.len()
	if !p.fits(key, value) {
		items := slices.Insert(p.items(1), p.index(off), item{key: key, value: value})
		p.b, p.own = pack(p.mem, p.b[0]&pageFlags, items), true
		return
	}
	p.put(p.splice(off, 0, p.sizeOf(key, value)), key, value)
	p.setLen(n + 1)
}

// replace replaces the item at an offset. It keeps its place.
func (p *page) replace(off int, key, value []byte) {
	if _, _, next := p.bounds(off); p.fits(key, value) {
		p.put(p.splice(off, next-off, p.sizeOf(key, value)), key, value)
		return
	}
	p.remove(off, 1)
	p.insert(off, key, value)
}

// remove removes n items from an offset on.
func (p *page) remove(off, n int) {
	p.splice(off, p.skip(off, n)-off, 0)
	p.setLen(p.len() - n)
}
