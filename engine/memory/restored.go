package memory

import "github.com/rldb/rldb/engine"

// This file keeps names of version 0.1.0 working.

// ErrBusy means that too many calls are waiting. Nothing has changed.
//
// Deprecated: Use [engine.ErrBusy].
var ErrBusy = engine.ErrBusy
