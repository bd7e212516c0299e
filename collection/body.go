package collection

import (
	"bytes"
	"encoding/binary"
	"errors"
	"runtime"
	"strings"
)

// ErrFormat means that the body of a record is not a collection.
var ErrFormat = errors.New("collection: unknown format")

// IsDamage reports whether a method of an open collection has panicked with r because a page is damaged.
// Pages are not checked before they are used, so such a page may also lead to an index that is out of range.
func IsDamage(r any) bool {
	err, ok := r.(runtime.Error)
	return r == any(ErrFormat) || ok && strings.Contains(err.Error(), "out of range")
}

// common is what collections of all types have in common.
type common struct {
	trees     []*tree // a small collection has only the first one
	pages     pages
	converted bool  // see Encoding
	maxItems  int64 // see Limit
	maxSize   int
	body      []byte // from which it was opened
}

// The body of a small collection is its only page. That of a larger one is:
//
//	0   flags: large, converted
//	1   seed of the hashes    8 bytes
//	9   next page number      8 bytes
//	17  name in Pages, or 0   8 bytes
//	25  for each tree its number of items, 8 bytes, and its root: the length, 4 bytes, and the page
//
// Without a name, the other pages follow:
//
//	..  number of the other pages, 4 bytes
//	..  for each page its number, 6 bytes, and where it ends, 4 bytes
//	..  the pages
const (
	bodyHead  = 25
	treeHead  = 12
	entrySize = 10
)

// open opens a body, or an empty collection if body is nil.
func (c *common) open(body []byte) error {
	s := &c.pages
	s.reset()
	c.body = body
	c.converted = len(body) > 0 && body[0]&converted != 0
	for _, t := range c.trees {
		t.reset(s)
	}
	switch {
	case body == nil:
		c.trees[0].clear()
		return nil
	case len(body) == 0 || body[0]&^(pageFlags|converted|large) != 0:
		return ErrFormat
	case body[0]&large == 0:
		return c.trees[0].open(body)
	case len(body) < bodyHead:
		return ErrFormat
	}
	s.seed, s.next = binary.LittleEndian.Uint64(body[1:]), binary.LittleEndian.Uint64(body[9:])
	s.name = binary.LittleEndian.Uint64(body[17:])
	rest, ok := body[bodyHead:], true
	for _, t := range c.trees {
		var root []byte
		if len(rest) < 8 {
			return ErrFormat
		}
		n := int64(binary.LittleEndian.Uint64(rest))
		root, rest, ok = cutBytes(rest[8:], 1)
		if !ok || n < 0 || n == 0 && t.order != byKey {
			return ErrFormat
		}
		if err := t.open(root); err != nil {
			return err
		}
		t.n = n
	}
	if s.name == 0 {
		s.entries, s.bytes, ok = cutBytes(rest, entrySize)
	}
	if !ok {
		return ErrFormat
	}
	return nil
}

// cutBytes cuts a number of 4 bytes, and that many elements of a size after it.
func cutBytes(b []byte, size int) (elements, rest []byte, ok bool) {
	if len(b) < 4 {
		return nil, nil, false
	}
	n := int(binary.LittleEndian.Uint32(b)) * size
	b = b[4:]
	if n > len(b) {
		return nil, nil, false
	}
	return b[:n:n], b[n:], true
}

// Len returns the number of items.
func (c *common) Len() int64 { return c.trees[0].n }

// Append implements Value. The collection must not change after that.
func (c *common) Append(b []byte) []byte {
	from := len(b)
	if root := &c.trees[0].root; c.onePage() {
		b = append(b, root.b...)
		b[from] = b[from]&pageFlags | c.flags()
		return b
	}
	c.pages.write()
	return c.appendLarge(b)
}

// appendLarge appends a body with several pages, after they were written.
func (c *common) appendLarge(b []byte) []byte {
	b = c.appendHead(b)
	for _, t := range c.trees {
		b = binary.LittleEndian.AppendUint64(b, uint64(t.n))
		b = binary.LittleEndian.AppendUint32(b, uint32(len(t.root.b)))
		b = append(b, t.root.b...)
	}
	if c.pages.name != 0 {
		return b
	}
	return c.pages.append(b)
}

func (c *common) appendHead(b []byte) []byte {
	b = append(b, large|c.flags())
	b = binary.LittleEndian.AppendUint64(b, c.pages.seed)
	b = binary.LittleEndian.AppendUint64(b, c.pages.next)
	return binary.LittleEndian.AppendUint64(b, c.pages.name)
}

// onePage reports whether the body is the root of the first tree.
func (c *common) onePage() bool {
	return !c.trees[0].root.has(branches) && c.trees[len(c.trees)-1].order != byKey
}

// maxSpare bounds a buffer that a collection keeps for its next use, in bytes.
const maxSpare = 8 << 10

// Body is Append without a copy if the collection is small, or if only pages outside of the body have changed. The
// result is valid until the next Reset.
func (c *common) Body() []byte {
	root, s := &c.trees[0].root, &c.pages
	if c.onePage() {
		if !root.own {
			return c.Append(s.mem.take(len(root.b))[:0])
		}
		root.b[0] = root.b[0]&pageFlags | c.flags()
		root.own = false
		return root.b
	}
	s.write()
	if c.sameBody() {
		return c.body
	}
	size := bodyHead
	for _, t := range c.trees {
		size += treeHead + len(t.root.b)
	}
	if s.name == 0 {
		size += 4 + len(s.entries) + entrySize*len(s.changed()) + s.size()
	}
	return c.appendLarge(s.mem.take(size)[:0])
}

// sameBody reports whether appendLarge would return the body from which the collection was opened.
func (c *common) sameBody() bool {
	var head [bodyHead]byte
	rest, same := bytes.CutPrefix(c.body, c.appendHead(head[:0]))
	for _, t := range c.trees {
		root := t.root.b
		if !same || len(rest) < treeHead+len(root) || binary.LittleEndian.Uint64(rest) != uint64(t.n) ||
			binary.LittleEndian.Uint32(rest[8:]) != uint32(len(root)) {
			return false
		}
		rest, same = bytes.CutPrefix(rest[treeHead:], root) // quick if it is the same memory
	}
	return same && c.pages.name != 0 && len(rest) == 0
}

// flags returns the flags of a body that are not those of its page.
func (c *common) flags() byte {
	if c.converted {
		return converted
	}
	return 0
}

// Changed reports whether the collection was changed since it was opened.
func (c *common) Changed() bool { return c.pages.edited }

// Limit sets the number of items and the size of an item in bytes above which Encoding returns the
// name for large collections. Call it before the collection is changed. Without it, Redis's defaults
// apply.
func (c *common) Limit(items int64, size int) { c.maxItems, c.maxSize = items, size }

// added must be called when the collection has n items after one with a size was added or changed.
func (c *common) added(n int64, size int) {
	c.converted = c.converted || n > c.maxItems || size > c.maxSize
}

// encoding returns one of two names for Encoding. In Redis, a collection that was converted to the
// encoding for large ones keeps it, whatever is removed.
func (c *common) encoding(small, large string) string {
	if c.converted {
		return large
	}
	return small
}

// used returns the number of pages that were read since the collection was opened.
func (c *common) used() int { return len(c.pages.taken) }

// base returns c. Types that embed it have this method too.
func (c *common) base() *common { return c }
