package collection

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
)

// tree is a B+ tree of items. Its leaves contain the items, its branches the number of items below
// each child, so that a position is found as fast as a key. A small tree is a single leaf.
//
// The separator of an item says where it belongs. Separators are compared as bytes:
//
//	byPosition  only the position counts. They are empty, or labels: see stream_labels.go
//	byHash      the hash of the key. The items of a leaf are in no order, so a small hash or set
//	            keeps the order of insertion
//	byScore     the score, then the key
//	byKey       the key. Such a tree may be empty
type tree struct {
	order order
	flags byte // of the leaves: hasValues, integers
	pages *pages
	root  page
	n     int64 // number of items
	at    place // where insert, replace and remove work

	spare    []step // memory for the path of a walk
	edits    int    // counts the changes of items, and those of the shape
	labeled  bool   // new separators are labels
	expected expected
}

type order uint8

const (
	byPosition order = iota
	byHash
	byScore
	byKey
)

// counts reports whether the branches have the number of items below each child.
func (t *tree) counts() bool { return t.order == byPosition || t.order == byScore }

// place is a place in a tree: an item, or the end of a leaf.
type place struct {
	path []step // the branches above the leaf, from the root
	leaf *page
	off  int
}

// step is a branch, and the offset of the child below which the place is.
type step struct {
	page *page
	off  int
}

// maxDepth bounds the depth of a tree. Only a damaged one is deeper.
const maxDepth = 32

// reset removes everything. Then call open or clear.
func (t *tree) reset(pages *pages) {
	t.pages, t.n = pages, 0
	t.root.reset(nil, &pages.mem)
	t.reshape()
}

// reshape must be called when pages are added or removed. It makes remembered places invalid.
func (t *tree) reshape() {
	t.expected.forget()
	t.edits++
}

// open sets the root. If that is not the only page, the caller sets the number of items.
func (t *tree) open(root []byte) error {
	t.root.b = root
	if !t.root.checkHead(t.flags) || t.root.len() == 0 && (t.order != byKey || t.root.has(branches)) {
		return ErrFormat
	}
	t.n = int64(t.root.len())
	return nil
}

// clear makes the root an empty leaf.
func (t *tree) clear() {
	t.edits++
	t.root.splice(0, len(t.root.b), pageHead)
	copy(t.root.b, []byte{t.flags | sameLengths, 0, 0, 0, 0})
}

// down moves from a page to a leaf below it. choose returns the offset of a child.
func (t *tree) down(at *place, choose func(branch *page) (off int)) {
	for at.leaf.has(branches) {
		off := choose(at.leaf)
		at.path = append(at.path, step{at.leaf, off})
		at.leaf = t.child(at.leaf, off, len(at.path))
	}
	at.off = pageHead
}

// child returns the page below a branch.
func (t *tree) child(branch *page, off, depth int) *page {
	id, n, _ := branch.child(off)
	p := t.pages.load(id)
	if !p.dirty && !p.checkHead(t.flags) || depth > maxDepth || p.len() == 0 ||
		t.counts() && !p.has(branches) && int64(p.len()) != n {
		panic(ErrFormat)
	}
	return p
}

func (t *tree) top(at *place) { at.path, at.leaf = at.path[:0], &t.root }

// seek moves to the i-th item, or to the end of the tree. In a large tree by hash, i must be 0.
func (t *tree) seek(at *place, i int64) {
	t.top(at)
	switch {
	case i >= t.n:
		t.down(at, (*page).lastChild)
		at.off = len(at.leaf.b)
		return
	case i == 0:
		t.down(at, func(*page) int { return pageHead })
		return
	}
	n := t.n
	t.down(at, func(p *page) (off int) {
		off, i, n = p.childAt(i, n)
		return off
	})
	if i >= int64(at.leaf.len()) {
		panic(ErrFormat) // the counts are wrong
	}
	at.off = at.leaf.offset(int(i))
}

// next moves to the start of the next leaf. It returns false at the end of the tree.
func (t *tree) next(at *place) bool {
	for d := len(at.path) - 1; d >= 0; d-- {
		s := &at.path[d]
		if _, _, next := s.page.bounds(s.off); next < len(s.page.b) {
			s.off, at.path = next, at.path[:d+1]
			at.leaf = t.child(s.page, next, d+1)
			t.down(at, func(*page) int { return pageHead })
			return true
		}
	}
	return false
}

