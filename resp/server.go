package resp

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Options are the parameters of New.
type Options struct {
	// Loops is the number of epoll loops, at least 1. It has no effect on systems without epoll.
	// With Adapt, the load decides how many goroutines serve the loops; otherwise each loop has its
	// own.
	Loops  int
	Adapt  bool
	Limits Limits
	// Backlog is the number of TCP connections that the kernel queues before they are accepted. 0
	// means the system's default.
	Backlog int
	Log     *slog.Logger
	// HasPassword reports whether clients must log in, so that Limits.Protected does not apply. It may be nil.
	HasPassword func() bool
}

// Counters are totals since the start.
type Counters struct {
	Accepted, Rejected int64 // connections
	Evicted            int64 // clients that were closed because of Limits.ClientMemory
	In, Out            int64 // bytes
	Reads, Writes      int64 // that have moved these bytes

	// Rounds is the number of rounds of the connection loops, and Busy the time for which the
	// loops were awake. Both are 0 on systems without such loops.
	Rounds int64
	Busy   time.Duration
}

// Server accepts connections and serves their sessions.
//
// It starts one goroutine for each listener, those of the crew, one or two for each TLS connection,
// and the cron that looks for idle clients. Close stops them all and waits for them.
type Server struct {
	handler     Handler
	log         *slog.Logger
	limits      atomic.Pointer[Limits]
	crew        *crew
	hasPassword func() bool   // see Options
	guests      atomic.Uint64 // index of the loop that gets the next guest
	nextID      atomic.Int64
	mem         atomic.Int64 // bytes of all client buffers
	netIn       flow
	netOut      flow
	accepts     atomic.Int64
	rejects     atomic.Int64
	evicted     atomic.Int64
	buffers     bufferPool
	reclaim     reclaimer
	backlog     int
	// unfinished counts the replies with ToTheEnd that are not known yet.
	unfinished atomic.Int64
	stop       chan struct{}
	wg         sync.WaitGroup

	draining atomic.Bool // sessions execute no more commands: see Close
	closing  sync.Once

	// taken is the number of connections that were admitted and are not closed yet. It differs from
	// the number of sessions while a loop has not begun to serve some of them.
	taken atomic.Int64

	mu        sync.Mutex // guards the fields below
	listeners []net.Listener
	sessions  map[int64]*Session
	closed    bool
}

// New returns a Server without connections. The caller must close it.
func New(h Handler, o Options) (*Server, error) {
	s := &Server{handler: h, log: o.Log, backlog: o.Backlog, sessions: map[int64]*Session{}, stop: make(chan struct{})}
	s.SetLimits(o.Limits)
	var err error
	s.hasPassword = o.HasPassword
	s.crew, err = newCrew(s, max(1, o.Loops), o.Adapt)
	if err != nil {
		return nil, err
	}
	s.wg.Go(s.cron)
	return s, nil
}

// Limits returns the current limits.
func (s *Server) Limits() *Limits { return s.limits.Load() }

// SetLimits replaces the limits, also for clients that are connected already.
func (s *Server) SetLimits(l Limits) { s.limits.Store(&l) }

// Loops returns the number of epoll loops.
func (s *Server) Loops() int { return len(s.crew.loops) }

// Serving returns the number of goroutines that serve the loops now.
func (s *Server) Serving() int { return s.crew.serving() }

// ClientMemory returns the size of all clients' buffers in bytes.
func (s *Server) ClientMemory() int64 { return s.mem.Load() }

// outputPause returns how many bytes may wait for a client before it is no longer served.
func (s *Server) outputPause() int {
	if limit := s.Limits().ClientMemory; limit > 0 && s.mem.Load() > limit/2 {
		return flushAt
	}
	return pauseAt
}

// Counters returns the server's totals.
func (s *Server) Counters() Counters {
	c := Counters{Accepted: s.accepts.Load(), Rejected: s.rejects.Load(), Evicted: s.evicted.Load()}
	c.In, c.Reads = s.netIn.totals()
	c.Out, c.Writes = s.netOut.totals()
	c.Rounds, c.Busy = s.crew.work()
	return c
}

