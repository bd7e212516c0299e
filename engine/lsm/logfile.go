package lsm

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// logFile is a file of the log. Pebble writes and closes it, from one goroutine at a time. At the same
// time the engine may sync it, or write what is kept in memory.
type logFile struct {
	// File is nil until the file can be created. It is set with mu held, before dirty is set. So
	// whoever has seen dirty may read it without mu.
	vfs.File
	name  string
	disk  *disk
	dirty atomic.Bool // no fsync has covered some bytes

	// using is held for reading during an fsync, and for writing to close the file.
	using  sync.RWMutex
	closed bool
	// syncing is held during an fsync. If nothing is dirty because an fsync is running, a second caller
	// must wait for its end.
	syncing sync.Mutex

	// mu guards the fields below, and orders the writes. It is not held during an fsync. If a goroutine
	// takes the mu of two logs, it takes that of the newer one first.
	mu      sync.Mutex
	held    []byte // data that could not be written; bounded by what Pebble has in flight
	dropped bool   // Pebble no longer needs the file, so further data is dropped
	ended   bool   // Pebble has closed the file
}

// Write implements vfs.File. It never fails for Pebble. If some data is kept in memory, all further
// data is, too. So the file always has the start of what Pebble has written.
func (f *logFile) Write(p []byte) (int, error) {
	f.disk.spend(len(p))
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.dropped || f.disk.fsyncFailed.Load():
	case len(f.held) > 0 || f.disk.holdsBefore(f):
		f.held = append(f.held, p...)
	default:
		f.write(p)
	}
	return len(p), nil
}

// write writes p, and keeps in memory what cannot be written. The caller must hold mu, and held must be
// empty or p.
func (f *logFile) write(p []byte) {
	n := 0
	if f.File != nil || f.create(true) {
		var err error
		n, err = f.File.Write(p)
		if err != nil {
			_ = f.disk.health.Pause(err)
		}
		if n > 0 {
			f.dirty.Store(true)
		}
	}
	f.held = nil
	if n < len(p) && !f.disk.fsyncFailed.Load() {
		f.held = slices.Clone(p[n:])
	}
}

// create creates the file if that is possible. If late is true, Pebble has already synced the
// directory without it. The caller must hold mu.
func (f *logFile) create(late bool) bool {
	disk := files{f.disk.FS}
	file, err := disk.FS.Create(f.name, logCategory)
	if err != nil {
		_ = f.disk.health.Pause(err)
		return false
	}
	if late {
		dir := disk.PathDir(f.name)
		if err := disk.SyncDir(dir); err != nil {
			f.disk.fsyncFails(dir, errors.Join(err, file.Close()))
			return false
		}
	}
	f.File = file
	return true
}

// forget drops the data in memory, and all further data. It reports whether the file was never created.
func (f *logFile) forget() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.held, f.dropped = nil, true
	return f.File == nil
}

// Fd implements vfs.File.
func (f *logFile) Fd() uintptr {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.File == nil {
		return vfs.InvalidFd // so that Pebble does not preallocate
	}
	return f.File.Fd()
}

// Stat implements vfs.File. Pebble asks for the size of a log that it reuses.
func (f *logFile) Stat() (vfs.FileInfo, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.File == nil {
		dir, err := f.disk.FS.Stat(f.disk.FS.PathDir(f.name))
		return noFile{dir}, err
	}
	return f.File.Stat()
}

// noFile describes a file that does not exist yet.
type noFile struct{ vfs.FileInfo }

func (noFile) Size() int64 { return 0 }

// Sync implements vfs.File. Pebble calls it at the end of a file.
func (f *logFile) Sync() error { return f.SyncData() }

// SyncTo implements vfs.File. It promises nothing.
func (f *logFile) SyncTo(int64) (bool, error) { return false, nil }

// SyncData implements vfs.File. Pebble calls it to make what it has written durable.
func (f *logFile) SyncData() error {
	if f.disk.always.Load() && !f.holds() {
		_ = f.fsync() // disk.written reports the error
	}
	return nil
}

// fsync syncs the file.
func (f *logFile) fsync() error {
	f.using.RLock()
	defer f.using.RUnlock()
	f.syncing.Lock()
	defer f.syncing.Unlock()
	if f.closed || !f.dirty.Swap(false) {
		return nil
	}
	f.disk.fsyncs.Add(1)
	err := f.File.SyncData()
	if err != nil {
		f.disk.fsyncFails(f.disk.FS.PathDir(f.name), err)
	}
	return err
}

// Close implements vfs.File. The file is only closed once all of it is written and durable, because
// Pebble's recovery relies on every log but the newest being complete.
func (f *logFile) Close() error {
	f.mu.Lock()
	f.ended = true
	f.mu.Unlock()
	_ = f.settle() // if it fails, the keeper tries again
	return nil
}

// settle tries to write the data in memory. It closes the file if it is complete.
func (f *logFile) settle() error {
	f.mu.Lock()
	switch {
	case f.disk.fsyncFailed.Load():
		f.held = nil
	case len(f.held) > 0 && !f.disk.holdsBefore(f):
		f.write(f.held)
	}
	held, ended := len(f.held) > 0, f.ended
	f.mu.Unlock()
	if held {
		return errHeld
	}
	if !ended {
		return nil
	}
	return errors.Join(f.fsync(), f.release())
}

// release closes the file for good.
func (f *logFile) release() error {
	f.using.Lock()
	defer f.using.Unlock()
	if f.closed {
		return nil
	}
	f.closed = true
	f.disk.mu.Lock()
	f.disk.logs = slices.DeleteFunc(f.disk.logs, func(l *logFile) bool { return l == f })
	f.disk.mu.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.File == nil {
		return nil // nothing was written to it
	}
	return f.File.Close()
}

func (f *logFile) holds() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.held) > 0
}
