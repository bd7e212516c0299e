package engine

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// MarkFile is the name of the file in a data directory that holds its [Mark], in one line. An
// engine that stores data writes it before any other file.
const MarkFile = "ENGINE"

// MarkLimit is larger than any mark, in bytes.
const MarkLimit = 1 << 10

// ErrDirectory means that the engine must not use a directory.
var ErrDirectory = errors.New("wrong data directory")

// Mark says which engine a data directory belongs to, and in which format it is. It keeps an engine
// from using the files of another engine or of a later version.
type Mark struct {
	Engine string
	Format int // FormatPlain, FormatFull or FormatEdits
}

// The formats of data directories. Version 0.1.0 knows only the first one, and 0.2.0 the first two.
const (
	FormatPlain = 1 // only strings of space 0
	FormatFull  = 2 // also other spaces and other types
	FormatEdits = 3 // also edits in the log, and the records and pages that 0.2.0 does not know
)

// Line returns the content of the file.
func (m Mark) Line() string { return fmt.Sprintf("rldb engine=%s format=%d\n", m.Engine, m.Format) }

// ParseMark parses the content of the file in directory dir.
func ParseMark(dir, text string) (Mark, error) {
	rest, ok := strings.CutPrefix(strings.TrimSuffix(text, "\n"), "rldb engine=")
	name, number, split := strings.Cut(rest, " format=")
	format, err := strconv.Atoi(number)
	if !ok || !split || err != nil || format < 1 || name == "" {
		return Mark{}, fmt.Errorf("%w: %s is not a data directory of rldb: its file %s says %.80q",
			ErrDirectory, dir, MarkFile, text)
	}
	return Mark{name, format}, nil
}

// Check reports whether an engine may open a directory whose file holds text. m is the newest mark
// that the engine supports.
func (m Mark) Check(dir, text string) error {
	found, err := ParseMark(dir, text)
	switch {
	case err != nil:
		return err
	case found.Engine != m.Engine:
		return fmt.Errorf("%w: %s holds data of the engine %s, not of %s: use that engine, or another directory",
			ErrDirectory, dir, found.Engine, m.Engine)
	case found.Format > m.Format:
		return fmt.Errorf("%w: %s has format %d of the engine %s, and this version of rldb knows formats up to %d: "+
			"use the version that wrote it, or a newer one",
			ErrDirectory, dir, found.Format, m.Engine, m.Format)
	}
	return nil
}
