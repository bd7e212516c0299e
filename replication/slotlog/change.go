package slotlog

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/rldb/rldb/engine/delta"
)

// Change is the change of one entry of a slot. Followers store changes and run no commands, so commands may depend on
// chance and time.
//
// Its encoding is a kind (0 removal, 1 new value, 2 edit, 3 difference; 4 more if it has a meta), the space and the name.
// Unless it is a removal, the meta follows if it is not zero, and the value, the edit or the difference.
//
// A difference is a checksum of the old value, the length of the new one, and the hunks of package delta. Version 0.2.0
// knows only edits, which have one hunk. An edit is a checksum of the new value, its head, the start of its body, the
// number of bytes that stay as they are, new bytes, and the number of bytes that are kept of the old value's end.
type Change struct {
	Space   uint8
	Name    []byte
	Removes bool
	Meta    [16]byte

	kind uint8
	sum  uint32
	size int    // of the new value
	data []byte // the value, the hunks, or the encoding of the edit after its checksum
}

const (
	removal = iota
	newValue
	edit
	difference
	changeKinds

	withMeta = 4
)

const (
	// leastEdited is the length from which values are sent as edits.
	leastEdited = 128
	// header is the number of bytes at the start of a body that may change apart from the rest, because counts are there.
	header = 40
	// maxValue bounds the numbers of an edit.
	maxValue = 1 << 31
)

// AppendRemoval appends the removal of an entry.
func AppendRemoval(b []byte, space uint8, name []byte) []byte {
	return AppendBytes(append(b, removal, space), name)
}

// AppendChange appends the change that stores head and body under a name. If the follower has the old value, and it is
// not nil, the change may be an edit.
func AppendChange(b []byte, space uint8, name []byte, meta *[16]byte, old, head, body []byte) []byte {
	if len(body) < leastEdited || len(old) < len(head)+header {
		b = appendEntry(b, newValue, space, name, meta)
		return append(append(binary.AppendUvarint(b, uint64(len(head)+len(body))), head...), body...)
	}
	old = old[len(head):]
	start := header - delta.CommonEnd(old[:header], body[:header])
	was, is := old[start:], body[start:]
	n := delta.CommonStart(was, is)
	trailing := delta.CommonEnd(was[n:], is[n:])
	b = binary.LittleEndian.AppendUint32(appendEntry(b, edit, space, name, meta), editSum(head, body))
	b = AppendBytes(AppendBytes(b, head), body[:start])
	b = binary.AppendUvarint(b, uint64(n))
	return binary.AppendUvarint(AppendBytes(b, is[n:len(is)-trailing]), uint64(trailing))
}

// AppendDifference is AppendChange for followers that know differences. It also returns the hunks, which are a part of the
// result, or nil if the whole value is shorter.
func AppendDifference(b []byte, space uint8, name []byte, meta *[16]byte, old, head, body []byte) (_, hunks []byte) {
	from, size := len(b), len(head)+len(body)
	b = appendEntry(b, difference, space, name, meta)
	sumAt := len(b)
	b = binary.AppendUvarint(append(b, 0, 0, 0, 0), uint64(size))
	lengthAt := len(b)
	b, ok := delta.Append(append(b, 0), old, head, body, max(size-(lengthAt-sumAt), 0))
	if !ok {
		return AppendChange(b[:from], space, name, meta, nil, head, body), nil
	}
	binary.LittleEndian.PutUint32(b[sumAt:], editSum(nil, old))
	var length [binary.MaxVarintLen64]byte
	n := len(b) - lengthAt - 1
	b = slices.Replace(b, lengthAt, lengthAt+1, binary.AppendUvarint(length[:0], uint64(n))...)
	return b, b[len(b)-n:]
}

// appendEntry appends a change up to its value.
func appendEntry(b []byte, kind, space uint8, name []byte, meta *[16]byte) []byte {
	if *meta == [16]byte{} { // as that of a page is
		return AppendBytes(append(b, kind, space), name)
	}
	return append(AppendBytes(append(b, kind|withMeta, space), name), meta[:]...)
}

// editSum returns the checksum of a value with a head and a body.
func editSum(head, body []byte) uint32 {
	var sum uint64
	if len(head) > 0 {
		sum = xxh3.Hash(head)
	}
	for ; len(body) > 0; body = body[min(len(body), sumStep):] {
		sum = bits.RotateLeft64(sum, 1) ^ xxh3.Hash(body[:min(len(body), sumStep)])
	}
	return uint32(sum)
}

// sumStep bounds the bytes that are summed at once, because the scheduler cannot interrupt that.
const sumStep = 1 << 20

// Change reads a change.
func (r *Reader) Change(c *Change) {
	kind := r.Below(withMeta + changeKinds)
	if kind == removal|withMeta {
		r.fail()
	}
	*c = Change{} // then set each field, because a literal would be built elsewhere and copied
	c.Space = uint8(r.Below(128))
	c.Name = r.Bytes()
	c.kind = uint8(kind &^ withMeta)
	c.Removes = c.kind == removal
	if kind&withMeta != 0 {
		copy(c.Meta[:], r.take(len(c.Meta)))
	}
	switch c.kind {
	case newValue:
		c.data = r.Bytes()
		c.size = len(c.data)
	case difference:
		c.sum, c.size, c.data = r.fixed32(), r.Below(maxValue), r.Bytes()
	case edit:
		c.sum = r.fixed32()
		from := r.at
		e := r.edit()
		c.data = r.b[from:r.at]
		c.size = len(e.head) + len(e.start) + e.kept + len(e.middle) + e.trailing
	}
}

// editParts are the parts of an edit.
type editParts struct {
	head, start, middle []byte
	kept, trailing      int
}

func (r *Reader) edit() (e editParts) {
	e.head, e.start = r.Bytes(), r.Bytes()
	e.kept, e.middle, e.trailing = r.Below(maxValue), r.Bytes(), r.Below(maxValue)
	return e
}

// Edits reports whether Value needs the old value.
func (c *Change) Edits() bool { return c.kind >= edit }

// Hunks returns the hunks of a difference, or else nil.
func (c *Change) Hunks() []byte {
	if c.kind != difference {
		return nil
	}
	return c.data
}

// Value returns the new value. If Edits is true, it appends that to buf, and returns buf, too. ok is false if old is not
// the value that the change was made for.
func (c *Change) Value(old, buf []byte) (value, _ []byte, ok bool) {
	at := len(buf)
	switch c.kind {
	case difference:
		longer, err := delta.Apply(slices.Grow(buf, min(c.size, len(old)+len(c.data))), old, c.data)
		if err != nil {
			return nil, buf, false
		}
		return longer[at:], longer, len(longer)-at == c.size && editSum(nil, old) == c.sum
	case edit:
		r := NewReader(c.data)
		e := r.edit()
		from := len(e.head) + len(e.start)
		if from+e.kept+e.trailing > len(old) {
			return nil, buf, false
		}
		buf = append(append(append(buf, e.head...), e.start...), old[from:from+e.kept]...)
		buf = append(append(buf, e.middle...), old[len(old)-e.trailing:]...)
		value = buf[at:]
		return value, buf, editSum(e.head, value[len(e.head):]) == c.sum
	}
	return c.data, buf, true
}

// Size returns the length of the new value.
func (c *Change) Size() int { return c.size }
