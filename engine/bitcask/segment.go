package bitcask

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// segment is a file of the log.
type segment struct {
	header
	crcSeed uint32
	name    string // path of the data file

	// inLog is true if this process wrote the segment. Its first byte is at position base then.
	inLog bool
	base  engine.Position

	// file is set before size becomes greater than 0, and only read after that.
	file File
	size atomic.Int64 // bytes that are written to file
	hint atomic.Int64 // bytes of the hint file

	// values is the number of values in the segment. The index refers to live of them, whose
	// entries have liveBytes bytes. A change that makes a value dead is counted before the log has
	// it, and one that adds a value is counted after. So if values == live, no value is dead.
	values    atomic.Int64
	live      atomic.Int64
	liveBytes atomic.Int64
	markers   atomic.Int64 // bytes of the entries of deletes and drops
	dead      marks        // of the values
	owed      atomic.Int64 // bytes that the hint file of a segment of this process will have
	hasHint   bool         // used by the keeper only

	synced  int64       // used by recovery only: how much was durable, according to the sync points
	named   atomic.Bool // the name of the file is durable
	settled atomic.Bool // the segment is complete and durable
	damaged atomic.Bool // the key of some entry is unreadable, so the segment must stay as it is

	pinned atomic.Bool // values may depend on its edits, so it must not be merged: see checkpoint
	edited keyQueue    // the keys that it has made dirty

	refs atomic.Int64 // readers that hold no lock, plus 1 for the table of segments
}

const (
	dataSuffix = ".seg"
	hintSuffix = ".hint"
)

func newSegment(dir string, h header) *segment {
	s := &segment{header: h, crcSeed: h.seed(), name: filepath.Join(dir, segmentName(h.Number))}
	s.refs.Store(1)
	return s
}

func segmentName(number uint32) string { return fmt.Sprintf("%010d%s", number, dataSuffix) }

func (s *segment) hintName() string {
	return s.name[:len(s.name)-len(dataSuffix)] + hintSuffix
}

// acquire keeps the file open for a caller that holds no lock of a slot. It returns false if the
// segment has been removed.
func (s *segment) acquire() bool {
	for {
		n := s.refs.Load()
		if n == 0 {
			return false
		}
		if s.refs.CompareAndSwap(n, n+1) {
			return true
		}
	}
}

// release undoes acquire. The last call closes the file.
func (s *segment) release() {
	if s.refs.Add(-1) == 0 && s.file != nil {
		_ = s.file.Close() // everything that matters has been synced
	}
}

// addLive counts a value that the index now refers to. name is the result of nameSize.
func (s *segment) addLive(name int, value uint32) {
	s.live.Add(1)
	s.liveBytes.Add(putSize(name, value))
}

// removeLive undoes addLive. The caller also marks the value as dead: see marks.
func (s *segment) removeLive(name int, value uint32) {
	s.live.Add(-1)
	s.liveBytes.Add(-putSize(name, value))
}

// disk returns the size of the segment's files.
func (s *segment) disk() int64 { return s.size.Load() + s.hint.Load() }

// needed returns the part of disk, and of the future hint file, that live values need.
func (s *segment) needed() int64 {
	return s.liveBytes.Load() + s.hintShare(s.hint.Load()+s.owed.Load())
}

// hintShare returns the part of a hint file of the given size that live values need.
func (s *segment) hintShare(hint int64) int64 {
	live, values := s.live.Load(), s.values.Load()
	if values == 0 {
		return 0
	}
	return int64(float64(hint) * float64(live) / float64(values))
}

// needsNoMarkers reports whether the segment has no values that a delete marker hides.
func (s *segment) needsNoMarkers() bool {
	return s.values.Load() == s.live.Load() && !s.damaged.Load()
}

// corrupt returns the error for a damaged entry.
func (s *segment) corrupt(off int64, what string) error {
	return fmt.Errorf("%w: %s at offset %d of %s", engine.ErrCorrupt, what, off, s.name)
}

// check verifies the entry of a key, which is at off, and returns its value.
func (s *segment) check(b []byte, off int64, k *engine.Key) ([]byte, error) {
	h, ok := parseHead(b, s.crcSeed, off)
	if !ok || h.kind != kindPut || h.size() != int64(len(b)) {
		return nil, s.corrupt(off, "damaged header")
	}
	key := b[entryHeadSize : entryHeadSize+h.keyBytes()]
	space, name, _ := splitName(key[metaSize:], h.spaced)
	if crc32.Checksum(key, castagnoli) != h.keyCRC || h.slot != k.Slot || space != k.Space || !bytes.Equal(name, k.Name) {
		return nil, s.corrupt(off, "damaged key")
	}
	value := b[entryHeadSize+h.keyBytes():]
	if addCRC(0, value) != h.valCRC {
		return nil, s.corrupt(off, "damaged value")
	}
	return value, nil
}

// read reads the value of a key into buf, which grows if necessary. If cached is true and it would
// have to wait for the disk, it fails with errNotCached.
func (s *segment) read(l location, k *engine.Key, buf []byte, cached bool) (value, grown []byte, err error) {
	n := int(putSize(nameSize(k), l.value))
	if cap(buf) < n {
		buf = make([]byte, n)
	}
	buf = buf[:n]
	if cached {
		_, err = s.file.ReadCached(buf, l.off)
	} else {
		_, err = s.file.ReadAt(buf, l.off)
	}
	switch {
	case errors.Is(err, errNotCached):
		return nil, buf, err
	case err != nil:
		return nil, buf, fmt.Errorf("bitcask: reading offset %d of %s: %w", l.off, s.name, err)
	}
	value, err = s.check(buf, l.off, k)
	return value, buf, err
}

// segments is the table of all segments. Readers take no lock; a change replaces the table.
type segments struct {
	mu    sync.Mutex // held to change table
	table atomic.Pointer[map[uint32]*segment]
}

func (t *segments) all() map[uint32]*segment {
	if m := t.table.Load(); m != nil {
		return *m
	}
	return nil
}

// get returns the segment with a number. The caller has found the number in the index and still
// holds the lock of the entry's slot. So the segment exists, because a segment leaves the table only
// after the index no longer refers to it.
func (t *segments) get(number uint32) *segment { return t.all()[number] }

// ordered returns the segments in the order of the log.
func (t *segments) ordered() []*segment {
	return slices.SortedFunc(maps.Values(t.all()), byOrder)
}

// byOrder compares segments by their place in the log's order.
func byOrder(a, b *segment) int { return cmp.Compare(a.Lo, b.Lo) }

// change adds a segment, unless it is nil, and removes others.
func (t *segments) change(add *segment, remove []*segment) {
	t.mu.Lock()
	defer t.mu.Unlock()
	m := maps.Clone(t.all())
	if m == nil {
		m = map[uint32]*segment{}
	}
	if add != nil {
		m[add.Number] = add
	}
	for _, s := range remove {
		delete(m, s.Number)
	}
	t.table.Store(&m)
}
