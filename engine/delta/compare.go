package delta

import (
	"encoding/binary"
	"math/bits"
)

// Values are compared in large blocks, then in small ones, then in words. The runtime compares a block with vector
// instructions.
const (
	largeBlock = 512
	smallBlock = 64
)

// CommonStart returns the number of equal bytes at the start of a and b.
func CommonStart(a, b []byte) (n int) {
	most := min(len(a), len(b))
	a, b = a[:most], b[:most]
	for n+largeBlock <= most && string(a[n:n+largeBlock]) == string(b[n:n+largeBlock]) {
		n += largeBlock
	}
	for n+smallBlock <= most && string(a[n:n+smallBlock]) == string(b[n:n+smallBlock]) {
		n += smallBlock
	}
	for ; n+8 <= most; n += 8 {
		if x := binary.LittleEndian.Uint64(a[n:n+8]) ^ binary.LittleEndian.Uint64(b[n:n+8]); x != 0 {
			return n + bits.TrailingZeros64(x)/8
		}
	}
	for n < most && a[n] == b[n] {
		n++
	}
	return n
}

// CommonEnd returns the number of equal bytes at the end of a and b.
func CommonEnd(a, b []byte) int {
	most := min(len(a), len(b))
	a, b = a[len(a)-most:], b[len(b)-most:]
	if most == 0 || &a[0] == &b[0] {
		return most
	}
	n := most // the bytes from here on are equal
	for n >= largeBlock && string(a[n-largeBlock:n]) == string(b[n-largeBlock:n]) {
		n -= largeBlock
	}
	for n >= smallBlock && string(a[n-smallBlock:n]) == string(b[n-smallBlock:n]) {
		n -= smallBlock
	}
	for ; n >= 8; n -= 8 {
		if x := binary.LittleEndian.Uint64(a[n-8:n]) ^ binary.LittleEndian.Uint64(b[n-8:n]); x != 0 {
			return most - n + bits.LeadingZeros64(x)/8
		}
	}
	for n > 0 && a[n-1] == b[n-1] {
		n--
	}
	return most - n
}
