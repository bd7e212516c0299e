package memory

import (
	"math/bits"
	"slices"

	"github.com/rldb/rldb/engine"
)

// Try runs t, unless t is large or needs a key that a started transaction has marked.
func (e *Engine) Try(t *engine.Txn) bool {
	return !e.admit(t) || e.try(t)
}

// try runs t with its shards locked. It returns false if t is large or needs a marked key. Each
// attempt locks the shards that the one before has missed, so there are not more attempts than shards.
//
// If Decide panics, nothing is locked and nothing has changed. The deferred unlocks are there for
// this; they cost a nanosecond.
func (e *Engine) try(t *engine.Txn) bool {
	for t.Locks.Blocked = false; !t.Locks.Blocked; t.Restart() {
		if len(t.Keys) == 1 && t.Locks.Needed == 0 {
			if e.tryOne(t) {
				return true
			}
		} else if e.tryMany(t) {
			return true
		}
	}
	return false
}

// admit prepares a transaction. It returns false if the transaction cannot run.
func (e *Engine) admit(t *engine.Txn) bool {
	t.Prepare()
	l := &t.Locks
	l.Held = 0
	l.Needed = 0
	l.Fixed = true
	l.Wait = e.index
	l.Blocked = false
	t.Source = e
	t.Err = e.check()
	if t.Err != nil {
		return false
	}
	for i := range t.Keys {
		if len(t.Keys[i].Name) > engine.MaxKey {
			t.Err = engine.ErrTooLarge
			return false
		}
	}
	return true
}

// tryOne makes an attempt with a single key. It returns false if t has not ended. It locks no other
// shard, so that the usual transaction is fast.
func (e *Engine) tryOne(t *engine.Txn) bool {
	k := &t.Keys[0]
	n := shardOf(k.Slot)
	s := &e.shards[n]
	s.mu.Lock()
	defer s.mu.Unlock()
	t.Locks.Held, t.Locks.Fixed = 1<<n, true
	at := s.find(k)
	t.Locks.Blocked = s.size(at) > engine.Large && !t.Locks.Wait && !t.Parts || s.isMarked(k)
	if t.Locks.Blocked {
		return false
	}
	s.read(at, t.Mode, t.Touch, &t.Old[0])
	if t.Parts && at.ref != 0 {
		t.Old[0].Room = s.room(at.ref)
	}
	t.Step.Decide(t)
	if t.Again() || len(t.Keys) > 1 {
		return e.finish(t)
	}
	if t.Mode == engine.Read {
		return true
	}
	ch := &t.New[0]
	if tooLarge(ch) {
		t.Err = engine.ErrTooLarge
		return true
	}
	if k.Space != 0 {
		_ = e.Upgrade() // never fails
	}
	t.Err = s.apply(at, k, ch)
	s.tidy()
	return true
}

// tryMany is tryOne for any number of keys.
func (e *Engine) tryMany(t *engine.Txn) bool {
	t.Locks.Held, t.Locks.Fixed = shardsOf(t.Keys)|t.Locks.Needed, false
	e.lock(t.Locks.Held)
	defer e.release(t)
	size, cold := 0, len(t.Keys) > 2 && e.UsedBytes() > cachedBytes
	lines := fetchLines
	if t.Mode == engine.Write {
		lines = wholeLines
	}
	var likely guesses
	for i := range t.Keys {
		if cold && i%fetchKeys == 0 {
			e.fetch(t.Keys[i:min(i+fetchKeys, len(t.Keys))], t.Mode, t.Locks.Held, lines, &likely)
		}
		k := &t.Keys[i]
		s := &e.shards[shardOf(k.Slot)]
		at := location{ref: s.refOf(k, likely[i%fetchKeys])}
		size += s.size(at)
		t.Locks.Blocked = size > engine.Large && !t.Locks.Wait || s.isMarked(k)
		if t.Locks.Blocked {
			return false
		}
		s.read(at, t.Mode, t.Touch, &t.Old[i])
	}
	t.Step.Decide(t)
	return e.finish(t)
}

// finish ends an attempt after Decide. The shards are locked.
func (e *Engine) finish(t *engine.Txn) bool {
	if t.Again() {
		return t.Err != nil
	}
	if t.Mode != engine.Read {
		t.Err = e.applyMany(t, nil)
		e.tidy(t.Locks.Held)
	}
	return true
}

// Entry implements engine.Source.
func (e *Engine) Entry(t *engine.Txn, k engine.Key, change bool) (found engine.Entry, ok bool) {
	var touch engine.Toucher
	if change {
		touch = t.Touch
	}
	n := shardOf(k.Slot)
	s := &e.shards[n]
	ok = e.take(t, 1<<n) && s.entry(t, &k, s.find(&k).ref, touch, &found)
	return found, ok
}

// ValueAt implements engine.Refers.
func (e *Engine) ValueAt(slot uint16, at uint32) []byte {
	return e.shards[shardOf(slot)].heap.entry(ref(at)).value()
}

// MetaAt is ValueAt for the meta.
func (e *Engine) MetaAt(slot uint16, at uint32) engine.Meta {
	return *e.shards[shardOf(slot)].heap.entry(ref(at)).meta()
}

// take locks more shards for a transaction. It never waits for a lock, because the transaction holds others.
func (e *Engine) take(t *engine.Txn, set uint64) bool {
	l := &t.Locks
	l.Needed |= set
	for missing := l.Needed &^ l.Held; missing != 0; missing &= missing - 1 {
		n := bits.TrailingZeros64(missing)
		if l.Fixed || set&(1<<n) == 0 || !e.shards[n].mu.TryLock() {
			return false
		}
		l.Held |= 1 << n
	}
	return true
}

