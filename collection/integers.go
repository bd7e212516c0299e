package collection

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"strconv"
)

// In a page of integers the keys are decimal integers of 64 bits, in ascending order. All have the
// same number of bytes, from 1 to 8, and no values. An integer i of n bytes is stored as the unsigned
// number i + 1<<(8n-1), with the highest byte first.

// parseInteger parses a decimal integer. ok is false if formatting it would not return the same text.
func parseInteger(b []byte) (i int64, ok bool) {
	digits := b
	if len(b) > 1 && b[0] == '-' {
		digits = b[1:]
	}
	if len(digits) == 0 || len(digits) > 19 || digits[0] == '0' && len(b) > 1 {
		return 0, false
	}
	u := uint64(0)
	for _, c := range digits {
		if c < '0' || c > '9' {
			return 0, false
		}
		u = u*10 + uint64(c-'0')
	}
	if len(digits) < len(b) {
		return int64(-u), u <= 1<<63
	}
	return int64(u), u <= math.MaxInt64
}

func readInteger(b []byte) int64 {
	u := uint64(0)
	for _, c := range b {
		u = u<<8 | uint64(c)
	}
	return int64(u - 1<<(8*len(b)-1))
}

// putInteger stores an integer in all of b.
func putInteger(b []byte, i int64) {
	u := uint64(i) + 1<<(8*len(b)-1)
	for at := len(b) - 1; at >= 0; at-- {
		b[at] = byte(u)
		u >>= 8
	}
}

// integerSize returns the number of bytes that an integer needs.
func integerSize(i int64) int {
	n := 1
	for ; n < 8 && i>>(8*n-1) != i>>63; n++ {
	}
	return n
}

// integerText returns the text of an integer. It uses memory that is not used again.
func (p *page) integerText(i int64) []byte {
	const longest = 20
	if cap(p.text)-len(p.text) < longest {
		p.text = make([]byte, 0, min(max(2*cap(p.text), longest), 4096))
	}
	from := len(p.text)
	p.text = strconv.AppendInt(p.text, i, 10)
	return p.text[from:len(p.text):len(p.text)]
}

// findInteger is find for a page of integers.
func (p *page) findInteger(key []byte) (off int, ok bool) {
	want, ok := parseInteger(key)
	if !ok || p.len() == 0 {
		return len(p.b), false
	}
	size, found := int(p.b[3]), false
	i := sort.Search(p.len(), func(i int) bool {
		at := pageHead + i*size
		x := readInteger(p.b[at : at+size])
		found = found || x == want
		return x >= want
	})
	return pageHead + i*size, found
}

// packIntegers returns the page of integers that contains the keys of some items. ok is false if one
// of them is not an integer.
func packIntegers(items []item) (b []byte, ok bool) {
	all, size := make([]int64, len(items)), 1
	for i := range items {
		all[i], ok = parseInteger(items[i].key)
		if !ok {
			return nil, false
		}
		size = max(size, integerSize(all[i]))
	}
	slices.SortFunc(all, cmp.Compare[int64])
	b = make([]byte, pageHead+len(all)*size)
	copy(b, []byte{integers | sameLengths, byte(len(all)), byte(len(all) >> 8), byte(size)})
	for i, x := range all {
		putInteger(b[pageHead+i*size:][:size], x)
	}
	return b, true
}
