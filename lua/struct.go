package lua

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"github.com/rldb/rldb/lua/internal/vm"
)

// structFunctions returns the library struct, which converts values to and from the memory of C's
// types.
func structFunctions() functions {
	return functions{"pack": structPack, "unpack": structUnpack, "size": structSize}
}

// layout reads a format, one field after another.
type layout struct {
	l      *vm.Machine
	rest   string
	big    bool // big-endian
	align  int
	field  byte
	size   int // of the field; 0 if it has none or a variable one
	before int // bytes of padding before it
}

const maxInteger = 32 // bytes

func newLayout(l *vm.Machine) layout {
	return layout{l: l, rest: l.Str(1), align: 1}
}

// next reads the next field, which begins at a position in the data. It returns false at the end.
func (f *layout) next(at int) bool {
	f.l.Spend(1)
	if f.rest == "" {
		return false
	}
	f.field, f.rest = f.rest[0], f.rest[1:]
	f.size, f.before = 0, 0
	switch f.field {
	case 'b', 'B', 'x':
		f.size = 1
	case 'h', 'H':
		f.size = 2
	case 'f':
		f.size = 4
	case 'l', 'L', 'T', 'd':
		f.size = 8
	case 'i', 'I':
		f.size = f.number(4)
		if f.size > maxInteger {
			f.l.Errorf("integral size %d is larger than limit of %d", f.size, maxInteger)
		}
	case 'c':
		f.size = f.number(1)
		return true
	case 's':
	default:
		f.option()
	}
	if size := min(f.size, f.align); size > 0 {
		f.before = (size - at&(size-1)) & (size - 1)
	}
	return true
}

// number reads the number after a letter. other is the result if there is none.
func (f *layout) number(other int) int {
	n, digits := 0, 0
	for ; digits < len(f.rest) && isDigit(f.rest[digits]); digits++ {
		if n > (math.MaxInt32-9)/10 {
			f.l.Errorf("integral size overflow")
		}
		n = n*10 + int(f.rest[digits]-'0')
	}
	if digits == 0 {
		return other
	}
	f.l.Spend(digits)
	f.rest = f.rest[digits:]
	return n
}

func (f *layout) option() {
	switch f.field {
	case ' ':
	case '>':
		f.big = true
	case '<':
		f.big = false
	case '!':
		f.align = f.number(8)
		if f.align <= 0 || f.align&(f.align-1) != 0 {
			f.l.Errorf("alignment %d is not a power of 2", f.align)
		}
	default:
		f.l.ArgError(1, "invalid format option '"+string(rune(f.field))+"'")
	}
}

// ordered returns bytes in the order of the format. b is little-endian.
func (f *layout) ordered(b []byte) []byte {
	if f.big {
		slices.Reverse(b)
	}
	return b
}

func (f *layout) isInteger() bool { return strings.IndexByte("bBhHlLTiI", f.field) >= 0 }

func structPack(l *vm.Machine) int {
	f, arg := newLayout(l), 2
	out := l.Buffer()
	for f.next(out.Len()) {
		clear(out.Extend(f.before))
		switch {
		case f.isInteger():
			out.Write(f.ordered(f.integer(l.Num(arg))))
		case f.field == 'x':
			out.Byte(0)
			continue
		case f.field == 'f':
			out.Write(f.ordered(binary.LittleEndian.AppendUint32(nil, math.Float32bits(float32(l.Num(arg))))))
		case f.field == 'd':
			out.Write(f.ordered(binary.LittleEndian.AppendUint64(nil, math.Float64bits(l.Num(arg)))))
		case f.field == 'c' || f.field == 's':
			f.text(out, arg)
		default:
			continue
		}
		arg++
	}
	return l.Push(out.Finish())
}

// integer returns the bytes of an integer.
func (f *layout) integer(n float64) []byte {
	b := make([]byte, max(f.size, 8))
	binary.LittleEndian.PutUint64(b, toUint(n))
	return b[:f.size]
}

func (f *layout) text(out vm.Buffer, arg int) {
	text := f.l.Str(arg)
	if f.size > len(text) {
		f.l.ArgError(arg+1, "string too short")
	}
	if f.size > 0 {
		text = text[:f.size]
	}
	out.WriteString(text)
	if f.field == 's' {
		out.Byte(0)
	}
}

func structUnpack(l *vm.Machine) int {
	f, data := newLayout(l), l.Str(2)
	at := l.IntOr(3, 1) - 1
	if at < 0 {
		l.ArgError(3, "offset must be 1 or greater")
	}
	first := l.Top()
	for f.next(at) {
		at += f.before
		if f.size > len(data) || at > len(data)-f.size {
			l.ArgError(2, "data string too short")
		}
		if l.Top()-first == maxUnpack {
			l.Errorf("too many results")
		}
		if f.field == 'c' && f.size == 0 {
			f.popSize(first, len(data)-at)
		}
		part := data[at : at+f.size]
		switch {
		case f.isInteger():
			l.Push(vm.Number(f.toInteger([]byte(part))))
		case f.field == 'f':
			l.Push(vm.Decoded(float64(math.Float32frombits(binary.LittleEndian.Uint32(f.ordered([]byte(part)))))))
		case f.field == 'd':
			l.Push(vm.Decoded(math.Float64frombits(binary.LittleEndian.Uint64(f.ordered([]byte(part))))))
		case f.field == 'c':
			l.Push(l.NewString(part))
		case f.field == 's':
			text, _, found := strings.Cut(data[at:], "\x00")
			l.Spend(len(text) >> 5)
			if !found {
				l.Errorf("unfinished string in data")
			}
			l.Push(l.NewString(text))
			at += len(text) + 1
		}
		at += f.size
	}
	l.Push(vm.Int(at + 1))
	return l.Top() - first
}

// popSize takes the size of a field from the last result. The results follow position first of the stack.
func (f *layout) popSize(first, left int) {
	var size float64
	ok := f.l.Top() > first
	if ok {
		size, ok = f.l.ToNumber(f.l.Pop())
	}
	if !ok {
		f.l.Errorf("format 'c0' needs a previous size")
	}
	if !(size >= 0 && size <= float64(left)) {
		f.l.ArgError(2, "data string too short")
	}
	f.size = int(size)
}

// toInteger returns the number that some bytes stand for. Those beyond the eighth do not count.
func (f *layout) toInteger(b []byte) float64 {
	var whole [8]byte
	n := copy(whole[:], f.ordered(b))
	u := binary.LittleEndian.Uint64(whole[:])
	if f.field < 'a' {
		return float64(u)
	}
	shift := 64 - 8*n
	return float64(int64(u<<shift) >> shift)
}

func structSize(l *vm.Machine) int {
	f, at := newLayout(l), 0
	for f.next(at) {
		switch {
		case f.field == 's':
			l.ArgError(1, "option 's' has no fixed size")
		case f.field == 'c' && f.size == 0:
			l.ArgError(1, "option 'c0' has no fixed size")
		}
		at += f.before + f.size
	}
	return l.PushNumber(float64(at))
}
