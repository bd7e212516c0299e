package replica

import (
	"bytes"
	"encoding/binary"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
)

// A node saves the entries that a copy replaces, so that it can take an unfinished copy back. For each slot they form a
// stack in BackoutSpace. The name of an entry is its position, its value is changes for Apply, and its meta is the
// version that the slot had before the copy.

// BackoutKey returns the key of a position in the stack of a slot.
func BackoutKey(slot uint16, position int64) engine.Key {
	name := binary.BigEndian.AppendUint64(nil, uint64(position))
	return engine.Key{Slot: slot, Space: BackoutSpace, Hash: engine.Hash(name), Name: name}
}

// Backouts returns the height of the stack of a slot.
func (l *Logged) Backouts(slot uint16) int64 { return l.store.eng.Len(slot, BackoutSpace) }

// Backout is an entry of the stack.
type Backout struct {
	Version slotlog.Version // zero if there is no such entry
	Changes []byte
}

// PushBackout adds an entry to the stack of a slot.
func (l *Logged) PushBackout(slot uint16, b Backout, done func(error)) {
	keys := []engine.Key{BackoutKey(slot, l.Backouts(slot))}
	l.run(MetaOnly, keys, func(e *engine.Txn) {
		e.New[0] = pair(uint64(b.Version.Term), b.Version.N)
		e.New[0].Body = b.Changes
	}, func(_ engine.Position, err error) { done(err) })
}

// ReadBackout reads an entry of the stack of a slot.
func (l *Logged) ReadBackout(slot uint16, position int64, done func(Backout, error)) {
	var b Backout
	l.run(Read, []engine.Key{BackoutKey(slot, position)}, func(e *engine.Txn) {
		term, n := parseNote(e.Old[0].Meta)
		b.Version = slotlog.Version{Term: slotlog.Term(term), N: n}
		b.Changes = bytes.Clone(e.Old[0].Value)
	}, func(_ engine.Position, err error) { done(b, err) })
}

// RemoveBackouts removes entries of a stack.
func (l *Logged) RemoveBackouts(keys []engine.Key, done func(error)) {
	l.run(MetaOnly, keys, func(e *engine.Txn) {
		for i := range e.Keys {
			if e.Old[i].Found {
				e.New[i].Action = engine.Delete
			}
		}
	}, func(_ engine.Position, err error) { done(err) })
}
