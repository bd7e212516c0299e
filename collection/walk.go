package collection

import "encoding/binary"

// walk calls f for the items from the i-th on, until it returns false.
func (t *tree) walk(i int64, f func(key, value []byte) bool) {
	at := t.borrowPlace()
	defer t.returnPlace(&at)
	var announced *page
	for t.seek(&at, i); ; {
		for at.off < len(at.leaf.b) {
			key, value, next := at.leaf.item(at.off)
			if !f(key, value) {
				return
			}
			at.off = next
		}
		t.pages.leave(at.leaf)
		if !t.next(&at) {
			return
		}
		if branch := at.path[len(at.path)-1].page; branch != announced {
			announced = branch
			t.ahead(&at)
		}
	}
}

// borrowPlace returns a place for a walk, during which the tree may be used in other ways.
func (t *tree) borrowPlace() (at place) {
	at.path, t.spare = t.spare, nil
	return at
}

func (t *tree) returnPlace(at *place) { t.spare = at.path }

// ahead announces the leaves that follow below the same branch.
func (t *tree) ahead(at *place) {
	above := at.path[len(at.path)-1]
	t.announce(above.page, above.off)
}

// announce announces the children of a branch from an offset on.
func (t *tree) announce(branch *page, from int) {
	s := t.pages
	if s.name == 0 || s.store == nil {
		return
	}
	pages := s.wanted[:0]
	for off := from; off < len(branch.b); {
		id, _, next := branch.child(off)
		pages, off = append(pages, id), next
	}
	s.wanted = pages
	s.store.Ahead(s.name, pages)
}

// walkBack calls f for the items from the i-th back to the first one, until it returns false.
func (t *tree) walkBack(i int64, f func(key, value []byte) bool) {
	at := t.borrowPlace()
	defer t.returnPlace(&at)
	var buffer [256]int
	for i >= 0 {
		t.seek(&at, i)
		offsets := buffer[:0]
		for off := pageHead; off <= at.off; {
			offsets = append(offsets, off)
			_, _, off = at.leaf.bounds(off)
		}
		for j := len(offsets) - 1; j >= 0; j-- {
			if key, value, _ := at.leaf.item(offsets[j]); !f(key, value) {
				return
			}
		}
		i -= int64(len(offsets))
	}
}

// item returns the i-th item.
func (t *tree) item(i int64) (key, value []byte) {
	t.seek(&t.at, i)
	key, value, _ = t.at.leaf.item(t.at.off)
	return key, value
}

// scan calls f for at least count items of a tree by hash, or for all that are left. The cursor is
// the hash to start from. It returns the next one, or 0 at the end. Only whole leaves are left out or
// passed, so a single leaf is passed at once.
func (t *tree) scan(cursor uint64, count int64, f func(key, value []byte)) (next uint64) {
	if !t.root.has(branches) {
		cursor = 0
	}
	var at place
	for {
		t.top(&at)
		t.down(&at, func(p *page) int { return p.childOfHash(cursor) })
		for at.off < len(at.leaf.b) {
			key, value, next := at.leaf.item(at.off)
			if cursor == 0 || t.pages.hash(key) >= cursor {
				f(key, value)
				count--
			}
			at.off = next
		}
		cursor = at.nextHash()
		if cursor == 0 || count <= 0 {
			return cursor
		}
	}
}

// nextHash returns the lowest hash that belongs to the next leaf, or 0 if there is none.
func (at *place) nextHash() uint64 {
	for d := len(at.path) - 1; d >= 0; d-- {
		p := at.path[d].page
		if _, _, next := p.bounds(at.path[d].off); next < len(p.b) {
			return p.lowestHash(next)
		}
	}
	return 0
}

// hashes returns the number of hashes that belong to the leaf.
func (at *place) hashes() uint64 {
	low, high := uint64(0), at.nextHash()
	if high == 0 {
		high = 1 << hashBits
	}
	for d := len(at.path) - 1; d >= 0 && low == 0; d-- {
		if s := at.path[d]; s.off > pageHead {
			low = s.page.lowestHash(s.off)
		}
	}
	return high - low
}

// lowestHash returns the lowest hash that belongs to the child at an offset, which is not the first one.
func (p *page) lowestHash(off int) uint64 {
	var b [8]byte
	k, v, _ := p.bounds(off)
	copy(b[8-hashSize:], p.b[k:v])
	return binary.BigEndian.Uint64(b[:])
}
