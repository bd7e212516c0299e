package collection

// Pool lends collections to transactions, so that a command needs no new memory.
type Pool struct {
	hashes     shelf[Hash]
	lists      shelf[List]
	sets       shelf[Set]
	sortedSets shelf[SortedSet]
	streams    shelf[Stream]
}

// Reset takes all collections back. The transaction that used them must have ended.
func (p *Pool) Reset() {
	p.hashes.used = 0
	p.lists.used = 0
	p.sets.used = 0
	p.sortedSets.used = 0
	p.streams.used = 0
}

// Full reports whether a lent collection soon has more pages than it keeps memory for.
func (p *Pool) Full() bool {
	return p.hashes.full() || p.lists.full() || p.sets.full() || p.sortedSets.full() || p.streams.full()
}

// Hash is OpenHash with memory of the pool.
func (p *Pool) Hash(body []byte) (*Hash, error) {
	h := p.hashes.take()
	return h, h.Reset(body)
}

// List is OpenList with memory of the pool.
func (p *Pool) List(body []byte) (*List, error) {
	l := p.lists.take()
	return l, l.Reset(body)
}

// Set is OpenSet with memory of the pool.
func (p *Pool) Set(body []byte) (*Set, error) {
	s := p.sets.take()
	return s, s.Reset(body)
}

// SortedSet is OpenSortedSet with memory of the pool.
func (p *Pool) SortedSet(body []byte) (*SortedSet, error) {
	z := p.sortedSets.take()
	return z, z.Reset(body)
}

// Stream is OpenStream with memory of the pool.
func (p *Pool) Stream(body []byte) (*Stream, error) {
	s := p.streams.take()
	return s, s.Reset(body)
}

// shelf has the collections of a type that a pool keeps.
type shelf[T any] struct {
	kept []*T
	used int // number of them that are lent
}

const keepCollections = 8 // of each type

func (s *shelf[T]) full() bool {
	for _, x := range s.kept[:s.used] {
		if any(x).(interface{ used() int }).used() > keepPages*3/4 {
			return true
		}
	}
	return false
}

func (s *shelf[T]) take() *T {
	if s.used == len(s.kept) {
		if s.used == keepCollections {
			return new(T)
		}
		s.kept = append(s.kept, new(T))
	}
	s.used++
	return s.kept[s.used-1]
}
