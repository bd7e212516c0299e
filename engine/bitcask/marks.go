package bitcask

import "sync"

// marks says which values of a segment are dead: overwritten, deleted or dropped. A merge copies the
// other ones, without asking the index.
//
// There is one bit for every markGrain bytes of the segment. It stands for the value whose entry
// begins there. There is at most one, because each entry with a value is longer.
//
// A mark is set while the slot is locked, after the log has the entry that makes the value dead. So
// after a mark was found, a sync of the log makes that entry durable.
type marks struct {
	mu      sync.Mutex // guards the rest; no other lock is taken while it is held
	pages   []*markPage
	used    int64 // bytes
	removed bool  // the segment was removed, so nobody needs marks any more
}

const (
	markGrain = 32
	pageWords = 512
	pageSpan  = pageWords * 64 * markGrain // bytes of a segment: 1 MiB
	markBytes = pageWords * 8
)

// markPage holds the marks for pageSpan bytes. The first mark allocates it.
type markPage [pageWords]uint64

// markAt returns the place of the mark for an offset.
func markAt(off int64) (page, word int, bit uint64) {
	page = int(off / pageSpan)
	grain := uint(off % pageSpan / markGrain)
	return page, int(grain / 64), 1 << (grain % 64)
}

// set marks the value whose entry is at off. It returns the number of bytes that it has allocated.
func (m *marks) set(off int64) (grown int64) {
	page, word, bit := markAt(off)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.removed {
		return 0
	}
	for page >= len(m.pages) {
		m.pages = append(m.pages, nil)
		grown += 8
	}
	if m.pages[page] == nil {
		m.pages[page] = new(markPage)
		grown += markBytes
	}
	m.pages[page][word] |= bit
	m.used += grown
	return grown
}

// unset removes a mark.
func (m *marks) unset(off int64) {
	page, word, bit := markAt(off)
	m.mu.Lock()
	defer m.mu.Unlock()
	if page < len(m.pages) && m.pages[page] != nil {
		m.pages[page][word] &^= bit
	}
}

// has reports whether the value whose entry is at off is dead.
func (m *marks) has(off int64) bool {
	page, word, bit := markAt(off)
	m.mu.Lock()
	defer m.mu.Unlock()
	return page < len(m.pages) && m.pages[page] != nil && m.pages[page][word]&bit != 0
}

// drop removes all marks for good, and returns the number of bytes that it has freed.
func (m *marks) drop() (freed int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	freed = m.used
	m.used = 0
	m.pages = nil
	m.removed = true
	return freed
}
