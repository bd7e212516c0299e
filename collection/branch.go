package collection

import "encoding/binary"

// The items of a branch are its children, the pages below it. The key of a child is a separator:
// it is not greater than the separators of all items below the child, and greater than those of all
// items below the children before. (tree.go says what the separator of an item is.) The key of the
// first child has no meaning. The value is the child's page number and the number of items below it,
// 6 bytes each. A tree by hash or by key does not have these numbers of items, so that a change of a leaf
// changes no branch.

const (
	idSize    = 6
	childSize = 12
)

func putUint48(b []byte, x uint64) {
	binary.LittleEndian.PutUint32(b, uint32(x))
	binary.LittleEndian.PutUint16(b[4:], uint16(x>>32))
}

func uint48(b []byte) uint64 {
	return uint64(binary.LittleEndian.Uint32(b)) | uint64(binary.LittleEndian.Uint16(b[4:]))<<32
}

// add stores a part of a page that was split as a new page. It returns its value in the branch above.
func (t *tree) add(x part) (child []byte) {
	child = t.pages.mem.take(childSize)
	putUint48(child, t.pages.add(x.b))
	putUint48(child[idSize:], uint64(x.count))
	if !t.counts() {
		return child[:idSize]
	}
	return child
}

// child returns the child at an offset, and the offset of the next one. count is 0 in a tree by hash.
func (p *page) child(off int) (id uint64, count int64, next int) {
	_, v, next := p.bounds(off)
	if next-v == childSize {
		count = int64(uint48(p.b[v+idSize:]))
	}
	return uint48(p.b[v:]), count, next
}

// addCount adds d to the number of items below the child at an offset of a branch.
func (t *tree) addCount(p *page, off int, d int64) {
	t.pages.change(p)
	if !t.counts() {
		return
	}
	if !p.own {
		p.splice(off, 0, 0)
	}
	_, v, _ := p.bounds(off)
	putUint48(p.b[v+idSize:], uint48(p.b[v+idSize:])+uint64(d))
}

// count returns the number of items in a leaf, or below a branch, if the tree counts them there.
func (p *page) count() int64 {
	if !p.has(branches) {
		return int64(p.len())
	}
	return p.countBefore(len(p.b))
}

// countAt returns the number of items below the child that ends at an offset.
func countAt(b []byte, end int) int64 { return int64(binary.LittleEndian.Uint64(b[end-8:end]) >> 16) }

// countBefore returns the number of items below the children before an offset.
func (p *page) countBefore(off int) (sum int64) {
	if b := p.b; p.has(sameLengths) && b[4] == childSize {
		size := int(b[3]) + childSize
		for end := pageHead + size; end <= off; end += size {
			sum += countAt(b, end)
		}
		return sum
	}
	for at := pageHead; at < off; {
		var n int64
		_, n, at = p.child(at)
		sum += n
	}
	return sum
}

// childFor returns the offset of the last child for which after returns false. after says whether a
// child contains only items after the wanted place. It is not called for the first child.
func (p *page) childFor(after func(separator []byte) bool) int {
	off, _ := p.firstAfter(p.skip(pageHead, 1), func(separator, _ []byte) bool { return after(separator) })
	return off
}

// hashChild is the size of an item of a branch in a tree by hash.
const hashChild = hashSize + idSize

// hashAt returns the lowest hash that belongs to the i-th child, which is not the first one.
func (p *page) hashAt(i int) uint64 { return binary.BigEndian.Uint64(p.b[pageHead+i*hashChild:]) >> 8 }

// guessChild returns the number of the child to which a hash belongs if the hashes are spread evenly.
func (p *page) guessChild(hash uint64) int {
	if !p.has(sameLengths) || int(p.b[3]) != hashSize || int(p.b[4]) != idSize {
		panic(ErrFormat)
	}
	n := p.len()
	low, high := uint64(0), uint64(1<<hashBits-1) // those of the page are not known
	if n > 2 {
		low, high = p.hashAt(1), p.hashAt(n-1)
	}
	switch {
	case hash < low:
		return 0
	case hash >= high:
		return n - 1
	}
	return min(n-1, 1+int(float64(int64(hash-low))/float64(int64(high-low))*float64(n)))
}

// childOfHash returns the offset of the child to which an item with a hash belongs in a tree by hash.
func (p *page) childOfHash(hash uint64) int {
	i, n := p.guessChild(hash), p.len()
	for i+1 < n && p.hashAt(i+1) <= hash {
		i++
	}
	for i > 0 && p.hashAt(i) > hash {
		i--
	}
	return pageHead + i*hashChild
}

// childAt returns the offset of the child that contains the i-th of n items, the number of items before
// that item in the child, and the number of items in it.
func (p *page) childAt(i, n int64) (off int, rest, count int64) {
	if b := p.b; p.has(sameLengths) && b[4] == childSize {
		size := int(b[3]) + childSize
		if i > n/2 {
			for end := len(b); ; end -= size {
				count = countAt(b, end)
				n -= count
				if i >= n || end-size == pageHead {
					return end - size, i - n, count
				}
			}
		}
		for end := pageHead + size; ; end += size {
			count = countAt(b, end)
			if i < count || end == len(b) {
				return end - size, i, count
			}
			i -= count
		}
	}
	for off = pageHead; ; {
		_, count, next := p.child(off)
		if i < count || next == len(p.b) {
			return off, i, count
		}
		off, i = next, i-count
	}
}

// lastChild returns the offset of the last child.
func (p *page) lastChild() int { return p.offset(p.len() - 1) }
