package replica

import (
	"bytes"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/ring"
)

// transaction is what Txn and Records have in common: the keys, the engine's transaction on them,
// and the counters that depend on its outcome.
type transaction struct {
	// Origin is passed to the function of OnChanged. Reset sets it to 0. It must not be negative.
	Origin int64

	store   *Store
	eng     engine.Txn
	index   keyIndex // of the keys, if there are many
	now     int64
	counted bool // the counters include the decided changes
	marked  []int
	order   order // by which the keys were found
	moved   bool  // Decide has found that it is outdated, and has done nothing

	// The first memory of eng. It is here so that a transaction on one key needs few cache lines.
	one struct {
		key [1]engine.Key
		old [1]engine.Entry
		new [1]engine.Change
	}
}

// Bounds for the memory that a transaction keeps for its next use, in keys and in bytes.
const (
	keepKeys  = 1024
	keepArena = 64 << 10
	// scanKeys is the number of keys up to which a key is found by comparing all of them.
	scanKeys = 32
)

// The modes of a transaction.
const (
	Read     = engine.Read
	Write    = engine.Write
	MetaOnly = engine.MetaOnly
)

// KeyOf returns the key with a name. It refers to name.
func KeyOf(name []byte) (k engine.Key) {
	k.Slot, k.Hash, k.Name = ring.Slot(name), engine.Hash(name), name
	return k
}

// reset prepares the transaction for a new use.
func (t *transaction) reset(s *Store, mode engine.Mode, step engine.Step) {
	if t.eng.Keys == nil {
		t.eng.Keys, t.eng.Old, t.eng.New = t.one.key[:], t.one.old[:], t.one.new[:]
	}
	t.store = s
	t.counted = false
	t.marked = t.marked[:0]
	t.order = s.ordered()
	t.eng.Keys, t.eng.Mode, t.eng.Step = t.eng.Keys[:0], mode, step
	t.eng.Err = nil
	t.eng.Pos = 0
	t.moved = false
	t.eng.Touch = nil
	t.Origin = 0
	t.index.clear()
}

// trim releases the memory of values after the end of the transaction.
func (t *transaction) trim() {
	clear(t.eng.Old)
	clear(t.eng.New)
}

// Key adds a key and returns its index. If the key was added before, it returns the same index. The
// name must not change until the transaction has ended.
func (t *transaction) Key(k engine.Key) int {
	if t.order != inOrder {
		k = t.order.stored(k)
	}
	n := len(t.eng.Keys)
	if n > 0 {
		if i := t.find(&k); i >= 0 {
			return i
		}
	}
	t.eng.Keys = append(t.eng.Keys, engine.Key{})
	to := &t.eng.Keys[n] // copying the fields is faster than copying what was just built
	to.Slot = k.Slot
	to.Space = k.Space
	to.Hash = k.Hash
	to.Name = k.Name
	t.added(n)
	return n
}

// added must be called after key i was added.
func (t *transaction) added(i int) {
	if i >= scanKeys {
		t.index.add(&t.eng.Keys[i])
	}
}

// find returns the index of a key, or -1.
func (t *transaction) find(k *engine.Key) int {
	keys := t.eng.Keys
	if len(keys) < scanKeys {
		for i := range keys {
			if keys[i].Hash == k.Hash && keys[i].Is(k) {
				return i
			}
		}
		return -1
	}
	if t.index.n != len(keys) { // it has none yet, or keys that were removed for another attempt
		t.index.clear()
		for i := range keys {
			t.index.add(&keys[i])
		}
	}
	return t.index.find(keys, k)
}

// Named returns the index of a key if it is one of the first few, or else -1. It is faster than hashing the name.
func (t *transaction) Named(database uint8, name []byte) int {
	const few = 8
	for i := range min(len(t.eng.Keys), few) {
		if k := &t.eng.Keys[i]; bytes.Equal(k.Name, name) && t.order.database(k.Space) == database {
			return i
		}
	}
	return -1
}

// Len returns the number of distinct keys.
func (t *transaction) Len() int { return len(t.eng.Keys) }

// KeyAt returns key i.
func (t *transaction) KeyAt(i int) engine.Key {
	if t.order == inOrder {
		return t.eng.Keys[i]
	}
	return t.order.shown(t.eng.Keys[i])
}

// SlotAt returns the slot of key i. It is faster than KeyAt, because copying a key that was just added stalls the processor.
func (t *transaction) SlotAt(i int) uint16 {
	if t.order == inOrder || t.order == inLog {
		return t.eng.Keys[i].Slot
	}
	return t.KeyAt(i).Slot
}

// HashAt returns the hash and the database of key i.
func (t *transaction) HashAt(i int) (hash uint64, database uint8) {
	k := &t.eng.Keys[i]
	return k.Hash, t.order.database(k.Space)
}

// Mark notes key i for the caller of the transaction.
func (t *transaction) Mark(i int) {
	const recent = 4 // a script may note the same few keys thousands of times
	if !slices.Contains(t.marked[max(len(t.marked)-recent, 0):], i) {
		t.marked = append(t.marked, i)
	}
}

// Marked returns the keys that Mark has noted, in this order, until the next use.
func (t *transaction) Marked() []int { return t.marked }

// Err returns the reason why the transaction changed nothing, or nil.
func (t *transaction) Err() error { return t.eng.Err }

// Pos returns the position that must be as durable as the settings promise before anybody learns
// what the transaction did or saw: see Store.Await.
func (t *transaction) Pos() engine.Position { return t.eng.Pos }

// tally is the change of a key as the counters include it.
type tally struct {
	before, after entryState
	expired       bool // the old entry had expired, but nobody had removed or marked it
}

// count adds the change of a key to the counters.
func (s *Store) count(k *engine.Key, t *tally, now int64) {
	if t.before != t.after {
		s.entryChanged(k, t.before, t.after)
	}
	t.expired = t.before.shown > 0 && t.before.shown <= now
	if t.expired {
		s.expired.Add(1)
	}
}

// uncount reverts count, because the engine has rejected the change. It does not revert the due time
// of slots and the versions of missing keys, because that does no harm. It may be called from any
// goroutine. It drops the tree, because it is unknown whether the tree had included the change.
func (s *Store) uncount(k *engine.Key, t *tally) {
	s.entryChanged(k, t.after, t.before)
	if t.before.contribution != t.after.contribution {
		s.countersOf(k).changed.Add(1)
		s.countersOf(k).forget()
	}
	if t.expired {
		s.expired.Add(-1)
	}
}

// waiter is a step that reports its end.
type waiter[T any] struct {
	step  interface{ Decide(T) }
	ended chan struct{}
}

func (w waiter[T]) Decide(t T) { w.step.Decide(t) }
func (w waiter[T]) Done(T)     { close(w.ended) }
