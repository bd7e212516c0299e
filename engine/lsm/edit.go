package lsm

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/rldb/rldb/engine/delta"
)

// In a directory of engine.FormatEdits, a small change of a value is an operand of Pebble's merge operator.
// An operand is one or more edits, the oldest first:
//
//	length, a uvarint · the difference (package delta) · CRC-32C of the new value, 4 bytes, little-endian
//
// An edit applies to the whole value of Pebble, with its meta. Pebble keeps edits in order with the puts, deletes
// and drops of their key, and calls the merger whenever it reads or compacts them.

const (
	sumSize = 4

	leastEdited = 128 // size of the smallest value that gets edits

	// A read from Pebble applies all edits since the last whole value, unless a compaction has done that. So
	// some changes are stored whole. Chance decides, because the cache may have forgotten the earlier edits.
	// The probability that a mean is exceeded n times over is about e to the power of -n, whatever clients do.
	meanEdits  = 256      // on average there are at most this many edits between two whole values,
	meanSizes  = 4        // they have at most this many times the size of the value,
	meanCopied = 16 * mib // and a read copies at most this many bytes, because each edit copies the value
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// editor makes edits, and reuses their memory.
type editor struct{ difference, operand []byte }

// edit returns the operand that turns one value into another, or nil if the value should be stored whole. The
// result is valid until the next call.
func (e *editor) edit(before, after []byte) []byte {
	if before == nil || len(after) < leastEdited || rand.IntN(min(meanEdits, max(meanCopied/len(after), 1))) == 0 {
		return nil
	}
	var ok bool
	e.difference, ok = delta.Append(e.difference[:0], before, nil, after, min(len(after)/2, keepBytes))
	if !ok || rand.Int64N(meanSizes*int64(len(after))) < int64(len(e.difference)) {
		return nil
	}
	e.operand = appendEdit(e.operand[:0], e.difference, after)
	return e.operand
}

// appendEdit appends the edit with a difference whose result is after.
func appendEdit(b, difference, after []byte) []byte {
	b = append(binary.AppendUvarint(b, uint64(len(difference))), difference...)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(after, castagnoli))
}

// applyEdits returns the value that one or more edits make of a value, which it may overwrite. It returns false
// if they are damaged, or were made for another value.
func applyEdits(value, edits []byte) (_ []byte, ok bool) {
	var spare, sum []byte
	for len(edits) > 0 {
		size, n := binary.Uvarint(edits)
		if n <= 0 || len(edits)-n < sumSize || size > uint64(len(edits)-n-sumSize) {
			return nil, false
		}
		end := n + int(size)
		next, err := delta.Apply(slices.Grow(spare[:0], len(value)+int(size)), value, edits[n:end])
		if err != nil {
			return nil, false
		}
		value, spare = next, value
		sum, edits = edits[end:end+sumSize], edits[end+sumSize:]
	}
	return value, sum != nil && binary.LittleEndian.Uint32(sum) == crc32.Checksum(value, castagnoli)
}

// merger is Pebble's merge operator. It has the name of the default one, because Pebble refuses a directory
// that was made with another name. Earlier formats have no operands.
var merger = &pebble.Merger{
	Name: pebble.DefaultMerger.Name,
	Merge: func(_, value []byte) (pebble.ValueMerger, error) {
		m := &merge{}
		return m, m.MergeNewer(value)
	},
}

// merge collects the operands of a key, and perhaps the whole value before them.
type merge struct {
	parts    [][]byte
	reversed bool // the newest part is the first
}

// MergeNewer implements pebble.ValueMerger.
func (m *merge) MergeNewer(value []byte) error {
	m.parts = append(m.parts, slices.Clone(value))
	return nil
}

// MergeOlder implements pebble.ValueMerger. Pebble never calls both methods of one merge.
func (m *merge) MergeOlder(value []byte) error {
	m.reversed = true
	return m.MergeNewer(value)
}

// Finish implements pebble.ValueMerger. If the edits do not fit, the result is empty, which a read reports as
// damage. An error would stop compactions for good. And edits of a dropped slot may outlive their value, without
// being damage.
func (m *merge) Finish(includesBase bool) ([]byte, io.Closer, error) {
	if m.reversed {
		slices.Reverse(m.parts)
	}
	if !includesBase {
		return slices.Concat(m.parts...), nil, nil
	}
	value, ok := applyEdits(m.parts[0], slices.Concat(m.parts[1:]...))
	if !ok {
		return []byte{}, nil, nil
	}
	return value, nil, nil
}
