package replica

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// A large collection has pages outside of its record: see collection.Pages. Each is an entry of its
// own in pageSpace, named after the collection and the page, 8 bytes each. The lowest bits of the
// collection's name are the slot of all its pages. It does not change, so RENAME moves no page. A large
// string may have such pages too: see txn_string_pages.go.
const slotMask = engine.Slots - 1

// PageName is the length of a page's name.
const PageName = 16

// pageID identifies a page by the name of its collection and its number.
type pageID struct{ name, page uint64 }

// key returns the key of the page's entry. Its name is appended to b.
func (id pageID) key(b []byte) (k engine.Key, _ []byte) {
	b = id.setKey(&k, b)
	return k, b
}

// setKey is key without a copy of the result.
func (id pageID) setKey(k *engine.Key, b []byte) []byte {
	from := len(b)
	b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, id.name), id.page)
	name := b[from:len(b):len(b)]
	k.Slot = uint16(id.name & slotMask)
	k.Space = pageSpace
	k.Hash = engine.Hash(name)
	k.Name = name
	return b
}

// pagesFlag is added to the type in an entry's meta if the value has pages outside of its record.
const pagesFlag = 0x80

func hasPages(m *engine.Meta) bool { return hashOf(m) == 0 && m[8]&pagesFlag != 0 }

// HasPages reports whether a value is a collection with pages outside of its record.
func HasPages(kind record.Type, body []byte) bool {
	name, _ := collection.NameOf(body)
	return name != 0 && kind != record.String
}

// typeNumber returns the number for a value's type in the meta of its entry.
func typeNumber(kind record.Type, body []byte) uint64 {
	if HasPages(kind, body) {
		return uint64(kind) | pagesFlag
	}
	return uint64(kind)
}

// pageChange is the change of a page.
type pageChange struct {
	id  pageID
	ref uint32 // of the page's entry: see engine.Entry
	b   []byte // nil if the page is removed
}

// pageChanges are the changes of a transaction, in the order of the IDs.
type pageChanges struct {
	all   []pageChange
	names []byte // memory for the names of keys

	keys    []engine.Key // memory for ReadAll
	entries []engine.Entry
}

func (p *pageChanges) reset() {
	if cap(p.all) > keepKeys {
		*p = pageChanges{}
	}
	clear(p.all)
	p.all, p.names = p.all[:0], p.names[:0]
}

// find returns where the change of a page is or belongs.
func (p *pageChanges) find(id pageID) (i int, ok bool) {
	if n := len(p.all); n == 0 || p.all[n-1].id.name == id.name && p.all[n-1].id.page < id.page {
		return n, false // a collection writes its pages in this order
	}
	return slices.BinarySearchFunc(p.all, id, func(c pageChange, id pageID) int {
		return cmp.Or(cmp.Compare(c.id.name, id.name), cmp.Compare(c.id.page, id.page))
	})
}

// txnPages implements collection.Pages. It keeps the changed pages until the transaction has decided.
type txnPages Txn

// Pages returns the pages of the collections in a transaction. They may only be used in Decide. If a
// page cannot be had now, Read panics, and Decide must return: see Again.
func (t *Txn) Pages() collection.Pages { return (*txnPages)(t) }

// Name implements collection.Pages.
func (p *txnPages) Name() uint64 {
	slot := p.eng.Keys[0].Slot
	if p.draft != nil {
		slot = p.draft.pageSlot
	}
	return max(p.store.random()&^slotMask, engine.Slots) | uint64(slot)
}

const missingPage = "replica: a page is missing, so Decide must be called again"

// Read implements collection.Pages.
func (p *txnPages) Read(name, page uint64) (b []byte, ref uint32) {
	b, ref, own := p.read(pageID{name, page})
	if !own && p.eng.Again() {
		panic(missingPage)
	}
	return b, ref
}

// read is Read without a panic: see Txn.Again. own says that the transaction has written the page.
func (p *txnPages) read(id pageID) (b []byte, ref uint32, own bool) {
	if len(p.pages.all) > 0 {
		if i, ok := p.pages.find(id); ok {
			return p.pages.all[i].b, p.pages.all[i].ref, true
		}
	}
	var k engine.Key
	p.pages.names = id.setKey(&k, p.pages.names)
	e, ok := p.eng.Peek(k)
	if ok {
		p.pages.names = p.pages.names[:len(p.pages.names)-PageName]
	}
	return e.Value, e.Ref, false
}

// aheadFrom is Ahead for consecutive pages.
func (p *txnPages) aheadFrom(name, first, last uint64) {
	if p.trying { // as in Ahead
		return
	}
	pages := make([]uint64, 0, last+1-first)
	for page := first; page <= last; page++ {
		pages = append(pages, page)
	}
	p.Ahead(name, pages)
}

// Ahead implements collection.Pages.
func (p *txnPages) Ahead(name uint64, pages []uint64) {
	if p.trying { // it must not wait for a disk anyway
		return
	}
	p.eng.Ahead(func(yield func(engine.Key) bool) {
		var b [PageName]byte
		for _, page := range pages {
			if k, _ := (pageID{name, page}).key(b[:0]); !yield(k) {
				return
			}
		}
	})
}

