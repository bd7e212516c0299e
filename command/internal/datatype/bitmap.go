package datatype

import (
	"encoding/binary"
	"math/bits"
)

// bitmapRows returns the commands that treat a value as an array of bits. The first bit is the
// highest one of the first byte. BITFIELD has a file of its own.
func bitmapRows() []Row {
	return []Row{
		{Name: "setbit", Arity: 4, Flags: Write | DenyOOM | Partial, Access: "RW access update", Run: cmdSetBit,
			Grows: setBitGrows,
			Since: "2.2.0", Complexity: "O(1)", Syntax: "key offset:integer value:integer",
			Summary: "Sets a bit and returns its old value. The value grows if necessary."},
		{Name: "getbit", Arity: 3, Flags: ReadOnly | Fast | Partial, Access: "RO access", Run: cmdGetBit,
			Since: "2.2.0", Complexity: "O(1)", Syntax: "key offset:integer",
			Summary: "Returns a bit of a value. Bits beyond the end are 0."},
		{Name: "bitcount", Arity: -2, Flags: ReadOnly | Partial, Access: "RO access", Run: cmdBitCount,
			Since: "2.6.0", Complexity: "O(N) with N bytes to look through.",
			Syntax:  "key [index{start:integer end:integer [index_unit(BYTE|BIT)]}]",
			Summary: "Counts the bits that are 1 in a value, or in a range of its bytes or bits."},
		{Name: "bitpos", Arity: -3, Flags: ReadOnly, Access: "RO access", Run: cmdBitPos,
			Since: "2.8.7", Complexity: "O(N) with N bytes to look through.",
			Syntax:  "key bit:integer [index{start:integer [end_index{end:integer [index_unit(BYTE|BIT)]}]}]",
			Summary: "Finds the first bit that is 1 or 0 in a value, or in a range of its bytes or bits."},
		{Name: "bitop", Arity: -4, Flags: Write | DenyOOM, First: 2, Last: -1, Access: "OW update;RO access",
			Run:   cmdBitOp,
			Since: "2.6.0", Complexity: "O(N) with values of N bytes together.",
			Syntax:  "operation destkey:key key...",
			Summary: "Combines values bit by bit (AND, OR, XOR, NOT) and stores the result in a key."},
		{Name: "bitfield", Arity: -2, Flags: Write | DenyOOM | Partial, Access: "RW access update variable_flags",
			Run: cmdBitField, Grows: bitFieldGrows,
			Since: "3.2.0", Complexity: "O(1) for each operation.",
			Syntax: "key [operation(GET=encoding_offset{encoding offset:integer}|" +
				"write{[OVERFLOW=wrap_sat_fail(WRAP|SAT|FAIL)] write_operation(SET=encoding_offset_value{encoding " +
				"offset:integer value:integer}|INCRBY=encoding_offset_increment{encoding offset:integer " +
				"increment:integer})})]...",
			Summary: "Reads, sets and increments integers of 1 to 64 bits at any position of a value."},
		{Name: "bitfield_ro", Arity: -2, Flags: ReadOnly | Fast | Partial, Access: "RO access", Run: cmdBitField,
			Since: "6.0.0", Complexity: "O(1) for each operation.",
			Syntax:  "key [GET=encoding_offset{encoding offset:integer}]...+",
			Summary: "Reads integers of 1 to 64 bits at any position of a value."},
	}
}

const errBitOffset = "ERR bit offset is not an integer or out of range"

// bitAllowed reports whether a value with this bit would be within the size limit for clients.
func (c *Call) bitAllowed(at int64) bool {
	return at >= 0 && at>>3 < c.settings().MaxBulk
}

// bitOffset returns argument i as the number of a bit.
func (c *Call) bitOffset(i int) int64 {
	at, ok := ParseInt(c.Args[i])
	if !ok || !c.bitAllowed(at) {
		c.Fail(errBitOffset)
	}
	return at
}

// bitmap returns a copy of old to write bits to. It has at least n bytes; the added ones are zero.
func (c *Call) bitmap(old []byte, n int) []byte {
	b := c.scratch(max(n, len(old)))
	zero(b[move(b, old):])
	return b
}

// byteAt returns a byte of the first key's string. Bytes beyond the end are 0.
func (c *Call) byteAt(at int) byte {
	if b := c.part(0, at, at+1); len(b) > 0 {
		return b[0]
	}
	return 0
}