// rank returns the number of items before a place.
func (t *tree) rank(at *place) int64 {
	n := int64(at.leaf.index(at.off))
	for _, s := range at.path {
		n += s.page.countBefore(s.off)
	}
	return n
}

// find moves to the item with a key in a tree by hash. If there is none, it moves to where the item
// would be inserted.
func (t *tree) find(key []byte) (found bool) {
	t.top(&t.at)
	if t.root.has(branches) {
		if hash := t.pages.hash(key); !t.resume(slices.Index(t.expected.hashes, hash)) {
			t.down(&t.at, func(p *page) int { return p.childOfHash(hash) })
		}
	}
	t.at.off, found = t.at.leaf.find(key)
	return found
}

// random moves to a random item of a tree by hash that is not empty. All are about equally probable.
//
// A random hash leads to a leaf. Usually the part of all hashes that belongs to the leaf is as large as
// its part of the items. But if items were removed in the order of their hashes, some leaves have few
// items for many hashes. Instead of such a leaf, random takes one that randomLeaf finds.
func (t *tree) random() {
	t.top(&t.at)
	if t.root.has(branches) {
		hash := rand.Uint64() >> (64 - hashBits)
		t.down(&t.at, func(p *page) int { return p.childOfHash(hash) })
		share := float64(t.at.hashes()) / (1 << hashBits)
		if share*float64(t.n) > float64(2*t.at.leaf.len()) {
			t.randomLeaf()
		}
	}
	t.at.off = t.at.leaf.offset(rand.IntN(t.at.leaf.len()))
}

// randomLeaf moves to a leaf with a probability that is about its part of the items. A way down through
// random children finds items of small pages too often, by a factor of 1/weight. So it compares some ways,
// and prefers those of a greater weight (the Metropolis-Hastings algorithm).
func (t *tree) randomLeaf() {
	const ways = 8
	var at place
	best := 0.0
	for range ways {
		weight := 1.0
		t.top(&at)
		t.down(&at, func(p *page) int {
			weight *= float64(p.len())
			return p.offset(rand.IntN(p.len()))
		})
		weight *= float64(at.leaf.len())
		if rand.Float64()*best < weight {
			t.at, at, best = at, t.at, weight
		}
	}
}

// hashSeparator returns the separator of an item whose key has a hash.
func hashSeparator(hash uint64) (s [hashSize]byte) {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], hash)
	copy(s[:], b[8-hashSize:])
	return s
}

// insert inserts an item at the current place. Then there is no current place.
func (t *tree) insert(key, value []byte) {
	leaf, where := t.at.leaf, inside
	switch {
	case t.order == byHash:
	case t.at.off == len(leaf.b):
		where = atEnd
	case t.at.off == pageHead:
		where = atStart
	}
	t.count(1)
	leaf.insert(t.at.off, key, value)
	t.split(where)
}

// put sets the item with a key after find, which has returned found.
func (t *tree) put(key, value []byte, found bool) {
	if found {
		t.replace(key, value)
	} else {
		t.insert(key, value)
	}
}

// replace replaces the item at the current place. Then there is no current place.
func (t *tree) replace(key, value []byte) {
	t.count(0)
	t.at.leaf.replace(t.at.off, key, value)
	t.split(inside)
}

// remove removes up to n items of a leaf, from the current place on. It returns their number. Then
// there is no current place.
func (t *tree) remove(n int64) (removed int64) {
	leaf := t.at.leaf
	if t.at.off == len(leaf.b) {
		panic(ErrFormat) // the trees of a damaged sorted set differ
	}
	removed = n
	if n > 1 {
		removed = min(n, int64(leaf.len()-leaf.index(t.at.off)))
	}
	t.count(-removed)
	leaf.remove(t.at.off, int(removed))
	t.shrink()
	return removed
}

// count adds d to the number of items at the current place, and marks the leaf as changed.
func (t *tree) count(d int64) {
	t.n += d
	t.edits++
	t.pages.change(t.at.leaf)
	if d == 0 || !t.counts() {
		return
	}
	for _, s := range t.at.path {
		t.addCount(s.page, s.off, d)
	}
}
