package lsm

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/rldb/rldb/engine"
)

// Verified is the result of Verify.
type Verified struct {
	Tables int
	Keys   int64
	Faults int
}

// Verify reads all data of a stopped engine. It changes no file except the lock. It reports the first
// damaged block of each table, and all impossible keys and values. The torn end of the log after a
// crash is no fault. Verify returns an error if it cannot continue.
func Verify(dir string, report func(file string, err error)) (Verified, error) {
	return verify(vfs.Default, dir, report)
}

func verify(disk vfs.FS, dir string, report func(string, error)) (Verified, error) {
	if _, err := engine.CheckDir(files{disk}, dir, Name, false); err != nil {
		return Verified{}, err
	}
	lock, err := lockDir(disk, dir)
	if err != nil {
		return Verified{}, err
	}
	v := verifier{fs: disk, dir: dir, report: report}
	err = v.run(lock)
	return v.Verified, errors.Join(err, lock.Close())
}

type verifier struct {
	Verified
	fs     vfs.FS
	dir    string
	report func(file string, err error)
}

func (v *verifier) fault(file string, err error) {
	v.Faults++
	v.report(file, err)
}

func (v *verifier) run(lock *pebble.Lock) error {
	db, err := pebble.Open(v.dir, v.options(lock))
	if pebble.IsCorruptionError(err) {
		// The log or the MANIFEST is damaged. The error says which, and where.
		v.fault(v.dir, err)
		return v.allTables()
	}
	if err != nil {
		return fmt.Errorf("lsm: %w", err)
	}
	err = v.database(db)
	return errors.Join(err, db.Close())
}

// options returns options to open the database read-only. Pebble logs nothing, because Verify reports
// the faults. Fatalf panics.
func (v *verifier) options(lock *pebble.Lock) *pebble.Options {
	l := &pebbleLog{log: slog.New(slog.DiscardHandler), fatal: func(error) {}, health: &health{}}
	l.health.Log = l.log
	return &pebble.Options{
		FS: v.fs, Lock: lock, Logger: l, EventListener: l.events(), Merger: merger,
		ReadOnly: true, ErrorIfNotExists: true,
		FormatMajorVersion: pebble.FormatTableFormatV6,
	}
}

func (v *verifier) database(db *pebble.DB) error {
	levels, err := db.SSTables()
	if err != nil {
		return fmt.Errorf("lsm: %w", err)
	}
	for _, t := range slices.Concat(levels...) {
		v.table(v.fs.PathJoin(v.dir, fmt.Sprintf("%06d.sst", uint64(t.BackingSSTNum))))
	}
	if v.Faults > 0 {
		return nil // the keys would show the same faults again
	}
	if err := v.keys(db); err != nil {
		v.fault(v.dir, err)
	}
	if err := db.CheckLevels(nil); err != nil {
		v.fault(v.dir, fmt.Errorf("tables contradict each other: %w", err))
	}
	return nil
}

// allTables checks all tables in the directory, because the MANIFEST cannot be read.
func (v *verifier) allTables() error {
	names, err := v.fs.List(v.dir)
	if err != nil {
		return fmt.Errorf("lsm: %w", err)
	}
	slices.Sort(names)
	for _, n := range names {
		if path.Ext(n) == ".sst" {
			v.table(v.fs.PathJoin(v.dir, n))
		}
	}
	return nil
}

// badBlock matches the place of a damaged block in an error of Pebble: offset/length.
var badBlock = regexp.MustCompile(`block (\d+)/(\d+): (.*)`)

// table checks the checksum of every block of a table.
func (v *verifier) table(file string) {
	v.Tables++
	err := checkTable(v.fs, file)
	if err == nil {
		return
	}
	if m := badBlock.FindStringSubmatch(err.Error()); m != nil {
		err = fmt.Errorf("offset %s: damaged block of %s bytes: %s", m[1], m[2], m[3])
	}
	v.fault(file, err)
}

func checkTable(disk vfs.FS, file string) error {
	f, err := disk.Open(file, vfs.SequentialReadsOption)
	if err != nil {
		return err
	}
	readable, err := sstable.NewSimpleReadable(f)
	if err != nil {
		return errors.Join(err, f.Close())
	}
	r, err := sstable.NewReader(context.Background(), readable, sstable.ReaderOptions{})
	if err != nil {
		return err // it has closed the file
	}
	return errors.Join(r.ValidateBlockChecksums(), r.Close())
}

// keys checks the keys and values of the engine.
func (v *verifier) keys(db *pebble.DB) error {
	it, err := db.NewIter(&pebble.IterOptions{UpperBound: entriesEnd()})
	if err != nil {
		return err
	}
	for ok := it.First(); ok; ok = it.Next() {
		b, err := it.ValueAndErr()
		if err != nil {
			break // it.Error returns it, too
		}
		v.Keys++
		k, keyOK := parseKey(it.Key())
		switch _, valueOK := parseValue(b); {
		case !keyOK:
			v.fault(v.dir, fmt.Errorf("the key %q is cut short", clip(it.Key())))
		case k.Hash != engine.Hash(k.Name):
			v.fault(v.dir, fmt.Errorf("the key %q of slot %d has the hash %x, not %x",
				clip(k.Name), k.Slot, k.Hash, engine.Hash(k.Name)))
		case len(b) == 0:
			v.fault(v.dir, fmt.Errorf("an edit of key %q of slot %d does not fit its value", clip(k.Name), k.Slot))
		case !valueOK:
			v.fault(v.dir, fmt.Errorf("the value of key %q of slot %d is cut short", clip(k.Name), k.Slot))
		}
	}
	return errors.Join(it.Error(), it.Close())
}

func clip(name []byte) string { return strings.ToValidUTF8(string(name[:min(len(name), 80)]), "?") }
