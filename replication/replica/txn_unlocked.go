package replica

import (
	"bytes"
	"errors"
	"slices"

	"github.com/rldb/rldb/engine"
)

// A step may take long, as scripts do. Such a step calls Leave, and then runs again without locks, so
// that nobody waits for it. It works on copies of the values. Its changes are stored if all values are
// still the same at the end. Otherwise it runs once more, and the writes of others wait meanwhile: see exclusion.

// maxConflicts is the most runs of such a step. It needs more than two only if its keys are flushed, swapped or evicted.
const maxConflicts = 1000

// ErrConflict means that the keys of a transaction without locks have changed too often.
var ErrConflict = errors.New("other clients have changed the keys each time while the command ran")

// places bounds the number of steps that run without locks in this process. Others wait.
var places = make(chan struct{}, 64)

// Has reports whether the transaction has a key.
func (t *Txn) Has(k engine.Key) bool {
	k = t.order.stored(k)
	return t.find(&k) >= 0
}

// Deciding reports whether the step runs.
func (t *Txn) Deciding() bool { return t.deciding }

// Leave makes the transaction run again without locks. Decide must return at once.
func (t *Txn) Leave() {
	if t.journal != nil && t.journal.Brief {
		t.parts.err = ErrSpans
		return
	}
	t.left = true
}

// LeaveContended is Leave for a step that expects others to change its keys. These writes wait for its first run already.
func (t *Txn) LeaveContended() {
	t.contention.expected = true
	t.Leave()
}

// Conflicted reports whether the step runs once more, because its keys have changed during a run without locks.
func (t *Txn) Conflicted() bool { return t.contention.met }

// Overtaken reports whether the step runs without locks, and others have changed its keys since it has read them. It may
// then have met pages that do not fit together, and this run does not count.
func (t *Txn) Overtaken() bool {
	if !t.unlocked || t.draft != nil {
		return false
	}
	now, err := t.store.read(t.eng.Keys)
	return err == nil && t.differs(now)
}

// differs reports whether the entries of the keys are not those that the step has seen.
func (t *Txn) differs(now []engine.Entry) bool {
	return t.outdated() || !slices.EqualFunc(now, t.eng.Old, func(a, b engine.Entry) bool {
		return a.Found == b.Found && a.Meta == b.Meta && bytes.Equal(a.Value, b.Value)
	})
}

// contention is what a transaction without locks knows about the writes of others.
type contention struct{ expected, met bool }

// Unlocked reports whether the step runs without locks.
func (t *Txn) Unlocked() bool { return t.unlocked }

// Left reports whether the step has called Leave.
func (t *Txn) Left() bool { return t.left }

// Swapped says that the step, which runs without locks, has itself swapped two databases. It does not run again
// after that, because it would swap them back.
func (t *Txn) Swapped(a, b uint8) { t.order, t.swapped = t.order.swapped(a, b), true }

// Borrows reports whether a key outside of some databases has got the pages of a value that is still stored
// there.
func (t *Txn) Borrows(databases []uint8) bool {
	in := func(i int) bool { return slices.Contains(databases, t.order.database(t.eng.Keys[i].Space)) }
	for i := range t.vals {
		if name := t.vals[i].name; name != 0 && in(i) {
			for j := range t.vals {
				if !in(j) && t.vals[j].holds(name) {
					return true
				}
			}
		}
	}
	return false
}

// Cleared says that the step, which runs without locks, has itself removed all keys of some databases. It
// finds none of them from now on, and what it has changed there before is gone.
func (t *Txn) Cleared(databases []uint8) {
	for i := range t.vals {
		if !slices.Contains(databases, t.order.database(t.eng.Keys[i].Space)) {
			continue
		}
		v := &t.vals[i]
		name, _ := v.pages()
		if name != 0 || v.name != 0 {
			t.pages.all = slices.DeleteFunc(t.pages.all, func(p pageChange) bool { return p.id.name == name || p.id.name == v.name })
		}
		t.eng.Old[i] = engine.Entry{}
		t.load(i, &t.eng.Old[i])
	}
}

// startUnlocked runs a transaction whose step has called Leave.
func (s *Store) startUnlocked(t *Txn) {
	go func() {
		places <- struct{}{}
		t.unlocked = true
		s.runUnlocked(t)
		t.unlocked = false
		<-places
		t.ended()
		if t.expired {
			s.dueAll(t)
		}
		t.step.Done(t)
	}()
}

func (s *Store) runUnlocked(t *Txn) {
	t.eng.Prepare()
	for run := range maxConflicts {
		t.contention.met = run > 0
		if run > 0 {
			t.eng.Restart()
			t.index.clear() // it may have keys of the last run
		}
		if s.decideUnlocked(t, t.nextScope()) {
			return
		}
		if t.swapped {
			break
		}
	}
	t.eng.Err = ErrConflict
}

// nextScope returns the writes of others that wait for the next run, or nil. A write that has begun may still add a key of
// the step, and the step may add a key of such a write. So only a scope with all writes rules a conflict out.
func (t *Txn) nextScope() *scope {
	switch {
	case t.exempt, t.order == inLog: // Store.Do runs no commands of clients; in a cluster the step has its slot to itself
		return nil
	case t.contention.met:
		return &scope{all: true}
	case !t.contention.expected:
		return nil
	}
	s := new(scope)
	for i := range t.eng.Keys {
		s.add(t.eng.Keys[i].Hash)
	}
	return s
}