// Listen accepts connections at a "tcp" address or a "unix" path until Close. If tc is not nil,
// clients must use TLS. Listen returns the actual address.
func (s *Server) Listen(network, address string, tc *tls.Config) (net.Addr, error) {
	if network == "unix" {
		// A socket file that a killed server left behind would make Listen fail.
		if info, err := os.Lstat(address); err == nil && info.Mode()&os.ModeSocket == 0 {
			return nil, fmt.Errorf("%s exists, and is not a socket", address)
		}
		c, err := net.Dial("unix", address)
		if err == nil {
			c.Close()
			return nil, fmt.Errorf("another process listens at %s", address)
		}
		if errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.EAGAIN) {
			return nil, fmt.Errorf("another process may listen at %s: %w", address, err)
		}
		if err := os.Remove(address); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
	}
	lc := net.ListenConfig{KeepAlive: -1}
	ln, err := lc.Listen(context.Background(), network, address)
	if err != nil {
		return nil, err
	}
	if s.backlog > 0 {
		setBacklog(ln, s.backlog)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		ln.Close()
		return nil, net.ErrClosed
	}
	s.listeners = append(s.listeners, ln)
	s.wg.Go(func() { s.accept(ln, tc) })
	return ln.Addr(), nil
}

// accept is the goroutine of a listener. It retries after an error, because errors here pass:
// usually there is no free file descriptor. Meanwhile clients wait in the kernel's queue.
func (s *Server) accept(ln net.Listener, tc *tls.Config) {
	var logged time.Time
	for {
		nc, err := ln.Accept()
		if err == nil {
			s.admit(nc, tc)
			continue
		}
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if now := time.Now(); logged.IsZero() || now.Sub(logged) >= acceptLogEvery {
			logged = now
			s.log.Warn("new clients have to wait: accept fails", "addr", ln.Addr(), "err", err)
		}
		select {
		case <-s.stop:
			return
		case <-time.After(acceptPause):
		}
	}
}

const (
	acceptPause    = 100 * time.Millisecond // after an error
	acceptLogEvery = 10 * time.Second       // errors are logged at most this often

	errMaxClients = "-ERR max number of clients reached\r\n"
	errProtected  = "-DENIED this rldb is in protected mode: it has no password and answers only clients on " +
		"its own machine. Set requirepass, or protected-mode no if every host that can reach it may use it.\r\n"
)

// admit checks a new connection against the limits and begins to serve it.
func (s *Server) admit(nc net.Conn, tc *tls.Config) {
	s.accepts.Add(1)
	lim := s.Limits()
	refuse := func(text string) {
		s.rejects.Add(1)
		nc.SetWriteDeadline(time.Now().Add(time.Second))
		nc.Write([]byte(text))
		nc.Close()
	}
	if s.taken.Load() >= int64(lim.MaxClients) {
		refuse(errMaxClients)
		return
	}
	if lim.Protected && !isLocal(nc.RemoteAddr()) && (s.hasPassword == nil || !s.hasPassword()) {
		refuse(errProtected)
		return
	}
	s.taken.Add(1)
	if t, ok := nc.(*net.TCPConn); ok {
		t.SetKeepAliveConfig(net.KeepAliveConfig{
			Enable: lim.KeepAlive > 0, Idle: lim.KeepAlive, Interval: lim.KeepAlive / 3, Count: 3})
	}
	if tc != nil {
		s.serveConn(tls.Server(nc, tc))
		return
	}
	if !s.crew.choose().adopt(nc) {
		s.serveConn(nc)
	}
}

func isLocal(a net.Addr) bool {
	t, ok := a.(*net.TCPAddr)
	return !ok || t.IP.IsLoopback()
}

// endpoints returns the addresses of a connection's two ends as CLIENT LIST shows them.
func endpoints(nc net.Conn) (remote, local string, unix bool) {
	if u, ok := nc.LocalAddr().(*net.UnixAddr); ok {
		path := strings.TrimPrefix(u.Name, "@")
		return path + ":0", path + ":0", true
	}
	return nc.RemoteAddr().String(), nc.LocalAddr().String(), false
}

// remember registers an open session. It returns false if the server is closing. The caller must
// call forget when the session ends, also in that case.
func (s *Server) remember(x *Session) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		s.sessions[x.id] = x
	}
	return !s.closed
}

