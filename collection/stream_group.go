package collection

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// Group is a consumer group. Each entry of the stream is delivered to one of its consumers, and is
// pending until that acknowledges it.
type Group struct {
	Name []byte
	// Last is the ID up to which entries were delivered, and Read how many entries had been added up to
	// there, or UnknownRead. Move changes them.
	Last StreamID
	Read int64

	stream     *Stream
	consumers  []*Consumer          // by name
	byNumber   map[uint64]*Consumer // the same; nil until it is needed
	byID       pendingParts
	byConsumer pendingParts
}

// UnknownRead is the number of entries that a group has read if that is unknown.
const UnknownRead = -1

// Consumer is a member of a group.
type Consumer struct {
	Name    []byte
	Seen    int64  // when it last asked for entries, in Unix ms
	Pending int64  // number of its pending entries
	number  uint64 // distinguishes the consumers of a group
}

// The groups of a stream:
//
//	group     name · last ID · 1 + entries read · number of parts, by ID and by consumer · number of consumers · consumers
//	consumer  name · number · when it was last seen · how many pending entries it has

// Groups returns the groups, ordered by name.
func (s *Stream) Groups() []*Group {
	if s.groups != nil {
		return s.groups
	}
	s.groups = []*Group{}
	parts := s.list.Len() - 1 - s.blocks.n
	for d := (streamDecoder{s.list.At(0)}); len(d.rest) > 0; {
		g := s.newGroup(d.item(), d.id(StreamID{}), int64(d.uvarint())-1)
		for _, x := range []*pendingParts{&g.byID, &g.byConsumer} {
			x.n = int64(d.uvarint())
			parts -= x.n
			if x.n < 0 || parts < 0 {
				panic(ErrFormat)
			}
		}
		g.consumers = make([]*Consumer, d.count())
		for i := range g.consumers {
			g.consumers[i] = &Consumer{Name: d.item(), number: d.uvarint(), Seen: d.varint(), Pending: int64(d.uvarint())}
		}
		s.groups = append(s.groups, g)
	}
	return s.groups
}

func (s *Stream) newGroup(name []byte, last StreamID, read int64) *Group {
	g := &Group{Name: name, Last: last, Read: read, stream: s}
	g.byID = pendingParts{parts: parts{s: s, g: g}, index: -1}
	g.byConsumer = pendingParts{parts: parts{s: s, g: g, byConsumer: true}, index: -1}
	return g
}

func (s *Stream) encodeGroups() (b []byte) {
	for _, g := range s.groups {
		g.byID.flush()
		g.byConsumer.flush()
		b = appendID(appendItem(b, g.Name), StreamID{}, g.Last)
		b = binary.AppendUvarint(b, uint64(g.Read+1))
		b = binary.AppendUvarint(b, uint64(g.byID.n))
		b = binary.AppendUvarint(b, uint64(g.byConsumer.n))
		b = binary.AppendUvarint(b, uint64(len(g.consumers)))
		for _, c := range g.consumers {
			b = binary.AppendUvarint(appendItem(b, c.Name), c.number)
			b = binary.AppendVarint(b, c.Seen)
			b = binary.AppendUvarint(b, uint64(c.Pending))
		}
	}
	return b
}

func (s *Stream) findGroup(name []byte) (i int, found bool) {
	return slices.BinarySearchFunc(s.Groups(), name, func(g *Group, name []byte) int { return bytes.Compare(g.Name, name) })
}

// Group returns the group with a name, or nil.
func (s *Stream) Group(name []byte) *Group {
	if i, found := s.findGroup(name); found {
		return s.groups[i]
	}
	return nil
}

// AddGroup creates a group, and reports whether its name was free. Its consumers get the entries after
// last, up to which read entries were added.
func (s *Stream) AddGroup(name []byte, last StreamID, read int64) bool {
	i, found := s.findGroup(name)
	if !found {
		s.groups, s.changed = slices.Insert(s.groups, i, s.newGroup(name, last, read)), true
	}
	return !found
}

// DeleteGroup deletes a group, and reports whether it existed.
func (s *Stream) DeleteGroup(name []byte) bool {
	i, found := s.findGroup(name)
	if found {
		g := s.groups[i]
		s.list.Delete(g.byID.start(), g.byID.n+g.byConsumer.n)
		s.groups, s.changed = slices.Delete(s.groups, i, i+1), true
	}
	return found
}

// Move sets the ID after which the group goes on, and how many entries were added up to there.
func (g *Group) Move(last StreamID, read int64) { g.Last, g.Read, g.stream.changed = last, read, true }

// Pending returns the number of pending entries.
func (g *Group) Pending() (n int64) {
	for _, c := range g.consumers {
		n += c.Pending
	}
	return n
}

// Consumers returns the consumers, ordered by name.
func (g *Group) Consumers() []*Consumer { return g.consumers }

func (g *Group) findConsumer(name []byte) (i int, found bool) {
	return slices.BinarySearchFunc(g.consumers, name, func(c *Consumer, name []byte) int { return bytes.Compare(c.Name, name) })
}

// Consumer returns the consumer with a name, or nil.
func (g *Group) Consumer(name []byte) *Consumer {
	if i, found := g.findConsumer(name); found {
		return g.consumers[i]
	}
	return nil
}

// numbered returns the consumer with a number.
func (g *Group) numbered(n uint64) *Consumer {
	if g.byNumber == nil {
		g.byNumber = make(map[uint64]*Consumer, len(g.consumers))
		for _, c := range g.consumers {
			g.byNumber[c.number] = c
		}
	}
	c := g.byNumber[n]
	if c == nil {
		panic(ErrFormat)
	}
	return c
}

// See notes that a consumer has asked for entries. If it does not exist, See creates it.
func (g *Group) See(name []byte, now int64) (c *Consumer, added bool) {
	i, found := g.findConsumer(name)
	if !found {
		number := uint64(0)
		for _, other := range g.consumers {
			number = max(number, other.number+1)
		}
		g.consumers = slices.Insert(g.consumers, i, &Consumer{Name: name, number: number})
		g.byNumber = nil
	}
	c, g.stream.changed = g.consumers[i], true
	c.Seen = now
	return c, !found
}

// DeleteConsumer deletes a consumer with its pending entries, and returns their number.
func (g *Group) DeleteConsumer(c *Consumer) (pending int64) {
	for p := range g.Of(c, StreamID{}) {
		g.Acknowledge(p.ID)
		pending++
	}
	g.consumers = slices.DeleteFunc(g.consumers, func(x *Consumer) bool { return x == c })
	g.byNumber = nil
	g.stream.changed = true
	return pending
}
