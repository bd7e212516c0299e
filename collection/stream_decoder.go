package collection

import "encoding/binary"

// streamDecoder decodes the body of a stream, or a part of it, from its start to its end. If the
// bytes are damaged, its methods panic with ErrFormat.
type streamDecoder struct{ rest []byte }

func (d *streamDecoder) uvarint() uint64 {
	if b := d.rest; len(b) > 0 && b[0] < 0x80 {
		d.rest = b[1:]
		return uint64(b[0])
	}
	n, size := binary.Uvarint(d.rest)
	d.skip(size)
	return n
}

func (d *streamDecoder) varint() int64 {
	n, size := binary.Varint(d.rest)
	d.skip(size)
	return n
}

// skip skips a number. size is not positive if there is none.
func (d *streamDecoder) skip(size int) {
	if size <= 0 {
		panic(ErrFormat)
	}
	d.rest = d.rest[size:]
}

// count decodes the number of things that follow.
func (d *streamDecoder) count() int {
	n := d.uvarint()
	if n > uint64(len(d.rest)) {
		panic(ErrFormat)
	}
	return int(n)
}

// item decodes the result of appendItem, which it refers to.
func (d *streamDecoder) item() []byte {
	n := d.count()
	item := d.rest[:n:n]
	d.rest = d.rest[n:]
	return item
}

// id decodes the result of appendID.
func (d *streamDecoder) id(base StreamID) StreamID {
	id := StreamID{base.Ms + d.uvarint(), d.uvarint()}
	if id.Ms == base.Ms {
		id.Seq += base.Seq
	}
	return id
}
