package replica

import (
	"fmt"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// A large string moves to pages when it is edited or its expiry changes, and stays there until it is replaced. Its
// record then has a record.Paging. The pages are named, noted and freed like those of a collection: see pageID. Each
// change also writes the record, so the version and the checksum of the string are those of all its pages.

// Tests make these sizes smaller. They are in bytes.
var (
	// stringPage is the length of a page. With its name and meta it takes 2 KB of the memory engine.
	stringPage = 2<<10 - 64
	// mostInRecord is the length up to which an edited string stays in its record.
	mostInRecord = 16 << 10
)

const (
	// keepAssembled bounds the memory for a string that a workspace keeps, in bytes.
	keepAssembled = 2 << 20
	// pagesAhead is the number of pages that are announced to the engine at a time.
	pagesAhead = 64
)

var errStringPages = fmt.Errorf("%w: the pages of a string do not match its record", engine.ErrCorrupt)

// zeros stands for the bytes that a page lacks.
var zeros [record.MaxPage]byte

// paged reports whether the value is a string in pages.
func (v *val) paged() bool { return v.paging.Name != 0 }

// mayPage reports whether a string moves to pages if n bytes are written to it at an offset. The followers of a log get
// the pages in one write. Half of that is left for other changes, and an eighth after these n bytes.
func (t *Txn) mayPage(v *val, at, n int) bool {
	if max(len(v.data), at+n) <= mostInRecord || t.store.replicated || !t.Advanced() {
		return false
	}
	var most int
	switch {
	case t.draft != nil:
		most = t.draft.most
	case t.journal != nil:
		most = t.journal.Most
	}
	moved := t.parts.moved + len(v.data)
	return most == 0 || moved <= most/2 && moved+n <= most-most/8
}

// moveToPages moves a string from its record to pages. It does nothing if the step must run again.
func (t *Txn) moveToPages(v *val) {
	data, pages := v.data, (*txnPages)(t)
	if !t.mayCopy(len(data)) {
		return
	}
	if !v.summed {
		v.crc, v.summed = record.Checksum(data), true
	}
	t.parts.moved += len(data)
	if v.changed { // these bytes are not stored yet
		t.parts.added += len(data)
	}
	v.paging = record.Paging{Name: pages.Name(), Size: len(data), Solid: len(data), Page: stringPage}
	v.data, v.own = nil, false
	room := t.Scratch(int(v.paging.Next()-1) * stringPage)
	for page := uint64(1); len(data) > 0; page++ {
		n := copy(room[:stringPage], data)
		pages.Write(v.paging.Name, page, 0, room[:n:stringPage])
		data, room = data[n:], room[stringPage:]
	}
}

// editPages is Edit for a string in pages. A page that the transaction has written has room for a full one, and is
// changed in place.
func (t *Txn) editPages(v *val, at int, part []byte) {
	p, pages := &v.paging, (*txnPages)(t)
	delete(t.parts.seen, p.Name)
	size := p.Size // for which the checksum holds
	if at > size {
		v.crc, size = record.PaddedChecksum(v.crc, at-size), at
	}
	for len(part) > 0 && !t.Again() {
		page, from := at/p.Page, at%p.Page
		start, n := at-from, min(len(part), p.Page-from)
		b, ref, own := pages.read(pageID{p.Name, uint64(page + 1)})
		if !t.Again() && start < p.Size && !p.Fits(start, len(b)) || len(b) > p.Page {
			t.parts.err = errStringPages
			return
		}
		if !own {
			t.parts.added += p.Page
			b = append(t.Scratch(p.Page)[:0], b...)
		}
		b = append(b, zeros[:max(from+n-len(b), 0)]...)
		replaced := min(n, size-at)
		v.crc = record.ReplacedChecksum(v.crc, b[from:from+replaced], part[:replaced], size-at-replaced)
		v.crc = record.AppendedChecksum(v.crc, part[replaced:n])
		copy(b[from:], part[:n])
		pages.Write(p.Name, uint64(page+1), ref, b)
		if start <= p.Solid {
			p.Solid = max(p.Solid, start+len(b))
		}
		at, part = at+n, part[n:]
		size = max(size, at)
	}
	p.Size = size
}

// assemble is Part for a string in pages. It copies the bytes, unless they are in one piece.
func (t *Txn) assemble(v *val, from, to int) (b []byte) {
	if from == to || !t.mayCopy(to-from) {
		return nil
	}
	t.readPages(v, from, to, func(piece []byte) bool {
		if len(piece) == to-from {
			b = piece
			return true
		}
		if b == nil {
			b = t.roomFor(to - from)
		}
		b = append(b, piece...)
		return true
	})
	if t.Again() {
		return nil
	}
	return b[:len(b):len(b)]
}

// roomFor returns empty memory for n bytes that stays valid until the transaction has ended. Unlike that of Scratch, it
// is freed when nothing refers to it.
func (t *Txn) roomFor(n int) []byte {
	if n > keepAssembled || t.parts.assembled {
		return make([]byte, 0, n)
	}
	t.parts.assembled = true
	x := t.workspace()
	if cap(x.assembled) < n {
		x.assembled = make([]byte, 0, min(n+n/4, keepAssembled))
	}
	return x.assembled
}

// lookAt returns all of a string in pages for Look. A step may keep the results of many calls, so they share their memory,
// and that is bounded.
func (t *Txn) lookAt(v *val) []byte {
	p := &t.parts
	if b, ok := p.seen[v.paging.Name]; ok {
		return b
	}
	p.looked += v.paging.Size
	if p.looked > engine.MaxValue {
		p.err = engine.ErrTooLarge
	}
	if p.seen == nil {
		p.seen = map[uint64][]byte{}
	}
	p.seen[v.paging.Name] = t.assemble(v, 0, v.paging.Size)
	return p.seen[v.paging.Name]
}

// readPages passes the bytes from..to of a string in pages to yield.
func (t *Txn) readPages(v *val, from, to int, yield func([]byte) bool) {
	p, pages := &v.paging, (*txnPages)(t)
	first, last := uint64(from/p.Page+1), uint64((to-1)/p.Page+1)
	read := func(page uint64) ([]byte, bool) {
		if page < last && (page-first)%pagesAhead == 0 {
			pages.aheadFrom(p.Name, page, min(page+pagesAhead-1, last))
		}
		b, _, _ := pages.read(pageID{p.Name, page})
		return b, !t.Again()
	}
	if !eachPiece(p, v.crc, from, to, read, yield) {
		t.parts.err = errStringPages
	}
}

// eachPiece passes the bytes from..to of a string in pages to yield, until that or read returns false. It returns false
// if it finds damage. It compares the checksum with crc if it has passed the whole string.
func eachPiece(p *record.Paging, crc uint32, from, to int, read func(page uint64) ([]byte, bool), yield func([]byte) bool) bool {
	whole, sum := from == 0 && to == p.Size, uint32(0)
	for page := from / p.Page; from < to; page++ {
		b, ok := read(uint64(page + 1))
		if !ok {
			return true
		}
		start := page * p.Page
		if !p.Fits(start, len(b)) {
			return false
		}
		end := min(to, start+p.Page)
		stored := b[min(from-start, len(b)):min(end-start, len(b))]
		for _, piece := range [...][]byte{stored, zeros[:end-from-len(stored)]} {
			if whole {
				sum = record.AppendedChecksum(sum, piece)
			}
			if len(piece) > 0 && !yield(piece) {
				return true
			}
		}
		from = end
	}
	return !whole || sum == crc
}
