package bitcask

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/rldb/rldb/engine"
)

// A hint file lists the entries of a segment without their values, in order. docs/internals/bitcask.md describes
// its format, to the byte.

const (
	hintMagic  = "rldbhnt1"
	hintHead   = len(hintMagic) + 4 + 8 + 4
	hintEnd    = 16 // number of entries, size of the segment
	blockHead  = 8
	blockBytes = 64 << 10
	hintWindow = 1 << 20 // bytes that are read at once
)

// errHint means that a hint cannot be used. The segment is read instead.
var errHint = errors.New("bitcask: hint file")

// hint is an entry of a hint file.
type hint struct {
	kind   kind
	spaced bool // the name begins with the number of the space
	slot   uint16
	off    int64
	value  uint32 // length
	key    []byte // meta and name of a put, name of a delete
}

func (h *hint) end() int64 {
	head := h.entryHead()
	return h.off + head.size()
}

func (h *hint) entryHead() entryHead {
	return entryHead{kind: h.kind, spaced: h.spaced, name: uint32(len(h.name())), value: h.value}
}

// name returns the name, with the number of the space if there is one.
func (h *hint) name() []byte {
	if h.kind == kindPut {
		return h.key[metaSize:]
	}
	return h.key
}

// keyLength returns the length of the key as it is stored.
func (h *hint) keyLength() uint64 {
	if h.spaced {
		return uint64(len(h.key)) | spaceBit
	}
	return uint64(len(h.key))
}

// hasSpace reports whether the space of the entry exists.
func (h *hint) hasSpace() bool {
	_, _, ok := splitName(h.name(), h.spaced)
	return ok
}

// engineKey returns the key of the entry in the index.
func (h *hint) engineKey() engine.Key {
	space, name, _ := splitName(h.name(), h.spaced)
	return engine.Key{Slot: h.slot, Space: space, Hash: engine.Hash(name), Name: name}
}

// hintWriter writes the hint file of a segment.
type hintWriter struct {
	file    File
	seed    uint32
	block   []byte // starts with room for its head
	last    int64  // end of the last entry
	count   uint64
	size    int64     // of the file
	written func(int) // called with the number of bytes of each write
	err     error
}

func newHintWriter(f File, s *segment, written func(int)) *hintWriter {
	w := &hintWriter{file: f, seed: s.crcSeed, last: headerSize, written: written}
	w.write(appendHintHead(nil, s))
	w.block = make([]byte, blockHead, blockBytes)
	return w
}

