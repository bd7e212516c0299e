package lua

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"strings"

	vm "github.com/yuin/gopher-lua"
)

// structFunctions returns the library struct, which converts values to and from the memory of C's
// types.
func structFunctions() map[string]function {
	return map[string]function{"pack": structPack, "unpack": structUnpack, "size": structSize}
}

// layout reads a format, one field after another.
type layout struct {
	s      *State
	l      *vm.LState
	rest   string
	big    bool // big-endian
	align  int
	field  byte
	size   int // of the field; 0 if it has none or a variable one
	before int // bytes of padding before it
}

const maxInteger = 32 // bytes

func (s *State) layout(l *vm.LState) layout {
	return layout{s: s, l: l, rest: s.str(l, 1), align: 1}
}

// next reads the next field, which begins at a position in the data. It returns false at the end.
func (f *layout) next(at int) bool {
	f.s.meter.spend(f.l, 1)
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
			f.l.RaiseError("integral size %d is larger than limit of %d", f.size, maxInteger)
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
			f.l.RaiseError("integral size overflow")
		}
		n = n*10 + int(f.rest[digits]-'0')
	}
	if digits == 0 {
		return other
	}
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
			f.l.RaiseError("alignment %d is not a power of 2", f.align)
		}
	default:
		f.s.argError(f.l, 1, "invalid format option '"+string(rune(f.field))+"'")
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

func structPack(s *State, l *vm.LState) int {
	f, arg := s.layout(l), 2
	var out bytes.Buffer
	for f.next(out.Len()) {
		s.room(l, &out, f.before+f.size)
		out.Write(make([]byte, f.before))
		switch {
		case f.isInteger():
			out.Write(f.ordered(f.integer(s.num(l, arg))))
		case f.field == 'x':
			out.WriteByte(0)
			continue
		case f.field == 'f':
			out.Write(f.ordered(binary.LittleEndian.AppendUint32(nil, math.Float32bits(float32(s.num(l, arg))))))
		case f.field == 'd':
			out.Write(f.ordered(binary.LittleEndian.AppendUint64(nil, math.Float64bits(s.num(l, arg)))))
		case f.field == 'c' || f.field == 's':
			f.text(&out, arg)
		default:
			continue
		}
		arg++
	}
	s.meter.grow(l, out.Len())
	return pushString(l, out.String())
}

// integer returns the bytes of an integer.
func (f *layout) integer(n float64) []byte {
	b := make([]byte, max(f.size, 8))
	binary.LittleEndian.PutUint64(b, toUint(n))
	return b[:f.size]
}

func (f *layout) text(out *bytes.Buffer, arg int) {
	text := f.s.str(f.l, arg)
	if f.size > len(text) {
		f.s.argError(f.l, arg+1, "string too short")
	}
	if f.size > 0 {
		text = text[:f.size]
	}
	f.s.room(f.l, out, len(text)+1)
	out.WriteString(text)
	if f.field == 's' {
		out.WriteByte(0)
	}
}

func structUnpack(s *State, l *vm.LState) int {
	f, data := s.layout(l), s.str(l, 2)
	at := s.intOr(l, 3, 1) - 1
	if at < 0 {
		s.argError(l, 3, "offset must be 1 or greater")
	}
	var all []vm.LValue
	for f.next(at) {
		at += f.before
		if f.size > len(data) || at > len(data)-f.size {
			s.argError(l, 2, "data string too short")
		}
		if len(all) == maxUnpack {
			l.RaiseError("too many results")
		}
		if f.field == 'c' && f.size == 0 {
			all = f.sizeFrom(all, len(data)-at)
		}
		part := data[at : at+f.size]
		switch {
		case f.isInteger():
			all = append(all, vm.LNumber(f.toInteger([]byte(part))))
		case f.field == 'f':
			all = append(all, vm.LNumber(math.Float32frombits(binary.LittleEndian.Uint32(f.ordered([]byte(part))))))
		case f.field == 'd':
			all = append(all, vm.LNumber(math.Float64frombits(binary.LittleEndian.Uint64(f.ordered([]byte(part))))))
		case f.field == 'c':
			all = append(all, vm.LString(part))
		case f.field == 's':
			text, _, found := strings.Cut(data[at:], "\x00")
			if !found {
				l.RaiseError("unfinished string in data")
			}
			all = append(all, vm.LString(text))
			at += len(text) + 1
		}
		at += f.size
	}
	for _, v := range all {
		l.Push(v)
	}
	return len(all) + push(l, float64(at+1))
}

// sizeFrom takes the size of a field from the last value.
func (f *layout) sizeFrom(all []vm.LValue, left int) []vm.LValue {
	var size float64
	ok := len(all) > 0
	if ok {
		size, ok = toNumber(all[len(all)-1])
	}
	if !ok {
		f.l.RaiseError("format 'c0' needs a previous size")
	}
	if !(size >= 0 && size <= float64(left)) {
		f.s.argError(f.l, 2, "data string too short")
	}
	f.size = int(size)
	return all[:len(all)-1]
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

func structSize(s *State, l *vm.LState) int {
	f, at := s.layout(l), 0
	for f.next(at) {
		switch {
		case f.field == 's':
			s.argError(l, 1, "option 's' has no fixed size")
		case f.field == 'c' && f.size == 0:
			s.argError(l, 1, "option 'c0' has no fixed size")
		}
		at += f.before + f.size
	}
	return push(l, float64(at))
}
