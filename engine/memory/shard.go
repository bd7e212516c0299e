package memory

import (
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// More shards would let more goroutines work at the same time. But each shard has slabs of its own,
// partly empty, for every class in use, and these dominate the memory use with few keys or with
// values of many sizes. With 100,000 values of up to 1000 bytes, 64 shards took 180 bytes for each
// key, and 16 take 100.
const (
	shards        = 16
	slotsPerShard = engine.Slots / shards
)

// shardOf returns the shard of a slot. Neighbouring slots, which often belong to the same node, are
// in different shards.
func shardOf(slot uint16) int { return int(slot % shards) }

// placeOf returns the place of a slot and space within its shard: ten bits for the slot's number
// there, and above them the space.
func placeOf(slot uint16, space uint8) uint16 { return slot/shards | uint16(space)*slotsPerShard }

// slotAt is the inverse of placeOf.
func slotAt(shard int, place uint16) (slot uint16, space uint8) {
	return place%slotsPerShard*shards + uint16(shard), uint8(place / slotsPerShard)
}

// root is the start of the index of a slot and space, and the number of its entries.
type root struct {
	link
	len atomic.Int64
}

// pair has the roots of two neighbouring spaces in a shard. Those of a slot share a cache line.
type pair [slotsPerShard][2]root

// shard holds the entries of every 16th slot.
type shard struct {
	// mu guards all fields and the memory of the heap's objects. Only lengths may be read without it.
	mu      sync.Mutex
	steps   int // cells moved or cleared, and objects moved; tests measure the work of a call by it
	live    int64
	keys    int64
	heap    heap
	scratch []cell                                            // cells of a table that is being rebuilt
	marked  []engine.Key                                      // of started transactions: see started.go
	roots   [slotsPerShard]root                               // of space 0
	others  [(engine.SpaceCount + 1) / 2]atomic.Pointer[pair] // of the other spaces, from their first use on
}

// rootIfAny returns the root of a place, or nil if its space was never used. It needs no lock.
func (s *shard) rootIfAny(place uint16) *root {
	if place < slotsPerShard {
		return &s.roots[place]
	}
	space := place / slotsPerShard
	if p := s.others[space/2].Load(); p != nil {
		return &p[place%slotsPerShard][space%2]
	}
	return nil
}

// root returns the root of a place. The caller must hold mu.
func (s *shard) root(place uint16) *root {
	r := s.rootIfAny(place)
	if r == nil {
		s.others[place/slotsPerShard/2].Store(new(pair))
		r = s.rootIfAny(place)
	}
	return r
}

// read sets to to the entry at a location, and touches it unless touch is nil.
func (s *shard) read(at location, mode engine.Mode, touch engine.Toucher, to *engine.Entry) {
	*to = engine.Entry{}
	if at.ref == 0 {
		return
	}
	e := s.heap.entry(at.ref)
	to.Found = true
	to.Meta = *e.meta()
	to.Use = e.use()
	to.Ref = uint32(at.ref)
	if touch != nil {
		e.setUse(touch.Touch(to.Use))
	}
	if mode != engine.MetaOnly {
		to.Value = e.value()
	}
}

// size returns the size of the object at a location.
func (s *shard) size(at location) int {
	if at.ref == 0 {
		return 0
	}
	return int(s.heap.area(at.ref).size)
}

// apply applies one change to a key. find must have returned at just before. After an error nothing
// has changed.
func (s *shard) apply(at location, k *engine.Key, ch *engine.Change) error {
	switch {
	case ch.Action == engine.Put && s.inPlace(at.ref, k, ch):
		s.overwrite(at.ref, ch)
	case ch.Action == engine.Put:
		r, err := s.stage(at.ref, k, ch)
		if err != nil {
			return err
		}
		if at.ref != 0 {
			s.replace(at, r)
			return nil
		}
		return s.add(at, k, r)
	case ch.Action == engine.Delete && at.ref != 0:
		s.delete(at, k)
	case ch.Action == engine.Edit:
		s.edit(at.ref, ch)
	}
	return nil
}

// inPlace reports whether a Put fits into the key's current object r, which is 0 if there is none.
func (s *shard) inPlace(r ref, k *engine.Key, ch *engine.Change) bool {
	return r != 0 && s.heap.area(r).cached == ch.Cached &&
		s.heap.fits(r, entrySize(len(k.Name), len(ch.Head)+len(ch.Body)), ch.Varies)
}

// stage writes a Put to a new object that nothing refers to yet. old is the key's current object, or 0.
func (s *shard) stage(old ref, k *engine.Key, ch *engine.Change) (ref, error) {
	n := entrySize(len(k.Name), len(ch.Head)+len(ch.Body))
	if ch.Varies {
		n = s.heap.nextSize(old, n)
	}
	r, err := s.heap.newEntry(n, ch.Cached)
	if err != nil {
		return 0, err
	}
	e := s.heap.entry(r)
	e.init(k)
	e.set(ch)
	return r, nil
}

// overwrite does a Put in place.
func (s *shard) overwrite(r ref, ch *engine.Change) {
	e := s.heap.entry(r)
	s.live += int64(len(ch.Head) + len(ch.Body) - len(e.value()))
	e.set(ch)
}

// replace replaces the key's object with the staged object r.
func (s *shard) replace(at location, r ref) {
	now, old := s.heap.entry(r), s.heap.entry(at.ref)
	s.live += now.live() - old.live()
	if now.use() == 0 {
		now.setUse(old.use())
	}
	t := s.heap.table(at.link)
	t[at.pos] = newCell(t[at.pos].hash(), r)
	s.heap.free(at.ref)
}

// add adds staged object r as a new key, or frees it if that fails.
func (s *shard) add(at location, k *engine.Key, r ref) error {
	if err := s.insert(at, k.Hash, r); err != nil {
		s.heap.free(r)
		return err
	}
	s.keys++
	s.live += s.heap.entry(r).live()
	s.root(placeOf(k.Slot, k.Space)).len.Add(1)
	return nil
}

// delete removes an existing key.
func (s *shard) delete(at location, k *engine.Key) {
	s.keys--
	s.live -= s.heap.entry(at.ref).live()
	place := placeOf(k.Slot, k.Space)
	s.root(place).len.Add(-1)
	s.remove(at, place, k.Hash)
	s.heap.free(at.ref)
}
