package record

import (
	"hash/crc32"
	"math/bits"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum returns the CRC-32C of a value.
func Checksum(value []byte) uint32 {
	if len(value) <= sumStep {
		return crc32.Checksum(value, castagnoli)
	}
	return AppendedChecksum(0, value)
}

// sumStep bounds the bytes that are summed without an interruption, because a garbage collection
// must be able to stop all goroutines.
const sumStep = 1 << 20

// AppendedChecksum returns the checksum of a value with the checksum crc, after some more bytes were appended to it.
func AppendedChecksum(crc uint32, more []byte) uint32 {
	for len(more) > sumStep {
		crc, more = crc32.Update(crc, castagnoli, more[:sumStep]), more[sumStep:]
	}
	return crc32.Update(crc, castagnoli, more)
}

// PaddedChecksum is AppendedChecksum for n zeros. Its time does not grow with n.
func PaddedChecksum(crc uint32, n int) uint32 { return ^timesPower(^crc, n) }

// ReplacedChecksum returns the checksum of a value with the checksum crc, after part has replaced old, which has the
// same length. behind is the number of bytes that follow them.
//
// A CRC is the remainder of a division of polynomials. So the difference of the CRCs of two values of the
// same length depends only on their difference, and on the number of bytes behind it.
func ReplacedChecksum(crc uint32, old, part []byte, behind int) uint32 {
	return crc ^ timesPower(Checksum(old)^Checksum(part), behind)
}

// EditedChecksum returns the checksum that a value has after part was written to it at an offset. crc is
// the one that it has before. If the value ends before the offset, there are zeros between. It reads only
// the bytes that part replaces.
func EditedChecksum(value []byte, crc uint32, offset int, part []byte) uint32 {
	if offset >= len(value) {
		return AppendedChecksum(PaddedChecksum(crc, offset-len(value)), part)
	}
	n := min(len(part), len(value)-offset)
	crc = ReplacedChecksum(crc, value[offset:offset+n], part[:n], len(value)-offset-n)
	return AppendedChecksum(crc, part[n:])
}

// timesPower returns a polynomial times x^(8·n), modulo that of CRC-32C. The highest bit of a number is the
// coefficient of 1.
func timesPower(a uint32, n int) uint32 {
	for i := 0; n > 0; i, n = i+1, n>>8 {
		if digit := byte(n); digit != 0 {
			a = times(a, powers[i][digit])
		}
	}
	return a
}

// powers[i][d] is x^(8·d·256^i).
var powers = func() (p [bits.UintSize / 8][256]uint32) {
	const one = 1 << 31
	unit := uint32(one >> 8)
	for i := range p {
		power := uint32(one)
		for d := range p[i] {
			p[i][d], power = power, times(power, unit)
		}
		unit = power
	}
	return p
}()

// times returns the product of two polynomials, modulo that of CRC-32C.
func times(a, b uint32) (product uint32) {
	for ; a != 0; a <<= 1 {
		product ^= b & uint32(int32(a)>>31)
		b = b>>1 ^ crc32.Castagnoli&-(b&1)
	}
	return product
}
