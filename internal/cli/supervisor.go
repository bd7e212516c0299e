package cli

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/rldb/rldb/system"
)

const (
	reportEvery = 2 * time.Second  // between two messages while the node starts, and two looks at a member's readiness
	extension   = 30 * time.Second // the time for which each message during the start holds off systemd's timeout
)

// supervisor tells systemd the state of the node. Without a socket it does nothing.
type supervisor struct {
	notify func(message string) // nil without a socket
}

// newSupervisor returns the supervisor for the value of NOTIFY_SOCKET. It logs only the first failure.
func newSupervisor(socket string, log *slog.Logger) supervisor {
	if socket == "" {
		return supervisor{}
	}
	var logged sync.Once
	return supervisor{func(message string) {
		if err := system.Notify(socket, message); err != nil {
			logged.Do(func() { log.Warn("cannot notify systemd", "err", err) })
		}
	}}
}

func (s supervisor) send(message string) {
	if s.notify != nil {
		s.notify(message)
	}
}

// extendStart keeps systemd waiting until stop is called, because a recovery may take longer than any timeout.
func (s supervisor) extendStart() (stop func()) {
	extend := func() {
		s.send(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d\n%s", extension.Microseconds(), status("loading data")))
	}
	extend()
	return s.repeat(extend)
}

// ready reports that the node accepts connections at its addresses. For a member it also reports each change of check's
// result, until stop is called. The start of a member must not wait for check, which may need members that start later.
func (s supervisor) ready(addresses string, member bool, check func() error) (stop func()) {
	current := func() string {
		if err := check(); err != nil {
			return status(err.Error())
		}
		return status("ready at " + addresses)
	}
	last := current()
	s.send("READY=1\n" + last)
	if !member {
		return func() {}
	}
	return s.repeat(func() {
		if now := current(); now != last {
			last = now
			s.send(now)
		}
	})
}

// repeat calls f every reportEvery in a goroutine. stop ends that goroutine, and waits for it.
func (s supervisor) repeat(f func()) (stop func()) {
	if s.notify == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for tick := time.Tick(reportEvery); ; {
			select {
			case <-tick:
				f()
			case <-ctx.Done():
				return
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// status returns the line that "systemctl status" shows. A line break in the text would begin another field.
func status(text string) string {
	return fmt.Sprintf("STATUS=%.500s", strings.Join(strings.Fields(text), " "))
}
