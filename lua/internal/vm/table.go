package vm

import (
	"hash/maphash"
	"iter"
	"math"
	"math/bits"
	"math/rand/v2"
	"unsafe"
)

// Table is a table of Lua. The elements 1 to len(array) are in array, where some may be nil. All other fields are
// entries, in the order in which they were added. A removed field keeps its entry, with the value nil, until the table
// is resized. So a traversal can go on from it.
type Table struct {
	array   []Value
	entries []entry // the capacity is 0 or a power of 2
	index   *uint32 // see slots; nil if entries has room for at most maxLinear
	meta    *Table
	mark    uint32
	locked  bool // scripts must not change it
	shared  bool // all machines use it, so none marks it
}

type entry struct{ key, value Value }

const (
	maxLinear = 8 // entries that are searched one by one

	valueSize = int(unsafe.Sizeof(Value{}))
	entrySize = int(unsafe.Sizeof(entry{}))
	tableSize = int(unsafe.Sizeof(Table{}))
)

// The seeds are random, so that a script cannot choose keys that collide. The order of a traversal does not show them.
var (
	stringSeed = maphash.MakeSeed()
	otherSeed  = rand.Uint64()
)

func hashOf(key Value) uint64 {
	if key.IsString() {
		return maphash.String(stringSeed, key.text())
	}
	high, low := bits.Mul64(key.n^uint64(uintptr(key.p))^otherSeed, 0x9E3779B97F4A7C15)
	high, low = bits.Mul64(high^low, 0xD6E8FEB86659FD93)
	return high ^ low
}

// HashOrder returns the operand of OpNewTable that makes room for n fields.
func HashOrder(n int) uint8 {
	if n == 0 {
		return 0
	}
	return uint8(bits.Len(uint(n-1)) + 1)
}

// roomFor returns the capacity of entries for n fields.
func roomFor(n int) int { return 1 << HashOrder(n) >> 1 }

// partsSize returns the bytes of an array and of entries with their index.
func partsSize(elements, fields int) int {
	size := elements*valueSize + fields*entrySize
	if fields > maxLinear {
		size += 2 * fields * 4
	}
	return size
}

// NewTable returns a table with room for the given numbers of elements and other fields.
func (m *Machine) NewTable(elements, fields int) *Table {
	fields = roomFor(fields)
	m.Allocate(tableSize + partsSize(elements, fields))
	if t := m.lend(elements, fields); t != nil {
		return t
	}
	switch { // the most common small tables take one allocation
	case elements == 0 && fields == 1:
		t := new(withParts[[1]entry])
		t.entries = t.parts[:0]
		return &t.Table
	case elements == 0 && fields == 2:
		t := new(withParts[[2]entry])
		t.entries = t.parts[:0]
		return &t.Table
	case elements == 0 && fields == 4:
		t := new(withParts[[4]entry])
		t.entries = t.parts[:0]
		return &t.Table
	case fields == 0 && (elements == 1 || elements == 2):
		t := new(withParts[[2]Value])
		t.array = t.parts[:elements]
		return &t.Table
	}
	t := new(Table)
	if elements > 0 {
		t.array = make([]Value, elements)
	}
	t.makeEntries(fields)
	return t
}

type withParts[T any] struct {
	Table
	parts T
}

func (t *Table) makeEntries(n int) {
	t.entries, t.index = nil, nil
	if n > 0 {
		t.entries = make([]entry, 0, n)
	}
	if n > maxLinear {
		t.index = &make([]uint32, 2*n)[0]
	}
}

// slots returns the hash table with linear probing that leads to the entries. A slot is 0, or a position plus 1.
func (t *Table) slots() []uint32 { return unsafe.Slice(t.index, 2*cap(t.entries)) }

// Value returns the table as a value.
func (t *Table) Value() Value { return Value{unsafe.Pointer(t), tableTag} }

// Metatable returns the metatable, or nil.
func (t *Table) Metatable() *Table { return t.meta }

// SetMetatable sets the metatable. nil removes it.
func (t *Table) SetMetatable(meta *Table) { t.meta = meta }

// IsList reports whether all fields are in the array. It may return false although they are.
func (t *Table) IsList() bool { return len(t.entries) == 0 }

// Lock makes scripts unable to change the table.
func (t *Table) Lock() { t.locked = true }

// Share locks a table and all that it leads to, so that all machines may use them. There must be no cycles, and no
// other objects than tables and library functions that keep no values.
func (t *Table) Share() *Table {
	t.locked, t.shared = true, true
	if t.meta != nil {
		t.meta.Share()
	}
	for _, e := range t.entries {
		if inner := e.value.Table(); inner != nil {
			inner.Share()
		} else if f := e.value.Function(); f != nil {
			f.shared = true
		}
	}
	return t
}

// find returns the position of a key's entry, or -1. The key must not be -0.
func (t *Table) find(key Value) int {
	if t.index == nil {
		return t.findHashed(key, 0)
	}
	return t.findHashed(key, hashOf(key))
}

func (t *Table) findHashed(key Value, hash uint64) int {
	if t.index == nil {
		for i := range t.entries {
			if t.entries[i].key.same(key) {
				return i
			}
		}
		return -1
	}
	slots := t.slots()
	for mask := uint64(len(slots) - 1); ; hash++ {
		i := int(slots[hash&mask]) - 1
		if i < 0 || t.entries[i].key.same(key) {
			return i
		}
	}
}

