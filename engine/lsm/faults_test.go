package lsm

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
)

// logFaults returns faults that make operations on the log fail.
func logFaults(err error, ops ...errorfs.OpKind) *faults {
	return &faults{err: err, ends: ".log", ops: ops}
}

// on opens an engine on a file system with faults.
func on(t *testing.T, fs vfs.FS, f *faults, fsync engine.Fsync) *Engine {
	t.Helper()
	o := small("dir")
	o.FS, o.Fsync = f.wrap(fs), fsync
	return opened(t, o)
}

// wantRefused checks that an engine refuses writes and executes reads.
func wantRefused(t *testing.T, e *Engine, want error) {
	t.Helper()
	_, err := start(e, 1, "refused", "x")
	wantErr(t, "put", err, want)
	wantErr(t, "Drop", e.Drop(1, 0), want)
	wantErr(t, "Sync", e.Sync(), want)
	wantValue(t, e, 1, "before", "v")
	pos, err := enginetest.Do(e, engine.Read, []engine.Key{enginetest.Key(1, "failing")}, nil)
	if pos != 0 || err != nil {
		t.Errorf("a read must wait for %d, error %v", pos, err)
	}
}

func TestFailedFsync(t *testing.T) {
	fs := vfs.NewCrashableMem()
	f := logFaults(syscall.EIO, errorfs.OpFileSync, errorfs.OpFileSyncData)
	e := on(t, fs, f, engine.FsyncAlways)
	must(t, put(e, 1, "before", "v"))
	f.on.Store(true)
	wantErr(t, "put", put(e, 1, "failing", "x"), engine.ErrBroken)
	wantRefused(t, e, engine.ErrBroken)
	f.on.Store(false) // a second fsync would succeed, but prove nothing
	wantRefused(t, e, engine.ErrBroken)
	wantErr(t, "Close", e.Close(), engine.ErrBroken)

	e = on(t, crashed(fs, false), f, engine.FsyncAlways)
	wantValue(t, e, 1, "before", "v")
	if e.Clean() {
		t.Error("Clean is true after a failed fsync")
	}
	must(t, put(e, 1, "after", "v"))
	must(t, e.Close())
}

func TestEverySecFsyncFails(t *testing.T) {
	f := logFaults(syscall.EIO, errorfs.OpFileSync, errorfs.OpFileSyncData)
	e := on(t, vfs.NewMem(), f, engine.FsyncEverySec)
	e.stopKeeper() // the test calls keep
	must(t, put(e, 1, "before", "v"))
	f.on.Store(true)
	must(t, put(e, 1, "before", "v")) // the system has it, and everysec promises no more
	e.keep()
	wantRefused(t, e, engine.ErrBroken)
	wantErr(t, "Close", e.Close(), engine.ErrBroken)
}

// TestBackgroundErrorRefusesWrites makes a flush fail for a reason that the disk does not explain.
func TestBackgroundErrorRefusesWrites(t *testing.T) {
	f := &faults{err: errors.New("a bug"), ends: ".sst", ops: []errorfs.OpKind{errorfs.OpCreate}}
	e := on(t, vfs.NewMem(), f, engine.FsyncEverySec)
	must(t, put(e, 1, "before", "v"))
	f.on.Store(true)
	_, err := e.db.AsyncFlush()
	must(t, err)
	for err == nil { // until the flush has failed
		err = put(e, 1, "while", "x")
	}
	wantErr(t, "put", err, engine.ErrBroken)
	wantRefused(t, e, engine.ErrBroken)
	f.on.Store(false)
	wantErr(t, "Close", e.Close(), engine.ErrBroken)
}

