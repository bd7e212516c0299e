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

// Applied is the result of Apply.
type Applied struct {
	Pos     engine.Position
	Covered bool // see slotlog.Answer
	Err     error
}

// Applier gets the result of Apply.
type Applier interface{ Applied(Applied) }

// Apply stores the changes of a slot that a leader has sent, and the state that follows, in one transaction. The zero
// state is stored by removing the previous one. changes must not change until the end.
func (l *Logged) Apply(slot uint16, changes []byte, from, to slotlog.State, done Applier) {
	a, _ := l.appliers.Get().(*applier)
	if a == nil {
		a = &applier{l: l}
		a.eng.Step = a
	}
	a.from, a.to, a.done = from, to, done
	err := a.read(slot, changes)
	if !l.Used(slot) {
		l.used[slot].Store(true)
	}
	if err != nil || len(a.eng.Keys) == 0 {
		a.result = Applied{Err: err}
		a.end()
		return
	}
	if len(changes) < engine.Large && l.store.eng.Try(&a.eng) {
		a.Done(&a.eng)
	} else {
		l.store.eng.Start(&a.eng)
	}
}

// keepEdited bounds the memory for edited values that an applier keeps, in bytes.
const keepEdited = 1 << 20

// applier is the step of Apply. It is reused. Its keys are those of the changes, and perhaps the version and the promise.
type applier struct {
	l        *Logged
	eng      engine.Txn
	changes  []slotlog.Change
	from, to slotlog.State
	done     Applier

	values  []byte // memory for edited values
	tallies []tally
	rests   []rest
	moving  bool // a change so far is a moving claim
	result  Applied
}

// read decodes the changes, and prepares the transaction.
func (a *applier) read(slot uint16, changes []byte) error {
	a.changes, a.eng.Keys, a.eng.Mode = a.changes[:0], a.eng.Keys[:0], MetaOnly
	a.tallies, a.rests, a.result = a.tallies[:0], a.rests[:0], Applied{}
	r := slotlog.NewReader(changes)
	for r.More() {
		a.changes = append(a.changes, slotlog.Change{})
		c := &a.changes[len(a.changes)-1]
		if r.Change(c); !inLogOf(slot, c.Space) {
			return slotlog.ErrFormat
		}
		if c.Edits() || c.Space == claimSpace && isMoving(c.Meta) { // a moving claim is compared with the plain record
			a.eng.Mode = Write
		}
		a.eng.Keys = append(a.eng.Keys, engine.Key{Slot: slot, Space: c.Space, Hash: engine.Hash(c.Name), Name: c.Name})
	}
	if !a.l.KeepsStates() {
		return r.End()
	}
	a.eng.Keys = append(a.eng.Keys, versionKey(slot))
	// A promise that follows from the version needs no entry.
	if a.from.Incomplete != a.to.Incomplete || a.to.Promised != a.to.Version.Term || a.to.Promised == 0 {
		a.eng.Keys = append(a.eng.Keys, promiseKey(slot))
	}
	return r.End()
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
	a.values, a.rests, a.result = a.values[:0], a.rests[:0], Applied{}
	a.moving = false
	for i := range a.changes {
		if !a.change(e, i) {
			clear(e.New)
			return
		}
	}
	if to := e.New[len(a.changes):]; len(to) > 0 {
		state := []engine.Change{
			pair(uint64(a.to.Version.Term), a.to.Version.N), pair(uint64(a.to.Promised), uint64(one(a.to.Incomplete))),
		}
		if a.to.Promised == 0 {
			state[0].Action, state[1].Action = engine.Delete, engine.Delete
		}
		copy(to, state)
	}
	for i := range a.changes {
		a.count(&e.Keys[i], &e.Old[i], &e.New[i])
	}
}

// change decides on change i. It returns false if Decide must return.
func (a *applier) change(e *engine.Txn, i int) (ok bool) {
	c, to := &a.changes[i], &e.New[i]
	if c.Removes {
		to.Action = engine.Delete
		return true
	}
	to.Action, to.Meta = engine.Put, c.Meta
	to.Varies = c.Space == pageSpace || isKeys(c.Space) && typeOf(&to.Meta) != record.String
	if to.Body, a.values, ok = c.Value(e.Old[i].Value, a.values); !ok {
		a.result.Err = ErrDiffers
		return false
	}
	if c.Space != claimSpace {
		return true
	}
	claim, err := slotlog.DecodeClaim(to.Body)
	switch {
	case err != nil:
		a.result.Err = err
		return false
	case claim.Moving:
		covered, ok := covers(e, e.Keys[i], &claim)
		a.result.Covered, a.moving = covered && (a.result.Covered || !a.moving), true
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
	s, t := a.l.store, tally{}
	a.l.changed(k, old, c)
	if isKeys(k.Space) {
		if old.Found {
			t.before = s.stateOf(k, &old.Meta)
		}
		if c.Action == engine.Put {
			t.after = s.stateOf(k, &c.Meta)
		}
		if old.Found != (c.Action == engine.Put) {
			s.versionOfMissing(k).Add(1)
			c.Use = s.policy.Load().Fresh(s.clock.Milli())
		}
		s.entryChanged(k, t.before, t.after)
	}
	a.tallies = append(a.tallies, t)
}

// Done implements engine.Step.
func (a *applier) Done(e *engine.Txn) {
	if a.result.Pos = e.Pos; e.Err != nil {
		a.result.Err = e.Err
		for i := range a.tallies {
			a.l.store.uncount(&e.Keys[i], &a.tallies[i])
		}
	}
	if a.result.Err != nil {
		a.end()
		return
	}
	a.report()
	if len(a.rests) == 0 {
		a.end()
		return
	}
	a.l.merge(a.rests, a.end)
}

// report reports the keys that have changed.
func (a *applier) report() {
	f := a.l.store.onChanged.Load()
	if f == nil {
		return
	}
	var changes []Change
	for i := range a.changes {
		if c := &a.changes[i]; isKeys(c.Space) {
			changes = append(changes, Change{Name: c.Name})
		}
	}
	if len(changes) > 0 {
		(*f)(changes)
	}
}

// end reports the result. a may be in use again then.
func (a *applier) end() {
	done, result := a.done, a.result
	if cap(a.changes) <= keepKeys && cap(a.values) <= keepEdited {
		clear(a.changes)
		clear(a.rests)
		clear(a.eng.Keys)
		clear(a.eng.Old)
		clear(a.eng.New)
		a.done = nil
		a.l.appliers.Put(a)
	}
	done.Applied(result)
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
	p.decide, p.done, r.inside, r.Origin = decide, done, true, unreported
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
