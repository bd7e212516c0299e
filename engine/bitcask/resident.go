package bitcask

import (
	"encoding/binary"
	"fmt"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/delta"
)

// resident is what follows the location in a value of the index. It is empty unless the entry's value is in memory:
//
//	0  flags
//	1  ticket    4 bytes: see hotValues
//	5  check     2 bytes, only if it is dirty: of its next edit
//	7  position  8 bytes, only if it is dirty: the end of its last edit in the log
//	   the value
//
// It is the index's memory, and valid while the slot is locked.
type resident []byte

const (
	used    = 1 << iota // since the evictor has last looked at it
	dirty               // the location has an earlier value, and the log has the edits since then
	damaged             // it is dirty, and one of the edits was lost

	cleanHead = 5
	dirtyHead = 15
)

// residence is a resident without its value.
type residence struct {
	flags  byte
	ticket uint32
	check  delta.Check
	pos    engine.Position
}

func (r resident) is() bool           { return len(r) > 0 }
func (r resident) has(flag byte) bool { return len(r) > 0 && r[0]&flag != 0 }
func (r resident) ticket() uint32     { return binary.LittleEndian.Uint32(r[1:]) }

// position returns the end of the last edit of a dirty value.
func (r resident) position() engine.Position {
	return engine.Position(binary.LittleEndian.Uint64(r[7:]))
}

func (r resident) value() []byte {
	if r.has(dirty) {
		return r[dirtyHead:]
	}
	return r[cleanHead:]
}

// check returns the check of the next edit of an entry. stored is the value at its location, if it is not resident.
func (r resident) check(stored []byte) delta.Check {
	switch {
	case r.has(dirty):
		return delta.Check(binary.LittleEndian.Uint16(r[5:]))
	case r.is():
		return delta.CheckOf(r.value())
	}
	return delta.CheckOf(stored)
}

// use returns the value, and notes that it is in use.
func (r resident) use() []byte {
	if r[0]&used == 0 {
		r[0] |= used
	}
	return r.value()
}

// err returns an error if the value must not be used.
func (r resident) err(k *engine.Key) error {
	if r.has(damaged) {
		return fmt.Errorf("%w: a change of a value in slot %d was lost", engine.ErrCorrupt, k.Slot)
	}
	return nil
}

// change sets the empty change of the index that makes the value of ch resident. It appends its Head to b.
func (s *residence) change(to *engine.Change, b []byte, l location, ch *engine.Change) []byte {
	from := len(b)
	b = append(appendLocation(b, l), s.flags)
	b = binary.LittleEndian.AppendUint32(b, s.ticket)
	if s.flags&dirty != 0 {
		b = binary.LittleEndian.AppendUint16(b, uint16(s.check))
		b = binary.LittleEndian.AppendUint64(b, uint64(s.pos))
	}
	b = append(b, ch.Head...)
	to.Action, to.Varies, to.Cached = engine.Put, true, true // setting the fields is faster than copying a literal
	to.Meta, to.Use = ch.Meta, ch.Use
	to.Head, to.Body = b[from:], ch.Body
	return b
}

// dirtySize returns the number of bytes that writing a value back takes, or 0 if it is not dirty.
func (r resident) dirtySize(k *engine.Key) int64 {
	if !r.has(dirty) {
		return 0
	}
	return putSize(nameSize(k), uint32(len(r.value())))
}

// size returns the length of an entry's value.
func (r resident) size(l location) int64 {
	if r.is() {
		return int64(len(r.value()))
	}
	return int64(l.value)
}
