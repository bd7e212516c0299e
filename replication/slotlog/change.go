package slotlog

import (
	"encoding/binary"
	"math/bits"

	"github.com/zeebo/xxh3"
)

// Change is the change of one entry of a slot. Followers store changes and run no commands, so commands may depend on
// chance and time.
//
// Its encoding is a kind (0 removal, 1 new value, 2 edit; 4 more if it has a meta), the space and the name. Unless it is a
// removal, the meta follows if it is not zero, and the value or the edit. An edit is a checksum of the new value, its
// head, the start of its body, the number of bytes that stay as they are, new bytes, and the number of bytes that are
// kept of the old value's end.
type Change struct {
	Space   uint8
	Name    []byte
	Removes bool
	Meta    [16]byte

	edits               bool
	sum                 uint32
	head, start, middle []byte // start is the whole value, unless this is an edit
	kept, trailing      int
}

const (
	removal = iota
	newValue
	edit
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
// not nil, only the difference is appended.
func AppendChange(b []byte, space uint8, name []byte, meta *[16]byte, old, head, body []byte) []byte {
	if len(body) < leastEdited || len(old) < len(head)+header {
		b = appendEntry(b, newValue, space, name, meta)
		return append(append(binary.AppendUvarint(b, uint64(len(head)+len(body))), head...), body...)
	}
	old = old[len(head):]
	start := header - commonEnd(old[:header], body[:header])
	was, is := old[start:], body[start:]
	n := commonStart(was, is)
	trailing := commonEnd(was[n:], is[n:])
	b = binary.LittleEndian.AppendUint32(appendEntry(b, edit, space, name, meta), editSum(head, body))
	b = AppendBytes(AppendBytes(b, head), body[:start])
	b = binary.AppendUvarint(b, uint64(n))
	return binary.AppendUvarint(AppendBytes(b, is[n:len(is)-trailing]), uint64(trailing))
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

const (
	// sumStep bounds the bytes that are summed at once, because the scheduler cannot interrupt that.
	sumStep = 1 << 20
	// step is the number of bytes that are compared at once, before words are.
	step = 32
)

// sameStep reports whether a and b are equal. It needs no call and one branch, unlike ==.
func sameStep(a, b *[step]byte) bool {
	le := binary.LittleEndian
	return (le.Uint64(a[:])^le.Uint64(b[:]))|(le.Uint64(a[8:])^le.Uint64(b[8:]))|
		(le.Uint64(a[16:])^le.Uint64(b[16:]))|(le.Uint64(a[24:])^le.Uint64(b[24:])) == 0
}

// commonStart returns the number of equal bytes at the start of a and b.
func commonStart(a, b []byte) (n int) {
	most := min(len(a), len(b))
	a, b = a[:most], b[:most]
	for n+step <= most && sameStep((*[step]byte)(a[n:]), (*[step]byte)(b[n:])) {
		n += step
	}
	for ; n+8 <= most; n += 8 {
		if x := binary.LittleEndian.Uint64(a[n:n+8]) ^ binary.LittleEndian.Uint64(b[n:n+8]); x != 0 {
			return n + bits.TrailingZeros64(x)/8
		}
	}
	for n < most && a[n] == b[n] {
		n++
	}
	return n
}

// commonEnd returns the number of equal bytes at the end of a and b.
func commonEnd(a, b []byte) int {
	most := min(len(a), len(b))
	a, b = a[len(a)-most:], b[len(b)-most:]
	n := most // the bytes from here on are equal
	for n >= step && sameStep((*[step]byte)(a[n-step:]), (*[step]byte)(b[n-step:])) {
		n -= step
	}
	for ; n >= 8; n -= 8 {
		if x := binary.LittleEndian.Uint64(a[n-8:n]) ^ binary.LittleEndian.Uint64(b[n-8:n]); x != 0 {
			return most - n + bits.LeadingZeros64(x)/8
		}
	}
	for n > 0 && a[n-1] == b[n-1] {
		n--
	}
	return most - n
}

// Change reads a change.
func (r *Reader) Change(c *Change) {
	kind := r.Below(withMeta + changeKinds)
	hasMeta := kind&withMeta != 0
	kind &^= withMeta
	if kind == changeKinds || kind == removal && hasMeta {
		r.fail()
	}
	*c = Change{} // then set each field, because a literal would be built elsewhere and copied
	c.Space = uint8(r.Below(128))
	c.Name = r.Bytes()
	c.Removes = kind == removal
	c.edits = kind == edit
	if c.Removes {
		return
	}
	if hasMeta {
		copy(c.Meta[:], r.take(len(c.Meta)))
	}
	if !c.edits {
		c.start = r.Bytes()
		return
	}
	c.sum, c.head, c.start = r.fixed32(), r.Bytes(), r.Bytes()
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
	return value, buf, editSum(c.head, value[len(c.head):]) == c.sum
}

// Size returns the length of the new value.
func (c *Change) Size() int { return len(c.head) + len(c.start) + c.kept + len(c.middle) + c.trailing }
