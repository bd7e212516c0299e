package collection

import (
	"bytes"
	"errors"
	"fmt"
	"math"

	"github.com/zeebo/xxh3"
)

// Check implements Value.
func (c *common) Check(used func(page uint64)) (err error) {
	defer recoverFormat(&err)
	k := checker{pages: &c.pages, seen: map[uint64]bool{}}
	sums := make([]uint64, len(c.trees))
	for i, t := range c.trees {
		if t.root.b == nil {
			continue // the tree by member of a small sorted set
		}
		k.tree, k.last, k.sum = t, nil, 0
		n, err := k.page(&t.root, 0, nil, nil)
		if err == nil && n != t.n {
			err = fmt.Errorf("there are %d items, but %d are counted", n, t.n)
		}
		if err != nil {
			return err
		}
		sums[i] = k.sum
	}
	if c.trees[0].root.has(branches) && len(sums) == 2 && sums[0] != sums[1] {
		return errors.New("the members have other scores in the order of scores")
	}
	if used != nil {
		for id := range k.seen {
			used(id)
		}
	}
	return nil
}

// recoverFormat makes a function return ErrFormat that has panicked with it.
func recoverFormat(err *error) {
	if r := recover(); r == any(ErrFormat) {
		*err = ErrFormat
	} else if r != nil {
		panic(r)
	}
}

// checker checks the trees of a collection: the counts, the order of the items and separators, and that
// no page has two parents.
type checker struct {
	pages *pages
	tree  *tree
	seen  map[uint64]bool
	last  []byte // the separator of the item before, in a tree by score
	sum   uint64 // of the hashes of all items of the tree
}

// page checks a page whose items have separators from low on and below high, where nil is no limit. It
// returns the number of items.
func (c *checker) page(p *page, depth int, low, high []byte) (n int64, err error) {
	switch {
	case len(p.b) == 0:
		return 0, fmt.Errorf("page %d is missing", p.id)
	case !p.check(c.tree.flags), depth > maxDepth:
		return 0, fmt.Errorf("page %d is damaged", p.id)
	case !p.has(branches):
		return int64(p.len()), c.leaf(p, low, high)
	}
	for off := pageHead; off < len(p.b); {
		id, count, next := p.child(off)
		if id == 0 || id >= c.pages.next {
			return 0, fmt.Errorf("page %d has a number that is not in use", id)
		}
		if c.seen[id] {
			return 0, fmt.Errorf("page %d has two parents", id)
		}
		c.seen[id] = true
		from, to := low, high
		if off > pageHead {
			from = p.keyAt(off)
		}
		if next < len(p.b) {
			to = p.keyAt(next)
		}
		m, err := c.page(c.pages.load(id), depth+1, from, to)
		if err != nil {
			return 0, err
		}
		if m == 0 || m != count && c.tree.counts() {
			return 0, fmt.Errorf("page %d has %d items, but page %d counts %d", id, m, p.id, count)
		}
		n, off = n+m, next
	}
	return n, nil
}

// keyAt returns the key at an offset as it is stored.
func (p *page) keyAt(off int) []byte {
	k, v, _ := p.bounds(off)
	return p.b[k:v:v]
}

// leaf checks the items of a leaf.
func (c *checker) leaf(p *page, low, high []byte) error {
	t := c.tree
	if t.order == byPosition {
		return nil
	}
	unique := t.order == byHash || p == &t.root
	var names map[string]bool
	if unique {
		names = make(map[string]bool, p.len())
	}
	text := page{b: p.b} // so that the memory for integers is not kept
	for off := pageHead; off < len(p.b); {
		_, v, next := p.bounds(off)
		key, value, _ := text.item(off)
		text.text = text.text[:0]
		s, err := c.separator(key, p.b[v:next], low != nil || high != nil)
		switch {
		case err != nil:
			return fmt.Errorf("page %d: %w", p.id, err)
		case unique && names[string(key)]:
			return fmt.Errorf("page %d has %.80q twice", p.id, key)
		case low != nil && bytes.Compare(s, low) < 0, high != nil && bytes.Compare(s, high) >= 0:
			return fmt.Errorf("%.80q is in page %d, where it does not belong", key, p.id)
		case p.has(integers) && off > pageHead && bytes.Compare(p.keyAt(off-int(p.b[3])), p.keyAt(off)) >= 0:
			return fmt.Errorf("the integers in page %d are not ascending", p.id)
		}
		if unique {
			names[string(key)] = true
		}
		c.sum += xxh3.HashSeed(key, xxh3.Hash(bytes.TrimRight(value, "\x00"))) // see pad
		off = next
	}
	return nil
}

// separator returns the separator of an item, if that is needed. In a tree by score or by key, it must be greater
// than the one before.
func (c *checker) separator(key, value []byte, needed bool) (s []byte, err error) {
	if c.tree.order == byHash {
		if !needed {
			return nil, nil
		}
		h := hashSeparator(c.pages.hash(key))
		return h[:], nil
	}
	s = make([]byte, 0, 8+len(key))
	if c.tree.order == byScore {
		score := math.NaN()
		if len(value) <= 8 {
			score = readScore(value)
		}
		if score != score {
			return nil, fmt.Errorf("%.80q has no valid score", key)
		}
		s = appendSortable(s, score)
	}
	s = append(s, key...)
	if c.last != nil && bytes.Compare(c.last, s) >= 0 {
		return nil, fmt.Errorf("%.80q comes after a greater member", key)
	}
	c.last = s
	return s, nil
}
