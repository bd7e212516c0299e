package resp

import (
	"net"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// loop serves many sessions. Its runner waits for the sockets with epoll, and for tasks from other goroutines
// with an eventfd.
//
// Only the goroutine of its runner may use its fields, except for owner, clients, waker and what mu guards.
// A session has its turn when that goroutine handles one of its events.
type loop struct {
	srv        *Server
	number     int32 // among the loops of the server
	ep         int   // of its runner
	worker     Worker
	conns      map[int32]*fdConn
	guests     map[int32]*Carried
	rbuf       []byte
	iov        [2]syscall.Iovec // used by read
	win        window
	spare      [][]byte // reply buffers for sessions, spareBytes in total
	spareBytes int
	tasks      []task     // the tasks being handled
	flushing   []*Carried // the guests being flushed
	written    []*Carried // guests with output of this round

	owner   atomic.Pointer[runner] // the runner that must serve the loop: see crew
	clients atomic.Int64           // number of connections, including fresh ones
	waker

	queue   []task     // mu guards the fields from here on
	fresh   []*fdConn  // connections that begin to be served in the next round
	arrived []*Carried // guests that begin to be served in the next round
	unsent  []*Carried // guests to flush, each at most once
	stop    bool
}

// socket is what a loop knows of any connection.
type socket struct {
	fd     int
	events uint32 // that the loop waits for
	ready  uint32 // the events of this round
	pace   interval

	reads   reads
	arrival arrival
}

// fdConn is the transport of a session on a loop.
type fdConn struct {
	s Session
	socket
	l       *loop
	posted  bool // it has a turn in this round
	ignored bool // the epoll does not have it
	early   bool // input has arrived that the session cannot take yet
}

const idleEvents = unix.EPOLLRDHUP

func newLoop(srv *Server, number int) (*loop, error) {
	l := &loop{srv: srv, number: int32(number), worker: srv.handler.NewWorker(),
		conns: map[int32]*fdConn{}, guests: map[int32]*Carried{}, rbuf: make([]byte, readSize)}
	return l, l.open()
}

// adopt takes a connection over from the net package. It returns false if the connection has no
// file descriptor.
func (l *loop) adopt(nc net.Conn) bool {
	fd := duplicate(nc)
	if fd < 0 {
		return false
	}
	remote, local, isUnix := endpoints(nc)
	nc.Close()
	c := &fdConn{l: l, socket: socket{fd: fd}}
	l.clients.Add(1)
	c.s.init(l.srv, c, l.worker, &l.win, remote, local, isUnix)
	l.mu.Lock()
	l.fresh = append(l.fresh, c)
	l.mu.Unlock()
	l.wake()
	return true
}

// begin starts to serve a connection. It runs on the loop's goroutine.
func (l *loop) begin(c *fdConn) {
	c.events = unix.EPOLLIN | idleEvents
	if !l.srv.remember(&c.s) {
		c.drop()
		return
	}
	if err := l.control(unix.EPOLL_CTL_ADD, &c.socket); err != nil {
		l.srv.log.Error("epoll refused a connection", "err", err)
		c.drop()
		return
	}
	l.conns[int32(c.fd)] = c
	l.worker.Open(&c.s)
}

// drop closes a connection that the loop does not serve.
func (c *fdConn) drop() {
	c.l.srv.forget(&c.s)
	c.l.clients.Add(-1)
	unix.Close(c.fd)
}

// ready takes an event for the round of the runner r, which has begun at a time that sinceStart has returned.
func (l *loop) ready(r *runner, ev *unix.EpollEvent, began time.Duration) {
	if c := l.conns[ev.Fd]; c != nil {
		r.served(&c.pace, began)
		c.ready, c.posted, r.turns = ev.Events, true, append(r.turns, c)
	} else if c := l.guests[ev.Fd]; c != nil {
		r.served(&c.pace, began)
		c.ready, r.guests = ev.Events, append(r.guests, c)
	}
}

func (l *loop) control(op int, s *socket) error { return control(l.ep, op, s.fd, s.events, l.number) }

// controlAll adds the files of the loop to the epoll of its runner, or removes them.
func (l *loop) controlAll(op int) {
	l.logError(control(l.ep, op, l.wakeFD, unix.EPOLLIN, noLoop))
	for _, c := range l.conns {
		if !c.ignored {
			l.logError(l.control(op, &c.socket))
		}
	}
	for _, c := range l.guests {
		l.logError(l.control(op, &c.socket))
	}
}

// end closes the loop and its connections.
func (l *loop) end() {
	for _, c := range l.conns {
		c.s.broken = true
		c.s.settle()
		if !c.s.gone {
			c.s.teardown()
		}
	}
	for _, c := range l.guests {
		c.leave(ErrLoopEnded)
	}
	l.controlAll(unix.EPOLL_CTL_DEL)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
	l.release()
}

// pending reports whether collect would have something to do.
func (l *loop) pending() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.queue) > 0 || len(l.fresh) > 0 || len(l.arrived) > 0 || len(l.unsent) > 0 || l.stop
}

// logError logs an error after which the loop may miss events. This can only happen when there is
// no memory, or no file descriptor, left.
func (l *loop) logError(err error) {
	if err != nil {
		l.srv.log.Error("epoll refused to watch", "err", err)
	}
}

