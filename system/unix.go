//go:build unix

package system

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"syscall"
)

// RaiseFiles raises the soft limit on open files to want, as far as the hard limit allows. It
// returns the limit that is then in force.
func RaiseFiles(want int) int {
	var lim syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &lim); err != nil {
		return math.MaxInt // unknown: the system refuses what is too much
	}
	if uint64(want) > lim.Cur && lim.Cur < lim.Max {
		raised := lim
		raised.Cur = min(uint64(want), lim.Max)
		if syscall.Setrlimit(syscall.RLIMIT_NOFILE, &raised) == nil {
			lim = raised
		}
	}
	return int(min(lim.Cur, math.MaxInt64))
}

// LockDir creates a directory if there is none, and locks it for this process: two nodes with
// one directory would have the same identity. The engines lock it too, except for the one
// that stores nothing.
func LockDir(dir string) (unlock func(), err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(filepath.Join(dir, "cluster.lock"), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		return nil, fmt.Errorf("another node uses the directory %s: give each its own, with dir (%w)", dir, err)
	}
	return func() { f.Close() }, nil
}

// Taken reports whether another process has locked a file. If not, this one has the lock until it closes f, provided that
// the file system has locks.
func Taken(f *os.File) bool {
	return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == syscall.EWOULDBLOCK
}
