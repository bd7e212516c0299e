package replica

import (
	"sync"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// Step decides a transaction on values. Decide is called with all keys of the transaction locked. It
// must be quick, must not block, and must not call the Store. It is called once, unless Again returns
// true at its end: then nothing has changed, and Decide is called again from the beginning. Done is
// called at the end of a transaction that was started.
type Step interface {
	Decide(t *Txn)
	Done(t *Txn)
}

// Txn reads and changes the values of some keys atomically. It can be reused: call Reset, Key for
// each key, and Store.Try. The methods on values may only be called in Decide.
//
// Later reads in the same Decide see a change.
type Txn struct {
	transaction
	step  Step
	vals  []val
	heads []byte
	arena []byte
	// scratch is the number of bytes that Scratch has returned.
	scratch int64
	// versioned is used to decode records that are not plain values.
	versioned record.Versioned
	// expired says that a read has found an expired entry, which must be removed.
	expired bool
	keeping bool // expired entries: see KeepExpired
	stage   metaStage
	changes int         // number of keys that the step has changed
	rerun   bool        // Decide is called again
	frees   bool        // pages of removed collections can be freed
	swapped bool        // see Swapped
	pages   pageChanges // of collections and strings
	lent    *workspace  // nil until a collection is used

	journal *Journal     // nil unless the leader of a slot runs the transaction
	draft   *Draft       // nil unless the sequencer runs it
	slots   []uint16     // see ChangedSlots
	fresh   []int        // memory for the journal
	parts   parts        // of strings
	keyUses []engine.Use // of the keys, in a replicated store: see NoteUse

	trying    bool // Try runs it, perhaps on a connection loop
	deciding  bool // the step runs
	left      bool // it has called Leave
	unlocked  bool // it runs without locks
	needsLog  bool // it has called NeedLog
	abandoned bool // it has called Abandon; only a run without locks resets and reads this

	contention contention

	admitted *sync.WaitGroup // counts it while it runs, if the exclusion has admitted it
	exempt   bool            // no exclusion applies to it
	excluded bool            // an exclusion has kept Try from running the step

	untouched bool // see TouchOnly

	// The first memory of vals, heads, keyUses and arena.
	first struct {
		val   [1]val
		head  [record.MaxHead]byte
		use   [1]engine.Use
		arena [32]byte
	}
}

// val is the value of one key as the transaction sees it.
type val struct {
	kind     record.Type
	data     []byte // a string that is not in pages, or the body of a collection
	found    bool
	changed  bool
	deleted  bool // Delete has met a value
	saved    bool // the engine gets a change of the entry
	toggles  bool // the saved change creates or removes the key; never set in a replicated store
	expireAt int64
	version  uint64
	corrupt  bool
	use      engine.Use // for the new value; zero: see put
	floor    record.HLC // the dot of the next value must exceed this time
	name     uint64     // what PagesOf returns for the old value, if it was read
	next     uint64
	stringState
	tally
}

// stringState is what a transaction knows about a string until it is replaced.
type stringState struct {
	paging record.Paging // zero unless it is in pages
	crc    uint32
	summed bool // crc is its checksum, unless it is damaged
	edited bool // a part of it or its expiry has changed
	own    bool // its data is memory of the transaction, which Edit may change
}

// Reset prepares the transaction for a new use. now is the result of Store.Now.
func (t *Txn) Reset(s *Store, mode engine.Mode, now int64, step Step) {
	if cap(t.vals) > keepKeys {
		*t = Txn{}
	}
	if t.vals == nil {
		t.vals = t.first.val[:0]
		t.heads = t.first.head[:0]
		t.keyUses = t.first.use[:0]
		t.arena = t.first.arena[:0]
	}
	if cap(t.arena) > keepArena {
		t.arena = nil
	}
	t.reset(s, mode, t)
	t.step, t.now, t.stage = step, now, plain
	t.arena = t.arena[:0]
	t.scratch = 0
	t.expired = false
	t.changes = 0
	t.rerun = false
	t.frees = false
	t.swapped = false
	t.untouched = false
	t.exempt, t.excluded = false, false
	t.journal, t.contention = nil, contention{}
	t.left, t.deciding, t.eng.Parts = false, false, false
	t.trying = false
	t.slots = nil
	t.parts = parts{} // an assignment of several values would copy it
	t.resetCollections()
}

// ResetFor is Reset and Key for a single key, which has the index 0.
func (t *Txn) ResetFor(k *engine.Key, s *Store, mode engine.Mode, now int64, step Step) {
	t.Reset(s, mode, now, step)
	if t.order != inOrder {
		t.Key(*k)
		return
	}
	t.eng.Keys = append(t.eng.Keys, engine.Key{})
	to := &t.eng.Keys[0]
	to.Slot = k.Slot
	to.Space = k.Space
	to.Hash = k.Hash
	to.Name = k.Name
}

// resetRemoval prepares the transaction for removing entries that a scan or another transaction has
// found.
func (t *Txn) resetRemoval(s *Store, now int64, step Step) {
	t.Reset(s, MetaOnly, now, step)
	t.stage = forced // no dot is issued
	t.order = asStored
}

// More adds a key while Decide runs, and returns its index. If the transaction has the key already, it
// returns the same index. If ok is false, the value cannot be had now, and Decide must return at once:
// see Again and engine.Txn.More.
func (t *Txn) More(k engine.Key) (i int, ok bool) {
	k = t.order.stored(k)
	if i := t.find(&k); i >= 0 {
		return i, true
	}
	i, ok = t.eng.More(k)
	if !ok {
		return 0, false
	}
	t.added(i)
	t.vals = append(t.vals, val{})
	if t.eng.Mode == MetaOnly && t.stage != forced && needsValues(t.eng.Old[i:]) {
		t.stage = asking
		return 0, false
	}
	t.load(i, &t.eng.Old[i])
	return i, t.journal == nil || t.journal.admit(t, i)
}

// Again reports whether Decide must return at once, because More has returned false or a page cannot be had.
// Nothing changes then. Decide is called again, or the transaction ends with an error.
func (t *Txn) Again() bool { return t.eng.Again() || t.stage == asking || t.parts.halted() }

// Name returns the name of key i.
func (t *Txn) Name(i int) []byte { return t.eng.Keys[i].Name }

// Replicated reports whether the transaction is one on the plain records of a member of a cluster.
func (t *Txn) Replicated() bool { return t.store.replicated }

// Now returns the time that decides expiry in this transaction, in Unix ms.
func (t *Txn) Now() int64 { return t.now }

// Type returns the type of the value of key i, if there is one. It works in MetaOnly transactions
// too.
func (t *Txn) Type(i int) record.Type { return t.vals[i].kind }

// Get returns the value of key i: a string, or the body of a collection. ok is false if there is
// none. The bytes are valid until Decide returns, and must not be changed. Each call reads all pages of a string that has
// some. If that is not possible now, data is nil: see Again.
func (t *Txn) Get(i int) (data []byte, ok bool) {
	v := &t.vals[i]
	if v.paged() {
		return t.assemble(v, 0, v.paging.Size), true
	}
	return v.data, v.found
}

// Exists reports whether key i has a value. It works in MetaOnly transactions too.
func (t *Txn) Exists(i int) bool { return t.vals[i].found }

// Corrupt reports whether the value of key i is damaged and has no bytes.
func (t *Txn) Corrupt(i int) bool { return t.vals[i].corrupt }

// ExpireAt returns the time at which the value of key i expires in Unix ms, or 0 if it does not
// expire.
func (t *Txn) ExpireAt(i int) int64 { return t.vals[i].expireAt }

// Version returns a number that changes whenever key i changes, including its creation and removal. It
// may be the same again after databases were swapped twice.
func (t *Txn) Version(i int) uint64 {
	if v := t.vals[i].version; v != absent {
		return v
	}
	if t.draft != nil {
		return absent + t.draft.find(&t.eng.Keys[i]).missing
	}
	return absent + t.store.missingVersion(&t.eng.Keys[i]) // only here, because it is rarely in a cache
}

// Set sets the value of key i. data must not change until the transaction has ended. It may be the
// result of Get(i) or a part of it, but not the result of Get for another key: copy that with
// Scratch. expireAt is in Unix ms. A time in the past deletes the key.
func (t *Txn) Set(i int, data []byte, expireAt int64) { t.SetAs(record.String, i, data, expireAt) }

// SetAs is Set for values of any type. In a cluster, only logged keys can have other values than strings.
func (t *Txn) SetAs(kind record.Type, i int, data []byte, expireAt int64) {
	if expireAt != 0 && expireAt <= t.now {
		t.Delete(i)
		return
	}
	v := &t.vals[i]
	v.kind = kind
	v.data = data
	v.found = true
	v.changed = true
	v.expireAt = expireAt
	v.stringState = stringState{}
}

// SetExpiry changes when the value of key i expires. A time in the past deletes the key.
func (t *Txn) SetExpiry(i int, expireAt int64) {
	if expireAt != 0 && expireAt <= t.now {
		t.Delete(i)
		return
	}
	v := &t.vals[i]
	// A string often gets its first expiry right after it was set, and is only read from then on.
	if v.kind == record.String && v.expireAt != 0 && t.mayPage(v, 0, 0) {
		t.moveToPages(v)
	}
	v.found, v.changed, v.edited = true, true, true
	v.expireAt = expireAt
}

// Delete deletes key i.
func (t *Txn) Delete(i int) {
	v := &t.vals[i]
	v.deleted = v.deleted || v.found
	v.kind = record.String
	v.data = nil
	v.found = false
	v.changed = true
	v.expireAt = 0
	v.stringState = stringState{}
}

// Collections lends collections that are used in Decide.
func (t *Txn) Collections() *collection.Pool { return &t.workspace().pool }

// workspace returns the workspace that the transaction keeps until Trim.
func (t *Txn) workspace() *workspace {
	if t.lent == nil {
		t.lent = workspaces.Get().(*workspace)
		if len(t.pages.all) == 0 {
			t.pages = t.lent.pages
		}
	}
	return t.lent
}

// workspace is the memory for changing collections. Many transactions may wait for other nodes, but few decide at the same
// time. So they share it, and it stays in the processor's caches.
type workspace struct {
	pool      collection.Pool
	pages     pageChanges
	assembled []byte // memory for a string: see roomFor
}

var workspaces = sync.Pool{New: func() any { return new(workspace) }}

func (t *Txn) resetCollections() {
	if t.lent != nil {
		t.lent.pool.Reset()
	}
}

// Scratch returns n bytes of memory that stay valid until the transaction has ended.
func (t *Txn) Scratch(n int) []byte {
	if cap(t.arena)-len(t.arena) < n {
		t.arena = make([]byte, 0, max(n, 2*min(cap(t.arena), keepArena)))
	}
	from := len(t.arena)
	t.arena, t.scratch = t.arena[:from+n], t.scratch+int64(n)
	return t.arena[from : from+n : from+n]
}

// Scratched returns the number of bytes that Scratch has returned in this transaction.
func (t *Txn) Scratched() int64 { return t.scratch }

// Try runs the transaction if that needs no disk, the step does not leave, and writes are not held back. If it
// returns false, nothing has happened.
func (s *Store) Try(t *Txn) bool {
	for {
		t.trying = true
		ran := s.eng.Try(&t.eng)
		t.trying = false
		if !ran || t.left || t.parts.all || t.excluded {
			return false
		}
		if !t.again() {
			break
		}
	}
	if t.eng.Err != nil {
		t.fail()
	}
	t.ended()
	if t.expired {
		s.reap(t)
	}
	return true
}

// TryWith is Try with a step that replaces the previous one.
func (s *Store) TryWith(t *Txn, step Step) bool {
	t.step = step
	return s.Try(t)
}

// ended must be called after the last run of a transaction. Only now can the sweep find what it has removed.
func (t *Txn) ended() {
	if t.parts.err != nil && t.eng.Err == nil {
		t.eng.Err = t.parts.err
	}
	if t.frees {
		t.store.garbage.Store(true)
	}
	t.reportChanges()
}

// Start runs a transaction on the engine's pool after Try has returned false. It returns at once.
// step replaces the previous step. Its Done reports the end of t.
func (s *Store) Start(t *Txn, step Step) {
	t.step, t.eng.Parts, t.parts = step, false, parts{}
	if t.left {
		s.startUnlocked(t)
		return
	}
	if t.eng.Mode == engine.Read || t.exempt || s.exclusion.admit(heldWrite{t: t}) {
		s.eng.Start(&t.eng)
	}
}

// Do runs the transaction to its end, and waits for a disk if necessary. Goroutines that serve
// clients must not call it. It is not held back for a step without locks, because that step may be its caller.
func (s *Store) Do(t *Txn) {
	t.exempt = true
	s.complete(t)
}

// complete runs the transaction to its end.
func (s *Store) complete(t *Txn) {
	if s.Try(t) {
		return
	}
	w := waiter[*Txn]{t.step, make(chan struct{})}
	s.Start(t, w)
	<-w.ended
}

// Changes returns the number of keys that the transaction has changed. It does not include the
// removal of expired ones.
func (t *Txn) Changes() int { return t.changes }

// Writes reports whether the transaction may change something.
func (t *Txn) Writes() bool { return t.eng.Mode != engine.Read }

// Rename replaces the memory of key i's name. name must have the same bytes, and must not change
// until the transaction has ended.
func (t *Txn) Rename(i int, name []byte) { t.eng.Keys[i].Name = name }

// Trim releases the memory of values after the end of the transaction. Its results and keys remain.
func (t *Txn) Trim() {
	clear(t.vals)
	if x := t.lent; x != nil {
		t.pages.reset()
		x.pool.Reset()
		x.pages, t.lent = t.pages, nil
		workspaces.Put(x)
	}
	t.pages = pageChanges{}
	t.parts.seen = nil
	t.versioned = record.Versioned{}
	t.trim()
	if cap(t.arena) > keepArena {
		t.arena = nil
	}
}

// Abandon reverts the changes that were made so far in Decide.
func (t *Txn) Abandon() {
	t.abandoned = true
	t.pages.reset()
	for i := range t.vals {
		t.vals[i].changed = false
	}
}

// Revert is Abandon for a step that starts again: it sees the old values again.
func (t *Txn) Revert() {
	t.pages.reset()
	t.parts.seen = nil
	t.marked = t.marked[:0]
	for i := range t.vals {
		t.load(i, &t.eng.Old[i])
	}
}
