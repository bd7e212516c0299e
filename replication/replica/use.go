package replica

import (
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/eviction"
)

// Engines that keep all keys in memory also keep how each was used: see engine.Cache. That is not stored on a
// disk, and not replicated. A key that was loaded from a disk counts as created when the store was opened.

// KeepsUse reports whether the engine knows how keys were used.
func (s *Store) KeepsUse() bool { return s.cache != nil }

// SetPolicy sets how the use of keys is counted.
func (s *Store) SetPolicy(p eviction.Policy) { s.both(func(s *Store) { s.policy.Store(&p) }) }

// known returns the Use of an entry for what the engine has.
func (s *Store) known(u engine.Use) eviction.Use {
	if u == 0 {
		return s.policy.Load().Fresh(s.opened)
	}
	return u
}

// UseOf returns the Use of a key. ok is false if there is no entry, or if the engine does not know.
func (s *Store) UseOf(k engine.Key) (u eviction.Use, ok bool) {
	if s.cache == nil {
		return u, false
	}
	if s.Logged() != nil {
		u, ok = s.Logged().store.UseOf(k)
		if ok {
			return u, true
		}
	}
	u, ok = s.cache.Use(s.ordered().stored(k), nil)
	return s.known(u), ok
}

// NoteUse must be called after the keys were added if UseOf will be. If touch is true, the transaction counts as
// an access to its keys.
func (t *Txn) NoteUse(touch bool) {
	t.TouchOnly(touch)
	t.TouchNow()
}

// TouchOnly is NoteUse if UseOf will not be called. In a replicated store, the keys count as used only after TouchNow, or
// after a transaction of Records with TouchFor.
func (t *Txn) TouchOnly(touch bool) {
	t.eng.Touch = nil
	if touch {
		t.eng.Touch = (*txnToucher)(t)
	}
	t.untouched = t.store.replicated && t.store.cache != nil
}

// TouchNow does what TouchOnly has left undone.
func (t *Txn) TouchNow() {
	if !t.untouched {
		return
	}
	t.keyUses, t.untouched = t.keyUses[:0], false // a coordinator runs the transaction, not the engine
	for _, k := range t.eng.Keys {
		var u engine.Use
		if k.Space == 0 { // other keys are logged
			u, _ = t.store.cache.Use(k, t.eng.Touch)
		}
		t.keyUses = append(t.keyUses, u)
	}
}

// TouchFor is t.TouchNow without another look-up. r must have the keys of t.
func (r *Records) TouchFor(t *Txn) {
	if t.untouched {
		r.eng.Touch, t.untouched = t.eng.Touch, false
	}
}

// txnToucher implements engine.Toucher.
type txnToucher Txn

// Touch implements engine.Toucher.
func (t *txnToucher) Touch(u engine.Use) engine.Use {
	return t.store.policy.Load().Touch(t.store.known(u), t.now)
}

// UseOf returns the Use that key i had before the transaction, or that of a new key.
func (t *Txn) UseOf(i int) eviction.Use {
	var u engine.Use
	switch s := t.store; {
	case s.replicated && i < len(t.keyUses):
		u = t.keyUses[i]
	case !s.replicated && t.eng.Old[i].Found:
		u = t.eng.Old[i].Use
	default:
		return s.policy.Load().Fresh(t.now)
	}
	return t.store.known(u)
}

// SetUse sets the Use that key i gets with its new value. It has no effect on a plain string in a cluster.
func (t *Txn) SetUse(i int, u eviction.Use) { t.vals[i].use = u }

// HeldBytes returns the memory that the data takes without the room that new data can use. It is cheap
// enough to be called before every write.
func (s *Store) HeldBytes() int64 {
	if s.cache == nil {
		return s.eng.UsedBytes()
	}
	return s.cache.HeldBytes()
}

// DeadNames returns the bytes of the names of the entries that Dead counts.
func (s *Store) DeadNames() int64 { return max(s.deadNames.Load(), 0) }
