//go:build unix && !linux

package cli

import "syscall"

// stopWithParent does nothing, so the nodes go on if this process is killed.
func stopWithParent(*syscall.SysProcAttr) {}
