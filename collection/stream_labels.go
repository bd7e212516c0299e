package collection

import (
	"encoding/binary"
	"math"
)

// The separators in the list of a stream are labels: each is made from the first ID in a leaf when that is split off. So a
// search by ID reads one page of each level. Labels are only hints. Version 0.2.0 writes none, and different IDs may have
// the same one.

const labelSize = 8

// labelOf returns a number that does not fall when the ID grows.
func labelOf(id StreamID) uint64 {
	if id.Ms >= 1<<48 {
		return math.MaxUint64
	}
	return id.Ms<<16 | min(id.Seq, 1<<16-1)
}

// labelFor returns the separator of a leaf of a list that begins with an element. It accepts any bytes.
func (t *tree) labelFor(b []byte) []byte {
	if !t.labeled {
		return nil
	}
	ms, n := binary.Uvarint(b)
	seq, _ := binary.Uvarint(b[max(n, 0):])
	return binary.BigEndian.AppendUint64(nil, labelOf(StreamID{ms, seq}))
}

// findBlock returns the index of the only block that can have an ID, or -1.
func (s *Stream) findBlock(id StreamID) int64 {
	s.list.Settle()
	t, want := &s.list.elements, labelOf(id)
	t.top(&t.at)
	t.down(&t.at, func(p *page) int {
		return p.childFor(func(label []byte) bool { return len(label) == labelSize && binary.BigEndian.Uint64(label) > want })
	})
	found := int64(-1)
	var x block
	for i, off := t.rank(&t.at)-s.blocks.start(), pageHead; off < len(t.at.leaf.b); i++ {
		var element []byte
		element, _, off = t.at.leaf.view(off)
		if i < 0 {
			continue
		}
		if (&streamDecoder{element}).id(StreamID{}).Compare(id) > 0 {
			break
		}
		found, x = i, parseBlock(element)
	}
	switch {
	case found >= 0 && x.gone == 0 && id.Compare(x.last) <= 0: // a later block may begin below a deleted entry
		return found
	case found == s.blocks.n-1, s.blocks.first(found+1).id.Compare(id) > 0:
		return found
	}
	return s.blocks.find(id)
}
