package rdb

import (
	"errors"
	"hash/crc64"
)

const (
	magic = "REDIS"
	// newest is the last version that is read, and written the one that is written.
	newest  = 12
	written = 10
)

// The first byte of a value says its type and its encoding.
const (
	asString = iota
	asList
	asSet
	asSortedText // scores as text
	asHash
	asSortedSet
	asOldModule // only its module can find its end
	asModule
	_
	asHashZipmap
	asListZiplist
	asIntset
	asSortedZiplist
	asHashZiplist
	asListZiplists
	asStream1
	asHashListpack
	asSortedListpack
	asListListpacks
	asStream2
	asSetListpack
	asStream3
	asExpiringHash1 // with expiries of fields
	asExpiringListpack1
	asExpiringHash2
	asExpiringListpack2
)

// Other first bytes in a file.
const (
	opSlotSizes = 244 + iota
	opLibrary
	opOldLibrary
	opModuleData
	opIdle
	opFrequency
	opInfo
	opSizes
	opExpireMs
	opExpireSeconds
	opDatabase
	opEnd
)

// Errors of reading. Test for them with errors.Is.
var (
	// ErrFormat means that the input is malformed, or of a kind that cannot be read.
	ErrFormat = errors.New("bad RDB data")
	// ErrPayload means that a payload has a wrong checksum, or too new a version.
	ErrPayload = errors.New("DUMP payload version or checksum are wrong")
)

// jones is the table of the CRC with Jones's polynomial, reflected.
var jones = crc64.MakeTable(0x95ac9329ac4bc9b5)

// checksum adds bytes to a CRC. Unlike those of package crc64, it begins and ends without an inversion.
func checksum(crc uint64, b []byte) uint64 { return ^crc64.Update(^crc, jones, b) }
