package resp

import (
	"sync"
	"sync/atomic"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// waker lets other goroutines wake the one that sleeps on an epoll. That one clears awake before it
// looks at its queue, and the others read awake after they have added to the queue. So at least one
// of the two sees the other's change.
type waker struct {
	ep     int
	wakeFD int         // an eventfd that wakes ep
	awake  atomic.Bool // the goroutine will look at its queue before it sleeps

	mu    sync.Mutex // guards ended, and the queues of the owner
	ended bool       // the goroutine takes no more work, and wakeFD may belong to another file
}

func (w *waker) open() (err error) {
	w.awake.Store(true)
	w.ep, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return err
	}
	w.wakeFD, err = unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		unix.Close(w.ep)
		return err
	}
	err = watch(w.ep, w.wakeFD, true)
	if err != nil {
		w.release()
	}
	return err
}

func (w *waker) release() {
	unix.Close(w.ep)
	unix.Close(w.wakeFD)
}

func (w *waker) wake() {
	if w.awake.Load() {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.ended {
		one := uint64(1)
		_, _, _ = syscall.RawSyscall(syscall.SYS_WRITE, uintptr(w.wakeFD), uintptr(unsafe.Pointer(&one)), unsafe.Sizeof(one))
	}
}

// watch makes an epoll wait, or no longer wait, until fd is readable.
func watch(ep, fd int, on bool) error {
	if !on {
		return unix.EpollCtl(ep, unix.EPOLL_CTL_DEL, fd, nil)
	}
	return unix.EpollCtl(ep, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)})
}

// drain resets an eventfd.
func drain(fd int) {
	var b [8]byte
	_, _, _ = syscall.RawSyscall(syscall.SYS_READ, uintptr(fd), uintptr(unsafe.Pointer(&b)), uintptr(len(b)))
}
