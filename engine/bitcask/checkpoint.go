package bitcask

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/rldb/rldb/engine"
)

// A dirty value exists only in memory, and as edits in the log. So a segment with edits is pinned: it is not merged, and
// a start after a crash replays it. A checkpoint writes the values back that a segment has made dirty, and unpins it.

// editsPerDirty is how many times the size of all dirty values the log grows between two checkpoints. So checkpoints add at
// most a third to what is written.
const editsPerDirty = 3

// checkpoint unpins the complete segments if that is due, and tells the next start where to begin its replay.
func (k *keeper) checkpoint(all []*segment) error {
	e := k.e
	if !e.format.Edits() {
		return nil
	}
	complete := slices.IndexFunc(all, func(s *segment) bool { return !s.settled.Load() })
	if complete < 0 {
		complete = len(all)
	}
	grown := int64(e.wal.end() - k.checked)
	due := grown >= editsPerDirty*e.ledger.dirty.Load() || k.forced.Load() || e.ledger.left() < e.opts.SegmentBytes/2
	if due && slices.ContainsFunc(all[:complete], isPinned) {
		if err := e.unpin(all[:complete]); err != nil {
			return err
		}
		k.checked = e.wal.end()
	}
	from := e.wal.openNumber() // before the segments are read, because only this one and later ones can get edits
	for _, s := range e.segments.all() {
		if isPinned(s) {
			from = min(from, s.Number)
		}
	}
	if from == k.replayFrom {
		return nil
	}
	err := e.writeReplayStart(from)
	if err == nil {
		k.replayFrom = from
	}
	return err
}

func isPinned(s *segment) bool { return s.pinned.Load() }

// unpin writes the values back that the first segments of the log have made dirty. They must get no more edits.
func (e *Engine) unpin(first []*segment) error {
	if !slices.ContainsFunc(first, isPinned) {
		return nil
	}
	e.index.Barrier() // for the transactions that have appended edits, and not yet queued their keys
	c := &checkpointer{}
	c.init(e, c)
	for _, s := range first {
		if err := c.empty(&s.edited); err != nil {
			return err
		}
	}
	if err := e.wal.sync(); err != nil {
		return err
	}
	for _, s := range first {
		s.pinned.Store(false)
	}
	return nil
}

// checkpointer writes dirty values back, and leaves them resident.
type checkpointer struct{ writeBack }

// empty writes the values of a queue back. It does not wait for merges, because its goroutine does them.
func (c *checkpointer) empty(q *keyQueue) error {
	for {
		k, _, size := q.first()
		if size == 0 {
			return nil
		}
		if err := c.e.waitForLog(); err != nil {
			return err
		}
		if err := c.run(k); err != nil {
			return err
		}
		q.drop(size)
		c.e.hot.edited.Add(-int64(size))
	}
}

// Decide implements engine.Step.
func (c *checkpointer) Decide(t *engine.Txn) {
	if _, r := splitLocation(t.Old[0].Value); r.has(dirty) {
		c.write(t, !r.has(damaged))
	}
}

// writeBack is a transaction that may append a dirty value to the log.
type writeBack struct {
	keyTxn
	entries [1]entry
	head    []byte
	wrote   bool
	refused error // why Decide has not written
}

// run runs the transaction on a key.
func (w *writeBack) run(k engine.Key) error {
	w.wrote, w.refused = false, nil
	err := w.try(engine.Write, k)
	if err != nil && w.wrote { // the log has a value for which the index has no memory
		return w.e.wal.fail(err)
	}
	return errors.Join(err, w.refused)
}

// write appends the value. It stays resident if keep is true.
func (w *writeBack) write(t *engine.Txn, keep bool) {
	e, k, old := w.e, &w.key[0], &t.Old[0]
	was, r := splitLocation(old.Value)
	en := &w.entries[0]
	*en = entry{kind: kindPut, key: k, meta: old.Meta, body: r.value(), spoiled: r.has(damaged)}
	e.leaveSegment(k, was, r) // the engine's live bytes stay as they are
	s, _ := e.wal.append(w.entries[:], false)
	e.mark(was)
	loc := location{off: en.off, segment: s.Number, value: uint32(len(en.body))}
	s.addLive(nameSize(k), loc.value)
	e.figures.writtenBack.Add(en.size())
	w.wrote = true
	if !keep {
		e.hot.leave(k, r)
		t.New[0] = w.put(old.Meta, loc)
		return
	}
	state := residence{flags: r[0] & used, ticket: r.ticket()}
	w.head = state.change(&t.New[0], w.head[:0], loc, &engine.Change{Meta: old.Meta, Body: en.body})
}

// The file REPLAY has the number of the first segment whose edits may be needed. A lower number does no harm.
const (
	replayName  = "REPLAY"
	replayMagic = "rldbrpl1"
)

var errReplayStart = errors.New("damaged start of the replay")

func appendReplayStart(from uint32) []byte {
	b := binary.LittleEndian.AppendUint32([]byte(replayMagic), from)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func (e *Engine) writeReplayStart(from uint32) error {
	err := engine.ReplaceFile(e.fs, e.opts.Dir, replayName, func(w io.Writer) error {
		_, err := w.Write(appendReplayStart(from))
		return err
	})
	if err != nil {
		return fmt.Errorf("bitcask: writing %s: %w", replayName, err)
	}
	return nil
}

// readReplayStart returns the number in the file REPLAY, or 0 if there is none.
func readReplayStart(disk FS, dir string) (uint32, error) {
	b, err := engine.ReadFile(disk, filepath.Join(dir, replayName), 64)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return 0, nil
	case err != nil:
		return 0, err
	case len(b) < len(replayMagic)+4:
		return 0, errReplayStart
	}
	from := binary.LittleEndian.Uint32(b[len(replayMagic):])
	if string(b) != string(appendReplayStart(from)) {
		return 0, errReplayStart
	}
	return from, nil
}
