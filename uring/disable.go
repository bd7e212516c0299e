package uring

import "sync/atomic"

var disabled atomic.Bool

// Disable makes the process create no more queues. A filter of system calls may kill a process that only asks for one,
// so Disable must be called before the first use.
func Disable() { disabled.Store(true) }
