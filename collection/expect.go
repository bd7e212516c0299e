package collection

import "slices"

// The pages of a large collection are not in the processor's caches. To wait for several of them takes
// little longer than to wait for one. So a tree finds the leaves for several items together, level by level.

// mostExpected is the number of items for which leaves are found together.
const mostExpected = 32

// expected are the leaves for items that a tree will use next. They are forgotten when a page is split or
// removed.
type expected struct {
	places  []place
	hashes  []uint64 // of the items, in a tree by hash
	touched byte     // keeps the compiler from removing reads that only fill the caches
}

func (x *expected) forget() { x.places, x.hashes = x.places[:0], x.hashes[:0] }

// many reports whether the tree is so large that its pages are not in the caches.
func (t *tree) many() bool { return t.n > sizes.cached && t.root.has(branches) }

// expect finds the leaves for keys of a tree by hash. find uses them.
func (t *tree) expect(keys [][]byte) {
	x := &t.expected
	x.forget()
	if len(keys) < 2 || !t.many() {
		return
	}
	for _, key := range keys[:min(len(keys), mostExpected)] {
		x.hashes = append(x.hashes, t.pages.hash(key))
	}
	t.descend(len(x.hashes), func(i int, p *page) int { return p.childOfHash(x.hashes[i]) })
}

// descend finds the leaves for n items. choose returns the offset of the child for the i-th one.
func (t *tree) descend(n int, choose func(i int, branch *page) (off int)) {
	x, s := &t.expected, t.pages
	all := slices.Grow(x.places[:0], n)[:n]
	x.places = all[:0] // until all are found
	for i := range all {
		t.top(&all[i])
	}
	for all[0].leaf.has(branches) { // all leaves have the same depth
		if t.order == byHash && all[0].leaf != &t.root {
			x.touch(all)
		}
		s.wanted = s.wanted[:0]
		for i := range all {
			at := &all[i]
			off := choose(i, at.leaf)
			at.path = append(at.path, step{at.leaf, off})
			id, _, _ := at.leaf.child(off)
			s.want(id)
		}
		s.loadWanted()
		for i := range all {
			at := &all[i]
			above := at.path[len(at.path)-1]
			at.leaf = t.child(above.page, above.off, len(at.path))
			s.keep(at.leaf)
		}
	}
	x.places = all
}

// touch reads the parts of large branches that childOfHash will read. These reads do not wait for one
// another.
func (x *expected) touch(all []place) {
	for i := range all {
		b := all[i].leaf.b
		x.touched += b[len(b)-1]
	}
	for i := range all {
		p := all[i].leaf
		x.touched += p.b[p.offset(p.guessChild(x.hashes[i]))]
	}
}

// resume moves to the start of the i-th expected leaf. It returns false if there is none.
func (t *tree) resume(i int) bool {
	if i < 0 || i >= len(t.expected.places) {
		return false
	}
	at := &t.expected.places[i]
	if at.leaf.has(branches) {
		panic(ErrFormat)
	}
	t.at.path, t.at.leaf, t.at.off = append(t.at.path[:0], at.path...), at.leaf, pageHead
	return true
}