// TestFailedWrite makes writes to the log or to tables fail. Writes are refused, and reads continue. When the
// disk works again, writes continue, too, and nothing is missing.
func TestFailedWrite(t *testing.T) {
	for _, test := range []struct {
		ends  string
		errno syscall.Errno
		op    errorfs.OpKind
	}{
		{".log", syscall.ENOSPC, errorfs.OpFileWrite},
		{".log", syscall.EIO, errorfs.OpFileWrite},
		{".sst", syscall.ENOSPC, errorfs.OpFileWrite},
		{".sst", syscall.EIO, errorfs.OpFileWrite},
		{".sst", syscall.EIO, errorfs.OpCreate},
	} {
		t.Run(fmt.Sprint(test), func(t *testing.T) {
			fs := vfs.NewCrashableMem()
			f := &faults{err: test.errno, ends: test.ends, ops: []errorfs.OpKind{test.op}}
			e := on(t, fs, f, engine.FsyncEverySec)
			e.stopKeeper() // the test calls keep: the keeper would accept writes until the next flush fails
			must(t, put(e, 1, "before", "v"))
			f.on.Store(true)
			if test.ends == ".sst" {
				_, err := e.db.AsyncFlush()
				must(t, err)
			}
			var err error
			for err == nil {
				err = put(e, 1, "while", "x")
			}
			wantErr(t, "put", err, engine.ErrDiskFull)
			_, err = start(e, 1, "refused", "x")
			wantErr(t, "put", err, engine.ErrDiskFull)
			wantValue(t, e, 1, "before", "v")
			f.on.Store(false)
			if test.ends == ".sst" { // the failed flush may report its error only now
				must(t, e.db.Flush())
			}
			for err = engine.ErrDiskFull; errors.Is(err, engine.ErrDiskFull); err = put(e, 1, "after", "v") {
				e.keep()
			}
			must(t, err)
			must(t, e.Sync())

			c := on(t, crashed(fs, true), f, engine.FsyncEverySec)
			for _, name := range []string{"before", "after"} {
				wantValue(t, c, 1, name, "v")
			}
			wantValue(t, c, 1, "refused", "")
			must(t, c.Close())
			must(t, e.Close())
		})
	}
}

// TestDiskFullLogEnds makes Pebble start a new log while the old one waits for room.
func TestDiskFullLogEnds(t *testing.T) {
	fs := vfs.NewCrashableMem()
	f := logFaults(syscall.ENOSPC, errorfs.OpFileWrite)
	e := on(t, fs, f, engine.FsyncEverySec)
	must(t, put(e, 1, "before", "v"))
	f.on.Store(true)
	wantErr(t, "put", put(e, 1, "held", "x"), engine.ErrDiskFull)
	must(t, e.db.Flush())
	f.on.Store(false)
	e.keep()
	must(t, put(e, 1, "after", "v"))
	if n := len(e.disk.openLogs()); n != 1 {
		t.Errorf("%d log files are open, want 1", n)
	}
	c := on(t, crashed(fs, true), f, engine.FsyncEverySec)
	wantValue(t, c, 1, "held", "x")
	wantValue(t, c, 1, "after", "v")
	must(t, c.Close())
	must(t, e.Close())
}

// TestDiskFullManifest fills the disk before Pebble creates a log or writes its MANIFEST. Without these, Pebble
// could not continue.
func TestDiskFullManifest(t *testing.T) {
	for name, f := range map[string]*faults{
		"log":      {ends: ".log", ops: []errorfs.OpKind{errorfs.OpCreate, errorfs.OpReuseForWrite}},
		"manifest": {has: "MANIFEST", ops: []errorfs.OpKind{errorfs.OpFileWrite}},
	} {
		t.Run(name, func(t *testing.T) {
			f.err = syscall.ENOSPC
			fs := vfs.NewCrashableMem()
			e := on(t, fs, f, engine.FsyncAlways)
			must(t, put(e, 1, "before", "v"))
			f.on.Store(true)
			_, err := e.db.AsyncFlush() // creates a log, and adds a table to the MANIFEST
			must(t, err)
			n := 0
			for ; err == nil; n++ {
				err = put(e, 1, fmt.Sprint("while", n), "v")
			}
			wantErr(t, "put", err, engine.ErrDiskFull)
			_, err = start(e, 1, "refused", "x")
			wantErr(t, "put", err, engine.ErrDiskFull)
			wantValue(t, e, 1, "before", "v")
			e.keep()
			if e.Stats().Keys == 0 {
				t.Error("Stats has no keys")
			}
			k := on(t, crashed(fs, false), &faults{}, engine.FsyncAlways) // a kill now must lose nothing
			wantValue(t, k, 1, "before", "v")
			wantValue(t, k, 1, "while0", map[bool]string{true: "v"}[n > 1])
			must(t, k.Close())

			f.on.Store(false)
			for e.health.Refusal() != nil {
				e.keep()
			}
			must(t, put(e, 1, "after", "v"))
			must(t, e.db.Flush())
			must(t, put(e, 1, "later", "v"))
			k = on(t, crashed(fs, false), &faults{}, engine.FsyncAlways)
			for _, name := range []string{"before", "after", "later"} {
				wantValue(t, k, 1, name, "v")
			}
			must(t, k.Close())
			must(t, e.Close())
		})
	}
}

