package vm

import (
	"strings"
	"unsafe"

	"github.com/rldb/rldb/lua/internal/number"
)

const (
	maxRecent     = 16  // bytes of a string that NewString may share with an equal one
	longString    = 256 // bytes from which reading a string counts as more than one step
	maxNumberText = 24  // bytes of a formatted number
)

// NewString returns a copy of a string, and counts its memory. A value must never be a part of a longer string,
// because it would keep memory alive that the meter does not see.
func (m *Machine) NewString(s string) Value {
	n := len(s)
	m.Allocate(n)
	if n == 0 || n > maxRecent {
		return String(strings.Clone(s))
	}
	recent := &m.recent[uint8(n)*59+s[0]*7+s[n/2]*29+s[n-1]]
	if *recent != s {
		*recent = strings.Clone(s)
	}
	return String(*recent)
}

// NewBytes is NewString for bytes.
func (m *Machine) NewBytes(b []byte) Value {
	return m.NewString(unsafe.String(unsafe.SliceData(b), len(b)))
}

// Buffer builds a string in the machine's scratch memory, which the meter sees. Buffers nest: one that was begun later
// must be finished first. An error discards them.
type Buffer struct {
	m     *Machine
	start int
}

// Buffer returns an empty buffer.
func (m *Machine) Buffer() Buffer { return Buffer{m, len(m.scratch)} }

// Len returns the number of bytes that were written.
func (b Buffer) Len() int { return len(b.m.scratch) - b.start }

// room makes room for n more bytes.
func (b Buffer) room(n int) {
	if n > cap(b.m.scratch)-len(b.m.scratch) {
		b.m.growScratch(n)
	}
}

func (m *Machine) growScratch(n int) {
	used := len(m.scratch)
	spare := min(used+longString, m.limits.Memory/16+used/8)
	m.Allocate(used + n + spare - cap(m.scratch))
	m.scratch = append(make([]byte, 0, used+n+spare), m.scratch...)
}

// WriteString appends a string.
func (b Buffer) WriteString(s string) {
	b.room(len(s))
	b.m.steps -= len(s) >> 6
	b.m.scratch = append(b.m.scratch, s...)
}

// Write implements io.Writer.
func (b Buffer) Write(p []byte) (int, error) {
	b.WriteString(unsafe.String(unsafe.SliceData(p), len(p)))
	return len(p), nil
}

// Byte appends a byte.
func (b Buffer) Byte(c byte) {
	b.room(1)
	b.m.scratch = append(b.m.scratch, c)
}

// Extend appends n bytes, which the caller must fill in before the next write.
func (b Buffer) Extend(n int) []byte {
	b.room(n)
	used := len(b.m.scratch)
	b.m.scratch = b.m.scratch[:used+n]
	return b.m.scratch[used:]
}

// WriteNumber appends a number with at most 17 digits.
func (b Buffer) WriteNumber(f float64, digits int) {
	b.room(maxNumberText)
	b.m.steps -= 8
	b.m.scratch = number.Append(b.m.scratch, f, digits)
}

// WriteValue appends a string or a number. It returns false for other values.
func (b Buffer) WriteValue(v Value) bool {
	switch {
	case v.IsString():
		b.WriteString(v.text())
	case v.IsNumber():
		b.WriteNumber(v.Float(), 14)
	default:
		return false
	}
	return true
}

// Finish returns the string. The buffer must not be used afterwards.
func (b Buffer) Finish() Value {
	m := b.m
	text := m.scratch[b.start:]
	m.scratch = m.scratch[:b.start]
	if b.start == 0 && cap(m.scratch) > keptBytes<<4 {
		m.scratch = nil
	}
	return m.NewBytes(text)
}
