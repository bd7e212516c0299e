package bitcask

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"

	"github.com/rldb/rldb/engine"
)

// docs/internals/bitcask.md describes the format of a segment, to the byte.

// castagnoli is the polynomial of CRC-32C. It never changes.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// addCRC adds a value to a CRC, one megabyte at a time. Go cannot interrupt a single step, and its
// garbage collector would block all goroutines until the end of it.
func addCRC(crc uint32, value []byte) uint32 {
	const step = 1 << 20
	for len(value) > step {
		crc = crc32.Update(crc, castagnoli, value[:step])
		value = value[step:]
	}
	return crc32.Update(crc, castagnoli, value)
}

// kind is what an entry does.
type kind uint8

const (
	kindPut    kind = iota // sets the value of a key
	kindDelete             // removes a key
	kindDrop               // removes all keys of a slot in a space
	kindBatch              // the following entries are valid together or not at all

	// Only directories of engine.FormatEdits have these kinds. They have a value, but no key: see appendHead.
	kindEdits // changes values: a delta.List
	kindLink  // says where the previous segment ends: see link
)

const (
	entryHeadSize = 22
	metaSize      = len(engine.Meta{})
	kindBits      = 14 // the kind is above the bits of the slot

	// spaceBit in the length of a name says that the space's number, one byte, is before the name. The
	// length includes it. Without it, the entry is in space 0.
	spaceBit = 1 << 30
	// keyless in place of the length of a name says that the kind is kindEdits plus the number in place of the slot.
	keyless = 1 << 31
)

// entryHead is the part of an entry that has a fixed size.
type entryHead struct {
	keyCRC uint32 // of meta and name
	valCRC uint32 // of the value
	kind   kind
	spaced bool // the name begins with the number of the space
	slot   uint16
	name   uint32 // length; of a batch: the number of its entries
	value  uint32 // length; of a batch: the total size of its entries
}

// size returns the size of the entry. It does not include the entries of a batch, which follow it.
func (h *entryHead) size() int64 { return entryHeadSize + h.keyBytes() + h.valueBytes() }

// keyBytes returns the number of bytes that keyCRC covers.
func (h *entryHead) keyBytes() int64 {
	switch h.kind {
	case kindPut:
		return int64(metaSize) + int64(h.name)
	case kindDelete, kindDrop:
		return int64(h.name)
	default:
		return 0
	}
}

// splitName returns the space and the name of an entry. b is its name with the number of the space, if
// spaced is true. It returns false if there is no such space.
func splitName(b []byte, spaced bool) (space uint8, name []byte, ok bool) {
	if !spaced {
		return 0, b, true
	}
	if len(b) == 0 || b[0] == 0 || b[0] >= engine.SpaceCount {
		return 0, nil, false
	}
	return b[0], b[1:], true
}

// nameSize returns the length of a key's name in a segment, with the number of the space.
func nameSize(k *engine.Key) int {
	if k.Space != 0 {
		return len(k.Name) + 1
	}
	return len(k.Name)
}

// appendName appends the name of a key, with the number of its space.
func appendName(b []byte, k *engine.Key) []byte {
	if k.Space != 0 {
		b = append(b, k.Space)
	}
	return append(b, k.Name...)
}

// markedLength returns the length of a name as it is stored.
func (h *entryHead) markedLength() uint32 {
	if h.spaced {
		return h.name | spaceBit
	}
	return h.name
}

func (h *entryHead) valueBytes() int64 {
	if h.kind.hasValue() {
		return int64(h.value)
	}
	return 0
}

func (k kind) hasValue() bool { return k == kindPut || k > kindBatch }

// mixOffset ties the head of an entry to its offset. It is valid nowhere else, so bytes within a
// value can never pass for an entry.
func mixOffset(off int64) uint32 { return uint32(off)*0x9e3779b1 ^ uint32(off>>32) }

func appendHead(b []byte, h *entryHead, seed uint32, off int64) []byte {
	from := len(b)
	b = append(b, 0, 0, 0, 0)
	b = binary.LittleEndian.AppendUint32(b, h.keyCRC)
	b = binary.LittleEndian.AppendUint32(b, h.valCRC)
	tag, name := uint16(h.kind)<<kindBits|h.slot, h.markedLength()
	if h.kind > kindBatch {
		tag, name = uint16(h.kind-kindEdits), keyless
	}
	b = binary.LittleEndian.AppendUint16(b, tag)
	b = binary.LittleEndian.AppendUint32(b, name)
	b = binary.LittleEndian.AppendUint32(b, h.value)
	crc := crc32.Update(seed, castagnoli, b[from+4:]) ^ mixOffset(off)
	binary.LittleEndian.PutUint32(b[from:], crc)
	return b
}

// parseHead parses the head of an entry at off. It returns false if the bytes are not one.
func parseHead(b []byte, seed uint32, off int64) (h entryHead, ok bool) {
	b = b[:entryHeadSize]
	crc := crc32.Update(seed, castagnoli, b[4:]) ^ mixOffset(off)
	if crc != binary.LittleEndian.Uint32(b) {
		return entryHead{}, false
	}
	tag := binary.LittleEndian.Uint16(b[12:])
	h = entryHead{
		keyCRC: binary.LittleEndian.Uint32(b[4:]),
		valCRC: binary.LittleEndian.Uint32(b[8:]),
		kind:   kind(tag >> kindBits),
		slot:   tag & (1<<kindBits - 1),
		name:   binary.LittleEndian.Uint32(b[14:]),
		value:  binary.LittleEndian.Uint32(b[18:]),
	}
	if h.kind == kindBatch {
		return h, true
	}
	if h.name == keyless {
		h.kind, h.slot, h.name = kindEdits+kind(tag), 0, 0
		return h, tag <= uint16(kindLink-kindEdits) && h.value <= engine.MaxValue
	}
	h.spaced, h.name = h.name&spaceBit != 0, h.name&^spaceBit
	return h, h.name <= engine.MaxKey+1 && h.value <= engine.MaxValue
}