// TestCloseOfFull: a stop does not wait for room.
func TestCloseOfFull(t *testing.T) {
	fs := vfs.NewCrashableMem()
	f := &faults{err: syscall.ENOSPC, ends: ".sst", ops: []errorfs.OpKind{errorfs.OpCreate}}
	e := on(t, fs, f, engine.FsyncAlways)
	must(t, put(e, 1, "before", "v"))
	f.on.Store(true)
	wantErr(t, "Close", e.Close(), engine.ErrDiskFull)
	e = on(t, crashed(fs, false), &faults{}, engine.FsyncAlways)
	wantValue(t, e, 1, "before", "v")
	must(t, e.Close())
}

// TestFatal: if Pebble cannot continue, a line says what has failed, and for which file.
func TestFatal(t *testing.T) {
	f := &faults{err: syscall.EIO, has: "MANIFEST", ops: []errorfs.OpKind{errorfs.OpFileWrite}}
	var log lockedBuffer
	reported, end := make(chan error, 1), make(chan bool)
	o := small("dir")
	o.FS, o.Log = f.wrap(vfs.NewMem()), slog.New(slog.NewTextHandler(&log, nil))
	o.Fatal = func(err error) {
		reported <- err
		<-end // for the engine, this never returns
		runtime.Goexit()
	}
	e := opened(t, o)
	must(t, put(e, 1, "k", "v"))
	f.on.Store(true)
	_, err := e.db.AsyncFlush()
	must(t, err)
	err = <-reported
	close(end)
	for _, want := range []string{"MANIFEST flush failed", "input/output error"} {
		if !strings.Contains(err.Error(), want) || !strings.Contains(log.String(), want) {
			t.Errorf("the error is %v, the log %s; want %q", err, log.String(), want)
		}
	}
	e.stopKeeper()
	e.readers.Stop()
	e.writers.Stop()
	e.flusher.close()
}

// lockedBuffer collects a log.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// TestLittleRoom: writes are refused before the disk is full, even between two checks of the free space.
func TestLittleRoom(t *testing.T) {
	fs := vfs.NewMem()
	e := on(t, fs, &faults{}, engine.FsyncEverySec)
	e.stopKeeper() // the test calls keep
	must(t, put(e, 1, "before", "v"))
	room := func(free uint64) {
		fs.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: free, TotalBytes: 1 << 40})
		e.keep()
	}
	room(1 << 20)
	_, err := start(e, 1, "refused", "x")
	wantErr(t, "put", err, engine.ErrDiskFull)
	const reserve = 2 * mib // for the options of small
	room(reserve + 200_000)
	value := strings.Repeat("v", 1000)
	n := 0
	for err = nil; err == nil; n++ {
		err = put(e, 1, fmt.Sprint("key", n), value)
	}
	wantErr(t, "put", err, engine.ErrDiskFull)
	if n < 100 || n > 200 {
		t.Errorf("%d writes of 1000 bytes were accepted with 200,000 bytes of room", n)
	}
	room(1 << 39)
	must(t, put(e, 1, "after", "v"))
	must(t, e.Close())
}

