package command

import (
	"slices"

	"github.com/rldb/rldb/engine"
)

// A command with large arguments, or one that makes a large value from small arguments, is started
// without trying it first, because the connection loop must not copy megabytes while other clients
// wait. If an existing value is large, the engine reports it.

// large reports whether the arguments make the command large. Large arguments are still in the
// session's own buffer. If the command changes only a part of a value, the value may be large already.
func (c *call) large() bool {
	return c.s.Input() >= engine.Large && wordBytes(c.args) >= engine.Large || !c.row.has(partly) && c.row.large(c.args)
}

// usesMuch reports whether the command must be started after all, because it copies or reads n bytes. The
// handler then returns at once.
func (c *call) usesMuch(n int) bool {
	much := n >= engine.Large && c.txn.InParts()
	if much {
		c.txn.NeedsAll()
	}
	return much
}

// edit writes to the string under the i-th key, from an offset on. Zeros fill a gap before it. It returns
// false if the handler must return at once. After it, the handler must not use the string.
func (c *call) edit(i, at int, part []byte) bool {
	if c.txn.Edit(c.keys[i], at, part) {
		return true
	}
	old, _ := c.txn.Get(c.keys[i])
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
	c.set(i, b, c.expireAt(i))
	return true
}

// large reports whether the commands of the segment together are large.
func (x *exec) large() bool {
	n := 0
	for i := range x.part {
		if x.part[i].row.large(x.part[i].args) {
			return true
		}
		n += wordBytes(x.part[i].args)
	}
	return n >= engine.Large
}

func (r *row) large(args [][]byte) bool {
	return r.grows != nil && r.grows(args) >= engine.Large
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
	n, _ := parseInt(args[2])
	return n
}

func setBitGrows(args [][]byte) int64 {
	n, _ := parseInt(args[2])
	return n >> 3
}

// bitFieldGrows looks for offsets after the names of operations.
func bitFieldGrows(args [][]byte) (size int64) {
	for i := 2; i+2 < len(args); i++ {
		if !equalFold(args[i], "SET") && !equalFold(args[i], "INCRBY") {
			continue
		}
		at, width := args[i+2], int64(1)
		if len(at) > 0 && at[0] == '#' { // an index of integers with up to 64 bits
			at, width = at[1:], 64
		}
		if n, ok := parseInt(at); ok && n < 1<<40 {
			size = max(size, n*width>>3)
		}
	}
	return size
}
