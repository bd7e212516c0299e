package lsm

import (
	"encoding/binary"
	"errors"

	"github.com/rldb/rldb/engine"
)

// The engine stores its entries in Pebble's key space, which is ordered by bytes, like this:
//
//	slot, 2 bytes · hash, 8 bytes · name                              →   meta, 16 bytes · value
//	0x4000 | slot, 2 bytes · space, 1 byte · hash, 8 bytes · name     →   the same, outside of space 0
//
// Numbers are big-endian. So each slot of a space is one range, in the order that the interface requires.
// The last slot is 0x3fff. The engine's own keys begin with 0xff.
const (
	keyHead   = 2 + 8 // one byte more with a space
	valueHead = len(engine.Meta{})
	spaceFlag = 0x4000

	countsKey = "\xffcounts"
	noteKey   = "\xffnote"
)

// errShort means that Pebble has returned a key or value that this engine cannot have written. The merger
// returns such a value for damaged edits. The entry's meta is lost then, too.
var errShort = errors.New("a key or value is cut short, or an edit does not fit its value")

// keySize returns the length of Pebble's key for k.
func keySize(k *engine.Key) int {
	if k.Space != 0 {
		return keyHead + 1 + len(k.Name)
	}
	return keyHead + len(k.Name)
}

// appendKey appends Pebble's key for k.
func appendKey(b []byte, k *engine.Key) []byte {
	return append(binary.BigEndian.AppendUint64(appendPlace(b, k.Slot, k.Space), k.Hash), k.Name...)
}

// appendPlace appends what all keys of a slot in a space begin with.
func appendPlace(b []byte, slot uint16, space uint8) []byte {
	if space == 0 {
		return binary.BigEndian.AppendUint16(b, slot)
	}
	return append(binary.BigEndian.AppendUint16(b, spaceFlag|slot), space)
}

// placeEnd returns an upper bound for the keys of a slot in a space. It is not above those of the next one.
func placeEnd(slot uint16, space uint8) []byte {
	if space == 0 {
		return slotStart(slot + 1)
	}
	return appendPlace(nil, slot, space+1)
}

// slotStart returns a lower bound for the keys of a slot in space 0. It is above all keys of lower slots.
func slotStart(slot uint16) []byte { return binary.BigEndian.AppendUint16(nil, slot) }

// entriesEnd returns an upper bound for the keys of all entries.
func entriesEnd() []byte { return slotStart(2 * spaceFlag) }

// parseKey is the inverse of appendKey. The name is a part of b.
func parseKey(b []byte) (k engine.Key, ok bool) {
	if len(b) < keyHead {
		return k, false
	}
	k.Slot, b = binary.BigEndian.Uint16(b), b[2:]
	if k.Slot&spaceFlag != 0 {
		k.Slot, k.Space, b = k.Slot&^spaceFlag, b[0], b[1:]
		if len(b) < 8 || k.Space == 0 || k.Space >= engine.SpaceCount {
			return k, false
		}
	}
	k.Hash, k.Name = binary.BigEndian.Uint64(b), b[8:]
	return k, k.Slot < engine.Slots
}

// valueSize returns the length of Pebble's value for a change that puts an entry.
func valueSize(ch *engine.Change) int { return valueHead + len(ch.Head) + len(ch.Body) }

// appendValue appends Pebble's value for a change that puts an entry.
func appendValue(b []byte, ch *engine.Change) []byte {
	return append(append(append(b, ch.Meta[:]...), ch.Head...), ch.Body...)
}

// parseValue returns the entry for a value of Pebble. The entry's value is a part of b, and never nil.
func parseValue(b []byte) (e engine.Entry, ok bool) {
	if len(b) < valueHead {
		return e, false
	}
	e.Found = true
	copy(e.Meta[:], b)
	e.Value = b[valueHead:len(b):len(b)]
	return e, true
}
