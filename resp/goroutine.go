package resp

import (
	"cmp"
	"crypto/tls"
	"net"
	"sync"
	"time"
)

// netConn is the transport of a session that has its own goroutines: one that reads, one that
// handles tasks while there are any, and one during each write. It serves TLS, and systems without
// epoll.
//
// The reader and the task goroutine hold turn while they have the session's turn. No lock is held
// while reading or writing. abort makes both fail.
type netConn struct {
	s    Session
	nc   net.Conn
	turn sync.Mutex
	wake chan struct{} // tells a paused reader to look again; capacity 1

	mu    sync.Mutex // guards the fields below
	queue []task
	pump  bool // a goroutine handles the queue
	// Only the writer may use wbuf while writing is set. failed is the error of the last write.
	writing bool
	wbuf    []byte
	failed  error
	closed  bool // the session is closed and tasks are dropped
}

// handshakeTime is the time limit for a TLS handshake.
const handshakeTime = 10 * time.Second

// serveConn serves a connection with its own goroutine.
func (s *Server) serveConn(nc net.Conn) {
	c := &netConn{nc: nc, wake: make(chan struct{}, 1)}
	remote, local, isUnix := endpoints(nc)
	c.s.init(s, c, s.handler.NewWorker(), new(window), remote, local, isUnix)
	_, c.s.tls = nc.(*tls.Conn)
	if !s.remember(&c.s) {
		s.forget(&c.s)
		nc.Close()
		return
	}
	s.wg.Go(c.read)
}

func (c *netConn) read() {
	s := &c.s
	c.turn.Lock()
	s.worker.Open(s)
	c.turn.Unlock()
	if t, ok := c.nc.(*tls.Conn); ok {
		t.SetDeadline(time.Now().Add(handshakeTime))
		if err := t.Handshake(); err != nil {
			s.srv.log.Debug("TLS handshake failed", "addr", s.remote, "err", err)
			c.received(nil, err)
			return
		}
		t.SetDeadline(time.Time{})
	}
	buf := make([]byte, bufferSize)
	for {
		n, err := c.nc.Read(buf)
		if n > 0 && err != nil { // the end has come with the last bytes
			if !c.received(buf[:n], nil) {
				return
			}
			n = 0
		}
		if !c.received(buf[:n], err) {
			return
		}
	}
}

// received takes the turn for new input. It returns false if the session has ended.
func (c *netConn) received(b []byte, err error) bool {
	s := &c.s
	c.turn.Lock()
	defer c.turn.Unlock()
	if s.gone {
		return false
	}
	if len(b) > 0 {
		s.srv.netIn.add(len(b))
		s.arrived()
		s.run(b)
	}
	if err != nil {
		s.closing = true
		s.broken = s.broken || s.endsWithClient()
		s.dropInput()
	}
	s.settle()
	for !s.gone && !s.ready() && !s.endsWithClient() {
		c.turn.Unlock()
		<-c.wake
		c.turn.Lock()
	}
	return !s.gone
}

// pumpTasks takes the turn for queued tasks until there are none.
func (c *netConn) pumpTasks() {
	s := &c.s
	for {
		c.mu.Lock()
		tasks := c.queue
		c.queue = nil
		c.pump = len(tasks) > 0
		c.mu.Unlock()
		if len(tasks) == 0 {
			return
		}
		c.turn.Lock()
		if !s.gone {
			for _, t := range tasks {
				s.take(t)
			}
			s.settle()
		}
		c.turn.Unlock()
		select {
		case c.wake <- struct{}{}:
		default:
		}
	}
}

// post queues a task. It starts a goroutine only while the session is open, when its reader still
// counts in the server's WaitGroup.
func (c *netConn) post(t task) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return
	}
	c.queue = append(c.queue, t)
	if !c.pump {
		c.pump = true
		c.s.srv.wg.Go(c.pumpTasks)
	}
}

// write passes bytes to a writer goroutine, or returns 0 while that is busy. It must not block,
// because the session must continue to read from a client that writes its whole pipeline before it
// reads.
func (c *netConn) write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.failed != nil || c.closed {
		return 0, cmp.Or(c.failed, net.ErrClosed)
	}
	if c.writing {
		return 0, nil
	}
	n := min(len(p), keepBuffer)
	c.wbuf = append(c.wbuf[:0], p[:n]...)
	c.writing = true
	c.s.srv.wg.Go(c.writeOut)
	return n, nil
}

// writeOut writes wbuf. Then it gives the session a turn, because there may be more to write, or
// the session may be waiting to close.
func (c *netConn) writeOut() {
	_, err := c.nc.Write(c.wbuf)
	c.mu.Lock()
	c.writing, c.failed = false, err
	if cap(c.wbuf) > bufferSize {
		c.wbuf = nil
	}
	c.mu.Unlock()
	c.post(task{s: &c.s})
}

// flushed reports whether the writer has nothing left to write.
func (c *netConn) flushed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.writing
}

func (c *netConn) interest(bool, bool) {}
func (c *netConn) ignore()             {}

// abort closes the socket directly. A TLS connection would first send an alert and wait for a
// client that does not read.
func (c *netConn) abort() {
	if t, ok := c.nc.(*tls.Conn); ok {
		t.NetConn().Close()
		return
	}
	c.nc.Close()
}

func (c *netConn) close() {
	c.nc.Close()
	c.mu.Lock()
	c.closed, c.queue = true, nil
	c.mu.Unlock()
}

func (c *netConn) borrow() []byte    { return c.s.srv.buffers.get(minRead) }
func (c *netConn) giveBack(b []byte) { c.s.srv.recycle(b, false) }

func nowMilli() int64 { return time.Now().UnixMilli() }