// collect handles what other goroutines have posted. It returns false if the loop must end.
func (l *loop) collect(r *runner) bool {
	l.mu.Lock()
	l.tasks, l.queue = l.queue, l.tasks[:0]
	fresh, arrived, stop := l.fresh, l.arrived, l.stop
	l.fresh, l.arrived = nil, nil
	l.mu.Unlock()
	for _, c := range arrived {
		l.beginGuest(c)
	}
	for _, c := range fresh {
		if stop {
			c.drop()
			continue
		}
		l.begin(c)
	}
	for _, t := range l.tasks {
		if s := t.s; !s.gone {
			s.take(t)
			if c := s.tr.(*fdConn); !c.posted {
				c.posted, r.turns = true, append(r.turns, c)
			}
		}
	}
	clear(l.tasks)
	return !stop
}

// flush flushes the guests that were used in this round, before replies go to clients.
func (l *loop) flush() {
	l.mu.Lock()
	l.flushing, l.unsent = l.unsent, l.flushing[:0]
	l.mu.Unlock()
	for i, c := range l.flushing {
		c.flush()
		l.flushing[i] = nil
	}
}

func (c *fdConn) event(ev uint32) {
	if a := &c.arrival; a.done {
		a.done = false
		c.received(ev, 0, a.bytes, a.errno)
	} else if ev&(unix.EPOLLIN|unix.EPOLLHUP|unix.EPOLLERR|unix.EPOLLRDHUP) != 0 && !c.s.broken {
		c.receive(ev)
	}
}

// receive reads once. If there is more, epoll reports it again.
func (c *fdConn) receive(ev uint32) {
	s := &c.s
	if !s.ready() && ev&(unix.EPOLLHUP|unix.EPOLLERR) == 0 {
		// A client that has closed only its own side still gets its replies.
		s.broken = s.broken || s.endsWithClient() && ev&unix.EPOLLRDHUP != 0
		c.early = true
		return
	}
	// One call reads two parts: the missing bytes of a command, to where the rest of it is, and the
	// bytes after it, to the loop's buffer. So a pipeline of long values needs few calls and few
	// copies.
	var own []byte
	fresh := c.l.rbuf
	if len(s.in) > 0 {
		own = s.growInput()
		own = own[:min(len(own), turnBytes)]
		if left := s.scan.need() - len(s.in); 0 < left && left <= len(own) {
			own = own[:left]
		} else {
			fresh = nil
		}
	}
	n, errno := c.l.read(c.fd, own, fresh)
	n = max(n, 0)
	mine := min(n, len(own))
	c.received(ev, mine, fresh[:n-mine], errno)
}

// received handles the result of a read: own bytes that follow the session's input in its buffer, and
// fresh ones after them.
func (c *fdConn) received(ev uint32, own int, fresh []byte, errno syscall.Errno) {
	s, n := &c.s, own+len(fresh)
	if errno != 0 {
		if errno != unix.EAGAIN && errno != unix.EINTR {
			s.broken = true
		}
		return
	}
	if n == 0 {
		s.closing = true
		s.dropInput()
		if ev&unix.EPOLLHUP != 0 {
			s.broken = true // closed on both sides: nobody will read replies
		}
		return
	}
	s.srv.netIn.add(n)
	s.arrived()
	c.reads.note(n)
	s.in = s.in[:len(s.in)+own]
	s.run(fresh)
}

// write sends at most turnBytes, so that other clients get their turn. epoll reports when the
// socket accepts more.
func (c *fdConn) write(p []byte) (int, error) {
	sent, errno := writeSome(c.fd, p[:min(len(p), turnBytes)])
	if errno == 0 || errno == unix.EAGAIN {
		return sent, nil
	}
	return sent, errno
}

func (c *fdConn) interest(read, write bool) {
	want := uint32(0)
	if read {
		want = unix.EPOLLIN | idleEvents
		c.early = false
	} else if !c.early { // most clients send nothing before their reply, so their waits need no system calls
		want = c.events &^ unix.EPOLLOUT
	}
	if c.s.endsWithClient() {
		want |= unix.EPOLLRDHUP
	}
	if write {
		want |= unix.EPOLLOUT
	}
	if c.l.watch(&c.socket, want) != nil {
		c.s.broken = true
	}
}

// watch sets the events of a socket that the loop waits for.
func (l *loop) watch(s *socket, events uint32) error {
	if events == s.events {
		return nil
	}
	s.events = events
	return l.control(unix.EPOLL_CTL_MOD, s)
}

func (c *fdConn) ignore() {
	c.ignored = true
	_ = c.l.control(unix.EPOLL_CTL_DEL, &c.socket)
}

func (c *fdConn) post(t task) {
	c.l.mu.Lock()
	c.l.queue = append(c.l.queue, t)
	c.l.mu.Unlock()
	c.l.wake()
}

// flushed returns true, because the kernel has everything that write has accepted.
func (c *fdConn) flushed() bool { return true }

// abort does nothing, because the turn that Kill posts closes the socket.
func (c *fdConn) abort() {}

func (c *fdConn) close() {
	delete(c.l.conns, int32(c.fd))
	c.l.clients.Add(-1)
	unix.Close(c.fd)
}

func (c *fdConn) borrow() []byte {
	l := c.l
	if n := len(l.spare); n > 0 {
		b := l.spare[n-1]
		l.spare = l.spare[:n-1]
		l.spareBytes -= cap(b)
		return b
	}
	return l.srv.buffers.get(bufferSize)
}

func (c *fdConn) giveBack(b []byte) {
	l := c.l
	if cap(b) <= keepBuffer && l.spareBytes+cap(b) <= keepSpare {
		l.spare = append(l.spare, b[:0])
		l.spareBytes += cap(b)
		return
	}
	l.srv.recycle(b, false)
}

func (l *loop) halt() {
	l.mu.Lock()
	l.stop = true
	l.mu.Unlock()
	l.wake()
}
