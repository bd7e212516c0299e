package command

import (
	"encoding/binary"
	"math/bits"
)

// bitmapRows returns the commands that treat a value as an array of bits. The first bit is the
// highest one of the first byte. BITFIELD has a file of its own.
func bitmapRows() []row {
	return []row{
		{name: "setbit", arity: 4, flags: write | denyoom | partly, access: "RW access update", run: cmdSetBit,
			grows: setBitGrows,
			since: "2.2.0", complexity: "O(N) with a value of N bytes.", syntax: "key offset:integer value:integer",
			summary: "Sets a bit and returns its old value. The value grows if necessary."},
		{name: "getbit", arity: 3, flags: readonly | fast | partly, access: "RO access", run: cmdGetBit,
			since: "2.2.0", complexity: "O(1)", syntax: "key offset:integer",
			summary: "Returns a bit of a value. Bits beyond the end are 0."},
		{name: "bitcount", arity: -2, flags: readonly | partly, access: "RO access", run: cmdBitCount,
			since: "2.6.0", complexity: "O(N) with N bytes to look through.",
			syntax:  "key [index{start:integer end:integer [index_unit(BYTE|BIT)]}]",
			summary: "Counts the bits that are 1 in a value, or in a range of its bytes or bits."},
		{name: "bitpos", arity: -3, flags: readonly, access: "RO access", run: cmdBitPos,
			since: "2.8.7", complexity: "O(N) with N bytes to look through.",
			syntax:  "key bit:integer [index{start:integer [end_index{end:integer [index_unit(BYTE|BIT)]}]}]",
			summary: "Finds the first bit that is 1 or 0 in a value, or in a range of its bytes or bits."},
		{name: "bitop", arity: -4, flags: write | denyoom, first: 2, last: -1, access: "OW update;RO access",
			run:   cmdBitOp,
			since: "2.6.0", complexity: "O(N) with values of N bytes together.",
			syntax:  "operation destkey:key key...",
			summary: "Combines values bit by bit (AND, OR, XOR, NOT) and stores the result in a key."},
		{name: "bitfield", arity: -2, flags: write | denyoom | partly, access: "RW access update variable_flags",
			run: cmdBitField, grows: bitFieldGrows,
			since: "3.2.0", complexity: "O(N) with a value of N bytes, and O(1) for each operation.",
			syntax: "key [operation(GET=encoding_offset{encoding offset:integer}|" +
				"write{[OVERFLOW=wrap_sat_fail(WRAP|SAT|FAIL)] write_operation(SET=encoding_offset_value{encoding " +
				"offset:integer value:integer}|INCRBY=encoding_offset_increment{encoding offset:integer " +
				"increment:integer})})]...",
			summary: "Reads, sets and increments integers of 1 to 64 bits at any position of a value."},
		{name: "bitfield_ro", arity: -2, flags: readonly | fast | partly, access: "RO access", run: cmdBitField,
			since: "6.0.0", complexity: "O(1) for each operation.",
			syntax:  "key [GET=encoding_offset{encoding offset:integer}]...+",
			summary: "Reads integers of 1 to 64 bits at any position of a value."},
	}
}

const errBitOffset = "ERR bit offset is not an integer or out of range"

// bitAllowed reports whether a value with this bit would be within the size limit for clients.
func (c *call) bitAllowed(at int64) bool {
	return at >= 0 && at>>3 < c.srv.Settings().MaxBulk
}

// bitOffset returns argument i as the number of a bit.
func (c *call) bitOffset(i int) int64 {
	at, ok := parseInt(c.args[i])
	if !ok || !c.bitAllowed(at) {
		c.fail(errBitOffset)
	}
	return at
}

// bitmap returns a copy of old to write bits to. It has at least n bytes; the added ones are zero.
func (c *call) bitmap(old []byte, n int) []byte {
	b := c.scratch(max(n, len(old)))
	zero(b[move(b, old):])
	return b
}

// bitAt returns a bit of a value. Bits beyond the end are 0.
func bitAt(v []byte, at int64) byte {
	if at>>3 >= int64(len(v)) {
		return 0
	}
	return v[at>>3] >> (7 - at&7) & 1
}

