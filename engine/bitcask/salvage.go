package bitcask

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/rldb/rldb/engine"
)

// Salvage passes what Verify finds in a stopped engine to report, and then calls f with the entries that can be read.
// It opens no file for writing, not even the lock, so the file system may be read-only. No engine can start meanwhile.
func Salvage(dir string, report func(Problem), f func(engine.Reader) error) error {
	lock, err := os.Open(filepath.Join(dir, engine.LockFile))
	if err == nil {
		defer lock.Close()
		err = syscall.Flock(int(lock.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	}
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return fmt.Errorf("%w (%s)", ErrLocked, dir)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // an engine that runs has the file
		return fmt.Errorf("cannot lock %s: %w", dir, err)
	}
	disk := lockedFS{OS()}
	if _, err := Verify(dir, disk, report); err != nil {
		return err
	}
	return Read(dir, disk, f)
}

// lockedFS is a file system whose directory is locked already.
type lockedFS struct{ FS }

// Lock implements FS.
func (lockedFS) Lock(string) (io.Closer, error) { return io.NopCloser(nil), nil }
