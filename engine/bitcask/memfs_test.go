package bitcask

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"github.com/rldb/rldb/engine/enginetest"
)

// memFS is a file system in memory. Any call can fail, or end the process.
type memFS struct {
	mu      sync.Mutex
	names   map[string]*inode
	durable map[string]*inode // the names as of the last SyncDir
	changes []func(map[string]*inode)
	locked  bool
	reads   int

	calls   int                           // number of calls so far that change something
	crashAt int                           // number of the call during which the process ends, or 0
	dead    bool                          // the process has ended
	fail    func(call, name string) error // may make a call fail
	room    int64                         // number of bytes that can still be written; negative: any
	noRoom  syscall.Errno                 // the error of a write if there is no more room
}

type inode = enginetest.CachedFile

var errCrash = errors.New("the process has ended")

func newMemFS() *memFS {
	return &memFS{names: map[string]*inode{}, durable: map[string]*inode{}, room: -1, noRoom: syscall.ENOSPC}
}

// call counts a call that changes something. The caller must hold mu.
func (m *memFS) call(what, name string) error {
	if m.dead {
		return errCrash
	}
	m.calls++
	if m.calls == m.crashAt {
		m.dead = true
	}
	if m.fail != nil {
		if err := m.fail(what, filepath.Base(name)); err != nil {
			return err
		}
	}
	return nil
}

// after returns the error of a call that was executed. There is one if the process has ended during it.
func (m *memFS) after() error {
	if m.dead {
		return errCrash
	}
	return nil
}

// killed returns the files after a kill -9. They have everything that was written.
func (m *memFS) killed() *memFS {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := newMemFS()
	copies := map[*inode]*inode{}
	copied := func(names map[string]*inode) map[string]*inode {
		c := map[string]*inode{}
		for name, ino := range names {
			if copies[ino] == nil {
				copies[ino] = ino.Clone()
			}
			c[name] = copies[ino]
		}
		return c
	}
	n.names, n.durable = copied(m.names), copied(m.durable)
	now := maps.Clone(n.names)
	n.changes = append(n.changes, func(names map[string]*inode) {
		clear(names)
		maps.Copy(names, now)
	})
	return n
}

// powerLost returns the files after a power loss. They have what was synced, some of the other pages, and
// some of the newer names. If inOrder is true, no page exists without those before it.
func (m *memFS) powerLost(rng *rand.Rand, inOrder bool) *memFS {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := newMemFS()
	names := maps.Clone(m.durable)
	for _, change := range m.changes[:rng.IntN(len(m.changes)+1)] {
		change(names)
	}
	for name, ino := range names {
		n.names[name] = ino.PowerLost(rng, inOrder)
	}
	n.durable = maps.Clone(n.names)
	return n
}

func (m *memFS) change(f func(map[string]*inode)) {
	f(m.names)
	m.changes = append(m.changes, f)
}

func (m *memFS) MkdirAll(string) error { return nil }

func (m *memFS) List(string) ([]string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var names []string
	for n := range m.names {
		names = append(names, filepath.Base(n))
	}
	return names, nil
}

func (m *memFS) Create(name string) (File, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.call("create", name); err != nil {
		return nil, err
	}
	ino := &inode{}
	m.change(func(names map[string]*inode) { names[name] = ino })
	return &memFile{m, ino, name, true}, m.after()
}

func (m *memFS) Open(name string, write bool) (File, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fail != nil {
		if err := m.fail("open", filepath.Base(name)); err != nil {
			return nil, err
		}
	}
	ino, ok := m.names[name]
	if !ok {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return &memFile{m, ino, name, write}, nil
}

func (m *memFS) Rename(from, to string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.call("rename", to); err != nil {
		return err
	}
	if m.names[from] == nil {
		return &fs.PathError{Op: "rename", Path: from, Err: fs.ErrNotExist}
	}
	m.change(func(names map[string]*inode) {
		names[to] = names[from]
		delete(names, from)
	})
	return m.after()
}

func (m *memFS) Remove(name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.call("remove", name); err != nil {
		return err
	}
	if m.names[name] == nil {
		return &fs.PathError{Op: "remove", Path: name, Err: fs.ErrNotExist}
	}
	m.change(func(names map[string]*inode) { delete(names, name) })
	return m.after()
}

func (m *memFS) SyncDir(name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.call("syncdir", name); err != nil {
		return err
	}
	m.durable, m.changes = maps.Clone(m.names), nil
	return m.after()
}

func (m *memFS) Lock(string) (io.Closer, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.locked {
		return nil, ErrLocked
	}
	m.locked = true
	return unlocker{m}, nil
}

func (m *memFS) BatchReader(int) BatchReader { return memReader{} }

// memReader is the BatchReader of a memFS.
type memReader struct{}

func (memReader) ReadCached(reads []CachedRead) {
	for i := range reads {
		r := &reads[i]
		_, err := r.File.ReadCached(r.Data, r.Off)
		r.OK = err == nil
	}
}

func (memReader) Close() {}

type unlocker struct{ *memFS }

func (u unlocker) Close() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.locked = false
	return nil
}

