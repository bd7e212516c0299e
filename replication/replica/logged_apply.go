package replica

import (
	"bytes"
	"errors"
	"slices"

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
	changes []slotlog.Change // of all writes
	sent    int              // their bytes
	size    int              // the bytes of their new values

	values  []byte  // memory for edited values
	tallies []tally // of the changes that count, in their order
	rests   []rest
	now     int64 // 0 until it is needed
}

// appliedWrite is one write of a transaction. Its keys are those of its changes, and perhaps the version and the
// promise.
type appliedWrite struct {
	*Sent
	key, keys       int // the index of its first key, and their number
	change, changes int // likewise
	malformed       bool
	moving          bool // a change so far is a moving claim
	result          Applied
}

// add adds a write to the transaction. It returns false if the write needs another one.
func (a *applier) add(w *Sent) bool {
	key, change := len(a.eng.Keys), len(a.changes)
	mode, size, err := a.read(w)
	// Values that nobody needs must not be read from a disk.
	fits := key == 0 || len(a.eng.Keys) <= applyKeys && a.size+size <= applyBytes && (mode == a.eng.Mode || !a.l.KeepsStates())
	if err != nil || !fits {
		clear(a.eng.Keys[key:])
		clear(a.changes[change:])
		a.eng.Keys, a.changes = a.eng.Keys[:key], a.changes[:change]
		if !fits {
			return false
		}
	} else {
		a.sent, a.size = a.sent+len(w.Changes), a.size+size
		if mode == Write {
			a.eng.Mode = Write
		}
	}
	a.l.used.Add(w.Slot)
	a.writes = append(a.writes, appliedWrite{})
	p := &a.writes[len(a.writes)-1]
	p.Sent = w
	p.key = key
	p.change = change
	p.result.Err = err
	p.malformed = err != nil
	p.keys, p.changes = len(a.eng.Keys)-key, len(a.changes)-change
	return true
}

// read decodes the changes of a write, and adds their keys. It returns the mode that they need, and the bytes of their
// new values.
func (a *applier) read(w *Sent) (mode engine.Mode, size int, _ error) {
	r, mode := slotlog.NewReader(w.Changes), MetaOnly
	for r.More() {
		a.changes, a.eng.Keys = append(a.changes, slotlog.Change{}), append(a.eng.Keys, engine.Key{})
		c, k := &a.changes[len(a.changes)-1], &a.eng.Keys[len(a.eng.Keys)-1]
		r.Change(c)
		if !inLogOf(w.Slot, c.Space) {
			return mode, 0, slotlog.ErrFormat
		}
		if c.Edits() || c.Space == claimSpace && isMoving(c.Meta) { // a moving claim is compared with the plain record
			mode = Write
		}
		k.Slot = w.Slot
		k.Space = c.Space
		k.Hash = engine.Hash(c.Name)
		k.Name = c.Name
		size += c.Size()
	}
	if !a.l.KeepsStates() {
		return mode, size, r.End()
	}
	a.eng.Keys = append(a.eng.Keys, versionKey(w.Slot))
	// A promise that follows from the version needs no entry. From may be incomplete in memory only.
	if w.From.Incomplete || w.To.Incomplete || w.To.Promised != w.To.Version.Term || w.To.Promised == 0 {
		a.eng.Keys = append(a.eng.Keys, promiseKey(w.Slot))
	}
	return mode, size, r.End()
}

// inLogOf reports whether a space is one of Spaces(slot).
func inLogOf(slot uint16, space uint8) bool {
	switch space {
	case loggedSpace, claimSpace, HistorySpace, pageSpace, noteSpace, garbageSpace:
		return true
	}
	return space > 0 && space < Databases && slot == slotFactor*uint16(space)
}

