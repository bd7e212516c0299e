package resp

import (
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// parkAfter is the average length of its waits from which a runner is idle.
const parkAfter = 2 * time.Millisecond

// parking lets an idle runner wait in Go's scheduler. A goroutine that waits in a system call keeps its processor
// for 10 ms, and meanwhile Go's monitor thread wakes every 20 µs. That was most of an idle node's processor time.
// A busy runner does wait in a system call, because it wakes faster from that.
type parking struct {
	file    *os.File // an epoll that the scheduler watches; nil if there is none
	conn    syscall.RawConn
	fd      int // of file
	watched int // the epoll that file watches, or 0
}

func (p *parking) open() {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return
	}
	_ = unix.SetNonblock(fd, true) // if it fails, so does wait
	p.fd, p.file = fd, os.NewFile(uintptr(fd), "epoll")
	p.conn, _ = p.file.SyscallConn() // fails only without a file
}

func (p *parking) close() {
	if p.file != nil {
		p.file.Close()
	}
}

// wait waits for events of an epoll, and returns their number. It returns 0 if it cannot wait. The parking
// goes on watching the epoll until leave is called, because to begin with that takes time for each socket.
func (p *parking) wait(ep int, events []unix.EpollEvent) (n int) {
	if p.file == nil {
		return 0
	}
	if p.watched != ep {
		p.leave()
		if watch(p.fd, ep, true) != nil {
			return 0
		}
		p.watched = ep
	}
	_ = p.conn.Read(func(uintptr) (done bool) {
		n = max(epollPoll(ep, events), 0)
		return n > 0
	})
	return n
}

// leave ends the watch, which makes each request of a busy runner more expensive.
func (p *parking) leave() {
	if p.watched != 0 {
		_ = watch(p.fd, p.watched, false) // cannot fail
		p.watched = 0
	}
}
