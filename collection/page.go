package collection

import "encoding/binary"

// page is a sequence of items: keys, in some pages with a value each. It is kept as bytes, so that
// opening it costs nothing and changing it is a copy.
//
//	0  flags
//	1  number of items   2 bytes
//	3  length of each key, length of each value: only with sameLengths
//	5  items
//
// An item is a key followed by its value. Without sameLengths, their lengths come before them: one
// byte, or 255 and four more bytes if the length is 255 or greater. All numbers are little-endian,
// except those that are compared as bytes.
type page struct {
	id    uint64 // its number. The root of a tree has 0
	b     []byte // nil if the page was removed
	was   []byte // b as it was read
	ref   uint32 // see Pages
	own   bool   // nothing else refers to b, so b may be changed in place
	dirty bool   // it was changed since it was read
	text  []byte // memory for the text of integers
	mem   *arena // for copies of b; may be nil
}

// The flags of a page.
const (
	sameLengths = 1 << iota
	hasValues
	integers // all keys are integers: see integers.go
	branches // the items are the pages below: see branch.go
	// Two flags of the first byte of a body. A page that is not a root has neither.
	converted // Collection.Encoding is that of a large collection
	large     // the body has several pages: see body.go

	pageFlags = sameLengths | hasValues | integers | branches
)

const pageHead = 5

func (p *page) has(flag byte) bool { return p.b[0]&flag != 0 }

// len returns the number of items.
func (p *page) len() int { return int(p.b[1]) | int(p.b[2])<<8 }

// check reports whether b is a page of a tree whose leaves have the given flags. No method fails on
// such a page.
func (p *page) check(flags byte) bool {
	return p.checkHead(flags) && (p.has(sameLengths) || p.checkLengths())
}

// checkHead is the part of check that takes the same time for each page. On a page that passes it,
// every method ends, but may panic with an index that is out of range.
func (p *page) checkHead(flags byte) bool {
	b := p.b
	if len(b) < pageHead {
		return false
	}
	if p.has(branches) {
		flags = hasValues
	}
	if p.has(hasValues) != (flags&hasValues != 0) || b[0]&integers&^flags != 0 {
		return false
	}
	if !p.has(sameLengths) {
		return !p.has(integers)
	}
	n, size := p.len(), int(b[3])+int(b[4])
	switch {
	case n == 0 || size == 0:
		return n == 0 && len(b) == pageHead
	case p.has(integers) && (b[3] == 0 || b[3] > 8), p.has(branches) && b[4] != childSize && b[4] != idSize:
		return false
	}
	return len(b) == pageHead+n*size && (b[4] == 0 || p.has(hasValues))
}

// checkLengths is check for the items of a page without sameLengths.
func (p *page) checkLengths() bool {
	off := pageHead
	for range p.len() {
		next, ok := p.checkLength(off)
		if ok && p.has(hasValues) {
			_, ok = p.checkLength(next)
		}
		if !ok {
			return false
		}
		_, v, next := p.bounds(off)
		off = next
		if off > len(p.b) || p.has(branches) && next-v != childSize && next-v != idSize {
			return false
		}
	}
	return off == len(p.b)
}

// checkLength returns the offset behind the length at an offset. ok is false if the page ends before.
func (p *page) checkLength(off int) (next int, ok bool) {
	if off >= len(p.b) {
		return 0, false
	}
	next = off + lengthSize(int(p.b[off]))
	return next, next <= len(p.b)
}

// readLength reads a length, and returns the offset behind it.
func readLength(b []byte, off int) (length, next int) {
	if b[off] < 255 {
		return int(b[off]), off + 1
	}
	return int(binary.LittleEndian.Uint32(b[off+1:])), off + 5
}

func putLength(b []byte, length int) (rest []byte) {
	if length < 255 {
		b[0] = byte(length)
		return b[1:]
	}
	b[0] = 255
	binary.LittleEndian.PutUint32(b[1:], uint32(length))
	return b[5:]
}

func lengthSize(length int) int {
	if length < 255 {
		return 1
	}
	return 5
}

// bounds returns where the key and the value of the item at an offset start, and where the next item
// does.
func (p *page) bounds(off int) (key, value, next int) {
	b := p.b
	if b[0]&sameLengths != 0 {
		value = off + int(b[3])
		return off, value, value + int(b[4])
	}
	k, key := readLength(b, off)
	v := 0
	if b[0]&hasValues != 0 {
		v, key = readLength(b, key)
	}
	return key, key + k, key + k + v
}

// item returns the item at an offset, and the offset of the next one.
func (p *page) item(off int) (key, value []byte, next int) {
	p.own = p.own && p.has(integers)
	return p.view(off)
}

// view is item for a caller that does not use the bytes after the next change of the page.
func (p *page) view(off int) (key, value []byte, next int) {
	k, v, next := p.bounds(off)
	if p.has(integers) {
		return p.integerText(readInteger(p.b[k:v])), nil, next
	}
	return p.b[k:v:v], p.b[v:next:next], next
}

// valueAt returns the value of the item at an offset as it is stored.
func (p *page) valueAt(off int) []byte {
	_, v, next := p.bounds(off)
	return p.b[v:next]
}

// offset returns the offset of the i-th item, or the end of the page if i is the number of items.
func (p *page) offset(i int) int {
	if i == p.len() {
		return len(p.b)
	}
	return p.skip(pageHead, i)
}

// index returns the number of items before an offset.
func (p *page) index(off int) int {
	if off == len(p.b) {
		return p.len()
	}
	if p.has(sameLengths) {
		return (off - pageHead) / (int(p.b[3]) + int(p.b[4]))
	}
	i := 0
	for at := pageHead; at < off; i++ {
		_, _, at = p.bounds(at)
	}
	return i
}