// add appends the entry of a new key, for which there must be room.
func (t *Table) add(key, value Value) {
	n := len(t.entries)
	t.entries = t.entries[:n+1]
	t.entries[n] = entry{key, value}
	if t.index == nil {
		return
	}
	slots, hash := t.slots(), hashOf(key)
	mask := uint64(len(slots) - 1)
	for slots[hash&mask] != 0 {
		hash++
	}
	slots[hash&mask] = uint32(n + 1)
}

func (t *Table) valueAt(i int) Value {
	if i < 0 {
		return Value{}
	}
	return t.entries[i].value
}

func (t *Table) constant(k *Constant) Value { return t.valueAt(t.findHashed(k.Value, k.hash)) }

// Field returns the value of a short string key.
func (t *Table) Field(name string) Value { return t.valueAt(t.find(String(name))) }

// Place returns the place of the value of the field that was added as number i, from 0. It is for a locked table, which
// is never resized.
func (t *Table) Place(i int) *Value { return &t.entries[i].value }

// Element returns the value of an integer key.
func (t *Table) Element(i int) Value {
	if uint(i-1) < uint(len(t.array)) {
		return t.array[i-1]
	}
	return t.valueAt(t.find(Int(i)))
}

// inArray returns the place of a key in the array, or nil.
func (t *Table) inArray(key Value) *Value {
	// The bits of other types are 0 or NaNs, so the type needs no test.
	f := key.Float()
	if i := int(f); float64(i) == f && uint(i-1) < uint(len(t.array)) {
		return &t.array[i-1]
	}
	return nil
}

// asKey prepares a value for a search among the entries.
func (m *Machine) asKey(key Value) Value {
	m.spendOnString(key)
	if key.n == 1<<63 { // -0
		key.n = 0
	}
	return key
}

// Get returns the value of a key, without metamethods.
func (m *Machine) Get(t *Table, key Value) Value {
	if at := t.inArray(key); at != nil {
		return *at
	}
	return t.valueAt(t.find(m.asKey(key)))
}

// Set sets the value of a key, without metamethods and even if the table is locked.
func (m *Machine) Set(t *Table, key, value Value) {
	if at := t.inArray(key); at != nil {
		*at = value
		return
	}
	if i := t.find(m.asKey(key)); i >= 0 {
		t.entries[i].value = value
		return
	}
	m.checkKey(key)
	if value.IsNil() {
		return
	}
	if len(t.entries) == cap(t.entries) {
		m.makeRoom(t, key)
		if at := t.inArray(key); at != nil {
			*at = value
			return
		}
	}
	t.add(m.asKey(key), value)
}

func (m *Machine) checkKey(key Value) {
	if key.IsNil() {
		m.fail("table index is nil")
	}
	if key.IsNumber() && math.IsNaN(key.Float()) {
		m.fail("table index is NaN")
	}
}

// SetField sets the value of a constant string key, as Set does.
func (m *Machine) SetField(t *Table, name string, value Value) { m.Set(t, String(name), value) }

// SetElement sets the value of an integer key, as Set does.
func (m *Machine) SetElement(t *Table, i int, value Value) {
	if uint(i-1) < uint(len(t.array)) {
		t.array[i-1] = value
		return
	}
	m.Set(t, Int(i), value)
}

// Len returns a border: an n for which element n is set or n is 0, and element n+1 is nil. Among several borders it
// chooses the same one as Lua, if the array has the same size.
func (t *Table) Len() int {
	set, unset := 0, len(t.array)
	if unset == 0 || !t.array[unset-1].IsNil() {
		if len(t.entries) == 0 {
			return unset
		}
		set, unset = unset, unset+1
		for !t.Element(unset).IsNil() {
			if unset > 1<<52 { // larger integers are not exact
				return unset
			}
			set, unset = unset, 2*unset
		}
	}
	for unset-set > 1 {
		if middle := (set + unset) / 2; t.Element(middle).IsNil() {
			unset = middle
		} else {
			set = middle
		}
	}
	return set
}

// Next returns the first field from a position on, and the position after it. A traversal begins at 0, and has ended
// when the key is nil.
func (m *Machine) Next(t *Table, at int) (key, value Value, next int) {
	from := at
	for ; at < len(t.array); at++ {
		if v := t.array[at]; !v.IsNil() {
			m.Spend(1 + (at-from)>>2)
			return Int(at + 1), v, at + 1
		}
	}
	for ; at-len(t.array) < len(t.entries); at++ {
		if e := &t.entries[at-len(t.array)]; !e.value.IsNil() {
			m.Spend(1 + (at-from)>>2)
			return e.key, e.value, at + 1
		}
	}
	m.Spend((at - from) >> 2)
	return Value{}, Value{}, at
}

// Fields returns the keys and values of a table.
func (m *Machine) Fields(t *Table) iter.Seq2[Value, Value] {
	return func(yield func(key, value Value) bool) {
		key, value, at := m.Next(t, 0)
		for !key.IsNil() && yield(key, value) {
			key, value, at = m.Next(t, at)
		}
	}
}

// after returns the position of a traversal after a key.
func (m *Machine) after(t *Table, key Value) int {
	if key.IsNil() {
		return 0
	}
	if t.inArray(key) != nil {
		return int(key.Float())
	}
	i := t.find(m.asKey(key))
	if i < 0 {
		m.fail("invalid key to 'next'")
	}
	return len(t.array) + i + 1
}
