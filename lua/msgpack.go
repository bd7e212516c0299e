package lua

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/rldb/rldb/lua/internal/number"
	"github.com/rldb/rldb/lua/internal/vm"
)

// packLibrary returns the table cmsgpack.
func packLibrary(l *vm.Machine) *vm.Table {
	t := library(l, functions{"pack": pack, "unpack": unpack, "unpack_one": unpackOne, "unpack_limit": unpackLimit})
	l.SetField(t, "_NAME", vm.String("cmsgpack"))
	l.SetField(t, "_VERSION", vm.String("lua-cmsgpack 0.4.0"))
	l.SetField(t, "_COPYRIGHT", vm.String("Copyright (C) 2012, Salvatore Sanfilippo"))
	l.SetField(t, "_DESCRIPTION", vm.String("MessagePack C implementation for Lua"))
	return t
}

// maxPacked is the most levels of tables that pack writes. Deeper tables become nil.
const maxPacked = 16

func pack(l *vm.Machine) int {
	n := l.Top()
	if n == 0 {
		l.ArgError(0, "MessagePack pack needs input.")
	}
	w := packer{l, l.Buffer()}
	for i := 1; i <= n; i++ {
		w.value(l.Arg(i), 0)
	}
	return l.Push(w.out.Finish())
}

type packer struct {
	l   *vm.Machine
	out vm.Buffer
}

func (w packer) value(v vm.Value, level int) {
	w.l.Spend(4)
	switch text, isText := v.Text(); {
	case isText:
		w.string(text)
	case v.IsNumber():
		w.number(v.Float())
	case v == vm.True:
		w.out.Byte(0xC3)
	case v == vm.False:
		w.out.Byte(0xC2)
	case v.Table() != nil && level < maxPacked:
		w.table(v.Table(), level+1)
	default:
		w.out.Byte(0xC0)
	}
}

// coded writes a code, and the last bytes of a number.
func (w packer) coded(code byte, n uint64, bytes int) {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], n)
	w.out.Byte(code)
	copy(w.out.Extend(bytes), b[8-bytes:])
}

func (w packer) string(text string) {
	switch n := len(text); {
	case n < 32:
		w.out.Byte(0xA0 | byte(n))
	case n <= math.MaxUint8:
		w.coded(0xD9, uint64(n), 1)
	default:
		w.size(n, 0xDA)
	}
	w.out.WriteString(text)
}

// size writes a length of 16 bits after the code, or one of 32 bits after the next code.
func (w packer) size(n int, code byte) {
	if n <= math.MaxUint16 {
		w.coded(code, uint64(n), 2)
		return
	}
	w.coded(code+1, uint64(n), 4)
}

func (w packer) number(f float64) {
	switch n := int64(number.ToInt(f)); {
	case float64(n) == f && f < 1<<63:
		w.integer(n)
	case float64(float32(f)) == f:
		w.coded(0xCA, uint64(math.Float32bits(float32(f))), 4)
	default:
		w.coded(0xCB, math.Float64bits(f), 8)
	}
}

// integer writes an integer with the fewest bytes.
func (w packer) integer(n int64) {
	if n >= -32 && n <= math.MaxInt8 {
		w.out.Byte(byte(n))
		return
	}
	code, length := byte(0xCC), bits.Len64(uint64(n))
	if n < 0 {
		code, length = 0xD0, bits.Len64(uint64(^n))+1
	}
	bytes := 1
	for ; 8*bytes < length; bytes *= 2 {
		code++
	}
	w.coded(code, uint64(n), bytes)
}

// table writes an array if the keys are the numbers from 1 on, and a map otherwise.
func (w packer) table(t *vm.Table, level int) {
	n, most, array := 0, 0.0, true
	for k := range w.l.Fields(t) {
		array = array && isIndex(k)
		most = max(most, k.Float())
		n++
	}
	if array && most == float64(n) {
		w.header(n, 0x90, 0xDC)
		for i := 1; i <= n; i++ {
			w.value(t.Element(i), level)
		}
		return
	}
	w.header(n, 0x80, 0xDE)
	for k, v := range w.l.Fields(t) {
		w.value(k, level)
		w.value(v, level)
	}
}

// header writes the length of an array or a map, with the code for few or for many elements.
func (w packer) header(n int, few, many byte) {
	if n < 16 {
		w.out.Byte(few | byte(n))
		return
	}
	w.size(n, many)
}

// isIndex reports whether a key is a positive integer.
func isIndex(k vm.Value) bool {
	return k.IsNumber() && k.Float() >= 1 && k.Float() == math.Floor(k.Float())
}
