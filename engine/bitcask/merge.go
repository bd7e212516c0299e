package bitcask

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/rldb/rldb/engine"
)

// merger copies a run of segments to a new one, which takes their place in the order of the log.
// Reads and writes continue.
type merger struct {
	keyTxn
	run     run
	out     *segment
	hints   *hintWriter
	buf     []byte // not yet written to out
	size    int64  // of out, with buf
	written int64  // bytes of out and its hint file

	origins origins // where the copied values came from

	// For Decide, which has found a value under the key, or not:
	found   bool
	hint    *hint    // the copy of the value, or nil if Decide changes nothing
	from    *segment // where it was copied from
	fromOff int64
}

var errDamaged = errors.New("bitcask: a segment is damaged and stays as it is")

// merge does a merge. Even if it fails or the process ends, either the run is valid or the new
// segment, never both and never neither.
func (k *keeper) merge(r run) error {
	e := k.e
	m := &merger{run: r}
	m.init(e, m)
	h := header{Lo: r.segments[0].Lo, Hi: r.segments[len(r.segments)-1].Hi, Cleaned: m.cleaned(), Salt: newSalt()}
	h.Number = e.wal.number.Add(1)
	m.out = newSegment(e.opts.Dir, h)
	err := m.write(k.pace)
	if err == nil {
		// The merge leaves out values that were overwritten. Before it removes them, the entries that
		// overwrite them must be as durable as they were.
		err = e.wal.sync()
	}
	if err != nil {
		return m.giveUp(err)
	}
	if err := m.publish(); err != nil {
		return e.wal.fail(err)
	}
	e.segments.change(m.out, nil)
	if err := m.move(); err != nil {
		return e.wal.fail(err)
	}
	e.figures.merges.Add(1)
	return m.removeRun()
}

// cleaned returns the number of the active segment. The delete markers in all lower segments have done
// their work when the copying begins: every value that they hide is marked as dead, and so left out.
// To be sure of that, cleaned waits for the transactions that have written a marker and not yet set
// the mark. If a drop is still accounting for its values, it returns the number of the last merge.
func (m *merger) cleaned() uint32 {
	open := m.e.wal.openNumber()
	if m.e.dropping.Load() == 0 { // a later drop has its entry in a higher segment
		m.e.index.Barrier()
		return open
	}
	return slices.MinFunc(m.run.segments, func(a, b *segment) int { return cmp.Compare(a.Cleaned, b.Cleaned) }).Cleaned
}

func (m *merger) temp() string     { return m.out.name + engine.TempSuffix }
func (m *merger) hintTemp() string { return m.out.hintName() + engine.TempSuffix }

// giveUp removes the unfinished files. The run has not changed, so writes continue, and the keeper
// tries again.
func (m *merger) giveUp(err error) error {
	if m.out.file != nil {
		_ = m.out.file.Close()
	}
	if m.hints != nil {
		_ = m.hints.file.Close()
	}
	_ = m.e.removeFiles([]string{m.temp(), m.hintTemp()}) // or else the next start does
	m.e.ledger.disk.Add(-m.written)
	return err
}

// write durably writes the new segment and its hint file, under temporary names.
func (m *merger) write(p *pace) (err error) {
	m.out.file, err = m.e.fs.Create(m.temp())
	if err != nil {
		return err
	}
	f, err := m.e.fs.Create(m.hintTemp())
	if err != nil {
		return err
	}
	m.buf = appendHeader(nil, &m.out.header)
	m.size = headerSize
	m.hints = newHintWriter(f, m.out, m.account)
	for _, s := range m.run.segments {
		if err := m.copySegment(s, p); err != nil {
			return err
		}
	}
	if err := m.flush(); err != nil {
		return err
	}
	m.out.size.Store(m.size)
	return errors.Join(m.out.file.Sync(), m.hints.finish(m.size))
}

// copySegment copies the entries of a segment that are still needed.
func (m *merger) copySegment(s *segment, p *pace) error {
	m.origins.begin()
	sc := s.scanner()
	sc.pace, sc.skip = p.take, s.dead.has
	for {
		it, ok, err := sc.next()
		if err != nil && !errors.Is(err, errQuit) {
			// Merges leave the segment alone from now on. That is no reason to refuse writes.
			s.damaged.Store(true)
			m.e.log.Error("cannot read a segment", "file", s.name, "error", err)
			return errDamaged
		}
		if err != nil || !ok {
			return err
		}
		m.e.reportItem(s, &it)
		if s.damaged.Load() {
			return errDamaged
		}
		if it.kind >= kindBatch || it.skipped || !m.needs(&it) {
			continue
		}
		if err := m.copyItem(sc, &it); err != nil {
			return err
		}
	}
}

