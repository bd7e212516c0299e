package rdb

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
)

// A payload is a value or some libraries as a file has them, a version of two bytes, and a checksum.
const payloadFoot = 2 + 8

func appendNumber(b []byte, n uint64) []byte {
	switch {
	case n < 1<<6:
		return append(b, byte(n))
	case n < 1<<14:
		return append(b, 1<<6|byte(n>>8), byte(n))
	case n < 1<<32:
		return binary.BigEndian.AppendUint32(append(b, 0x80), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(b, 0x81), n)
}

func appendString(b, s []byte) []byte { return append(appendNumber(b, uint64(len(s))), s...) }

// append appends the encoding of v and its content. v must not be a module's.
func (v *Value) append(b []byte) []byte {
	b = append(b, [...]byte{
		String: asString, List: asList, Set: asSet, SortedSet: asSortedSet, Hash: asHash, Stream: asStream2, Library: opLibrary,
	}[v.Type])
	switch v.Type {
	case Stream:
		return v.Log.append(b)
	case Hash:
		b = appendNumber(b, uint64(len(v.Items)/2))
	case List, Set, SortedSet:
		b = appendNumber(b, uint64(len(v.Items)))
	}
	for i, x := range v.Items {
		b = appendString(b, x)
		if v.Type == SortedSet {
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(v.Scores[i]))
		}
	}
	return b
}

// Dump returns the payload of a value, as DUMP does, or that of some libraries, as FUNCTION DUMP does.
func Dump(values ...*Value) (b []byte) {
	version := uint16(9) // Redis 5 reads that
	for _, v := range values {
		b = v.append(slices.Grow(b, v.Size()+2*payloadFoot))
		if v.Type == Stream || v.Type == Library {
			version = written
		}
	}
	b = binary.LittleEndian.AppendUint16(b, version)
	return binary.LittleEndian.AppendUint64(b, checksum(0, b))
}

// open checks the end of a payload, and returns a reader of the rest.
func open(payload []byte) (*bytes.Reader, error) {
	n := len(payload) - payloadFoot
	if n < 0 || binary.LittleEndian.Uint16(payload[n:]) > newest ||
		binary.LittleEndian.Uint64(payload[n+2:]) != checksum(0, payload[:n+2]) {
		return nil, ErrPayload
	}
	return bytes.NewReader(payload[:n]), nil
}

// Restore returns the value in a payload of DUMP. It leaves out the fields of a hash that have expired at now, in Unix ms.
func Restore(payload []byte, now int64) (Value, error) {
	r, err := open(payload)
	if err != nil {
		return Value{}, err
	}
	in := input{r: r}
	v := in.value(in.byte(), now)
	if r.Len() > 0 {
		in.fail("bytes follow the value")
	}
	return v, in.err
}

// RestoreLibraries returns the texts in a payload of FUNCTION DUMP.
func RestoreLibraries(payload []byte) (texts []string, err error) {
	r, err := open(payload)
	if err != nil {
		return nil, err
	}
	in := input{r: r}
	for r.Len() > 0 && in.err == nil {
		if in.byte() != opLibrary {
			in.fail("it has something else than libraries")
		}
		texts = append(texts, string(in.string()))
	}
	return texts, in.err
}
