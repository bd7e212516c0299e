package peer

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"time"
)

// A frame is a header and a payload:
//
//	4 bytes  length of the payload
//	1 byte   format: 2
//	1 byte   kind
//	2 bytes  zero
//	8 bytes  number of the call, chosen by the caller
//	8 bytes  a time of the caller's clock of ages, in ns. Of a call: when its oldest record was read, or 0 if it has
//	         none. Of a ping: when the last pong came, or 0 if there was none. Of a pong: no time, but the
//	         sender's timeout, or 0 if it does not tell. Of others 0.
//	4 bytes  CRC-32C of the header up to here and of the payload
//
// All numbers are big-endian.
const (
	frameFormat = 2
	headerSize  = 28
	crcAt       = headerSize - 4
)

// kind says what a frame is.
type kind byte

const (
	kindCall    kind = 1 + iota
	kindAnswer       // the payload is the handler's result
	kindFailure      // the payload is the text of the handler's error
	kindBusy         // the call was not passed to the handler
	kindPing
	kindPong // the payload is the result of ServerOptions.Tell; empty in version 0.1
	kindEnd  // not a kind
)

type frame struct {
	kind    kind
	id      uint64
	stamp   time.Duration
	payload []byte
}

var errFrame = errors.New("peer: malformed frame")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// appendFrame computes the checksum in dst, because an array on the stack would escape to the heap.
func appendFrame(dst []byte, f frame) []byte {
	from := len(dst)
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(f.payload)))
	dst = append(dst, frameFormat, byte(f.kind), 0, 0)
	dst = binary.BigEndian.AppendUint64(dst, f.id)
	dst = binary.BigEndian.AppendUint64(dst, uint64(f.stamp))
	dst = append(dst, 0, 0, 0, 0)
	dst = append(dst, f.payload...)
	h := dst[from:]
	binary.BigEndian.PutUint32(h[crcAt:], frameSum(h, h[headerSize:]))
	return dst
}

func frameSum(header, payload []byte) uint32 {
	sum := crc32.Update(0, castagnoli, header[:crcAt])
	return crc32.Update(sum, castagnoli, payload)
}

const (
	// firstAllocation is the memory that a payload gets at first. It grows as the bytes arrive, so a large length alone
	// takes no more.
	firstAllocation = 64 << 10
	// Payloads up to smallPayload share slabs of memory. A reference to one of them keeps its slab.
	smallPayload = 1 << 10
	slabSize     = 16 << 10
	// readBuffer is the size of the read buffer.
	readBuffer = 64 << 10
)

// frameReader reads the frames of one connection.
type frameReader struct {
	r     *bufio.Reader
	limit int    // bytes of a payload
	slab  []byte // free memory for small payloads

	// The current frame, if begun is set. Its header was read.
	begun   bool
	kind    kind
	id      uint64
	stamp   time.Duration
	size    int
	payload []byte // grows as bytes arrive
	at      int    // number of bytes that have arrived
	sum     uint32 // of the header
	want    uint32

	lends bool    // payloads are in buffers, which the caller may give back
	lent  *[]byte // that of the last frame, or nil
}

func newFrameReader(r io.Reader, limit int) *frameReader {
	return &frameReader{r: bufio.NewReaderSize(r, readBuffer), limit: limit}
}

// next reads the next frame. The caller may keep the payload. After an error that means that nothing has arrived yet
// (isEmpty), the next call continues.
func (fr *frameReader) next() (frame, error) {
	if !fr.begun {
		if err := fr.header(); err != nil {
			return frame{}, err
		}
	}
	for fr.at < fr.size {
		if fr.at == len(fr.payload) {
			fr.payload = append(fr.payload, make([]byte, min(fr.size-fr.at, fr.at))...)
		}
		n, err := fr.r.Read(fr.payload[fr.at:])
		fr.at += n
		if err != nil {
			return frame{}, inFrame(err)
		}
	}
	f := frame{fr.kind, fr.id, fr.stamp, fr.payload}
	fr.begun, fr.payload = false, nil
	if fr.want != crc32.Update(fr.sum, castagnoli, f.payload) {
		return frame{}, fmt.Errorf("%w: checksum does not match", errFrame)
	}
	return f, nil
}

// header reads a frame's header and allocates its payload.
func (fr *frameReader) header() error {
	h, err := fr.r.Peek(headerSize)
	if err != nil {
		if len(h) > 0 {
			err = inFrame(err)
		}
		return err
	}
	size := binary.BigEndian.Uint32(h)
	fr.kind, fr.id, fr.at = kind(h[5]), binary.BigEndian.Uint64(h[8:]), 0
	fr.stamp = time.Duration(binary.BigEndian.Uint64(h[16:]))
	switch {
	case h[4] != frameFormat:
		return fmt.Errorf("%w: format %d", errFrame, h[4])
	case fr.kind < kindCall || fr.kind >= kindEnd:
		return fmt.Errorf("%w: kind %d", errFrame, fr.kind)
	case h[6] != 0 || h[7] != 0:
		return fmt.Errorf("%w: reserved bytes are set", errFrame)
	case uint64(size) > uint64(fr.limit):
		return fmt.Errorf("%w: %d bytes, of at most %d", errFrame, size, fr.limit)
	}
	fr.want = binary.BigEndian.Uint32(h[crcAt:])
	fr.sum = crc32.Update(0, castagnoli, h[:crcAt])
	fr.r.Discard(headerSize)
	fr.begun, fr.size = true, int(size)
	fr.lent = nil
	if fr.lends && fr.size > 0 {
		fr.lent = takeBuffer(fr.size)
		if fr.lent != nil {
			fr.payload = *fr.lent
			return nil
		}
	}
	if fr.size > smallPayload {
		fr.payload = make([]byte, min(fr.size, firstAllocation))
		return nil
	}
	if len(fr.slab) < fr.size {
		fr.slab = make([]byte, slabSize)
	}
	fr.payload, fr.slab = fr.slab[:fr.size:fr.size], fr.slab[fr.size:]
	return nil
}

// inFrame converts an error in the middle of a frame.
func inFrame(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// buffered reports whether a whole frame has arrived, so that next will not wait.
func (fr *frameReader) buffered() bool {
	n := fr.r.Buffered()
	if n < headerSize {
		return false
	}
	h, err := fr.r.Peek(headerSize)
	return err == nil && uint64(n-headerSize) >= uint64(binary.BigEndian.Uint32(h))
}
