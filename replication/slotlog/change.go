package slotlog

import (
	"bytes"
	"encoding/binary"

	"github.com/rldb/rldb/record"
)

// Change is the change of one entry of a slot. Followers store changes and run no commands, so commands may depend on
// chance and time.
//
// Its encoding is a kind (0 removal, 1 new value, 2 edit), the space and the name. Unless it is a removal, the meta
// follows, and the value or the edit. An edit is a checksum of the new value, its head, the start of its body, the
// number of bytes that stay as they are, new bytes, and the number of bytes that are kept of the old value's end.
type Change struct {
	Space   uint8
	Name    []byte
	Removes bool
	Meta    [16]byte

	edits               bool
	crc                 uint32
	head, start, middle []byte // start is the whole value, unless this is an edit
	kept, trailing      int
}

const (
	removal = iota
	newValue
	edit
	changeKinds
)

const (
	// leastEdited is the length from which values are sent as edits.
	leastEdited = 128
	// header is the number of bytes at the start of a body that are always sent, because counts are there.
	header = 40
	// maxValue bounds the numbers of an edit.
	maxValue = 1 << 31
)

// AppendRemoval appends the removal of an entry.
func AppendRemoval(b []byte, space uint8, name []byte) []byte {
	return AppendBytes(append(b, removal, space), name)
}

// AppendChange appends the change that stores head and body under a name. If the follower has the old value, and it is
// not nil, only the difference is appended.
func AppendChange(b []byte, space uint8, name []byte, meta *[16]byte, old, head, body []byte) []byte {
	from := len(head) + header
	if len(body) < leastEdited || len(old) < from {
		b = append(AppendBytes(append(b, newValue, space), name), meta[:]...)
		return append(append(binary.AppendUvarint(b, uint64(len(head)+len(body))), head...), body...)
	}
	was, is := old[from:], body[header:]
	n := commonStart(was, is)
	trailing := commonEnd(was[n:], is[n:])
	b = append(AppendBytes(append(b, edit, space), name), meta[:]...)
	b = binary.AppendUvarint(b, uint64(record.Checksum(body)^record.Checksum(head)))
	b = AppendBytes(AppendBytes(b, head), body[:header])
	b = binary.AppendUvarint(b, uint64(n))
	return binary.AppendUvarint(AppendBytes(b, is[n:len(is)-trailing]), uint64(trailing))
}

// step is the number of bytes that are compared at once.
const step = 64

func commonStart(a, b []byte) (n int) {
	most := min(len(a), len(b))
	for n+step <= most && bytes.Equal(a[n:n+step], b[n:n+step]) {
		n += step
	}
	for n < most && a[n] == b[n] {
		n++
	}
	return n
}

func commonEnd(a, b []byte) (n int) {
	most := min(len(a), len(b))
	for n+step <= most && bytes.Equal(a[len(a)-n-step:len(a)-n], b[len(b)-n-step:len(b)-n]) {
		n += step
	}
	for n < most && a[len(a)-n-1] == b[len(b)-n-1] {
		n++
	}
	return n
}

// Change reads a change.
func (r *Reader) Change(c *Change) {
	kind := r.Below(changeKinds)
	*c = Change{Space: uint8(r.Below(128)), Name: r.Bytes(), Removes: kind == removal, edits: kind == edit}
	if c.Removes {
		return
	}
	copy(c.Meta[:], r.take(len(c.Meta)))
	if !c.edits {
		c.start = r.Bytes()
		return
	}
	c.crc, c.head, c.start = uint32(r.Number()), r.Bytes(), r.Bytes()
	c.kept, c.middle, c.trailing = r.Below(maxValue), r.Bytes(), r.Below(maxValue)
}

// Edits reports whether Value needs the old value.
func (c *Change) Edits() bool { return c.edits }

// Value returns the new value. For an edit it appends that to buf, and returns buf, too. ok is false if old is not the
// value that the edit was made for.
func (c *Change) Value(old, buf []byte) (value, _ []byte, ok bool) {
	if !c.edits {
		return c.start, buf, true
	}
	at, from := len(buf), len(c.head)+len(c.start)
	if from+c.kept+c.trailing > len(old) {
		return nil, buf, false
	}
	buf = append(append(append(buf, c.head...), c.start...), old[from:from+c.kept]...)
	buf = append(append(buf, c.middle...), old[len(old)-c.trailing:]...)
	value = buf[at:]
	return value, buf, record.Checksum(value[len(c.head):])^record.Checksum(c.head) == c.crc
}

// Size returns the length of the new value.
func (c *Change) Size() int { return len(c.head) + len(c.start) + c.kept + len(c.middle) + c.trailing }
