package collection

import (
	"bytes"
	"encoding/binary"
)

// block is a part of a stream. Its entries follow their number, and the names of the fields that the
// first one had:
//
//	block  first ID · last ID · entries · deleted entries · names · its entries
//	entry  0 · ID · values                                  with the names of the block
//	       number of fields · ID · names and values in turn
//
// An ID is stored as its difference from the first one. Both the first and the last ID remain when
// their entries are deleted.
type block struct {
	first, last StreamID
	live, gone  int64  // number of entries, and of deleted ones
	width       int    // number of names
	names       []byte // each is an item
	entries     []byte
}

// tailBlock is the last block while entries are added to it.
type tailBlock struct {
	block
	added []byte // more entries, which follow the others
	open  bool   // it is in use
	fresh bool   // it is not in the list yet
}

// The limits of a block unless Stream.Limit sets others.
const (
	maxBlockEntries = 100
	maxBlockBytes   = 4096
)

// largestBlock bounds the limit in bytes, because adding an entry copies the block.
const largestBlock = 64 << 10

func parseBlock(b []byte) block {
	d := streamDecoder{b}
	x := block{first: d.id(StreamID{})}
	x.last = d.id(x.first)
	x.live, x.gone = int64(d.uvarint()), int64(d.uvarint())
	x.width = d.count()
	names := d.rest
	for range x.width {
		d.item()
	}
	x.names, x.entries = names[:len(names)-len(d.rest)], d.rest
	return x
}

// newBlock returns an empty block for an entry.
func newBlock(mem *arena, id StreamID, fields [][]byte) block {
	size := 0
	for i := 0; i < len(fields); i += 2 {
		size += binary.MaxVarintLen32 + len(fields[i])
	}
	x := block{first: id, width: len(fields) / 2, names: mem.take(size)[:0]}
	for i := 0; i < len(fields); i += 2 {
		x.names = appendItem(x.names, fields[i])
	}
	return x
}

// encode encodes the block, with more entries after its own.
func (x *block) encode(mem *arena, more []byte) []byte {
	b := mem.take(7*binary.MaxVarintLen64 + len(x.names) + len(x.entries) + len(more))
	b = appendID(appendID(b[:0], StreamID{}, x.first), x.first, x.last)
	for _, n := range [...]int64{x.live, x.gone, int64(x.width)} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return append(append(append(b, x.names...), x.entries...), more...)
}

// begin makes a block the one to which entries are added.
func (x *tailBlock) begin(b block, fresh bool) {
	*x = tailBlock{block: b, added: x.added[:0], open: true, fresh: fresh}
}

// takes reports whether the block can take another entry with fields of size bytes.
func (x *tailBlock) takes(size int, s *Stream) bool {
	return x.live+x.gone < s.maxEntries && len(x.entries)+len(x.added)+size < s.maxBytes
}

// add adds an entry at the end.
func (x *tailBlock) add(id StreamID, fields [][]byte) {
	x.last, x.live = id, x.live+1
	if x.hasNamesOf(fields) {
		x.added = appendID(append(x.added, 0), x.first, id)
		for i := 1; i < len(fields); i += 2 {
			x.added = appendItem(x.added, fields[i])
		}
		return
	}
	x.added = appendID(binary.AppendUvarint(x.added, uint64(len(fields)/2)), x.first, id)
	for _, f := range fields {
		x.added = appendItem(x.added, f)
	}
}

func (x *block) hasNamesOf(fields [][]byte) bool {
	if len(fields) != 2*x.width {
		return false
	}
	names := streamDecoder{x.names}
	for i := range x.width {
		if !bytes.Equal(names.item(), fields[2*i]) {
			return false
		}
	}
	return true
}

// next decodes the next entry of the block, and appends its names and values to fields.
func (x *block) next(d *streamDecoder, fields [][]byte) (StreamID, [][]byte) {
	n := d.uvarint()
	id := d.id(x.first)
	if n == 0 {
		for names := (streamDecoder{x.names}); len(names.rest) > 0; {
			fields = append(fields, names.item(), d.item())
		}
		return id, fields
	}
	for range n {
		fields = append(fields, d.item(), d.item())
	}
	return id, fields
}

// skip is next without the names and values.
func (x *block) skip(d *streamDecoder) StreamID {
	n := d.count()
	id := d.id(x.first)
	items := 2 * n
	if n == 0 {
		items = x.width
	}
	for range items {
		d.item()
	}
	return id
}

// skipTo drops the entries before an ID from entries.
func (x *block) skipTo(id StreamID) {
	d := streamDecoder{x.entries}
	for len(d.rest) > 0 && x.skip(&d).Compare(id) < 0 {
		x.entries = d.rest
	}
}

// remove removes the entry with an ID, and reports whether there was one.
func (x *block) remove(id StreamID) bool {
	for d := (streamDecoder{x.entries}); len(d.rest) > 0; {
		start := len(x.entries) - len(d.rest)
		if x.skip(&d) == id {
			x.entries = append(x.entries[:start:start], d.rest...)
			x.live, x.gone = x.live-1, x.gone+1
			return true
		}
	}
	return false
}
