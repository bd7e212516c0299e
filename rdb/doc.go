// Package rdb reads and writes the formats in which Redis stores values: RDB files of versions 1 to 12, and the payloads
// of DUMP. It writes version 10, that of Redis 7.0. It is pure: it must not know engines, commands or connections.
//
// Invariants:
//   - Memory grows with the bytes that were read, never with a length that they only announce.
//   - Malformed input is an error that wraps ErrFormat, never a panic.
package rdb
