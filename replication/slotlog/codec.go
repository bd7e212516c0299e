package slotlog

import (
	"encoding/binary"
	"errors"
	"slices"
)

// ErrFormat is the error for bytes that are no encoding of what was expected.
var ErrFormat = errors.New("slotlog: malformed data")

// Reader decodes the parts of a message. After the first mistake all methods return zero or nothing, and End returns an error.
type Reader struct {
	b   []byte
	at  int // bytes of b that were read
	bad bool
}

// NewReader returns a Reader of b. The byte strings that it returns are parts of b.
func NewReader(b []byte) Reader { return Reader{b: b} }

// More reports whether bytes are left.
func (r *Reader) More() bool { return r.at < len(r.b) }

// End returns an error if there was a mistake, or if bytes are left.
func (r *Reader) End() error {
	if r.bad || r.More() {
		return ErrFormat
	}
	return nil
}

// Err returns an error if there was a mistake.
func (r *Reader) Err() error {
	if r.bad {
		return ErrFormat
	}
	return nil
}

func (r *Reader) fail() { r.at, r.bad = len(r.b), true }

// Number reads a uvarint.
func (r *Reader) Number() uint64 {
	b, n := r.b[r.at:], uint64(0)
	for i, c := range b[:min(len(b), binary.MaxVarintLen64)] {
		n |= uint64(c&0x7f) << (7 * uint(i) & 63)
		if c < 0x80 && (i < binary.MaxVarintLen64-1 || c <= 1) {
			r.at += i + 1
			return n
		}
	}
	r.fail()
	return 0
}

// Below reads a uvarint that must be below a limit.
func (r *Reader) Below(limit int) int {
	if b := r.b[r.at:]; len(b) > 0 && int(b[0]) < min(limit, 0x80) { // most are small
		r.at++
		return int(b[0])
	}
	n := r.Number()
	if n >= uint64(limit) {
		r.fail()
		return 0
	}
	return int(n)
}

// Count reads the number of the following items, none of which is empty.
func (r *Reader) Count() int { return r.Below(len(r.b) - r.at) }

// Bytes reads a length and so many bytes.
func (r *Reader) Bytes() []byte {
	if b := r.b[r.at:]; len(b) > 0 && b[0] < 0x80 && int(b[0]) < len(b) { // most are short
		end := 1 + int(b[0])
		r.at += end
		return b[1:end:end]
	}
	return r.take(r.Count())
}

func (r *Reader) take(n int) []byte {
	from := r.at
	if len(r.b)-from < n {
		r.fail()
		return nil
	}
	r.at += n
	return r.b[from:r.at:r.at]
}

// Fixed reads a little-endian number of 8 bytes.
func (r *Reader) Fixed() uint64 {
	if b := r.take(8); b != nil {
		return binary.LittleEndian.Uint64(b)
	}
	return 0
}

func (r *Reader) fixed32() uint32 {
	if b := r.take(4); b != nil {
		return binary.LittleEndian.Uint32(b)
	}
	return 0
}

// Words reads what AppendWords has written.
func (r *Reader) Words() [][]byte { return r.MoreWords([][]byte{}) }

// MoreWords is Words, but appends them to others.
func (r *Reader) MoreWords(words [][]byte) [][]byte {
	n := r.Count()
	words = slices.Grow(words, n)
	for range n {
		words = append(words, r.Bytes())
	}
	return words
}

func (r *Reader) flags(flags ...*bool) {
	bits := r.Below(1 << len(flags))
	for i, f := range flags {
		*f = bits>>i&1 == 1
	}
}

// AppendBytes appends the length of a byte string, and the string.
func AppendBytes(b, s []byte) []byte { return append(binary.AppendUvarint(b, uint64(len(s))), s...) }

// AppendWords appends the number of byte strings, and each with its length.
func AppendWords(b []byte, words [][]byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(words)))
	for _, w := range words {
		b = AppendBytes(b, w)
	}
	return b
}

// appendFlags appends up to seven flags as one byte.
func appendFlags(b []byte, flags ...bool) []byte {
	var bits byte
	for i, f := range flags {
		if f {
			bits |= 1 << i
		}
	}
	return append(b, bits)
}

// Append appends the encoding of h: the term and the number of each version, as uvarints.
func (h History) Append(b []byte) []byte {
	for _, v := range h {
		b = appendVersion(b, v)
	}
	return b
}

// DecodeHistory decodes a history.
func DecodeHistory(b []byte) (h History, err error) {
	r := NewReader(b)
	for r.More() {
		h = append(h, r.Version())
	}
	return h, r.End()
}

func appendVersion(b []byte, v Version) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(b, uint64(v.Term)), v.N)
}

// Append appends the encoding of v: its term and its number, as uvarints.
func (v Version) Append(b []byte) []byte { return appendVersion(b, v) }

// Version reads a version.
func (r *Reader) Version() Version { return Version{Term(r.Number()), r.Number()} }
