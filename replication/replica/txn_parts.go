package replica

import (
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// Some steps need only a part of the string under their only key, which may be large. If the engine keeps it
// in memory, Get then returns it without checking all of it, and Edit changes it in place.

// leastParts is the length from which strings are used in parts, in bytes.
const leastParts = 4 << 10

// parts is the state of a transaction that uses a string in parts.
type parts struct {
	room   int    // the length up to which Edit can make the string longer; 0 if it cannot be used in parts
	crc    uint32 // its checksum
	edited bool
	at     int // where Edit has written part
	part   []byte
	all    bool // NeedsAll was called
}

// UseParts says that the step needs only a part of the string under its only key. Call it after Reset.
func (t *Txn) UseParts() { t.eng.Parts = !t.store.replicated }

// InParts reports whether the step must call NeedsAll before it copies much, because it may run on a
// connection loop.
func (t *Txn) InParts() bool { return t.eng.Parts }

// NeedsAll makes Try return false. Decide must return at once.
func (t *Txn) NeedsAll() { t.parts.all = true }

// Edit writes to the string of key i from an offset on. Zeros fill a gap before it. It returns false if that
// is not possible in place. After it, Decide must not use the string. part must not change until the
// transaction has ended.
func (t *Txn) Edit(i, at int, part []byte) bool {
	p := &t.parts
	if end := at + len(part); p.room == 0 || end > p.room || end-len(t.vals[i].data) >= engine.Large {
		return false
	}
	p.edited = true
	p.at = at
	p.part = part
	t.vals[i].changed = true
	return true
}

// open decodes a string that can be used in parts.
func (p *parts) open(v *val, old *engine.Entry) bool {
	r, err := record.Decode(old.Value)
	if err != nil || old.Room == 0 || len(r.Value) < leastParts {
		return false
	}
	v.data, v.version = r.Value, uint64(r.Dot.HLC)
	p.room, p.crc = old.Room-(len(old.Value)-len(r.Value)), r.CRC
	return true
}
