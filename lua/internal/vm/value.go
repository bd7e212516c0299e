package vm

import (
	"math"
	"unsafe"

	"github.com/rldb/rldb/lua/internal/number"
)

// Value is a value of Lua. The zero Value is nil. The operator == is right only for comparisons with Nil, True, False
// and Null; Machine.RawEqual is for all others.
//
//	type      p                  n
//	nil       nil                0
//	false     nil                boolTag
//	true      &anchors[1]        boolTag
//	number    &anchors[0]        the bits of the number
//	string    the bytes          stringTag + the length
//	others    the object         their tag
//
// The tags are signalling NaNs, which no calculation makes. So n alone tells whether a value is a table, for example.
type Value struct {
	p unsafe.Pointer
	n uint64
}

// Kind is the type of a value.
type Kind uint8

// The types.
const (
	KindNil Kind = iota
	KindBool
	KindString
	KindTable
	KindFunction
	KindThread
	KindUserdata
	KindNumber
)

const (
	tagShift    = 48
	noTag       = 0x7FF0 << tagShift
	boolTag     = noTag + uint64(KindBool)<<tagShift
	stringTag   = noTag + uint64(KindString)<<tagShift
	tableTag    = noTag + uint64(KindTable)<<tagShift
	functionTag = noTag + uint64(KindFunction)<<tagShift
	threadTag   = noTag + uint64(KindThread)<<tagShift
	userdataTag = noTag + uint64(KindUserdata)<<tagShift
)

// anchors gives addresses to values that have no memory.
var anchors [2]byte

// The values that exist only once. They must not be changed.
var (
	Nil   = Value{}
	False = Bool(false)
	True  = Bool(true)
	Null  = Value{unsafe.Pointer(&anchors[1]), userdataTag} // cjson.null, the only userdata
)

var kindNames = [...]string{"nil", "boolean", "string", "table", "function", "thread", "userdata", "number"}

func (k Kind) String() string { return kindNames[k] }

// Bool returns a boolean.
func Bool(b bool) Value {
	if b {
		return Value{unsafe.Pointer(&anchors[1]), boolTag}
	}
	return Value{nil, boolTag}
}

// Number returns a number. A float whose bits come from outside must use Decoded instead.
func Number(f float64) Value { return Value{unsafe.Pointer(&anchors[0]), math.Float64bits(f)} }

// Int returns an integer as a number.
func Int(n int) Value { return Number(float64(n)) }

// Decoded returns a number that may have any bits. A NaN keeps only its sign, so that it cannot be taken for a tag.
func Decoded(f float64) Value {
	if math.IsNaN(f) {
		f = math.Copysign(math.NaN(), f)
	}
	return Number(f)
}

// String returns a string without counting its memory. It is for constants; Machine.NewString is for other strings.
func String(s string) Value {
	if s == "" {
		return Value{unsafe.Pointer(&anchors[1]), stringTag}
	}
	return Value{unsafe.Pointer(unsafe.StringData(s)), stringTag + uint64(len(s))}
}

// Kind returns the type of the value.
func (v Value) Kind() Kind {
	switch {
	case v.IsNumber():
		return KindNumber
	case v.n == 0:
		return KindNil
	}
	return Kind(v.n >> tagShift & 7)
}

// IsNil reports whether the value is nil.
func (v Value) IsNil() bool { return v.p == nil && v.n == 0 }

// IsNumber reports whether the value is a number.
func (v Value) IsNumber() bool { return v.p == unsafe.Pointer(&anchors[0]) }

// IsString reports whether the value is a string.
func (v Value) IsString() bool { return v.n>>tagShift == stringTag>>tagShift }

// Truth reports whether the value is neither nil nor false.
func (v Value) Truth() bool { return v.p != nil }

// Float returns the number, which the value must be.
func (v Value) Float() float64 { return math.Float64frombits(v.n) }

// Text returns the string. ok is false if the value has another type.
func (v Value) Text() (text string, ok bool) {
	if !v.IsString() {
		return "", false
	}
	return v.text(), true
}

func (v Value) text() string { return unsafe.String((*byte)(v.p), v.length()) }
func (v Value) length() int  { return int(uint32(v.n)) }

// Table returns the table, or nil if the value has another type.
func (v Value) Table() *Table {
	if v.n != tableTag {
		return nil
	}
	return (*Table)(v.p)
}

// Function returns the function, or nil if the value has another type.
func (v Value) Function() *Function {
	if v.n != functionTag {
		return nil
	}
	return (*Function)(v.p)
}

// Thread returns the coroutine, or nil if the value has another type.
func (v Value) Thread() *Thread {
	if v.n != threadTag {
		return nil
	}
	return (*Thread)(v.p)
}

// ToString converts a string or a number.
func (v Value) ToString() (text string, ok bool) {
	if v.IsNumber() {
		return number.Format(v.Float()), true
	}
	return v.Text()
}

// Address returns the address of a table, a function or a coroutine.
func (v Value) Address() uintptr { return uintptr(v.p) }

// ToNumber converts a number, or a string that contains one.
func (m *Machine) ToNumber(v Value) (f float64, ok bool) {
	if v.IsNumber() {
		return v.Float(), true
	}
	if !v.IsString() {
		return 0, false
	}
	m.Spend(v.length() >> 2)
	return number.Parse(v.text())
}

// RawEqual compares two values without metamethods.
func (m *Machine) RawEqual(a, b Value) bool {
	if a.IsNumber() {
		return b.IsNumber() && a.Float() == b.Float()
	}
	m.spendOnString(a)
	return a.same(b)
}

// same reports whether two values have the same bits, or are equal strings.
func (v Value) same(w Value) bool {
	return v.n == w.n && (v.p == w.p || v.IsString() && v.text() == w.text())
}
