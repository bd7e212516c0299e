package datatype

import "math"

// cmdBitField implements BITFIELD and BITFIELD_RO. It parses all operations before it runs the
// first one, so that a syntax error changes nothing.
func cmdBitField(c *Call) {
	ops := c.fieldOps()
	if c.Failed {
		return
	}
	size := 0 // bytes that the writes need; 0 if there are none
	for i := range ops {
		if _, to := ops[i].span(); ops[i].kind != fieldGet {
			size = max(size, to)
		}
	}
	if size > 0 && c.Row.has(ReadOnly) {
		c.Fail("ERR BITFIELD_RO only supports the GET subcommand")
		return
	}
	changed := size > c.size(0)
	if changed { // even if all writes fail
		c.edit(0, size-1, c.bitmap(nil, 1))
	}
	if !c.Exists(0) && !c.Row.has(ReadOnly) { // otherwise countLookups does this
		c.Notify('m', "keymiss", 0)
	}
	c.W.Array(len(ops))
	for _, op := range ops {
		changed = c.runFieldOp(op) || changed
	}
	if changed {
		c.Notify('$', "setbit", 0)
	}
}

// runFieldOp runs an operation, replies, and reports whether the string has changed.
func (c *Call) runFieldOp(op fieldOp) (changed bool) {
	from, to := op.span()
	v := c.part(0, from, to)
	op.at &= 7
	old := op.read(v)
	if op.kind == fieldGet {
		c.W.Int(op.number(old))
		return false
	}
	result, ok := op.result(old)
	if !ok {
		c.W.Null() // OVERFLOW FAIL
		return false
	}
	changed = result != old
	if changed {
		v = c.bitmap(v, 0)
		op.write(v, result)
		c.edit(0, from, v)
	}
	if op.kind == fieldSet {
		result = old
	}
	c.W.Int(op.number(result))
	return changed
}

// fieldOps parses the operations.
func (c *Call) fieldOps() (ops []fieldOp) {
	over := overflowWrap
	for i := 2; i < len(c.Args) && !c.Failed; {
		left := len(c.Args) - i - 1
		op := fieldOp{over: over}
		switch {
		case c.Is(i, "GET") && left >= 2:
			op.kind = fieldGet
		case c.Is(i, "SET") && left >= 3:
			op.kind = fieldSet
		case c.Is(i, "INCRBY") && left >= 3:
			op.kind = fieldIncr
		case c.Is(i, "OVERFLOW") && left >= 1:
			over = fieldOverflow(c.Choice(i+1, "ERR Invalid OVERFLOW type specified", "WRAP", "SAT", "FAIL"))
			i += 2
			continue
		default:
			c.Fail(ErrSyntax)
			return nil
		}
		c.fieldTypeArg(i+1, &op)
		c.fieldOffsetArg(i+2, &op)
		i += 3
		if op.kind != fieldGet {
			op.arg = c.IntArg(i)
			i++
		}
		ops = append(ops, op)
	}
	return ops
}

// fieldTypeArg parses argument i as i1 to i64 or u1 to u63. u64 would not fit into a reply.
func (c *Call) fieldTypeArg(i int, op *fieldOp) {
	word := beforeNUL(c.Args[i])
	if len(word) > 1 && (word[0] == 'i' || word[0] == 'u') {
		op.signed = word[0] == 'i'
		if n, ok := ParseInt(word[1:]); ok && n >= 1 && n <= int64(63+bit(op.signed)) {
			op.bits = uint(n)
			return
		}
	}
	c.Fail("ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.")
}

// fieldOffsetArg parses argument i as the number of the field's first bit. After a #, it is the
// index of the field in an array of fields of the same width. Like Redis, it multiplies modulo
// 2^64.
func (c *Call) fieldOffsetArg(i int, op *fieldOp) {
	word, unit := c.Args[i], int64(1)
	if len(word) > 0 && word[0] == '#' {
		word, unit = word[1:], int64(op.bits)
	}
	n, ok := ParseInt(word)
	op.at = n * unit
	if !ok || !c.bitAllowed(op.at) {
		c.Fail(errBitOffset)
	}
}

