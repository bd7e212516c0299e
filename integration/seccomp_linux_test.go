//go:build amd64 || arm64

package integration

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// forbiddenCalls are the system calls that Debian's redis-server.service does not allow: those outside systemd 252's
// group @system-service, and those in @privileged and @resources. So are all from firstUnknownCall on.
var forbiddenCalls = []uint32{
	unix.SYS_ACCT, unix.SYS_ADJTIMEX, unix.SYS_BPF, unix.SYS_CAPSET, unix.SYS_CHROOT, unix.SYS_CLOCK_ADJTIME,
	unix.SYS_CLOCK_SETTIME, unix.SYS_DELETE_MODULE, unix.SYS_FANOTIFY_INIT, unix.SYS_FANOTIFY_MARK, unix.SYS_FCHOWN,
	unix.SYS_FCHOWNAT, unix.SYS_FINIT_MODULE, unix.SYS_FSCONFIG, unix.SYS_FSMOUNT, unix.SYS_FSOPEN, unix.SYS_FSPICK,
	unix.SYS_INIT_MODULE, unix.SYS_IOPRIO_SET, unix.SYS_KEXEC_FILE_LOAD, unix.SYS_KEXEC_LOAD,
	unix.SYS_LANDLOCK_ADD_RULE, unix.SYS_LANDLOCK_CREATE_RULESET, unix.SYS_LANDLOCK_RESTRICT_SELF,
	unix.SYS_LOOKUP_DCOOKIE, unix.SYS_MBIND, unix.SYS_MEMFD_SECRET, unix.SYS_MIGRATE_PAGES, unix.SYS_MINCORE,
	unix.SYS_MOUNT, unix.SYS_MOUNT_SETATTR, unix.SYS_MOVE_MOUNT, unix.SYS_MOVE_PAGES, unix.SYS_NFSSERVCTL,
	unix.SYS_OPEN_BY_HANDLE_AT, unix.SYS_OPEN_TREE, unix.SYS_PERF_EVENT_OPEN, unix.SYS_PIDFD_GETFD, unix.SYS_PIVOT_ROOT,
	unix.SYS_PKEY_ALLOC, unix.SYS_PKEY_FREE, unix.SYS_PKEY_MPROTECT, unix.SYS_PROCESS_MRELEASE, unix.SYS_PTRACE,
	unix.SYS_QUOTACTL, unix.SYS_QUOTACTL_FD, unix.SYS_REBOOT, unix.SYS_SCHED_SETAFFINITY, unix.SYS_SCHED_SETATTR,
	unix.SYS_SCHED_SETPARAM, unix.SYS_SCHED_SETSCHEDULER, unix.SYS_SECCOMP, unix.SYS_SETDOMAINNAME, unix.SYS_SETFSUID,
	unix.SYS_SETGROUPS, unix.SYS_SETHOSTNAME, unix.SYS_SETPRIORITY, unix.SYS_SETRESUID, unix.SYS_SETREUID,
	unix.SYS_SETRLIMIT, unix.SYS_SETTIMEOFDAY, unix.SYS_SETUID, unix.SYS_SET_MEMPOLICY,
	unix.SYS_SET_MEMPOLICY_HOME_NODE, unix.SYS_SWAPOFF, unix.SYS_SWAPON, unix.SYS_SYSLOG, unix.SYS_UMOUNT2,
	unix.SYS_VHANGUP,
}

const firstUnknownCall = 451

// uringCalls are allowed by that unit, but not by many others.
var uringCalls = []uint32{unix.SYS_IO_URING_SETUP, unix.SYS_IO_URING_ENTER, unix.SYS_IO_URING_REGISTER}

// filterFlag makes the test binary install a filter and become a node. The filter's name and the node's binary follow.
const filterFlag = "--under-filter"

func init() {
	i := slices.Index(os.Args, filterFlag)
	if i < 0 {
		return
	}
	calls := forbiddenCalls
	if os.Args[i+1] == "no-uring" {
		calls = slices.Concat(calls, uringCalls)
	}
	runtime.LockOSThread()
	err := killAt(calls)
	if err == nil {
		err = unix.Exec(os.Args[i+2], slices.Concat(os.Args[i+2:i+3], os.Args[1:i], os.Args[i+3:]), os.Environ())
	}
	fmt.Fprintln(os.Stderr, "cannot start a node under a filter:", err)
	os.Exit(1)
}

// killAt makes Linux kill the process if this thread, or a program that it becomes, makes one of the calls.
func killAt(calls []uint32) error {
	kill := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_KILL_PROCESS}
	program := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the call
		{Code: unix.BPF_JMP | unix.BPF_JGE | unix.BPF_K, K: firstUnknownCall, Jf: 1}, kill,
	}
	for _, call := range calls {
		program = append(program, unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: call, Jf: 1}, kill)
	}
	program = append(program, unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW})
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	filter := unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]}
	_, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(&filter)))
	if errno != 0 {
		return errno
	}
	return nil
}

// TestMembersSurviveSeccomp runs busy members under filters that kill: one with each engine under Debian's filter, and
// one that must not use io_uring either.
func TestMembersSurviveSeccomp(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	must(t, err)
	members := []struct {
		filter string
		flags  []string
	}{
		{"debian", nil},
		{"debian", []string{"--engine", "lsm"}},
		{"debian", []string{"--engine", "memory"}},
		{"no-uring", []string{"--io-uring", "no", "--bitcask-tail-size", "64kb"}}, // so that it reads from its files
	}
	c := startCluster(t, len(members), clusterOptions{
		prepare: func(c *testCluster) {
			for i, n := range c.nodes {
				n.flags = []string{"--forward", "yes", "--cluster-node-timeout", "10000", filterFlag, members[i].filter, n.path}
				n.flags = append(n.flags, members[i].flags...)
				n.path = self
			}
		},
	})
	for _, n := range c.nodes {
		load := []string{"-p", fmt.Sprint(n.port), "-c", "50", "-n", "1500", "-r", "1500", "-d", "1000", "-q"}
		runCommand(t, "redis-benchmark", append(load, "-t", "set,hset")...)
		runCommand(t, "redis-benchmark", append(load, "-t", "get", "-P", "16")...)
	}
	for _, n := range c.nodes {
		n.mustDo("PING")
	}
}
