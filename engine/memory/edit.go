package memory

import (
	"encoding/binary"

	"github.com/rldb/rldb/engine"
)

// room returns the length up to which the value of an entry can grow without a new object. Only a large
// entry can grow, because its block is often larger, and only as long as its length takes as many bytes.
func (s *shard) room(r ref) int {
	e, b := s.heap.entry(r), s.heap.slab(r.slab())
	n := len(e.value())
	if b.class != bigClass {
		return n
	}
	_, at := e.nameRange()
	width := uvarintLen(n)
	return min(len(b.block.mem)-at-width, 1<<(7*width)-1, engine.MaxValue)
}

// edit does an Edit.
func (s *shard) edit(r ref, ch *engine.Change) {
	e := s.heap.entry(r)
	old := len(e.value())
	if n := ch.At + len(ch.Body); n > old {
		_, at := e.nameRange()
		b := s.heap.slab(r.slab())
		size := roundUp(at+uvarintLen(n)+n, s.heap.arena.page)
		s.heap.held.Add(int64(size) - int64(b.size))
		b.size, s.heap.area(r).size = uint32(size), uint32(size)
		s.heap.arena.touch(&b.block, int(b.size))
		e = s.heap.entry(r)
		binary.PutUvarint(e[at:], uint64(n))
		s.live += int64(n - old)
		clear(e.value()[old:max(old, ch.At)])
	}
	v := e.value()
	copy(v, ch.Head)
	copy(v[ch.At:], ch.Body)
	*e.meta() = ch.Meta
}
