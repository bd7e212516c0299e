package datatype

import (
	"slices"

	"github.com/rldb/rldb/engine"
)

// usesMuch reports whether the command must be started after all, because it copies or reads n bytes. The
// handler then returns at once.
func (c *Call) usesMuch(n int) bool {
	much := n >= engine.Large && c.Txn.InParts()
	if much {
		c.Txn.NeedsAll()
	}
	return much
}

// edit writes to the string under the i-th key, from an offset on. Zeros fill a gap before it. It returns
// false if the handler must return at once. After it, the handler must not use the string.
func (c *Call) edit(i, at int, part []byte) bool {
	if c.Txn.Edit(c.Keys[i], at, part) {
		return true
	}
	old, _ := c.Txn.Get(c.Keys[i])
	size := max(len(old), at+len(part))
	if c.usesMuch(size) {
		return false
	}
	c.willGrow(i, size)
	b := c.scratch(size)
	if n := move(b, old); n < at {
		zero(b[n:at]) // scratch memory is not zeroed
	}
	move(b[at:], part)
	c.Set(i, b, c.ExpireAt(i))
	return true
}

// step bounds a single copy or clear. The scheduler cannot interrupt one: until it ends, no other
// goroutine gets this processor, and a garbage collection that must stop all goroutines blocks them
// all. The scheduler interrupts goroutines at the start of functions, so moveStep and zeroStep must
// not be inlined.
const step = 1 << 20

//go:noinline
func moveStep(to, from []byte) int { return copy(to, from) }

//go:noinline
func zeroStep(b []byte) { clear(b) }

// move is copy for values that may be large. to and from must not overlap.
func move(to, from []byte) (n int) {
	for len(from) > step && len(to) > step {
		moveStep(to, from[:step])
		to, from, n = to[step:], from[step:], n+step
	}
	return n + copy(to, from)
}

// zero clears a slice that may be large.
func zero(b []byte) {
	for part := range slices.Chunk(b, step) {
		zeroStep(part)
	}
}

func setRangeGrows(args [][]byte) int64 {
	n, _ := ParseInt(args[2])
	return n
}

func setBitGrows(args [][]byte) int64 {
	n, _ := ParseInt(args[2])
	return n >> 3
}

// bitFieldGrows looks for offsets after the names of operations.
func bitFieldGrows(args [][]byte) (size int64) {
	for i := 2; i+2 < len(args); i++ {
		if !EqualFold(args[i], "SET") && !EqualFold(args[i], "INCRBY") {
			continue
		}
		at, width := args[i+2], int64(1)
		if len(at) > 0 && at[0] == '#' { // an index of integers with up to 64 bits
			at, width = at[1:], 64
		}
		if n, ok := ParseInt(at); ok && n < 1<<40 {
			size = max(size, n*width>>3)
		}
	}
	return size
}
