package memory

import (
	"bytes"
	"cmp"
	"slices"
	"unsafe"

	"github.com/rldb/rldb/engine"
)

// link refers to a part of a slot's index. Its class says what that is: nothing, a table, or a
// node.
type link struct {
	ref   ref
	class class  // 0 if there is nothing
	n     uint16 // cells in use, for a table
}

func (l *link) isNode() bool { return l.class == nodeClass }

// node splits what does not fit into one table by the next fanBits bits of the hash.
type node [fan]link

const (
	fanBits   = 6
	fan       = 1 << fanBits
	nodeBytes = int(unsafe.Sizeof(node{}))

	// maxLeaf is the number of cells at which a node of tables replaces a table. It bounds the work
	// of an insert: a split hashes maxLeaf names that are shorter than longName. Only keys whose 64
	// hash bits are all equal share a larger table, of up to maxTable cells.
	maxLeaf = 1024

	// A node becomes a table again if its tables hold at most mergeLeaf cells together. This is
	// checked when one of its tables has shrunk to mergeCheck cells.
	mergeLeaf  = maxLeaf / 4
	mergeCheck = mergeLeaf / fan
)

// tail returns the part of a hash that a cell stores, after nodes have used up the given number of
// bits.
func tail(hash uint64, bits uint) uint32 { return uint32(hash << bits >> 32) }

// branch returns the number of the child of a node that a hash leads to.
func branch(hash uint64, bits uint) int { return int(hash << bits >> (64 - fanBits)) }

// location is where a key is in the index, or where it belongs. It is valid until the index
// changes.
type location struct {
	link *link // to the table
	bits uint  // hash bits that the nodes above the table have used up
	pos  int   // of the cell in the table
	ref  ref   // the entry, or 0 if there is none
}

// find looks up a key.
func (s *shard) find(k *engine.Key) location {
	at := s.leaf(placeOf(k.Slot, k.Space), k.Hash)
	t := s.heap.table(at.link)
	if t == nil {
		return at
	}
	lo, hi := t.run(tail(k.Hash, at.bits))
	for lo < hi {
		mid := (lo + hi) / 2
		switch c := s.compare(t[mid].ref(), k); {
		case c == 0:
			at.pos, at.ref = mid, t[mid].ref()
			return at
		case c < 0:
			lo = mid + 1
		default:
			hi = mid
		}
	}
	at.pos = lo
	return at
}

// leaf finds the table for a hash.
func (s *shard) leaf(place uint16, hash uint64) location {
	l, bits := &s.root(place).link, uint(0)
	for l.isNode() {
		l = &s.heap.node(l.ref)[branch(hash, bits)]
		bits += fanBits
	}
	return location{link: l, bits: bits}
}

// compare compares the entry at r with k, by hash and then by name.
func (s *shard) compare(r ref, k *engine.Key) int {
	e := s.heap.entry(r)
	name := e.name()
	if bytes.Equal(name, k.Name) {
		return 0
	}
	if c := cmp.Compare(e.hash(), k.Hash); c != 0 {
		return c
	}
	return bytes.Compare(name, k.Name)
}

// insert adds a cell for entry r at the location that find returned.
func (s *shard) insert(at location, hash uint64, r ref) error {
	l, c := at.link, newCell(tail(hash, at.bits), r)
	if l.n > 0 && int(l.n) < maxLoad(l.class.cells()) {
		if pushed, ok := s.heap.table(l).insert(at.pos, c); ok {
			s.steps += pushed
			l.n++
			return nil
		}
	}
	return s.rebuild(l, at.bits, at.pos, c)
}

// remove removes the cell at a location from the index.
func (s *shard) remove(at location, place uint16, hash uint64) {
	l := at.link
	s.steps += s.heap.table(l).remove(at.pos)
	l.n--
	switch {
	case l.n == 0:
		s.heap.free(l.ref)
		*l = link{}
	case 2*int(l.n) < l.class.cells():
		s.shrink(l)
	}
	if at.bits > 0 && l.n <= mergeCheck {
		s.merge(place, hash)
	}
}

// shrink replaces a table that is half empty by a smaller one. There may be none if the hashes of the
// cells are close together, as when keys are removed in the order of their hashes. So it looks for one
// only each time that an eighth of the capacity has become free.
func (s *shard) shrink(l *link) {
	n, capacity := int(l.n), l.class.cells()
	if n%(capacity/8+1) != 0 {
		return
	}
	// If there is no memory for a smaller table, the larger one stays.
	if built, err := s.buildTable(s.cellsOf(l), capacity-1); err == nil && built.n > 0 {
		s.heap.free(l.ref)
		*l = built
	}
}

