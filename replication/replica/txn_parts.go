package replica

import (
	"iter"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// Some steps read or change only a part of a string, which may be large. The methods here do that for strings in
// their records and for those in pages: see txn_string_pages.go. If one of them cannot have a page now, or finds
// damage, its result has no meaning, and Again returns true.

const (
	// leastParts is the length from which a string is not checked as a whole for the use of a part, in bytes.
	leastParts = 4 << 10
	// leastEdited is the length from which an engine may log the difference of an edited string, in bytes.
	leastEdited = 256
	// longestString bounds a string in pages, so that it could also be stored in its record.
	longestString = engine.MaxValue - record.MaxHead
)

// parts is the state of one run of a step that uses strings in parts.
type parts struct {
	all       bool  // NeedsAll was called
	assembled bool  // the workspace's memory for a string is in use
	err       error // ends the transaction without changes
	copied    int   // see mayCopy
	moved     int   // bytes of strings that were moved to pages
	added     int   // bytes of other new pages of strings
	looked    int   // bytes in seen

	seen map[uint64][]byte // the strings that Look has assembled, by the name of their pages
}

// halted reports whether the run of the step does not count.
func (p *parts) halted() bool { return p.all || p.err != nil }

// UseParts says that the step needs only a part of the string under its only key. If the engine keeps the string in
// memory, its checksum is then not checked. Call it after Reset.
func (t *Txn) UseParts() { t.eng.Parts = !t.store.replicated }

// InParts reports whether the step must call NeedsAll before it copies much, because it may run on a
// connection loop.
func (t *Txn) InParts() bool { return t.eng.Parts }

// NeedsAll makes Try return false. Decide must return at once.
func (t *Txn) NeedsAll() { t.parts.all = true }

// mayCopy reports whether the step may read or copy n more bytes now. Otherwise it runs again on the engine's pool.
func (t *Txn) mayCopy(n int) bool {
	t.parts.copied += n
	if t.parts.copied >= engine.Large && t.trying {
		t.NeedsAll()
	}
	return !t.parts.halted()
}

// Size returns the length of what Get would return for key i. It reads no page.
func (t *Txn) Size(i int) int { return t.vals[i].size() }

func (v *val) size() int { return len(v.data) + v.paging.Size }

// Part returns the bytes from..to of the string under key i, which must have them. They are valid until the
// string changes or Decide returns, and must not be changed.
func (t *Txn) Part(i, from, to int) []byte {
	v := &t.vals[i]
	if v.paged() {
		return t.assemble(v, from, to)
	}
	t.mayCopy(to - from)
	return v.data[from:to]
}

// Pieces is Part for a step that needs the bytes only one after another. It copies nothing.
func (t *Txn) Pieces(i, from, to int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		switch v := &t.vals[i]; {
		case from == to || !t.mayCopy(to-from):
		case v.paged():
			t.readPages(v, from, to, yield)
		default:
			yield(v.data[from:to])
		}
	}
}

// Paged reports whether the value of key i is a string in pages.
func (t *Txn) Paged(i int) bool { return t.vals[i].paged() }

// EditsPages reports whether an Edit of n bytes at an offset would leave the string of key i in pages. Its length
// costs nothing in that case.
func (t *Txn) EditsPages(i, at, n int) bool {
	v := &t.vals[i]
	return v.paged() || t.mayPage(v, at, n)
}

// Edit writes to the string of key i from an offset on. Zeros fill a gap before it. A missing key counts as
// empty. Earlier results of Get and Part for the key become invalid. If it returns false, Decide must return at once:
// see Again.
func (t *Txn) Edit(i, at int, part []byte) bool {
	v := &t.vals[i]
	if at > longestString-len(part) {
		t.parts.err = engine.ErrTooLarge
		return false
	}
	size := max(v.size(), at+len(part))
	switch {
	case v.paged():
	case t.mayPage(v, at, len(part)):
		t.moveToPages(v)
	case v.own && size <= cap(v.data), t.mayCopy(size):
		t.editRecord(v, at, part)
	}
	if v.paged() {
		t.editPages(v, at, part)
	}
	v.kind = record.String // a missing key has the type of its expired value
	v.found, v.changed, v.edited = true, true, true
	return !t.Again()
}

// editRecord is Edit for a string that stays in its record.
func (t *Txn) editRecord(v *val, at int, part []byte) {
	old, size := v.data, max(len(v.data), at+len(part))
	v.summed = v.summed && len(old) >= leastParts // a shorter string has been checked, and is quickly summed
	if v.summed {
		v.crc = record.EditedChecksum(old, v.crc, at, part)
	}
	if !v.own || size > cap(old) {
		room := size
		if v.own { // more edits are likely
			room += size / 4
		}
		v.data, v.own = append(t.Scratch(room)[:0], old...), true
	}
	v.data = v.data[:size]
	clear(v.data[min(len(old), at):at])
	copy(v.data[at:], part)
}

// Move gives key to the value and the expiry of key from, and deletes that. It copies no page.
func (t *Txn) Move(from, to int) {
	v, w := &t.vals[from], &t.vals[to]
	t.SetAs(v.kind, to, append(t.Scratch(len(v.data))[:0], v.data...), v.expireAt)
	w.paging, w.crc, w.summed = v.paging, v.crc, v.summed
	t.Delete(from)
}
