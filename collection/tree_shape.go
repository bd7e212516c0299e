package collection

import (
	"cmp"
	"slices"
)

// sizes are the numbers of bytes above which a page is split. Tests make them smaller.
var sizes = struct {
	only   int // the only page of a collection, and all leaves of lists
	leaf   int
	branch int   // eight times this in a tree by hash, whose branches rarely change
	scored int   // number of members of a sorted set with a single page
	cached int64 // number of items up to which a tree probably is in the processor's caches
}{4096, 1024, 1024, 128, 4096}

// minBranch is the number of children below which a branch is not split, however long the separators
// are.
const minBranch = 8

// A leaf by score that is left behind keeps 1/scoreRoom free. Scores change, and otherwise the first member that moves into
// each leaf would split it.
const scoreRoom = 8

// where says where in its page an item was inserted. Many collections grow at one end. Then a page
// there is split so that the other pages are full.
type where uint8

const (
	inside where = iota
	atStart
	atEnd
)

// limit returns the size above which a page is split.
func (t *tree) limit(p *page) int {
	switch {
	case p.has(branches):
		return t.branchLimit()
	case p == &t.root && t.order != byKey, t.order == byPosition:
		return sizes.only
	}
	return sizes.leaf
}

func (t *tree) branchLimit() int {
	if t.order == byHash {
		return 8 * sizes.branch
	}
	return sizes.branch
}

func (t *tree) tooLarge(p *page) bool {
	switch n := p.len(); {
	case p.has(branches):
		return len(p.b) > t.limit(p) && n >= minBranch
	case p == &t.root && t.order == byScore && n > sizes.scored:
		return true
	default:
		return len(p.b) > t.limit(p) && n > 1
	}
}

// split splits the current leaf if it is too large, and then the branches above it.
func (t *tree) split(w where) {
	p := t.at.leaf
	for d := len(t.at.path) - 1; t.tooLarge(p); d-- {
		parts := t.divide(p, w)
		if len(parts) == 1 {
			return
		}
		t.reshape()
		if p == &t.root {
			t.grow(parts)
			return
		}
		s := t.at.path[d]
		i, n := s.page.index(s.off), s.page.len()
		if w == atStart && i > 0 || w == atEnd && i < n-1 {
			w = inside
		}
		t.addCount(s.page, s.off, parts[0].count-p.count())
		p.b, p.own = parts[0].b, true
		for j, x := range parts[1:] {
			s.page.insert(s.page.offset(i+1+j), x.separator, t.add(x))
		}
		p = s.page
	}
}

// grow makes the parts of the root its children. If they are too many, it adds branches between them.
func (t *tree) grow(parts []part) {
	for {
		children, size := make([]item, len(parts)), 0
		for i, x := range parts {
			children[i] = item{key: x.separator, value: t.add(x)}
			size += children[i].size()
		}
		children[0].key = make([]byte, len(children[1].key)) // so that all may have the same length
		limit := t.branchLimit()
		if size <= limit || len(children) < 2*minBranch {
			t.root.b, t.root.own = pack(&t.pages.mem, branches|hasValues, children), true
			return
		}
		size = max(size/(size/(limit*3/4)+1), size/len(children)*minBranch)
		parts = t.pack(branches|hasValues, children, size, inside)
	}
}

// part is a part of a page that was split.
type part struct {
	separator []byte // greater than the separators of all items before, not greater than those of its items
	b         []byte
	count     int64 // number of items in it or below it
}

// divide returns the parts into which to split a page. There is only one if the separators of all
// items are equal.
func (t *tree) divide(p *page, w where) []part {
	items, flags := p.items(0), t.flags
	if p.has(branches) {
		flags = branches | hasValues
	} else if t.order == byHash {
		for i := range items {
			items[i].hash = t.pages.hash(items[i].key)
		}
		slices.SortFunc(items, func(a, b item) int { return cmp.Compare(a.hash, b.hash) })
	}
	size, w := t.sizeOfParts(p, items, w)
	return t.pack(flags, items, size, w)
}

