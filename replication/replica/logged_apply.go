package replica

import (
	"errors"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// ErrDiffers means that an entry is not the one that a change was made for. Nothing has changed.
var ErrDiffers = errors.New("replica: an entry differs from the leader's")

// Applied is the result of a write that was passed to Apply.
type Applied struct {
	Pos     engine.Position
	Covered bool // see slotlog.Answer
	Err     error
}

// Applier gets the result of a write.
type Applier interface{ Applied(Applied) }

// Sent is a write that the leader of a slot has sent, and the state that follows from it. The zero state is stored by
// removing the previous one.
type Sent struct {
	Slot     uint16
	Changes  []byte
	Later    [][]byte // the changes of the slot's next writes, which count as parts of this one
	From, To slotlog.State
	Done     Applier
}

// Apply stores writes of different slots. Each is stored whole or not at all, and has a result of its own. A write must
// not change until its Done is called.
func (l *Logged) Apply(writes ...*Sent) {
	for len(writes) > 0 {
		a := l.newApplier()
		for len(writes) > 0 && a.add(writes[0]) {
			writes = writes[1:]
		}
		switch {
		case len(a.eng.Keys) == 0:
			a.end()
		case a.sent < engine.Large && l.store.eng.Try(&a.eng):
			a.Done(&a.eng)
		default:
			l.store.eng.Start(&a.eng)
		}
	}
}

func (l *Logged) newApplier() *applier {
	a, _ := l.appliers.Get().(*applier)
	if a == nil {
		a = &applier{l: l}
		a.eng.Step = a
	}
	a.reset()
	return a
}

// reset empties the applier, and keeps its memory.
func (a *applier) reset() {
	a.writes = a.writes[:0]
	a.changes = a.changes[:0]
	a.tallies = a.tallies[:0]
	a.rests = a.rests[:0]
	a.eng.Keys, a.eng.Mode = a.eng.Keys[:0], MetaOnly
	a.sent, a.size = 0, 0
	a.now = 0
}

// Bounds of a transaction of Apply, unless it has only one write.
const (
	applyKeys  = 64
	applyBytes = 128 << 10 // of the new values
)

// keepEdited bounds the memory for edited values that an applier keeps, in bytes.
const keepEdited = 1 << 20

// applier is the step of Apply. It is reused.
type applier struct {
	l       *Logged
	eng     engine.Txn
	writes  []appliedWrite
	changes []keyedChange // of all writes
	sent    int           // their bytes
	size    int           // the bytes of their new values

	values  [][]byte // memory for the edited value of each key
	spare   []byte   // memory for the next one
	kept    int      // the capacity of all that memory
	tallies []tally  // of the entries that count, in their order
	rests   []rest
	now     int64 // 0 until it is needed
}

// keyedChange is a change, and the index of its key in the transaction.
type keyedChange struct {
	slotlog.Change
	key int
}

// appliedWrite is one write of a transaction. Its keys are those of the entries that it changes, and perhaps the version
// and the promise.
type appliedWrite struct {
	*Sent
	key, keys       int // the index of its first key, and their number
	change, changes int // likewise
	entries         int // the number of its keys without the version and the promise
	malformed       bool
	compared        bool // a change so far is a moving claim or a notice
	result          Applied
}

// add adds a write to the transaction. It returns false if the write needs another one.
func (a *applier) add(w *Sent) bool {
	key, change := len(a.eng.Keys), len(a.changes)
	n, err := a.read(w)
	entries := len(a.eng.Keys) - key
	a.addState(w)
	// Values that nobody needs must not be read from a disk.
	fits := key == 0 || len(a.eng.Keys) <= applyKeys && a.size+n.size <= applyBytes && (n.mode == a.eng.Mode || !a.l.KeepsStates())
	if err != nil || !fits {
		clear(a.eng.Keys[key:])
		clear(a.changes[change:])
		a.eng.Keys, a.changes = a.eng.Keys[:key], a.changes[:change]
		if !fits {
			return false
		}
	} else {
		a.sent, a.size = a.sent+n.sent, a.size+n.size
		if n.mode == Write {
			a.eng.Mode = Write
		}
	}
	a.l.used.Add(w.Slot)
	a.writes = append(a.writes, appliedWrite{})
	p := &a.writes[len(a.writes)-1]
	p.Sent = w
	p.key = key
	p.change = change
	p.entries = entries
	p.result.Err = err
	p.malformed = err != nil
	p.keys, p.changes = len(a.eng.Keys)-key, len(a.changes)-change
	return true
}

// needs is what some changes need of a transaction.
type needs struct {
	mode       engine.Mode
	sent, size int // see applier
}

// read decodes the changes of a write, and adds their keys.
func (a *applier) read(w *Sent) (needs, error) {
	first, n := len(a.eng.Keys), needs{mode: MetaOnly}
	err := a.readChanges(w.Slot, w.Changes, first, &n)
	for i := 0; i < len(w.Later) && err == nil; i++ {
		err = a.readChanges(w.Slot, w.Later[i], first, &n)
	}
	return n, err
}

// readChanges is read for a list of changes, which have distinct keys. Those of earlier lists begin at the index first.
func (a *applier) readChanges(slot uint16, changes []byte, first int, n *needs) error {
	r, earlier := slotlog.NewReader(changes), a.eng.Keys[first:]
	n.sent += len(changes)
	for r.More() {
		a.changes = append(a.changes, keyedChange{})
		c := &a.changes[len(a.changes)-1]
		r.Change(&c.Change)
		if !inLogOf(slot, c.Space) {
			return slotlog.ErrFormat
		}
		if c.Edits() || c.Space == claimSpace && isMoving(c.Meta) { // a moving claim is compared with the plain record
			n.mode = Write
		}
		c.key, a.eng.Keys = len(a.eng.Keys), append(a.eng.Keys, engine.Key{})
		k := &a.eng.Keys[c.key]
		k.Slot = slot
		k.Space = c.Space
		k.Hash = engine.Hash(c.Name)
		k.Name = c.Name
		if i := indexOf(earlier, k); i >= 0 {
			k.Name = nil
			c.key, a.eng.Keys = first+i, a.eng.Keys[:c.key]
		} else {
			n.size += c.Size()
		}
	}
	return r.End()
}

// indexOf returns the index of a key, or -1.
func indexOf(keys []engine.Key, k *engine.Key) int {
	for i := range keys {
		if keys[i].Is(k) {
			return i
		}
	}
	return -1
}

// addState adds the keys of the state that follows from a write.
func (a *applier) addState(w *Sent) {
	if !a.l.KeepsStates() {
		return
	}
	a.eng.Keys = append(a.eng.Keys, versionKey(w.Slot))
	// A promise that follows from the version needs no entry. From may be incomplete in memory only.
	if w.From.Incomplete || w.To.Incomplete || w.To.Promised != w.To.Version.Term || w.To.Promised == 0 {
		a.eng.Keys = append(a.eng.Keys, promiseKey(w.Slot))
	}
}

// inLogOf reports whether a space is one of Spaces(slot).
func inLogOf(slot uint16, space uint8) bool {
	switch space {
	case loggedSpace, claimSpace, HistorySpace, pageSpace, noteSpace, garbageSpace, IntentSpace:
		return true
	case CommitSpace:
		return slot == slotlog.SequencerSlot
	}
	if space == markSpace {
		return slot > 0 && slot%slotFactor == 0
	}
	return IsSpread(space) || space > 0 && space < Databases && slot == slotFactor*uint16(space)
}

// Decide implements engine.Step.
func (a *applier) Decide(e *engine.Txn) {
	a.rests = a.rests[:0]
	for i := range a.writes {
		p, rests := &a.writes[i], len(a.rests)
		switch {
		case p.malformed || a.decide(e, p):
		case e.Again():
			clear(e.New)
			return
		default:
			clear(e.New[p.key : p.key+p.keys])
			a.rests = a.rests[:rests]
		}
	}
	for p := range a.stored {
		for i := p.key; i < p.key+p.entries; i++ {
			a.count(&e.Keys[i], &e.Old[i], &e.New[i])
		}
	}
}

// stored yields the writes that have no error.
func (a *applier) stored(yield func(*appliedWrite) bool) {
	for i := range a.writes {
		if p := &a.writes[i]; p.result.Err == nil && !yield(p) {
			return
		}
	}
}

// decide decides on one write. It returns false if the write has failed, or if Decide must be called again.
func (a *applier) decide(e *engine.Txn, p *appliedWrite) (ok bool) {
	p.result, p.compared = Applied{}, false
	for i := range p.changes {
		if !a.change(e, p, &a.changes[p.change+i]) {
			return false
		}
	}
	if to := e.New[p.key+p.entries : p.key+p.keys]; len(to) > 0 {
		state := []engine.Change{
			pair(uint64(p.To.Version.Term), p.To.Version.N), pair(uint64(p.To.Promised), uint64(one(p.To.Incomplete))),
		}
		if p.To.Promised == 0 {
			state[0].Action, state[1].Action = engine.Delete, engine.Delete
		}
		copy(to, state)
	}
	return true
}

// change is decide for one change.
func (a *applier) change(e *engine.Txn, p *appliedWrite, c *keyedChange) (ok bool) {
	k, to := &e.Keys[c.key], &e.New[c.key]
	old, again := e.Old[c.key].Value, to.Action != engine.Keep
	if again {
		old = to.Body
	}
	if c.Removes {
		if (again || !e.Old[c.key].Found) && isKeys(c.Space) { // count cannot see that the key has existed meanwhile
			a.l.store.versionOfMissing(k).Add(1)
		}
		*to = engine.Change{Action: engine.Delete}
		return true
	}
	to.Action, to.Meta, to.Diff = engine.Put, c.Meta, nil
	to.Varies = c.Space == pageSpace || isKeys(c.Space) && (typeOf(&to.Meta) != record.String || hasPages(&to.Meta))
	if !again {
		to.Diff = c.Hunks()
	}
	to.Body, ok = a.value(c, old)
	if !ok {
		p.result.Err = ErrDiffers
		return false
	}
	if isNotice(c.Space, c.Name) {
		return p.compare(lacksAll(e, p.Slot, to.Body))
	}
	if c.Space != claimSpace {
		return true
	}
	claim, err := slotlog.DecodeClaim(to.Body)
	switch {
	case err != nil:
		p.result.Err = err
		return false
	case claim.Moving:
		return p.compare(covers(e, *k, &claim))
	case claim.Rest.IsZero() || !a.l.trusts(c.Meta, a.l.store.clock.Milli()): // an old record could undo a reaping
	case again:
		a.rests = addRest(a.rests, restOf(*k, claim.Rest))
	default:
		a.rests = append(a.rests, restOf(*k, claim.Rest))
	}
	return true
}

// compare notes whether a change covers its plain records, and returns ok.
func (p *appliedWrite) compare(covered, ok bool) bool {
	p.result.Covered, p.compared = covered && (p.result.Covered || !p.compared), true
	return ok
}

// value returns the value that a change makes of the old one. It stays valid until the next change of its key.
func (a *applier) value(c *keyedChange, old []byte) (value []byte, ok bool) {
	value, used, ok := c.Value(old, a.spare[:0])
	if !c.Edits() {
		return value, ok
	}
	for len(a.values) <= c.key {
		a.values = append(a.values, nil)
	}
	a.kept += cap(used) - cap(a.spare)
	a.spare, a.values[c.key] = a.values[c.key], used
	return value, ok
}

// covers reports whether a claim has seen all writes of the plain record of its key.
func covers(e *engine.Txn, k engine.Key, c *slotlog.Claim) (yes, ok bool) {
	k.Space = 0
	plain, ok := e.PeekMeta(k)
	if !ok || !plain.Found {
		return ok, ok
	}
	if c.Value != nil && shownOf(&plain.Meta) != nothing && hashOf(&plain.Meta) == (record.Vector{c.Value.Dot}).Hash() {
		return c.Rest.Vector.Has(c.Value.Dot), true // it has only the claim's value
	}
	plain, ok = e.Peek(k)
	var w record.Versioned
	return ok && w.Decode(plain.Value) == nil && c.Covers(&w), ok
}

// count adds a change to the counters.
func (a *applier) count(k *engine.Key, old *engine.Entry, c *engine.Change) {
	a.tallies = append(a.tallies, tally{})
	s, t := a.l.store, &a.tallies[len(a.tallies)-1]
	a.l.changed(k, old, c)
	if !isKeys(k.Space) {
		return
	}
	if old.Found {
		s.setState(&t.before, k, &old.Meta)
	}
	if c.Action == engine.Put {
		s.setState(&t.after, k, &c.Meta)
	}
	if old.Found != (c.Action == engine.Put) {
		s.versionOfMissing(k).Add(1)
		if a.now == 0 {
			a.now = s.clock.Milli()
		}
		c.Use = s.policy.Load().Fresh(a.now)
	}
	s.entryChanged(k, t.before, t.after)
}

// Done implements engine.Step.
func (a *applier) Done(e *engine.Txn) {
	if e.Err != nil {
		a.failed(e)
		return
	}
	for i := range a.writes {
		a.writes[i].result.Pos = e.Pos
	}
	a.report()
	if len(a.rests) == 0 {
		a.end()
		return
	}
	a.l.merge(a.rests, a.end)
}

// failed continues after an error of the engine. Several writes run again, each by itself, because a damaged entry must
// not fail the writes of other slots.
func (a *applier) failed(e *engine.Txn) {
	tallies := a.tallies
	if len(tallies) > 0 {
		a.l.uncount(e)
	}
	for p := range a.stored {
		for i := p.key; i < p.key+p.entries && len(tallies) > 0; i, tallies = i+1, tallies[1:] {
			a.l.store.uncount(&e.Keys[i], &tallies[0])
		}
	}
	if len(a.writes) == 1 {
		a.writes[0].result = Applied{Pos: e.Pos, Err: e.Err}
		a.end()
		return
	}
	for i := range a.writes {
		a.l.Apply(a.writes[i].Sent)
	}
}

// report reports the keys that have changed.
func (a *applier) report() {
	f := a.l.store.onChanged.Load()
	if f == nil {
		return
	}
	var changes []Change
	for p := range a.stored {
		for _, k := range a.eng.Keys[p.key : p.key+p.entries] {
			if isKeys(k.Space) {
				changes = append(changes, Change{Name: k.Name, Slot: k.Slot})
			}
		}
	}
	if len(changes) > 0 {
		(*f)(changes)
	}
}

// end reports the results. a may be in use again then.
func (a *applier) end() {
	for i := range a.writes {
		a.writes[i].Done.Applied(a.writes[i].result)
	}
	if cap(a.changes) <= keepKeys && a.kept <= keepEdited {
		clear(a.writes)
		clear(a.changes)
		clear(a.rests)
		clear(a.eng.Keys)
		clear(a.eng.Old)
		clear(a.eng.New)
		a.l.appliers.Put(a)
	}
}