// entry is a change that is appended to the log. The log sets its offset.
type entry struct {
	kind kind
	key  *engine.Key // of a drop: without a name
	meta engine.Meta
	head []byte // the value is head followed by body
	body []byte
	off  int64

	spoiled bool // the value gets a wrong checksum, because it is not the right one
}

// noKey is the key of the entries that have none.
var noKey engine.Key

// entryHead returns the head of the entry, without its CRCs.
func (e *entry) entryHead() entryHead {
	h := entryHead{kind: e.kind, slot: e.key.Slot, spaced: e.key.Space != 0, name: uint32(nameSize(e.key))}
	if e.kind.hasValue() {
		h.value = uint32(len(e.head) + len(e.body))
	}
	return h
}

func (e *entry) size() int64 {
	h := e.entryHead()
	return h.size()
}

// appendEntry appends an entry for offset e.off.
func appendEntry(b []byte, e *entry, seed uint32) []byte {
	return append(appendFront(b, e, seed), e.body...)
}

// appendFront appends an entry without the body of its value.
func appendFront(b []byte, e *entry, seed uint32) []byte {
	h := e.entryHead()
	if e.kind == kindPut {
		h.keyCRC = crc32.Update(0, castagnoli, e.meta[:])
	}
	h.valCRC = addCRC(crc32.Update(0, castagnoli, e.head), e.body)
	if e.spoiled {
		h.valCRC = ^h.valCRC
	}
	if h.spaced {
		h.keyCRC = crc32.Update(h.keyCRC, castagnoli, []byte{e.key.Space})
	}
	h.keyCRC = crc32.Update(h.keyCRC, castagnoli, e.key.Name)
	b = appendHead(b, &h, seed, e.off)
	if e.kind == kindPut {
		b = append(b, e.meta[:]...)
	}
	b = appendName(b, e.key)
	return append(b, e.head...)
}

// header begins a segment. It is written twice, so that a flipped bit in one copy does no harm.
type header struct {
	Number  uint32 // of the segment; never used again
	Lo, Hi  uint32 // the range of numbers whose place in the log's order the segment has
	Cleaned uint32 // see docs/internals/bitcask.md, "Delete markers"
	Salt    uint64 // random, so that no client can know which bytes would pass for an entry
}

const (
	magic      = "rldbseg1"
	headerCopy = len(magic) + 4*4 + 8 + 4
	headerSize = 2 * int64(headerCopy)
)

// seed returns the start value of the CRCs of the segment's entry heads.
func (h *header) seed() uint32 {
	var b [12]byte
	binary.LittleEndian.PutUint64(b[:], h.Salt)
	binary.LittleEndian.PutUint32(b[8:], h.Number)
	return crc32.Checksum(b[:], castagnoli)
}

func appendHeader(b []byte, h *header) []byte {
	for range 2 {
		from := len(b)
		b, _ = binary.Append(append(b, magic...), binary.LittleEndian, h) // cannot fail
		b = binary.LittleEndian.AppendUint32(b, crc32.Checksum(b[from:], castagnoli))
	}
	return b
}

// parseHeader parses a header, and returns the number of its invalid copies.
func parseHeader(b []byte) (h header, bad int) {
	for range 2 {
		c := b[:min(headerCopy, len(b))]
		b = b[len(c):]
		if len(c) < headerCopy || !bytes.HasPrefix(c, []byte(magic)) ||
			crc32.Checksum(c[:headerCopy-4], castagnoli) != binary.LittleEndian.Uint32(c[headerCopy-4:]) {
			bad++
			continue
		}
		_, _ = binary.Decode(c[len(magic):], binary.LittleEndian, &h) // cannot fail
	}
	return h, bad
}

// location is where a value is. The index stores it under the key.
type location struct {
	off     int64 // of the entry
	segment uint32
	value   uint32 // length
}

const maxLocation = 2*binary.MaxVarintLen32 + binary.MaxVarintLen64

func appendLocation(b []byte, l location) []byte {
	b = binary.AppendUvarint(b, uint64(l.off))
	b = binary.AppendUvarint(b, uint64(l.segment))
	return binary.AppendUvarint(b, uint64(l.value))
}

// parseLocation parses the result of appendLocation.
func parseLocation(b []byte) location {
	l, _ := splitLocation(b)
	return l
}

// splitLocation parses the location at the start of a value of the index, and returns the rest.
func splitLocation(b []byte) (location, resident) {
	off, n := binary.Uvarint(b)
	segment, m := binary.Uvarint(b[n:])
	value, k := binary.Uvarint(b[n+m:])
	return location{off: int64(off), segment: uint32(segment), value: uint32(value)}, b[n+m+k:]
}

// putSize returns the size of the entry of a put. name is the result of nameSize.
func putSize(name int, value uint32) int64 {
	return entryHeadSize + int64(metaSize) + int64(name) + int64(value)
}

// maxBatch bounds the size of a transaction, because a batch has lengths of 32 bits.
const maxBatch = math.MaxUint32
