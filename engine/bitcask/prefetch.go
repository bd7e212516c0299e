package bitcask

import (
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// A system call costs several times as much as a look-up in the index. So one call reads the values that
// the commands of a pipeline will need. They wait in the cache for their commands.

const (
	maxPrefetchers = 8  // as many as there are connection loops
	prefetchKeys   = 64 // entries that are read at once
	// maxInVain is the number of prefetches in a row that find nothing to read, after which there are none until a
	// transaction reads a file. Each looks its keys up once more, which is wasted while all values are resident.
	maxInVain = 16
)

// prefetcher reads the entries of several keys at once.
type prefetcher struct {
	atOnce
	e     *Engine
	txn   engine.Txn // finds the entries
	batch BatchReader
	reads []CachedRead
	at    []location // of each read
	from  []*segment // of each read, kept open
	room  []byte     // for the entries
}

// prefetchers lends prefetchers.
type prefetchers struct {
	inVain atomic.Int32 // see maxInVain

	mu     sync.Mutex // guards the fields below
	spare  []*prefetcher
	made   int
	closed bool
}

// take returns nil if all are in use, or if the system cannot read in batches.
func (l *prefetchers) take(e *Engine) *prefetcher {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(l.spare); n > 0 {
		p := l.spare[n-1]
		l.spare = l.spare[:n-1]
		return p
	}
	if l.closed || l.made == maxPrefetchers {
		return nil
	}
	l.made++
	b := e.fs.BatchReader(prefetchKeys)
	if b == nil {
		l.made = maxPrefetchers // do not try again
		return nil
	}
	return &prefetcher{e: e, batch: b, room: make([]byte, 0, prefetchKeys*cachedEntry)}
}

// needed says that a value was not in memory.
func (l *prefetchers) needed() {
	if l.inVain.Load() != 0 { // a store is more expensive than a load
		l.inVain.Store(0)
	}
}

func (l *prefetchers) giveBack(p *prefetcher) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		p.batch.Close()
		return
	}
	l.spare = append(l.spare, p)
}

func (l *prefetchers) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.spare {
		p.batch.Close()
	}
	l.spare, l.closed = nil, true
}

// Prefetch implements engine.Engine. It loads the locations of the keys into the processor's caches. If
// the transactions will read values, it also reads those that are in the page cache.
func (e *Engine) Prefetch(keys []engine.Key, mode engine.Mode) {
	e.index.Prefetch(keys, mode)
	if mode == engine.MetaOnly || len(keys) < 2 || e.opts.CacheBytes < 0 || e.closed.Load() || e.prefetchers.inVain.Load() >= maxInVain {
		return
	}
	p := e.prefetchers.take(e)
	if p == nil {
		return
	}
	for len(keys) > 0 {
		n := min(len(keys), prefetchKeys)
		p.read(keys[:n])
		keys = keys[n:]
	}
	e.prefetchers.giveBack(p)
}

// read reads the entries of keys into the cache.
func (p *prefetcher) read(keys []engine.Key) {
	p.reads = p.reads[:0]
	p.at = p.at[:0]
	p.from = p.from[:0]
	p.room = p.room[:0]
	p.txn.Keys, p.txn.Mode, p.txn.Step = keys, engine.Read, p
	p.e.index.Try(&p.txn)
	p.txn.Keys = nil
	if len(p.reads) == 0 {
		p.e.prefetchers.inVain.Add(1)
		return
	}
	p.e.prefetchers.needed()
	if len(p.reads) > 1 {
		p.batch.ReadCached(p.reads)
	}
	for i := range p.reads {
		if p.reads[i].OK {
			p.e.cache.add(p.at[i], p.reads[i].Data)
		}
		p.from[i].release()
	}
	clear(p.reads) // they refer to files
}

// Decide implements engine.Step. It finds the entries that are in files and not in the cache.
func (p *prefetcher) Decide(t *engine.Txn) {
	for i := range t.Old {
		if !t.Old[i].Found {
			continue
		}
		loc, r := splitLocation(t.Old[i].Value)
		if r.is() {
			continue
		}
		s, n := p.e.segments.get(loc.segment), putSize(nameSize(&t.Keys[i]), loc.value)
		if n > cachedEntry || loc.off+n > s.size.Load() || p.e.cache.get(loc, nil) {
			continue
		}
		from := len(p.room)
		p.room = p.room[:from+int(n)]
		s.refs.Add(1)
		p.reads = append(p.reads, CachedRead{File: s.file, Data: p.room[from:], Off: loc.off})
		p.at, p.from = append(p.at, loc), append(p.from, s)
	}
}
