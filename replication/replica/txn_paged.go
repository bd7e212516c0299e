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
// collection's name are the slot of all its pages. It does not change, so RENAME moves no page.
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

// HasPages reports whether a value has pages outside of its record.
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
	return max(p.store.random()&^slotMask, engine.Slots) | uint64(p.eng.Keys[0].Slot)
}

const missingPage = "replica: a page is missing, so Decide must be called again"

// Read implements collection.Pages.
func (p *txnPages) Read(name, page uint64) (b []byte, ref uint32) {
	id := pageID{name, page}
	if len(p.pages.all) > 0 {
		if i, ok := p.pages.find(id); ok {
			return p.pages.all[i].b, p.pages.all[i].ref
		}
	}
	var k engine.Key
	k, p.pages.names = id.key(p.pages.names)
	e, ok := p.eng.Peek(k)
	if !ok {
		panic(missingPage)
	}
	p.pages.names = p.pages.names[:len(p.pages.names)-len(k.Name)]
	return e.Value, e.Ref
}

// Ahead implements collection.Pages.
func (p *txnPages) Ahead(name uint64, pages []uint64) {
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
			continue // the collection was removed again; removedPages frees what was stored before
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

// uses reports whether a changed key has the collection with a name at the end of the transaction.
func (t *Txn) uses(name uint64) bool {
	return slices.ContainsFunc(t.vals, func(v val) bool { return v.changed && v.holds(name) })
}

// holds reports whether the value is the collection whose pages have this name.
func (v *val) holds(name uint64) bool {
	if !v.found || v.kind == record.String {
		return false
	}
	n, _ := collection.NameOf(v.data)
	return n == name
}

// also adds the change of another entry to a transaction.
func also(e *engine.Txn, k engine.Key, c engine.Change) bool {
	i, ok := e.More(k)
	if ok {
		e.New[i] = c
	}
	return ok
}

// removedPages returns the names of the collections that the transaction removes, with the numbers of
// their next pages. A collection that only gets another key is not removed. It also updates the notes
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
			name, next = collection.NameOf(c.Body)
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
