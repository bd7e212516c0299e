package resp

import (
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The calls below cannot block for long: the sockets are non-blocking, and epoll has a timeout of zero. They
// bypass the scheduler's bookkeeping for blocking calls, which would cost a loop more than the
// calls themselves. Those for sockets are cheaper than read and write, which serve all kinds of files.

func epollPoll(ep int, events []unix.EpollEvent) int {
	n, _, _ := syscall.RawSyscall6(syscall.SYS_EPOLL_PWAIT, uintptr(ep),
		uintptr(unsafe.Pointer(&events[0])), uintptr(len(events)), 0, 0, 0)
	return int(n)
}

// nap sleeps for a small part of a millisecond, or until a signal arrives. It keeps its processor, because
// it would have to ask for one afterwards.
func nap(d time.Duration) {
	ts := unix.NsecToTimespec(int64(max(d, 1)))
	_, _, _ = syscall.RawSyscall(syscall.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&ts)), 0, 0)
}

func rawRead(fd int, p []byte) (int, syscall.Errno) {
	n, _, errno := syscall.RawSyscall6(unix.SYS_RECVFROM, uintptr(fd),
		uintptr(unsafe.Pointer(&p[0])), uintptr(len(p)), 0, 0, 0)
	return int(n), errno
}

// read reads once, first into a and then into b. Either may be empty.
func (l *loop) read(fd int, a, b []byte) (int, syscall.Errno) {
	switch {
	case len(a) == 0:
		return rawRead(fd, b)
	case len(b) == 0:
		return rawRead(fd, a)
	}
	l.iov[0].Base, l.iov[1].Base = &a[0], &b[0]
	l.iov[0].SetLen(len(a))
	l.iov[1].SetLen(len(b))
	n, _, errno := syscall.RawSyscall(syscall.SYS_READV, uintptr(fd), uintptr(unsafe.Pointer(&l.iov[0])), uintptr(len(l.iov)))
	l.iov = [2]syscall.Iovec{}
	return int(n), errno
}

// writeSome writes what the socket accepts. errno is EAGAIN if that is less than p, and 0 otherwise,
// unless the write fails.
func writeSome(fd int, p []byte) (sent int, errno syscall.Errno) {
	for sent < len(p) {
		var n uintptr
		n, _, errno = syscall.RawSyscall6(unix.SYS_SENDTO, uintptr(fd),
			uintptr(unsafe.Pointer(&p[sent])), uintptr(len(p)-sent), unix.MSG_NOSIGNAL, 0, 0)
		switch {
		case errno == 0:
			sent += int(n)
		case errno != syscall.EINTR:
			return sent, errno
		}
	}
	return sent, 0
}
