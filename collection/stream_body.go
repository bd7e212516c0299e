package collection

import "encoding/binary"

// The body of a stream is that of its list (see stream_parts.go), a tail with what is always needed, and a byte with the
// length of the tail:
//
//	last ID · greatest deleted ID · entries ever added · entries · number of blocks
//
// If that byte has the flag hasIndexes, the body of the list has the trees of indexedGroups too, and the tail ends with
// the next number of a group or a consumer.
const hasIndexes = 0x80

// OpenStream opens the stream with a body. nil is the body of an empty one. It does not check all of
// the body. If that is damaged, methods of the stream and its groups may panic with ErrFormat.
func OpenStream(body []byte) (s *Stream, err error) {
	s = new(Stream)
	return s, s.Reset(body)
}

// Reset is Hash.Reset for streams.
func (s *Stream) Reset(body []byte) (err error) {
	defer recoverFormat(&err)
	if s.layout == nil {
		s.connect()
	}
	s.forget()
	if body == nil {
		err = s.list.Reset(nil)
		s.list.Insert(0, nil) // no groups
		return err
	}
	end := len(body) - 1
	if end < 0 || int(body[end]&^hasIndexes) > end {
		return ErrFormat
	}
	tail := end - int(body[end]&^hasIndexes)
	d := streamDecoder{body[tail:end]}
	s.Last, s.MaxDeleted = d.id(StreamID{}), d.id(StreamID{})
	s.Added, s.length, s.blocks.n = int64(d.uvarint()), int64(d.uvarint()), int64(d.uvarint())
	if body[end]&hasIndexes != 0 {
		if body[0]&large == 0 {
			return ErrFormat
		}
		s.useIndexes()
		s.indexed.numbers = d.uvarint()
	}
	err = s.list.Reset(body[:tail:tail])
	if err == nil && (s.blocks.n < 0 || s.blocks.n >= s.list.Len()) {
		err = ErrFormat
	}
	return err
}

// connect connects the parts of a new stream.
func (s *Stream) connect() {
	s.blocks.s, s.listed.s, s.indexed.s = s, s, s
	_ = s.list.Reset(nil) // an empty body is valid
	s.trees = append(make([]*tree, 0, 1+len(s.indexed.indexes())), &s.list.elements)
	for _, x := range s.indexed.indexes() {
		x.order, x.flags = byKey, hasValues
		s.trees = append(s.trees, &x.tree)
	}
}

// forget makes the stream an empty one, except for its list. It keeps the memory.
func (s *Stream) forget() {
	s.StreamPast, s.length, s.blocks.n = StreamPast{}, 0, 0
	s.changed, s.advanced, s.list.elements.labeled = false, false, false
	s.maxEntries, s.maxBytes = maxBlockEntries, maxBlockBytes
	s.tail.open, s.cursor.valid = false, false
	if cap(s.tail.added) > maxSpare {
		s.tail.added = nil
	}
	if cap(s.fields) > maxItems || cap(s.groups) > keepOpened {
		s.fields, s.groups = nil, nil
	}
	if cap(s.body) > maxSpareBody {
		s.body = nil
	}
	s.indexed.reset()
	s.layout, s.listed.all, s.list.trees = &s.listed, nil, s.trees[:1]
}

func (s *Stream) useIndexes() { s.layout, s.list.trees = &s.indexed, s.trees }

// Indexed reports whether the groups have the layout that Advance allows.
func (s *Stream) Indexed() bool { return len(s.list.trees) > 1 }

// Advance allows the stream to store its groups in a layout that version 0.2.0 cannot read. In that layout the cost of a
// command does not depend on the number of groups and consumers. Call it after the stream was opened.
func (s *Stream) Advance() { s.advanced, s.list.elements.labeled = true, true }

// maxConverted bounds the size of the indexes of a stream whose layout changes, in bytes. One command writes all of them,
// and in a cluster it may write less than 16 MB. A stream that needs more keeps its layout until it needs less.
var maxConverted = int64(8 << 20)

// indexedSize estimates the bytes that groups of the listed layout need in indexes.
func indexedSize(groups []*Group) (size int64) {
	const item = 80  // without a name
	const copies = 4 // of a name: in two indexes, and in the branches above
	for _, g := range groups {
		size += item*(1+g.consumers+g.pending) + copies*int64(len(g.Name))
		for _, c := range g.listed.consumers {
			size += copies * int64(len(c.Name))
		}
	}
	return size
}

// convert moves the groups from the list into indexes, if that is allowed.
func (s *Stream) convert() {
	if !s.advanced || s.Indexed() {
		return
	}
	groups := s.listed.load()
	if indexedSize(groups) > maxConverted {
		return
	}
	pending := make([][]Pending, len(groups))
	for i, g := range groups {
		for p := range g.From(StreamID{}) {
			pending[i] = append(pending[i], p)
		}
	}
	s.list.Delete(1, s.blocks.start()-1)
	s.list.Replace(0, nil)
	s.useIndexes()
	x := &s.indexed
	x.numbers = 0
	for _, t := range x.indexes() {
		t.reset(&s.list.pages)
		t.clear()
	}
	for i, g := range groups {
		x.addGroup(g)
		for _, c := range g.listed.consumers {
			x.addConsumer(c)
		}
		for _, p := range pending[i] {
			x.set(g, p)
		}
		g.listed = nil
	}
	s.listed.all = nil
}

// Settle stores the changes that the stream has only noted. Encoding the stream does this, too.
func (s *Stream) Settle() {
	if !s.changed {
		return
	}
	s.settleTail()
	if len(s.listed.all) > 0 {
		s.convert()
	}
	s.layout.settle()
}

// Append appends the body.
func (s *Stream) Append(b []byte) []byte {
	s.Settle()
	b = s.list.Append(b)
	from, flags := len(b), byte(0)
	b = appendID(appendID(b, StreamID{}, s.Last), StreamID{}, s.MaxDeleted)
	for _, n := range [...]int64{s.Added, s.length, s.blocks.n} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	if s.Indexed() {
		b, flags = binary.AppendUvarint(b, s.indexed.numbers), hasIndexes
	}
	return append(b, byte(len(b)-from)|flags)
}

// maxSpareBody bounds the memory for Body that a stream keeps, in bytes. It is enough for the pages inside a body.
const maxSpareBody = 32 << 10

// Body is Append with memory of the stream. The result is valid until the next Reset or Body.
func (s *Stream) Body() []byte {
	s.body = s.Append(s.body[:0])
	return s.body
}

// Use sets where pages are stored, as for other collections.
func (s *Stream) Use(store Pages) { s.list.Use(store) }

// Inline moves all pages into the body, as for other collections.
func (s *Stream) Inline() {
	s.Settle()
	s.list.Inline()
}

// used returns the number of pages that were read since the stream was opened.
func (s *Stream) used() int { return s.list.used() }
