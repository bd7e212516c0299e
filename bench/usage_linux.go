package main

import (
	"syscall"
	"time"
	"unsafe"
)

// exactTime returns the CPU time of a process more exactly than /proc does, or 0 if it is not known.
func exactTime(pid int) time.Duration {
	clock := ^pid<<3 | 2 // what clock_getcpuclockid(3) returns
	var ts syscall.Timespec
	if _, _, errno := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, uintptr(clock), uintptr(unsafe.Pointer(&ts)), 0); errno != 0 {
		return 0
	}
	return time.Duration(ts.Nano())
}
