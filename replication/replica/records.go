package replica

import (
	"fmt"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// RecordStep decides a transaction on records, as Step does for values. Decide is called once, with
// all keys locked, unless the transaction fails before. It must be quick, must not block, and must
// not call the Store.
type RecordStep interface {
	Decide(r *Records)
	Done(r *Records)
}

// Records reads and changes the records of some keys atomically. Replication uses it. It can be
// reused: call Reset, Key for each key, and Store.TryRecords. Hash, Versioned, Put and Drop may
// only be called in Decide.
//
// In a replicated store, damaged records do not make it fail: see Versioned.
type Records struct {
	transaction // the mode of its eng may differ from the requested mode: see nextStep
	step        RecordStep
	mode        engine.Mode
	recs        []rec
	bytes       []byte // records encoded by Put

	skims  bool // see Skim
	inside bool // it belongs to the Store itself, so a seal does not stop it
	// Why Decide did not call the step, or how the engine failed.
	unhashed bool     // a hash is needed that only the value gives
	stale    bool     // the salvaged values are out of date
	salvage  *salvage // the readable values, if the engine has found damage
	tries    int      // number of attempts to salvage

	paged pagedRecords // on a standalone node

	found []engine.Key // newly found damaged records; their names must not be used
}

// rec is the state of one key.
type rec struct {
	state     recState
	action    engine.Action
	versioned record.Versioned
	hash      uint64 // of versioned, if its meta has none
	meta      engine.Meta
	from      int // position of the encoded head in Records.bytes
	to        int
	body      []byte
	differs   bool // a reader could notice the change
	logged    bool // see Records.Logged
	tally
}

type recState uint8

const (
	unread recState = iota
	read
	unreadable
)

// Reset prepares it for a new use. With mode MetaOnly, Decide may call Hash but not Versioned.
func (r *Records) Reset(s *Store, mode engine.Mode, step RecordStep) {
	if cap(r.recs) > keepKeys {
		*r = Records{}
	}
	if cap(r.bytes) > keepArena {
		r.bytes = nil
	}
	r.reset(s, mode, r)
	r.step = step
	r.mode = mode
	r.inside = false
	r.skims = false
	r.found = r.found[:0]
	r.recs = r.recs[:0]
	r.unhashed = false
	r.stale = false
	r.salvage = nil
	r.tries = 0
}

// KeysOf is Key for each key of t, which are known to differ. r must have no keys yet.
func (r *Records) KeysOf(t *Txn) {
	for i := range t.Len() {
		r.eng.Keys = append(r.eng.Keys, r.order.stored(t.KeyAt(i)))
	}
}

// Skim says that the step reads only parts of values, or none. Versioned then does not compute the checksum of a large
// value, unless that is known to be damaged. The engine still checks what it reads from a disk.
func (r *Records) Skim() { r.skims = true }

// Trim releases the memory of values after the end of the transaction. Its results and keys remain.
func (r *Records) Trim() {
	for i := range r.recs {
		clear(r.recs[i].versioned.Values[:cap(r.recs[i].versioned.Values)])
		r.recs[i].body = nil
	}
	r.salvage = nil
	r.trim()
	if cap(r.bytes) > keepArena {
		r.bytes = nil
	}
}

// Hash returns the hash of the vector of key i's record. It is 0 if there is no record or it is
// damaged. It needs no value, except if a standalone node has written the entry. Then the values
// are read in any case, before Decide is called.
func (r *Records) Hash(i int) uint64 {
	old := &r.eng.Old[i]
	if !old.Found || r.recs[i].state == unreadable || r.store.damaged.has(&r.eng.Keys[i]) {
		return 0
	}
	if h := hashOf(&old.Meta); h != 0 {
		return h
	}
	if _, err := r.Versioned(i); err != nil {
		return 0
	}
	return r.recs[i].hash
}

// Versioned returns key i's record as it was when Decide was called, or a zero record if there is
// none. Its bytes belong to the engine and are valid until Decide returns. If the record cannot be
// decoded or does not match its checksums, the error wraps engine.ErrCorrupt. Put may then replace
// it.
func (r *Records) Versioned(i int) (*record.Versioned, error) {
	x, old := &r.recs[i], &r.eng.Old[i]
	if x.state == unread && old.Found {
		err := x.versioned.Decode(r.value(i))
		skim := r.skims && len(r.value(i)) >= leastParts && !r.store.damaged.has(&r.eng.Keys[i])
		if err == nil && !skim {
			err = x.versioned.Verify()
		}
		if err != nil {
			r.damage(i)
			return nil, fmt.Errorf("%w: the record of a key in slot %d: %w", engine.ErrCorrupt, r.eng.Keys[i].Slot, err)
		}
		x.state, x.hash = read, hashOf(&old.Meta)
		if x.hash == 0 {
			x.hash = x.versioned.Vector.Hash()
		}
		if !skim {
			r.store.intact(&r.eng.Keys[i])
		}
	}
	if x.state == unreadable {
		return nil, fmt.Errorf("%w: the record of a key in slot %d", engine.ErrCorrupt, r.eng.Keys[i].Slot)
	}
	return &x.versioned, nil
}

// Lost returns the hash of the vector that key i's damaged record had, which identifies the best
// replacement. It is 0 if that is unknown, or if Versioned has found no damage.
func (r *Records) Lost(i int) uint64 {
	if r.recs[i].state != unreadable {
		return 0
	}
	return hashOf(&r.eng.Old[i].Meta)
}

// Logged reports whether key i is logged here. Then its record may not be what clients must see.
func (r *Records) Logged(i int) bool { return r.recs[i].logged }

// value returns the bytes of key i's entry.
func (r *Records) value(i int) []byte {
	switch {
	case r.salvage != nil:
		return r.salvage.got[i].value
	case r.eng.Mode == MetaOnly:
		panic("replica: a MetaOnly transaction reads a record")
	}
	return r.eng.Old[i].Value
}

// damage records that key i's record cannot be read.
func (r *Records) damage(i int) {
	x, k := &r.recs[i], &r.eng.Keys[i]
	x.state = unreadable
	x.versioned.Vector, x.versioned.Values = x.versioned.Vector[:0], x.versioned.Values[:0]
	if r.store.damage(k, r.store.stateOf(k, &r.eng.Old[i].Meta).contribution) {
		r.found = append(r.found, *k)
	}
}

// Put stores w under key i. w must not be zero. The bytes of its values must not change until the
// transaction has ended. They may belong to the result of Versioned(i), but not to that for another
// key. w itself may be reused at once.
func (r *Records) Put(i int, w *record.Versioned) {
	if w.IsZero() {
		panic("replica: a record that nobody has written cannot be stored")
	}
	x := &r.recs[i]
	x.action = engine.Put
	x.meta = r.store.metaBy(w, r.now)
	x.from, x.body = len(r.bytes), nil
	r.bytes = w.AppendHead(r.bytes)
	if len(w.Values) == 1 {
		x.body = w.Values[0].Value
	} else {
		for j := range w.Values {
			r.bytes = append(r.bytes, w.Values[j].Value...)
		}
	}
	x.to = len(r.bytes)
}

// Drop removes key i's record as if it had never existed. It is for data that was delivered to its
// owners, and for reaped records.
func (r *Records) Drop(i int) { r.recs[i].action, r.recs[i].body = engine.Delete, nil }
