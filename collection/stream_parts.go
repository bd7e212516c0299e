package collection

import "cmp"

// A stream is stored as a list, so that a change affects only a few pages. Its elements are
//
//	groups  all consumer groups of listedGroups; empty in the other layout
//	parts   the pending entries of these groups, in the order of the groups: first by ID, then by consumer
//	blocks  the entries

// parts are the elements of a stream's list that contain its entries, or the pending entries of a group.
// They are ordered by ID, or by consumer and ID. Each starts with the spot of its first entry.
type parts struct {
	s          *Stream
	g          *Group // nil: the blocks
	byConsumer bool
	n          int64 // number of elements
}

// spot is a place in the order of entries.
type spot struct {
	consumer uint64 // its number; 0 if the order is by ID
	id       StreamID
}

func (s spot) compare(o spot) int {
	return cmp.Or(cmp.Compare(s.consumer, o.consumer), s.id.Compare(o.id))
}

// start returns the position of the first part.
func (p *parts) start() int64 {
	if p.g == nil {
		return p.s.list.Len() - p.n
	}
	i := int64(1)
	for _, g := range p.s.listed.all {
		if g == p.g {
			break
		}
		i += g.listed.byID.n + g.listed.byConsumer.n
	}
	if p.byConsumer {
		i += p.g.listed.byID.n
	}
	return i
}

func (p *parts) at(i int64) []byte { return p.s.list.At(p.start() + i) }

// first returns the spot of the first entry of the i-th part.
func (p *parts) first(i int64) spot { return p.firstOf(&streamDecoder{p.s.list.peek(p.start() + i)}) }

// firstOf decodes the start of a part.
func (p *parts) firstOf(d *streamDecoder) (s spot) {
	if p.byConsumer {
		s.consumer = d.uvarint()
	}
	s.id = d.id(StreamID{})
	return s
}

// find returns the index of the only part that can have an ID, or -1.
func (p *parts) find(id StreamID) int64 { return p.search(spot{id: id}) }

// search is find for any order. Each part that it looks at is another page. So it looks at the ends first,
// where most commands work, and then where the part is if entries were added at an even rate. Every third
// time it looks in the middle, in case they were not.
func (p *parts) search(at spot) int64 {
	low, high := int64(0), p.n-1 // the result is from low on, and before high
	if p.n == 0 {
		return -1
	}
	to := p.first(high)
	if to.compare(at) <= 0 {
		return high
	}
	from := p.first(low)
	if from.compare(at) > 0 {
		return -1
	}
	for n := 1; high-low > 1; n++ {
		i := low + (high-low)/2
		if n%3 > 0 {
			i = min(max(low+int64(float64(high-low)*at.between(from, to)), low+1), high-1)
		}
		if x := p.first(i); x.compare(at) > 0 {
			high, to = i, x
		} else {
			low, from = i, x
		}
	}
	return low
}

// between returns which part of the way from one spot to another lies before s, or 0.5 if that is unknown.
func (s spot) between(from, to spot) float64 {
	switch {
	case from.consumer != to.consumer:
		return 0.5
	case from.id.Ms != to.id.Ms:
		return float64(s.id.Ms-from.id.Ms) / float64(to.id.Ms-from.id.Ms)
	}
	return float64(s.id.Seq-from.id.Seq) / float64(to.id.Seq-from.id.Seq)
}

// replace puts others in the place of the i-th part, or at the end if i is the number of parts.
func (p *parts) replace(i int64, others ...[]byte) {
	list, at := &p.s.list, p.start()+i
	switch {
	case i == p.n:
	case len(others) == 0:
		list.Delete(at, 1)
		p.n--
	default:
		list.Replace(at, others[0])
		at, others = at+1, others[1:]
	}
	for _, part := range others {
		list.Insert(at, part)
		at, p.n = at+1, p.n+1
	}
}
