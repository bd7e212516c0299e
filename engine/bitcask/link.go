package bitcask

import (
	"encoding/binary"
	"slices"

	"github.com/rldb/rldb/engine"
)

// After a power loss the end of a segment may be missing, although the next one has entries. Their edits would apply to
// values that are lost. So a segment begins with a link to the previous one, and the log ends where a link is broken.

// link is the value of an entry of kindLink.
type link struct {
	Number uint32 // of the previous segment
	Size   int64
}

// addLink appends the link of a new segment, if it has one. The caller must hold mu.
func (w *wal) addLink() {
	m := &w.mu
	if m.link == (link{}) {
		return
	}
	en := entry{kind: kindLink, key: &noKey, off: m.size}
	en.body, _ = binary.Append(nil, binary.LittleEndian, m.link) // cannot fail
	c := w.lastChunk()
	c.buf = appendEntry(c.buf, &en, m.active.crcSeed)
	m.size += en.size()
	m.appended += engine.Position(en.size())
	m.link = link{}
	w.ledger.pending.Add(en.size())
}

// mayEdit reports whether the log may get edits: the directory has their format, and every segment that was begun in
// an earlier one, without a sync point or without a link after it, is durable.
func (w *wal) mayEdit() bool {
	if w.linked.Load() || !w.format.Edits() {
		return w.linked.Load()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.mu.unmarked {
		w.rotate()
	}
	if len(w.mu.rotated) == 0 {
		w.linked.Store(true)
	}
	return w.linked.Load()
}

// cutGaps empties the segments that follow a torn one. Nothing in them was durable, because segments are synced in order.
func (e *Engine) cutGaps(c *contents) error {
	for _, s := range c.segments {
		gap, err := c.followsGap(s, e.listed)
		if err == nil && gap {
			err = e.cutTorn(s, headerSize)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// followsGap reports whether the link of a segment is broken. A segment that was synced once follows no gap: whatever is
// missing before it is damage. list is the list of segments, or nil if that is not known.
func (c *contents) followsGap(s *segment, list []listed) (bool, error) {
	named := slices.ContainsFunc(list, func(l listed) bool { return l.Number == s.Number })
	if !s.mayBeTorn(c.clean) || list == nil || named || s.synced > headerSize+entryHeadSize {
		return false, nil
	}
	l, err := s.link()
	if err != nil || l == (link{}) {
		return false, err
	}
	i := slices.IndexFunc(c.segments, func(p *segment) bool { return p.Lo <= l.Number && l.Number <= p.Hi })
	if i < 0 {
		return true, nil
	}
	previous := c.segments[i]
	if !previous.mayBeTorn(c.clean) {
		return false, nil
	}
	end, err := previous.each(true, func(*item) error { return nil })
	return end < l.Size, err
}

// link returns the link of a segment, or the zero link. Only a sync point may precede it.
func (s *segment) link() (l link, err error) {
	sc := s.scanner()
	it, ok, err := sc.next()
	if ok && it.kind == kindBatch {
		it, ok, err = sc.next()
	}
	if !ok || it.kind != kindLink || it.state != intact {
		return l, err
	}
	b, err := sc.peek(it.off+entryHeadSize, int(it.value))
	if err == nil {
		_, _ = binary.Decode(b, binary.LittleEndian, &l) // a short one leaves l zero
	}
	return l, err
}
