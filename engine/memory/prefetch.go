package memory

import (
	"bytes"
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
		for some := range slices.Chunk(keys, fetchKeys) {
			e.fetch(some, mode, 0, fetchLines, new(guesses))
		}
	}
}

// Entries implements engine.ReadsAll.
func (e *Engine) Entries(t *engine.Txn, keys []engine.Key, to []engine.Entry) bool {
	if !e.take(t, shardsOf(keys)) {
		return false
	}
	var likely guesses
	for i := range keys {
		if i%fetchKeys == 0 {
			e.fetch(keys[i:min(i+fetchKeys, len(keys))], t.Mode, t.Locks.Held, wholeLines, &likely)
		}
		s, k := &e.shards[shardOf(keys[i].Slot)], &keys[i]
		if !s.entry(t, k, s.refOf(k, likely[i%fetchKeys]), nil, &to[i]) {
			return false
		}
	}
	return true
}

// guesses has for each of some keys the first entry that has its hash, or 0.
type guesses [fetchKeys]ref

// refOf returns the entry of a key, or 0. guess is 0, or the result of a fetch since which the shard was locked.
func (s *shard) refOf(k *engine.Key, guess ref) ref {
	if guess != 0 && bytes.Equal(s.heap.entry(guess).name(), k.Name) {
		return guess
	}
	return s.find(k).ref
}

// fetch loads the cells of up to fetchKeys keys, and their entries, and sets likely to these. Of an entry with more than n
// lines it loads only the start. The caller has locked the shards in held.
//
// The other locks are held only to compute the addresses. The memory there may change before it is fetched,
// which does no harm because nothing is read. Taking a lock makes the processor wait, so all loads start
// after the last one.
func (e *Engine) fetch(keys []engine.Key, mode engine.Mode, held uint64, n int, likely *guesses) {
	var all [fetchKeys]prefetch.Lines
	for i := range keys {
		k := &keys[i]
		all[i] = prefetch.Of(e.shards[shardOf(k.Slot)].rootIfAny(placeOf(k.Slot, k.Space)))
	}
	prefetch.Load(all[:len(keys)])
	var tables [fetchKeys]table
	var hashes [fetchKeys]uint32
	for _, entries := range [...]bool{false, true} {
		for i := range keys {
			k := &keys[i]
			s, lock := &e.shards[shardOf(k.Slot)], held&(1<<shardOf(k.Slot)) == 0
			if lock { // no defer, because it would cost as much as the rest
				s.mu.Lock()
			}
			if lock || !entries {
				at := s.leaf(placeOf(k.Slot, k.Space), k.Hash)
				tables[i], hashes[i] = s.heap.table(at.link), tail(k.Hash, at.bits)
				all[i] = tables[i].firstCells(hashes[i], int(at.link.n))
			}
			if entries {
				likely[i], all[i] = s.firstEntry(tables[i], hashes[i], n)
			}
			if lock {
				s.mu.Unlock()
			}
		}
		if entries && mode != engine.Read {
			prefetch.ForWriting(all[:len(keys)])
		} else {
			prefetch.Load(all[:len(keys)])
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

// firstCells returns the first cells that a look-up reads in a table with n cells in use.
func (t table) firstCells(hash uint32, n int) prefetch.Lines {
	if t == nil {
		return prefetch.Lines{}
	}
	// A cell is often a few places from its home. In a small table, which has few homes, it is further.
	cells := spill / 2
	if len(t) <= 8*spill {
		cells = min(n, spill)
	}
	return prefetch.Lines{First: unsafe.Pointer(&t[t.home(hash)]), Bytes: cells * cellBytes}
}

// firstEntry returns the first entry whose cell matches a hash, and its lines, or only its start if it has more than n.
func (s *shard) firstEntry(t table, hash uint32, n int) (ref, prefetch.Lines) {
	lo, hi := t.run(hash)
	if lo == hi {
		return 0, prefetch.Lines{}
	}
	r := t[lo].ref()
	b := s.heap.area(r)
	if int(b.size) > n*cacheLine {
		return r, prefetch.Lines{First: b.object(r.index()), Bytes: fetchLines * cacheLine}
	}
	return r, prefetch.Lines{First: b.object(r.index()), Bytes: int(b.size)}
}
