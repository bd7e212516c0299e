package collection

import (
	"encoding/binary"
	"slices"
)

// pendingParts has the pending entries of a group in parts. A group has two: one ordered by ID, and one
// ordered by consumer and ID, which finds the entries of a consumer and knows nothing else of them.
//
//	by ID
//	  part   ID of the first entry · entries
//	  entry  ID · number of the consumer · time · number of deliveries
//	by consumer
//	  part   number of the first consumer · ID of the first entry · entries
//	  entry  number of the consumer · ID
//
// IDs and times are stored as the difference from the entry before. The first ID is written twice.
type pendingParts struct {
	parts
	open   []Pending // the entries of the part that is in use
	index  int64     // of that part, or -1
	edited bool      // open is not the same as the encoded part
	// The open part can have entries from one spot on, and before another one unless it is the last.
	from, until spot
	last        bool
}

// maxPart is the number of pending entries in a part. A change of one decodes and encodes all of them.
const maxPart = 32

func (x *pendingParts) encode(items []Pending) []byte {
	last := Pending{ID: items[0].ID}
	b := make([]byte, 0, 32+16*len(items))
	if x.byConsumer {
		b = binary.AppendUvarint(b, items[0].Consumer.number)
	}
	b = appendID(b, StreamID{}, last.ID)
	for _, p := range items {
		if x.byConsumer {
			b = appendID(binary.AppendUvarint(b, p.Consumer.number), last.ID, p.ID)
		} else {
			b = appendID(b, last.ID, p.ID)
			b = binary.AppendUvarint(b, p.Consumer.number)
			b = binary.AppendVarint(b, p.Time-last.Time)
			b = binary.AppendUvarint(b, uint64(p.Count))
		}
		last = p
	}
	return b
}

func (x *pendingParts) decode(part []byte) (items []Pending) {
	d := streamDecoder{part}
	items = make([]Pending, 0, maxPart+1)
	last := Pending{ID: x.firstOf(&d).id}
	for len(d.rest) > 0 {
		if x.byConsumer {
			last.Consumer = x.g.listed.numbered(d.uvarint())
			last.ID = d.id(last.ID)
		} else {
			last.ID = d.id(last.ID)
			last.Consumer = x.g.listed.numbered(d.uvarint())
			last.Time += d.varint()
			last.Count = int64(d.uvarint())
		}
		items = append(items, last)
	}
	if len(items) == 0 {
		panic(ErrFormat)
	}
	return items
}

// spot returns where an entry is.
func (x *pendingParts) spot(p *Pending) spot {
	if x.byConsumer {
		return spot{p.Consumer.number, p.ID}
	}
	return spot{id: p.ID}
}

// seek opens the only part that can have an entry at a spot. It returns the index in open of this entry,
// or of the one that follows.
func (x *pendingParts) seek(at spot) (i int, found bool) {
	if x.index < 0 || at.compare(x.from) < 0 || !x.last && at.compare(x.until) >= 0 {
		x.flush()
		x.index = max(x.search(at), 0)
		x.from = spot{}
		if x.index > 0 {
			x.from = x.first(x.index)
		}
		x.last = x.index+1 >= x.n
		if !x.last {
			x.until = x.first(x.index + 1)
		}
		if x.index < x.n {
			x.open = x.decode(x.at(x.index))
		}
	}
	return slices.BinarySearchFunc(x.open, at, func(p Pending, at spot) int { return x.spot(&p).compare(at) })
}

// flush encodes the open part, or several if it has grown, and closes it.
func (x *pendingParts) flush() {
	if x.edited {
		var parts [][]byte
		for items := range slices.Chunk(x.open, maxPart) {
			parts = append(parts, x.encode(items))
		}
		x.replace(x.index, parts...)
	}
	x.open, x.index, x.edited = nil, -1, false
}

// set adds an entry, or replaces the one that is there.
func (x *pendingParts) set(p Pending) (old Pending, found bool) {
	i, found := x.seek(x.spot(&p))
	if found {
		old, x.open[i] = x.open[i], p
	} else {
		x.open = slices.Insert(x.open, i, p)
	}
	x.edited = true
	return old, found
}

func (x *pendingParts) remove(at spot) (old Pending, found bool) {
	i, found := x.seek(at)
	if found {
		old = x.open[i]
		x.open, x.edited = slices.Delete(x.open, i, i+1), true
	}
	return old, found
}

// next returns the first entry from a spot on.
func (x *pendingParts) next(from spot) (p Pending, ok bool) {
	i, _ := x.seek(from)
	if i == len(x.open) {
		if x.index+1 >= x.n {
			return p, false
		}
		first := x.first(x.index + 1)
		if first.compare(from) < 0 { // the parts are not in order
			panic(ErrFormat)
		}
		i, ok = x.seek(first)
		if !ok {
			panic(ErrFormat)
		}
	}
	return x.open[i], true
}

func (*listedGroups) find(g *Group, id StreamID) (p Pending, found bool) {
	x := &g.listed.byID
	i, found := x.seek(spot{id: id})
	if found {
		p = x.open[i]
	}
	return p, found
}

func (*listedGroups) set(g *Group, p Pending) (previous *Consumer) {
	l := g.listed
	old, found := l.byID.set(p)
	if old.Consumer != p.Consumer {
		if found {
			l.disown(&old)
		}
		l.byConsumer.set(p)
	}
	return old.Consumer
}

func (*listedGroups) remove(g *Group, id StreamID) (previous *Consumer) {
	old, found := g.listed.byID.remove(spot{id: id})
	if found {
		g.listed.disown(&old)
	}
	return old.Consumer
}

// disown takes an entry from its consumer.
func (l *listedGroup) disown(p *Pending) {
	if _, found := l.byConsumer.remove(l.byConsumer.spot(p)); !found {
		panic(ErrFormat)
	}
}

func (x *listedGroups) next(g *Group, c *Consumer, from StreamID) (p Pending, ok bool) {
	if c == nil {
		return g.listed.byID.next(spot{id: from})
	}
	p, ok = g.listed.byConsumer.next(spot{c.number, from})
	if !ok || p.Consumer != c {
		return Pending{}, false
	}
	p, ok = x.find(g, p.ID)
	if !ok || p.Consumer != c {
		panic(ErrFormat)
	}
	return p, true
}

func (*listedGroups) last(g *Group) StreamID {
	x := &g.listed.byID
	i, found := x.seek(spot{id: MaxStreamID})
	if !found {
		i--
	}
	return x.open[i].ID
}
