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
	wakeFD int         // an eventfd in that epoll
	awake  atomic.Bool // the goroutine will look at its queue before it sleeps

	mu    sync.Mutex // guards ended, and the queues of the owner
	ended bool       // the goroutine takes no more work, and wakeFD may belong to another file
}

func (w *waker) open() (err error) {
	w.awake.Store(true)
	w.wakeFD, err = unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	return err
}

func (w *waker) release() { unix.Close(w.wakeFD) }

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

// noLoop stands for the number of a loop in the events of other files than sockets.
const noLoop = -1

// control adds a file to an epoll, changes the events that it waits for, or removes it. The events have the number of
// the file's loop in Pad.
func control(ep, op, fd int, events uint32, loop int32) error {
	return unix.EpollCtl(ep, op, fd, &unix.EpollEvent{Events: events, Fd: int32(fd), Pad: loop})
}

// drain resets an eventfd.
func drain(fd int) {
	var b [8]byte
	_, _, _ = syscall.RawSyscall(syscall.SYS_READ, uintptr(fd), uintptr(unsafe.Pointer(&b)), uintptr(len(b)))
}
