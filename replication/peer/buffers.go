package peer

import (
	"math/bits"
	"sync"
)

// largestBuffer is the size up to which the memory of a frame is reused.
const largestBuffer = 256 << 10

// buffers has a pool of *[]byte for each power of two. Reused memory is in the processor's caches, and new memory is not.
var buffers [19]sync.Pool

// takeBuffer returns a buffer of n bytes, or nil if that is too large. Its content is undefined.
func takeBuffer(n int) *[]byte {
	if n > largestBuffer {
		return nil
	}
	order := bits.Len(uint(n - 1))
	b, _ := buffers[order].Get().(*[]byte)
	if b == nil {
		b = new(make([]byte, 1<<order))
	}
	*b = (*b)[:n]
	return b
}

// giveBuffer takes back a result of takeBuffer, which nobody uses any more. It may be nil.
func giveBuffer(b *[]byte) {
	if b != nil {
		buffers[bits.Len(uint(cap(*b)-1))].Put(b)
	}
}