// Decide implements engine.Step.
func (a *applier) Decide(e *engine.Txn) {
	a.values, a.rests = a.values[:0], a.rests[:0]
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
		for i := p.key; i < p.key+p.changes; i++ {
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
	p.result, p.moving = Applied{}, false
	for i := range p.changes {
		if !a.change(e, p, &a.changes[p.change+i], p.key+i) {
			return false
		}
	}
	if to := e.New[p.key+p.changes : p.key+p.keys]; len(to) > 0 {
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

// change is decide for the change of key i.
func (a *applier) change(e *engine.Txn, p *appliedWrite, c *slotlog.Change, i int) (ok bool) {
	to := &e.New[i]
	if c.Removes {
		to.Action = engine.Delete
		return true
	}
	to.Action, to.Meta = engine.Put, c.Meta
	to.Varies = c.Space == pageSpace || isKeys(c.Space) && (typeOf(&to.Meta) != record.String || hasPages(&to.Meta))
	to.Diff = c.Hunks()
	to.Body, a.values, ok = c.Value(e.Old[i].Value, a.values)
	if !ok {
		p.result.Err = ErrDiffers
		return false
	}
	if isNotice(c.Space, c.Name) {
		p.result.Covered, ok = lacksAll(e, p.Slot, to.Body)
		return ok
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
		covered, ok := covers(e, e.Keys[i], &claim)
		p.result.Covered, p.moving = covered && (p.result.Covered || !p.moving), true
		return ok
	case !claim.Rest.IsZero() && a.l.trusts(c.Meta, a.l.store.clock.Milli()): // an old record could undo a reaping
		a.rests = append(a.rests, restOf(e.Keys[i], claim.Rest))
	}
	return true
}

// covers reports whether a claim has seen all writes of the plain record of its key.
func covers(e *engine.Txn, k engine.Key, c *slotlog.Claim) (yes, ok bool) {
	k.Space = 0
	plain, ok := e.Peek(k)
	if !ok || !plain.Found {
		return ok, ok
	}
	var w record.Versioned
	return w.Decode(plain.Value) == nil && c.Covers(&w), true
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
		for i := p.key; i < p.key+p.changes && len(tallies) > 0; i, tallies = i+1, tallies[1:] {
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
		for _, k := range a.eng.Keys[p.key : p.key+p.changes] {
			if isKeys(k.Space) {
				changes = append(changes, Change{Name: k.Name})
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
	if cap(a.changes) <= keepKeys && cap(a.values) <= keepEdited {
		clear(a.writes)
		clear(a.changes)
		clear(a.rests)
		clear(a.eng.Keys)
		clear(a.eng.Old)
		clear(a.eng.New)
		a.l.appliers.Put(a)
	}
}

// rest is what a settled claim leaves of a plain record.
type rest struct {
	key    engine.Key
	record record.Versioned
}

// restOf returns a rest in memory of its own.
func restOf(k engine.Key, w record.Versioned) rest {
	k.Space, k.Name = 0, bytes.Clone(k.Name)
	return rest{k, clone(w)}
}

func clone(w record.Versioned) record.Versioned {
	w.Vector, w.Values = slices.Clone(w.Vector), slices.Clone(w.Values)
	for i := range w.Values {
		w.Values[i].Value = bytes.Clone(w.Values[i].Value)
	}
	return w
}

// plainRun is a transaction on plain records whose step is two functions. It is reused.
type plainRun struct {
	l       *Logged
	records Records
	decide  func(*Records)
	done    func(error)
}

func (p *plainRun) Decide(r *Records) { p.decide(r) }

func (p *plainRun) Done(r *Records) {
	done, err := p.done, r.Err()
	r.Trim()
	p.decide, p.done = nil, nil
	p.l.plainRuns.Put(p)
	done(err)
}

// records runs a transaction on plain records. Its changes are not reported.
func (l *Logged) records(mode engine.Mode, keys []engine.Key, decide func(*Records), done func(error)) {
	p, _ := l.plainRuns.Get().(*plainRun)
	if p == nil {
		p = &plainRun{l: l}
	}
	r := &p.records
	r.Reset(l.plain, mode, p)
	p.decide = decide
	p.done = done
	r.inside = true
	r.Origin = unreported
	for _, k := range keys {
		r.Key(k)
	}
	if l.plain.TryRecords(r) {
		p.Done(r)
	} else {
		l.plain.StartRecords(r, p)
	}
}

// merge merges rests into the plain records. If that fails, repair brings them from the other owners.
func (l *Logged) merge(rests []rest, done func()) {
	keys := make([]engine.Key, len(rests))
	for i := range rests {
		keys[i] = rests[i].key
	}
	l.records(Write, keys, func(r *Records) {
		for i := range rests {
			switch old, err := r.Versioned(i); {
			case err != nil:
				r.Put(i, &rests[i].record)
			case !old.Vector.Covers(rests[i].record.Vector):
				merged := record.Merge(old, &rests[i].record)
				r.Put(i, &merged)
			}
		}
	}, func(error) { done() })
}
