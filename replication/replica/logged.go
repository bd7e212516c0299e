package replica

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/prefetch"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
)

// The state of a slot is the metas of two entries without values: term and number of the version; the promise, and 1
// if the slot is incomplete.
var (
	versionName = []byte("v")
	promiseName = []byte("p")
	versionHash = engine.Hash(versionName)
	promiseHash = engine.Hash(promiseName)
)

func versionKey(slot uint16) engine.Key {
	return engine.Key{Slot: slot, Space: stateSpace, Hash: versionHash, Name: versionName}
}

func promiseKey(slot uint16) engine.Key {
	return engine.Key{Slot: slot, Space: stateSpace, Hash: promiseHash, Name: promiseName}
}

func historyKey(slot uint16) engine.Key {
	return engine.Key{Slot: slot, Space: HistorySpace, Hash: versionHash, Name: versionName}
}

// pair returns the change that stores two numbers as a meta.
func pair(a, b uint64) engine.Change { return noteOf(a, b) }

// Logged is the part of a replicated store that the logs of the slots write: the keys of databases 1 to 15, and those
// keys of database 0 that an exact command has named. They are stored and counted as on a standalone node.
//
// At most one call that writes may be running for a slot. Methods that take a function call it once at their end,
// before they return or later from any goroutine.
type Logged struct {
	plain *Store
	store *Store // for the values. It has no goroutine, because only the log may change them
	life  int64  // of a claim, in ms

	used    ring.Marks               // the slots that have had a log since the start
	due     [engine.Slots][2]dueTime // of the keys, and of other entries: see TakeDue
	anyDue  dueTime                  // of all slots
	claims  atomic.Int64
	garbage atomic.Int64 // removed collections that still have pages
	apart   atomic.Int64 // see KeepDeletions

	appliers, settlers, plainRuns sync.Pool // of *applier, *settler and *plainRun
}

// OpenLogged adds the logged part to a replicated store that nobody uses yet. A claim is removed after life.
func (s *Store) OpenLogged(life time.Duration) *Logged {
	x := &Store{eng: s.eng, cache: s.cache, clock: s.clock, time: s.time, log: s.log, random: s.random, opened: s.opened}
	l := &Logged{plain: s, store: x, life: life.Milliseconds()}
	x.terms = new([engine.Slots]atomic.Uint32)
	x.order.Store(uint64(inLog))
	x.actor.Store(slotlog.Shown)
	x.policy.Store(s.policy.Load())
	first := s.random() >> 2 // so that the versions of missing keys differ between nodes
	for i := range x.slots {
		x.slots[i].due.Store(never)
		x.slots[i].changed.Store(first)
	}
	for slot := range uint16(engine.Slots) {
		l.due[slot][0].Store(never)
		l.due[slot][1].Store(never)
		if s.eng.Len(slot, stateSpace) > 0 {
			l.used.Add(slot)
			l.AllDueBy(slot, 0)
			l.claims.Add(s.eng.Len(slot, claimSpace))
			l.garbage.Add(s.eng.Len(slot, garbageSpace))
		}
	}
	x.loadAll()
	l.loadSpread()
	s.logged.Store(l)
	return l
}

// IsLogged reports whether a key has a value in this node's log. The engine must keep the use of keys.
func (s *Store) IsLogged(k engine.Key) bool {
	if s.Logged() == nil {
		return false
	}
	_, ok := s.Logged().store.UseOf(k)
	return ok
}

// Holders returns the stores that may have a key of a database, for transactions that only read this node's copy. The
// first one that has a value counts.
func (s *Store) Holders(database uint8) []*Store {
	switch {
	case s.Logged() == nil:
		return []*Store{s}
	case database == 0:
		return []*Store{s.Logged().store, s}
	}
	return []*Store{s.Logged().store}
}

// Logged returns the logged part of a store, or nil.
func (s *Store) Logged() *Logged { return s.logged.Load() }

// prefetch announces entries that will probably be written next. It changes the slice.
func (l *Logged) prefetch(keys []engine.Key) {
	l.store.eng.Prefetch(keys, MetaOnly)
	if !l.KeepsStates() {
		return
	}
	keys = slices.CompactFunc(keys, func(a, b engine.Key) bool { return a.Slot == b.Slot })
	for i := range keys {
		keys[i] = versionKey(keys[i].Slot)
	}
	l.store.eng.Prefetch(keys, MetaOnly)
}

// prefetchPlain is prefetch for plain keys that may be logged.
func (l *Logged) prefetchPlain(keys []engine.Key) {
	var few *[prefetch.Items]engine.Key
	for some := range slices.Chunk(keys, len(few)) {
		n := 0
		for i := range some {
			if k := &some[i]; k.Space == 0 && l.Used(k.Slot) {
				if few == nil {
					few = spareKeys.Get().(*[prefetch.Items]engine.Key)
				}
				few[n], n = besideKey(k, loggedSpace), n+1
			}
		}
		if n > 0 {
			l.prefetch(few[:n])
			clear(few[:n])
		}
	}
	if few != nil {
		spareKeys.Put(few)
	}
}

var spareKeys = sync.Pool{New: func() any { return new([prefetch.Items]engine.Key) }}

// besideKey returns the key with the name and slot of k in another space.
func besideKey(k *engine.Key, space uint8) engine.Key {
	return engine.Key{Slot: k.Slot, Space: space, Hash: k.Hash, Name: k.Name}
}

// KeepsStates reports whether the states of the slots are stored. Nobody needs that if the entries end with the process.
func (l *Logged) KeepsStates() bool { return !l.plain.volatile }

