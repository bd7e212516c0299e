package sim

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
)

// disk is the part of a node that outlives its processes: its entries, and how to undo the
// transactions that are not synced yet. A power loss undoes some of them, the last ones first.
type disk struct {
	slots        map[uint16][]stored // ordered by key in each slot; nothing depends on the order of the map
	undo         [][]undone          // for each transaction that is not synced, in order
	pos          engine.Position     // of the last transaction
	synced       engine.Position
	keys         int64
	bytes        int64
	lost         int    // number of transactions that power losses have undone
	completeness string // the content of repair.CompletenessFile, which is synced when it is written
	marks        []byte
	logs         file // the state of the logs
}

func newDisk() *disk { return &disk{slots: map[uint16][]stored{}} }

// Load and Save implement repair.Keeper.
func (d *disk) Load() ([]byte, error) { return d.marks, nil }

func (d *disk) Save(b []byte) error {
	d.marks = b
	return nil
}

// file implements exact.Keeper.
type file []byte

func (f *file) Load() ([]byte, error) { return *f, nil }

func (f *file) Save(b []byte) error {
	*f = b
	return nil
}

// wiped returns the disk without its entries. The files are kept with the node's ID: a node that has lost both is a new member.
func (d *disk) wiped() *disk {
	return &disk{slots: map[uint16][]stored{}, marks: d.marks, logs: d.logs}
}

// copied returns a backup of the disk.
func (d *disk) copied() *disk {
	c := &disk{slots: map[uint16][]stored{}, keys: d.keys, bytes: d.bytes,
		completeness: d.completeness, marks: d.marks, logs: d.logs}
	for slot, list := range d.slots {
		c.slots[slot] = slices.Clone(list)
	}
	return c
}

// stored is an entry.
type stored struct {
	key  engine.Key
	meta engine.Meta
	data []byte
}

func (s *stored) size() int64 { return int64(len(s.key.Name) + len(s.meta) + len(s.data)) }

// undone is the previous state of an entry.
type undone struct {
	key engine.Key
	was *stored // nil if there was none
}

// find returns the index of a key in its slot, or the index at which it would be inserted.
func (d *disk) find(k *engine.Key) (i int, found bool) {
	return slices.BinarySearchFunc(d.slots[k.Slot], k, func(s stored, k *engine.Key) int {
		return cmp.Or(cmp.Compare(s.key.Space, k.Space), cmp.Compare(s.key.Hash, k.Hash), bytes.Compare(s.key.Name, k.Name))
	})
}

// put stores an entry, or removes it if s is nil, and returns how to undo this.
func (d *disk) put(k *engine.Key, s *stored) undone {
	list := d.slots[k.Slot]
	i, found := d.find(k)
	u := undone{key: *k}
	if found {
		was := list[i]
		u = undone{was.key, &was}
		d.keys--
		d.bytes -= list[i].size()
	}
	switch {
	case s == nil && found:
		d.slots[k.Slot] = slices.Delete(list, i, i+1)
	case s != nil && found:
		list[i] = *s
	case s != nil:
		d.slots[k.Slot] = slices.Insert(list, i, *s)
	}
	if s != nil {
		d.keys++
		d.bytes += s.size()
		u.key = s.key
	}
	return u
}

// sync makes everything durable that was written.
func (d *disk) sync() { d.undo, d.synced = nil, d.pos }

// loseUnsynced undoes the transactions that are not synced, except for the first keep ones.
func (d *disk) loseUnsynced(keep int) {
	for _, transaction := range slices.Backward(d.undo[keep:]) {
		for _, u := range slices.Backward(transaction) {
			d.put(&u.key, u.was)
		}
		d.lost++
	}
	d.sync()
}

// fsync says when a disk syncs.
type fsync uint8

const (
	everysec fsync = iota
	always
)

func (f fsync) String() string { return [...]string{"everysec", "always"}[f] }

// store is the engine.Engine of one process. It works on the node's disk.
type store struct {
	d     *disk
	fsync fsync
	later func(d time.Duration, f func())  // calls f in an event of the process
	slow  func() time.Duration             // returns how long an access takes; 0: it is done at once
	seen  func(k *engine.Key, data []byte) // is called for each entry that is written, if not nil
	spoil func(t *engine.Txn)              // may change what was decided, if not nil

	waiting []waitingFor
	closed  bool
}

// waitingFor is a call of Await.
type waitingFor struct {
	pos  engine.Position
	done func(error)
}

// Try implements engine.Engine.
func (s *store) Try(t *engine.Txn) bool {
	if s.slow() > 0 {
		return false
	}
	s.do(t)
	return true
}

// Start implements engine.Engine.
func (s *store) Start(t *engine.Txn) {
	s.later(s.slow(), func() {
		s.do(t)
		t.Step.Done(t)
	})
}

