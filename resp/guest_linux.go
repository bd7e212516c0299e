package resp

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"
)

// Carried is the connection of a Guest. Only Ready may call Read; any goroutine may call the other
// methods.
type Carried struct {
	l         *loop
	g         Guest
	soon      atomic.Bool // a call of Flush is due
	pace      interval    // used only by the loop
	readBytes int         // number of bytes that Read has returned in this round

	mu     sync.Mutex // guards the fields below; must not be held during a call that can block
	fd     int
	closed bool   // fd is closed
	events uint32 // the events that the loop waits for
}

// Carry takes a plain connection over from the net package. A loop serves it after Begin. Carry
// returns nil and leaves the connection unchanged if it is of another kind, or if the loops have
// ended.
func (s *Server) Carry(nc net.Conn, g Guest) *Carried {
	l := s.crew.loops[s.guests.Add(1)%uint64(len(s.crew.loops))]
	l.mu.Lock()
	ended := l.stop || l.ended
	l.mu.Unlock()
	if ended {
		return nil
	}
	fd := duplicate(nc)
	if fd < 0 {
		return nil
	}
	nc.Close()
	return &Carried{l: l, g: g, fd: fd, events: unix.EPOLLIN}
}

// Begin starts the calls to the guest. It must be called exactly once.
func (c *Carried) Begin() {
	l := c.l
	l.mu.Lock()
	ended := l.stop || l.ended
	if !ended {
		l.arrived = append(l.arrived, c)
	}
	l.mu.Unlock()
	if ended {
		c.end(ErrLoopEnded)
		return
	}
	l.wake()
}

// duplicate returns a copy of the connection's file descriptor that the net package does not know,
// or -1.
func duplicate(nc net.Conn) int {
	sc, ok := nc.(syscall.Conn)
	if !ok {
		return -1
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return -1
	}
	fd := -1
	raw.Control(func(orig uintptr) {
		fd, err = unix.FcntlInt(orig, unix.F_DUPFD_CLOEXEC, 0)
	})
	if err != nil {
		return -1
	}
	return fd
}

// beginGuest begins to serve a guest. It runs on the loop's goroutine.
func (l *loop) beginGuest(c *Carried) {
	if err := unix.EpollCtl(l.ep, unix.EPOLL_CTL_ADD, c.fd, &unix.EpollEvent{Events: c.events, Fd: int32(c.fd)}); err != nil {
		c.end(err)
		return
	}
	l.guests[int32(c.fd)] = c
	c.flush()
}

// event handles an epoll event of a guest.
func (c *Carried) event(ev uint32) {
	if ev&unix.EPOLLOUT != 0 {
		c.stopWriteEvents()
		if err := c.g.Flush(); err != nil {
			c.leave(err)
			return
		}
	}
	if ev&(unix.EPOLLIN|unix.EPOLLHUP|unix.EPOLLERR) != 0 {
		c.readBytes = 0
		if err := c.g.Ready(); err != nil {
			c.leave(err)
		}
	}
}

// flush calls the guest's Flush if Soon was called in this round. It does nothing if the loop does
// not serve the guest; beginGuest calls it again.
func (c *Carried) flush() {
	if c.l.guests[int32(c.fd)] != c || !c.soon.Swap(false) {
		return
	}
	if err := c.g.Flush(); err != nil {
		c.leave(err)
	}
}

// leave closes the connection. It runs on the loop's goroutine.
func (c *Carried) leave(err error) {
	delete(c.l.guests, int32(c.fd))
	c.end(err)
}

func (c *Carried) end(err error) {
	c.mu.Lock()
	closed := c.closed
	c.closed = true
	if !closed {
		unix.Close(c.fd)
	}
	c.mu.Unlock()
	if !closed {
		c.g.Gone(err)
	}
}

// Soon makes the loop call Flush at the end of its round.
func (c *Carried) Soon() {
	if c.soon.Swap(true) {
		return
	}
	c.l.mu.Lock()
	c.l.unsent = append(c.l.unsent, c)
	c.l.mu.Unlock()
	c.l.wake()
}

// Read returns the bytes that have arrived, or syscall.EAGAIN if there are none.
func (c *Carried) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	if c.readBytes >= turnBytes { // other connections get their turn first
		return 0, syscall.EAGAIN
	}
	n, errno := rawRead(c.fd, p[:min(len(p), turnBytes)])
	switch {
	case n > 0:
		c.readBytes += n
		return n, nil
	case n == 0:
		return 0, io.EOF
	case errno == unix.EAGAIN || errno == unix.EINTR:
		return 0, syscall.EAGAIN
	}
	return 0, errno
}

// Write writes what the socket accepts without blocking. If n < len(p) and err is nil, Flush will
// be called when the socket accepts more.
func (c *Carried) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return 0, net.ErrClosed
	}
	n, errno := writeSome(c.fd, p)
	switch errno {
	case 0:
		return n, nil
	case unix.EAGAIN:
		return n, c.watch(unix.EPOLLIN | unix.EPOLLOUT)
	}
	return n, errno
}

// stopWriteEvents stops waiting for the socket to accept more.
func (c *Carried) stopWriteEvents() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		c.l.logError(c.watch(unix.EPOLLIN))
	}
}

// watch sets the events to wait for. The caller must hold mu.
func (c *Carried) watch(events uint32) error {
	if events == c.events {
		return nil
	}
	c.events = events
	return unix.EpollCtl(c.l.ep, unix.EPOLL_CTL_MOD, c.fd, &unix.EpollEvent{Events: events, Fd: int32(c.fd)})
}

// Close ends the connection. Gone is called afterwards.
func (c *Carried) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		unix.Shutdown(c.fd, unix.SHUT_RDWR) // the loop then reads the end of the connection
	}
	return nil
}
