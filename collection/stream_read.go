package collection

import (
	"iter"
	"slices"
)

// cursor is where the last search for an entry has ended. A search for a later entry of the same block goes on there.
type cursor struct {
	valid  bool
	index  int64    // of the block
	block  block    // its entries begin with the one that was found
	sought StreamID // what the search was for
}

// seek moves the cursor to the first entry from an ID on in the only block that can have this ID, or in the first block.
// It returns false if there are no blocks.
func (s *Stream) seek(id StreamID) bool {
	s.settleTail()
	c := &s.cursor
	if c.valid && id.Compare(c.sought) >= 0 && id.Compare(c.block.last) <= 0 {
		c.sought = id
		c.block.skipTo(id)
		if len(c.block.entries) > 0 {
			return true
		}
	}
	if s.blocks.n == 0 {
		return false
	}
	i := max(s.findBlock(id), 0)
	*c = cursor{valid: true, index: i, block: parseBlock(s.blocks.at(i)), sought: id}
	c.block.skipTo(id)
	return true
}

// First returns the ID of the first entry, or 0-0 if there is none.
func (s *Stream) First() StreamID {
	if !s.seek(StreamID{}) {
		return StreamID{}
	}
	x := &s.cursor.block
	return x.skip(&streamDecoder{x.entries})
}

// Entry returns the names and values of the entry with an ID in turn. They are valid until the next entry is read.
func (s *Stream) Entry(id StreamID) (fields [][]byte, found bool) {
	x := &s.cursor.block
	if !s.seek(id) || len(x.entries) == 0 {
		return nil, false
	}
	first, fields := x.next(&streamDecoder{x.entries}, s.fields[:0])
	s.fields = fields
	if first != id {
		return nil, false
	}
	return fields, true
}

// Has reports whether the stream has an entry with an ID.
func (s *Stream) Has(id StreamID) bool {
	x := &s.cursor.block
	return s.seek(id) && len(x.entries) > 0 && x.skip(&streamDecoder{x.entries}) == id
}

// Range returns the entries with IDs between two, which are included: each with its names and values
// in turn, which are valid until the next one. The entries must not change meanwhile.
func (s *Stream) Range(from, to StreamID) iter.Seq2[StreamID, [][]byte] {
	return func(yield func(StreamID, [][]byte) bool) { s.each(from, to, yield) }
}

// After returns the entries after an ID, like Range.
func (s *Stream) After(id StreamID) iter.Seq2[StreamID, [][]byte] {
	return func(yield func(StreamID, [][]byte) bool) {
		if id.Compare(s.Last) < 0 {
			s.each(id.Next(), MaxStreamID, yield)
		}
	}
}

func (s *Stream) each(from, to StreamID, yield func(StreamID, [][]byte) bool) {
	if !s.seek(from) {
		return
	}
	fields := s.fields
	s.fields = nil // yield may read other entries
	defer func() { s.fields = fields }()
	more := func(x block) bool {
		for d := (streamDecoder{x.entries}); len(d.rest) > 0; {
			var id StreamID
			id, fields = x.next(&d, fields[:0])
			if id.Compare(to) > 0 || !yield(id, fields) {
				return false
			}
		}
		return true
	}
	next := s.cursor.index + 1
	if !more(s.cursor.block) || next == s.blocks.n {
		return
	}
	for _, encoded := range s.list.From(s.blocks.start() + next) {
		if !more(parseBlock(encoded)) {
			return
		}
	}
}

// Back is Range in reverse order.
func (s *Stream) Back(from, to StreamID) iter.Seq2[StreamID, [][]byte] {
	return func(yield func(StreamID, [][]byte) bool) {
		var id StreamID
		var fields [][]byte
		s.settleTail()
		start := s.blocks.start()
		for i, encoded := range s.list.Back(start + s.findBlock(to)) {
			if i < start {
				return
			}
			x := parseBlock(encoded)
			entries := make([]streamDecoder, 0, maxBlockEntries)
			for d := (streamDecoder{x.entries}); len(d.rest) > 0; x.skip(&d) {
				entries = append(entries, d)
			}
			for _, d := range slices.Backward(entries) {
				id, fields = x.next(&d, fields[:0])
				if id.Compare(from) < 0 || id.Compare(to) <= 0 && !yield(id, fields) {
					return
				}
			}
		}
	}
}
