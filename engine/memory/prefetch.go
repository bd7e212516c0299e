package memory

import (
	"slices"
	"unsafe"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/prefetch"
)

// A look-up waits for memory up to three times: for the root of its slot, for the cell of the index,
// and for the entry that the cell refers to. With millions of keys these are in no cache. Prefetch makes the processor load those
// of several keys at the same time.

const (
	cacheLine = 64
	// fetchLines is the number of cache lines of an entry that are fetched. It is enough for keys
	// and values of usual sizes.
	fetchLines = 3
	// fetchKeys is the number of keys that are fetched together: about as many as fit into the
	// processor's queue of outstanding loads.
	fetchKeys = 16
	// wholeLines is fetchLines for entries that are read as a whole.
	wholeLines = 18
	// cachedBytes is the size of a store that stays in the processor's caches anyway.
	cachedBytes = 1 << 20
)

// Prefetch loads the memory that a look-up of the keys will read. The keys need not exist, and may
// change before they are looked up.
func (e *Engine) Prefetch(keys []engine.Key, mode engine.Mode) {
	if !e.closed.Load() && e.UsedBytes() > cachedBytes {
		e.fetch(keys, mode, 0, fetchLines)
	}
}

// Entries implements engine.ReadsAll.
func (e *Engine) Entries(t *engine.Txn, keys []engine.Key, to []engine.Entry) bool {
	if !e.take(t, shardsOf(keys)) {
		return false
	}
	e.fetch(keys, t.Mode, t.Locks.Held, wholeLines)
	for i := range keys {
		if !e.shards[shardOf(keys[i].Slot)].entry(t, &keys[i], nil, &to[i]) {
			return false
		}
	}
	return true
}

// fetch loads the cells of keys, and their entries as linesOf says. The caller has locked the shards in held.
//
// The other locks are held only to compute the addresses. The memory there may change before it is fetched,
// which does no harm because nothing is read. Taking a lock makes the processor wait, so all loads start
// after the last one.
func (e *Engine) fetch(keys []engine.Key, mode engine.Mode, held uint64, n int) {
	var all [fetchKeys]prefetch.Lines
	for some := range slices.Chunk(keys, fetchKeys) {
		for i := range some {
			k := &some[i]
			all[i] = prefetch.Of(e.shards[shardOf(k.Slot)].rootIfAny(placeOf(k.Slot, k.Space)))
		}
		prefetch.Load(all[:len(some)])
		for _, entries := range [...]bool{false, true} {
			for i := range some {
				k := &some[i]
				s, lock := &e.shards[shardOf(k.Slot)], held&(1<<shardOf(k.Slot)) == 0
				if lock { // no defer, because it would cost as much as the rest
					s.mu.Lock()
				}
				all[i] = s.linesOf(k, entries, n)
				if lock {
					s.mu.Unlock()
				}
			}
			if entries && mode != engine.Read {
				prefetch.ForWriting(all[:len(some)])
			} else {
				prefetch.Load(all[:len(some)])
			}
		}
	}
}

// fetchEntries loads the names of the entries of up to fetchKeys cells, which may be empty.
func (s *shard) fetchEntries(cells []cell) {
	var all [fetchKeys]prefetch.Lines
	for i, c := range cells {
		if c != 0 {
			all[i] = prefetch.Lines{First: s.heap.pointer(c.ref()), Bytes: cacheLine}
		}
	}
	prefetch.Load(all[:len(cells)])
}

// linesOf returns the first cells that a look-up of k reads. If entry is true, it reads them, and returns
// the first entry whose cell matches the hash, or only its start if it has more than n lines.
func (s *shard) linesOf(k *engine.Key, entry bool, n int) prefetch.Lines {
	at := s.leaf(placeOf(k.Slot, k.Space), k.Hash)
	t, hash := s.heap.table(at.link), tail(k.Hash, at.bits)
	if t == nil {
		return prefetch.Lines{}
	}
	if !entry {
		// A cell is often a few places from its home. In a small table, which has few homes, it is further.
		cells := spill / 2
		if len(t) <= 8*spill {
			cells = min(int(at.link.n), spill)
		}
		return prefetch.Lines{First: unsafe.Pointer(&t[t.home(hash)]), Bytes: cells * cellBytes}
	}
	lo, hi := t.run(hash)
	if lo == hi {
		return prefetch.Lines{}
	}
	r := t[lo].ref()
	b := s.heap.area(r)
	if int(b.size) > n*cacheLine {
		return prefetch.Lines{First: b.object(r.index()), Bytes: fetchLines * cacheLine}
	}
	return prefetch.Lines{First: b.object(r.index()), Bytes: int(b.size)}
}
