package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// Check reads all collections and all strings in pages of a stopped store, and passes each fault to report: a value
// that is damaged or lacks a page, and pages that belong to none. It returns an error if it cannot read all
// entries. Then it does not look for such pages.
func Check(r engine.Reader, report func(fault string)) error {
	c := checker{reader: r, report: report, owners: map[uint64]*owner{}, order: inOrder}
	var errs []error
	errs = append(errs, r.Each(orderKey().Slot, orderSpace, func(_ engine.Key, m engine.Meta) {
		c.order = orderIn(m)
		if !c.order.valid() {
			report("the order of the databases is damaged")
			c.order = inOrder
		}
	}))
	var damaged damagedSlots
	for at := range everyRegion {
		err := c.region(at.slot(), at.space())
		if at.space() == 0 {
			err = errors.Join(err, c.region(at.slot(), loggedSpace))
		}
		if err != nil && damaged.add(at) {
			errs = append(errs, err)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	if err := c.notes(); err != nil {
		return err
	}
	return c.orphans()
}

// checker is the state of Check.
type checker struct {
	reader engine.Reader
	report func(fault string)
	owners map[uint64]*owner // by the name of the pages
	order  order             // of the databases
	err    error             // why the last page could not be read
}

// owner is a value with pages outside of its record, or a note of one.
type owner struct {
	key     string // as faults call it
	next    uint64 // all its pages have lower numbers
	pages   numbers
	exists  bool // there is a record
	noted   bool
	damaged bool // so it may have more pages
	removed bool // the sweep is freeing the pages
}

// numbers is a set.
type numbers map[uint64]uint64

func (s numbers) add(n uint64)      { s[n/64] |= 1 << (n % 64) }
func (s numbers) has(n uint64) bool { return s[n/64]&(1<<(n%64)) != 0 }

func (s numbers) count() (n int) {
	for _, word := range s {
		n += bits.OnesCount64(word)
	}
	return n
}

// nameOf returns what faults call a key.
func (c *checker) nameOf(k *engine.Key) string {
	if d := c.order.database(k.Space); d != 0 {
		return fmt.Sprintf("key %.80q of database %d", k.Name, Unspread(d))
	}
	return fmt.Sprintf("key %.80q", k.Name)
}

// region checks the collections and the strings in pages of a slot in a space.
func (c *checker) region(slot uint16, space uint8) error {
	var keys []engine.Key
	err := c.reader.Each(slot, space, func(k engine.Key, m engine.Meta) {
		if typeOf(&m) != record.String || hasPages(&m) {
			k.Name = append([]byte(nil), k.Name...)
			keys = append(keys, k)
		}
	})
	for i := range keys {
		c.key(&keys[i])
	}
	return err
}

// key checks a collection or a string in pages.
func (c *checker) key(k *engine.Key) {
	var x record.Collection
	var v collection.Value
	e, err := c.reader.Get(*k)
	if err == nil && typeOf(&e.Meta) == record.String {
		c.pagedString(k, &e)
		return
	}
	if err == nil {
		x, err = record.DecodeCollection(e.Value)
	}
	if err == nil {
		v, err = OpenCollection(x.Type, x.Body)
	}
	if err != nil {
		c.report(fmt.Sprintf("%s: the record is damaged: %v", c.nameOf(k), err))
		return
	}
	var pages numbers
	if HasPages(x.Type, x.Body) {
		name, next := collection.NameOf(x.Body)
		o := c.own(k, name, next)
		if o == nil {
			return
		}
		pages = o.pages
		v.(interface{ Use(collection.Pages) }).Use(c)
	}
	c.err = nil
	err = v.Check(func(page uint64) {
		if pages != nil {
			pages.add(page)
		}
	})
	err = errors.Join(err, c.err)
	if err != nil {
		c.report(fmt.Sprintf("%s: %v", c.nameOf(k), err))
		if name, _ := collection.NameOf(x.Body); pages != nil {
			c.owners[name].damaged = true
		}
	}
}

// own notes that a key has the pages with a name. It returns nil if another key has them.
func (c *checker) own(k *engine.Key, name, next uint64) *owner {
	if o := c.owners[name]; o != nil {
		c.report(fmt.Sprintf("%s has the same pages as %s", c.nameOf(k), o.key))
		return nil
	}
	c.owners[name] = &owner{key: c.nameOf(k), next: next, pages: numbers{}, exists: true}
	return c.owners[name]
}

// pagedString checks a string in pages.
func (c *checker) pagedString(k *engine.Key, e *engine.Entry) {
	s, err := decodeStored(e)
	if err != nil {
		c.report(fmt.Sprintf("%s: the record is damaged: %v", c.nameOf(k), err))
		return
	}
	o := c.own(k, s.paging.Name, s.paging.Next())
	if o == nil {
		return
	}
	for page := uint64(1); page < o.next; page++ {
		o.pages.add(page)
	}
	if err := s.read(c.reader, func([]byte) {}); err != nil {
		c.report(fmt.Sprintf("%s: %v", c.nameOf(k), err))
	}
}

// Read implements collection.Pages.
func (c *checker) Read(name, page uint64) (b []byte, ref uint32) {
	k, _ := pageID{name, page}.key(nil)
	e, err := c.reader.Get(k)
	if err != nil {
		c.err = err
	}
	return e.Value, 0
}

// Name implements collection.Pages. Check changes nothing.
func (*checker) Name() uint64 { panic("replica: a check must not change a collection") }

// Ahead implements collection.Pages.
func (*checker) Ahead(uint64, []uint64) {}

// ReadAll implements collection.Pages.
func (c *checker) ReadAll(name uint64, pages []uint64, to []collection.Stored) {
	readEach(c, name, pages, to)
}

// Write implements collection.Pages.
func (c *checker) Write(uint64, uint64, uint32, []byte) { c.Name() }

// notes checks that there is a note of each value with pages, and of no other one.
func (c *checker) notes() error {
	for slot := range uint16(engine.Slots) {
		err := c.reader.Each(slot, noteSpace, func(k engine.Key, m engine.Meta) {
			name, next := parseNote(m)
			o := c.owners[name]
			switch {
			case o == nil:
				c.owners[name] = &owner{key: fmt.Sprintf("the former key %.80q", k.Name), next: next, noted: true}
				c.report(fmt.Sprintf("key %.80q: there is a note of its pages, but the key has none", k.Name))
			case o.noted || o.next != next:
				c.report(o.key + ": the note of its pages is wrong")
			}
			c.owners[name].noted = true
		})
		if err != nil {
			return err
		}
		err = c.reader.Each(slot, garbageSpace, func(k engine.Key, m engine.Meta) {
			name, next := parseNote(m)
			if o := c.owners[name]; o != nil {
				c.report(o.key + ": its pages are being removed")
				return
			}
			c.owners[name] = &owner{key: "a removed key", next: next, removed: true}
		})
		if err != nil {
			return err
		}
	}
	for _, o := range c.owners {
		if o.exists && !o.noted {
			c.report(o.key + ": the note of its pages is missing")
		}
	}
	return nil
}

// orphans looks for pages that belong to no value.
func (c *checker) orphans() error {
	lost := map[string]numbers{}
	for slot := range uint16(engine.Slots) {
		err := c.reader.Each(slot, pageSpace, func(k engine.Key, _ engine.Meta) {
			if len(k.Name) != 16 {
				c.report(fmt.Sprintf("%q is not the name of a page", k.Name))
				return
			}
			name, page := binary.BigEndian.Uint64(k.Name), binary.BigEndian.Uint64(k.Name[8:])
			o := c.owners[name]
			if o == nil {
				o = &owner{key: "an unknown key"}
			}
			if o.pages.has(page) || (o.damaged || o.removed) && page < o.next {
				return
			}
			if lost[o.key] == nil {
				lost[o.key] = numbers{}
			}
			lost[o.key].add(page)
		})
		if err != nil {
			return err
		}
	}
	for key, pages := range lost {
		c.report(fmt.Sprintf("%s: pages that it does not use: %d", key, pages.count()))
	}
	return nil
}

// OpenCollection opens a collection of any type.
func OpenCollection(kind record.Type, body []byte) (collection.Value, error) {
	switch kind {
	case record.Hash:
		return collection.OpenHash(body)
	case record.List:
		return collection.OpenList(body)
	case record.Set:
		return collection.OpenSet(body)
	case record.SortedSet:
		return collection.OpenSortedSet(body)
	case record.Stream:
		return collection.OpenStream(body)
	}
	return nil, collection.ErrFormat
}
