package record

import "encoding/binary"

// PagedString is the type in the record of a string whose bytes are in pages outside of it. Such a record has format
// version 1, and its value is a Paging. Its CRC is that of the whole string, so Verify rejects it: no reader can take
// the Paging for the string.
const PagedString Type = 0x80

// Paging describes the pages of a string. Page n has the bytes from (n-1)·Page on. A page may be short or missing, and
// zeros stand for the bytes that it lacks.
type Paging struct {
	Name  uint64 // of the pages; it is not 0
	Size  int    // the length of the string
	Solid int    // the pages have all bytes below this offset, so a gap there is damage
	Page  int    // the length of a full page, at most MaxPage
}

// MaxPage is the greatest length of a page of a string, in bytes.
const MaxPage = 1<<16 - 1

// The encoding of a Paging is little-endian. An append to a solid string changes only one of its numbers.
//
//	0   Size          4 bytes
//	4   Size - Solid  4 bytes
//	8   Page          2 bytes
//	10  Name          8 bytes
const (
	pagingLen = 18
	maxPaged  = 1 << 30 // bounds Size
)

// Append appends the encoding of p.
func (p *Paging) Append(b []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(p.Size))
	b = binary.LittleEndian.AppendUint32(b, uint32(p.Size-p.Solid))
	b = binary.LittleEndian.AppendUint16(b, uint16(p.Page))
	return binary.LittleEndian.AppendUint64(b, p.Name)
}

// Decode decodes the value of a record of a paged string. After an error p is unchanged.
func (p *Paging) Decode(r *Record) error {
	b := r.Value
	if r.Type != PagedString || len(b) != pagingLen {
		return ErrFormat
	}
	size, sparse := binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[4:])
	page, name := binary.LittleEndian.Uint16(b[8:]), binary.LittleEndian.Uint64(b[10:])
	if size > maxPaged || sparse > size || page == 0 || name == 0 {
		return ErrFormat
	}
	p.Name = name
	p.Size = int(size)
	p.Solid = int(size - sparse)
	p.Page = int(page)
	return nil
}

// Next returns a number above those of all pages.
func (p *Paging) Next() uint64 { return uint64((p.Size+p.Page-1)/p.Page) + 1 }

// Fits reports whether the page that begins at an offset may have n bytes.
func (p *Paging) Fits(start, n int) bool {
	return n >= min(p.Page, p.Solid-start) && n <= min(p.Page, p.Size-start)
}
