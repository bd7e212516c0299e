package bitcask

import "github.com/rldb/rldb/engine"

// This file keeps names of version 0.1.0 working.

// Fsync says when written data is made durable.
//
// Deprecated: Use [engine.Fsync].
type Fsync = engine.Fsync

// The values of Fsync.
//
// Deprecated: Use [engine.FsyncAlways], [engine.FsyncEverySec] and [engine.FsyncNo].
const (
	Always   = engine.FsyncAlways
	EverySec = engine.FsyncEverySec
	No       = engine.FsyncNo
)

// ErrBusy means that too many calls are waiting. Nothing has changed.
//
// Deprecated: Use [engine.ErrBusy].
var ErrBusy = engine.ErrBusy
