//go:build !unix

package system

import (
	"math"
	"os"
)

// RaiseFiles returns how many files the process may have open: any number.
func RaiseFiles(int) int { return math.MaxInt }

// LockDir creates a directory. It does not lock it.
func LockDir(dir string) (unlock func(), err error) {
	return func() {}, os.MkdirAll(dir, 0o755)
}

// Taken returns false, because there are no locks.
func Taken(*os.File) bool { return false }
