package replica

import (
	"bytes"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// Journal is a transaction that the leader of a slot runs as the next write of the log. It is stored here at once.
type Journal struct {
	Version slotlog.Version // that the slot has after the write
	Most    int             // bytes of Changes; 0: nobody needs them
	Largest int             // bytes to which a value may grow; 0: any number
	Patient bool            // plain values that have arrived for logged keys may wait
	Brief   bool            // a step that would leave ends with ErrSpans instead
	Stamp   Stamp           // moving claims with this stamp count as settled, and the write settles them

	Tentative bool // the write may create keys without claims: see logged_tentative.go
	Undoable  bool // it follows such a write, and may have to be undone with that

	// The results. Unless Wrote is set, nothing has changed.
	Wrote    bool
	Changes  []byte       // for the followers
	Unlogged []engine.Key // these keys must be moved to the log before the transaction can run
	TooLarge bool
	Waits    bool   // the write could not be undone
	Notice   []byte // the keys that it has created without claims; nil: it is not tentative
	Undo     []byte // the changes that undo it, if it is tentative or Undoable

	l       *Logged
	keys    int             // that the step has begun with
	fresh   []int           // the indexes of those for Notice
	stamped bool            // a key has a claim with Stamp
	blind   bool            // the step needs no values
	settles []slotlog.Claim // of the keys, if the transaction settles claims
	rests   []rest
	touches bool // it is a write even if it changes no entry
}

// Binding is what Bind changes in a transaction.
type Binding struct {
	mode engine.Mode
	keys int
	step Step
}

// Binding returns what Bind and Unbind need. It must be called before the transaction has run.
func (t *Txn) Binding(step Step) Binding { return Binding{t.eng.Mode, len(t.eng.Keys), step} }

// Bind prepares a transaction of the replicated store for a run by Run, also for another one. It moves the transaction's
// time forward, so that it is not before that of any earlier run.
func (l *Logged) Bind(t *Txn, b Binding, j *Journal) {
	t.rebind(l.store, b)
	t.now = max(t.now, l.store.clock.Latest())
	t.journal, j.l, j.blind = j, l, b.mode == MetaOnly
	if j.blind {
		t.eng.Mode = Write // edits need the old values
	}
}

// Unbind reverts Bind and what the run has noted, so that a coordinator can run the transaction, or finish it.
func (l *Logged) Unbind(t *Txn, b Binding) { t.rebind(l.plain, b) }

func (t *Txn) rebind(s *Store, b Binding) {
	t.eng.Keys = t.eng.Keys[:b.keys]
	for i := range t.eng.Keys {
		if k := &t.eng.Keys[i]; t.order != inOrder || s.ordered() != inLog {
			*k = s.ordered().stored(t.order.shown(*k))
		} else if k.Space == 0 { // the same without copies
			k.Space = loggedSpace
		}
	}
	t.index.clear()
	t.store = s
	t.order = s.ordered()
	t.journal = nil
	t.eng.Mode = b.mode
	t.step = b.step
	t.eng.Err, t.eng.Pos, t.marked = nil, 0, t.marked[:0]
	t.changes = 0
	t.counted = false
	t.expired = false
	t.frees = false
	t.left = false
	t.rerun = true
	t.needsLog = false
}

// Run runs a transaction after Bind. step decides, and its Done reports the end.
func (l *Logged) Run(t *Txn, step Step) {
	t.step = step
	if l.store.Try(t) {
		step.Done(t)
	} else {
		l.store.Start(t, step)
	}
}

// Try runs a transaction after Bind, as Store.Try does.
func (l *Logged) Try(t *Txn) bool { return l.store.Try(t) }

// End calls the Done of the binding's step, after a run that counts.
func (t *Txn) End(b Binding) {
	t.journal, t.step = nil, b.step
	t.step.Done(t)
}

// Logged reports whether the transaction runs in the log of a slot.
func (t *Txn) Logged() bool { return t.order == inLog }

// Tidy removes the values from the plain records that the write has made needless, and calls done.
func (j *Journal) Tidy(done func()) { j.l.merge(j.rests, done) }

// Tidies reports whether Tidy has anything to do.
func (j *Journal) Tidies() bool { return j.Wrote && len(j.rests) > 0 }

// reset forgets the results of an earlier run.
func (j *Journal) reset() {
	j.Wrote = false
	j.TooLarge = false
	j.Waits = false
	j.stamped = false
	j.Changes = j.Changes[:0]
	j.Unlogged = nil
	j.Notice = nil
	j.Undo = nil
	j.rests = nil
}

// begin is called at the start of Decide. It returns false if the step must not run.
func (j *Journal) begin(t *Txn) bool {
	j.reset()
	if j.Undoable && t.unlocked && t.Writes() { // provide would find that only after a long run
		j.Waits = true
		return false
	}
	j.keys = len(t.eng.Keys)
	j.fresh = t.fresh[:0]
	for i := 0; i < len(t.eng.Keys) && j.settles == nil; i++ {
		if !j.admit(t, i) {
			return false
		}
	}
	t.fresh = j.fresh
	if j.Unlogged != nil {
		j.giveUp(t)
	}
	return j.Unlogged == nil
}

// admit notes key i if it must be moved to the log. It returns false if Decide must be called again.
func (j *Journal) admit(t *Txn, i int) (ok bool) {
	k := t.eng.Keys[i]
	if k.Space != loggedSpace {
		return !j.l.rejectsSpread(t, i)
	}
	claim, ok := j.l.peekMeta(&t.eng, k, claimSpace)
	if !ok {
		return false
	}
	if isNew, ok := j.isNew(t, i, &claim); isNew || !ok {
		j.fresh = append(j.fresh, i)
		return ok
	}
	if j.Stamp.isOn(claim.Meta) && j.l.isYoung(claim.Meta, t.now) {
		clear(claim.Meta[movingAt:])
		j.stamped = true
	}
	logged, ok := j.l.settled(&t.eng, k, &t.eng.Old[i], &claim, t.now, j.Patient)
	if ok && !logged {
		j.unlogged(k)
	}
	return ok
}

func (j *Journal) unlogged(k engine.Key) {
	k.Space, k.Name = 0, bytes.Clone(k.Name)
	j.Unlogged = append(j.Unlogged, k)
}

// settled reports whether the log knows the value of a key, whose entries there are value and claim. The claim needs
// only its meta. Unless patient is set, that includes plain writes that have arrived since the key was moved.
func (l *Logged) settled(e *engine.Txn, k engine.Key, value, claim *engine.Entry, now int64, patient bool) (yes, ok bool) {
	if isMoving(claim.Meta) || !value.Found && !(claim.Found && l.trusts(claim.Meta, now)) {
		return false, true
	}
	if patient || value.Found && typeOf(&value.Meta) != record.String {
		return true, true
	}
	w, ok := l.beside(e, k, now)
	if !ok || w == nil {
		return ok, ok
	}
	d := w.Values[0].Dot
	if r, err := record.Decode(value.Value); err == nil && d.HLC <= r.Dot.HLC {
		return true, true // it is a sibling
	}
	whole, ok := l.peek(e, k, claimSpace)
	c := claimOf(&whole)
	return ok && (c.Rest.Vector.Has(d) || c.Hides(&w.Values[0])), ok
}

// peek returns the entry with the name of k in another space.
func (l *Logged) peek(e *engine.Txn, k engine.Key, space uint8) (_ engine.Entry, ok bool) {
	if l.store.eng.Len(k.Slot, space) == 0 {
		return engine.Entry{}, true
	}
	return e.Peek(besideKey(&k, space))
}

// peekMeta is peek without the value.
func (l *Logged) peekMeta(e *engine.Txn, k engine.Key, space uint8) (_ engine.Entry, ok bool) {
	if l.store.eng.Len(k.Slot, space) == 0 {
		return engine.Entry{}, true
	}
	return e.PeekMeta(besideKey(&k, space))
}

// beside returns the plain record of a logged key if it shows a value, or else nil.
func (l *Logged) beside(e *engine.Txn, k engine.Key, now int64) (_ *record.Versioned, ok bool) {
	plain, ok := l.peekMeta(e, k, 0)
	if !ok || !plain.Found || absentAt(shownOf(&plain.Meta), now) {
		return nil, ok
	}
	plain, ok = l.peek(e, k, 0)
	if !ok {
		return nil, false
	}
	w, err := record.DecodeVersioned(plain.Value)
	if err != nil || len(w.Values) == 0 {
		return nil, true
	}
	return &w, true
}

// end is called at the end of Decide. It adds the claims and the version. It returns false if the changes do not count.
func (j *Journal) end(t *Txn) bool {
	for i := range t.vals {
		if t.eng.Keys[i].Space != loggedSpace {
			continue
		}
		if j.settles != nil {
			dropParked(t, i)
		}
		if !j.claim(&t.eng, i, t.now) {
			return false
		}
	}
	return j.provide(t) && j.record(&t.eng)
}

// claim adds the change of key i's claim. A key that loses its value stays logged for a while: otherwise a plain write
// could succeed before the deletion is certain.
func (j *Journal) claim(e *engine.Txn, i int, now int64) (ok bool) {
	k, action := e.Keys[i], e.New[i].Action
	exists := action == engine.Put || action == engine.Keep && e.Old[i].Found && !isParked(&e.Old[i])
	var c slotlog.Claim
	switch {
	case j.settles != nil:
		c.Rest, c.Deleted = j.settles[i].Rest, j.settles[i].Deleted
	case action == engine.Keep, exists && e.Old[i].Found && !j.blind:
		if !j.stamped {
			return true
		}
		if old, ok := j.l.peekMeta(e, k, claimSpace); !ok || !isMoving(old.Meta) {
			return ok
		}
	default:
		old, ok := j.l.peek(e, k, claimSpace)
		c = claimOf(&old)
		if !ok || !j.dropSiblings(e, k, &c, exists, now) {
			return false
		}
		c.Moving = false
		if !exists && e.Old[i].Found {
			c.Deleted = max(c.Deleted, deletionTime(&e.Old[i], now))
		}
		// The claim stays if it still says what is needed. Without a rest, it is needless beside a value.
		if same := bytes.Equal(c.Append(nil), old.Value); exists && (!old.Found && c.Rest.IsZero() || same && !c.Rest.IsZero()) ||
			!exists && same && c.Deleted == deletedAt(old.Meta) && j.l.trusts(old.Meta, now+j.l.life/3) {
			return true
		}
	}
	k.Space = claimSpace
	if exists && c.Rest.IsZero() {
		return also(e, k, engine.Change{Action: engine.Delete})
	}
	if !c.Rest.IsZero() {
		j.rests = append(j.rests, restOf(k, c.Rest))
	}
	return also(e, k, claimChange(&c, now, 0))
}

// dropSiblings makes a claim remove the plain values beside a key that is overwritten or deleted. A step that has read
// the key must keep those that may belong to a SET under way, because that will take effect after it.
func (j *Journal) dropSiblings(e *engine.Txn, k engine.Key, c *slotlog.Claim, exists bool, now int64) (ok bool) {
	w, ok := j.l.beside(e, k, now)
	if !ok || w == nil {
		return ok
	}
	if d := w.Values[0].Dot; j.blind || !exists && (c.Rest.Vector.Has(d) || d.HLC.Milli() < now-j.l.life) {
		j.l.dropValues(c, w, now)
	}
	return true
}

// changes reports whether a transaction changes entry i.
func changes(e *engine.Txn, i int) bool {
	return e.New[i].Action == engine.Put || e.New[i].Action == engine.Delete && e.Old[i].Found
}

// record encodes the changes of a transaction, and adds that of the version. It returns false if they do not count.
func (j *Journal) record(e *engine.Txn) bool {
	some := false
	for i := range e.New {
		if !changes(e, i) {
			continue
		}
		k, c := &e.Keys[i], &e.New[i]
		if j.Most > 0 {
			j.encode(k, e.Old[i].Value, c)
		}
		some = true
		size := len(c.Head) + len(c.Body)
		j.TooLarge = len(j.Changes) > j.Most || j.Largest > 0 && size > j.Largest && size > len(e.Old[i].Value)
		if j.TooLarge {
			j.Changes = nil
			clear(e.New)
			return false
		}
	}
	if !some && !j.touches {
		return true
	}
	if j.l.KeepsStates() && !also(e, versionKey(e.Keys[0].Slot), pair(uint64(j.Version.Term), j.Version.N)) {
		return false
	}
	j.Wrote = true
	for i := range e.New {
		if changes(e, i) {
			j.l.changed(&e.Keys[i], &e.Old[i], &e.New[i])
		}
	}
	return true
}

// leastSent is the length from which the followers get only the difference of a value. They store a shorter one without
// reading the old one. Of a page, and of a record that has pages, they get the difference at any length.
const leastSent = 128

// encode adds the change of an entry to Changes. This node's engine gets the same difference as the followers.
func (j *Journal) encode(k *engine.Key, old []byte, c *engine.Change) {
	meta := (*[16]byte)(&c.Meta)
	paged := k.Space == pageSpace || isKeys(k.Space) && hasPages(&c.Meta)
	c.Varies = c.Varies || paged
	switch {
	case c.Action == engine.Delete:
		j.Changes = slotlog.AppendRemoval(j.Changes, k.Space, k.Name)
	case j.l.store.advanced.Load() && len(old) > 0 && (paged || len(c.Body) >= leastSent):
		j.Changes, c.Diff = slotlog.AppendDifference(j.Changes, k.Space, k.Name, meta, old, c.Head, c.Body)
	default:
		j.Changes = slotlog.AppendChange(j.Changes, k.Space, k.Name, meta, old, c.Head, c.Body)
	}
}

// rejected must be called if the engine has failed the transaction.
func (j *Journal) rejected(e *engine.Txn) {
	if j.Wrote {
		j.Wrote = false
		j.l.uncount(e)
	}
}

// Lead stores a new leader's promise to itself and its first write, which adds the previous term to the history.
func (l *Logged) Lead(slot uint16, previous slotlog.Version, j *Journal, done func(slotlog.History, engine.Position, error)) {
	var history slotlog.History
	j.l = l
	l.used.Add(slot)
	l.store.terms[slot].Add(1)
	l.run(Write, []engine.Key{historyKey(slot), promiseKey(slot)}, func(e *engine.Txn) {
		history, _ = slotlog.DecodeHistory(e.Old[0].Value)
		history, j.Changes = history.Add(previous), j.Changes[:0]
		e.New[0] = engine.Change{Action: engine.Put, Body: history.Append(nil)}
		j.record(e)
		e.New[1].Action = engine.Delete // the version says as much
	}, func(pos engine.Position, err error) { done(history, pos, err) })
}

// Remove runs the write that removes entries that are due and are no keys: claims, and pages of removed collections.
func (l *Logged) Remove(keys []engine.Key, j *Journal, done func(engine.Position, error)) {
	l.write(Write, slices.Clone(keys), j, func(e *engine.Txn) bool {
		now := l.store.clock.Milli()
		j.rests = nil
		for i := range keys {
			switch old := e.Old[i]; {
			case !old.Found || l.dueOf(keys[i].Space, old.Meta) > now:
			case keys[i].Space == garbageSpace:
				if !freePages(e, i) {
					return false
				}
			case keys[i].Space == claimSpace && !isMoving(old.Meta):
				if !j.removeClaim(e, i, now) {
					return false
				}
			}
		}
		return true
	}, done)
}

// write runs a write that changes no keys. decide returns false if it must be called again.
func (l *Logged) write(mode engine.Mode, keys []engine.Key, j *Journal, decide func(*engine.Txn) bool,
	done func(engine.Position, error)) {
	j.l = l
	var decided *engine.Txn
	l.run(mode, keys, func(e *engine.Txn) {
		decided, j.Wrote, j.Changes = e, false, j.Changes[:0]
		if decide(e) {
			j.record(e)
		}
	}, func(pos engine.Position, err error) {
		if err != nil {
			j.rejected(decided)
		}
		done(pos, err)
	})
}
