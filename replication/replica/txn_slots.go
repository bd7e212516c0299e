package replica

import (
	"errors"
	"iter"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
)

// In a cluster, a transaction that uses keys of several slots runs on a Draft.

// ErrSpans ends a transaction that has had no effect, because it can run only on a Draft.
var ErrSpans = errors.New("replica: the transaction needs keys of several slots")

// InDraft reports whether the step runs on a Draft, where it may use the keys of all slots.
func (t *Txn) InDraft() bool { return t.draft != nil }

// Span says that the step of a cluster needs keys in other slots than its own. If it returns false, Decide must return at
// once, and the transaction runs again where that is possible.
func (t *Txn) Span() bool {
	switch {
	case t.draft != nil:
		return true
	case t.Replicated():
		t.NeedLog()
	default:
		t.parts.err = ErrSpans
	}
	return false
}

// ChangedSlots returns the slots in which a group has changed something for the transaction, in ascending order. It
// returns nil if no group has run it.
func (t *Txn) ChangedSlots() []uint16 { return t.slots }

// SetChangedSlots sets the result of ChangedSlots, for a transaction that another node has run.
func (t *Txn) SetChangedSlots(slots []uint16) { t.slots = slots }

// Expect announces keys that the step will add or look at. A Draft fetches them together.
func (t *Txn) Expect(keys iter.Seq[engine.Key]) {
	if t.draft == nil {
		return
	}
	t.eng.Ahead(func(yield func(engine.Key) bool) {
		for k := range keys {
			if !yield(inLog.stored(k)) {
				return
			}
		}
	})
}

// transient reports whether a key has existed only within the transaction.
func (v *val) transient() bool { return v.deleted && !v.found && v.version == absent }

// placePages moves the pages of each changed value to the slot of its key, because a log has only the entries of its own
// slot. They are elsewhere if the value is new, or has got another key. It returns false if the changes do not count.
func (t *Txn) placePages() bool {
	left := t.draft.most // bytes
	for i := range t.vals {
		v, slot := &t.vals[i], t.eng.Keys[i].Slot
		name, _ := v.pages()
		if !v.changed || name == 0 || uint16(name&slotMask) == slot {
			continue
		}
		t.draft.pageSlot = slot
		if v.paged() {
			t.copyStringPages(v, &left)
		} else {
			t.copyCollection(v, &left)
		}
		if t.Again() {
			return false
		}
	}
	return true
}

// copyStringPages gives a string copies of its pages under a new name.
func (t *Txn) copyStringPages(v *val, left *int) {
	pages, old, next := (*txnPages)(t), v.paging.Name, v.paging.Next()
	v.paging.Name = pages.Name()
	*left -= v.paging.Solid
	if *left < 0 {
		t.parts.err = ErrDraftFull
	}
	const ahead = 1024
	for page := uint64(1); page < next && !t.Again(); page++ {
		if page%ahead == 1 {
			pages.aheadFrom(old, page, min(page+ahead, next)-1)
		}
		if b, _, _ := pages.read(pageID{old, page}); b != nil {
			pages.Write(v.paging.Name, page, 0, b)
		}
	}
}

// copyCollection gives a collection copies of its pages under a new name.
func (t *Txn) copyCollection(v *val, left *int) {
	defer func() {
		switch e := recover(); {
		case e == nil, t.Again():
		case e == any(collection.ErrFormat), collection.IsDamage(e):
			t.parts.err = engine.ErrCorrupt
		default:
			panic(e)
		}
	}()
	pages := &boundedPages{t.Pages(), t, left}
	open := func() collection.Value {
		c, err := OpenCollection(v.kind, v.data)
		if err != nil {
			panic(collection.ErrFormat)
		}
		c.(interface{ Use(collection.Pages) }).Use(pages)
		return c
	}
	whole := open()
	whole.(interface{ Inline() }).Inline()
	v.data = whole.Append(nil)
	v.data = open().Append(nil) // this stores the pages outside again
}

// boundedPages end a copy as soon as it is too large for the draft.
type boundedPages struct {
	collection.Pages
	t    *Txn
	left *int // bytes
}

// Read implements collection.Pages.
func (p *boundedPages) Read(name, page uint64) ([]byte, uint32) {
	b, ref := p.Pages.Read(name, page)
	*p.left -= len(b)
	if *p.left < 0 {
		p.t.parts.err = ErrDraftFull
		panic(missingPage)
	}
	return b, ref
}