// entry reads entry r of k for a transaction. It returns false if the transaction has to be started.
func (s *shard) entry(t *engine.Txn, k *engine.Key, r ref, touch engine.Toucher, to *engine.Entry) bool {
	at := location{ref: r}
	if s.size(at) > engine.Large && !t.Locks.Wait || s.isMarked(k) {
		t.Locks.Blocked = true
		return false
	}
	s.read(at, t.Mode, touch, to)
	return true
}

// Upgrade implements engine.Source. There are no files that another version could read.
func (e *Engine) Upgrade() error {
	if !e.upgraded.Load() {
		e.upgraded.Store(true)
	}
	return nil
}

// Upgraded implements engine.Upgrader.
func (e *Engine) Upgraded() bool { return e.upgraded.Load() }

// applyMany applies all of t.New or nothing. large holds objects that are already staged, or is
// nil; it frees them if it fails. First it does everything that can fail: it writes new objects and
// adds new keys. It changes old entries only after that. So until then it can undo everything, and
// every Body is unchanged.
func (e *Engine) applyMany(t *engine.Txn, large []ref) error {
	if t.StoresElsewhere() {
		_ = e.Upgrade() // never fails
	}
	for i := range t.New {
		if tooLarge(&t.New[i]) {
			return engine.ErrTooLarge
		}
	}
	var buf [16]stagedChange
	staged := buf[:0]
	if len(t.Keys) > len(buf) {
		var more [512]stagedChange // on the stack, too, but cleared only if it is needed
		staged = slices.Grow(more[:0], len(t.Keys))
	}
	for i := range t.Keys {
		r, added, err := e.stageOne(t, i, large)
		if err != nil {
			e.unstage(t, staged)
			e.discard(t, large, i+1)
			return err
		}
		staged = append(staged, stagedChange{r, added})
	}
	for i, x := range staged {
		if !x.added {
			e.commitOne(t, i, x.ref)
		}
	}
	return nil
}

// stagedChange is the result of stageOne.
type stagedChange struct {
	ref   ref
	added bool
}

// stageOne does the part of a change that can fail. It returns the new object, or 0 if the change
// needs none, and whether it has added a new key, so that nothing is left to do. If it fails, it has freed the object.
func (e *Engine) stageOne(t *engine.Txn, i int, large []ref) (r ref, added bool, err error) {
	k, ch := &t.Keys[i], &t.New[i]
	if ch.Action != engine.Put {
		return 0, false, nil
	}
	s := &e.shards[shardOf(k.Slot)]
	at := location{ref: ref(t.Old[i].Ref)} // the rest is only needed for a new key
	if at.ref == 0 {
		at = s.find(k)
	}
	switch {
	case i < len(large) && large[i] != 0:
		r = large[i]
	case s.inPlace(at.ref, k, ch):
		return 0, false, nil
	default:
		r, err = s.stage(at.ref, k, ch)
	}
	if err == nil && at.ref == 0 {
		err = s.add(at, k, r)
	}
	return r, at.ref == 0, err
}

// unstage undoes stageOne for the first len(staged) keys.
func (e *Engine) unstage(t *engine.Txn, staged []stagedChange) {
	for i, x := range staged {
		k := &t.Keys[i]
		switch s := &e.shards[shardOf(k.Slot)]; {
		case x.added:
			s.delete(s.find(k), k)
		case x.ref != 0:
			s.heap.free(x.ref)
		}
	}
}

// commitOne does the rest of a change, which cannot fail.
func (e *Engine) commitOne(t *engine.Txn, i int, r ref) {
	k, ch := &t.Keys[i], &t.New[i]
	if ch.Action == engine.Keep {
		return
	}
	s := &e.shards[shardOf(k.Slot)]
	if old := ref(t.Old[i].Ref); old != 0 && r == 0 && ch.Action == engine.Put {
		s.overwrite(old, ch)
		return
	}
	at := s.find(k)
	switch {
	case ch.Action == engine.Delete && at.ref != 0:
		s.delete(at, k)
	case ch.Action != engine.Put:
	case r != 0:
		s.replace(at, r)
	default:
		s.overwrite(at.ref, ch)
	}
}

func tooLarge(ch *engine.Change) bool {
	return ch.Action == engine.Put && len(ch.Head)+len(ch.Body) > engine.MaxValue
}

// shardsOf returns the set of the shards of keys: bit i stands for shard i.
func shardsOf(keys []engine.Key) (set uint64) {
	for i := range keys {
		set |= 1 << shardOf(keys[i].Slot)
	}
	return set
}

// lock locks a set of shards in ascending order, so that transactions cannot deadlock.
func (e *Engine) lock(set uint64) {
	for ; set != 0; set &= set - 1 {
		e.shards[bits.TrailingZeros64(set)].mu.Lock()
	}
}

func (e *Engine) unlock(set uint64) {
	for ; set != 0; set &= set - 1 {
		e.shards[bits.TrailingZeros64(set)].mu.Unlock()
	}
}

// release unlocks the shards that t has locked.
func (e *Engine) release(t *engine.Txn) { e.unlock(t.Locks.Held) }

// tidy does the evacuation of a write to a set of shards.
func (e *Engine) tidy(set uint64) {
	for ; set != 0; set &= set - 1 {
		e.shards[bits.TrailingZeros64(set)].tidy()
	}
}
