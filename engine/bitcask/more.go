package bitcask

import (
	"bytes"

	"github.com/rldb/rldb/engine"
)

// Entry implements engine.Source. The index locks the slot of k, if it is not locked yet.
//
// Entry takes the value from the index, the tail or the page cache. If the value is only on disk, the
// transaction has to start again, because slots are locked now. After maxAttempts the value is read all
// the same. So the number of attempts does not grow with the number of entries.
func (o *op) Entry(t *engine.Txn, k engine.Key, change bool) (e engine.Entry, ok bool) {
	if !change {
		e, ok = o.inner.Peek(k)
		ok = ok && o.resolve(t, &k, &e)
		return e, ok
	}
	o.addReferred()
	i, ok := o.inner.More(k)
	if !ok {
		return e, false
	}
	e, o.values = o.inner.Old[i], append(o.values, fetched{})
	ok = o.resolve(t, &k, &e)
	return e, ok
}

// ValueAt implements engine.Refers. Only the entries of resident values have a Ref.
func (o *op) ValueAt(slot uint16, ref uint32) []byte {
	_, r := splitLocation(o.e.index.ValueAt(slot, ref))
	return r.value()
}

// addReferred gives the index's transaction the keys that the step has added by their Ref.
func (o *op) addReferred() {
	for i := len(o.inner.Keys); i < len(o.t.Keys); i++ {
		k, ref := o.t.Keys[i], o.t.Old[i].Ref // a copy, because both transactions may have their keys in the same memory
		o.inner.Add(&k, ref)
		o.inner.Old[i].Meta = o.e.index.MetaAt(k.Slot, ref)
		o.values = append(o.values, fetched{})
	}
}

// Entries implements engine.ReadsAll, so that the index can wait for the memory of several entries at once.
func (o *op) Entries(t *engine.Txn, keys []engine.Key, to []engine.Entry) bool {
	if !o.inner.PeekAll(keys, to) {
		return false
	}
	for i := 0; i < len(keys) && o.mayWait; i++ {
		o.readAhead(&keys[i], &to[i])
	}
	for i := range keys {
		if !o.resolve(t, &keys[i], &to[i]) {
			return false
		}
	}
	return true
}

// resolve turns an entry of the index into the entry that it stands for. It returns false if the value cannot be had now.
func (o *op) resolve(t *engine.Txn, k *engine.Key, e *engine.Entry) bool {
	if !e.Found {
		return true
	}
	loc, r := splitLocation(e.Value)
	s := o.dependOn(k, loc, r)
	if r.is() && t.Mode != engine.MetaOnly {
		t.Err, e.Value = r.err(k), r.use()
		return t.Err == nil
	}
	e.Ref, e.Value = 0, nil
	if t.Mode == engine.MetaOnly || loc.value == 0 {
		return true
	}
	if value, ok := o.seen.values[loc]; ok {
		e.Value = value
		return true
	}
	v := &fetched{loc: loc}
	if o.wanted.have && o.wanted.loc == loc {
		v = &o.wanted
	} else {
		v.buf = o.seen.take(int(putSize(nameSize(k), loc.value)))
		if !o.readNow(v, s, k) {
			s.refs.Add(1)
			v.segment, v.buf = s, nil
			o.wanted, o.wantedKey = *v, *k
			o.wantedKey.Name = bytes.Clone(k.Name)
			return false
		}
	}
	t.Err, e.Value = v.err, v.value
	if v.err == nil {
		o.seen.add(loc, v.value)
		o.admission.note(&o.e.hot, k, v)
	}
	return v.err == nil
}

// seen has the values that a transaction has asked for, because it often asks again: for the pages of a
// collection, and when it decides again.
type seen struct {
	values map[location][]byte
	room   []byte // memory for the next values
}

const (
	maxSeen  = 1 << 10  // number of values that are remembered
	seenRoom = 64 << 10 // size of the memory that is allocated at a time
)

// take returns memory for a value of n bytes. Its length is 0.
func (s *seen) take(n int) []byte {
	if n > seenRoom/4 {
		return nil
	}
	if cap(s.room)-len(s.room) < n {
		s.room = make([]byte, 0, seenRoom)
	}
	from := len(s.room)
	s.room = s.room[:from+n]
	return s.room[from : from : from+n]
}

func (s *seen) add(loc location, value []byte) {
	if s.values == nil {
		s.values = make(map[location][]byte)
	}
	if len(s.values) == maxSeen {
		clear(s.values)
	}
	s.values[loc] = value
}

// reset forgets all values. Their memory is used again.
func (s *seen) reset() {
	clear(s.values)
	s.room = s.room[:0]
}

// Ahead implements engine.ReadsAhead. A transaction that may not wait for the disk reads what is in the
// page cache, or ends.
func (o *op) Ahead(keys func(yield func(engine.Key) bool)) {
	if !o.mayWait {
		return
	}
	for k := range keys {
		old, ok := o.inner.Peek(k)
		if !ok {
			return
		}
		o.readAhead(&k, &old)
	}
}

// readAhead starts to read the value of an entry of the index, if that is in a file.
func (o *op) readAhead(k *engine.Key, old *engine.Entry) {
	loc, r := splitLocation(old.Value)
	if !old.Found || r.is() {
		return
	}
	s, n := o.e.segments.get(loc.segment), putSize(nameSize(k), loc.value)
	if _, ok := o.seen.values[loc]; !ok && loc.off+n <= s.size.Load() {
		s.file.ReadAhead(loc.off, n)
	}
}

// readNow reads a value while its slot is locked. It returns false if that would have to wait for the
// disk, unless it may.
func (o *op) readNow(v *fetched, s *segment, k *engine.Key) bool {
	if !o.mayCopy(v) {
		return false
	}
	v.fromTail(o.e.wal, s, k, o.locked)
	if v.have || v.fromCache(&o.e.cache, s, k) {
		return true
	}
	if o.locked {
		return v.read(s, k, false)
	}
	written := v.loc.off+putSize(nameSize(k), v.loc.value) <= s.size.Load()
	return written && v.read(s, k, true)
}

// Upgrade implements engine.Source.
func (o *op) Upgrade() error { return o.e.format.Upgrade() }

// restart prepares the transaction for another call of its step.
func (o *op) restart() {
	o.t.Restart()
	o.values = o.values[:len(o.t.Keys)]
}
