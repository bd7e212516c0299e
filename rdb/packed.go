package rdb

import (
	"encoding/binary"
	"math"
	"strconv"
)

// Redis packs the items of small collections into one string. It has had four formats for that.

// cursor reads such a string. After a mistake its methods return zeros.
type cursor struct {
	b   []byte
	bad bool
}

func (c *cursor) take(n int) []byte {
	if n < 0 || n > len(c.b) {
		c.b, c.bad = nil, true
		return make([]byte, min(max(n, 0), 8))
	}
	b := c.b[:n:n]
	c.b = c.b[n:]
	return b
}

func (c *cursor) byte() byte { return c.take(1)[0] }
func (c *cursor) size() int  { return int(binary.LittleEndian.Uint32(c.take(4))) }

// endMark ends a zipmap, a ziplist and a listpack.
const endMark = 255

// more reports whether another item follows. The end must be the last byte.
func (c *cursor) more() bool {
	c.bad = c.bad || len(c.b) == 0 || c.b[0] == endMark && len(c.b) > 1
	return !c.bad && c.b[0] != endMark
}

func decimal(n int64) []byte { return strconv.AppendInt(nil, n, 10) }

// unpacker appends the items in a string.
type unpacker func(c *cursor, items [][]byte) [][]byte

// unpack reads a string, and appends its items.
func (in *input) unpack(items [][]byte, f unpacker) [][]byte {
	c := cursor{b: in.string()}
	items = f(&c, items)
	if c.bad {
		in.fail("a packed collection is damaged")
	}
	return items
}

func intset(c *cursor, items [][]byte) [][]byte {
	width, n := c.size(), c.size()
	c.bad = c.bad || width != 2 && width != 4 && width != 8 || n*width != len(c.b)
	for len(c.b) > 0 && !c.bad {
		items = append(items, decimal(signed(c.take(width))))
	}
	return items
}

func zipmap(c *cursor, items [][]byte) [][]byte {
	length := func() int {
		if n := int(c.byte()); n < 254 {
			return n
		}
		return c.size()
	}
	for c.byte(); c.more(); {
		field := c.take(length())
		n, unused := length(), int(c.byte())
		items = append(items, field, c.take(n))
		c.take(unused)
	}
	return items
}

func ziplist(c *cursor, items [][]byte) [][]byte {
	for c.take(10); c.more(); {
		if c.byte() == 254 { // the length of the previous item
			c.take(4)
		}
		items = append(items, ziplistItem(c))
	}
	return items
}

func ziplistItem(c *cursor) []byte {
	switch first := c.byte(); {
	case first>>6 == 0:
		return c.take(int(first))
	case first>>6 == 1:
		return c.take(int(first&63)<<8 | int(c.byte()))
	case first>>6 == 2:
		return c.take(int(binary.BigEndian.Uint32(c.take(4))))
	case first > 0xf0 && first < 0xfe:
		return decimal(int64(first - 0xf1))
	case ziplistWidths[first] > 0:
		return decimal(signed(c.take(ziplistWidths[first])))
	}
	c.bad = true
	return nil
}

// The bytes of an integer, by the first byte of its item.
var (
	ziplistWidths  = [256]int{0xfe: 1, 0xc0: 2, 0xf0: 3, 0xd0: 4, 0xe0: 8}
	listpackWidths = [256]int{0xf1: 2, 0xf2: 3, 0xf3: 4, 0xf4: 8}
)

const listpackHead = 6 // its size in bytes, and the number of its items

func listpack(c *cursor, items [][]byte) [][]byte {
	for c.take(listpackHead); c.more(); {
		before := len(c.b)
		items = append(items, listpackItem(c))
		c.take(backBytes(before - len(c.b)))
	}
	return items
}

func listpackItem(c *cursor) []byte {
	switch first := c.byte(); {
	case first < 0x80:
		return decimal(int64(first))
	case first < 0xc0:
		return c.take(int(first & 63))
	case first < 0xe0:
		return decimal((int64(first&31)<<8 | int64(c.byte())) << 51 >> 51)
	case first < 0xf0:
		return c.take(int(first&15)<<8 | int(c.byte()))
	case first == 0xf0:
		return c.take(c.size())
	case listpackWidths[first] > 0:
		return decimal(signed(c.take(listpackWidths[first])))
	}
	c.bad = true
	return nil
}

// backBytes returns the number of bytes that follow an item of n bytes, so that it can be found from its end.
func backBytes(n int) int {
	for i, limit := range [...]int{128, 1<<14 - 1, 1<<21 - 1, 1<<28 - 1} {
		if n < limit {
			return i + 1
		}
	}
	return 5
}

// packer builds a listpack.
type packer struct {
	b     []byte // without its head and its end
	items int
}

func (p *packer) string(s []byte) {
	from := len(p.b)
	switch n := len(s); {
	case n < 64:
		p.b = append(p.b, 0x80|byte(n))
	case n < 4096:
		p.b = append(p.b, 0xe0|byte(n>>8), byte(n))
	default:
		p.b = binary.LittleEndian.AppendUint32(append(p.b, 0xf0), uint32(n))
	}
	p.b = append(p.b, s...)
	p.end(from)
}

func (p *packer) int(n int64) {
	from := len(p.b)
	switch {
	case n >= 0 && n < 128:
		p.b = append(p.b, byte(n))
	case n == int64(int16(n)):
		p.b = binary.LittleEndian.AppendUint16(append(p.b, 0xf1), uint16(n))
	default:
		p.b = binary.LittleEndian.AppendUint64(append(p.b, 0xf4), uint64(n))
	}
	p.end(from)
}

// end appends the length of the item that begins at from, seven bits a byte.
func (p *packer) end(from int) {
	n := len(p.b) - from
	for i, more := backBytes(n)-1, byte(0); i >= 0; i, more = i-1, 128 {
		p.b = append(p.b, byte(n>>(7*i))&127|more)
	}
	p.items++
}

// appendTo appends the listpack as a string.
func (p *packer) appendTo(b []byte) []byte {
	size := listpackHead + len(p.b) + 1
	b = binary.LittleEndian.AppendUint32(appendNumber(b, uint64(size)), uint32(size))
	b = binary.LittleEndian.AppendUint16(b, uint16(min(p.items, math.MaxUint16))) // the greatest one means unknown
	return append(append(b, p.b...), endMark)
}