// decideUnlocked runs the step once, and stores its changes. It returns false if a key has changed
// meanwhile. The writes in excluded, which may be nil, wait for this run.
func (s *Store) decideUnlocked(t *Txn, excluded *scope) bool {
	if excluded != nil {
		s.exclusion.begin(excluded)
		defer s.exclusion.end()
	}
	if t.outdated() {
		t.reorder()
	}
	t.abandoned = false
	from := source{store: s, excluded: excluded}
	t.arena = t.arena[:0]
	t.scratch = 0
	t.expired = false
	t.eng.Source = &from
	old, err := from.reader.read(s, t.eng.Keys...)
	if err == nil {
		copy(t.eng.Old, old)
		t.Decide(&t.eng)
		err = from.err
	}
	if t.moved {
		return false
	}
	if t.abandoned && err == nil && t.journal == nil && !t.changesValues() { // a step that was killed must not run again
		t.fail()
		t.eng.Err = nil
		return true
	}
	c := committer{t: t, upgrade: from.upgrade, done: make(chan struct{})}
	x := engine.Txn{Keys: slices.Clone(t.eng.Keys), Mode: t.eng.Mode, Step: &c}
	if err == nil && len(x.Keys) > 0 {
		if excluded == nil && x.Mode != engine.Read {
			s.exclusion.await(t)
			defer t.finished()
		}
		s.do(&x, c.done)
		err = x.Err
	}
	t.eng.Err, t.eng.Pos = err, x.Pos
	if err != nil || c.conflict {
		t.fail()
	}
	return !c.conflict
}

// do runs an engine's transaction to its end. Done of its step must close done, or send to it.
func (s *Store) do(x *engine.Txn, done chan struct{}) {
	if !s.eng.Try(x) {
		s.eng.Start(x)
		<-done
	}
}

// source gives a transaction without locks copies of more entries.
type source struct {
	store    *Store
	excluded *scope // nil unless the transaction holds writes back
	err      error
	upgrade  bool

	reader reader
	pages  [][]byte // the first ones that it has read; the Ref of one is its index plus 1
}

// keptPages bounds the pages that a source keeps, so that it need not read them again when they change.
const keptPages = 1024

// Entry implements engine.Source.
func (f *source) Entry(_ *engine.Txn, k engine.Key, change bool) (engine.Entry, bool) {
	if f.excluded != nil && isKeys(k.Space) {
		f.excluded.add(k.Hash)
	}
	old, err := f.reader.read(f.store, k)
	if err != nil {
		f.err = err
		return engine.Entry{}, false
	}
	e := old[0]
	if !change && e.Found && e.Meta == (engine.Meta{}) && len(f.pages) < keptPages { // Txn.Add leaves the meta out
		f.pages = append(f.pages, e.Value)
		e.Ref = uint32(len(f.pages))
	}
	return e, true
}

// ValueAt implements engine.Refers.
func (f *source) ValueAt(_ uint16, ref uint32) []byte { return f.pages[ref-1] }

// Upgrade implements engine.Source.
func (f *source) Upgrade() error {
	f.upgrade = true
	return nil
}

// committer stores the changes of a transaction without locks.
type committer struct {
	t        *Txn
	upgrade  bool // it stores values that older versions do not know
	conflict bool
	done     chan struct{}
}

// Decide implements engine.Step.
func (c *committer) Decide(x *engine.Txn) {
	c.conflict = c.t.differs(x.Old)
	if c.conflict {
		return
	}
	if c.upgrade {
		x.Upgrade()
	}
	copy(x.New, c.t.eng.New)
	if !c.t.rerun {
		c.t.count()
	}
}

// Done implements engine.Step.
func (c *committer) Done(*engine.Txn) { close(c.done) }

// read returns copies of entries.
func (s *Store) read(keys []engine.Key) ([]engine.Entry, error) { return new(reader).read(s, keys...) }

// reader reads copies of entries.
type reader struct {
	txn     engine.Txn
	entries []engine.Entry
	done    chan struct{}
}

// read returns the entries of some keys. The slice is valid until the next call.
func (r *reader) read(s *Store, keys ...engine.Key) ([]engine.Entry, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	if r.done == nil {
		r.done = make(chan struct{}, 1)
	}
	x := &r.txn
	x.Keys, x.Mode, x.Step = append(x.Keys[:0], keys...), engine.Read, r
	s.do(x, r.done)
	return r.entries, x.Err
}

// Decide implements engine.Step.
func (r *reader) Decide(x *engine.Txn) {
	r.entries = append(r.entries[:0], x.Old...)
	for i := range r.entries {
		r.entries[i].Value = bytes.Clone(r.entries[i].Value)
		r.entries[i].Ref = 0 // the entry may move when it is not locked
	}
}

// Done implements engine.Step.
func (r *reader) Done(*engine.Txn) { r.done <- struct{}{} }