// fieldOp is an operation of BITFIELD on an integer at some position of a value. The highest bit
// comes first.
type fieldOp struct {
	kind   fieldKind
	over   fieldOverflow
	signed bool
	bits   uint  // 1 to 64
	at     int64 // position of its first bit in the value
	arg    int64 // the number to set or to add
}

type fieldKind uint8

const (
	fieldGet fieldKind = iota
	fieldSet
	fieldIncr
)

// fieldOverflow says what happens to a result that does not fit into the field.
type fieldOverflow int

const (
	overflowWrap fieldOverflow = iota // keep the lowest bits
	overflowSat                       // use the nearest number that fits
	overflowFail                      // do not write
)

// span returns the half-open range of the bytes that have the field.
func (op *fieldOp) span() (from, to int) {
	return int(op.at >> 3), int((op.at+int64(op.bits)-1)>>3) + 1
}

// read returns the bits of the field. Bits beyond the end of the value are 0.
func (op *fieldOp) read(v []byte) (field uint64) {
	at := op.at
	for left := op.bits; left > 0; {
		take, shift := fieldPart(at, left)
		var b byte
		if at>>3 < int64(len(v)) {
			b = v[at>>3]
		}
		field = field<<take | uint64(b>>shift)&(1<<take-1)
		at, left = at+int64(take), left-take
	}
	return field
}

// write writes the lowest bits of field to the field's position.
func (op *fieldOp) write(v []byte, field uint64) {
	at := op.at
	for left := op.bits; left > 0; {
		take, shift := fieldPart(at, left)
		left -= take
		mask := byte(1<<take-1) << shift
		v[at>>3] = v[at>>3]&^mask | byte(field>>left)<<shift&mask
		at += int64(take)
	}
}

// fieldPart returns how many of the field's next bits are in the byte of bit at, and how many bits
// follow them in that byte.
func fieldPart(at int64, left uint) (take, shift uint) {
	behind := 8 - uint(at&7)
	take = min(behind, left)
	return take, behind - take
}

// number returns the number that the bits of a field represent.
func (op *fieldOp) number(field uint64) int64 {
	if !op.signed {
		return int64(field)
	}
	return int64(field<<(64-op.bits)) >> (64 - op.bits)
}

// result returns the bits of the field after the operation. ok is false if the operation must not
// write.
func (op *fieldOp) result(old uint64) (field uint64, ok bool) {
	base, add := uint64(op.arg), int64(0)
	if op.kind == fieldIncr {
		base, add = uint64(op.number(old)), op.arg
	}
	least, most := op.limits()
	var fit fieldFit
	if op.signed {
		fit = fitSigned(int64(base), add, int64(least), int64(most))
	} else {
		fit = fitUnsigned(base, add, most)
	}
	switch {
	case fit == inField || op.over == overflowWrap:
		return (base + uint64(add)) & (1<<op.bits - 1), true
	case op.over == overflowFail:
		return 0, false
	case fit == belowField:
		return least & (1<<op.bits - 1), true
	}
	return most, true
}

// limits returns the smallest and the largest number that fit, as 64 bits.
func (op *fieldOp) limits() (least, most uint64) {
	if op.signed {
		most = 1<<(op.bits-1) - 1
		return ^most, most
	}
	return 0, 1<<op.bits - 1
}

// fieldFit compares a sum with the numbers that fit.
type fieldFit int8

const (
	belowField fieldFit = iota - 1
	inField
	aboveField
)

// fitSigned, like Redis, returns aboveField for a number that is far below a narrow field, if the
// distance needs more than 63 bits.
func fitSigned(base, add, least, most int64) fieldFit {
	switch {
	case base > most || add > 0 && base > most-add,
		most != math.MaxInt64 && base < most-math.MaxInt64:
		return aboveField
	case base < least || add < 0 && base < least-add:
		return belowField
	}
	return inField
}

// fitUnsigned returns aboveField if base alone is too large, whatever add is. An example is -1,
// which becomes a large unsigned number.
func fitUnsigned(base uint64, add int64, most uint64) fieldFit {
	switch {
	case base > most || add > 0 && uint64(add) > most-base:
		return aboveField
	case add < 0 && uint64(-add) > base:
		return belowField
	}
	return inField
}
