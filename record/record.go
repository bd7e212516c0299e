package record

import (
	"encoding/binary"
	"errors"
)

// Dot identifies a write by the actor that made it and the hybrid logical time at which it did
// (Preguiça et al., Dotted Version Vectors, 2012, section 4). No dot is issued twice, so equal dots
// mean the same write.
type Dot struct {
	Actor uint64
	HLC   HLC
}

// Type says how the values of a record merge.
type Type byte

// String is the type of plain values.
const String Type = 0

// Record is a stored value, either alone (format version 1) or as one of the values of a Versioned
// record. Value refers to the decoder's input.
type Record struct {
	Type     Type
	Dot      Dot
	ExpireAt int64 // Unix time in ms; 0 means no expiry
	CRC      uint32
	Cut      bool // the bytes of an expired value were removed; only in Versioned records
	Value    []byte
}

// Expired reports whether the value reads as absent at nowMilli.
func (r *Record) Expired(nowMilli int64) bool {
	return r.Cut || r.ExpireAt != 0 && r.ExpireAt <= nowMilli
}

// Errors of Decode. Test for them with errors.Is.
var (
	ErrFormat  = errors.New("record: unknown format")
	ErrCorrupt = errors.New("record: the value does not match its checksum")
)

// The format, version 1, little-endian:
//
//	0   format version
//	1   type
//	2   flags: hasExpiry
//	3   actor    8 bytes
//	11  HLC      8 bytes
//	19  CRC-32C  4 bytes, of the value
//	23  expiry   8 bytes, only with hasExpiry
//	..  the value
//
// The version vector of the record is only its dot. Records with other vectors use version 2
// (format.go), which this decoder rejects.
const (
	version   = 1
	hasExpiry = 1
	headLen   = 23

	// MaxHead is the greatest number of bytes that AppendHead appends.
	MaxHead = headLen + 8
)

// AppendHead appends the encoding of r up to its value.
func AppendHead(dst []byte, r *Record) []byte {
	var flags byte
	if r.ExpireAt != 0 {
		flags = hasExpiry
	}
	dst = append(dst, version, byte(r.Type), flags)
	dst = binary.LittleEndian.AppendUint64(dst, r.Dot.Actor)
	dst = binary.LittleEndian.AppendUint64(dst, uint64(r.Dot.HLC))
	dst = binary.LittleEndian.AppendUint32(dst, r.CRC)
	if flags&hasExpiry != 0 {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(r.ExpireAt))
	}
	return dst
}

// Decode decodes a record. It does not check the value's checksum: see Verify.
func Decode(b []byte) (r Record, err error) {
	err = r.Decode(b)
	if err != nil {
		return Record{}, err
	}
	return r, nil
}

// Decode is the function Decode without a copy of the result. After an error r has no meaning.
func (r *Record) Decode(b []byte) error {
	if len(b) < headLen || b[0] != version || b[2]&^hasExpiry != 0 {
		return ErrFormat
	}
	r.Type, r.ExpireAt, r.Cut = Type(b[1]), 0, false
	r.Dot.Actor = binary.LittleEndian.Uint64(b[3:])
	r.Dot.HLC = HLC(binary.LittleEndian.Uint64(b[11:]))
	r.CRC = binary.LittleEndian.Uint32(b[19:])
	r.Value = b[headLen:]
	if b[2]&hasExpiry != 0 {
		if len(b) < MaxHead {
			return ErrFormat
		}
		r.ExpireAt = int64(binary.LittleEndian.Uint64(b[headLen:]))
		if r.ExpireAt <= 0 {
			return ErrFormat
		}
		r.Value = b[MaxHead:]
	}
	return nil
}

// Verify returns ErrCorrupt if the value does not match its checksum.
func (r *Record) Verify() error {
	if Checksum(r.Value) != r.CRC {
		return ErrCorrupt
	}
	return nil
}
