package replica

import (
	"errors"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// Records shows a string in pages as a record with one value, and frees its pages when it is replaced. Only a standalone
// node has such strings among the entries that Records uses.

// pagedRecords is what one call of the engine knows about such strings.
type pagedRecords struct {
	trying bool // TryRecords runs it, perhaps on a connection loop
	large  bool // a string is too large for that, so the step has not run
	frees  bool // pages can be freed afterwards
}

// isPaged reports whether the entry of key i is the record of a string in pages.
func (r *Records) isPaged(i int) bool {
	m := &r.eng.Old[i].Meta
	return !r.store.replicated && hasPages(m) && typeOf(m) == record.String
}

// readPaged reads all of a string in pages for Versioned. It returns false if Decide must return at once.
func (r *Records) readPaged(i int) bool {
	x, old := &r.recs[i], &r.eng.Old[i]
	stored, _ := decodeStored(old) // unpaged reports the error
	r.paged.large = r.paged.trying && stored.paging.Size >= engine.Large
	if r.paged.large {
		return false
	}
	whole, err := unpaged(peeker{&r.eng}, old)
	switch {
	case r.eng.Again():
		return false
	case err != nil:
		r.damage(i)
		return true
	}
	x.versioned.Vector = append(x.versioned.Vector, whole.Dot)
	x.versioned.Values = append(x.versioned.Values, whole)
	x.state, x.hash = read, x.versioned.Vector.Hash()
	return true
}

// removePages leaves the pages of the strings that the step has replaced to the sweep. It returns false if Decide must be
// called again.
func (r *Records) removePages() bool {
	e := &r.eng
	for i := range r.recs {
		if r.recs[i].action == engine.Keep || !r.isPaged(i) {
			continue
		}
		name, next, ok := readNote(e, r.noteKey(i))
		if !ok || !writeNote(e, r.noteKey(i), 0, 0) || name != 0 && !also(e, garbageKey(name), noteOf(name, next)) {
			return false
		}
		r.paged.frees = true
	}
	return true
}

// peeker is the entryGetter of a transaction that is deciding.
type peeker struct{ t *engine.Txn }

var errNotNow = errors.New("replica: an entry cannot be had now")

// Get implements entryGetter. The entry is valid until Decide returns.
func (p peeker) Get(k engine.Key) (engine.Entry, error) {
	e, ok := p.t.Peek(k)
	if !ok {
		return e, errNotNow
	}
	return e, nil
}
