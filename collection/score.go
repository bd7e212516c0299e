package collection

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
)

// A score is stored with the highest byte first and without the zeros at its end, because small
// integers end with many zeros. Some zeros are kept if all scores of a page then have the same length: see pad.

func putScore(b *[8]byte, score float64) []byte {
	x := math.Float64bits(score)
	binary.BigEndian.PutUint64(b[:], x)
	return b[:8-bits.TrailingZeros64(x)/8]
}

// mostPadded is the number of zeros that are added at once to all scores of a page. Their lengths would take
// as many bytes.
const mostPadded = 2

// pad returns a score with zeros at its end, so that the page keeps sameLengths when it gets the member. Such a
// page is smaller, and can be bisected. If the score is a little longer than the others, pad adds zeros to
// these, which moves the current place. The score must be a result of putScore.
func (t *tree) pad(member, score []byte) []byte {
	p := t.at.leaf
	if !p.has(sameLengths) || p.len() == 0 || len(member) != int(p.b[3]) {
		return score
	}
	width := int(p.b[4])
	if len(score) <= width {
		return score[:width]
	}
	if len(score) > width+mostPadded {
		return score
	}
	i, items := p.index(t.at.off), p.items(0)
	wider := make([]byte, len(items)*len(score))
	for j := range items {
		copy(wider, items[j].value)
		items[j].value, wider = wider[:len(score)], wider[len(score):]
	}
	t.pages.change(p)
	p.b, p.own = pack(p.mem, t.flags, items), true
	t.at.off = p.offset(i)
	return score
}

func readScore(b []byte) float64 {
	if cap(b) >= 8 && len(b) <= 8 { // usually more of the page follows, which is masked
		return math.Float64frombits(binary.BigEndian.Uint64(b[:8]) &^ (math.MaxUint64 >> (8 * len(b))))
	}
	var x uint64
	for _, next := range b {
		x = x<<8 | uint64(next)
	}
	return math.Float64frombits(x << (uint(8-len(b)) * 8))
}

const signBit = 1 << 63

// sortable returns a number that is ordered like scores. -0 and 0 are the same score.
func sortable(score float64) uint64 {
	switch x := math.Float64bits(score); {
	case score == 0:
		return signBit
	case x&signBit != 0:
		return ^x
	default:
		return x | signBit
	}
}

// appendSortable appends the bytes of sortable.
func appendSortable(b []byte, score float64) []byte {
	return binary.BigEndian.AppendUint64(b, sortable(score))
}

// cutSortable returns the score at the start of a separator, and the part of a member after it.
func cutSortable(separator []byte) (member []byte, score float64) {
	if len(separator) < 8 {
		panic(ErrFormat)
	}
	x := binary.BigEndian.Uint64(separator)
	if x&signBit != 0 {
		x &^= signBit
	} else {
		x = ^x
	}
	return separator[8:], math.Float64frombits(x)
}

// scoreBetween returns the separator between two adjacent members of a tree by score: the score, and
// as many bytes of the greater member as distinguish it. It has some more, so that many separators have the
// same length, which makes a branch faster.
func scoreBetween(a, b *item) []byte {
	s, score := make([]byte, 0, 16), readScore(b.value)
	s = appendSortable(s, score)
	if readScore(a.value) != score {
		return s
	}
	n := 0
	for n < len(a.key) && a.key[n] == b.key[n] {
		n++
	}
	return append(s, b.key[:min(n|7+1, len(b.key))]...)
}

// childOfScore returns the offset of the child of a branch to which a member with a score belongs.
func (p *page) childOfScore(member []byte, score float64) int {
	want, b := sortable(score), p.b
	child, off := pageHead, p.skip(pageHead, 1)
	for !p.has(sameLengths) && off < len(b) && b[off] < 255 { // comparing a score takes no longer than skipping it
		x := binary.BigEndian.Uint64(b[off+2:])
		if x > want {
			return child
		}
		if x == want {
			break
		}
		child, off = off, off+2+int(b[off])+int(b[off+1])
	}
	previous, _ := p.firstAfter(off, func(separator, _ []byte) bool {
		x := binary.BigEndian.Uint64(separator)
		return x > want || x == want && bytes.Compare(separator[8:], member) > 0
	})
	return max(child, previous)
}

// findScore returns the offset of a member with a score in a leaf, or where it would be inserted. The search begins
// at an offset.
func (p *page) findScore(off int, member []byte, score float64) int {
	b := p.b
	for !p.has(sameLengths) && off < len(b) && b[off] < 255 { // as in childOfScore
		value := off + 2 + int(b[off])
		next := value + int(b[off+1])
		if s := readScore(b[value:next]); s >= score {
			if s > score || bytes.Compare(b[off+2:value], member) >= 0 {
				return off
			}
			break
		}
		off = next
	}
	_, off = p.firstAfter(off, func(key, value []byte) bool {
		s := readScore(value)
		return s > score || s == score && bytes.Compare(key, member) >= 0
	})
	return off
}

// searchScore returns the offset of the first member of a leaf for which before is false.
func (p *page) searchScore(before func(member []byte, score float64) bool) int {
	_, off := p.firstAfter(pageHead, func(key, value []byte) bool { return !before(key, readScore(value)) })
	return off
}