func (s *store) do(t *engine.Txn) {
	t.Prepare()
	if s.closed {
		t.Err = engine.ErrClosed
		return
	}
	for i := range t.Keys {
		k := &t.Keys[i]
		if len(k.Name) > engine.MaxKey {
			t.Err = engine.ErrTooLarge
			return
		}
		t.Old[i], _ = s.Entry(t, *k, true)
	}
	t.Source = s
	t.Step.Decide(t)
	t.Pos = s.d.pos
	if t.Mode == engine.Read {
		return
	}
	if s.spoil != nil {
		s.spoil(t)
	}
	for i := range t.New {
		if n := &t.New[i]; n.Action == engine.Put && int64(len(n.Head))+int64(len(n.Body)) > engine.MaxValue {
			t.Err = engine.ErrTooLarge
			return
		}
	}
	s.apply(t)
}

// Entry implements engine.Source.
func (s *store) Entry(t *engine.Txn, k engine.Key, _ bool) (engine.Entry, bool) {
	e, _ := s.d.Get(k)
	return e, true
}

// Upgrade implements engine.Source.
func (s *store) Upgrade() error { return nil }

// Upgraded implements engine.Upgrader.
func (s *store) Upgraded() bool { return s.d.logs != nil }

func (s *store) apply(t *engine.Txn) {
	var undo []undone
	for i := range t.New {
		k, n := &t.Keys[i], &t.New[i]
		switch n.Action {
		case engine.Put:
			e := &stored{key: *k, meta: n.Meta, data: slices.Concat(n.Head, n.Body)}
			e.key.Name = bytes.Clone(k.Name)
			undo = append(undo, s.d.put(k, e))
			if s.seen != nil && k.Space == 0 {
				s.seen(k, e.data)
			}
		case engine.Delete:
			if t.Old[i].Found {
				undo = append(undo, s.d.put(k, nil))
			}
		}
	}
	if undo != nil {
		s.d.pos++
		s.d.undo = append(s.d.undo, undo)
		t.Pos = s.d.pos
	}
}

// TryScan implements engine.Engine.
func (s *store) TryScan(x *engine.Scan) bool {
	if s.slow() > 0 {
		return false
	}
	s.scan(x)
	return true
}

// StartScan implements engine.Engine.
func (s *store) StartScan(x *engine.Scan) {
	s.later(s.slow(), func() {
		s.scan(x)
		x.Done(x)
	})
}

func (s *store) scan(x *engine.Scan) {
	x.Err = nil
	if s.closed {
		x.Err = engine.ErrClosed
		return
	}
	for _, e := range s.d.slots[x.Slot] {
		if e.key.Space != x.Space || e.key.Hash < x.From {
			continue
		}
		found := engine.Entry{Found: true, Meta: e.meta}
		if x.Values {
			found.Value = e.data
		}
		if !x.Visit.Visit(e.key, found) {
			return
		}
	}
}

// Prefetch implements engine.Engine.
func (s *store) Prefetch([]engine.Key, engine.Mode) {}

// Flush implements engine.Engine. The system has everything that was written.
func (s *store) Flush() error { return nil }

// syncTakes is the duration of a sync.
const syncTakes = time.Millisecond

// Await implements engine.Engine.
func (s *store) Await(pos engine.Position, done func(error)) {
	if s.fsync != always || pos <= s.d.synced {
		done(nil)
		return
	}
	s.waiting = append(s.waiting, waitingFor{pos, done})
	if len(s.waiting) == 1 {
		s.later(syncTakes+s.slow(), s.syncNow)
	}
}

// syncNow syncs the disk and ends the calls of Await.
func (s *store) syncNow() {
	s.d.sync()
	all := s.waiting
	s.waiting = nil
	for _, w := range all {
		w.done(nil)
	}
}

// Len implements engine.Engine.
func (s *store) Len(slot uint16, space uint8) int64 {
	if len(s.d.slots[slot]) == 0 {
		return 0
	}
	from, _ := s.d.find(&engine.Key{Slot: slot, Space: space})
	end, _ := s.d.find(&engine.Key{Slot: slot, Space: space + 1})
	return int64(end - from)
}

// Drop implements engine.Engine.
func (s *store) Drop(slot uint16, space uint8) error {
	if s.closed {
		return engine.ErrClosed
	}
	var undo []undone
	for _, e := range slices.Clone(s.d.slots[slot]) {
		if e.key.Space == space {
			undo = append(undo, s.d.put(&e.key, nil))
		}
	}
	s.d.pos++
	s.d.undo = append(s.d.undo, undo)
	return nil
}

// Stats implements engine.Engine.
func (s *store) Stats() engine.Stats {
	return engine.Stats{Keys: s.d.keys, LiveBytes: s.d.bytes, UsedBytes: s.d.bytes}
}

// UsedBytes implements engine.Engine.
func (s *store) UsedBytes() int64 { return s.d.bytes }

// Sync implements engine.Engine.
func (s *store) Sync() error {
	if s.closed {
		return engine.ErrClosed
	}
	s.syncNow()
	return nil
}

// Close implements engine.Engine.
func (s *store) Close() error {
	if !s.closed {
		s.syncNow()
	}
	s.closed = true
	return nil
}
