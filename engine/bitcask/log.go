package bitcask

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// wal appends entries to the newest segment. An entry is in the tail, in memory, until flush writes
// it.
//
// A goroutine may take mu while it holds the lock of a slot, or writing. It must not take writing
// while it holds the lock of a slot.
type wal struct {
	fs       FS
	dir      string
	limit    int64 // size of a complete segment
	segments *segments
	ledger   *ledger
	health   *engine.Health
	format   *engine.Format
	log      *slog.Logger
	number   atomic.Uint32 // the highest number of a segment so far

	unsettled  atomic.Int64  // complete segments that are not durable yet
	wake       engine.Signal // wakes the syncer
	quit       chan struct{} // ends the syncer
	assess     func()        // makes the keeper look at the disk use, without waiting for it
	wakeKeeper func()        // names or segments have become durable
	borrowed   atomic.Int64  // chunks of the tail that refer to their callers' memory

	linked atomic.Bool // see mayEdit

	writing sync.Mutex // held during a write(2)

	mu struct {
		sync.Mutex
		active *segment // the newest one, or nil before the first entry
		size   int64    // its size, including its part of the tail
		tail   []chunk
		first  int // chunks that are being written: nothing may be appended to them
		spare  []byte

		appended engine.Position
		written  engine.Position
		durable  engine.Position
		dirty    []*segment // written to since their last fsync, in order
		rotated  []*segment // complete, but not durable yet
		named    bool       // a file was created since the last fsync of the directory

		link link // for the start of the active segment, until it is appended

		syncPoint engine.Position // end of the last sync point
		unmarked  bool            // the active segment does not start with a sync point
		synced    bool            // an fsync has covered it

		waiters  []waiter
		policy   engine.Fsync
		unlooked int64 // bytes written since the last call of assess
	}

	fsyncs      atomic.Int64
	lastFsyncNs atomic.Int64 // duration of the last fsync
}

// chunk is a part of the tail that belongs to one segment. If borrowed is not empty, the chunk
// consists of these entries, and buf is nil: see borrow.go.
type chunk struct {
	segment      *segment
	from         int64 // offset of the first byte
	buf          []byte
	borrowed     []entry
	borrowedSize int64 // in the file
}

// assessPerSegment is the number of calls of assess while a segment is written. What is written makes
// as much dead in other segments.
const assessPerSegment = 16

// maxSpare is the size of the largest buffer that is kept for the next chunk. That of a full tail fits.
const maxSpare = 8 << 20

// fail refuses writes until the engine is opened again. No fsync will cover the end of the log any
// more, so it may be lost. fail first creates two files that report this to
// the next start, and then returns the error to callers.
func (w *wal) fail(cause error) error {
	if w.health.Broken() == nil {
		engine.NoteFault(w.fs, w.log, w.dir, engine.LossFile, faultName)
	}
	return w.health.Break(cause)
}

// append appends entries, which are valid together or not at all. It sets their offsets, and returns
// their segment and the position after them. The caller has their slots locked. If borrow is true,
// the log refers to the entries until the caller calls giveBack.
func (w *wal) append(entries []entry, borrow bool) (*segment, engine.Position) {
	total, hints := int64(0), int64(0)
	for i := range entries {
		h := entries[i].entryHead()
		total += h.size()
		if h.kind != kindEdits {
			hints += hintSize(&h)
		}
	}
	batch := entryHead{kind: kindBatch, name: uint32(len(entries)), value: uint32(total)}
	if len(entries) > 1 {
		total += entryHeadSize
	}
	m := &w.mu
	m.Lock()
	defer m.Unlock()
	if m.active == nil || m.size+total > w.limit && m.size > headerSize {
		w.rotate()
	}
	w.addSyncPoint()
	w.addLink()
	var c *chunk
	if borrow {
		m.tail = append(m.tail, chunk{segment: m.active, from: m.size, borrowed: entries, borrowedSize: total})
		w.borrowed.Add(1)
	} else {
		c = w.lastChunk()
	}
	off := m.size
	if len(entries) > 1 {
		if !borrow {
			c.buf = appendHead(c.buf, &batch, m.active.crcSeed, off)
		}
		off += entryHeadSize
	}
	for i := range entries {
		entries[i].off = off
		if !borrow {
			c.buf = appendEntry(c.buf, &entries[i], m.active.crcSeed)
		}
		off += entries[i].size()
		switch entries[i].kind {
		case kindPut:
			m.active.values.Add(1)
		case kindEdits:
			m.active.pinned.Store(true)
		default:
			m.active.markers.Add(entries[i].size())
		}
	}
	m.size = off
	m.appended += engine.Position(total)
	w.ledger.pending.Add(total)
	m.active.owed.Add(hints)
	w.ledger.owed.Add(hints)
	return m.active, m.appended
}

// rotate starts a new segment. The caller must hold mu. The first write creates the file.
func (w *wal) rotate() {
	m := &w.mu
	n := w.number.Add(1)
	s := newSegment(w.dir, header{Number: n, Lo: n, Hi: n, Cleaned: n, Salt: newSalt()})
	s.inLog, s.base = true, m.appended
	w.segments.change(s, nil)
	if m.active != nil {
		if w.format.Edits() {
			m.link = link{m.active.Number, m.size}
		}
		m.rotated = append(m.rotated, m.active)
		w.unsettled.Store(int64(len(m.rotated)))
		w.wake.Send() // because complete segments are synced at once
	}
	m.active, m.size, m.unmarked = s, headerSize, false
	m.tail = append(m.tail, chunk{segment: s, buf: appendHeader(w.takeSpare(), &s.header)})
	m.appended += engine.Position(headerSize)
	w.ledger.pending.Add(headerSize)
}