// ReadAll implements collection.Pages.
func (p *txnPages) ReadAll(name uint64, pages []uint64, to []collection.Stored) {
	x := &p.pages
	if len(x.all) > 0 {
		readEach(p, name, pages, to)
		return
	}
	n, from := len(pages), len(x.names)
	x.keys, x.entries = slices.Grow(x.keys[:0], n)[:n], slices.Grow(x.entries[:0], n)[:n]
	for i, page := range pages {
		x.names = pageID{name, page}.setKey(&x.keys[i], x.names)
	}
	if !p.eng.PeekAll(x.keys, x.entries) {
		panic(missingPage)
	}
	for i := range x.entries {
		to[i].Bytes, to[i].Ref = x.entries[i].Value, x.entries[i].Ref
	}
	clear(x.entries)
	x.names = x.names[:from]
}

// readEach implements ReadAll with Read.
func readEach(p collection.Pages, name uint64, pages []uint64, to []collection.Stored) {
	for i, page := range pages {
		to[i].Bytes, to[i].Ref = p.Read(name, page)
	}
}

// Write implements collection.Pages.
func (p *txnPages) Write(name, page uint64, ref uint32, b []byte) {
	id := pageID{name, page}
	i, ok := p.pages.find(id)
	if !ok {
		p.pages.all = slices.Insert(p.pages.all, i, pageChange{id: id, ref: ref})
	}
	p.pages.all[i].b = b
}

// savePages adds the changes of pages to the engine's transaction, after those of the keys. It returns
// false if Decide must be called again.
func (t *Txn) savePages(e *engine.Txn) bool {
	name, used := uint64(0), false
	for i := range t.pages.all {
		p := &t.pages.all[i]
		if p.id.name != name {
			name, used = p.id.name, t.uses(p.id.name)
		}
		if !used {
			continue // the value was removed again; removedPages frees what was stored before
		}
		var k engine.Key
		t.pages.names = p.id.setKey(&k, t.pages.names)
		n, ok := e.Add(&k, p.ref)
		if !ok {
			return false
		}
		c := &e.New[n]
		c.Action, c.Body, c.Varies = engine.Put, p.b, true
		if p.b == nil {
			c.Action = engine.Delete
		}
	}
	removed, ok := t.removedPages(e)
	for name, next := range removed {
		ok = ok && also(e, garbageKey(name), noteOf(name, next))
		if ok {
			t.frees = true
		}
	}
	return ok
}

// uses reports whether a changed key has the pages with a name at the end of the transaction.
func (t *Txn) uses(name uint64) bool {
	for i := range t.vals {
		if v := &t.vals[i]; v.changed && v.holds(name) {
			return true
		}
	}
	return false
}

// holds reports whether the pages of the value have this name, which is not 0.
func (v *val) holds(name uint64) bool {
	n, _ := v.pages()
	return n == name
}

// PagesOf returns the name of the pages that key i's value has outside of its record, and a number above all of theirs.
// The name is 0 if there are none.
func (t *Txn) PagesOf(i int) (name, next uint64) { return t.vals[i].pages() }

func (v *val) pages() (name, next uint64) {
	switch {
	case v.paged():
		return v.paging.Name, v.paging.Next()
	case v.found && v.kind != record.String:
		return collection.NameOf(v.data)
	}
	return 0, 0
}

// also adds the change of another entry to a transaction.
func also(e *engine.Txn, k engine.Key, c engine.Change) bool {
	i, ok := e.More(k)
	if ok {
		e.New[i] = c
	}
	return ok
}

// removedPages returns the names of the pages that the transaction removes, with the numbers of
// their next pages. A value that only gets another key is not removed. It also updates the notes
// of the changed keys. ok is false if Decide must be called again.
func (t *Txn) removedPages(e *engine.Txn) (names map[uint64]uint64, ok bool) {
	var buffer [8]uint64
	kept := buffer[:0]
	for i := range t.vals {
		c, name, next := &e.New[i], uint64(0), uint64(0)
		had := e.Old[i].Found && hasPages(&e.Old[i].Meta)
		if c.Action == engine.Keep || !had && !hasPages(&c.Meta) {
			continue
		}
		if hasPages(&c.Meta) {
			name, next = t.vals[i].pages()
			kept = append(kept, name)
		}
		oldName, oldNext, ok := t.vals[i].name, t.vals[i].next, true
		if had && oldName == 0 {
			oldName, oldNext, ok = readNote(e, t.noteKey(i))
		}
		if ok && (oldName != name || oldNext != next) {
			ok = writeNote(e, t.noteKey(i), name, next)
		}
		if !ok {
			return nil, false
		}
		if oldName != 0 && oldName != name {
			if names == nil {
				names = make(map[uint64]uint64)
			}
			names[oldName] = oldNext
		}
	}
	for _, name := range kept {
		delete(names, name)
	}
	return names, true
}
