package resp

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"
)

// Carried is the connection of a Guest. Only Ready may call Read, and only Ready and Flush may call Write. Any
// goroutine may call the other methods.
type Carried struct {
	socket
	l         *loop
	g         Guest
	soon      atomic.Bool // a call of Flush is due
	readBytes int         // number of bytes that Read has returned in this round
	out       []byte      // written, and not sent yet
	sending   bool        // it is in the loop's list of guests with output

	mu     sync.Mutex // held while fd is closed or shut down
	closed bool       // fd is closed
}

// mostHeld bounds the output of a guest that waits for the end of a round, or for room in the socket.
const mostHeld = 64 << 10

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
	return &Carried{l: l, g: g, socket: socket{fd: fd, events: unix.EPOLLIN}}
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
	if err := l.control(unix.EPOLL_CTL_ADD, &c.socket); err != nil {
		c.end(err)
		return
	}
	l.guests[int32(c.fd)] = c
	c.flush()
}

// event handles the events of this round.
func (c *Carried) event() {
	var err error
	if c.ready&unix.EPOLLOUT != 0 {
		err = c.send()
		if err == nil {
			err = c.g.Flush()
		}
	}
	c.readBytes = 0
	// The guest must take all that a batch has read, because epoll does not report it again.
	for more := c.ready&^unix.EPOLLOUT != 0; more && err == nil; more = c.arrival.done && len(c.arrival.bytes) > 0 {
		err = c.g.Ready()
	}
	c.arrival = arrival{}
	if err != nil {
		c.leave(err)
	}
	c.reads = reads(c.readBytes)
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
	if closed {
		return
	}
	c.g.Gone(err)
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
func (c *Carried) Read(p []byte) (n int, _ error) {
	var errno syscall.Errno
	switch a := &c.arrival; {
	case len(p) == 0:
		return 0, nil
	case a.done:
		n, errno = copy(p, a.bytes), a.errno
		a.bytes = a.bytes[n:]
		if n > 0 {
			a.errno = unix.EAGAIN
		}
	case c.readBytes >= turnBytes: // other connections get their turn first
		errno = unix.EAGAIN
	default:
		n, errno = rawRead(c.fd, p[:min(len(p), turnBytes)])
	}
	switch {
	case n > 0:
		c.readBytes += n
		return n, nil
	case errno == 0:
		return 0, io.EOF
	case errno == unix.EINTR:
		return 0, syscall.EAGAIN
	}
	return 0, errno
}

// Write takes as much as it can without blocking. Short output is sent at the end of the round. If n < len(p) and
// err is nil, Flush will be called when the socket accepts more.
func (c *Carried) Write(p []byte) (int, error) {
	if c.closed {
		return 0, net.ErrClosed
	}
	if len(c.out)+len(p) <= mostHeld {
		c.out = append(c.out, p...)
		if !c.sending {
			c.sending, c.l.written = true, append(c.l.written, c)
		}
		return len(p), nil
	}
	if err := c.send(); err != nil || len(c.out) > 0 {
		return 0, err
	}
	return c.write(p)
}

// send sends what the socket accepts of the output.
func (c *Carried) send() error {
	n, err := c.write(c.out)
	c.sent(n)
	return err
}

func (c *Carried) sent(n int) { c.out = c.out[:copy(c.out, c.out[n:])] }

// write writes what the socket accepts. The loop waits until it accepts more, if and only if that was not all.
func (c *Carried) write(p []byte) (int, error) {
	n, errno := writeSome(c.fd, p)
	events := uint32(unix.EPOLLIN)
	switch {
	case errno == unix.EAGAIN:
		events |= unix.EPOLLOUT
	case errno != 0:
		return n, errno
	}
	return n, c.l.watch(&c.socket, events)
}

// settle sends the output that a batch has left.
func (c *Carried) settle() {
	c.sending = false
	if c.closed || len(c.out) == 0 || c.events&unix.EPOLLOUT != 0 {
		return
	}
	if err := c.send(); err != nil {
		c.leave(err)
	}
}

// Close ends the connection, and drops output that was not sent. Gone is called afterwards.
func (c *Carried) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		unix.Shutdown(c.fd, unix.SHUT_RDWR) // the loop then reads the end of the connection
	}
	return nil
}
