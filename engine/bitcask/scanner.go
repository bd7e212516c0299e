package bitcask

import (
	"fmt"
	"hash/crc32"
	"io"
)

// state says how much of an item is readable.
type state uint8

const (
	intact     state = iota
	badValue         // the key is known, but the value is damaged
	badKey           // the lengths are known, but the key is damaged
	unreadable       // no entry was found until the end of the item
)

func (s state) String() string {
	return [...]string{"intact", "damaged value", "damaged key", "unreadable bytes"}[s]
}

// item is an entry of a segment, or some unreadable bytes, from off to end.
type item struct {
	entryHead
	off, end int64
	state    state
	skipped  bool   // only the head was checked: see scanner.skip
	spoiled  bool   // the value was written with a wrong checksum: see entry
	key      []byte // meta and name, or name; valid until the next item
}

// hasHint reports whether a hint file lists the item.
func (it *item) hasHint() bool {
	return it.kind < kindBatch && (it.state == intact || it.state == badValue)
}

func (it *item) hint() *hint {
	return &hint{kind: it.kind, spaced: it.spaced, slot: it.slot, off: it.off, value: it.value, key: it.key}
}

// scanner reads a segment from front to back. It reads no more than the file contains, whatever the
// lengths in it say. After damage it continues at the next intact head and key.
type scanner struct {
	file io.ReaderAt
	size int64
	seed uint32
	off  int64                // of the next item
	pace func(n int) error    // called before each read; may be nil
	skip func(off int64) bool // reports whether the value at off need not be read; may be nil

	window []byte // the bytes of the file from start on
	start  int64
	sparse bool // the last item was a large value that was skipped
}

const (
	windowSize = 256 << 10
	// After skipping sparseSkip bytes or more, the scanner reads only sparseWindow, because it may skip the next value too.
	sparseSkip   = 16 << 10
	sparseWindow = 512
)

// scanner returns a scanner for the segment.
func (s *segment) scanner() *scanner {
	return &scanner{file: s.file, size: s.size.Load(), seed: s.crcSeed, off: headerSize}
}

// each passes the items of the segment to visit. If torn is true, it stops at the torn end. It returns the
// offset where it has stopped.
func (s *segment) each(torn bool, visit func(*item) error) (end int64, err error) {
	sc := s.scanner()
	for {
		it, ok, err := sc.next()
		if err != nil || !ok {
			return sc.size, err
		}
		if torn {
			if torn, err := sc.isTorn(&it, s.synced); torn || err != nil {
				return it.off, err
			}
		}
		if err := visit(&it); err != nil {
			return it.off, err
		}
	}
}

// peek returns n bytes at off, which are within the file. They are valid until the next peek.
func (s *scanner) peek(off int64, n int) ([]byte, error) {
	if off >= s.start && off+int64(n) <= s.start+int64(len(s.window)) {
		return s.window[off-s.start:][:n], nil
	}
	window := windowSize
	if s.sparse {
		window = sparseWindow
	}
	want := int(min(int64(max(n, window)), s.size-off))
	if cap(s.window) < want {
		s.window = make([]byte, want)
	}
	s.window, s.start = s.window[:want], off
	if s.pace != nil {
		if err := s.pace(want); err != nil {
			s.window = s.window[:0]
			return nil, err
		}
	}
	if _, err := s.file.ReadAt(s.window, off); err != nil {
		s.window = s.window[:0]
		return nil, fmt.Errorf("reading %d bytes at offset %d: %w", want, off, err)
	}
	return s.window[:n], nil
}

// next returns the next item. It returns false at the end.
func (s *scanner) next() (it item, ok bool, err error) {
	if s.off >= s.size {
		return item{}, false, nil
	}
	it = item{off: s.off, end: s.size, state: unreadable}
	h, valid, err := s.head(s.off)
	s.sparse = false
	switch {
	case err != nil:
		return it, false, err
	case !valid:
		it.end, err = s.resync(s.off + 1)
		if err != nil {
			return it, false, err
		}
	case s.off+h.size() <= s.size:
		it.entryHead, it.end = h, s.off+h.size()
		it.skipped = h.kind == kindPut && s.skip != nil && s.skip(s.off)
		if it.skipped {
			it.state, s.sparse = intact, h.size() >= sparseSkip
			break
		}
		it.state, err = s.body(&it)
		if err != nil {
			return it, false, err
		}
	}
	s.off = it.end
	return it, true, nil
}

