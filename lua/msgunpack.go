package lua

import (
	"encoding/binary"
	"math"

	"github.com/rldb/rldb/lua/internal/vm"
)

func unpack(l *vm.Machine) int { return unpackSome(l, 0, 0) }

func unpackOne(l *vm.Machine) int { return unpackSome(l, 1, l.IntOr(2, 0)) }

func unpackLimit(l *vm.Machine) int { return unpackSome(l, l.Int(2), l.IntOr(3, 0)) }

// unpackSome pushes the values in a string from an offset on: at most limit, or all of them if limit
// is 0. With a limit, the first result is the offset of the next value, or -1.
func unpackSome(l *vm.Machine, limit, offset int) int {
	text := l.Str(1)
	switch {
	case limit < 0 || offset < 0:
		l.Errorf("Invalid request to unpack with offset of %d and limit of %d.", offset, len(text))
	case offset > len(text):
		l.Errorf("Start offset %d greater than input length %d.", offset, len(text))
	}
	r := unpacker{l: l, rest: text[offset:]}
	l.Push(vm.Nil) // the place of the offset
	first, n := l.Top(), 0
	for ; r.rest != "" && (limit == 0 || n < limit); n++ {
		if n == maxUnpack {
			l.Errorf("too many results to unpack")
		}
		l.Hold()
		l.Push(r.value(0))
		l.Release()
	}
	if limit == 0 {
		return n
	}
	next := len(text) - len(r.rest)
	if r.rest == "" {
		next = -1
	}
	l.Values(first)[0] = vm.Int(next)
	return n + 1
}

// maxUnpacked is the most levels of arrays and maps that unpack reads.
const maxUnpacked = 1000

type unpacker struct {
	l    *vm.Machine
	rest string
}

// take returns the next n bytes.
func (r *unpacker) take(n int) string {
	if n > len(r.rest) {
		r.l.Errorf("Missing bytes in input.")
	}
	taken := r.rest[:n]
	r.rest = r.rest[n:]
	return taken
}

// uint reads an integer of n bytes.
func (r *unpacker) uint(n int) uint64 {
	var b [8]byte
	copy(b[8-n:], r.take(n))
	return binary.BigEndian.Uint64(b[:])
}

func (r *unpacker) value(level int) vm.Value {
	r.l.Spend(1)
	if level > maxUnpacked {
		r.l.Errorf("Found too many nested data structures (%d)", level)
	}
	c := r.take(1)[0]
	switch {
	case c < 0x80:
		return vm.Int(int(c))
	case c < 0x90:
		return r.pairs(int(c&15), level+1)
	case c < 0xA0:
		return r.array(int(c&15), level+1)
	case c < 0xC0:
		return r.l.NewString(r.take(int(c & 31)))
	case c >= 0xE0:
		return vm.Int(int(int8(c)))
	}
	return r.long(c, level)
}

// long reads a value whose length or type follows from its first byte.
func (r *unpacker) long(c byte, level int) vm.Value {
	switch c {
	case 0xC0:
		return vm.Nil
	case 0xC2, 0xC3:
		return vm.Bool(c == 0xC3)
	case 0xCA:
		return vm.Decoded(float64(math.Float32frombits(uint32(r.uint(4)))))
	case 0xCB:
		return vm.Decoded(math.Float64frombits(r.uint(8)))
	case 0xCC, 0xCD, 0xCE, 0xCF:
		return vm.Number(float64(r.uint(1 << (c - 0xCC))))
	case 0xD0, 0xD1, 0xD2, 0xD3:
		n := 1 << (c - 0xD0)
		shift := 64 - 8*n
		return vm.Number(float64(int64(r.uint(n)<<shift) >> shift))
	case 0xD9, 0xDA, 0xDB:
		return r.l.NewString(r.take(int(r.uint(1 << (c - 0xD9)))))
	case 0xDC, 0xDD:
		return r.array(int(r.uint(2<<(c-0xDC))), level+1)
	case 0xDE, 0xDF:
		return r.pairs(int(r.uint(2<<(c-0xDE))), level+1)
	}
	r.l.Errorf("Bad data format in input.")
	return vm.Nil
}

func (r *unpacker) array(n, level int) vm.Value {
	t := r.l.NewTable(min(n, 16), 0)
	for i := 1; i <= n; i++ {
		r.l.SetElement(t, i, r.value(level))
	}
	return t.Value()
}

func (r *unpacker) pairs(n, level int) vm.Value {
	t := r.l.NewTable(0, min(n, 16))
	for range n {
		k := r.value(level)
		r.l.Set(t, k, r.value(level))
	}
	return t.Value()
}
