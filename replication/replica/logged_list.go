package replica

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// Item is an entry of a slot's log, without its value.
type Item struct {
	Key    engine.Key // a logged key has the space of its entry: see Shown
	Sum    uint64     // of its name, meta and value; 0 if the value was not read
	Size   int        // of its value, if that was read
	Due    int64      // when the leader must remove it, in Unix ms
	Moving bool       // it is a claim that was not settled
}

// Shown returns the key as clients know it, and whether the entry is such a key.
func (x *Item) Shown() (_ engine.Key, ok bool) { return inLog.shown(x.Key), isKeys(x.Key.Space) }

// isKeys reports whether a space has the keys of a database, or marks, which transactions use like keys.
func isKeys(space uint8) bool {
	return space < Databases || space == loggedSpace || IsSpreadSpace(space)
}

// SpaceOf returns the space in which the log has the keys of a database.
func SpaceOf(database uint8) uint8 { return inLog.stored(engine.Key{Space: database}).Space }

// Range is the entries of a slot in a space whose hashes are from From to Last.
type Range struct {
	Space      uint8
	From, Last uint64
}

// Listing is the start of a Range.
type Listing struct {
	Items []Item
	Last  uint64 // the items are all up to this hash
}

// listBytes is the size of the values from which a listing ends.
const listBytes = 1 << 20

// List lists about most entries of a range. If sums is set it reads their values, unless one of them is damaged.
func (l *Logged) List(slot uint16, r Range, most int, sums bool, done func(Listing, error)) {
	if l.store.eng.Len(slot, r.Space) == 0 {
		done(Listing{Last: r.Last}, nil)
		return
	}
	v := &itemLister{l: l, most: most, sums: sums, Listing: Listing{Last: r.Last}}
	l.store.startScan(&engine.Scan{Slot: slot, Space: r.Space, From: r.From, Values: sums, Visit: v}, func(x *engine.Scan) {
		if sums && errors.Is(x.Err, engine.ErrCorrupt) {
			l.List(slot, r, most, false, done)
			return
		}
		done(v.Listing, x.Err)
	})
}

// itemLister is the visitor of List.
type itemLister struct {
	Listing
	pager
	l     *Logged
	most  int
	sums  bool
	bytes int
}

// Visit implements engine.Visitor.
func (v *itemLister) Visit(k engine.Key, e engine.Entry) bool {
	if k.Hash > v.Last {
		return false
	}
	if v.full(&k, v.seen >= v.most || v.bytes >= listBytes) {
		v.Last = k.Hash - 1
		return false
	}
	k.Name = bytes.Clone(k.Name)
	x := Item{Key: k, Due: v.l.dueOf(k.Space, e.Meta), Moving: k.Space == claimSpace && isMoving(e.Meta)}
	if v.sums {
		meta := mix(binary.LittleEndian.Uint64(e.Meta[:])) + binary.LittleEndian.Uint64(e.Meta[8:])
		x.Sum, x.Size = max(mix(mix(k.Hash+mix(meta))+engine.Hash(e.Value)), 1), len(e.Value)
	}
	v.Items, v.bytes = append(v.Items, x), v.bytes+len(k.Name)+x.Size
	return true
}

// Export returns the changes that make some entries of another node equal to this node's, for Apply.
func (l *Logged) Export(keys []engine.Key, done func([]byte, error)) {
	if len(keys) == 0 {
		done(nil, nil)
		return
	}
	var b []byte
	l.run(Read, slices.Clone(keys), func(e *engine.Txn) {
		b = b[:0]
		for i := range keys {
			b = appendEntry(b, &keys[i], &e.Old[i])
		}
	}, func(_ engine.Position, err error) { done(b, err) })
}

// appendEntry appends the change that makes x the entry of k.
func appendEntry(b []byte, k *engine.Key, x *engine.Entry) []byte {
	if !x.Found {
		return slotlog.AppendRemoval(b, k.Space, k.Name)
	}
	return slotlog.AppendChange(b, k.Space, k.Name, (*[16]byte)(&x.Meta), nil, nil, x.Value)
}

// Look returns this node's copies of the logged values of some keys, which may be outdated. The dot of a value has its
// version, and is zero if there is none. Of a collection only the type is returned.
func (l *Logged) Look(keys []engine.Key, now int64, done func([]record.Value, error)) {
	t, step := new(Txn), &looker{done: done}
	t.Reset(l.store, Read, now, step)
	for _, k := range keys {
		t.Key(k)
	}
	l.Run(t, step)
}

// looker is the step of Look.
type looker struct {
	values []record.Value
	done   func([]record.Value, error)
}

// Decide implements Step.
func (s *looker) Decide(t *Txn) {
	s.values = s.values[:0]
	for i := range t.Len() {
		s.values = append(s.values, t.Value(i))
	}
}

// Done implements Step.
func (s *looker) Done(t *Txn) { s.done(s.values, t.Err()) }

// Value returns a copy of the value of key i, as Logged.Look does.
func (t *Txn) Value(i int) (v record.Value) {
	if !t.Exists(i) {
		return v
	}
	if data, _ := t.Get(i); t.Type(i) == record.String {
		v = record.NewValue(bytes.Clone(data), t.ExpireAt(i))
	}
	v.Type, v.Dot = t.Type(i), record.Dot{Actor: slotlog.Shown, HLC: record.HLC(t.Version(i))}
	return v
}

// Expiry returns the step of a transaction that only removes its keys if they have expired, and a function that must
// be called after it.
func Expiry() (_ Step, end func()) {
	r := new(remover)
	return r, r.end
}

// recount computes the counters again after all entries were removed.
func (l *Logged) recount() {
	x := l.store
	for i := range x.slots {
		x.slots[i].expiring.Store(0)
		x.slots[i].expirySum.Store(0)
		x.slots[i].changed.Add(1)
	}
	x.expiring.Store(0)
	l.claims.Store(0)
	l.garbage.Store(0)
	x.loadAll()
	l.loadSpread()
}
