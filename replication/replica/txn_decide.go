package replica

import (
	"errors"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// metaStage is the state of a MetaOnly transaction that may meet records of replication.
type metaStage uint8

const (
	plain  metaStage = iota // it has met none
	asking                  // it has met one, and must run again with values
	asked                   // it runs with values
	forced                  // it runs without values, because one of them is damaged or no dot is issued
)

// again reports whether the engine must run the transaction again.
func (t *Txn) again() bool {
	switch {
	case t.moved && t.eng.Err == nil:
		t.reorder()
		return true
	case t.stage == asking && t.eng.Err == nil:
		t.eng.Restart()
		t.stage, t.eng.Mode = asked, Write
		return true
	case t.stage == asked && errors.Is(t.eng.Err, engine.ErrCorrupt):
		t.stage, t.eng.Mode = forced, MetaOnly
		return true
	}
	return false
}

// Decide implements engine.Step. It gives the step the values of the entries, and converts the
// step's changes to entries.
func (t *Txn) Decide(e *engine.Txn) {
	t.parts = parts{}
	t.moved = t.outdated()
	if t.moved {
		return
	}
	t.excluded = (e.Mode == Write || t.stage == forced) && t.mustWait()
	if t.excluded {
		return
	}
	if e.Mode == MetaOnly && t.stage != forced && needsValues(e.Old) {
		t.stage = asking
		return
	}
	if t.rerun {
		t.arena, t.scratch = t.arena[:0], 0
		t.resetCollections()
		t.index.clear() // it may have keys of the last run
	}
	if t.journal != nil && !t.journal.begin(t) {
		t.rerun = true
		return
	}
	t.keeping = t.stage != forced && t.store.keeping.Load()
	t.pages.reset()
	t.room()
	for i := range t.vals {
		t.load(i, &e.Old[i])
	}
	t.marked = t.marked[:0] // by a run that does not count
	t.deciding = true
	t.step.Decide(t)
	t.deciding = false
	t.rerun = t.Again()
	if t.rerun || t.left && !t.unlocked || e.Mode == engine.Read {
		return
	}
	if t.mustWait() && t.changesEntries() { // only now is it known whether the step writes, and which keys
		t.excluded, t.rerun = true, true
		return
	}
	if t.journal != nil && t.journal.Unlogged != nil { // the step has added such keys
		return
	}
	if t.draft != nil && !t.placePages() {
		return
	}
	t.heads = t.heads[:0]
	paged := len(t.pages.all) > 0
	for i := range t.vals {
		t.save(i, &e.Old[i], &e.New[i])
		paged = paged || hasPages(&e.Old[i].Meta) || hasPages(&e.New[i].Meta)
	}
	if paged && !t.savePages(e) || t.journal != nil && !t.journal.end(t) {
		t.fail()
		t.rerun = true
		return
	}
	if !t.unlocked { // otherwise the committer knows whether this run counts
		t.count()
	}
}

// count adds the saved changes to the store's counters. The keys must be locked, and the engine must be about to store them.
func (t *Txn) count() {
	t.counted = true
	for i := range t.vals {
		v, k := &t.vals[i], &t.eng.Keys[i]
		if !v.saved {
			continue
		}
		t.store.count(k, &v.tally, t.now)
		if v.toggles {
			t.store.versionOfMissing(k).Add(1)
		}
		if v.found || !v.expired {
			t.changes++
		}
	}
}

// needsValues reports whether replication has written one of the entries. A new dot must exceed
// everything in the vector of such an entry.
func needsValues(old []engine.Entry) bool {
	for i := range old {
		if old[i].Found && hashOf(&old[i].Meta) != 0 {
			return true
		}
	}
	return false
}

func (t *Txn) room() {
	n := len(t.eng.Keys)
	if cap(t.vals) < n {
		t.vals = make([]val, n)
		t.heads = make([]byte, 0, n*record.MaxHead)
	}
	t.vals = t.vals[:n]
}

func (t *Txn) load(i int, old *engine.Entry) {
	v := &t.vals[i]
	*v = val{}
	if old.Found {
		v.expireAt = shownOf(&old.Meta)
		v.found, v.kind = !absentAt(v.expireAt, t.now), typeOf(&old.Meta)
	}
	if !v.found {
		t.expired = t.expired || v.expireAt > 0
		v.expireAt, v.version = 0, absent
	}
	if t.eng.Mode != engine.MetaOnly && (v.found || old.Found && hashOf(&old.Meta) != 0) {
		t.decode(v, old)
		if t.journal != nil || t.draft != nil { // versions must grow even if the previous leader's clock was ahead
			v.floor = record.HLC(v.version)
		}
	}
}

// decode decodes the value of an entry. Of a record with several values it is the one that GET
// returns.
func (t *Txn) decode(v *val, old *engine.Entry) {
	if v.kind != record.String {
		c, err := record.DecodeCollection(old.Value)
		v.corrupt = err != nil
		v.data, v.version = c.Body, uint64(c.HLC)
		v.name, v.next = collection.NameOf(c.Body)
		return
	}
	if hashOf(&old.Meta) == 0 {
		v.corrupt = t.decodeString(v, old) != nil
		return
	}
	err := t.versioned.Decode(old.Value)
	v.floor = t.versioned.Vector.Max()
	if !v.found {
		return
	}
	v.version = hashOf(&old.Meta) &^ absent
	w := t.versioned.Winner(t.now)
	if w != nil {
		v.data, v.expireAt = w.Value, w.ExpireAt
		err = w.Verify()
	}
	v.corrupt = err != nil || w == nil
}

// decodeString decodes a string that a standalone node or a log has written.
func (t *Txn) decodeString(v *val, old *engine.Entry) error {
	var r record.Record
	if err := r.Decode(old.Value); err != nil {
		return err
	}
	v.version, v.crc, v.summed = uint64(r.Dot.HLC), r.CRC, true
	if hasPages(&old.Meta) {
		err := v.paging.Decode(&r)
		v.name, v.next = v.pages()
		return err
	}
	v.data = r.Value
	if t.eng.Parts && old.Room != 0 && len(r.Value) >= leastParts {
		return nil // an edit keeps the checksum wrong if it is, so the next read of the whole string finds damage
	}
	return r.Verify()
}

// absent separates the versions of missing keys from those of dots. No hybrid time has its highest
// bit set before the year 6429.
const absent = 1 << 63

func (t *Txn) save(i int, old *engine.Entry, c *engine.Change) {
	v, s, k := &t.vals[i], t.store, &t.eng.Keys[i]
	if old.Found {
		s.setState(&v.before, k, &old.Meta)
	}
	lapsed := v.before.shown > 0 && v.before.shown <= t.now
	if v.transient() {
		s.versionOfMissing(k).Add(1)
	}
	switch {
	case v.found && v.changed:
		t.put(v, k, c)
		if v.use != 0 {
			c.Use = v.use
		} else if !old.Found || lapsed {
			c.Use = s.policy.Load().Fresh(t.now)
		}
	case v.found, !old.Found, v.before.shown < 0, !v.changed && (!lapsed || s.replicated || t.keeping):
		v.after = v.before // nothing has changed, or nothing was visible
		return
	default:
		c.Action = engine.Delete // also removes an expired entry
		v.after = entryState{}
	}
	if s.replicated {
		s.intact(k)
		s.versionOfMissing(k).Add(1) // must precede entryChanged: see filler.next
	} else {
		visible := old.Found && v.before.shown >= 0 && !lapsed
		v.toggles = v.found != visible
	}
	v.saved = true
}

// put sets the change that stores a value.
func (t *Txn) put(v *val, k *engine.Key, c *engine.Change) {
	s, from := t.store, len(t.heads)
	if v.kind != record.String {
		t.eng.Upgrade()
		x := record.Collection{Type: v.kind, HLC: s.clock.After(v.floor, t.now), ExpireAt: v.expireAt}
		t.heads = record.AppendCollectionHead(t.heads, &x)
		c.Action = engine.Put
		c.Head = t.heads[from:]
		c.Body = v.data
		c.Varies = true
		setMeta(&c.Meta, v.expireAt, typeNumber(v.kind, v.data))
		s.setState(&v.after, k, &c.Meta)
		return
	}
	var r record.Record
	r.Dot.Actor, r.Dot.HLC, r.ExpireAt = s.Actor(), s.clock.After(v.floor, t.now), v.expireAt
	r.CRC = v.crc
	if !v.summed {
		r.CRC = record.Checksum(v.data)
	}
	number := uint64(0) // the hash of the vector, or the type
	switch {
	case s.replicated:
		number = record.Vector{r.Dot}.Hash()
	case v.paged():
		r.Type, number = record.PagedString, pagesFlag
	case v.edited && len(v.data) >= leastEdited:
		t.eng.Upgrade() // engines log differences only in the newest format
	}
	t.heads = record.AppendHead(t.heads, &r)
	c.Action, c.Head, c.Body = engine.Put, t.heads[from:], v.data
	if v.paged() {
		t.heads = v.paging.Append(t.heads)
		c.Body = t.heads[from+len(c.Head):]
	}
	setMeta(&c.Meta, v.expireAt, number)
	s.setState(&v.after, k, &c.Meta)
}

// fail reverts the counters after the engine has rejected the changes.
func (t *Txn) fail() {
	if t.journal != nil {
		t.journal.rejected(&t.eng)
	}
	if !t.counted {
		return
	}
	t.counted, t.changes = false, 0
	for i := range t.vals {
		t.store.uncount(&t.eng.Keys[i], &t.vals[i].tally)
	}
}

// Done implements engine.Step. It reports the end of a started transaction.
func (t *Txn) Done(e *engine.Txn) {
	leaves := t.left && e.Err == nil
	if !leaves && t.again() {
		t.store.eng.Start(&t.eng)
		return
	}
	t.finished()
	if leaves {
		t.store.startUnlocked(t)
		return
	}
	if e.Err != nil {
		t.fail()
	}
	t.ended()
	if t.expired {
		t.store.dueAll(t)
	}
	t.step.Done(t)
}
