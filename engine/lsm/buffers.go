package lsm

import "math/bits"

// buffers keeps the memory of replaced values for new ones. Without it, every change of a page would make
// kilobytes of garbage.
type buffers struct {
	free  map[int][][]byte // by capacity
	bytes int
}

// maxFreeBytes bounds the memory that waits for reuse.
const maxFreeBytes = 8 * mib

// capacity rounds a size up by less than an eighth, or to a multiple of 16.
func capacity(size int) int {
	step := 1 << max(bits.Len(uint(size))-4, 4)
	return (size + step - 1) &^ (step - 1)
}

// newBuffer returns an empty buffer for a value of a size.
func newBuffer(size int) []byte { return make([]byte, 0, capacity(size)) }

// get is like newBuffer, but reuses memory.
func (b *buffers) get(size int) []byte {
	free := b.free[capacity(size)]
	if len(free) == 0 {
		return newBuffer(size)
	}
	last := len(free) - 1
	buf := free[last]
	free[last] = nil
	b.free[cap(buf)] = free[:last]
	b.bytes -= cap(buf)
	return buf[:0]
}

// put takes a buffer that nobody uses any more, or nil. At the bound it forgets all others, because their
// sizes are probably no longer needed.
func (b *buffers) put(buf []byte) {
	if buf == nil || cap(buf) > maxFreeBytes {
		return
	}
	if b.free == nil || b.bytes+cap(buf) > maxFreeBytes {
		b.free, b.bytes = map[int][][]byte{}, 0
	}
	b.free[cap(buf)] = append(b.free[cap(buf)], buf)
	b.bytes += cap(buf)
}