// forget must be called once for each connection that admit has let in.
func (s *Server) forget(x *Session) {
	s.taken.Add(-1) // first, because a caller that no longer sees the session may rely on the free place
	s.mu.Lock()
	delete(s.sessions, x.id)
	s.mu.Unlock()
}

// Connected returns the number of sessions.
func (s *Server) Connected() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.sessions)
}

// Each calls f for every session, in no particular order, until f returns false. f may only use
// methods that any goroutine may call.
func (s *Server) Each(f func(*Session) bool) {
	s.mu.Lock()
	all := make([]*Session, 0, len(s.sessions))
	for _, x := range s.sessions {
		all = append(all, x)
	}
	s.mu.Unlock()
	for _, x := range all {
		if !f(x) {
			return
		}
	}
}

// evictLargest closes the client with the largest buffers, as Redis does when maxmemory-clients is
// exceeded.
func (s *Server) evictLargest() {
	var largest *Session
	var size, total int64 // without those that are being closed
	s.Each(func(x *Session) bool {
		if x.killed.Load() {
			return true
		}
		in, out := x.Buffers()
		n := in + out + x.Held()
		total += n
		if n > size && !x.noEvict.Load() {
			largest, size = x, n
		}
		return true
	})
	if largest != nil && total > s.Limits().ClientMemory {
		s.log.Warn("closing the client with the largest buffers: maxmemory-clients is exceeded",
			"id", largest.id, "addr", largest.remote, "bytes", size)
		s.evicted.Add(1)
		largest.Kill()
	}
}

// cron closes idle clients. It also gives a turn to clients with waiting output, so that their soft
// limit is checked.
func (s *Server) cron() {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-s.stop:
			return
		case now := <-tick.C:
			s.traffic() // so that the flows do not overflow
			lim := s.Limits()
			if lim.IdleTimeout <= 0 && lim.Normal.Soft <= 0 && lim.PubSub.Soft <= 0 {
				continue
			}
			s.Each(func(x *Session) bool {
				switch {
				case lim.IdleTimeout > 0 && !x.pubsub.Load() && !x.patient.Load() && !x.busy.Load() && now.Sub(x.Active()) > lim.IdleTimeout:
					s.log.Debug("closing idle client", "id", x.id, "addr", x.remote)
					x.Kill()
				case x.obuf.Load() > 0:
					x.tr.post(task{s: x})
				}
				return true
			})
		}
	}
}

// drain closes sessions as soon as they have nothing left to send.
func (s *Server) drain() {
	s.draining.Store(true)
	s.Each(func(x *Session) bool {
		x.tr.post(task{s: x})
		return true
	})
	began, deadline := time.Now(), time.After(drainTime)
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for s.Connected() > 0 {
		select {
		case <-deadline:
			if s.unfinished.Load() == 0 || time.Since(began) > unfinishedTime {
				return
			}
			deadline = time.After(drainTime / 10)
		case <-tick.C:
		}
	}
}

// StopAccepting closes the listeners. Connected clients stay.
func (s *Server) StopAccepting() {
	s.mu.Lock()
	lns := s.listeners
	s.listeners = nil
	s.closed = true
	s.mu.Unlock()
	for _, ln := range lns {
		ln.Close()
	}
}

// drainTime is how long Close waits for replies to running commands.
const drainTime = 3 * time.Second

// unfinishedTime is how long Close waits for commands that must not stop half-way: see Later.ToTheEnd. Docker
// allows ten seconds for a stop, and leaving a cluster takes up to five of them.
const unfinishedTime = 4 * time.Second

// Close stops accepting connections and executing commands. It closes each session once the replies
// to its executed commands are sent, or after drainTime, and waits until all goroutines have ended.
// Later calls do nothing.
func (s *Server) Close() { s.closing.Do(s.close) }

// stopped reports whether Close no longer waits for replies.
func (s *Server) stopped() bool {
	select {
	case <-s.stop:
		return true
	default:
		return false
	}
}

func (s *Server) close() {
	s.StopAccepting()
	s.drain()
	close(s.stop)
	s.Each(func(x *Session) bool {
		x.Kill()
		x.tr.post(task{s: x}) // it may have been killed before
		return true
	})
	s.crew.halt()
	s.wg.Wait()
}
