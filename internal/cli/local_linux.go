package cli

import "syscall"

// stopWithParent makes the system stop a node if this process is killed.
func stopWithParent(attr *syscall.SysProcAttr) { attr.Pdeathsig = syscall.SIGTERM }
