package collection

import (
	"encoding/binary"
	"math"
)

// Stream is a log of entries. Each has an ID, which exceeds those before it, and fields with values.
// Consumer groups share the reading of the entries.
//
// A stream may exist without entries.
type Stream struct {
	StreamPast
	list     List // see stream_parts.go
	length   int64
	blocks   parts
	tail     tailBlock
	cursor   cursor
	changed  bool
	advanced bool // see Advance

	layout  groupLayout // one of the next two
	listed  listedGroups
	indexed indexedGroups
	trees   []*tree // of the list and of the indexes

	fields [][]byte // memory for those of an entry
	groups []*Group // memory for Groups
	body   []byte   // memory for Body

	maxEntries int64 // see Limit
	maxBytes   int
}

// StreamPast is what a stream remembers of its past.
type StreamPast struct {
	Last       StreamID // the ID that new ones must exceed
	MaxDeleted StreamID // the greatest ID that Delete has deleted
	Added      int64    // how many entries were ever added
}

// Limit sets how large the last block may become when entries are added: the number of entries it has
// had, and its size in bytes. 0 stands for no limit, but a block has at most 64 KB.
func (s *Stream) Limit(entries int64, size int) {
	s.maxEntries, s.maxBytes = entries, min(size, largestBlock)
	if entries == 0 {
		s.maxEntries = math.MaxInt64
	}
	if size == 0 {
		s.maxBytes = largestBlock
	}
}

// Changed reports whether the stream or one of its groups was changed.
func (s *Stream) Changed() bool { return s.changed }

// Len returns the number of entries.
func (s *Stream) Len() int64 { return s.length }

// Blocks returns the number of blocks that store the entries.
func (s *Stream) Blocks() int64 {
	s.settleTail()
	return s.blocks.n
}

// SetPast changes what the stream remembers of its past.
func (s *Stream) SetPast(past StreamPast) { s.StreamPast, s.changed = past, true }

// Add adds an entry. id must exceed Last. fields are names and values in turn.
func (s *Stream) Add(id StreamID, fields [][]byte) {
	size := 4 * binary.MaxVarintLen64
	for _, f := range fields {
		size += binary.MaxVarintLen32 + len(f)
	}
	x := &s.tail
	if !x.open && s.blocks.n > 0 {
		x.begin(parseBlock(s.blocks.at(s.blocks.n-1)), false)
	}
	if !x.open || !x.takes(size, s) {
		s.settleTail()
		x.begin(newBlock(&s.list.pages.mem, id, fields), true)
	}
	x.add(id, fields)
	s.Last = id
	s.Added++
	s.length++
	s.changed = true
}

// settleTail stores the last block in the list, if Add has changed it.
func (s *Stream) settleTail() {
	x := &s.tail
	if !x.open {
		return
	}
	at := s.blocks.n
	if !x.fresh {
		at--
	}
	x.open = false
	if len(x.added) > 0 {
		s.replaceBlock(at, &x.block, x.added)
	}
}

// replaceBlock stores a block, with more entries after its own, as the i-th one. If it has no entries, it is removed.
func (s *Stream) replaceBlock(i int64, x *block, more []byte) {
	s.cursor.valid = false
	if x.live == 0 {
		s.blocks.replace(i)
		return
	}
	s.blocks.replace(i, x.encode(&s.list.pages.mem, more))
}

// Delete deletes an entry, and reports whether it existed.
func (s *Stream) Delete(id StreamID) bool {
	s.settleTail()
	i := s.findBlock(id)
	if i < 0 {
		return false
	}
	x := parseBlock(s.blocks.at(i))
	if !x.remove(id) {
		return false
	}
	s.replaceBlock(i, &x, nil)
	if id.Compare(s.MaxDeleted) > 0 {
		s.MaxDeleted = id
	}
	s.length, s.changed = s.length-1, true
	return true
}
