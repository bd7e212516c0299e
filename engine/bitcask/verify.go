package bitcask

import (
	"encoding/binary"
	"errors"
	"hash/crc64"
	"io"
	"path/filepath"
	"slices"

	"github.com/rldb/rldb/engine"
)

// Verified is the result of Verify.
type Verified struct {
	Segments int
	Entries  int64
	Faults   int
	// Torn are the places where a kill has left incomplete entries that were never acknowledged.
	// They are not faults. The next start cuts them off.
	Torn []Problem
}

// Verify reads all data of a stopped engine and reports what is damaged. It changes nothing. It fails
// if it cannot read the directory, or if the engine is running. If disk is nil, it uses the file
// system of the machine.
func Verify(dir string, disk FS, report func(Problem)) (v Verified, err error) {
	if disk == nil {
		disk = OS()
	}
	format, err := engine.CheckDir(disk, dir, Name, false)
	if err != nil {
		return v, err
	}
	lock, err := disk.Lock(filepath.Join(dir, engine.LockFile))
	if err != nil {
		return v, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	known := map[Problem]bool{} // only with File and Offset
	fault := func(p Problem) {
		if len(known) < maxKnown {
			known[Problem{File: p.File, Offset: p.Offset}] = true
		}
		v.Faults++
		report(p)
	}
	c, err := inspect(disk, dir, false, fault)
	if err != nil {
		return v, err
	}
	defer c.close()
	list, err := readList(disk, dir, len(c.sizes) > 0)
	if err != nil {
		fault(Problem{File: filepath.Join(dir, listName), What: err.Error()})
	}
	missing := c.missing(list)
	for _, name := range missing {
		fault(Problem{File: filepath.Join(dir, name), What: "missing, or cut off: it is on the list of segments"})
	}
	for _, p := range c.takeUnbegun(list) {
		if !slices.Contains(missing, filepath.Base(p.File)) {
			v.Torn = append(v.Torn, p)
		}
	}
	for _, p := range c.headless {
		fault(p)
	}
	for _, s := range c.segments {
		if err := v.segment(s, disk, c, list, fault); err != nil {
			fault(Problem{File: s.name, What: err.Error()})
		}
	}
	if c.clean || !format.Edits() {
		return v, nil
	}
	return v, replayOnly(dir, disk, format, func(p Problem) {
		if !known[Problem{File: p.File, Offset: p.Offset}] {
			fault(p)
		}
	})
}

// replayOnly replays the edits of a locked directory as a start does, and reports those that cannot be applied.
func replayOnly(dir string, disk FS, format *engine.Format, report func(Problem)) error {
	o, err := Options{Dir: dir, FS: disk}.withDefaults()
	if err != nil {
		return err
	}
	e := newReadOnly(o, format, io.NopCloser(nil))
	e.problems.also = report
	if err := e.loadReadOnly(); err != nil {
		report(Problem{File: dir, What: err.Error()})
	}
	return e.release()
}

// segment checks a segment, and that its hint file lists the same entries.
func (v *Verified) segment(s *segment, disk FS, c *contents, list []listed, report func(Problem)) (err error) {
	v.Segments++
	torn := s.mayBeTorn(c.clean)
	if torn {
		s.synced, err = s.syncedTo()
		if err != nil {
			return err
		}
	}
	gap, err := c.followsGap(s, list)
	if gap {
		v.Torn = append(v.Torn, Problem{File: s.name, Offset: headerSize, Size: s.size.Load() - headerSize, What: "torn end"})
		s.size.Store(headerSize) // so that the link of the next segment is broken, too
	}
	if gap || err != nil {
		return err
	}
	var inSegment, inHint checksum
	damaged := false
	end, err := s.each(torn, func(it *item) error {
		if it.state != intact {
			damaged = true
			report(it.problem(s))
		}
		if it.kind == kindEdits {
			v.Entries++
		}
		if !it.hasHint() {
			return nil
		}
		v.Entries++
		return inSegment.add(it.hint())
	})
	if err != nil {
		return err
	}
	if lost := s.size.Load() - end; lost > 0 {
		v.Torn = append(v.Torn, Problem{File: s.name, Offset: end, Size: lost, What: "torn end"})
	}
	if !s.hasHint {
		return nil
	}
	if err := s.readHintFile(disk, inHint.add); err != nil {
		report(Problem{File: s.hintName(), What: err.Error()})
	} else if inHint != inSegment && !damaged {
		report(Problem{File: s.hintName(), What: "lists other entries than its segment has"})
	}
	return nil
}

// checksum is the checksum of a list of entries.
type checksum uint64

var crc64Table = crc64.MakeTable(crc64.ECMA)

func (c *checksum) add(h *hint) error {
	b := binary.LittleEndian.AppendUint64([]byte{byte(h.kind)}, uint64(h.slot))
	b = binary.LittleEndian.AppendUint64(b, uint64(h.off))
	b = binary.LittleEndian.AppendUint64(b, uint64(h.value))
	b = binary.LittleEndian.AppendUint64(b, h.keyLength())
	*c = checksum(crc64.Update(crc64.Update(uint64(*c), crc64Table, b), crc64Table, h.key))
	return nil
}