func cmdSetBit(c *call) {
	at, bit := c.bitOffset(2), c.intIn(3, 0, 1, "ERR bit is not an integer or out of range")
	if c.failed {
		return
	}
	old, _ := c.get(0)
	was := bitAt(old, at)
	if i := int(at >> 3); was != byte(bit) || i >= len(old) {
		part := c.scratch(1)
		part[0] = 0
		if i < len(old) {
			part[0] = old[i]
		}
		part[0] ^= (was ^ byte(bit)) << (7 - at&7)
		if !c.edit(0, i, part) {
			return
		}
		c.notify('$', "setbit", 0)
	}
	c.w.Int(int64(was))
}

func cmdGetBit(c *call) {
	if at := c.bitOffset(2); !c.failed {
		v, _ := c.get(0)
		c.w.Int(int64(bitAt(v, at)))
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
func cmdBitOp(c *call) {
	op := bitOp(c.choice(1, errSyntax, "AND", "OR", "XOR", "NOT"))
	if op == bitNot && len(c.keys) != 2 {
		c.fail("ERR BITOP NOT must be called with a single source key.")
	}
	if c.failed {
		return
	}
	size := 0
	for i := 1; i < len(c.keys); i++ {
		v, ok := c.get(i)
		if !ok {
			c.notify('m', "keymiss", i)
		}
		size = max(size, len(v))
	}
	if size == 0 {
		if c.exists(0) {
			c.notify('g', "del", 0)
		}
		c.del(0)
		c.w.Int(0)
		return
	}
	first, _ := c.get(1)
	c.willGrow(0, size)
	out := c.bitmap(first, size)
	if op == bitNot {
		op.combine(out, out)
	}
	for i := 2; i < len(c.keys); i++ {
		v, _ := c.get(i)
		op.combine(out, v)
	}
	c.set(0, out, 0)
	c.notify('$', "set", 0)
	c.w.Int(int64(size))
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
func (c *call) bitUnit(i int) (inBits bool) { return c.choice(i, errSyntax, "BYTE", "BIT") == 1 }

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
func cmdBitCount(c *call) {
	v, ok := c.get(0)
	if !ok {
		c.w.Int(0)
		return
	}
	start, end, inBits := int64(0), int64(-1), false
	switch len(c.args) {
	case 2:
	case 4, 5:
		start, end = c.intArg(2), c.intArg(3)
		if start < 0 && end < 0 && start > end && !c.failed {
			c.w.Int(0) // also if both are before the start of the value
			return
		}
		if len(c.args) == 5 {
			inBits = c.bitUnit(4)
		}
	default:
		c.fail(errSyntax)
	}
	if from, to := bitSpan(start, end, inBits, len(v)); !c.failed && !c.usesMuch(int((to-from)>>3)) {
		c.w.Int(countBits(v, from, to))
	}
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
func cmdBitPos(c *call) {
	bit := c.intArg(2)
	if bit != 0 && bit != 1 {
		c.fail("ERR The bit argument must be 1 or 0.")
	}
	if c.failed {
		return
	}
	v, ok := c.get(0)
	if !ok {
		c.w.Int(-bit) // a missing value counts as endless zeros
		return
	}
	start, end, inBits := c.bitPosRange()
	if c.failed {
		return
	}
	from, to := bitSpan(start, end, inBits, len(v))
	at := findBit(v, from, to, byte(bit))
	if at < 0 && bit == 0 && len(c.args) < 5 && from < to {
		at = to // the zeros after a value count, unless the client gave an end
	}
	c.w.Int(at)
}

// bitPosRange parses [start [end [BYTE|BIT]]].
func (c *call) bitPosRange() (start, end int64, inBits bool) {
	end = -1
	n := len(c.args)
	if n > 6 {
		c.fail(errSyntax)
	}
	if n > 3 {
		start = c.intArg(3)
	}
	if n > 5 {
		inBits = c.bitUnit(5)
	}
	if n > 4 {
		end = c.intArg(4)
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
