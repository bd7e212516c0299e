package replica

import (
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// With these methods a coordinator runs a Txn whose values do not come from this store's engine.
// The order is: Begin, Load for each key, RunStep once, Outcome for each key, and finally Finish,
// which calls the step's Done. To decide again with newly read values, start again with Begin.

// Begin prepares a transaction after Reset and Key.
func (t *Txn) Begin(step Step) {
	t.step = step
	t.eng.Err, t.eng.Pos = nil, 0
	t.expired = false
	t.counted = false
	t.changes = 0
	t.needsLog = false
	t.parts = parts{}
	if t.eng.Again() { // after a run by the engine that has failed
		t.eng.Prepare()
	}
	t.room()
	clear(t.vals)
}

// Load sets the record of key i. Its bytes must not change until RunStep has returned, or longer if
// Outcome refers to them. Get returns the winner of the record, if it has not expired at Now.
// Version returns the hash of the vector, or another number if the winner has expired. corrupt says
// that the record is damaged.
func (t *Txn) Load(i int, w *record.Versioned, corrupt bool) {
	v := &t.vals[i]
	*v = val{version: w.Vector.Hash(), corrupt: corrupt, found: corrupt, floor: max(w.Vector.Max(), 1)}
	if corrupt {
		return
	}
	if winner := w.Winner(t.now); winner != nil {
		v.found, v.data, v.expireAt = true, winner.Value, winner.ExpireAt
	} else if len(w.Values) > 0 {
		v.version = ^v.version
	}
}

// RunStep calls the step's Decide.
func (t *Txn) RunStep() { t.step.Decide(t) }

// NeedLog says that the step can run only in the log of its slot. It must return at once.
func (t *Txn) NeedLog() { t.needsLog = true }

// NeedsLog reports whether the step has called NeedLog.
func (t *Txn) NeedsLog() bool { return t.needsLog }

// Result is the change that a step has made to a key.
type Result int

// The results of a step.
const (
	Kept    Result = iota // no change
	Changed               // the key has a new value or expiry
	Removed               // the key has no value, even if it had none before
)

// Outcome returns the change that the step has made to key i.
func (t *Txn) Outcome(i int) (r Result, data []byte, expireAt int64) {
	v := &t.vals[i]
	switch {
	case !v.changed || t.eng.Mode == engine.Read:
		return Kept, nil, 0
	case v.found:
		return Changed, v.data, v.expireAt
	}
	return Removed, nil, 0
}

// Finish ends the transaction and calls the step's Done. err is the result of Err, pos must become
// durable, and changes is the number of changed keys.
func (t *Txn) Finish(err error, pos engine.Position, changes int) {
	t.eng.Err, t.eng.Pos, t.changes = err, pos, changes
	t.step.Done(t)
}

// InOneSlot reports whether all keys of the transaction are in the same slot.
func (t *Txn) InOneSlot() bool {
	for i := 1; i < t.Len(); i++ {
		if t.SlotAt(i) != t.SlotAt(0) {
			return false
		}
	}
	return true
}
