package resp

import (
	"math"
	"slices"
	"strconv"

	"github.com/tidwall/redcon"
)

// Writer encodes replies in the client's protocol version. If RESP2 lacks a type, the reply has the
// form that Redis uses there.
//
// If a reply would make the buffer exceed max, the Writer drops it and remembers this. The session
// then closes the client, because its output would be incomplete.
type Writer struct {
	buf     []byte
	proto   int8 // 2 or 3
	tooLong bool
	max     int
	pool    *bufferPool // from which buf grows; nil unless only the Writer refers to buf
}

// NewWriter returns a Writer for protocol version 2 or 3 that appends to buf.
func NewWriter(proto int, buf []byte) *Writer {
	return &Writer{buf: buf, proto: int8(proto), max: math.MaxInt}
}

// Proto returns the protocol version, 2 or 3.
func (w *Writer) Proto() int { return int(w.proto) }

// Len returns the number of bytes written.
func (w *Writer) Len() int { return len(w.buf) }

// TooLong reports whether a reply was dropped. The client is then closed.
func (w *Writer) TooLong() bool { return w.tooLong }

// Bytes returns what was written so far. It is valid until the next call.
func (w *Writer) Bytes() []byte { return w.buf }

// Truncate removes everything after the first n bytes.
func (w *Writer) Truncate(n int) { w.buf = w.buf[:n] }

// Hoist moves all bytes after offset from to offset mark. It is for the head of a reply that is
// known only after the body is written.
func (w *Writer) Hoist(mark, from int) {
	head := append(make([]byte, 0, 32), w.buf[from:]...)
	copy(w.buf[mark+len(head):], w.buf[mark:from])
	copy(w.buf[mark:], head)
}

// room reports whether n more bytes are allowed.
func (w *Writer) room(n int) bool {
	if len(w.buf)+n > w.max {
		w.tooLong = true
	}
	return !w.tooLong
}

// Raw appends encoded bytes. They may be a part of what was written.
func (w *Writer) Raw(b []byte) {
	if w.room(len(b)) {
		old := w.moveToPooled(len(b))
		w.buf = append(w.buf, b...)
		w.release(old)
	}
}

// OK writes +OK.
func (w *Writer) OK() {
	if w.room(2) {
		w.buf = append(w.buf, "+OK\r\n"...)
	}
}

// Status writes a simple string. Line ends in it become spaces.
func (w *Writer) Status(s string) {
	if w.room(len(s)) {
		w.buf = redcon.AppendString(w.buf, s)
	}
}

// Error writes an error. The text must begin with its code, such as "ERR".
func (w *Writer) Error(s string) {
	if w.room(len(s)) {
		w.buf = redcon.AppendError(w.buf, s)
	}
}

// Int writes an integer.
func (w *Writer) Int(n int64) {
	if w.room(24) {
		w.buf = redcon.AppendInt(w.buf, n)
	}
}

// Bulk writes a binary-safe string.
func (w *Writer) Bulk(b []byte) {
	n, from := len(b), len(w.buf)
	if n >= 100 || from+n+16 > min(cap(w.buf), w.max) || w.tooLong {
		w.anyBulk(b)
		return
	}
	// Most strings are short, and a reply may have thousands of them.
	to, head := w.buf[from:from+n+7], 4
	to[0], to[1] = '$', '0'+byte(n)
	if n >= 10 {
		to[1], to[2], head = '0'+byte(n/10), '0'+byte(n%10), 5
	}
	to[head-2] = '\r'
	to[head-1] = '\n'
	to[head+n] = '\r'
	to[head+n+1] = '\n'
	w.buf = w.buf[:from+head+n+2]
	copy(to[head:], b)
}

func (w *Writer) anyBulk(b []byte) {
	if w.room(len(b) + 16) {
		w.growFromPool(len(b) + 32)
		if len(b) > copyStep {
			w.largeBulk(b)
			return
		}
		if len(b) > bufferSize {
			// Otherwise the bytes after this string could make it grow again.
			w.buf = slices.Grow(w.buf, len(b)+32)
		}
		if n := len(w.buf); n > bufferSize && n < 16*copyStep && cap(w.buf)-n < len(b)+16 {
			w.buf = slices.Grow(w.buf, n) // append would copy a long reply more often
		}
		w.buf = redcon.AppendBulk(w.buf, b)
	}
}

// growFromPool makes room for n more bytes, if that takes a buffer of a size that the pool has.
func (w *Writer) growFromPool(n int) { w.release(w.moveToPooled(n)) }

// moveToPooled is growFromPool, but it returns the previous buffer, or nil if it keeps that.
func (w *Writer) moveToPooled(n int) (old []byte) {
	need := len(w.buf) + n
	if need <= max(cap(w.buf), leastPooled/2) || w.pool == nil || poolIndex(need) == len(w.pool) {
		return nil
	}
	old = w.buf
	w.buf = append(w.pool.get(need), old...)
	return old
}

// release gives a result of moveToPooled to the pool.
func (w *Writer) release(old []byte) {
	if old != nil {
		w.pool.put(old)
	}
}

// copyStep is the number of bytes that are copied at once. The scheduler cannot interrupt a copy,
// nor the clearing in slices.Grow. Meanwhile no other goroutine can use this processor, and none
// can run at all if the garbage collector wants to stop them.
const copyStep = 1 << 20

