//go:build unix

package cli

import (
	"os"
	"os/signal"
	"syscall"
)

// notifyRestart sends the requests to restart nodes to c.
func notifyRestart(c chan<- os.Signal) { signal.Notify(c, syscall.SIGUSR1) }

// terminate asks a node to stop, also one that is paused.
func terminate(p *os.Process) error {
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	return p.Signal(syscall.SIGCONT)
}

// childAttr gives a node its own process group. Otherwise Control-C would reach it twice, and cut its stop short.
func childAttr() *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Setpgid: true}
	stopWithParent(attr)
	return attr
}
