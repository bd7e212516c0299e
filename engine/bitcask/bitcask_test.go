package bitcask

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
)

// tiny returns options with which segments are completed and merged all the time.
func tiny(o Options) Options {
	o.SegmentBytes, o.MergeBytesPerSecond, o.ScrubBytesPerSecond = 4<<10, 1<<30, 1<<30
	return o
}

// open opens an engine that logs to the test.
func open(t testing.TB, o Options) *Engine {
	t.Helper()
	if o.Log == nil {
		o.Log = slog.New(slog.NewTextHandler(t.Output(), nil))
	}
	e, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

var errKilled = errors.New("killed")

// kill ends an engine like a kill -9: the tail is lost, and nothing more is written.
func kill(t testing.TB, e *Engine) {
	t.Helper()
	_ = e.health.Break(errKilled)
	if err := e.Close(); !errors.Is(err, engine.ErrBroken) {
		t.Errorf("Close of a killed engine: %v", err)
	}
}

func TestEngine(t *testing.T) {
	// Not in parallel, because the generators of the suite do not allow it.
	for name, test := range map[string]struct {
		options Options
		inMem   bool // uses a memFS
		started bool // the pool executes all transactions
		edits   bool // the directory has their format
	}{
		"Disk":     {},
		"Tiny":     {options: tiny(Options{Fsync: engine.FsyncAlways, TailBytes: 512, ReadPool: 2, CacheBytes: 64 << 10}), inMem: true, edits: true},
		"Borrowed": {options: tiny(Options{Fsync: engine.FsyncNo, ReadPool: 2, large: 1}), inMem: true, started: true},
	} {
		t.Run(name, func(t *testing.T) {
			disks := map[string]*memFS{}
			enginetest.Run(t, func(t *testing.T, dir string) engine.Engine {
				o := test.options
				o.Dir, o.FS, o.Log = dir, hasty{OS()}, slog.New(slog.DiscardHandler)
				if test.inMem {
					if disks[dir] == nil {
						disks[dir] = newMemFS()
					}
					o.FS = disks[dir]
				}
				switch {
				case test.started:
					return started{open(t, o)}
				case test.edits:
					return openEdited(t, o)
				}
				return open(t, o)
			}, enginetest.Caps{
				Durable: true,
				Crash: func(t *testing.T, e engine.Engine) {
					if s, ok := e.(started); ok {
						e = s.Engine
					}
					kill(t, e.(*Engine))
				},
			})
		})
	}
}

func TestUse(t *testing.T) {
	enginetest.Cache(t, func(t *testing.T, dir string) engine.Engine { return open(t, Options{Dir: dir, FS: hasty{OS()}}) })
}

// TestUpgrade: the directory has its old format until it needs the new one.
func TestUpgrade(t *testing.T) {
	enginetest.Upgrade(t, func(t *testing.T, dir string) engine.Engine { return open(t, Options{Dir: dir, FS: hasty{OS()}}) })
}

// TestFailedWriteBack: after a failed fsync, Linux marks pages as clean that it has not written. No durable
// value may be lost when the page cache drops them.
func TestFailedWriteBack(t *testing.T) {
	disks := map[string]*memFS{}
	open := func(t *testing.T, dir string) engine.Engine {
		if disks[dir] == nil {
			disks[dir] = newMemFS()
		}
		o := quiet(disks[dir])
		o.Dir = dir
		o.Fsync = engine.FsyncAlways
		o.MergeBytesPerSecond = 0
		o.ScrubBytesPerSecond = 0
		return open(t, o)
	}
	crash := func(t *testing.T, e engine.Engine) { kill(t, e.(*Engine)) }
	enginetest.FailedFsync(t, open, crash, func(dir string) enginetest.Disk { return disks[dir] })
}

// started is an engine whose pool executes all transactions.
type started struct{ *Engine }

func (started) Try(*engine.Txn) bool { return false }

// hasty is a file system without fsyncs, which are slow and only matter after a power loss.
type hasty struct{ FS }

type hastyFile struct{ File }

func (hastyFile) Sync() error { return nil }

func (hasty) SyncDir(string) error { return nil }

func (h hasty) Create(name string) (File, error) { return hurried(h.FS.Create(name)) }

func (h hasty) Open(name string, write bool) (File, error) { return hurried(h.FS.Open(name, write)) }

func hurried(f File, err error) (File, error) {
	if err != nil {
		return nil, err
	}
	return hastyFile{f}, nil
}