// TestFsyncSettings counts the fsyncs of the log.
func TestFsyncSettings(t *testing.T) {
	for fsync, want := range map[engine.Fsync][3]int64{
		engine.FsyncAlways: {10, 10, 10}, engine.FsyncEverySec: {0, 1, 2}, engine.FsyncNo: {0, 0, 1},
	} {
		f := logFaults(nil, errorfs.OpFileSync, errorfs.OpFileSyncData)
		o := small("dir")
		o.FS, o.Fsync = f.wrap(vfs.NewMem()), fsync
		e := opened(t, o)
		must(t, e.Sync())
		// Otherwise the keeper would sync, too.
		e.stopKeeper()
		f.seen.Store(0)
		for i := range 10 {
			must(t, put(e, 1, fmt.Sprint(i), "v"))
		}
		var got [3]int64
		got[0] = f.seen.Load()
		e.keep()
		got[1] = f.seen.Load()
		must(t, e.Sync())
		got[2] = f.seen.Load()
		// With always, the flusher may sync once more without need.
		if got[0] < want[0] || fsync != engine.FsyncAlways && got != want {
			t.Errorf("%s: %v fsyncs after writes, a second, Sync; want %v", fsync, got, want)
		}
		must(t, e.Close())
	}
}

// TestReadsWait checks that a read waits until what it has read is durable.
func TestReadsWait(t *testing.T) {
	e := on(t, vfs.NewMem(), &faults{}, engine.FsyncEverySec)
	gate := make(chan error)
	sync := e.flusher.sync
	e.flusher.sync = func() error {
		<-gate
		return sync()
	}
	written, err := start(e, 1, "k", "v")
	must(t, err)
	read := func(slot uint16) engine.Position {
		pos, err := enginetest.Do(e, engine.Read, []engine.Key{enginetest.Key(slot, "k")}, nil)
		must(t, err)
		return pos
	}
	pos := read(1)
	if pos < written || written == 0 {
		t.Errorf("a read of what was written at %d must wait for %d", written, pos)
	}
	if pos := read(2); pos != 0 {
		t.Errorf("a read of another slot must wait for %d", pos)
	}
	close(gate)
	must(t, enginetest.Await(e, pos))
	if pos := read(1); pos != 0 {
		t.Errorf("a read of what is durable must wait for %d", pos)
	}
	must(t, e.Close())
}

// TestQueueFull starts a write while another one runs and a third one waits in the queue.
func TestQueueFull(t *testing.T) {
	o := small("dir")
	o.FS, o.Workers, o.Queue = vfs.NewMem(), 1, 1
	e := opened(t, o)
	entered, leave := make(chan bool), make(chan bool)
	s := &blocking{entered: entered, leave: leave, done: make(chan error, 3)}
	txn := func(name string) *engine.Txn {
		return &engine.Txn{Keys: []engine.Key{enginetest.Key(1, name)}, Mode: engine.Write, Step: s}
	}
	e.Start(txn("runs"))
	<-entered
	e.Start(txn("waits"))
	e.Start(txn("is refused"))
	wantErr(t, "third put", <-s.done, engine.ErrBusy)
	leave <- true
	<-entered
	leave <- true
	for range 2 {
		must(t, <-s.done)
	}
	must(t, e.Close())
}

// blocking is a step whose Decide waits, which is only allowed in tests.
type blocking struct {
	entered, leave chan bool
	done           chan error
}

func (b *blocking) Decide(*engine.Txn) {
	b.entered <- true
	<-b.leave
}

func (b *blocking) Done(t *engine.Txn) { b.done <- t.Err }

func TestOptions(t *testing.T) {
	_, err := Open(Options{Fsync: "sometimes", CacheBytes: 1, Workers: -1})
	for _, word := range []string{"directory", "sometimes", "cache", "workers"} {
		if err == nil || !strings.Contains(err.Error(), word) {
			t.Errorf("error %q does not mention %q", err, word)
		}
	}
}
