package delta

import (
	"encoding/binary"
	"hash/crc32"
	"math/bits"

	"github.com/rldb/rldb/engine"
)

// A list is a sequence of items, each for one entry. Numbers are uvarints unless they have a size:
//
//	flags    the bytes that the name shares with the previous one <<2, plus newPlace and newMeta
//	place    only with newPlace: the space <<14 plus the slot. Otherwise it is the previous one, at first 0
//	name     the length of the rest of the name, and that rest
//	check    2 bytes: see Check
//	meta     only with newMeta: 2 bytes with a bit for each byte of the meta that changes, and these bytes
//	edit     its length, and the edit
const (
	newPlace = 1 << iota
	newMeta
	flagBits = iota

	slotBits = 14
)

// Check identifies the value to which an edit applies, so that an edit is never applied after an earlier one was lost.
// The first edit after a whole value has the result of CheckOf, and each further one the next number.
type Check uint16

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// CheckOf returns the Check of the first edit of a value.
func CheckOf(value []byte) Check { return Check(crc32.Checksum(value, castagnoli)) }

// List builds a list of edits. The zero List is empty.
type List struct {
	b     []byte
	place int
	name  []byte // of the previous item
}

// Reset empties the list, and keeps its memory.
func (l *List) Reset() { l.b, l.place, l.name = l.b[:0], 0, l.name[:0] }

// Bytes returns the encoding of the list. It is valid until the list changes.
func (l *List) Bytes() []byte { return l.b }

// Add adds the edit of an entry whose meta changes from was to is.
func (l *List) Add(k *engine.Key, check Check, was, is *engine.Meta, edit []byte) {
	shared, place := CommonStart(l.name, k.Name), int(k.Space)<<slotBits|int(k.Slot)
	flags := shared << flagBits
	if place != l.place {
		flags |= newPlace
	}
	if *was != *is {
		flags |= newMeta
	}
	b := binary.AppendUvarint(l.b, uint64(flags))
	if flags&newPlace != 0 {
		b = binary.AppendUvarint(b, uint64(place))
	}
	b = binary.AppendUvarint(b, uint64(len(k.Name)-shared))
	b = append(b, k.Name[shared:]...)
	b = binary.LittleEndian.AppendUint16(b, uint16(check))
	if flags&newMeta != 0 {
		b = appendMeta(b, was, is)
	}
	b = binary.AppendUvarint(b, uint64(len(edit)))
	l.b = append(b, edit...)
	l.place = place
	l.name = append(l.name[:shared], k.Name[shared:]...)
}

func appendMeta(b []byte, was, is *engine.Meta) []byte {
	at, mask := len(b), uint16(0)
	b = append(b, 0, 0)
	for i := range is {
		if is[i] != was[i] {
			mask |= 1 << i
			b = append(b, is[i])
		}
	}
	binary.LittleEndian.PutUint16(b[at:], mask)
	return b
}

// Item is the edit of one entry of a list.
type Item struct {
	Key   engine.Key
	Check Check
	Edit  []byte // for Apply

	mask uint16
	meta []byte
}

// ApplyMeta changes the old meta of the entry to its new one.
func (it *Item) ApplyMeta(m *engine.Meta) {
	mask := it.mask
	for _, b := range it.meta {
		m[bits.TrailingZeros16(mask)] = b
		mask &= mask - 1
	}
}

// Each calls f for the items of an encoded list, in order, until it returns an error. An item is valid during the call.
// If the list is damaged, Each returns ErrFormat after the items before the damage.
func Each(list []byte, f func(*Item) error) error {
	r := reader{b: list}
	var it Item
	for len(r.b) > 0 {
		if !r.item(&it) {
			return ErrFormat
		}
		if err := f(&it); err != nil {
			return err
		}
	}
	return nil
}

// item reads the item that follows it.
func (r *reader) item(it *Item) bool {
	flags, k := r.number(), &it.Key
	if flags&newPlace != 0 {
		place := r.number()
		if place>>slotBits >= engine.SpaceCount {
			return false
		}
		k.Slot, k.Space = uint16(place%engine.Slots), uint8(place>>slotBits)
	}
	if flags>>flagBits > len(k.Name) {
		return false
	}
	k.Name = append(k.Name[:flags>>flagBits], r.take(r.number())...)
	k.Hash = engine.Hash(k.Name)
	it.Check = Check(r.fixed16())
	it.mask, it.meta = 0, nil
	if flags&newMeta != 0 {
		it.mask = r.fixed16()
		it.meta = r.take(bits.OnesCount16(it.mask))
	}
	it.Edit = r.take(r.number())
	return !r.failed
}

func (r *reader) fixed16() uint16 {
	if b := r.take(2); b != nil {
		return binary.LittleEndian.Uint16(b)
	}
	return 0
}
