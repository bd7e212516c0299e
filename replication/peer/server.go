package peer

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/rldb/rldb/clock"
)

// Handler answers the calls of the other nodes. Its methods are called on the goroutines that read from these, so
// they must not wait.
type Handler interface {
	// Handle answers a call. It must call answer once, from any goroutine, during Handle or later. Further calls of
	// answer have no effect. An error reaches the caller as a [RemoteError]. The request belongs to the handler until
	// then. The bytes of the answer are copied before answer returns. The end of the connection and Server.Close wait
	// for the answers of all calls.
	//
	// born is when the oldest record in the request was read on the other node, or earlier, by this node's clock of
	// ages. It is now if there is none.
	Handle(from ID, born time.Duration, request []byte, answer func(answer []byte, err error))
	// Idle is called when all calls that have arrived on a connection were passed to Handle, and at its end. Answers
	// that were given on the goroutine that reads since the last Idle leave together afterwards.
	Idle()
}

// ServerOptions are the parameters of NewServer. Zero numbers mean their defaults.
type ServerOptions struct {
	Self    func() Identity // called at each handshake
	Admit   func(ID) error  // returns an error if a node may not call; nil: all that know the secret may
	Handler Handler
	TLS     *tls.Config          // nil: plain TCP
	Host    Host                 // may be nil
	Now     func() time.Duration // the clock of ages; nil: a clock.Steady
	Tell    func([]byte) []byte  // appends the content of pongs, at most 255 bytes; must not wait; nil: they are empty
	Timeout func() time.Duration // returns the timeout that pongs tell: see Pool.ShortestTimeout; nil: they tell none
	Log     *slog.Logger

	OtherSecrets []string // what a caller may prove in place of this node's secret; "" stands for no secret
	AlsoPlain    bool     // with TLS: callers may use plain TCP, too

	Handshake   time.Duration // timeout of a handshake: 2 s
	MaxGreeting int           // handshakes at the same time; further connections are closed: 256
	MaxConns    int           // connections of peers: 1024
	MaxFrame    int           // bytes of a payload: 16 MiB
	MaxCalls    int           // calls of one connection under way; further ones are rejected as busy: 65,536
	MaxRequests int64         // bytes of their requests; but there is always room for one: 64 MiB
	MaxAnswers  int64         // bytes of answers that wait to be read by one peer: 64 MiB
}

const (
	defaultHandshake   = 2 * time.Second
	defaultMaxGreeting = 256
	defaultMaxConns    = 1024
	defaultMaxCalls    = 65_536
)

// Server answers the calls of peers.
//
// Each listener has a goroutine that accepts connections. Each connection has one that does the handshake and waits
// for the end. In between a [Host] reads and writes, or two more goroutines. mu guards the table of connections.
type Server struct {
	o       ServerOptions
	running sync.WaitGroup

	mu        sync.Mutex
	listeners []net.Listener
	conns     map[net.Conn]*session // nil during the handshake
	greeting  int
	refused   rate
	closed    bool
}

// NewServer returns a server without a listener.
func NewServer(o ServerOptions) *Server {
	o.Handshake = cmp.Or(o.Handshake, defaultHandshake)
	o.MaxGreeting = cmp.Or(o.MaxGreeting, defaultMaxGreeting)
	o.MaxConns = cmp.Or(o.MaxConns, defaultMaxConns)
	o.MaxFrame = cmp.Or(o.MaxFrame, defaultMaxFrame)
	o.MaxCalls = cmp.Or(o.MaxCalls, defaultMaxCalls)
	o.MaxRequests = cmp.Or(o.MaxRequests, int64(defaultMaxQueued))
	o.MaxAnswers = cmp.Or(o.MaxAnswers, int64(defaultMaxQueued))
	if o.Now == nil {
		o.Now = clock.NewSteady().Now
	}
	if o.Tell == nil {
		o.Tell = func(b []byte) []byte { return b }
	}
	if o.Timeout == nil {
		o.Timeout = func() time.Duration { return 0 }
	}
	if o.Admit == nil {
		o.Admit = func(ID) error { return nil }
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	return &Server{o: o, conns: map[net.Conn]*session{}}
}

// Serve starts to accept connections of ln. Close ends it.
func (s *Server) Serve(ln net.Listener) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		ln.Close()
		return
	}
	s.listeners = append(s.listeners, ln)
	s.running.Go(func() { s.accept(ln) })
}

