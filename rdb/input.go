package rdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
)

// input reads the numbers and strings of the format. After the first error its methods return zeros.
type input struct {
	r   io.Reader
	crc uint64
	at  int64 // number of bytes that were read
	err error
	few [16]byte
}

func (in *input) fail(format string, args ...any) {
	if in.err == nil {
		in.err = fmt.Errorf("%w before byte %d: %s", ErrFormat, in.at, fmt.Sprintf(format, args...))
	}
}

func (in *input) fill(b []byte) {
	if in.err == nil {
		n, err := io.ReadFull(in.r, b)
		in.at, in.crc = in.at+int64(n), checksum(in.crc, b[:n])
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			in.fail("the data ends too early")
		} else {
			in.err = err
		}
	}
	if in.err != nil {
		clear(b)
	}
}

// fixed returns the next n bytes, at most 16. They are valid until the next call.
func (in *input) fixed(n int) []byte {
	in.fill(in.few[:n])
	return in.few[:n]
}

func (in *input) byte() byte     { return in.fixed(1)[0] }
func (in *input) uint64() uint64 { return binary.LittleEndian.Uint64(in.fixed(8)) }

// firstPart is the memory that a string gets before its bytes have arrived.
const firstPart = 64 << 10

// bytes returns the next n bytes in memory of their own.
func (in *input) bytes(n uint64) []byte {
	b := make([]byte, 0, min(n, firstPart))
	for left := n; left > 0 && in.err == nil; {
		part := int(min(left, uint64(max(len(b), firstPart))))
		b = slices.Grow(b, part)[:len(b)+part]
		in.fill(b[len(b)-part:])
		left -= uint64(part)
	}
	return b
}

// prefix reads a length. If special is set, it is the kind of a specially encoded string instead.
func (in *input) prefix() (n uint64, special bool) {
	switch first := in.byte(); {
	case first>>6 == 0:
		return uint64(first), false
	case first>>6 == 1:
		return uint64(first&63)<<8 | uint64(in.byte()), false
	case first>>6 == 3:
		return uint64(first & 63), true
	case first == 0x80:
		return uint64(binary.BigEndian.Uint32(in.fixed(4))), false
	case first == 0x81:
		return binary.BigEndian.Uint64(in.fixed(8)), false
	}
	in.fail("a length has an unknown encoding")
	return 0, false
}

func (in *input) number() uint64 {
	n, special := in.prefix()
	if special {
		in.fail("a string stands in the place of a number")
		return 0
	}
	return n
}

// each reads a count, and yields so many times, or until an error.
func (in *input) each(yield func() bool) {
	for n := in.number(); n > 0 && in.err == nil && yield(); n-- {
	}
}

const compressed = 3 // the kind of a string; those below are integers of 1, 2 and 4 bytes

func (in *input) string() []byte {
	switch n, special := in.prefix(); {
	case !special:
		return in.bytes(n)
	case n < compressed:
		return strconv.AppendInt(nil, signed(in.fixed(1<<n)), 10)
	case n == compressed:
		packed, size := in.number(), in.number()
		b, ok := expand(in.bytes(packed), size)
		if !ok {
			in.fail("a compressed string is damaged")
		}
		return b
	}
	in.fail("a string has an unknown encoding")
	return nil
}

// signed returns the little-endian integer in up to 8 bytes.
func signed(b []byte) (n int64) {
	for i, c := range b {
		n |= int64(c) << (8 * i)
	}
	unused := 64 - 8*len(b)
	return n << unused >> unused
}

// textScore reads a score that is stored as text.
func (in *input) textScore() float64 {
	switch n := in.byte(); n {
	case 253:
		return math.NaN()
	case 254:
		return math.Inf(1)
	case 255:
		return math.Inf(-1)
	default:
		return in.parseScore(in.bytes(uint64(n)))
	}
}

func (in *input) parseScore(text []byte) float64 {
	score, err := strconv.ParseFloat(string(text), 64)
	if err != nil && !errors.Is(err, strconv.ErrRange) {
		in.fail("%.40q is not a score", text)
	}
	return score
}

// mostExpansion bounds the bytes that one byte of LZF stands for: three stand for up to 264.
const mostExpansion = 88

// expand decompresses LZF. Each step is a run of up to 32 literal bytes, or a reference to earlier output.
func expand(b []byte, size uint64) (out []byte, ok bool) {
	if size > mostExpansion*uint64(len(b)) {
		return nil, false
	}
	out = make([]byte, 0, size)
	for c := (cursor{b: b}); len(c.b) > 0; {
		first := int(c.byte())
		if first < 32 {
			out = append(out, c.take(first+1)...)
		} else {
			n := first >> 5
			if n == 7 {
				n += int(c.byte())
			}
			from := len(out) - (first&31<<8 | int(c.byte())) - 1
			if from < 0 {
				return nil, false
			}
			for i := range n + 2 { // it may overlap with what it adds
				out = append(out, out[from+i])
			}
		}
		if c.bad || uint64(len(out)) > size {
			return nil, false
		}
	}
	return out, uint64(len(out)) == size
}