func cmdSetBit(c *Call) {
	at, bit := c.bitOffset(2), c.IntIn(3, 0, 1, "ERR bit is not an integer or out of range")
	if c.Failed {
		return
	}
	i, shift := int(at>>3), 7-at&7
	old := c.byteAt(i)
	was := old >> shift & 1
	if was != byte(bit) || i >= c.size(0) {
		part := c.scratch(1)
		part[0] = old ^ (was^byte(bit))<<shift
		c.edit(0, i, part)
		c.Notify('$', "setbit", 0)
	}
	c.W.Int(int64(was))
}

func cmdGetBit(c *Call) {
	if at := c.bitOffset(2); !c.Failed {
		c.W.Int(int64(c.byteAt(int(at>>3)) >> (7 - at&7) & 1))
	}
}

// bitOp is an operation on two words.
type bitOp int

const (
	bitAnd bitOp = iota
	bitOr
	bitXor
	bitNot // uses the first word only
)

// cmdBitOp implements BITOP. The first key receives the result, and may also be a source.
func cmdBitOp(c *Call) {
	op := bitOp(c.Choice(1, ErrSyntax, "AND", "OR", "XOR", "NOT"))
	if op == bitNot && len(c.Keys) != 2 {
		c.Fail("ERR BITOP NOT must be called with a single source key.")
	}
	if c.Failed {
		return
	}
	size := 0
	for i := 1; i < len(c.Keys); i++ {
		size = max(size, c.size(i))
		if !c.Exists(i) {
			c.Notify('m', "keymiss", i)
		}
	}
	if size == 0 {
		if c.Exists(0) {
			c.Notify('g', "del", 0)
		}
		c.Del(0)
		c.W.Int(0)
		return
	}
	c.willGrow(0, size)
	out := c.bitmap(c.part(1, 0, size), size)
	if op == bitNot {
		op.combine(out, out)
	}
	for i := 2; i < len(c.Keys); i++ {
		op.combine(out, c.part(i, 0, size))
	}
	c.Set(0, out, 0)
	c.Notify('$', "set", 0)
	c.W.Int(int64(size))
}

// combine combines src into dst. src must not be longer, and is padded with zeros.
func (op bitOp) combine(dst, src []byte) {
	if op == bitAnd {
		clear(dst[len(src):])
	}
	for ; len(src) >= 8; dst, src = dst[8:], src[8:] {
		a, b := binary.LittleEndian.Uint64(dst), binary.LittleEndian.Uint64(src)
		binary.LittleEndian.PutUint64(dst, op.apply(a, b))
	}
	for i, b := range src {
		dst[i] = byte(op.apply(uint64(dst[i]), uint64(b)))
	}
}

func (op bitOp) apply(a, b uint64) uint64 {
	switch op {
	case bitAnd:
		return a & b
	case bitOr:
		return a | b
	case bitXor:
		return a ^ b
	}
	return ^a
}

// bitUnit parses argument i, the unit of a range.
func (c *Call) bitUnit(i int) (inBits bool) { return c.Choice(i, ErrSyntax, "BYTE", "BIT") == 1 }

// bitSpan converts an inclusive range, in which negative numbers count from the end, to the
// half-open range of bits from..to. If the range is empty, from is not less than to.
func bitSpan(start, end int64, inBits bool, size int) (from, to int64) {
	unit, total := int64(8), int64(size)
	if inBits {
		unit, total = 1, 8*total
	}
	start, end = fromEnd(start, total), min(fromEnd(end, total), total-1)
	if start > end {
		return 0, 0
	}
	return start * unit, (end + 1) * unit
}

// fromEnd converts a negative index, which counts from the end. The result is at least 0.
func fromEnd(i, total int64) int64 {
	if i < 0 {
		return max(i+total, 0)
	}
	return i
}

