package lsm

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"runtime"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/rldb/rldb/engine"
)

// Options are the settings of the engine. Zero values stand for the defaults in the comments.
type Options struct {
	Dir   string
	Fsync engine.Fsync // FsyncEverySec

	// CacheBytes is the size of the cache of blocks that were read: 64 MiB. The cache of values has half as
	// much again.
	CacheBytes int64
	// MemtableBytes is the size of a table in memory: 16 MiB. Up to maxMemtables of them exist while
	// they wait to be written.
	MemtableBytes int64

	// Workers is the number of goroutines that read, and also of those that read what a write will
	// change: 4 for each processor, at least 8. So reads continue while writes are stalled.
	Workers int
	// Queue is the number of reads that may wait for a worker, and also of writes: 8192. Further ones
	// fail with engine.ErrBusy.
	Queue int

	Log *slog.Logger // discards everything
	FS  vfs.FS       // vfs.Default

	// Fatal is called from any goroutine when Pebble cannot continue: see the package's comment. It must
	// not return. By default it exits with status 1. The cause is logged before.
	Fatal func(error)

	boot  string // ID of the machine's start; only tests set it
	round bounds // only tests set it
}

const (
	maxMemtables = 4
	mib          = 1 << 20
)

// withDefaults returns the options to use, or all errors in them.
func (o Options) withDefaults() (Options, error) {
	o.Fsync = cmp.Or(o.Fsync, engine.FsyncEverySec)
	o.CacheBytes = cmp.Or(o.CacheBytes, 64*mib)
	o.MemtableBytes = cmp.Or(o.MemtableBytes, 16*mib)
	o.Workers = cmp.Or(o.Workers, max(8, 4*runtime.GOMAXPROCS(0)))
	o.Queue = cmp.Or(o.Queue, 8192)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	o.FS = cmp.Or(o.FS, vfs.Default)
	if o.Fatal == nil {
		o.Fatal = func(error) { os.Exit(1) }
	}
	o.boot = cmp.Or(o.boot, engine.BootID())
	o.round = cmp.Or(o.round, roundBounds)
	errs := []error{o.Fsync.Check()}
	fault := func(bad bool, format string, args ...any) {
		if bad {
			errs = append(errs, fmt.Errorf("lsm: "+format, args...))
		}
	}
	fault(o.Dir == "", "no directory")
	fault(o.CacheBytes < mib, "the block cache must have at least 1 MiB, not %d bytes", o.CacheBytes)
	fault(o.MemtableBytes < mib || o.MemtableBytes > 1<<30,
		"a memtable must have 1 MiB to 1 GiB, not %d bytes", o.MemtableBytes)
	fault(o.Workers < 1 || o.Workers > 4096, "there must be 1 to 4096 workers, not %d", o.Workers)
	fault(o.Queue < 1, "the queue must have room for a call, not %d", o.Queue)
	return o, errors.Join(errs...)
}

// MaxTables returns the number of tables that the engine keeps open at most. It depends on the limit
// on open files of the process. Pebble closes a table to open another one.
func MaxTables() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		limit.Cur = math.MaxInt64
	}
	return maxTables(int(min(limit.Cur, math.MaxInt64)))
}

// maxTables leaves three quarters of the files to others. Pebble needs at least 64 tables, and rarely
// more than 1000.
func maxTables(limit int) int { return min(max(limit/4, 64), 1000) }

// otherFiles is the number of files that Pebble subtracts from MaxOpenFiles for its log and MANIFEST.
const otherFiles = 10
