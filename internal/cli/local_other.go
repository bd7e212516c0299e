//go:build !unix

package cli

import (
	"os"
	"syscall"
)

// notifyRestart does nothing, because there is no signal for it.
func notifyRestart(chan<- os.Signal) {}

// terminate kills a node, because there is no signal that asks it to stop.
func terminate(p *os.Process) error { return p.Kill() }

func childAttr() *syscall.SysProcAttr { return nil }
