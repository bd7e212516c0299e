package memory

import (
	"runtime"

	"github.com/rldb/rldb/engine"
)

// dropsPerLock bounds the entries that are freed while the shard stays locked.
const dropsPerLock = 256

// Drop removes all entries of a slot in a space at once by detaching their index. It frees them in
// portions before it returns.
func (e *Engine) Drop(slot uint16, space uint8) error { return e.DropWith(slot, space, nil) }

// Watcher is told about the steps of a drop. It is called with the slot locked, under the rules of
// Decide in [engine.Step].
type Watcher interface {
	// Detached is called when the entries of the slot can no longer be found.
	Detached()
	// Freed is called for each entry of the slot before DropWith returns.
	Freed(k engine.Key, e engine.Entry)
}

// DropWith is Drop with a Watcher, for callers that count the entries.
func (e *Engine) DropWith(slot uint16, space uint8, w Watcher) error {
	if err := e.check(); err != nil {
		return err
	}
	s := &e.shards[shardOf(slot)]
	d := dropper{shard: s, slot: slot, space: space, watcher: w}
	for !d.detach() {
		runtime.Gosched() // until the slot's started transactions have ended
	}
	for d.free(dropsPerLock) {
		e.arena.unmapPending()
		runtime.Gosched() // let goroutines run that wait for the shard
	}
	e.arena.unmapPending()
	return nil
}

// dropper frees the entries and the index of a slot after detach has removed its root. No object
// changes before it is freed. So if evacuation meets one of them, it finds an entry below the
// object, and then that nothing refers to it.
type dropper struct {
	shard   *shard
	slot    uint16
	space   uint8
	watcher Watcher // or nil
	pending []link
}

// detach takes over the index of the slot. It returns false while one of its keys is marked.
func (d *dropper) detach() bool {
	s, place := d.shard, placeOf(d.slot, d.space)
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.marked {
		if k := &s.marked[i]; k.Slot == d.slot && k.Space == d.space {
			return false
		}
	}
	root := &s.root(place).link
	d.pending = append(d.pending, *root)
	*root = link{}
	s.keys -= s.root(place).len.Swap(0)
	if d.watcher != nil {
		d.watcher.Detached()
	}
	return true
}

// free frees up to n entries, and reports whether there are more.
func (d *dropper) free(n int) bool {
	s := d.shard
	s.mu.Lock()
	defer s.mu.Unlock()
	for n > 0 && len(d.pending) > 0 {
		last := len(d.pending) - 1
		l := d.pending[last]
		d.pending = d.pending[:last]
		if l.isNode() {
			d.pending = append(d.pending, s.heap.node(l.ref)[:]...)
			s.heap.free(l.ref)
			n-- // a node counts as an entry, so that long chains of nodes are bounded too
			continue
		}
		n -= d.freeTable(l, n)
	}
	s.tidy()
	return len(d.pending) > 0
}

// freeTable frees up to n entries of a table and returns their number. It also frees the table if
// it is empty then; otherwise the table stays pending.
func (d *dropper) freeTable(l link, n int) (freed int) {
	s := d.shard
	t := s.heap.table(&l)
	for i, c := range t {
		if c == 0 {
			continue
		}
		if freed == n {
			d.pending = append(d.pending, l)
			return freed
		}
		e := s.heap.entry(c.ref())
		if d.watcher != nil {
			k := engine.Key{Slot: d.slot, Space: d.space, Hash: e.hash(), Name: e.name()}
			d.watcher.Freed(k, engine.Entry{Found: true, Meta: *e.meta(), Value: e.value()})
		}
		s.live -= e.live()
		s.heap.free(c.ref())
		t[i] = 0
		l.n--
		freed++
	}
	if t != nil {
		s.heap.free(l.ref)
	}
	return freed
}
