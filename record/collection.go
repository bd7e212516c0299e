package record

import "encoding/binary"

// The types of values besides String. How their bodies are encoded is up to package collection.
const (
	Hash Type = iota + 1
	List
	Set
	SortedSet
	Stream
)

// Collection is the record of a value that is not a string.
type Collection struct {
	Type     Type
	HLC      HLC   // the time of the last change
	ExpireAt int64 // Unix time in ms; 0 means no expiry
	Body     []byte
}

// Format version 3, little-endian:
//
//	0   format version
//	1   type
//	2   flags: hasExpiry
//	3   HLC     8 bytes
//	11  expiry  8 bytes, only with hasExpiry
//	..  the body
const (
	versionCollection  = 3
	collectionHead     = 11
	collectionHeadFull = collectionHead + 8
)

// AppendCollectionHead appends the encoding of c up to its body.
func AppendCollectionHead(b []byte, c *Collection) []byte {
	var flags byte
	if c.ExpireAt != 0 {
		flags = hasExpiry
	}
	b = append(b, versionCollection, byte(c.Type), flags)
	b = binary.LittleEndian.AppendUint64(b, uint64(c.HLC))
	if c.ExpireAt != 0 {
		b = binary.LittleEndian.AppendUint64(b, uint64(c.ExpireAt))
	}
	return b
}

// DecodeCollection decodes a record of version 3. The body refers to b.
func DecodeCollection(b []byte) (c Collection, err error) {
	if len(b) < collectionHead || b[0] != versionCollection || b[2]&^hasExpiry != 0 || b[1] == byte(String) {
		return Collection{}, ErrFormat
	}
	c.Type, c.HLC, c.Body = Type(b[1]), HLC(binary.LittleEndian.Uint64(b[3:])), b[collectionHead:]
	if b[2]&hasExpiry != 0 {
		if len(b) < collectionHeadFull {
			return Collection{}, ErrFormat
		}
		c.ExpireAt, c.Body = int64(binary.LittleEndian.Uint64(b[collectionHead:])), b[collectionHeadFull:]
		if c.ExpireAt <= 0 {
			return Collection{}, ErrFormat
		}
	}
	return c, nil
}
