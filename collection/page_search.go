package collection

import "encoding/binary"

// find returns the offset of the item with a key. If there is none, it returns the offset at which
// to insert it: integers are ascending, other keys stay in the order of their insertion.
func (p *page) find(key []byte) (off int, ok bool) {
	b := p.b
	switch {
	case p.has(integers):
		return p.findInteger(key)
	case !p.has(sameLengths):
		return p.findAmongLengths(key)
	case int(b[3]) != len(key):
		return len(b), false
	}
	end, shift := endOf(key)
	for at, size := pageHead+len(key), len(key)+int(b[4]); at <= len(b) && size > 0; at += size {
		if mayEnd(b, at, end, shift) && string(b[at-len(key):at]) == string(key) {
			return at - len(key), true
		}
	}
	return len(b), false
}

// findAmongLengths is find for a page without sameLengths.
func (p *page) findAmongLengths(key []byte) (off int, ok bool) {
	b, values := p.b, p.has(hasValues)
	end, shift := endOf(key)
	for off = pageHead; off < len(b); {
		from, n := off+1, int(b[off])
		size := n
		if values {
			from, size = off+2, n+int(b[off+1])
		}
		if n == 255 || values && b[off+1] == 255 {
			k, v, next := p.bounds(off)
			from, n, size = k, v-k, next-k
		}
		if mayEnd(b, from+n, end, shift) && string(b[from:from+n]) == string(key) {
			return off, true
		}
		off = from + size
	}
	return len(b), false
}

// endOf returns the last eight bytes of a key as a number, and the number of bits that a shorter key lacks. Most keys
// differ at their end, and comparing numbers is fast.
func endOf(key []byte) (end uint64, shift uint) {
	if len(key) >= 8 {
		return binary.LittleEndian.Uint64(key[len(key)-8:]), 0
	}
	for i, x := range key {
		end |= uint64(x) << (8 * i)
	}
	return end, uint(64 - 8*len(key))
}

// mayEnd reports whether the bytes before an offset may be a key with these results of endOf.
func mayEnd(b []byte, at int, end uint64, shift uint) bool {
	return at < 8 || binary.LittleEndian.Uint64(b[at-8:at])>>shift == end
}

// skip returns the offset of the n-th item after the one at an offset, or the end of the page if that comes first.
func (p *page) skip(off, n int) int {
	b := p.b
	switch {
	case p.has(sameLengths):
		return min(off+n*(int(b[3])+int(b[4])), len(b))
	case p.has(hasValues):
		for ; n > 0 && off < len(b); n-- {
			if k, v := int(b[off]), int(b[off+1]); k < 255 && v < 255 {
				off += 2 + k + v
			} else {
				_, _, off = p.bounds(off)
			}
		}
	default:
		for ; n > 0 && off < len(b); n-- {
			length, key := readLength(b, off)
			off = key + length
		}
	}
	return off
}

// searchStride is the number of items of which firstAfter first looks at only one, if it cannot bisect the page.
const searchStride = 8

// firstAfter returns the offset of the first item from off on for which after is true, or the end of the page. after must
// be true for all later items too. previous is the offset of the item before, or pageHead if the result is off.
func (p *page) firstAfter(off int, after func(key, value []byte) bool) (previous, found int) {
	b := p.b
	previous = pageHead
	if p.has(sameLengths) {
		k, size := int(b[3]), int(b[3])+int(b[4])
		for n := p.len() - (off-pageHead)/max(size, 1); n > 0; {
			at := off + n/2*size
			if after(b[at:at+k:at+k], b[at+k:at+size]) {
				n /= 2
			} else {
				previous, off, n = at, at+size, (n-1)/2
			}
		}
		return previous, off
	}
	for _, skipped := range [...]int{searchStride - 1, 0} {
		for at := p.skip(off, skipped); at < len(b); at = p.skip(off, skipped) {
			k, v, next := p.bounds(at)
			if after(b[k:v:v], b[v:next]) {
				break
			}
			previous, off = at, next
		}
	}
	return previous, off
}