func appendHintHead(b []byte, s *segment) []byte {
	b = append(b, hintMagic...)
	b = binary.LittleEndian.AppendUint32(b, s.Number)
	b = binary.LittleEndian.AppendUint64(b, s.Salt)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func (w *hintWriter) write(b []byte) {
	if w.err != nil {
		return
	}
	n, err := w.file.Write(b)
	w.size += int64(n)
	w.written(n)
	w.err = err
}

func (w *hintWriter) add(h *hint) {
	b := binary.LittleEndian.AppendUint16(w.block, uint16(h.kind)<<kindBits|h.slot)
	b = binary.AppendUvarint(b, uint64(h.off-w.last))
	b = binary.AppendUvarint(b, h.keyLength())
	b = binary.AppendUvarint(b, uint64(h.value))
	w.block = append(b, h.key...)
	w.last = h.end()
	w.count++
	if len(w.block) >= blockBytes-1024 {
		w.flush()
	}
}

// flush ends a block.
func (w *hintWriter) flush() {
	payload := w.block[blockHead:]
	binary.LittleEndian.PutUint32(w.block, uint32(len(payload)))
	binary.LittleEndian.PutUint32(w.block[4:], crc32.Update(w.seed, castagnoli, payload))
	w.write(w.block)
	w.block = w.block[:blockHead]
}

// finish completes the file and makes it durable.
func (w *hintWriter) finish(segmentSize int64) error {
	if len(w.block) > blockHead {
		w.flush()
	}
	b := binary.LittleEndian.AppendUint32(nil, 0)
	end := binary.LittleEndian.AppendUint64(nil, w.count)
	end = binary.LittleEndian.AppendUint64(end, uint64(segmentSize))
	b = binary.LittleEndian.AppendUint32(b, crc32.Update(w.seed, castagnoli, end))
	w.write(append(b, end...))
	if w.err != nil {
		return w.err
	}
	return w.file.Sync()
}

// readHintFile passes the entries of the segment's hint file to apply: see readHint.
func (s *segment) readHintFile(disk FS, apply func(*hint) error) error {
	f, err := disk.Open(s.hintName(), false)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it is only read
	size, err := f.Size()
	if err != nil {
		return err
	}
	s.hint.Store(size)
	return readHint(f, size, s, nil, apply)
}

// readHint passes each entry of a hint file to apply. Before that, it passes a few entries at a time
// to ahead, unless ahead is nil. If it fails with errHint, apply may have received the first entries.
func readHint(f io.ReaderAt, size int64, s *segment, ahead func([]hint), apply func(*hint) error) error {
	r := bufio.NewReaderSize(io.NewSectionReader(f, 0, size), hintWindow)
	head := make([]byte, hintHead)
	if _, err := io.ReadFull(r, head); err != nil {
		return fmt.Errorf("%w: too short", errHint)
	}
	if string(head) != string(appendHintHead(nil, s)) {
		return fmt.Errorf("%w: not of this segment", errHint)
	}
	p := hintParser{last: headerSize, segmentSize: s.size.Load(), ahead: ahead, apply: apply}
	var block []byte
	for left := size - int64(hintHead); ; {
		var head [blockHead]byte
		if _, err := io.ReadFull(r, head[:]); err != nil {
			return fmt.Errorf("%w: cut off", errHint)
		}
		n, crc := int64(binary.LittleEndian.Uint32(head[:])), binary.LittleEndian.Uint32(head[4:])
		end := n == 0
		if end {
			n = hintEnd
		}
		left -= blockHead + n
		if left < 0 {
			return fmt.Errorf("%w: cut off", errHint)
		}
		if int64(cap(block)) < n {
			block = make([]byte, n)
		}
		block = block[:n]
		if _, err := io.ReadFull(r, block); err != nil || crc32.Update(s.crcSeed, castagnoli, block) != crc {
			return fmt.Errorf("%w: damaged block", errHint)
		}
		if end {
			count, segmentSize := binary.LittleEndian.Uint64(block), binary.LittleEndian.Uint64(block[8:])
			if left != 0 || count != p.count || segmentSize != uint64(p.segmentSize) {
				return fmt.Errorf("%w: incomplete", errHint)
			}
			return nil
		}
		if err := p.block(block); err != nil {
			return err
		}
	}
}

// hintParser parses the blocks of a hint file.
type hintParser struct {
	last        int64 // end of the last entry
	segmentSize int64
	count       uint64
	ahead       func([]hint)
	apply       func(*hint) error
	hints       [lookAhead]hint
}

// lookAhead is the number of keys that are looked up together.
const lookAhead = 16

func (p *hintParser) block(b []byte) error {
	for len(b) > 0 {
		hints := p.hints[:0]
		for len(b) > 0 && len(hints) < lookAhead {
			h, rest, ok := p.parse(b)
			if !ok || h.end() > p.segmentSize {
				return fmt.Errorf("%w: damaged entry", errHint)
			}
			p.last, b = h.end(), rest
			hints = append(hints, h)
		}
		if p.ahead != nil {
			p.ahead(hints)
		}
		for i := range hints {
			p.count++
			if err := p.apply(&hints[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// parse parses the first entry of b.
func (p *hintParser) parse(b []byte) (h hint, rest []byte, ok bool) {
	if len(b) < 2 {
		return h, nil, false
	}
	tag := binary.LittleEndian.Uint16(b)
	h.kind, h.slot = kind(tag>>kindBits), tag&(1<<kindBits-1)
	b = b[2:]
	var nums [3]uint64
	for i := range nums {
		v, w := binary.Uvarint(b)
		if w <= 0 || v > 1<<62 {
			return h, nil, false
		}
		nums[i], b = v, b[w:]
	}
	skip, key, value := nums[0], nums[1]&^spaceBit, nums[2]
	h.spaced = nums[1]&spaceBit != 0
	if skip > uint64(p.segmentSize) || key > uint64(len(b)) || value > engine.MaxValue ||
		h.kind == kindPut && key < uint64(metaSize) || h.kind == kindBatch {
		return h, nil, false
	}
	h.off, h.value, h.key = p.last+int64(skip), uint32(value), b[:key]
	return h, b[key:], h.hasSpace()
}
