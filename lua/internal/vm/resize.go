package vm

import "math/bits"

// maxArrayBits bounds the keys that may be in an array: they are at most 1<<maxArrayBits.
const maxArrayBits = 26

// makeRoom resizes a table whose entries are full, so that a new key fits. As in Lua, the array gets the largest size
// that is a power of 2 and is more than half in use.
func (m *Machine) makeRoom(t *Table, key Value) {
	var ranges keyRanges
	ranges.add(key)
	fields := 1
	for i := range t.entries {
		if e := &t.entries[i]; !e.value.IsNil() {
			ranges.add(e.key)
			fields++
		}
	}
	spare := 0
	if fields <= len(t.entries) { // keys come and go; without spare room each new one would resize the table
		spare = fields / 4
	}
	// Counting a large array for each few new fields would take quadratic time.
	if len(t.array) > 64+16*len(t.entries) && key != Int(len(t.array)+1) {
		m.resize(t, len(t.array), fields+spare)
		return
	}
	m.Spend(len(t.array) >> 2)
	for i, v := range t.array {
		if !v.IsNil() {
			ranges.count[bits.Len(uint(i))]++
			ranges.total++
			fields++
		}
	}
	size, elements := ranges.arraySize()
	m.resize(t, size, fields-elements+spare)
}

// keyRanges counts the keys that could be in an array. count[i] has those above 2^(i-1), up to 2^i.
type keyRanges struct {
	count [maxArrayBits + 1]int32
	total int
}

func (r *keyRanges) add(key Value) {
	f := key.Float()
	if i := int(f); float64(i) == f && i >= 1 && i <= 1<<maxArrayBits {
		r.count[bits.Len(uint(i-1))]++
		r.total++
	}
}

// arraySize returns the best size of the array, and the number of keys in it.
func (r *keyRanges) arraySize() (size, elements int) {
	sum := 0
	for i := 0; i <= maxArrayBits && 1<<i/2 < r.total; i++ {
		sum += int(r.count[i])
		if sum > 1<<i/2 {
			size, elements = 1<<i, sum
		}
	}
	return size, elements
}

// resize gives a table an array of a size and room for other fields, and moves each field to its part.
func (m *Machine) resize(t *Table, size, fields int) {
	array, entries := t.array, t.entries
	fields = roomFor(fields)
	room := cap(array)
	if size > room || size < len(array) {
		room = size
		if size > 0 {
			room = max(size, 4)
		}
	}
	m.Allocate(max(partsSize(room, fields)-partsSize(cap(array), cap(entries)), 0))
	work := 4 * len(entries)
	if room == cap(array) && size >= len(array) {
		t.array = array[:size]
		array = nil
	} else {
		t.array = make([]Value, size, room)
		copy(t.array, array)
	}
	t.makeEntries(fields)
	for i := size; i < len(array); i++ {
		if !array[i].IsNil() {
			t.add(Int(i+1), array[i])
		}
	}
	for _, e := range entries {
		if at := t.inArray(e.key); at != nil {
			*at = e.value
		} else if !e.value.IsNil() {
			t.add(e.key, e.value)
			work += stringSteps(e.key)
		}
	}
	// The previous parts may share the memory of the table, and must not keep values alive.
	clear(array[:min(len(array), maxLinear)])
	clear(entries[:min(len(entries), maxLinear)])
	m.Spend(work)
}

// setList stores values as the elements after the first n.
func (m *Machine) setList(t *Table, n int, values []Value) {
	if size := n + len(values); size > len(t.array) {
		m.resize(t, size, cap(t.entries))
	}
	copy(t.array[n:], values)
}

// NewList returns a table with the given elements.
func (m *Machine) NewList(values []Value) *Table {
	t := m.NewTable(len(values), 0)
	copy(t.array, values)
	return t
}
