package collection

import (
	"bytes"
	"encoding/binary"
)

// index is a tree by key. What its methods return is valid until its next change.
type index struct {
	tree
	placed bool // the current place is still valid, so the next search can begin in its leaf
}

// search returns the offset of the first item of a leaf whose key is not less than key. near is 0, or the offset of an
// item that is probably that one, or the one before it.
func (p *page) search(key []byte, near int) (off int, found bool) {
	from := pageHead
	for i := 0; i < 2 && near > 0 && near < len(p.b); i++ {
		k, v, next := p.bounds(near)
		c := bytes.Compare(p.b[k:v], key)
		if c == 0 || c > 0 && near == from {
			return near, c == 0
		}
		if c > 0 {
			break
		}
		from, near = next, next
	}
	_, off = p.firstAfter(from, func(k, _ []byte) bool { return bytes.Compare(k, key) >= 0 })
	return off, off < len(p.b) && bytes.Equal(p.keyAt(off), key)
}

// locate moves to the item with a key, or to where it would be inserted.
func (x *index) locate(key []byte) (found bool) {
	at := &x.at
	if x.placed {
		at.off, found = at.leaf.search(key, at.off)
		if found || at.off > pageHead && at.off < len(at.leaf.b) || len(at.path) == 0 {
			return found
		}
	}
	x.placed = false
	x.top(at)
	x.down(at, func(p *page) int {
		return p.childFor(func(separator []byte) bool { return bytes.Compare(separator, key) > 0 })
	})
	at.off, found = at.leaf.search(key, 0)
	x.placed = true
	return found
}

// current returns the item at the current place.
func (x *index) current() (key, value []byte) {
	key, value, _ = x.at.leaf.view(x.at.off)
	return key, value
}

// get returns the value of a key.
func (x *index) get(key []byte) (value []byte, found bool) {
	if !x.locate(key) {
		return nil, false
	}
	_, value = x.current()
	return value, true
}

// from returns the first item whose key is not less than least. ok is false if there is none, or if its key does not
// begin with the first n bytes of least.
func (x *index) from(least []byte, n int) (key, value []byte, ok bool) {
	x.locate(least)
	if x.at.off == len(x.at.leaf.b) && !x.next(&x.at) {
		return nil, nil, false
	}
	key, value = x.current()
	if bytes.Compare(key, least) < 0 { // a caller would never come to an end
		panic(ErrFormat)
	}
	return key, value, bytes.HasPrefix(key, least[:n])
}

// upTo returns the greatest key that is not greater than most. There must be one.
func (x *index) upTo(most []byte) []byte {
	at := &x.at
	if x.locate(most) {
		return most
	}
	for d := len(at.path) - 1; at.off == pageHead; d-- {
		if d < 0 {
			panic(ErrFormat)
		}
		if s := &at.path[d]; s.off > pageHead {
			s.off, at.path = s.page.offset(s.page.index(s.off)-1), at.path[:d+1]
			at.leaf = x.child(s.page, s.off, d+1)
			x.down(at, (*page).lastChild)
			at.off = len(at.leaf.b)
		}
	}
	at.off = at.leaf.offset(at.leaf.index(at.off) - 1)
	key, _ := x.current()
	return key
}

// store sets the value of a key after locate, which has returned found.
func (x *index) store(key, value []byte, found bool) {
	added, fits := x.pages.next, x.at.leaf.fits(key, value)
	x.put(key, value, found)
	x.placed = x.placed && fits && x.pages.next == added // the leaf was not packed again, and no page was split
}

// set sets the value of a key.
func (x *index) set(key, value []byte) { x.store(key, value, x.locate(key)) }

// drop removes the item at the current place.
func (x *index) drop() {
	x.placed = false
	x.remove(1)
}

// delete removes a key, which must exist.
func (x *index) delete(key []byte) {
	if !x.locate(key) {
		panic(ErrFormat)
	}
	x.drop()
}

// deleteAll removes the keys that begin with a number.
func (x *index) deleteAll(number uint64) {
	var b [numberSize]byte
	prefix := appendNumber(b[:0], number)
	for {
		if _, _, ok := x.from(prefix, numberSize); !ok {
			return
		}
		n := int64(0)
		for leaf, off := x.at.leaf, x.at.off; off < len(leaf.b) && bytes.HasPrefix(leaf.keyAt(off), prefix); n++ {
			_, _, off = leaf.bounds(off)
		}
		x.placed = false
		x.remove(n)
	}
}

// The parts of keys are big-endian, so that they are ordered as numbers are.
const (
	numberSize = 6 // of a group or a consumer
	idKeySize  = numberSize + 16
)

func appendNumber(b []byte, n uint64) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint16(b, uint16(n>>32)), uint32(n))
}

// number decodes the result of appendNumber.
func (d *streamDecoder) number() uint64 {
	b := d.rest
	if len(b) < numberSize {
		panic(ErrFormat)
	}
	d.rest = b[numberSize:]
	return uint64(binary.BigEndian.Uint16(b))<<32 | uint64(binary.BigEndian.Uint32(b[2:]))
}

// appendIDKey appends the key of a pending entry of a group or a consumer.
func appendIDKey(b []byte, number uint64, id StreamID) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(appendNumber(b, number), id.Ms), id.Seq)
}

// idIn returns the ID in the result of appendIDKey.
func idIn(key []byte) StreamID {
	if len(key) != idKeySize {
		panic(ErrFormat)
	}
	return StreamID{binary.BigEndian.Uint64(key[numberSize:]), binary.BigEndian.Uint64(key[numberSize+8:])}
}