// needs reports whether the new segment needs an item that is not marked as dead. A delete marker is
// not needed if its key has a value again. That value is newer, and has the same effect.
func (m *merger) needs(it *item) bool {
	switch {
	case it.kind == kindPut:
		return true
	case m.run.reap:
		return false
	case it.kind == kindDrop:
		return true
	}
	m.hint = nil
	_ = m.try(engine.Read, it.hint().engineKey()) // a read cannot fail
	return !m.found
}

// Decide is called by the index. It makes the index refer to the copy of a value, or marks the copy
// as dead if the value has died meanwhile.
func (m *merger) Decide(t *engine.Txn) {
	m.found = t.Old[0].Found
	h := m.hint
	if h == nil {
		return
	}
	loc, r := splitLocation(t.Old[0].Value)
	if !m.found || loc.segment != m.from.Number || loc.off != m.fromOff {
		m.e.marked.Add(m.out.dead.set(h.off))
		return
	}
	m.from.removeLive(len(h.name()), h.value)
	m.out.addLive(len(h.name()), h.value)
	t.New[0] = m.put(t.Old[0].Meta, location{off: h.off, segment: m.out.Number, value: h.value})
	t.New[0].Body, t.New[0].Cached, t.New[0].Varies = r, r.is(), r.is()
}

