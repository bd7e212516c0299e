package replica

import "github.com/rldb/rldb/engine"

// Change is the change of a key's value or expiry, for whatever reason.
type Change struct {
	Name   []byte
	Origin int64 // of the transaction; 0 if the key has only expired
	Slot   uint16
}

// Changes is called after a transaction has changed keys, when all readers see that. Nothing is locked, but it
// must not block. The names are valid until it returns. It may also be called for a transaction that has failed.
type Changes func(changes []Change)

// unreported is the origin of Clear, whose caller knows that all keys have changed.
const unreported = -1

// OnChanged sets the function that is called for changed keys, or nil for none.
func (s *Store) OnChanged(f Changes) {
	to := &f
	if f == nil {
		to = nil
	}
	s.both(func(s *Store) { s.onChanged.Store(to) })
}

// reportChanges must be called after the end of a transaction.
func (t *Txn) reportChanges() {
	f := t.store.onChanged.Load()
	if f == nil || t.eng.Mode == engine.Read || t.Origin == unreported {
		return
	}
	var changes []Change
	for i := range min(len(t.vals), len(t.eng.New)) {
		if t.eng.New[i].Action == engine.Keep {
			continue
		}
		c := Change{Name: t.eng.Keys[i].Name, Slot: t.eng.Keys[i].Slot}
		if t.vals[i].changed {
			c.Origin = t.Origin
		}
		changes = append(changes, c)
	}
	if len(changes) > 0 {
		(*f)(changes)
	}
}

// reportChanges is that of Txn. A new tombstone counts, because a client may have read the value from
// other copies.
func (r *Records) reportChanges() {
	f := r.store.onChanged.Load()
	if f == nil || r.mode == Read || r.Origin == unreported {
		return
	}
	var changes []Change
	for i := range min(len(r.recs), len(r.eng.Keys)) {
		if r.recs[i].differs {
			changes = append(changes, Change{r.eng.Keys[i].Name, r.Origin, r.eng.Keys[i].Slot})
		}
	}
	if len(changes) > 0 {
		(*f)(changes)
	}
}
