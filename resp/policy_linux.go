package resp

import (
	"os"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"
)

// batchPolicy gives all threads of the process Linux's policy SCHED_BATCH, with which they interrupt nobody when they
// wake. Their share of the processors stays the same. It leaves a policy alone that the operator has chosen.
type batchPolicy struct {
	wanted, on bool
}

// set turns the policy on or off. A system that forbids this keeps the usual one.
func (p *batchPolicy) set(on bool) {
	if on == p.wanted {
		return
	}
	switch p.wanted = on; {
	case on:
		p.on = changePolicy(unix.SCHED_NORMAL, unix.SCHED_BATCH)
	case p.on:
		changePolicy(unix.SCHED_BATCH, unix.SCHED_NORMAL)
		p.on = false
	}
}

// changePolicy changes the policy of the threads that have one, and reports whether there were any. It looks twice,
// because a new thread inherits the policy of the one that starts it.
func changePolicy(from, to uintptr) (changed bool) {
	for range 2 {
		for _, id := range threads() {
			if policyOf(id) == from {
				var priority int32
				_, _, errno := unix.Syscall(unix.SYS_SCHED_SETSCHEDULER, id, to, uintptr(unsafe.Pointer(&priority)))
				changed = changed || errno == 0
			}
		}
	}
	return changed
}

// threads returns the IDs of the threads of this process, or none if they are not known.
func threads() (ids []uintptr) {
	entries, _ := os.ReadDir("/proc/self/task")
	for _, e := range entries {
		if id, err := strconv.Atoi(e.Name()); err == nil {
			ids = append(ids, uintptr(id))
		}
	}
	return ids
}

// policyOf returns the policy of a thread. If that has ended, the result is no policy.
func policyOf(thread uintptr) uintptr {
	policy, _, _ := unix.Syscall(unix.SYS_SCHED_GETSCHEDULER, thread, 0, 0)
	return policy
}
