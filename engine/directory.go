package engine

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
)

// LossFile is a file in a data directory. An engine creates it when an fsync of its log has failed,
// before it reports the error to anybody: from then on, the directory may lack acknowledged writes.
// A member of a cluster removes the file once it has taken that into account.
const LossFile = "LOSS"

// LockFile is the file in a data directory that an engine locks.
const LockFile = "LOCK"

// TempSuffix ends the name of a file that is being written.
const TempSuffix = ".tmp"

// oldTempSuffix was lsm's.
const oldTempSuffix = ".new"

// FS is what the functions below need of an engine's file system, whose files are of type F.
type FS[F File] interface {
	MkdirAll(dir string) error
	// List returns the names of the files in a directory. It leaves out directories.
	List(dir string) ([]string, error)
	// Create creates an empty file, which replaces an existing one.
	Create(name string) (F, error)
	// Open opens an existing file, for reading only unless write is true.
	Open(name string, write bool) (F, error)
	Rename(from, to string) error
	Remove(name string) error
	// SyncDir makes the effects of Create, Rename and Remove in a directory durable.
	SyncDir(dir string) error
}

// File is an open file. Write appends.
type File interface {
	io.ReaderAt
	io.WriteCloser
	Sync() error
}

// MakeDir durably creates a directory and its missing parents.
func MakeDir[F File](disk FS[F], dir string) error {
	if _, err := disk.List(dir); !errors.Is(err, fs.ErrNotExist) {
		return nil // any other problem will show later
	}
	parent := filepath.Dir(dir)
	if parent != dir {
		if err := MakeDir(disk, parent); err != nil {
			return err
		}
	}
	if err := disk.MkdirAll(dir); err != nil {
		return err
	}
	return disk.SyncDir(parent)
}

// CheckDir returns the format of a directory, or an error if it does not belong to the engine with
// this name. It marks a new directory, or returns an error if write is false.
func CheckDir[F File](disk FS[F], dir, name string, write bool) (*Format, error) {
	f := &Format{mark: func(format int) error {
		return ReplaceFile(disk, dir, MarkFile, func(w io.Writer) error {
			_, err := io.WriteString(w, Mark{name, format}.Line())
			return err
		})
	}}
	text, err := ReadFile(disk, filepath.Join(dir, MarkFile), MarkLimit)
	if errors.Is(err, fs.ErrNotExist) {
		err = checkNew(disk, dir, write)
		if err == nil {
			err = f.mark(FormatPlain)
		}
		return f, err
	}
	if err == nil {
		err = Mark{name, FormatEdits}.Check(dir, string(text))
	}
	if err == nil {
		m, _ := ParseMark(dir, string(text)) // Check has accepted it
		f.current.Store(int32(m.Format))
	}
	return f, err
}

// unmarked returns the error for a directory that has a file but no mark.
func unmarked(dir, file string) error {
	return fmt.Errorf("%w: %s has files (%s) but no file %s that names their engine: use an empty directory",
		ErrDirectory, dir, file, MarkFile)
}

// checkNew returns an error if a directory without a mark must not get one.
func checkNew[F File](disk FS[F], dir string, write bool) error {
	names, err := disk.List(dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if name != LockFile && !strings.HasSuffix(name, TempSuffix) && !strings.HasSuffix(name, oldTempSuffix) {
			return unmarked(dir, name)
		}
	}
	if !write {
		return fmt.Errorf("%w: %s holds no data", ErrDirectory, dir)
	}
	return nil
}

// Format is the format of an open data directory. It is safe for concurrent use.
type Format struct {
	current  atomic.Int32
	advanced atomic.Bool // see Advance
	mu       sync.Mutex  // held by Upgrade
	mark     func(format int) error
}

// Full reports whether the format is FormatFull or a later one.
func (f *Format) Full() bool { return f.current.Load() >= FormatFull }

// Edits reports whether the format is FormatEdits.
func (f *Format) Edits() bool { return f.current.Load() >= FormatEdits }

// Advance makes later calls of Upgrade change the format to FormatEdits. It writes nothing.
func (f *Format) Advance() { f.advanced.Store(true) }

// Upgrade durably changes the format to FormatFull, or after Advance to FormatEdits, so that versions that do not know
// it refuse the directory.
func (f *Format) Upgrade() error {
	wanted := int32(FormatFull)
	if f.advanced.Load() {
		wanted = FormatEdits
	}
	if f.current.Load() >= wanted {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.current.Load() >= wanted {
		return nil
	}
	if err := f.mark(int(wanted)); err != nil {
		return cmp.Or(Shortage(err), err)
	}
	f.current.Store(wanted)
	return nil
}

// ReadFile returns the content of a small file, but not more than limit bytes.
func ReadFile[F File](disk FS[F], name string, limit int64) ([]byte, error) {
	f, err := disk.Open(name, false)
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(io.NewSectionReader(f, 0, limit))
	return b, errors.Join(err, f.Close())
}

// ReplaceFile durably creates or replaces a file. If it fails, the old file is still there, unless
// only the fsync of the directory has failed.
func ReplaceFile[F File](disk FS[F], dir, name string, write func(io.Writer) error) error {
	path := filepath.Join(dir, name)
	f, err := disk.Create(path + TempSuffix)
	if err != nil {
		return err
	}
	err = write(f)
	if err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close())
	if err == nil {
		err = disk.Rename(path+TempSuffix, path)
	}
	if err != nil {
		_ = disk.Remove(path + TempSuffix) // the next attempt replaces it anyway
		return err
	}
	return disk.SyncDir(dir)
}

// NoteFault creates empty files that tell the next start about a failed fsync. They need no fsync:
// after a power loss the page cache is gone, and with it what could mislead the next start.
func NoteFault[F File](disk FS[F], log *slog.Logger, dir string, names ...string) {
	for _, name := range names {
		f, err := disk.Create(filepath.Join(dir, name))
		if err == nil {
			err = f.Close()
		}
		if err != nil {
			log.Warn("cannot create a file that tells the next start about a failed fsync", "file", name, "error", err)
		}
	}
}
