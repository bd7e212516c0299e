package lsm

import (
	"hash/maphash"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// valueCache has the values of keys that were used recently, and knows of some keys that they are missing.
// Values have Pebble's form (key.go), and nil stands for a missing key.
//
// A clean key has the value that Pebble has, so the cache may forget it at any time. A dirty key has a newer
// one, and stays until Pebble has that, too: see group.go.
//
// A method that takes a key needs the lock of the key's slot, and its result is valid while that is held. A
// shared lock is enough unless the method changes the key.
type valueCache struct {
	seed    maphash.Seed
	buckets []atomic.Pointer[cached]    // each is a list; read without mu
	drops   [engine.Slots]atomic.Uint64 // number of calls of drop
	limit   int64                       // for clean
	largest int                         // a clean key and its value have fewer bytes

	// These change with mu held.
	clean atomic.Int64 // bytes of the clean keys
	dirty atomic.Int64 // bytes of the dirty ones, with the earlier values that their groups keep

	mu      sync.Mutex // guards the fields below, and all changes of buckets and keys
	hand    int        // the bucket in which makeRoom has looked last
	open    group
	buffers buffers
}

// cached is a key in the cache.
type cached struct {
	next  atomic.Pointer[cached] // stays when the key is removed, because a reader may be on its way
	hash  uint64
	drops uint64 // of the slot when the key was added; the key is obsolete if that has changed
	slot  uint16
	space uint8
	used  atomic.Bool // since the hand's last visit
	name  []byte
	value []byte // a change also needs the lock of the slot

	group engine.Position // the last group that has a change of it; 0 if it is clean
	index int             // of that change
}

const (
	cachedBytes = 96  // memory of a key without its name and value
	bucketBytes = 256 // the cache has a bucket for every so many bytes, within the following bounds
	minBuckets  = 1 << 14
	maxBuckets  = 1 << 24
)

func (x *cached) key() engine.Key {
	return engine.Key{Slot: x.slot, Space: x.space, Hash: x.hash, Name: x.name}
}

func (x *cached) size() int64 { return int64(cachedBytes + len(x.name) + cap(x.value)) }

func newValueCache(limit int64) *valueCache {
	return &valueCache{
		seed:    maphash.MakeSeed(),
		buckets: make([]atomic.Pointer[cached], min(max(limit/bucketBytes, minBuckets), maxBuckets)),
		limit:   limit,
		largest: int(min(limit/8, engine.Large)),
		open:    group{pos: 1},
	}
}

// bytes returns the memory of all keys.
func (c *valueCache) bytes() int64 { return c.clean.Load() + c.dirty.Load() }

// fits reports whether the cache keeps a clean key with a name and a value.
func (c *valueCache) fits(name, value []byte) bool { return len(name)+len(value) < c.largest }

// bucket returns the list for k. It does not use k.Hash, because a client can find names for which that is equal.
func (c *valueCache) bucket(k *engine.Key) *atomic.Pointer[cached] {
	sum := uint32(maphash.Bytes(c.seed, k.Name)) + uint32(k.Slot)*engine.SpaceCount + uint32(k.Space)
	return &c.buckets[sum%uint32(len(c.buckets))]
}

// find returns k, or nil. Without the lock of the slot, the result is only a hint.
func (c *valueCache) find(k *engine.Key) *cached {
	for x := c.bucket(k).Load(); x != nil; x = x.next.Load() {
		if x.hash == k.Hash && x.slot == k.Slot && x.space == k.Space &&
			x.drops == c.drops[k.Slot].Load() && string(x.name) == string(k.Name) {
			return x
		}
	}
	return nil
}

// get returns the value of k. It returns false if the cache does not know k.
func (c *valueCache) get(k *engine.Key) (value []byte, known bool) {
	x := c.find(k)
	if x == nil {
		return nil, false
	}
	if !x.used.Load() { // a store would take the memory from the caches of other processors
		x.used.Store(true)
	}
	return x.value, true
}

// add adds a value that was read from Pebble, unless another reader has done that. The value must fit.
func (c *valueCache) add(k *engine.Key, value []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.find(k) == nil {
		c.insert(k, value)
		c.makeRoom()
	}
}

// forget removes k, which must not be dirty.
func (c *valueCache) forget(k *engine.Key) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if x := c.find(k); x != nil {
		c.remove(x)
	}
}

// drop forgets all keys of a slot, of which none may be dirty. Their memory counts until the hand finds them.
func (c *valueCache) drop(slot uint16) { c.drops[slot].Add(1) }

// insert adds a clean key that the cache does not have. The caller must hold mu.
func (c *valueCache) insert(k *engine.Key, value []byte) *cached {
	x := &cached{hash: k.Hash, drops: c.drops[k.Slot].Load(), slot: k.Slot, space: k.Space, value: value}
	x.name = append(x.name, k.Name...)
	bucket := c.bucket(k)
	x.next.Store(bucket.Load())
	bucket.Store(x)
	c.clean.Add(x.size())
	return x
}

// remove removes a clean key. The caller must hold mu.
func (c *valueCache) remove(x *cached) {
	k := x.key()
	link := c.bucket(&k)
	for link.Load() != x {
		link = &link.Load().next
	}
	c.unlink(link)
}

// unlink removes the clean key to which link points. A reader may still have the value, so its memory is not
// reused. The caller must hold mu.
func (c *valueCache) unlink(link *atomic.Pointer[cached]) {
	x := link.Load()
	link.Store(x.next.Load())
	c.clean.Add(-x.size())
}

// makeRoom brings the clean keys within the limit. A hand goes round the buckets, and removes those that were
// not used since its last visit. The caller must hold mu.
func (c *valueCache) makeRoom() {
	for visits := 0; c.clean.Load() > c.limit; visits++ {
		c.hand++
		if c.hand == len(c.buckets) {
			c.hand = 0
		}
		link := &c.buckets[c.hand]
		for x := link.Load(); x != nil; x = link.Load() {
			wasUsed := x.used.Swap(false)
			if x.group != 0 || wasUsed && visits < len(c.buckets) { // readers may be as fast as the hand
				link = &x.next
			} else {
				c.unlink(link)
			}
		}
	}
}
