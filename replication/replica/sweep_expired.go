package replica

import "github.com/rldb/rldb/engine"

// Expired is called when the store itself removes expired keys, or marks them as expired in a
// cluster. The keys are locked, and their names are valid until it returns. The store calls removed
// when they are unlocked again.
type Expired func(keys []engine.Key) (removed func())

// OnExpired sets the function that is called for expired keys, or nil for none. The transactions of
// others do not call it: see Txn.Lapsed.
func (s *Store) OnExpired(f Expired) { s.both(func(s *Store) { s.onExpired.Store(&f) }) }

// Lapsed reports whether key i had a value that has expired. A transaction that writes then removes
// or replaces it, if the store is not replicated. While expired keys are kept, it returns false.
func (t *Txn) Lapsed(i int) bool {
	return i < len(t.eng.Old) && !t.keeping && lapsed(&t.eng.Old[i], t.now)
}

// lapsed reports whether an entry shows a value that has expired.
func lapsed(old *engine.Entry, now int64) bool {
	at := shownOf(&old.Meta)
	return old.Found && at > 0 && at <= now
}

// remover is the step of a transaction that only removes expired keys. It decides nothing, because
// the transaction does that by itself. After the transaction, end must be called.
type remover struct{ removed func() }

// Decide implements Step.
func (r *remover) Decide(t *Txn) { r.report(&t.transaction) }

// Done implements Step.
func (r *remover) Done(*Txn) {}

// report calls the function for expired keys.
func (r *remover) report(t *transaction) {
	f := t.store.onExpired.Load()
	if f == nil || *f == nil || r.removed != nil {
		return
	}
	var keys []engine.Key
	for i := range t.eng.Old {
		if lapsed(&t.eng.Old[i], t.now) {
			keys = append(keys, t.store.ordered().shown(t.eng.Keys[i]))
		}
	}
	if len(keys) > 0 {
		r.removed = (*f)(keys)
	}
}

// end must be called after the transaction.
func (r *remover) end() {
	if r.removed != nil {
		r.removed()
		r.removed = nil
	}
}
