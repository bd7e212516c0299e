package collection

import "slices"

// arena is the memory for the changed pages of a collection, from one Reset to the next. The same memory serves each use,
// so it stays in the processor's caches, and a change leaves no garbage.
type arena struct {
	b     []byte // its length is the part in use
	asked int    // bytes since the last reset, including those that did not fit
	items []item // memory for those of a page; its length is the part that was used
}

// Bounds of the memory that an arena keeps.
const (
	maxArena = 512 << 10 // bytes
	maxItems = 1024
)

// take returns n bytes with undefined content. a may be nil.
func (a *arena) take(n int) []byte {
	if a == nil {
		return make([]byte, n)
	}
	from := len(a.b)
	a.asked += n
	if n > cap(a.b)-from {
		return make([]byte, n)
	}
	a.b = a.b[:from+n]
	return a.b[from : from+n : from+n]
}

// takeItems returns an empty slice with room for n items. It is valid until the next call. a may be nil.
func (a *arena) takeItems(n int) []item {
	if a == nil || n > maxItems {
		return make([]item, 0, n)
	}
	if n > len(a.items) {
		a.items = slices.Grow(a.items, n-len(a.items))[:n]
	}
	return a.items[:0:n]
}

// reset takes all memory back. The arena grows if it was too small.
func (a *arena) reset() {
	if a.asked > cap(a.b) && cap(a.b) < maxArena && a.asked <= 2*maxArena {
		a.b = make([]byte, min(2*a.asked, maxArena))
	}
	a.b, a.asked = a.b[:0], 0
	clear(a.items) // they would keep the memory of pages alive
	a.items = a.items[:0]
}
