package bitcask

import (
	"errors"

	"github.com/rldb/rldb/engine"
)

// fetched is a value that was read from a location.
type fetched struct {
	loc      location
	have     bool
	fromFile bool     // and not from the tail
	segment  *segment // kept open while loc must be read
	value    []byte
	err      error
	buf      []byte
	encoded  [maxLocation]byte // the new location
}

// fromTail copies the value from the tail if it is there. It copies a borrowed value only if borrowed
// is true.
func (v *fetched) fromTail(w *wal, s *segment, k *engine.Key, borrowed bool) {
	n := putSize(nameSize(k), v.loc.value)
	if v.loc.off+n <= s.size.Load() {
		return
	}
	v.buf, v.have = w.fromTail(s, v.loc.off, int(n), v.buf, borrowed)
	v.fromFile = false
	if v.have {
		v.value = v.buf[entryHeadSize+metaSize+nameSize(k):]
	}
}

// fromCache copies the value from the cache. It returns false if it is not there.
func (v *fetched) fromCache(c *cache, s *segment, k *engine.Key) bool {
	n := int(putSize(nameSize(k), v.loc.value))
	if n > cachedEntry {
		return false
	}
	if cap(v.buf) < n {
		v.buf = make([]byte, n)
	}
	v.buf = v.buf[:n]
	if !c.get(v.loc, v.buf) {
		return false
	}
	value, err := s.check(v.buf, v.loc.off, k)
	if err != nil {
		return false // reading the file reports the damage
	}
	v.value, v.have, v.fromFile = value, true, true
	return true
}

// read reads the value from the file. If cached is true and it would have to wait, it returns false.
func (v *fetched) read(s *segment, k *engine.Key, cached bool) bool {
	v.value, v.buf, v.err = s.read(v.loc, k, v.buf, cached)
	if errors.Is(v.err, errNotCached) {
		v.err = nil
		return false
	}
	v.have, v.fromFile = true, true
	return true
}

// fetch reads the value with no slot locked. If cached is true and it would have to wait, it returns
// false. If a borrowed value cannot be written, fetch does not read it: the next look finds it in the
// tail.
func (v *fetched) fetch(w *wal, k *engine.Key, cached bool) bool {
	unwritten := func() bool { return v.loc.off+putSize(nameSize(k), v.loc.value) > v.segment.size.Load() }
	if unwritten() {
		if cached {
			return false
		}
		_ = w.flush()
		if unwritten() {
			return true
		}
	}
	return v.read(v.segment, k, cached)
}

// doneReading lets go of the segment of a value that was fetched, and reports damage.
func (e *Engine) doneReading(v *fetched) {
	if v.err != nil {
		e.report(Problem{File: v.segment.name, Offset: v.loc.off, What: v.err.Error()})
	}
	v.segment.release()
	v.segment = nil
}