// head reads the head of an entry at off, if there is one.
func (s *scanner) head(off int64) (h entryHead, ok bool, err error) {
	if s.size-off < entryHeadSize {
		return entryHead{}, false, nil
	}
	b, err := s.peek(off, entryHeadSize)
	if err != nil {
		return entryHead{}, false, err
	}
	h, ok = parseHead(b, s.seed, off)
	return h, ok, nil
}

// body checks the key and the value of an item.
func (s *scanner) body(it *item) (state, error) {
	if n := it.end - it.off; n <= windowSize { // read it all at once
		if _, err := s.peek(it.off, int(n)); err != nil {
			return unreadable, err
		}
	}
	at, n := it.off+entryHeadSize, int(it.valueBytes())
	crc := uint32(0)
	for at += it.keyBytes(); n > 0; {
		part := min(n, windowSize)
		b, err := s.peek(at, part)
		if err != nil {
			return unreadable, err
		}
		crc = crc32.Update(crc, castagnoli, b)
		at, n = at+int64(part), n-part
	}
	// The key comes last, because it must stay in the window.
	key, err := s.peek(it.off+entryHeadSize, int(it.keyBytes()))
	if err != nil {
		return unreadable, err
	}
	it.key = key
	switch {
	case crc32.Checksum(key, castagnoli) != it.keyCRC || it.spaced && !it.hint().hasSpace():
		return badKey, nil
	case crc != it.valCRC:
		it.spoiled = crc == ^it.valCRC
		return badValue, nil
	}
	return intact, nil
}

// resync returns the offset of the first entry at or after off, or the end of the file.
func (s *scanner) resync(off int64) (int64, error) {
	for ; off+entryHeadSize <= s.size; off++ {
		h, ok, err := s.head(off)
		if err != nil {
			return 0, err
		}
		if !ok || off+h.size() > s.size {
			continue
		}
		key, err := s.peek(off+entryHeadSize, int(h.keyBytes()))
		if err != nil {
			return 0, err
		}
		if crc32.Checksum(key, castagnoli) == h.keyCRC {
			return off, nil
		}
	}
	return s.size, nil
}

// isTorn reports whether the torn end of a segment begins with an item. Such an item is damaged, or
// it is an incomplete batch, and it was never durable. synced is the offset up to which everything
// was. If it is unknown, the end is torn if nothing intact follows.
func (s *scanner) isTorn(it *item, synced int64) (bool, error) {
	probe := *s
	probe.window, probe.start = nil, 0
	end := it.end
	switch {
	case it.kind == kindBatch && it.state == intact:
		end = it.off + entryHeadSize + int64(it.value)
		batch := probe
		batch.size = min(end, s.size) // it reads no more than the batch
		complete, err := batch.hasBatch(it, end)
		if complete || err != nil {
			return false, err
		}
	case it.state == intact, it.spoiled:
		return false, nil
	}
	switch {
	case synced > 0:
		return it.off >= synced, nil
	case it.state == unreadable:
		return it.end == s.size, nil
	case end >= s.size:
		return true, nil
	}
	next, err := probe.resync(end)
	return next == s.size, err
}

// hasBatch reports whether all entries of a batch are intact. They extend up to end.
func (s *scanner) hasBatch(batch *item, end int64) (bool, error) {
	if end > s.size {
		return false, nil
	}
	n := uint32(0)
	for s.off = batch.end; s.off < end; n++ {
		it, ok, err := s.next()
		if err != nil || !ok || it.state != intact || it.kind == kindBatch {
			return false, err
		}
	}
	return n == batch.name && s.off == end, nil
}

// readHeader reads the header of a segment, and returns the number of its invalid copies.
func readHeader(f io.ReaderAt, size int64) (h header, bad int, err error) {
	b := make([]byte, min(size, headerSize))
	if _, err := f.ReadAt(b, 0); err != nil && len(b) > 0 {
		return h, 2, err
	}
	h, bad = parseHeader(b)
	return h, bad, nil
}
