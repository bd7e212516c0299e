package bitcask

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"

	"github.com/rldb/rldb/engine"
)

// Options says how to open an engine. Zero values stand for the defaults in the comments.
type Options struct {
	Dir   string
	FS    FS           // OS()
	Fsync engine.Fsync // FsyncEverySec

	// SegmentBytes is the size at which a segment is complete: 128 MiB. The bound on disk use counts
	// in segments, and a merge rewrites up to one.
	SegmentBytes int64
	// TailBytes is the amount of data that may wait for a write(2): 4 MiB. If there is more, writes
	// wait for the disk. Running calls may exceed it by what they append.
	TailBytes int64
	// MergeBytesPerSecond bounds merging, unless the disk would fill up faster than that: 32 MiB.
	MergeBytesPerSecond int64
	// ScrubBytesPerSecond bounds how fast all data on disk is verified, again and again: 2 MiB. If it
	// is negative, there is no scrubbing.
	ScrubBytesPerSecond int64
	// ReadPool is the number of goroutines that read from the disk, and also of those that execute
	// writes that must wait for it: 16. For each of them, 256 calls may wait.
	ReadPool int
	// CacheBytes is the memory for values that were read or changed lately: 128 MiB. If it is negative, there
	// is none, and every change writes its whole value.
	CacheBytes int64

	Log *slog.Logger // discards everything

	large int64 // size from which values and transactions are large: engine.Large
}

const (
	minSegment   = 1 << 10
	maxSegment   = 1 << 30
	queuePerRead = 256
)

// withDefaults returns the options to use, or all errors in them.
func (o Options) withDefaults() (Options, error) {
	if o.FS == nil {
		o.FS = OS()
	}
	o.Fsync = cmp.Or(o.Fsync, engine.FsyncEverySec)
	o.SegmentBytes = cmp.Or(o.SegmentBytes, 128<<20)
	o.TailBytes = cmp.Or(o.TailBytes, 4<<20)
	o.MergeBytesPerSecond = cmp.Or(o.MergeBytesPerSecond, 32<<20)
	o.ScrubBytesPerSecond = cmp.Or(o.ScrubBytesPerSecond, 2<<20)
	o.ReadPool = cmp.Or(o.ReadPool, 16)
	o.CacheBytes = cmp.Or(o.CacheBytes, 128<<20)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	o.large = cmp.Or(o.large, engine.Large)
	errs := []error{o.Fsync.Check()}
	fault := func(bad bool, format string, args ...any) {
		if bad {
			errs = append(errs, fmt.Errorf("bitcask: "+format, args...))
		}
	}
	fault(o.Dir == "", "no directory")
	fault(o.SegmentBytes < minSegment || o.SegmentBytes > maxSegment,
		"segments must have %d to %d bytes, not %d", minSegment, maxSegment, o.SegmentBytes)
	fault(o.TailBytes < 0 || o.MergeBytesPerSecond < 0 || o.ReadPool < 0, "sizes must not be negative")
	return o, errors.Join(errs...)
}