// acceptPause is the pause after an error of Accept, such as too many open files.
const acceptPause = 50 * time.Millisecond

func (s *Server) accept(ln net.Listener) {
	for {
		c, err := ln.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			s.warn("accepting a peer failed", "", err)
			time.Sleep(acceptPause)
			continue
		}
		if !s.enter(c) {
			c.Close()
		}
	}
}

// enter starts the goroutine of a connection, unless there are too many.
func (s *Server) enter(c net.Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.greeting >= s.o.MaxGreeting || len(s.conns) >= s.o.MaxConns+s.o.MaxGreeting {
		return false
	}
	s.greeting++
	s.conns[c] = nil
	s.running.Go(func() { s.serve(c) })
	return true
}

// greeted records the end of a handshake. It returns false if the connection must end. p is nil if the handshake has
// failed.
func (s *Server) greeted(c net.Conn, p *session) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.greeting--
	if s.closed || len(s.conns)-s.greeting > s.o.MaxConns {
		return false
	}
	s.conns[c] = p
	return true
}

// serve does the handshake, and serves the connection until it ends.
func (s *Server) serve(c net.Conn) {
	defer func() {
		c.Close()
		s.mu.Lock()
		delete(s.conns, c)
		s.mu.Unlock()
	}()
	c.SetDeadline(time.Now().Add(s.o.Handshake))
	self, base := s.o.Self(), s.o.Now() // the base must be from before the other side's
	rw, who, err := s.handshake(c, self)
	c.SetDeadline(time.Time{})
	var p *session
	if err == nil {
		p = newSession(s, c, who, base)
	}
	ok := s.greeted(c, p)
	if err == nil && ok {
		// Drop did not know this connection before, so what Admit depends on may have changed.
		err = s.o.Admit(who)
		if s.o.Self() != self {
			err = errChanged
		}
	}
	if !ok || err != nil {
		if err != nil {
			s.warn("a connection to the peer port was refused", c.RemoteAddr().String(), err)
		}
		return
	}
	p.run(rw)
}

var errChanged = errors.New("peer: the identity of this node has changed since the handshake began")

// warn logs what strangers may cause, at most once a second.
func (s *Server) warn(text, addr string, err error) {
	s.mu.Lock()
	left, ok := s.refused.take(time.Now())
	s.mu.Unlock()
	if ok {
		s.o.Log.Warn(text, "addr", addr, "err", err, "unlogged", left)
	}
}

// rate allows one event in a second.
type rate struct {
	last time.Time
	left int // number of events that were not allowed since
}

func (r *rate) take(now time.Time) (left int, ok bool) {
	if now.Sub(r.last) < time.Second {
		r.left++
		return 0, false
	}
	left, r.left, r.last = r.left, 0, now
	return left, true
}

// Drop closes the connections of the peers for which gone returns true, such as former members. If they connect
// again, Admit decides.
func (s *Server) Drop(gone func(ID) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.conns {
		if p != nil && gone(p.who) {
			p.close()
		}
	}
}

// Inbound describes a connection that a peer has opened.
type Inbound struct {
	Peer    ID
	Address string // of the peer's end
	Since   time.Time
	Calls   int   // under way
	Queued  int64 // bytes of answers that wait to be read
}

// Links returns descriptions of the connections, ordered by the ID of the peer and by age.
func (s *Server) Links() []Inbound {
	s.mu.Lock()
	out := make([]Inbound, 0, len(s.conns))
	for _, p := range s.conns {
		if p != nil {
			out = append(out, p.describe())
		}
	}
	s.mu.Unlock()
	slices.SortFunc(out, func(a, b Inbound) int {
		return cmp.Or(bytes.Compare(a.Peer[:], b.Peer[:]), a.Since.Compare(b.Since))
	})
	return out
}

// Close closes all listeners and connections, and waits until the handler has answered all calls.
func (s *Server) Close() {
	s.mu.Lock()
	s.closed = true
	for _, ln := range s.listeners {
		ln.Close()
	}
	for c, p := range s.conns {
		if p == nil {
			c.Close()
		} else {
			p.close()
		}
	}
	s.mu.Unlock()
	s.running.Wait()
}