// memFile is an open file of a memFS, whose lock guards it.
type memFile struct {
	fs    *memFS
	ino   *inode
	name  string
	write bool
}

func (f *memFile) ReadAt(p []byte, off int64) (int, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if f.fs.fail != nil {
		if err := f.fs.fail("read", filepath.Base(f.name)); err != nil {
			return 0, err
		}
	}
	if off >= int64(len(f.ino.Data)) {
		return 0, io.EOF
	}
	n := copy(p, f.ino.Data[off:])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// ReadCached fails for every third read, as if the data were not in memory.
func (f *memFile) ReadCached(p []byte, off int64) (int, error) {
	f.fs.mu.Lock()
	f.fs.reads++
	miss := f.fs.reads%3 == 0
	f.fs.mu.Unlock()
	if miss {
		return 0, errNotCached
	}
	if n, err := f.ReadAt(p, off); err == nil {
		return n, nil
	}
	return 0, errNotCached
}

func (f *memFile) ReadAhead(int64, int64) {}

func (f *memFile) Write(p []byte) (int, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if !f.write {
		return 0, fs.ErrPermission
	}
	err := f.fs.call("write", f.name)
	n := len(p)
	switch {
	case err != nil:
		return 0, err
	case f.fs.dead:
		n = f.fs.calls * 7919 % (len(p) + 1) // a part of p was written
	case f.fs.room >= 0 && f.fs.room < int64(n):
		n = int(f.fs.room)
	}
	if f.fs.room >= 0 {
		f.fs.room -= int64(n)
	}
	f.ino.Data = append(f.ino.Data, p[:n]...)
	if err := f.fs.after(); err != nil {
		return n, err
	}
	if n < len(p) {
		return n, &fs.PathError{Op: "write", Path: f.name, Err: f.fs.noRoom}
	}
	return n, nil
}

func (f *memFile) Size() (int64, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	return int64(len(f.ino.Data)), nil
}

func (f *memFile) Truncate(size int64) error {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if err := f.fs.call("truncate", f.name); err != nil {
		return err
	}
	if f.fs.room >= 0 {
		f.fs.room += int64(len(f.ino.Data)) - size
	}
	f.ino.Truncate(int(size))
	return f.fs.after()
}

func (f *memFile) Sync() error {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if err := f.fs.call("sync", f.name); err != nil {
		f.ino.FailSync()
		return err
	}
	f.ino.Sync()
	return f.fs.after()
}

// FailFsync implements enginetest.Disk.
func (m *memFS) FailFsync(on bool) {
	m.setFail(func(call, _ string) error {
		if on && call == "sync" {
			return syscall.EIO
		}
		return nil
	})
}

// Has implements enginetest.Disk.
func (m *memFS) Has(name string) bool {
	names, _ := m.List("") // it never fails
	return slices.Contains(names, name)
}

// Evict implements enginetest.Disk.
func (m *memFS) Evict(rng *rand.Rand, share float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(m.names)) {
		m.names[name].Evict(rng, share)
	}
}

func (f *memFile) Close() error { return nil }

// flip changes one bit of a file.
func (m *memFS) flip(name string, off int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.names[name].Data = bytes.Clone(m.names[name].Data)
	m.names[name].Data[off] ^= 4
}

// contents returns the bytes of a file.
func (m *memFS) contents(name string) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return bytes.Clone(m.names[name].Data)
}