// openNumber returns the number of the active segment. If the caller has a slot locked, the index has
// all entries of that slot that are in lower segments.
func (w *wal) openNumber() uint32 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.mu.active != nil {
		return w.mu.active.Number
	}
	return w.number.Load() + 1
}

// end returns the position after the last entry.
func (w *wal) end() engine.Position {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.mu.appended
}

func newSalt() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	return binary.LittleEndian.Uint64(b[:])
}

// lastChunk returns the chunk to append to. The caller must hold mu.
func (w *wal) lastChunk() *chunk {
	m := &w.mu
	if len(m.tail) == m.first || m.tail[len(m.tail)-1].borrowed != nil {
		m.tail = append(m.tail, chunk{segment: m.active, from: m.size, buf: w.takeSpare()})
	}
	return &m.tail[len(m.tail)-1]
}

func (w *wal) takeSpare() []byte {
	b := w.mu.spare
	w.mu.spare = nil
	return b[:0]
}

// fromTail copies the entry at off, which has n bytes, into buf if it is in the tail. It copies a
// borrowed entry only if borrowed is true.
func (w *wal) fromTail(s *segment, off int64, n int, buf []byte, borrowed bool) ([]byte, bool) {
	m := &w.mu
	m.Lock()
	defer m.Unlock()
	for i := range m.tail {
		c := &m.tail[i]
		if c.segment == s && off >= c.from && off < c.from+c.size() {
			if c.borrowed != nil {
				return c.entry(off, buf, borrowed)
			}
			at := int(off - c.from)
			return append(buf[:0], c.buf[at:at+n]...), true
		}
	}
	return buf, false
}

// flush writes everything that is in the tail when it is called.
func (w *wal) flush() error { return w.flushTail(true) }

// flushSmall is like flush, but leaves a borrowed transaction and everything after it to callers that
// may wait. (It may still write one if a transaction borrows between its two checks.)
func (w *wal) flushSmall() error {
	if w.borrowed.Load() > 0 {
		return w.health.Refusal()
	}
	return w.flushTail(false)
}

func (w *wal) flushTail(borrowed bool) error {
	if w.ledger.pending.Load() == 0 {
		return w.health.Refusal()
	}
	w.mu.Lock()
	want := w.mu.appended
	w.mu.Unlock()
	w.writing.Lock()
	defer w.writing.Unlock()
	if err := w.health.Broken(); err != nil {
		return err
	}
	w.mu.Lock()
	if w.mu.written >= want { // the previous holder of the lock has written it
		w.mu.Unlock()
		return nil
	}
	w.mu.first = len(w.mu.tail)
	if !borrowed {
		if i := slices.IndexFunc(w.mu.tail, func(c chunk) bool { return c.borrowed != nil }); i >= 0 {
			w.mu.first = i
		}
	}
	w.mu.Unlock()
	return w.writeChunks()
}

// writeChunks writes the first chunks of the tail. The caller must hold writing.
func (w *wal) writeChunks() error {
	m := &w.mu
	for {
		m.Lock()
		if m.first == 0 {
			assess := m.unlooked >= w.limit/assessPerSegment
			if assess {
				m.unlooked = 0
			}
			m.Unlock()
			w.health.Resume()
			if assess {
				w.assess()
			}
			return nil
		}
		c := m.tail[0] // nobody else changes or removes it
		m.Unlock()
		created, err := w.writeChunk(&c)
		m.Lock()
		m.named = m.named || created
		if err != nil {
			m.first = 0 // the next flush writes the rest, and what is appended until then
			m.Unlock()
			return err
		}
		w.removeFirst(&c)
		m.Unlock()
	}
}

// removeFirst removes the first chunk, which has been written, from the tail. The caller must hold
// mu.
func (w *wal) removeFirst(c *chunk) {
	m := &w.mu
	n := c.size()
	c.segment.size.Add(n)
	m.written += engine.Position(n)
	m.unlooked += n
	w.ledger.disk.Add(n) // before it is no longer pending: see ledger.left
	w.ledger.pending.Add(-n)
	if c.borrowed != nil {
		w.borrowed.Add(-1)
	}
	m.tail = slices.Delete(m.tail, 0, 1)
	m.first--
	if c.buf != nil && cap(c.buf) <= maxSpare {
		m.spare = c.buf
	}
	if k := len(m.dirty); k == 0 || m.dirty[k-1] != c.segment {
		m.dirty = append(m.dirty, c.segment)
	}
}

// writeChunk appends the whole chunk to its file, or nothing. It reports whether it has created the
// file. If it fails, writes are refused until a later flush succeeds.
func (w *wal) writeChunk(c *chunk) (created bool, err error) {
	s := c.segment
	if s.file == nil {
		f, err := w.fs.Create(s.name)
		if err != nil {
			return false, w.health.Pause(err)
		}
		s.file, created = f, true
	}
	err = c.writeTo(s.file)
	if err == nil {
		return created, nil
	}
	// Some bytes may have been written. They must not stay before those of the next attempt.
	if size, sizeErr := s.file.Size(); sizeErr != nil || size != c.from {
		if cut := s.file.Truncate(c.from); cut != nil {
			return created, w.fail(errors.Join(err, cut))
		}
	}
	return created, w.health.Pause(err)
}
