package engine

import "slices"

// Mode is what a transaction needs to read and write.
type Mode uint8

// The modes of a transaction.
const (
	Read     Mode = iota // changes nothing; New is ignored
	Write                // reads entries, then changes them
	MetaOnly             // like Write, but the engine may leave Value nil: the step uses only Found and Meta
)

// Position is a position in the engine's log. The zero Position is always durable; engines without
// a log return it for all transactions.
type Position uint64

// Step decides a transaction. Decide and Done are each called exactly once for a transaction, with
// one exception: after More or Peek has returned false, Decide is called again. If the transaction
// fails before Decide, only Done is called.
type Step interface {
	// Decide reads t.Old and sets t.New, which is zeroed before. It runs with the entries locked,
	// so it must be quick, must not block and must not call the engine.
	Decide(t *Txn)
	// Done is called when a started transaction has ended, from any goroutine and without locks.
	// t.Err and t.Pos are set. A successful Try does not call it.
	Done(t *Txn)
}

// Txn is an atomic read and write of one or more keys. The caller owns it, sets Keys, Mode and
// Step, and may reuse it. The engine keeps no reference to it after Try has returned true or Done
// was called.
type Txn struct {
	Keys []Key // distinct, in any order. More appends to them, and the caller removes that before it reuses t
	Mode Mode
	Step Step
	// Parts says that Decide looks only at small parts of the value of a single key, and changes it only
	// with Edit if it has Room. Then it may run on a connection loop even if the value is Large.
	Parts bool
	// Touch makes a Cache touch the entries of Keys, in any Mode. It may be nil.
	Touch Toucher

	Old []Entry  // the entry of Keys[i], valid during Decide
	New []Change // the change of Keys[i]

	Err error    // why nothing was changed, or nil
	Pos Position // position of the changes in the log: see Engine.Await

	Source Source // set by the engine before Decide
	Locks  Locks  // for the engine's own use

	own   int  // number of keys without those that More has added
	again bool // see Again
}

// Source gives a transaction more entries while it decides. Engines implement it.
type Source interface {
	// Entry returns the entry of k. If change is true, the transaction may change it. See More for
	// the meaning of false.
	Entry(t *Txn, k Key, change bool) (e Entry, ok bool)
	// Upgrade implements Txn.Upgrade.
	Upgrade() error
}

// Locks says which locks a transaction has and needs.
type Locks struct {
	Held    uint64 // a set
	Needed  uint64 // a set, for the next attempt
	Fixed   bool   // it must not lock more in this attempt
	Wait    bool   // it may wait for other transactions, and copy Large entries
	Blocked bool   // it must do that
}

// Prepare sets the lengths of Old and New to that of Keys, and zeroes them and the results. Engines
// call it first.
func (t *Txn) Prepare() {
	n := len(t.Keys)
	if min(cap(t.Old), cap(t.New)) < n { // More lets them grow differently
		t.Old, t.New = make([]Entry, n), make([]Change, n)
	}
	t.Old, t.New = t.Old[:n], t.New[:n]
	clear(t.Old)
	clear(t.New)
	t.Err = nil
	t.Pos = 0
	t.own = n
	t.again = false
}

// More adds the entry of k to the transaction while Decide runs, and returns its index in Keys, Old
// and New. Its change is applied together with the others. k must not be among the Keys yet. The
// name must not change until the transaction has ended.
//
// If ok is false, the entry cannot be had now: its lock is not free, another transaction is changing
// it, or its value is on the disk and Decide must not wait for that. Then Decide must return at
// once. Nothing is changed. The engine calls Decide again, without the keys that More has added, as
// soon as it has what was missing. If it has to wait for that, Try returns false, and the caller
// uses Start. The transaction may also end with an error instead.
func (t *Txn) More(k Key) (i int, ok bool) {
	if len(k.Name) > MaxKey {
		t.Err, t.again = ErrTooLarge, true
	}
	e, ok := t.entry(k, true)
	if !ok {
		return 0, false
	}
	i = len(t.Keys)
	t.Keys, t.Old, t.New = append(t.Keys, k), append(t.Old, e), append(t.New, Change{})
	return i, true
}