// appendPart must not be inlined into the loops that call it. Goroutines are interrupted at the
// beginning of a function; a loop that only copies could not be interrupted.
//
//go:noinline
func appendPart(to, part []byte) []byte { return append(to, part...) }

func (w *Writer) largeBulk(b []byte) {
	if need := len(w.buf) + len(b) + 32; need > cap(w.buf) {
		was := w.buf
		w.buf = make([]byte, 0, max(need, cap(was)+cap(was)/4))
		for part := range slices.Chunk(was, copyStep) {
			w.buf = appendPart(w.buf, part)
		}
	}
	w.buf = append(w.buf, '$')
	w.buf = strconv.AppendInt(w.buf, int64(len(b)), 10)
	w.buf = append(w.buf, '\r', '\n')
	for ; len(b) > 0; b = b[min(len(b), copyStep):] { // with an iterator, callers of Bulk would have to allocate b
		w.buf = appendPart(w.buf, b[:min(len(b), copyStep)])
	}
	w.buf = append(w.buf, '\r', '\n')
}

// BulkString writes a binary-safe string.
func (w *Writer) BulkString(s string) {
	if w.room(len(s) + 16) {
		w.buf = redcon.AppendBulkString(w.buf, s)
	}
}

// BulkInt writes an integer as a bulk string.
func (w *Writer) BulkInt(n int64) {
	if w.room(32) {
		w.buf = redcon.AppendBulkInt(w.buf, n)
	}
}

// Null writes a missing value.
func (w *Writer) Null() {
	if w.proto == 3 {
		w.buf = append(w.buf, "_\r\n"...)
		return
	}
	w.buf = redcon.AppendNull(w.buf)
}

// NullArray writes a missing array.
func (w *Writer) NullArray() {
	if w.proto == 3 {
		w.Null()
		return
	}
	w.buf = append(w.buf, "*-1\r\n"...)
}

// Array writes the header of an array of n elements, which must follow.
func (w *Writer) Array(n int) {
	if w.room(24) {
		w.buf = redcon.AppendArray(w.buf, n)
	}
}

// Map writes the header of a map of n pairs, which must follow. In RESP2 it is an array of 2n
// elements.
func (w *Writer) Map(n int) { w.aggregate('%', n, 2*n) }

// Set writes the header of a set of n elements, which must follow. In RESP2 it is an array.
func (w *Writer) Set(n int) { w.aggregate('~', n, n) }

// Push writes the header of an out-of-band message of n elements, which must follow. In RESP2 it is
// an array.
func (w *Writer) Push(n int) { w.aggregate('>', n, n) }

// aggregate writes the header of a type that RESP2 lacks. There it is an array of n2 elements.
func (w *Writer) aggregate(kind byte, n, n2 int) {
	if w.proto == 3 {
		w.head(kind, n)
		return
	}
	w.Array(n2)
}

// Bool writes a boolean, in RESP2 the integer 1 or 0.
func (w *Writer) Bool(b bool) {
	switch {
	case w.proto == 3 && b:
		w.buf = append(w.buf, "#t\r\n"...)
	case w.proto == 3:
		w.buf = append(w.buf, "#f\r\n"...)
	case b:
		w.Int(1)
	default:
		w.Int(0)
	}
}

// Double writes a floating-point number, in RESP2 as a bulk string.
func (w *Writer) Double(f float64) {
	s := strconv.FormatFloat(f, 'g', 17, 64)
	if short := strconv.FormatFloat(f, 'g', -1, 64); len(short) < len(s) {
		s = short
	}
	if w.proto != 3 {
		w.BulkString(s)
		return
	}
	if w.room(40) {
		w.buf = append(w.buf, ',')
		w.buf = append(w.buf, s...)
		w.buf = append(w.buf, '\r', '\n')
	}
}

// BigNumber writes an integer of any size, in RESP2 as a bulk string. digits has no line break.
func (w *Writer) BigNumber(digits string) {
	if w.proto != 3 {
		w.BulkString(digits)
		return
	}
	if w.room(len(digits) + 3) {
		w.buf = append(w.buf, '(')
		w.buf = append(w.buf, digits...)
		w.buf = append(w.buf, '\r', '\n')
	}
}

// Attributes writes the header of n attributes of the next value. Each is a name and a value, which must
// follow. Only RESP3 has them.
func (w *Writer) Attributes(n int) { w.head('|', n) }

// Verbatim writes a text for people, in RESP2 as a bulk string. format has three letters: "txt" or
// "mkd".
func (w *Writer) Verbatim(format, text string) {
	if w.proto != 3 {
		w.BulkString(text)
		return
	}
	if w.room(len(text) + 24) {
		w.head('=', len(text)+4)
		w.buf = append(w.buf, format...)
		w.buf = append(w.buf, ':')
		w.buf = append(w.buf, text...)
		w.buf = append(w.buf, '\r', '\n')
	}
}

func (w *Writer) head(kind byte, n int) {
	if w.room(24) {
		w.buf = append(w.buf, kind)
		w.buf = strconv.AppendInt(w.buf, int64(n), 10)
		w.buf = append(w.buf, '\r', '\n')
	}
}