// cellsOf returns the cells of a table, in order. They are valid until the next call.
func (s *shard) cellsOf(l *link) []cell {
	s.scratch = s.scratch[:0]
	for _, c := range s.heap.table(l) {
		if c != 0 {
			s.scratch = append(s.scratch, c)
		}
	}
	return s.scratch
}

// rebuild inserts a cell at pos of a full table, which it replaces by a larger one or by a node. After
// an error nothing has changed.
func (s *shard) rebuild(l *link, bits uint, pos int, extra cell) error {
	t := s.heap.table(l)
	cells := s.scratch[:0]
	for i, c := range t {
		if i == pos {
			cells = append(cells, extra)
		}
		if c != 0 {
			cells = append(cells, c)
		}
	}
	if pos == len(t) {
		cells = append(cells, extra)
	}
	s.scratch = cells
	built, err := s.build(cells, bits)
	if err != nil {
		return err
	}
	if l.n > 0 {
		s.heap.free(l.ref)
	}
	*l = built
	return nil
}

// build creates a table or a node for cells, which are in order. It overwrites cells.
func (s *shard) build(cells []cell, bits uint) (link, error) {
	exhausted := bits >= 64
	if len(cells) < maxLeaf || exhausted {
		l, err := s.buildTable(cells, 2*(len(cells)+spill))
		if err != nil || l.n > 0 {
			return l, err
		}
		if exhausted {
			return link{}, engine.ErrFull
		}
	}
	return s.buildNode(cells, bits)
}

// buildTable creates a table of at most maxCells. It returns an empty link if the cells do not fit into
// any, because hashes may have been chosen so that they all end up in the spill area.
func (s *shard) buildTable(cells []cell, maxCells int) (link, error) {
	n := len(cells)
	for c := tableClass(startCapacity(n)); c.isTable() && c.cells() <= maxCells; c++ {
		r, err := s.heap.newTable(c)
		if err != nil {
			return link{}, err
		}
		s.steps += c.cells()
		if s.heap.cells(r, c.cells()).spread(cells) {
			return link{ref: r, class: c, n: uint16(n)}, nil
		}
		s.heap.free(r)
	}
	return link{}, nil
}

// buildNode creates a node with a table or another node for each branch.
func (s *shard) buildNode(cells []cell, bits uint) (link, error) {
	r, err := s.heap.newNode()
	if err != nil {
		return link{}, err
	}
	for some := range slices.Chunk(cells, fetchKeys) {
		s.fetchEntries(some)
	}
	l := link{ref: r, class: nodeClass}
	for children := s.heap.node(r); len(cells) > 0; {
		child := cells[0].hash() >> (32 - fanBits)
		n := 0
		for n < len(cells) && cells[n].hash()>>(32-fanBits) == child {
			hash := s.heap.entry(cells[n].ref()).hash()
			cells[n] = newCell(tail(hash, bits+fanBits), cells[n].ref())
			n++
		}
		s.steps += n
		children[child], err = s.build(cells[:n], bits+fanBits)
		if err != nil {
			s.unbuild(&l)
			return link{}, err
		}
		cells = cells[n:]
	}
	return l, nil
}

// unbuild frees the tables and nodes that build created, but not the entries.
func (s *shard) unbuild(l *link) {
	if l.isNode() {
		children := s.heap.node(l.ref)
		for i := range children {
			s.unbuild(&children[i])
		}
	}
	if l.class != 0 {
		s.heap.free(l.ref)
	}
}

// merge turns nodes on the path to a hash back into tables if they have become too empty. It starts
// with the lowest one.
func (s *shard) merge(place uint16, hash uint64) {
	for {
		var last *link
		l, bits := &s.root(place).link, uint(0)
		for l.isNode() {
			last = l
			l = &s.heap.node(l.ref)[branch(hash, bits)]
			bits += fanBits
		}
		if last == nil || !s.mergeNode(last) {
			return
		}
	}
}

// mergeNode turns a node into a table if its tables hold few enough cells.
func (s *shard) mergeNode(l *link) bool {
	children := s.heap.node(l.ref)
	sum := 0
	for i := range children {
		sum += int(children[i].n)
		if children[i].isNode() || sum > mergeLeaf {
			return false
		}
	}
	cells := s.scratch[:0]
	for i := range children {
		for _, c := range s.heap.table(&children[i]) {
			if c != 0 {
				hash := uint32(i)<<(32-fanBits) | c.hash()>>fanBits
				cells = append(cells, newCell(hash, c.ref()))
			}
		}
	}
	s.scratch = cells
	merged, err := s.buildTable(cells, 2*(len(cells)+spill))
	if err != nil || merged.n == 0 && sum > 0 {
		return false
	}
	s.unbuild(l)
	*l = merged
	return true
}
