package lsm

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/rldb/rldb/engine"
)

// Salvage passes what Verify finds in a stopped engine to report, and then calls f with the entries that can be read.
// It opens no file for writing, not even the lock, so the file system may be read-only. No engine of another process can
// start meanwhile. The calling process must not have the engine open, because Pebble's lock belongs to the process.
func Salvage(dir string, report func(file string, err error), f func(engine.Reader) error) error {
	lock, err := os.Open(filepath.Join(dir, engine.LockFile))
	if err == nil {
		defer lock.Close()
		err = syscall.FcntlFlock(lock.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_RDLCK})
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // an engine that runs has the file
		return fmt.Errorf("lsm: %s is in use by another process (or cannot be locked): %w", dir, err)
	}
	disk := lockedFS{vfs.Default}
	if _, err := verify(disk, dir, report); err != nil {
		return err
	}
	return read(disk, dir, true, f)
}

// lockedFS is a file system whose directory is locked already.
type lockedFS struct{ vfs.FS }

// Lock implements vfs.FS.
func (lockedFS) Lock(string) (io.Closer, error) { return io.NopCloser(nil), nil }
