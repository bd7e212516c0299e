package datatype

import (
	"slices"

	"github.com/rldb/rldb/record"
)

// The methods here use a part of a string, which may be large. Like Get, they end the handler if the key has a value of
// another type, or if the transaction must decide again.

// size returns the length of the string under the i-th key, or 0 if there is none.
func (c *Call) size(i int) int {
	if c.Txn.Type(c.Keys[i]) != record.String && c.Exists(i) {
		c.stop(ErrWrongType)
	}
	return c.Txn.Size(c.Keys[i])
}

// part returns those of the bytes from..to that the string under the i-th key has. They are valid until it changes.
func (c *Call) part(i, from, to int) []byte {
	size := c.size(i)
	b := c.Txn.Part(c.Keys[i], min(from, size), min(to, size))
	c.proceed()
	return b
}

// edit writes to the string under the i-th key, from an offset on. Zeros fill a gap before it.
func (c *Call) edit(i, at int, part []byte) {
	if size := max(c.size(i), at+len(part)); !c.Txn.EditsPages(c.Keys[i], at, len(part)) {
		c.willGrow(i, size)
	}
	if !c.Exists(i) {
		c.Notify('n', "new", i)
	}
	c.Txn.Edit(c.Keys[i], at, part)
	c.proceed()
}

// proceed ends the handler if the transaction could not read a string.
func (c *Call) proceed() {
	if c.Txn.Again() {
		panic("a string cannot be read now") // see Interrupted
	}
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