// pack returns pages with items, each with items of about a size.
func (t *tree) pack(flags byte, items []item, size int, w where) []part {
	parts := make([]part, 1, 2)
	from, sum := 0, 0
	few := 1 // items of the part at the end where the page grows
	if t.order == byScore && flags&branches == 0 {
		few += len(items) / scoreRoom
	}
	for i := range items {
		x := items[i].size()
		// A branch keeps several children, however long their separators are. Otherwise each split adds a level.
		full := sum+x/2 > size && (flags&branches == 0 || i-from >= minBranch/2)
		if w != inside {
			full = w == atStart && i == few || w == atEnd && i == len(items)-few
		}
		if i > from && full {
			if s, ok := t.separator(flags, &items[i-1], &items[i]); ok {
				parts[len(parts)-1].fill(&t.pages.mem, flags, items[from:i])
				parts = append(parts, part{separator: s})
				from, sum = i, 0
			}
		}
		sum += x
	}
	parts[len(parts)-1].fill(&t.pages.mem, flags, items[from:])
	return parts
}

// sizeOfParts returns the sum of the sizes of the items that each part of a page should have. If the
// page is much too large, all parts should have the same size.
func (t *tree) sizeOfParts(p *page, items []item, w where) (size int, _ where) {
	limit := sizes.leaf
	if t.order == byPosition || p.has(branches) {
		limit = t.limit(p)
	}
	if len(p.b) > 2*limit {
		w = inside
	}
	for i := range items {
		size += items[i].size()
	}
	return size / max(len(p.b)/(limit*3/4)+1, 2), w
}

func (x *part) fill(mem *arena, flags byte, items []item) {
	x.b = pack(mem, flags, items)
	p := page{b: x.b}
	x.count = p.count()
}

// separator returns the separator between two adjacent items of a page with flags. ok is false if they must
// stay together.
func (t *tree) separator(flags byte, a, b *item) (s []byte, ok bool) {
	switch {
	case flags&branches != 0, t.order == byKey:
		return b.key, true
	case t.order == byHash:
		s := hashSeparator(b.hash)
		return s[:], a.hash != b.hash
	case t.order == byScore:
		return scoreBetween(a, b), true
	}
	return t.labelFor(b.key), true
}

// shrink removes the current leaf if it is empty, or merges it with a neighbour if both are small.
// Then it does the same with the branches above it. A tree by hash never becomes a single leaf
// again, because scans continue at a hash.
func (t *tree) shrink() {
	p := t.at.leaf
	for d := len(t.at.path) - 1; d >= 0; d-- {
		s := t.at.path[d]
		if p.len() == 0 {
			t.reshape()
			t.pages.free(p.id)
			t.pages.change(s.page)
			s.page.remove(s.off, 1)
		} else if len(p.b) > t.limit(p)/4 || !t.merge(s) {
			return
		}
		p = s.page
	}
	t.lower()
}

// merge merges the child at a step with the one after or before it, unless the result is large.
func (t *tree) merge(s step) bool {
	n := s.page.len()
	if n == 1 {
		return false
	}
	i := min(s.page.index(s.off), n-2)
	left := s.page.offset(i)
	_, _, right := s.page.bounds(left)
	a, b := t.child(s.page, left, 0), t.child(s.page, right, 0)
	if len(a.b)+len(b.b) > t.limit(a)*3/4 {
		return false
	}
	flags, items := t.flags, b.appendItems(a.items(b.len()))
	if a.has(branches) {
		flags = branches | hasValues
		items[a.len()].key, _, _ = s.page.item(right)
	}
	t.reshape()
	t.pages.change(a)
	t.addCount(s.page, left, b.count())
	s.page.remove(right, 1)
	a.b, a.own = pack(a.mem, flags, items), true
	t.pages.free(b.id)
	return true
}

// lower removes the root while it has only one child and that is a branch.
func (t *tree) lower() {
	r := &t.root
	for r.has(branches) && r.len() == 1 {
		id, _, _ := r.child(pageHead)
		p := t.pages.load(id)
		if !p.has(branches) {
			return
		}
		t.reshape()
		r.b, r.own = p.b, false
		t.pages.free(id)
	}
	if r.len() == 0 {
		t.clear()
	}
}
