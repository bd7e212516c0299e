package collection

import (
	"slices"
)

// pageTable finds pages by their numbers.
type pageTable struct {
	pages  []*page
	ids    []uint64 // of pages
	slots  []uint32 // a hash table, at most half full: 0, or 1 + an index in pages
	sorted []uint64 // memory for changed
	spare  []uint64 // and for sortIDs
}

// slot returns the slot of a number, or the empty one where it belongs.
func (t *pageTable) slot(id uint64) *uint32 {
	const odd = 0x9e3779b97f4a7c15
	for at := id * odd >> 32; ; at++ {
		s := &t.slots[at&uint64(len(t.slots)-1)]
		if *s == 0 || t.ids[*s-1] == id {
			return s
		}
	}
}

// find returns the page with a number, or nil.
func (t *pageTable) find(id uint64) *page {
	if len(t.ids) > 0 {
		if i := *t.slot(id); i > 0 {
			return t.pages[i-1]
		}
	}
	return nil
}

// set adds a page, or replaces the one that has its number.
func (t *pageTable) set(p *page) {
	if 2*len(t.ids) >= len(t.slots) {
		t.slots = make([]uint32, max(16, 2*len(t.slots)))
		for i, id := range t.ids {
			*t.slot(id) = uint32(i + 1)
		}
	}
	s := t.slot(p.id)
	if *s > 0 {
		t.pages[*s-1] = p
		return
	}
	t.pages, t.ids = append(t.pages, p), append(t.ids, p.id)
	*s = uint32(len(t.ids))
}

// changed returns the changed, new and removed pages in the order of their numbers. It appends them to all.
func (t *pageTable) changed(all []*page) []*page {
	t.sorted = t.sorted[:0]
	for i, p := range t.pages {
		if p.dirty {
			t.sorted = append(t.sorted, t.ids[i])
		}
	}
	t.sortIDs()
	for _, id := range t.sorted {
		all = append(all, t.find(id))
	}
	return all
}

// fewIDs is the number of page numbers below which comparing them is faster than sortIDs.
const fewIDs = 24

// sortIDs sorts t.sorted. Page numbers are small, so a radix sort takes few passes: one for each byte.
func (t *pageTable) sortIDs() {
	if len(t.sorted) < fewIDs {
		slices.Sort(t.sorted)
		return
	}
	t.spare = slices.Grow(t.spare[:0], len(t.sorted))[:len(t.sorted)]
	for shift, most := 0, slices.Max(t.sorted); most>>shift > 0; shift += 8 {
		var starts [256]uint32
		for _, id := range t.sorted {
			starts[byte(id>>shift)]++
		}
		at := uint32(0)
		for i, n := range &starts {
			starts[i], at = at, at+n
		}
		for _, id := range t.sorted {
			t.spare[starts[byte(id>>shift)]] = id
			starts[byte(id>>shift)]++
		}
		t.sorted, t.spare = t.spare, t.sorted
	}
}

func (t *pageTable) reset() {
	if cap(t.pages) > 2*keepPages {
		*t = pageTable{}
	}
	clear(t.pages)
	clear(t.slots)
	t.pages, t.ids = t.pages[:0], t.ids[:0]
}
