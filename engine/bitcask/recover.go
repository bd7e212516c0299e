package bitcask

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/rldb/rldb/engine"
)

// recover puts the directory in order, and builds the index from it.
func (e *Engine) recover() error {
	format, err := engine.CheckDir(e.fs, e.opts.Dir, Name, true)
	if err != nil {
		return err
	}
	e.format, e.wal.format = format, format
	c, err := inspect(e.fs, e.opts.Dir, true, e.report)
	if err != nil {
		return err
	}
	e.clean = c.clean
	from, err := e.replayStart()
	if from > 0 { // the segments with the highest numbers may have been merged away, and new ones must be replayed
		e.wal.number.Store(from - 1)
	}
	if err == nil {
		err = e.secure(c)
	}
	if err == nil {
		err = e.checkList(c)
	}
	if err == nil {
		err = e.cutGaps(c)
	}
	if err == nil {
		err = e.tidy(c)
	}
	if err != nil {
		c.close()
		return err
	}
	for number := range c.sizes {
		e.wal.number.Store(max(e.wal.number.Load(), number))
	}
	if err := e.loadSegments(c.segments); err != nil {
		return err
	}
	for _, s := range c.segments {
		e.ledger.disk.Add(s.disk())
		if s.hasHint {
			s.owed.Store(0)
		}
		e.ledger.owed.Add(s.owed.Load())
	}
	return nil
}

// tidy removes the files that are no longer needed, and brings the list of segments up to date.
func (e *Engine) tidy(c *contents) error {
	if err := e.removeFiles(c.notes); err != nil {
		return err
	}
	var torn []string
	for _, p := range c.takeUnbegun(e.listed) {
		e.log.Warn("removing the torn end of the log", "file", p.File, "offset", 0, "bytes", p.Size)
		torn = append(torn, p.File)
	}
	for _, p := range c.headless {
		e.report(p)
	}
	old := slices.Collect(maps.Keys(c.hints))
	for _, s := range c.obsolete {
		old = append(old, s.name)
		s.release()
	}
	c.obsolete = nil
	listed, err := e.updateList(c, len(torn) > 0)
	if err != nil {
		return err
	}
	if listed { // otherwise they may be on the old list
		old = append(old, torn...)
	}
	if err := e.removeFiles(old); err != nil || len(old)+len(c.notes) == 0 {
		return err
	}
	return e.fs.SyncDir(e.opts.Dir)
}

// updateList brings the list of segments up to date. It returns false if the disk is full. The old
// list will do then.
func (e *Engine) updateList(c *contents, torn bool) (bool, error) {
	if !torn && e.listed != nil && slices.Equal(listOf(c.segments), e.listed) {
		return true, nil
	}
	// The process may have been killed before the names were durable.
	if err := e.fs.SyncDir(e.opts.Dir); err != nil {
		return false, err
	}
	err := e.writeList(c.segments)
	if engine.Shortage(err) != nil {
		e.log.Warn("cannot update the list of segments", "error", err)
		return false, nil
	}
	return err == nil, err
}

// removeFiles removes files. They may be gone already.
func (e *Engine) removeFiles(names []string) error {
	for _, name := range names {
		if err := e.fs.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// After a failed write-back, Linux marks pages as clean that it has not written. The next process
// reads them, its fsync succeeds without writing anything, and they vanish when the page cache drops
// them. Writing them again to the same place does not help either: ext4 then writes blocks that the
// file does not refer to. So whatever may not be durable is copied to a new file, and only that file
// is read.

// secure makes the segments durable before anything else reads them. If it fails, the old files are
// unchanged, and the next start tries again.
//
// A full disk has no room for copies. An fsync is enough then, unless an fsync of the previous
// process has failed.
func (e *Engine) secure(c *contents) error {
	for _, s := range c.segments {
		if !s.mayBeTorn(c.clean) {
			continue
		}
		err := e.renew(s)
		if noRoom := errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT); noRoom && !c.fault {
			err = s.file.Sync()
		}
		if err != nil {
			return fmt.Errorf("bitcask: the last process did not stop cleanly, and copying %s (%d bytes) failed; "+
				"nothing is lost: start again once the disk is in order: %w", s.name, s.size.Load(), err)
		}
	}
	return nil
}

// mayBeTorn reports whether the end of a segment may be missing, or only in the page cache. That is
// so for the last segments of the log, unless the previous process has closed the engine. All others
// have a hint file, or a merge has written them.
func (s *segment) mayBeTorn(clean bool) bool { return !clean && !s.hasHint && s.Number == s.Lo }

// renew replaces the file of a segment by a durable copy.
func (e *Engine) renew(s *segment) (err error) {
	s.synced, err = s.syncedTo()
	if err != nil {
		return err
	}
	size := s.size.Load()
	err = engine.ReplaceFile(e.fs, e.opts.Dir, filepath.Base(s.name), func(w io.Writer) error {
		// The plain io.Writer makes io.CopyN copy through memory. The system's own ways to copy may
		// share blocks with the old file.
		_, err := io.CopyN(struct{ io.Writer }{w}, io.NewSectionReader(s.file, 0, size), size)
		return err
	})
	if err != nil {
		return err
	}
	f, err := e.fs.Open(s.name, true)
	if err != nil {
		return err
	}
	_ = s.file.Close() // it was only read
	s.file = f
	return nil
}
