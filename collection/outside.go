package collection

import (
	"bytes"
	"encoding/binary"
)

// Pages stores the pages of large collections outside of their bodies, under the name of the
// collection and the number of the page. Its methods may panic. Then the collections that use it
// must not be used any more.
type Pages interface {
	// Name returns a name for the pages of another collection. It is not 0.
	Name() uint64
	// Read returns a page, or nil if it does not exist. ref says where the page is, and is passed to Write.
	// It is 0 if that is not known.
	Read(name, page uint64) (b []byte, ref uint32)
	// Write stores a page, or removes it if b is nil. b does not change before the end of the transaction.
	Write(name, page uint64, ref uint32, b []byte)
	// Ahead announces pages that will be read. They are only valid during the call.
	Ahead(name uint64, pages []uint64)
	// ReadAll is Read for a few pages at once. It sets to[i] to pages[i].
	ReadAll(name uint64, pages []uint64, to []Stored)
}

// Stored is what Pages.Read returns.
type Stored struct {
	Bytes []byte
	Ref   uint32
}

// mostInside is the size of all pages together up to which they are stored in the body, in bytes. They stay there only
// until the collection is changed again, because each change would copy all of them. Tests make it smaller.
var mostInside = 16 << 10

// Use sets where the pages of the collection are stored if it is large. Call it after the collection
// was opened. Without it, they are stored in its body.
func (c *common) Use(store Pages) { c.pages.store = store }

// NameOf returns the name of the pages of a body, and a number that is greater than those of all its
// pages. The name is 0 if all pages are in the body.
func NameOf(body []byte) (name, next uint64) {
	if len(body) < bodyHead || body[0]&large == 0 {
		return 0, 0
	}
	return binary.LittleEndian.Uint64(body[17:]), binary.LittleEndian.Uint64(body[9:])
}

func (s *pages) read(id uint64) (b []byte, ref uint32) {
	if s.store == nil {
		panic(ErrFormat)
	}
	return s.store.Read(s.name, id)
}

// write stores the changed pages outside of the body, if they belong there.
func (s *pages) write() {
	switch {
	case s.store == nil:
	case s.name != 0:
		for _, p := range s.changed() {
			p.own = false
			if p.b == nil || !bytes.Equal(p.b, p.was) { // the counts of a branch stay if an item moves below it
				s.store.Write(s.name, p.id, p.ref, p.b)
				p.was = nil
			}
		}
	case s.edited && len(s.bytes) > 0, s.size() > mostInside:
		name := s.store.Name()
		s.all(func(id uint64, b []byte) { s.store.Write(name, id, 0, b) })
		s.name, s.entries, s.bytes = name, nil, nil
	}
}

// size returns the size of the pages in the body. Replaced pages count too.
func (s *pages) size() int {
	n := len(s.bytes)
	for _, p := range s.changed() {
		n += len(p.b)
	}
	return n
}

// Inline moves all pages into the body, so that it can be stored under another key too.
func (c *common) Inline() {
	s := &c.pages
	if s.name == 0 {
		return
	}
	for _, t := range c.trees {
		t.each(&t.root, 1, s.change)
	}
	s.name, s.store = 0, nil
}

// each calls f for all pages below a page.
func (t *tree) each(p *page, depth int, f func(p *page)) {
	if !p.has(branches) {
		return
	}
	t.announce(p, pageHead)
	for off := pageHead; off < len(p.b); {
		child := t.child(p, off, depth)
		f(child)
		t.each(child, depth+1, f)
		_, _, off = p.child(off)
	}
}
