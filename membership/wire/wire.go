// Package wire encodes and decodes values. One function describes a format for both directions, so
// that what is written can always be read.
//
// It owns how numbers, texts and lists are written. It must not know what they mean.
//
// Invariant: decoding never panics and never allocates more than a small multiple of its input,
// whatever the input is.
package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Bounds for decoding.
const (
	MaxText   = 255     // bytes of a text
	MaxNumber = 1 << 62 // exclusive bound for numbers, so that they can always grow
)

// ErrMalformed is wrapped by all decoding errors.
var ErrMalformed = errors.New("malformed")

// A Coder goes through the values of a format in order. When encoding, it appends each value to its
// bytes. When decoding, it sets each value from the front of its bytes, until the first error.
type Coder struct {
	Version byte // for formats that have changed: the version to decode

	b        []byte
	decoding bool
	err      error
}

// Append appends the encoded format to b.
func Append(b []byte, format func(*Coder)) []byte {
	c := Coder{b: b}
	format(&c)
	return c.b
}

// Decode sets the values of a format from b, which must hold nothing else.
func Decode(b []byte, format func(*Coder)) error {
	c := Coder{b: b, decoding: true}
	format(&c)
	c.Require(len(c.b) == 0, "%d bytes too many", len(c.b))
	return c.err
}

// Decoding reports whether values are being set.
func (c *Coder) Decoding() bool { return c.decoding }

// Require ends decoding with an error unless ok is true. It has no effect on encoding.
func (c *Coder) Require(ok bool, text string, args ...any) {
	if !ok && c.decoding && c.err == nil {
		c.err = fmt.Errorf("%w: "+text, append([]any{ErrMalformed}, args...)...)
		c.b = nil
	}
}

// Bytes codes len(v) bytes.
func (c *Coder) Bytes(v []byte) {
	if !c.decoding {
		c.b = append(c.b, v...)
		return
	}
	copy(v, c.take(len(v)))
}

// take cuts off the next n bytes. It returns nil if there are fewer.
func (c *Coder) take(n int) []byte {
	c.Require(len(c.b) >= n, "cut short")
	if c.err != nil {
		return nil
	}
	part := c.b[:n]
	c.b = c.b[n:]
	return part
}

// Byte codes one byte.
func (c *Coder) Byte(v *byte) {
	one := [1]byte{*v}
	c.Bytes(one[:])
	if c.decoding {
		*v = one[0]
	}
}

// Flag codes a byte that is 0 or 1.
func (c *Coder) Flag(v *bool) {
	var flag byte
	if *v {
		flag = 1
	}
	c.Byte(&flag)
	c.Require(flag <= 1, "a flag that is neither 0 nor 1")
	if c.decoding {
		*v = flag == 1
	}
}

// Uint16 codes two bytes.
func (c *Coder) Uint16(v *int) {
	var b [2]byte
	binary.BigEndian.PutUint16(b[:], uint16(*v))
	c.Bytes(b[:])
	if c.decoding {
		*v = int(binary.BigEndian.Uint16(b[:]))
	}
}

// Uint64 codes eight bytes.
func (c *Coder) Uint64(v *uint64) {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], *v)
	c.Bytes(b[:])
	if c.decoding {
		*v = binary.BigEndian.Uint64(b[:])
	}
}

// Number codes a number below MaxNumber in as few bytes as it needs.
func (c *Coder) Number(v *uint64) {
	if !c.decoding {
		c.b = binary.AppendUvarint(c.b, *v)
		return
	}
	n, size := binary.Uvarint(c.b)
	c.Require(size > 0 && n < MaxNumber, "not a number")
	if c.err == nil {
		*v, c.b = n, c.b[size:]
	}
}

// Count codes a number that is at most most.
func (c *Coder) Count(v *int, most int) {
	n := uint64(*v)
	c.Number(&n)
	c.Require(n <= uint64(most), "%d of at most %d", n, most)
	if c.decoding && c.err == nil {
		*v = int(n)
	}
}

// Text codes a text behind its length. Of a text that is too long, it encodes the first MaxText
// bytes.
func (c *Coder) Text(v *string) {
	length := byte(min(len(*v), MaxText))
	c.Byte(&length)
	if c.decoding {
		*v = string(c.take(int(length)))
	} else {
		c.b = append(c.b, (*v)[:length]...)
	}
}

// Part codes another format behind its length.
func (c *Coder) Part(format func(*Coder)) {
	if !c.decoding {
		part := Append(nil, format)
		size := len(part)
		c.Count(&size, size)
		c.b = append(c.b, part...)
		return
	}
	size := 0
	c.Count(&size, len(c.b))
	part := c.take(size)
	if c.err == nil {
		c.err = Decode(part, format)
	}
	if c.err != nil {
		c.b = nil
	}
}

// List codes a list behind its length.
func List[T any](c *Coder, list *[]T, most int, element func(*T)) {
	size := len(*list)
	c.Count(&size, most)
	if c.decoding {
		*list = nil
	}
	for i := range size {
		if c.err != nil {
			return
		}
		if c.decoding {
			*list = append(*list, *new(T))
		}
		element(&(*list)[i])
	}
}