// copyItem copies an item as it is, with a damaged value, too. Only its head depends on its place.
func (m *merger) copyItem(sc *scanner, it *item) error {
	h := it.hint()
	h.off = m.size
	m.hints.add(h)
	m.buf = appendHead(m.buf, &it.entryHead, m.out.crcSeed, m.size)
	size := it.entryHead.size()
	m.size += size
	m.e.figures.mergedBytes.Add(size)
	if it.kind == kindPut {
		m.out.values.Add(1)
		m.origins.add(it.off, it.end)
	} else {
		m.out.markers.Add(size)
	}
	for at := it.off + entryHeadSize; at < it.end; {
		part := int(min(it.end-at, windowSize))
		b, err := sc.peek(at, part)
		if err != nil {
			return err
		}
		m.buf = append(m.buf, b...)
		at += int64(part)
		if len(m.buf) >= windowSize {
			if err := m.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

// account counts bytes that were written. They were reserved before.
func (m *merger) account(n int) {
	l := &m.e.ledger
	m.written += int64(n)
	l.disk.Add(int64(n)) // before they are no longer reserved: see ledger.left
	l.reserve.Store(max(0, l.reserve.Load()-int64(n)))
}

func (m *merger) flush() error {
	n, err := m.out.file.Write(m.buf)
	m.account(n)
	m.buf = m.buf[:0]
	return err
}

// publish gives the files their names. When the data file has its name, the new segment is valid, and
// the run is not.
func (m *merger) publish() error {
	if err := m.e.fs.Rename(m.hintTemp(), m.out.hintName()); err != nil {
		return err
	}
	if err := m.e.fs.Rename(m.temp(), m.out.name); err != nil {
		return err
	}
	m.out.hint.Store(m.hints.size)
	m.out.hasHint = true
	m.out.settled.Store(true)
	return m.e.fs.SyncDir(m.e.opts.Dir)
}

// move makes the index refer to the copies of the values, unless they have died meanwhile.
func (m *merger) move() error {
	m.origins.rewind()
	err := readHint(m.hints.file, m.hints.size, m.out, m.prefetch, m.moveOne)
	return errors.Join(err, m.hints.file.Close())
}

// prefetch loads the index entries of the keys that moveOne will look up next.
func (m *merger) prefetch(hints []hint) {
	keys := m.ahead[:0]
	for i := range hints {
		if hints[i].kind == kindPut {
			keys = append(keys, hints[i].engineKey())
		}
	}
	m.e.index.Prefetch(keys, engine.MetaOnly)
}

func (m *merger) moveOne(h *hint) error {
	if h.kind != kindPut {
		return nil
	}
	i, off, ok := m.origins.next(h.end() - h.off)
	if !ok {
		return errors.New("bitcask: the hint file of a merge lists more than was copied")
	}
	m.hint, m.from, m.fromOff = h, m.run.segments[i], off
	return m.try(engine.Write, h.engineKey())
}

// removeRun removes the segments of the run, to which nothing refers any more. After that it removes
// the new segment if it is empty. In the opposite order, old values could come back.
func (m *merger) removeRun() error {
	// The next merge has the first claim to the freed space. Its size is not known yet, so nothing is
	// written until the keeper has looked.
	m.e.ledger.reserve.Store(maxReserve(m.e.segments.ordered(), m.e.opts.SegmentBytes))
	if err := m.e.remove(m.run.segments); err != nil {
		return err
	}
	if m.out.values.Load() > 0 || m.out.markers.Load() > 0 {
		return nil
	}
	all := slices.DeleteFunc(m.e.segments.ordered(), func(s *segment) bool { return s == m.out })
	if err := m.e.writeList(listable(all)); err != nil {
		return err // the segment stays, because it may be on the list
	}
	return m.e.remove([]*segment{m.out})
}

// remove removes segments to which the index does not refer.
func (e *Engine) remove(old []*segment) error {
	e.segments.change(nil, old)
	var names []string
	var freed int64
	for _, s := range old {
		names = append(names, s.hintName(), s.name)
		e.marked.Add(-s.dead.drop())
		freed += s.disk()
		e.ledger.owed.Add(-s.owed.Swap(0))
		s.release()
	}
	err := e.removeFiles(names)
	e.ledger.disk.Add(-freed) // only now may writes take the room
	if err := errors.Join(err, e.fs.SyncDir(e.opts.Dir)); err != nil {
		return e.wal.fail(fmt.Errorf("removing merged segments: %w", err))
	}
	return nil
}

// writeHint writes the hint file of a complete segment.
func (k *keeper) writeHint(s *segment) error {
	temp := s.hintName() + engine.TempSuffix
	f, err := k.e.fs.Create(temp)
	if err != nil {
		return err
	}
	w := newHintWriter(f, s, func(int) {})
	err = errors.Join(k.fillHint(s, w), f.Close())
	if err == nil {
		err = k.e.fs.Rename(temp, s.hintName())
	}
	if err != nil {
		_ = k.e.fs.Remove(temp) // or else the next start does
		return err
	}
	s.hint.Store(w.size)
	s.hasHint = true
	k.e.ledger.disk.Add(w.size) // before it is no longer owed: see ledger.left
	k.e.ledger.owed.Add(-s.owed.Swap(0))
	return nil
}

func (k *keeper) fillHint(s *segment, w *hintWriter) error {
	size, err := s.each(false, func(it *item) error {
		k.e.reportItem(s, it)
		if it.hasHint() {
			w.add(it.hint())
		}
		return nil
	})
	if err != nil {
		return err
	}
	return w.finish(size)
}

// origins remembers where the values that a merge has copied came from, in the order of copying. A
// value takes a byte or two. The list is written once, and then read once.
type origins struct {
	gaps   []byte // distance from the end of the previous copied value, as uvarints
	counts []int  // copied values, by segment of the run
	last   int64  // end of the last value
	seg    int    // while reading: index of the segment in the run
	taken  int    // while reading: values of that segment that were read
}

// begin starts the next segment of the run.
func (o *origins) begin() {
	o.counts = append(o.counts, 0)
	o.last = headerSize
}

// add adds a value.
func (o *origins) add(off, end int64) {
	o.gaps = binary.AppendUvarint(o.gaps, uint64(off-o.last))
	o.counts[len(o.counts)-1]++
	o.last = end
}

// rewind starts the reading.
func (o *origins) rewind() { o.seg, o.taken, o.last = 0, 0, headerSize }

// next returns the index of the next value's segment in the run, and its offset there. size is the
// size of its entry.
func (o *origins) next(size int64) (seg int, off int64, ok bool) {
	for o.seg < len(o.counts) && o.taken == o.counts[o.seg] {
		o.seg, o.taken, o.last = o.seg+1, 0, headerSize
	}
	gap, n := binary.Uvarint(o.gaps)
	if o.seg == len(o.counts) || n <= 0 {
		return 0, 0, false
	}
	o.gaps = o.gaps[n:]
	o.taken++
	off = o.last + int64(gap)
	o.last = off + size
	return o.seg, off, true
}
