package bitcask

import (
	"math"
	"sync"
	"unsafe"
)

// cache has the bytes of entries that were read for the commands of pipelines. An entry never changes in its place,
// so nothing in the cache can be outdated. Its readers check an entry like one from a file.
type cache struct{ shards [cacheShards]cacheShard }

const (
	maxReadCache = 4 << 20 // bytes of a cache
	cacheShards  = 16
	cacheWays    = 4 // places for an entry in the table
	// cachedEntry is the size of the largest entry that is kept.
	cachedEntry = 4 << 10
	// cachedBytes is the memory for which a shard has one place in its table.
	cachedBytes = 128
)

// cacheShard has some of the entries. New ones overwrite those that were added first.
type cacheShard struct {
	mu    sync.Mutex // guards the fields below
	ring  []byte     // nil until the first entry is added
	end   uint64     // number of bytes that were ever written, with len(ring) in advance
	table []cachePlace
	size  int // of the ring
}

// cachePlace says where an entry begins, counted as in end.
type cachePlace struct{ key, at uint64 }

// limit sets the size of a new cache.
func (c *cache) limit(bytes int64) {
	for i := range c.shards {
		c.shards[i].size = int(min(bytes/cacheShards, math.MaxInt32))
	}
}

// find returns the shard for a location, the key of the location, and its places in the table.
func (c *cache) find(l location) (s *cacheShard, key, place uint64) {
	key = uint64(l.segment)<<32 | uint64(l.off)
	hash := key * 0x9e3779b97f4a7c15
	return &c.shards[hash>>60], key, hash >> 28
}

func (s *cacheShard) places(hash uint64) []cachePlace {
	from := int(hash%uint64(len(s.table)/cacheWays)) * cacheWays
	return s.table[from : from+cacheWays]
}

// get copies the entry at a location to b, which has its size or is nil. It returns false if the cache does
// not have the entry.
func (c *cache) get(l location, b []byte) bool {
	s, key, hash := c.find(l)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ring == nil {
		return false
	}
	for _, p := range s.places(hash) {
		if p.key != key || s.end-p.at > uint64(s.size) {
			continue
		}
		if b == nil {
			return true
		}
		copy(b, s.ring[p.at%uint64(s.size):])
		if s.end-p.at > uint64(s.size/2) {
			s.add(key, hash, b) // an entry that is in use stays
		}
		return true
	}
	return false
}

// add adds the entry at a location, unless it is large.
func (c *cache) add(l location, b []byte) {
	s, key, hash := c.find(l)
	if len(b) > min(cachedEntry, s.size/8) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ring == nil {
		s.ring, s.end = make([]byte, s.size), uint64(s.size)
		s.table = make([]cachePlace, (s.size/cachedBytes/cacheWays+1)*cacheWays)
	}
	s.add(key, hash, b)
}

func (s *cacheShard) add(key, hash uint64, b []byte) {
	at := s.end
	if room := uint64(s.size) - at%uint64(s.size); room < uint64(len(b)) {
		at += room // entries do not wrap around
	}
	copy(s.ring[at%uint64(s.size):], b)
	s.end = at + uint64(len(b))
	places := s.places(hash)
	p := &places[0]
	for i := range places {
		if places[i].key == key {
			p = &places[i]
			break
		}
		if places[i].at < p.at {
			p = &places[i]
		}
	}
	*p = cachePlace{key, at}
}

// bytes returns the memory that the cache uses.
func (c *cache) bytes() (n int64) {
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		n += int64(len(s.ring)) + int64(len(s.table))*int64(unsafe.Sizeof(cachePlace{}))
		s.mu.Unlock()
	}
	return n
}
