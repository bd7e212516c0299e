package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/bitcask"
	"github.com/rldb/rldb/engine/lsm"
	"github.com/rldb/rldb/replication/replica"
)

const checkHelp = `Usage: rldb check [--config FILE] [--dir DIR]

Verifies all data in the directory of a node that is stopped, and changes none of
it. Prints a line for each thing that is wrong, with file and offset, and a
summary. Exit status: 0 if nothing is wrong, 1 if something is, 2 if the data
could not be looked at.
`

// check is "rldb check".
func check(src conf.Sources, stdout, stderr io.Writer) int {
	cfg, code := load(src, checkHelp, stdout, stderr)
	if cfg == nil {
		return code
	}
	found, faults, err := verify(cfg.Dir, stdout)
	switch {
	case err != nil:
		fmt.Fprintln(stderr, "rldb check:", err)
		return 2
	case faults > 0:
		fmt.Fprintf(stdout, "%s: %s; faults: %d\n", cfg.Dir, found, faults)
		return 1
	}
	fmt.Fprintf(stdout, "%s: %s; nothing is wrong\n", cfg.Dir, found)
	return 0
}

// verify checks a data directory, and prints a line for each fault. found says what the directory
// contains.
func verify(dir string, out io.Writer) (found string, faults int, err error) {
	name, err := engineOf(dir)
	if err != nil {
		return "", 0, err
	}
	fault := func(text string) {
		faults++
		fmt.Fprintln(out, strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' }), "; "))
	}
	switch name {
	case bitcask.Name:
		v, err := bitcask.Verify(dir, nil, func(p bitcask.Problem) { fault(p.String()) })
		if err == nil {
			err = collections(faults, fault, func(f func(engine.Reader) error) error { return bitcask.Read(dir, nil, f) })
		}
		for _, p := range v.Torn {
			fmt.Fprintf(out, "%s: offset %d: torn end of %d bytes, left by a kill; the next start cuts it off\n",
				p.File, p.Offset, p.Size)
		}
		return fmt.Sprintf("engine bitcask, %d segments, %d entries", v.Segments, v.Entries), faults, err
	case lsm.Name:
		v, err := lsm.Verify(dir, func(file string, err error) { fault(fmt.Sprintf("%s: %v", file, err)) })
		if err == nil {
			err = collections(faults, fault, func(f func(engine.Reader) error) error { return lsm.Read(dir, f) })
		}
		return fmt.Sprintf("engine lsm, %d tables, %d keys", v.Tables, v.Keys), faults, err
	}
	return "", 0, fmt.Errorf("%s holds data of the engine %q, which this version of rldb does not know", dir, name)
}

// collections checks the collections of a directory that has a number of other faults. These may be the
// reason why it cannot be read.
func collections(faults int, fault func(text string), read func(func(engine.Reader) error) error) error {
	err := read(func(r engine.Reader) error { return replica.Check(r, fault) })
	if faults > 0 {
		return nil
	}
	return err
}

// engineOf returns the name of the engine to which a data directory belongs.
func engineOf(dir string) (string, error) {
	f, err := os.Open(filepath.Join(dir, engine.MarkFile))
	if err != nil {
		switch info, statErr := os.Stat(dir); {
		case errors.Is(statErr, os.ErrNotExist):
			return "", fmt.Errorf("there is no directory %s", dir)
		case statErr == nil && !info.IsDir():
			return "", fmt.Errorf("%s is not a directory", dir)
		case errors.Is(err, os.ErrNotExist):
			return "", fmt.Errorf("%s is not a data directory of rldb: it has no file %s", dir, engine.MarkFile)
		}
		return "", err
	}
	text, err := io.ReadAll(io.LimitReader(f, engine.MarkLimit))
	if err := errors.Join(err, f.Close()); err != nil {
		return "", err
	}
	m, err := engine.ParseMark(dir, string(text))
	return m.Engine, err
}
