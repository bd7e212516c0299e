package uring

import (
	"sync/atomic"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Queue is a queue of calls. Its methods must not be called concurrently.
type Queue struct {
	fd      int
	buffers [][]byte // of the queued calls; the system knows only their addresses
	results []int

	rings []byte // memory that the system shares; the fields below refer to it and to queue
	queue []byte

	calls              []call
	callHead, callTail *uint32
	done               []completion
	doneHead, doneTail *uint32
}

// These types are those of linux/io_uring.h. Fields without a name are not used here.
type (
	call struct {
		op    uint8
		_     [3]byte
		fd    int32
		off   uint64
		addr  uint64
		size  uint32
		flags uint32 // of preadv2, recv or send
		index uint64 // comes back with the result
		_     [24]byte
	}
	completion struct {
		index  uint64
		result int32 // the number of bytes, or a negative errno
		_      uint32
	}
	offsets struct {
		head, tail, _, _, _, dones, order, _ uint32
		_                                    uint64
	}
	params struct {
		calls, dones    uint32
		_               [3]uint32
		features        uint32
		_               [4]uint32
		submitted, done offsets
	}
)

const (
	opRead      = 22         // IORING_OP_READ
	opSend      = 26         // IORING_OP_SEND
	opReceive   = 27         // IORING_OP_RECV
	features    = 1 | 1<<9   // IORING_FEAT_SINGLE_MMAP, and IORING_FEAT_NATIVE_WORKERS for Linux 5.12
	getEvents   = 1          // IORING_ENTER_GETEVENTS
	queueOffset = 0x10000000 // IORING_OFF_SQES
)

// New returns a queue for up to n calls, or nil if the system has none or Disable was called. Many containers forbid
// io_uring.
func New(n int) *Queue {
	if disabled.Load() {
		return nil
	}
	var p params
	fd, _, errno := unix.Syscall(unix.SYS_IO_URING_SETUP, uintptr(n), uintptr(unsafe.Pointer(&p)), 0)
	if errno != 0 {
		return nil
	}
	q := &Queue{fd: int(fd)}
	if p.features&features != features || !q.mapMemory(&p) {
		q.Close()
		return nil
	}
	return q
}

func (q *Queue) mapMemory(p *params) bool {
	const prot, flags = unix.PROT_READ | unix.PROT_WRITE, unix.MAP_SHARED | unix.MAP_POPULATE
	size := max(int(p.submitted.order)+4*int(p.calls), int(p.done.dones)+int(p.dones)*int(unsafe.Sizeof(completion{})))
	var err error
	q.rings, err = unix.Mmap(q.fd, 0, size, prot, flags)
	if err != nil {
		return false
	}
	q.queue, err = unix.Mmap(q.fd, queueOffset, int(p.calls)*int(unsafe.Sizeof(call{})), prot, flags)
	if err != nil {
		return false
	}
	number := func(at uint32) *uint32 { return (*uint32)(unsafe.Pointer(&q.rings[at])) }
	q.callHead, q.callTail = number(p.submitted.head), number(p.submitted.tail)
	q.doneHead, q.doneTail = number(p.done.head), number(p.done.tail)
	q.calls = unsafe.Slice((*call)(unsafe.Pointer(&q.queue[0])), p.calls)
	q.done = unsafe.Slice((*completion)(unsafe.Pointer(&q.rings[p.done.dones])), p.dones)
	order := unsafe.Slice(number(p.submitted.order), p.calls)
	for i := range order {
		order[i] = uint32(i)
	}
	return true
}

// ReadCached queues a read of a file that uses only the page cache. b must not be empty, here and below.
func (q *Queue) ReadCached(fd int, b []byte, off int64) { q.add(opRead, fd, b, off, unix.RWF_NOWAIT) }

// Receive queues a read of what has arrived at a socket.
func (q *Queue) Receive(fd int, b []byte) { q.add(opReceive, fd, b, 0, unix.MSG_DONTWAIT) }

// Send queues a write of what a socket accepts.
func (q *Queue) Send(fd int, b []byte) { q.add(opSend, fd, b, 0, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL) }

func (q *Queue) add(op uint8, fd int, b []byte, off int64, flags uint32) {
	n := len(q.buffers)
	if n == len(q.calls) {
		panic("uring: too many calls")
	}
	q.buffers = append(q.buffers, b)
	c := &q.calls[(*q.callTail+uint32(n))&uint32(len(q.calls)-1)]
	c.op = op
	c.fd = int32(fd)
	c.off = uint64(off)
	c.flags = flags
	c.index = uint64(n)
	c.addr, c.size = uint64(uintptr(unsafe.Pointer(&b[0]))), uint32(len(b))
}

// NotMade is the result of a call that the system has not taken. The caller should make it in the usual way.
const NotMade = -int(unix.ECANCELED)

// Run makes the queued calls, and returns their results: numbers of bytes, or negative errnos. The results
// are valid until the next Run.
func (q *Queue) Run() []int {
	n, first := uint32(len(q.buffers)), *q.callTail
	q.results = q.results[:0]
	for range n {
		q.results = append(q.results, NotMade)
	}
	if n == 0 {
		return q.results
	}
	atomic.StoreUint32(q.callTail, first+n)
	q.enter(n, 0)
	end := atomic.LoadUint32(q.callHead)
	atomic.StoreUint32(q.callTail, end) // takes back the calls that the system has left
	for left := end - first; left > 0; {
		head, tail := *q.doneHead, atomic.LoadUint32(q.doneTail)
		if head == tail {
			q.enter(0, left) // not expected, because none of the calls waits
		}
		for ; head != tail; head, left = head+1, left-1 {
			d := &q.done[head&uint32(len(q.done)-1)]
			q.results[d.index] = int(d.result)
		}
		atomic.StoreUint32(q.doneHead, head)
	}
	clear(q.buffers)
	q.buffers = q.buffers[:0]
	return q.results
}

// enter submits calls and waits for completions. The rings show what it has done, also after an error. It
// does not block, so it skips the scheduler's bookkeeping.
func (q *Queue) enter(submit, complete uint32) {
	_, _, _ = syscall.RawSyscall6(unix.SYS_IO_URING_ENTER, uintptr(q.fd), uintptr(submit), uintptr(complete), getEvents, 0, 0)
}

// Close releases the queue.
func (q *Queue) Close() {
	for _, m := range [][]byte{q.rings, q.queue} {
		if m != nil {
			_ = unix.Munmap(m)
		}
	}
	_ = unix.Close(q.fd)
}
