package bitcask

import (
	"cmp"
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

// The list of segments names the segments that must exist, so that the engine notices if a file was
// deleted. docs/internals/bitcask.md describes its format. A segment is listed from when its name is durable until
// after a merge has replaced it. The output of a merge takes the place of its input, so the list
// need not change first.

const (
	listName  = "SEGMENTS"
	listMagic = "rldbsgl1"
	listHead  = len(listMagic) + 4
	listEntry = 12
	listLimit = 64 << 20
)

// ErrMissing means that a segment does not exist any more.
var ErrMissing = errors.New("bitcask: a file is missing")

// errList means that the list cannot be used.
var errList = errors.New("damaged list of segments")

// listed is a segment on the list: see header.
type listed struct{ Number, Lo, Hi uint32 }

func appendList(b []byte, list []listed) []byte {
	from := len(b)
	b = append(b, listMagic...)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(list)))
	b, _ = binary.Append(b, binary.LittleEndian, list) // cannot fail
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b[from:], castagnoli))
}

func parseList(b []byte) ([]listed, error) {
	if len(b) < listHead+4 || string(b[:len(listMagic)]) != listMagic {
		return nil, errList
	}
	body, crc := b[:len(b)-4], binary.LittleEndian.Uint32(b[len(b)-4:])
	n := binary.LittleEndian.Uint32(b[len(listMagic):])
	if crc32.Checksum(body, castagnoli) != crc || int64(len(body)) != int64(listHead)+int64(n)*listEntry {
		return nil, errList
	}
	list := make([]listed, n)
	_, err := binary.Decode(body[listHead:], binary.LittleEndian, list)
	return list, err
}

// listOf returns the list of some segments.
func listOf(all []*segment) []listed {
	list := make([]listed, 0, len(all))
	for _, s := range all {
		list = append(list, listed{s.Number, s.Lo, s.Hi})
	}
	slices.SortFunc(list, func(a, b listed) int { return cmp.Compare(a.Number, b.Number) })
	return list
}

// readList reads the list of a directory. It may only be missing if there are no segments.
func readList(disk FS, dir string, hasSegments bool) ([]listed, error) {
	b, err := engine.ReadFile(disk, filepath.Join(dir, listName), listLimit)
	switch {
	case errors.Is(err, fs.ErrNotExist) && !hasSegments:
		return nil, nil
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%w: it does not exist", errList)
	case err != nil:
		return nil, err
	}
	return parseList(b)
}

// missing returns the file names of the listed segments that should exist, but do not. A segment
// that a merge has replaced may be gone. The header of a listed segment was durable, so a file that
// is too short for a header has lost its data.
func (c *contents) missing(list []listed) (names []string) {
	for _, l := range list {
		replaced := slices.ContainsFunc(c.segments, func(s *segment) bool {
			return s.Number > l.Number && s.Lo <= l.Lo && l.Hi <= s.Hi
		})
		if !replaced && c.sizes[l.Number] < headerSize {
			names = append(names, segmentName(l.Number))
		}
	}
	return names
}

// checkList compares a directory with its list. It reports an unreadable list, and continues.
func (e *Engine) checkList(c *contents) error {
	list, err := readList(e.fs, e.opts.Dir, len(c.sizes) > 0)
	name := filepath.Join(e.opts.Dir, listName)
	if errors.Is(err, errList) {
		e.report(Problem{File: name, What: err.Error() + "; deleted segments cannot be noticed"})
		e.unlisted = true
		return nil
	}
	if err != nil {
		return err
	}
	e.listed = list
	if lost := c.missing(list); len(lost) > 0 {
		return fmt.Errorf("%w or cut off: %s in %s had data: restore it, or remove %s to continue without its data",
			ErrMissing, lost[0], e.opts.Dir, name)
	}
	return nil
}

// writeList writes a list of these segments, whose names are durable. Only the keeper calls it while
// the engine runs.
func (e *Engine) writeList(all []*segment) error {
	list := listOf(all)
	if e.listed != nil && slices.Equal(list, e.listed) {
		return nil
	}
	err := engine.ReplaceFile(e.fs, e.opts.Dir, listName, func(w io.Writer) error {
		_, err := w.Write(appendList(nil, list))
		return err
	})
	if err != nil {
		return fmt.Errorf("bitcask: writing %s: %w", listName, err)
	}
	e.listed = list
	return nil
}

// listable returns the segments whose names are durable.
func listable(all []*segment) []*segment {
	return slices.DeleteFunc(slices.Clone(all), func(s *segment) bool { return !s.named.Load() && !s.settled.Load() })
}
