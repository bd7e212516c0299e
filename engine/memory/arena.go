package memory

import (
	"math/bits"
	"os"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// block is a piece of address space from an arena. Only its first touched bytes take memory. The
// rest has not been written to since it was mapped, or since its pages went back to the system.
type block struct {
	mem     []byte
	touched int
}

const (
	minBlock = 1 << 10
	orders   = 32 // the largest possible block has minBlock<<(orders-1) bytes

	// keepDirty bounds the touched pages of free blocks that the arena keeps, in bytes. Because of
	// them, a slab that comes and goes costs no system calls.
	keepDirty = 4 << 20

	// keepOne is the size of blocks of which the arena keeps one with its pages in any case, in bytes.
	keepOne = 64 << 10

	// A block gets its pages by one system call for each 1/aheadShare of it, or each maxAhead bytes. That is faster than
	// a fault for each page.
	aheadShare = 8
	maxAhead   = 32 << 10
)

// arena hands out blocks whose sizes are powers of two. It reserves address space in chunks, and
// keeps it until release; only the memory behind free blocks goes back to the system. So the number
// of mappings stays small (Linux allows 65530), and a large block costs nothing as long as few of
// its pages are touched. Therefore free blocks are neither split nor merged.
//
// A block larger than a chunk is a mapping of its own, which does go back to the system.
type arena struct {
	page        int
	used        atomic.Int64 // bytes of touched pages, including those kept dirty, and of charged bookkeeping
	charged     atomic.Int64 // that bookkeeping
	cached      atomic.Int64 // bytes of cached entries
	cachedRoom  atomic.Int64 // the same with the free objects between them
	limit       int64        // bound for used; tests set it
	unmapAtOnce bool         // large blocks are unmapped at once, not by unmapPending

	// mu guards the fields below. It may be taken while a shard is locked, but no shard may be
	// locked while it is held.
	mu      sync.Mutex
	chunks  [][]byte // in the order of their creation
	rest    []byte   // the unused part of the newest chunk
	small   []byte   // the unused part of the piece that blocks smaller than a page come from
	free    [orders][]block
	dirty   int              // bytes of touched pages in free
	large   map[*byte][]byte // the mappings of blocks larger than a chunk
	toUnmap [][]byte         // mappings that unmapPending must remove
}

func newArena(limit int64) *arena {
	return &arena{page: os.Getpagesize(), limit: limit, large: map[*byte][]byte{}}
}

// take returns a block of at least n bytes. Its content is undefined.
func (a *arena) take(n int) (block, error) {
	order := bits.Len(uint(max(n, minBlock)-1) / minBlock)
	a.mu.Lock()
	defer a.mu.Unlock()
	if free := a.free[order]; len(free) > 0 {
		b := free[len(free)-1]
		free[len(free)-1] = block{}
		a.free[order] = free[:len(free)-1]
		a.dirty -= a.pages(b)
		return b, nil
	}
	if a.used.Load()+int64(n) > a.limit {
		return block{}, engine.ErrFull
	}
	switch size := minBlock << order; {
	case size > chunkSize:
		return a.takeLarge(n)
	case size < a.page:
		return a.takeSmall(size)
	default:
		mem, err := a.carve(size)
		return block{mem: mem}, err
	}
}

// takeLarge maps memory for a block that is larger than a chunk.
func (a *arena) takeLarge(n int) (block, error) {
	mem, err := mapMemory(roundUp(n, a.page))
	if err != nil {
		return block{}, engine.ErrFull
	}
	a.large[&mem[0]] = mem
	return block{mem: mem}, nil
}

// takeSmall returns a block that is smaller than a page. It shares its pages with other blocks, so
// it always counts as touched.
func (a *arena) takeSmall(size int) (block, error) {
	if len(a.small) < size {
		mem, err := a.carve(64 << 10)
		if err != nil {
			return block{}, err
		}
		a.small = mem
	}
	b := block{mem: a.small[:size:size], touched: size}
	a.small = a.small[size:]
	a.used.Add(int64(size))
	return b, nil
}

// carve returns the next size bytes of the newest chunk. size is a multiple of the page size. If
// the chunk has too little room left, carve maps a new one and abandons the rest of the old one,
// which was never touched.
func (a *arena) carve(size int) ([]byte, error) {
	if len(a.rest) < size {
		chunk, err := mapMemory(chunkSize)
		if err != nil {
			return nil, engine.ErrFull
		}
		a.chunks = append(a.chunks, chunk)
		a.rest = chunk
	}
	mem := a.rest[:size:size]
	a.rest = a.rest[size:]
	return mem, nil
}

// touch counts the pages of b up to its n-th byte as used, and perhaps some more: see aheadShare.
func (a *arena) touch(b *block, n int) {
	if n <= b.touched {
		return
	}
	step := roundUp(min(len(b.mem)/aheadShare, maxAhead), a.page)
	if n-b.touched <= a.page && step > a.page { // it is filled bit by bit
		n = min(b.touched+step, len(b.mem))
		populateMemory(b.mem[b.touched:n])
	}
	n = min(roundUp(n, a.page), len(b.mem))
	a.used.Add(int64(n - b.touched))
	b.touched = n
}

// charge counts n bytes of bookkeeping on the Go heap as used.
func (a *arena) charge(n int) {
	a.used.Add(int64(n))
	a.charged.Add(int64(n))
}

// put returns a block to the arena.
func (a *arena) put(b block) {
	if len(b.mem) > chunkSize {
		a.putLarge(b)
		return
	}
	order := bits.Len(uint(len(b.mem)-1) / minBlock)
	if a.tooDirty(b, order) {
		discardMemory(b.mem[:b.touched])
		a.used.Add(-int64(b.touched))
		b.touched = 0
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	free := append(a.free[order], b)
	if n := len(free); n > 1 && b.touched == 0 { // the next one to be taken should have pages
		free[n-1], free[n-2] = free[n-2], free[n-1]
	}
	a.free[order] = free
	a.dirty += a.pages(b)
}

// tooDirty reports whether b's pages should go back to the system. The next block to be taken from an order
// keeps them, because a value that changes its size often takes such a block and returns another.
func (a *arena) tooDirty(b block, order int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	free := a.free[order]
	if len(b.mem) <= keepOne && (len(free) == 0 || free[len(free)-1].touched == 0) {
		return false
	}
	return a.pages(b) > 0 && a.dirty+b.touched > keepDirty
}

// pages returns the number of touched bytes of b that can go back to the system.
func (a *arena) pages(b block) int {
	if len(b.mem) < a.page {
		return 0
	}
	return b.touched
}

func (a *arena) putLarge(b block) {
	a.mu.Lock()
	delete(a.large, &b.mem[0])
	if !a.unmapAtOnce {
		a.toUnmap = append(a.toUnmap, b.mem)
	}
	a.mu.Unlock()
	a.used.Add(-int64(b.touched))
	if a.unmapAtOnce {
		unmapMemory(b.mem)
	}
}

// unmapPending unmaps the large blocks that were returned. This takes long, so it must be called
// without locks, by every caller that may have returned a large block.
func (a *arena) unmapPending() {
	a.mu.Lock()
	dead := a.toUnmap
	a.toUnmap = nil
	a.mu.Unlock()
	for _, mem := range dead {
		unmapMemory(mem)
	}
}

// release unmaps all memory.
func (a *arena) release() {
	a.unmapPending()
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, mem := range a.large {
		unmapMemory(mem)
	}
	for _, c := range a.chunks {
		unmapMemory(c)
	}
	a.chunks = nil
	a.large = nil
	a.rest = nil
	a.small = nil
	a.free, a.dirty = [orders][]block{}, 0
	a.used.Store(0)
}

func roundUp(n, unit int) int { return (n + unit - 1) / unit * unit }
