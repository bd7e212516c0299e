package transfer

import (
	"bufio"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"io"
	"slices"
)

// An index has the keys of a back-up in their order, compressed with gzip. Each is its database, cursor, version and the
// length of its name as varints, and the name.

func (k *listed) append(b []byte) []byte {
	for _, n := range [...]int64{int64(k.database), k.cursor, k.version, int64(len(k.name))} {
		b = binary.AppendVarint(b, n)
	}
	return append(b, k.name...)
}

var errIndex = errors.New("the index is damaged")

// indexReader reads an index. The zero one has no keys.
type indexReader struct {
	in   *bufio.Reader // nil at the end
	next *listed       // was read and not taken
}

func newIndexReader(r io.Reader) (*indexReader, error) {
	z, err := gzip.NewReader(r)
	if err != nil {
		return nil, errors.Join(errIndex, err)
	}
	return &indexReader{in: bufio.NewReader(z)}, nil
}

func (r *indexReader) read() error {
	if _, err := r.in.Peek(1); err == io.EOF {
		r.in = nil
		return nil
	}
	var n [4]int64
	var err error
	for i := 0; i < len(n) && err == nil; i++ {
		n[i], err = binary.ReadVarint(r.in)
	}
	var name []byte
	for left := n[3]; left > 0 && err == nil; left -= readBytes {
		at, part := len(name), int(min(left, readBytes))
		name = slices.Grow(name, part)[:at+part]
		_, err = io.ReadFull(r.in, name[at:])
	}
	if err != nil || n[0] < 0 || n[0] >= databases {
		return errors.Join(errIndex, err)
	}
	r.next = &listed{database: int(n[0]), cursor: n[1], version: n[2], name: string(name)}
	return nil
}

// before returns the next keys that come before end, at most so many.
func (r *indexReader) before(end listed, most int) (keys []listed, err error) {
	for len(keys) < most {
		if r.next == nil && r.in != nil {
			err = r.read()
		}
		if r.next == nil || r.next.compare(end) >= 0 {
			break
		}
		keys, r.next = append(keys, *r.next), nil
	}
	return keys, err
}