// Refers is an optional interface of Sources whose entries have a Ref.
type Refers interface {
	// ValueAt returns the value of an entry of a slot that the transaction has read.
	ValueAt(slot uint16, ref uint32) []byte
}

// Add is More for an entry that Peek has returned with this Ref. If ref is not 0, the engine need not look
// for the entry again, and may leave its Meta and Use out.
func (t *Txn) Add(k *Key, ref uint32) (i int, ok bool) {
	source, ok := t.Source.(Refers)
	if !ok || ref == 0 || t.again {
		return t.More(*k)
	}
	i = len(t.Keys)
	t.Keys, t.Old, t.New = append(t.Keys, Key{}), append(t.Old, Entry{}), append(t.New, Change{})
	to, old := &t.Keys[i], &t.Old[i] // setting the fields is faster than copying what was just built
	to.Slot = k.Slot
	to.Space = k.Space
	to.Hash = k.Hash
	to.Name = k.Name
	old.Found, old.Ref, old.Value = true, ref, source.ValueAt(k.Slot, ref)
	return i, true
}

// Peek returns the entry of k as it was before the transaction, which does not change it. The result
// is valid until Decide returns. ok has the same meaning as in More.
func (t *Txn) Peek(k Key) (e Entry, ok bool) { return t.entry(k, false) }

// PeekMeta is Peek for a step that uses only Found and Meta, so the engine need not read the value.
func (t *Txn) PeekMeta(k Key) (e Entry, ok bool) {
	mode := t.Mode
	t.Mode = MetaOnly
	e, ok = t.entry(k, false)
	t.Mode = mode
	return e, ok
}

func (t *Txn) entry(k Key, change bool) (e Entry, ok bool) {
	if t.again {
		return Entry{}, false
	}
	e, ok = t.Source.Entry(t, k, change)
	t.again = !ok
	return e, ok
}

// ReadsAhead is an optional interface of Sources.
type ReadsAhead interface {
	// Ahead starts to read entries from the disk that the transaction will ask for.
	Ahead(keys func(yield func(Key) bool))
}

// Ahead announces entries for which the transaction will ask. It does not wait for them.
func (t *Txn) Ahead(keys func(yield func(Key) bool)) {
	if s, ok := t.Source.(ReadsAhead); ok && !t.again {
		s.Ahead(keys)
	}
}

// ReadsAll is an optional interface of Sources.
type ReadsAll interface {
	// Entries is Entry for several keys that the transaction does not change.
	Entries(t *Txn, keys []Key, to []Entry) (ok bool)
}

// PeekAll is Peek for a few keys, for which an engine may wait together. It sets to[i] to the entry
// of keys[i].
func (t *Txn) PeekAll(keys []Key, to []Entry) (ok bool) {
	if s, all := t.Source.(ReadsAll); all && !t.again {
		t.again = !s.Entries(t, keys, to)
		return !t.again
	}
	t.Ahead(slices.Values(keys))
	for i, k := range keys {
		to[i], _ = t.Peek(k)
	}
	return !t.again
}

// Upgrade makes versions of rldb that know only strings of space 0 refuse the data directory. Decide
// must call it before the transaction stores a record of another type. For an entry of another
// space, the engine calls it after Decide. If it fails, so does the transaction. It waits for the
// disk, but only once for each format of a directory.
func (t *Txn) Upgrade() {
	if err := t.Source.Upgrade(); err != nil {
		t.Err, t.again = err, true
	}
}

// Again reports whether Decide must be called again, because More or Peek has returned false. If Err
// is set too, the transaction ends with that error instead.
func (t *Txn) Again() bool { return t.again }

// StoresElsewhere reports whether the transaction stores an entry outside of space 0.
func (t *Txn) StoresElsewhere() bool {
	for i := range t.Keys {
		if t.Keys[i].Space != 0 && t.New[i].Action == Put {
			return t.Mode != Read && !t.again
		}
	}
	return false
}

// Restart removes the keys that More has added, and prepares t for another call of Decide.
func (t *Txn) Restart() {
	clear(t.Keys[t.own:])
	t.Keys = t.Keys[:t.own]
	t.Prepare()
}