// cmdBitCount, like Redis, does not check the range if the key does not exist.
func cmdBitCount(c *Call) {
	size := c.size(0)
	if !c.Exists(0) {
		c.W.Int(0)
		return
	}
	start, end, inBits := int64(0), int64(-1), false
	switch len(c.Args) {
	case 2:
	case 4, 5:
		start, end = c.IntArg(2), c.IntArg(3)
		if start < 0 && end < 0 && start > end && !c.Failed {
			c.W.Int(0) // also if both are before the start of the value
			return
		}
		if len(c.Args) == 5 {
			inBits = c.bitUnit(4)
		}
	default:
		c.Fail(ErrSyntax)
	}
	if c.Failed {
		return
	}
	n := int64(0)
	from, to := bitSpan(start, end, inBits, size)
	c.eachPiece(from, to, func(piece []byte, first int64) bool {
		n += countBits(piece, max(from-first, 0), min(to-first, 8*int64(len(piece))))
		return true
	})
	c.W.Int(n)
}

// eachPiece passes the bytes of the first key's string that have the bits from..to to visit, until that returns false.
// first is the number of the first bit of a piece.
func (c *Call) eachPiece(from, to int64, visit func(piece []byte, first int64) bool) {
	first := from &^ 7
	for piece := range c.Txn.Pieces(c.Keys[0], int(from>>3), int((to+7)>>3)) {
		if !visit(piece, first) {
			break
		}
		first += 8 * int64(len(piece))
	}
	c.proceed()
}

// countBits counts the bits that are 1 in from..to.
func countBits(v []byte, from, to int64) int64 {
	if from >= to {
		return 0
	}
	first, last := from>>3, (to-1)>>3
	n := onesIn(v[first : last+1])
	n -= bits.OnesCount8(v[first] &^ (0xff >> (from & 7)))   // before the range
	n -= bits.OnesCount8(v[last] & (0x7f >> ((to - 1) & 7))) // after the range
	return int64(n)
}

func onesIn(v []byte) (n int) {
	for ; len(v) >= 8; v = v[8:] {
		n += bits.OnesCount64(binary.LittleEndian.Uint64(v))
	}
	for _, b := range v {
		n += bits.OnesCount8(b)
	}
	return n
}

// cmdBitPos, like Redis, does not check the range if the key does not exist.
func cmdBitPos(c *Call) {
	bit := c.IntArg(2)
	if bit != 0 && bit != 1 {
		c.Fail("ERR The bit argument must be 1 or 0.")
	}
	if c.Failed {
		return
	}
	size := c.size(0)
	if !c.Exists(0) {
		c.W.Int(-bit) // a missing value counts as endless zeros
		return
	}
	start, end, inBits := c.bitPosRange()
	if c.Failed {
		return
	}
	at := int64(-1)
	from, to := bitSpan(start, end, inBits, size)
	c.eachPiece(from, to, func(piece []byte, first int64) bool {
		if n := findBit(piece, max(from-first, 0), min(to-first, 8*int64(len(piece))), byte(bit)); n >= 0 {
			at = first + n
		}
		return at < 0
	})
	if at < 0 && bit == 0 && len(c.Args) < 5 && from < to {
		at = to // the zeros after a value count, unless the client gave an end
	}
	c.W.Int(at)
}

// bitPosRange parses [start [end [BYTE|BIT]]].
func (c *Call) bitPosRange() (start, end int64, inBits bool) {
	end = -1
	n := len(c.Args)
	if n > 6 {
		c.Fail(ErrSyntax)
	}
	if n > 3 {
		start = c.IntArg(3)
	}
	if n > 5 {
		inBits = c.bitUnit(5)
	}
	if n > 4 {
		end = c.IntArg(4)
	}
	return start, end, inBits
}

// findBit returns the position of the first bit with the given value in from..to, or -1.
func findBit(v []byte, from, to int64, bit byte) int64 {
	others := byte(0) // a byte without such a bit
	if bit == 0 {
		others = 0xff
	}
	unseen := byte(0xff) >> (from & 7)
	for i := from >> 3; i<<3 < to; i++ {
		if found := (v[i] ^ others) & unseen; found != 0 {
			if at := i<<3 + int64(bits.LeadingZeros8(found)); at < to {
				return at
			}
			return -1
		}
		unseen = 0xff
		i += 8 * skipWords(v[i+1:(to+7)>>3], others)
	}
	return -1
}

// skipWords returns how many 8-byte words at the start of v consist only of byte b.
func skipWords(v []byte, b byte) (n int64) {
	word := uint64(b) * 0x0101010101010101
	for ; len(v) >= 8 && binary.LittleEndian.Uint64(v) == word; v = v[8:] {
		n++
	}
	return n
}
