package resp

import (
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// parkAfter is the average length of its waits from which a runner is idle. A follower that gets the delayed
// requests of a busy leader is not.
const parkAfter = 6 * time.Millisecond

// parking lets an idle runner wait in Go's scheduler. A goroutine that waits in a system call keeps its processor
// for 10 ms, and meanwhile Go's monitor thread wakes every 20 µs. That was most of an idle node's processor time.
// A busy runner does wait in a system call, because it wakes faster from that.
type parking struct {
	ep      int      // the runner's
	file    *os.File // an epoll that contains ep, and that the scheduler watches; nil if there is none
	conn    syscall.RawConn
	fd      int  // of file
	watches bool // the events of ep reach file
}

func (p *parking) open(ep int) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return
	}
	if control(fd, unix.EPOLL_CTL_ADD, ep, 0, noLoop) != nil {
		unix.Close(fd)
		return
	}
	_ = unix.SetNonblock(fd, true) // if it fails, so does wait
	p.ep = ep
	p.fd, p.file = fd, os.NewFile(uintptr(fd), "epoll")
	p.conn, _ = p.file.SyscallConn() // fails only without a file
}

func (p *parking) close() {
	if p.file != nil {
		p.file.Close()
	}
}

// wait waits for events, and returns their number. It returns 0 if it cannot wait.
func (p *parking) wait(events []unix.EpollEvent) (n int) {
	if p.file == nil {
		return 0
	}
	p.watch(true)
	_ = p.conn.Read(func(uintptr) (done bool) {
		n = max(epollPoll(p.ep, events), 0)
		return n > 0
	})
	return n
}

// watch sets whether the scheduler learns of events. That must end before the runner waits in a system call, because
// each event would wake a second thread.
func (p *parking) watch(on bool) {
	if on == p.watches {
		return
	}
	p.watches = on
	events := uint32(0)
	if on {
		events = unix.EPOLLIN
	}
	_ = control(p.fd, unix.EPOLL_CTL_MOD, p.ep, events, noLoop) // cannot fail
}
