package rdb

import (
	"fmt"
	"io"
	"math"
	"strconv"
)

// Reader reads the keys of an RDB file, one at a time.
type Reader struct {
	// Info has what the file has said of itself so far, such as "redis-ver". It has at most 64 names.
	Info map[string]string

	in       input
	now      func() int64
	version  int
	database int
}

const mostInfo = 64

// NewReader returns a Reader that reads exactly the bytes of the file from r, which should be buffered. now returns the
// time by which the fields of hashes expire, in Unix ms.
func NewReader(r io.Reader, now func() int64) *Reader {
	return &Reader{Info: map[string]string{}, in: input{r: r}, now: now}
}

// Begins reports whether some bytes are the beginning of an RDB file.
func Begins(b []byte) bool { return len(b) >= len(magic) && string(b[:len(magic)]) == magic }

func (r *Reader) head() {
	b := r.in.fixed(len(magic) + 4)
	r.version, _ = strconv.Atoi(string(b[len(magic):]))
	switch {
	case !Begins(b) || r.version < 1:
		r.in.fail("it begins with %q, not with %s and a version", b, magic)
	case r.version > newest:
		r.in.fail("it has version %d; versions 1 to %d can be read", r.version, newest)
	}
}

// Next returns the next key or library. After the last one it checks the checksum, and returns io.EOF.
func (r *Reader) Next() (*Key, error) {
	in, k := &r.in, new(Key)
	if in.at == 0 {
		r.head()
	}
	for in.err == nil {
		switch op := in.byte(); {
		case in.err != nil:
		case op == opEnd:
			r.end()
		case op == opLibrary:
			k.Value = Value{Type: Library, Items: [][]byte{in.string()}}
			return k, in.err
		case op >= opSlotSizes:
			r.note(op, k)
		default:
			k.Database, k.Name = r.database, in.string()
			k.Value = in.value(op, r.now())
			if in.err != nil {
				in.err = fmt.Errorf("key %.100q: %w", k.Name, in.err)
			}
			return k, in.err
		}
	}
	return nil, in.err
}

// note reads something that is no key. k is the key that will follow.
func (r *Reader) note(op byte, k *Key) {
	switch in := &r.in; op {
	case opExpireMs:
		k.ExpireAt = max(int64(in.uint64()), 1)
	case opExpireSeconds:
		k.ExpireAt = max(1000*signed(in.fixed(4)), 1)
	case opDatabase:
		r.database = int(min(in.number(), math.MaxInt32))
	case opInfo:
		if name, value := in.string(), in.string(); len(r.Info) < mostInfo {
			r.Info[string(name)] = string(value)
		}
	case opFrequency:
		in.byte()
	case opIdle:
		in.number()
	case opSizes:
		in.id()
	case opSlotSizes:
		in.number()
		in.id()
	case opModuleData:
		in.number()
		in.skipModule()
	case opOldLibrary:
		in.fail("it has functions of a release candidate of Redis 7.0")
	}
}

func (r *Reader) end() {
	if want := r.in.crc; r.version >= 5 {
		if got := r.in.uint64(); got != 0 && got != want { // 0 stands for none
			r.in.fail("the checksum is wrong")
		}
	}
	if r.in.err == nil {
		r.in.err = io.EOF
	}
}
