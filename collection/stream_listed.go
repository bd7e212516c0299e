package collection

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// listedGroups is the layout that version 0.2.0 knows. The first element of the stream's list has all groups with all
// their consumers, and the pending entries follow it in parts. It also is the layout of a stream without groups.
//
//	group     name · last ID · 1 + entries read · number of parts, by ID and by consumer · number of consumers · consumers
//	consumer  name · number · when it was last seen · how many pending entries it has
type listedGroups struct {
	s   *Stream
	all []*Group // by name; nil until they are needed
}

// listedGroup is the part of a group that only this layout has.
type listedGroup struct {
	consumers  []*Consumer          // by name
	byNumber   map[uint64]*Consumer // the same; nil until it is needed
	byID       pendingParts
	byConsumer pendingParts
}

func newListedGroup(g *Group) *listedGroup {
	return &listedGroup{
		byID:       pendingParts{parts: parts{s: g.stream, g: g}, index: -1},
		byConsumer: pendingParts{parts: parts{s: g.stream, g: g, byConsumer: true}, index: -1},
	}
}

// load returns the groups.
func (x *listedGroups) load() []*Group {
	if x.all != nil {
		return x.all
	}
	s, all := x.s, []*Group{}
	parts := s.list.Len() - 1 - s.blocks.n
	for d := (streamDecoder{s.list.At(0)}); len(d.rest) > 0; {
		g := &Group{Name: d.item(), Last: d.id(StreamID{}), Read: int64(d.uvarint()) - 1, stream: s}
		l := newListedGroup(g)
		for _, p := range []*pendingParts{&l.byID, &l.byConsumer} {
			p.n = int64(d.uvarint())
			parts -= p.n
			if p.n < 0 || parts < 0 {
				panic(ErrFormat)
			}
		}
		consumers := make([]Consumer, d.count())
		l.consumers = make([]*Consumer, len(consumers))
		for i := range consumers {
			consumers[i] = Consumer{Name: d.item(), number: d.uvarint(), Seen: d.varint(), Pending: int64(d.uvarint()), group: g}
			l.consumers[i] = &consumers[i]
			g.pending += consumers[i].Pending
		}
		g.listed, g.consumers = l, int64(len(consumers))
		all = append(all, g)
	}
	x.all = all
	return all
}

func (x *listedGroups) settle() {
	if x.all == nil {
		return
	}
	var b []byte
	for _, g := range x.all {
		l := g.listed
		l.byID.flush()
		l.byConsumer.flush()
		b = appendID(appendItem(b, g.Name), StreamID{}, g.Last)
		for _, n := range [...]int64{g.Read + 1, l.byID.n, l.byConsumer.n, int64(len(l.consumers))} {
			b = binary.AppendUvarint(b, uint64(n))
		}
		for _, c := range l.consumers {
			b = binary.AppendUvarint(appendItem(b, c.Name), c.number)
			b = binary.AppendVarint(b, c.Seen)
			b = binary.AppendUvarint(b, uint64(c.Pending))
		}
	}
	if !bytes.Equal(b, x.s.list.peek(0)) {
		x.s.list.Replace(0, b)
	}
}

func (x *listedGroups) groupCount() int64 { return int64(len(x.load())) }

func (x *listedGroups) appendGroups(all []*Group) []*Group { return append(all, x.load()...) }

func (x *listedGroups) search(name []byte) (i int, found bool) {
	return slices.BinarySearchFunc(x.load(), name, func(g *Group, name []byte) int { return bytes.Compare(g.Name, name) })
}

func (x *listedGroups) group(name []byte) *Group {
	if i, found := x.search(name); found {
		return x.all[i]
	}
	return nil
}

func (x *listedGroups) addGroup(g *Group) {
	i, _ := x.search(g.Name)
	g.listed, x.all = newListedGroup(g), slices.Insert(x.all, i, g)
}

func (x *listedGroups) deleteGroup(g *Group) {
	l := g.listed
	x.s.list.Delete(l.byID.start(), l.byID.n+l.byConsumer.n)
	x.all = slices.DeleteFunc(x.all, func(other *Group) bool { return other == g })
}

func (*listedGroups) consumersOf(g *Group) []*Consumer { return g.listed.consumers }

func (l *listedGroup) search(name []byte) (i int, found bool) {
	return slices.BinarySearchFunc(l.consumers, name, func(c *Consumer, name []byte) int { return bytes.Compare(c.Name, name) })
}

func (*listedGroups) consumer(g *Group, name []byte) *Consumer {
	if i, found := g.listed.search(name); found {
		return g.listed.consumers[i]
	}
	return nil
}

// numbered returns the consumer with a number.
func (l *listedGroup) numbered(n uint64) *Consumer {
	if l.byNumber == nil {
		l.byNumber = make(map[uint64]*Consumer, len(l.consumers))
		for _, c := range l.consumers {
			l.byNumber[c.number] = c
		}
	}
	c := l.byNumber[n]
	if c == nil {
		panic(ErrFormat)
	}
	return c
}

func (*listedGroups) addConsumer(c *Consumer) {
	l := c.group.listed
	for _, other := range l.consumers {
		c.number = max(c.number, other.number+1)
	}
	i, _ := l.search(c.Name)
	l.consumers, l.byNumber = slices.Insert(l.consumers, i, c), nil
}

func (*listedGroups) deleteConsumer(c *Consumer) {
	l := c.group.listed
	l.consumers, l.byNumber = slices.DeleteFunc(l.consumers, func(other *Consumer) bool { return other == c }), nil
}
