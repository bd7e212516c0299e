package collection

import (
	"encoding/binary"
	"iter"
	"math"
	"slices"
)

// Stream is a log of entries. Each has an ID, which exceeds those before it, and fields with values.
// Consumer groups share the reading of the entries.
//
// A stream may exist without entries.
type Stream struct {
	StreamPast
	list    *List // see stream_parts.go
	length  int64
	blocks  parts
	tail    *block   // the last block, if entries were added to it that are not in the list yet
	groups  []*Group // by name; nil until they are needed
	changed bool

	maxEntries int64 // see Limit
	maxBytes   int
}

// StreamPast is what a stream remembers of its past.
type StreamPast struct {
	Last       StreamID // the ID that new ones must exceed
	MaxDeleted StreamID // the greatest ID that Delete has deleted
	Added      int64    // how many entries were ever added
}

// OpenStream opens the stream with a body. nil is the body of an empty one. It does not check all of
// the body. If that is damaged, methods of the stream and its groups may panic with ErrFormat.
func OpenStream(body []byte) (s *Stream, err error) {
	s = &Stream{maxEntries: maxBlockEntries, maxBytes: maxBlockBytes}
	s.blocks.s = s
	if body == nil {
		s.list, err = OpenList(nil)
		s.list.Insert(0, nil) // no groups
		return s, err
	}
	defer func() {
		if r := recover(); r == any(ErrFormat) {
			err = ErrFormat
		} else if r != nil {
			panic(r)
		}
	}()
	end := len(body) - 1
	if end < 0 || int(body[end]) > end {
		return s, ErrFormat
	}
	tail := end - int(body[end])
	d := streamDecoder{body[tail:end]}
	s.Last, s.MaxDeleted = d.id(StreamID{}), d.id(StreamID{})
	s.Added, s.length, s.blocks.n = int64(d.uvarint()), int64(d.uvarint()), int64(d.uvarint())
	s.list, err = OpenList(body[:tail:tail])
	if err == nil && (s.blocks.n < 0 || s.blocks.n >= s.list.Len()) {
		err = ErrFormat
	}
	return s, err
}

// Append appends the body.
func (s *Stream) Append(b []byte) []byte {
	s.Settle()
	if s.groups != nil {
		s.list.Replace(0, s.encodeGroups())
	}
	b = s.list.Append(b)
	from := len(b)
	b = appendID(appendID(b, StreamID{}, s.Last), StreamID{}, s.MaxDeleted)
	for _, n := range []int64{s.Added, s.length, s.blocks.n} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return append(b, byte(len(b)-from))
}

// Use sets where pages are stored, as for other collections.
func (s *Stream) Use(store Pages) { s.list.Use(store) }

// Inline moves all pages into the body, as for other collections.
func (s *Stream) Inline() {
	s.Settle()
	s.list.Inline()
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
	s.Settle()
	return s.blocks.n
}

// SetPast changes what the stream remembers of its past.
func (s *Stream) SetPast(past StreamPast) { s.StreamPast, s.changed = past, true }

// First returns the ID of the first entry, or 0-0 if there is none.
func (s *Stream) First() StreamID {
	for id := range s.Range(StreamID{}, MaxStreamID) {
		return id
	}
	return StreamID{}
}

// Add adds an entry. id must exceed Last. fields are names and values in turn.
func (s *Stream) Add(id StreamID, fields [][]byte) {
	size := 4 * binary.MaxVarintLen64
	for _, f := range fields {
		size += binary.MaxVarintLen32 + len(f)
	}
	if s.tail == nil && s.blocks.n > 0 {
		x := parseBlock(s.blocks.at(s.blocks.n - 1))
		s.tail = &x
	}
	if s.tail == nil || !s.tail.takes(size, s) {
		s.Settle()
		s.tail = &block{first: id, fresh: true}
		for i := 0; i < len(fields); i += 2 {
			s.tail.names = append(s.tail.names, fields[i])
		}
	}
	s.tail.add(id, fields)
	s.Last = id
	s.Added++
	s.length++
	s.changed = true
}

// Settle stores the last block in the list, if Add has changed it. Encoding the stream does this, too.
func (s *Stream) Settle() {
	if x := s.tail; x != nil {
		at := s.blocks.n
		s.tail = nil
		if !x.fresh {
			at--
		}
		if len(x.added) > 0 {
			s.blocks.replace(at, x.encode())
		}
	}
}

// Has reports whether the stream has an entry with an ID.
func (s *Stream) Has(id StreamID) bool {
	for range s.Range(id, id) {
		return true
	}
	return false
}

// Range returns the entries with IDs between two, which are included: each with its names and values
// in turn, which are valid until the next one. The entries must not change meanwhile.
func (s *Stream) Range(from, to StreamID) iter.Seq2[StreamID, [][]byte] {
	return func(yield func(StreamID, [][]byte) bool) {
		var id StreamID
		var fields [][]byte
		s.Settle()
		for _, encoded := range s.list.From(s.blocks.start() + max(s.blocks.find(from), 0)) {
			x := parseBlock(encoded)
			for d := (streamDecoder{x.entries}); len(d.rest) > 0; {
				id, fields = x.next(&d, fields[:0])
				if id.Compare(to) > 0 || id.Compare(from) >= 0 && !yield(id, fields) {
					return
				}
			}
		}
	}
}

// After returns the entries after an ID, like Range.
func (s *Stream) After(id StreamID) iter.Seq2[StreamID, [][]byte] {
	if id == MaxStreamID {
		return func(func(StreamID, [][]byte) bool) {}
	}
	return s.Range(id.Next(), MaxStreamID)
}

// Back is Range in reverse order.
func (s *Stream) Back(from, to StreamID) iter.Seq2[StreamID, [][]byte] {
	return func(yield func(StreamID, [][]byte) bool) {
		var id StreamID
		var fields [][]byte
		s.Settle()
		start := s.blocks.start()
		for i, encoded := range s.list.Back(start + s.blocks.find(to)) {
			if i < start {
				return
			}
			x := parseBlock(encoded)
			var entries []streamDecoder
			for d := (streamDecoder{x.entries}); len(d.rest) > 0; {
				entries = append(entries, d)
				_, fields = x.next(&d, fields[:0])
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

// Delete deletes an entry, and reports whether it existed.
func (s *Stream) Delete(id StreamID) bool {
	s.Settle()
	i := s.blocks.find(id)
	if i < 0 {
		return false
	}
	x := parseBlock(s.blocks.at(i))
	if !x.remove(id) {
		return false
	}
	if x.live > 0 {
		s.blocks.replace(i, x.encode())
	} else {
		s.blocks.replace(i)
	}
	if id.Compare(s.MaxDeleted) > 0 {
		s.MaxDeleted = id
	}
	s.length, s.changed = s.length-1, true
	return true
}