// Claims returns the number of claims.
func (l *Logged) Claims() int64 { return max(l.claims.Load(), 0) }

// Used reports whether a slot has had a log since the start.
func (l *Logged) Used(slot uint16) bool { return l.used.Has(slot) }

// Size returns about the number of keys and pages of a slot's log.
func (l *Logged) Size(slot uint16) int64 {
	n := l.store.eng.Len(slot, loggedSpace) + l.store.eng.Len(slot, pageSpace)
	if slot > 0 && slot%slotFactor == 0 {
		n += l.store.eng.Len(slot, uint8(slot/slotFactor))
	}
	for d := uint8(1); d < Databases; d++ {
		if l.store.spread[d].Load() != nil {
			n += l.store.eng.Len(slot, Spread(d))
		}
	}
	return n
}

// TakeDue calls f with each slot that may have entries that are due at now, and with their spaces: see Item. It reports
// them no more until the next call of DueBy.
func (l *Logged) TakeDue(now int64, f func(slot uint16, spaces []uint8)) {
	if !l.anyDue.take(now) {
		return
	}
	for slot := range uint16(engine.Slots) {
		var spaces []uint8
		keys, others := &l.due[slot][0], &l.due[slot][1]
		if keys.take(now) {
			spaces = slices.DeleteFunc(Spaces(slot), func(s uint8) bool { return !isKeys(s) || l.store.eng.Len(slot, s) == 0 })
		}
		if others.take(now) {
			spaces = append(spaces, CommitSpace, IntentSpace, claimSpace, garbageSpace)
		}
		l.anyDue.lower(min(keys.Load(), others.Load()))
		if len(spaces) > 0 {
			f(slot, spaces)
		}
	}
}

// AllDueBy notes that any entry of a slot may be due at a time.
func (l *Logged) AllDueBy(slot uint16, at int64) {
	l.DueBy(slot, loggedSpace, at)
	l.DueBy(slot, claimSpace, at)
}

// DueBy notes that a slot has an entry in a space that is due at a time.
func (l *Logged) DueBy(slot uint16, space uint8, at int64) {
	if l.due[slot][one(!isKeys(space))].lower(at) {
		l.anyDue.lower(at)
	}
}

// Sweeps reports whether expired keys may be removed in the background.
func (l *Logged) Sweeps() bool { return l.plain.sweeps() }

// dueOf returns when the leader must remove an entry, or never.
func (l *Logged) dueOf(space uint8, m engine.Meta) int64 {
	switch {
	case space == garbageSpace:
		return 0
	case space == claimSpace:
		return l.claimDue(m)
	case space == IntentSpace, space == CommitSpace:
		return groupDue(m)
	case isKeys(space):
		return l.store.dueAt(shownOf(&m))
	}
	return never
}

// changed must be called for each change of an entry of the log.
func (l *Logged) changed(k *engine.Key, old *engine.Entry, c *engine.Change) {
	if c.Action == engine.Put {
		if at := l.dueOf(k.Space, c.Meta); at != never {
			l.DueBy(k.Slot, k.Space, at)
		}
	}
	l.count(k.Space, one(c.Action == engine.Put)-one(old.Found))
}

// count counts entries that a space gains.
func (l *Logged) count(space uint8, n int64) {
	switch space {
	case claimSpace:
		l.claims.Add(n)
	case garbageSpace:
		l.garbage.Add(n)
	}
}

// uncount reverts the counts of changed for a transaction that the engine has rejected after its decision.
func (l *Logged) uncount(e *engine.Txn) {
	for i := range e.New {
		if action := e.New[i].Action; action != engine.Keep {
			l.count(e.Keys[i].Space, one(e.Old[i].Found)-one(action == engine.Put))
		}
	}
}

// holds reports whether a plain key is logged here. ok has the meaning that it has in engine.Txn.More.
func (l *Logged) holds(e *engine.Txn, k *engine.Key) (yes, ok bool) {
	if !l.used.Has(k.Slot) {
		return false, true
	}
	for _, space := range [...]uint8{loggedSpace, claimSpace} {
		if x, ok := e.PeekMeta(besideKey(k, space)); !ok || x.Found {
			return ok, ok
		}
	}
	return false, true
}

// rawStep is an engine.Step of two functions.
type rawStep struct {
	decide func(*engine.Txn)
	done   func(engine.Position, error)
}

func (s *rawStep) Decide(t *engine.Txn) { s.decide(t) }
func (s *rawStep) Done(t *engine.Txn)   { s.done(t.Pos, t.Err) }

// run runs a transaction of the engine.
func (l *Logged) run(mode engine.Mode, keys []engine.Key, decide func(*engine.Txn), done func(engine.Position, error)) {
	t := &engine.Txn{Keys: keys, Mode: mode, Step: &rawStep{decide, done}}
	if l.store.eng.Try(t) {
		t.Step.Done(t)
	} else {
		l.store.eng.Start(t)
	}
}

// State reads the state of a slot's log.
func (l *Logged) State(slot uint16, done func(slotlog.State, error)) {
	var s slotlog.State
	l.run(Read, []engine.Key{versionKey(slot), promiseKey(slot)}, func(e *engine.Txn) {
		term, n := parseNote(e.Old[0].Meta)
		promised, incomplete := parseNote(e.Old[1].Meta)
		s = slotlog.State{
			Version:  slotlog.Version{Term: slotlog.Term(term), N: n},
			Promised: slotlog.Term(max(promised, term)), Incomplete: incomplete != 0,
		}
	}, func(_ engine.Position, err error) { done(s, err) })
}
