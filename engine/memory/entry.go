package memory

import (
	"encoding/binary"
	"math/bits"
	"unsafe"

	"github.com/rldb/rldb/engine"
)

// entry is the memory of an entry's object:
//
//	place   2       the slot's number within its shard, and its space: see placeOf
//	meta   16
//	use     3
//	names   1 … 5   length of the name, as a uvarint
//	hash    8       only if the name is long
//	name
//	values  1 … 5   length of the value, as a uvarint
//	value
//
// and unused bytes up to the size of the object. The parts that an overwrite changes come last, so
// that it can be done in place.
type entry []byte

const (
	metaAt = 2
	useAt  = metaAt + len(engine.Meta{})
	nameAt = useAt + 3

	// longName is the length from which an entry stores the hash of its name, so that no step has
	// to hash a longer name.
	longName = 128
)

// entrySize returns the size of an entry with a name and a value of these lengths.
func entrySize(name, value int) int {
	n := nameAt + uvarintLen(name) + name + uvarintLen(value) + value
	if name >= longName {
		n += 8
	}
	return n
}

// init writes the entry of k, except for its meta and value.
func (e entry) init(k *engine.Key) {
	binary.LittleEndian.PutUint16(e, placeOf(k.Slot, k.Space))
	e.setUse(0)
	n := nameAt + binary.PutUvarint(e[nameAt:], uint64(len(k.Name)))
	if len(k.Name) >= longName {
		binary.LittleEndian.PutUint64(e[n:], k.Hash)
		n += 8
	}
	copy(e[n:], k.Name)
}

func (e entry) place() uint16      { return binary.LittleEndian.Uint16(e) }
func (e entry) meta() *engine.Meta { return (*engine.Meta)(e[metaAt:useAt]) }

func (e entry) use() engine.Use {
	return engine.Use(binary.LittleEndian.Uint16(e[useAt:])) | engine.Use(e[useAt+2])<<16
}

func (e entry) setUse(u engine.Use) {
	binary.LittleEndian.PutUint16(e[useAt:], uint16(u))
	e[useAt+2] = byte(u >> 16)
}

// nameRange returns the position of the name.
func (e entry) nameRange() (from, to int) {
	if n := e[nameAt]; n < longName {
		return nameAt + 1, nameAt + 1 + int(n)
	}
	n, w := binary.Uvarint(e[nameAt:])
	from = nameAt + w + 8
	return from, from + int(n)
}

func (e entry) name() []byte {
	from, to := e.nameRange()
	return e[from:to:to]
}

// hash returns the hash of the entry's name.
func (e entry) hash() uint64 {
	from, to := e.nameRange()
	if to-from < longName {
		return engine.Hash(e[from:to])
	}
	return binary.LittleEndian.Uint64(e[from-8:])
}

func (e entry) value() []byte {
	_, at := e.nameRange()
	if n := e[at]; n < 0x80 {
		at++
		return e[at : at+int(n) : at+int(n)]
	}
	n, w := binary.Uvarint(e[at:])
	at += w
	return e[at : at+int(n) : at+int(n)]
}

// set writes the meta and value of the entry. ch.Body may be a part of the old value, so it is
// moved into place before anything else is written.
func (e entry) set(ch *engine.Change) {
	_, at := e.nameRange()
	n := len(ch.Head) + len(ch.Body)
	from := at + uvarintLen(n)
	move(e[from+len(ch.Head):], ch.Body)
	copy(e[from:], ch.Head)
	if n < 0x80 {
		e[at] = byte(n)
	} else {
		binary.PutUvarint(e[at:], uint64(n))
	}
	*e.meta() = ch.Meta
	if ch.Use != 0 {
		e.setUse(ch.Use)
	}
}

// copyStep bounds a single copy. The scheduler cannot interrupt a copy: until it ends, no other
// goroutine gets this processor, and a garbage collection that must stop all goroutines blocks them
// all.
const copyStep = 1 << 20

// moveStep is a function of its own because the scheduler interrupts goroutines at the start of
// functions. It could not interrupt a loop that only copies.
//
//go:noinline
func moveStep(to, from []byte) int { return copy(to, from) }

// move copies from to the start of to. Their memory may overlap.
func move(to, from []byte) {
	for len(from) > copyStep && !overlap(to[:len(from)], from) {
		n := moveStep(to, from[:copyStep])
		to, from = to[n:], from[n:]
	}
	copy(to, from)
}

func overlap(a, b []byte) bool {
	at, bt := uintptr(unsafe.Pointer(&a[0])), uintptr(unsafe.Pointer(&b[0]))
	return at < bt+uintptr(len(b)) && bt < at+uintptr(len(a))
}

// live returns the number of bytes that the entry adds to Stats.LiveBytes.
func (e entry) live() int64 {
	from, to := e.nameRange()
	return int64(to - from + len(engine.Meta{}) + len(e.value()))
}

func uvarintLen(n int) int { return (bits.Len(uint(n)|1) + 6) / 7 }
