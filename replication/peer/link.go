package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// Link describes the connection to one peer.
type Link struct {
	Peer     ID
	Address  string
	Up       bool          // it answers
	Cause    error         // why it does not; nil: not known yet
	Since    time.Time     // when Up last changed
	RTT      time.Duration // of the latest ping; 0 before the first one
	Calls    int           // without an answer
	Queued   int64         // bytes that wait to be sent
	Sent     uint64        // frames
	Received uint64
}

// link keeps a connection to one peer.
//
// Its goroutine, run, connects, sends pings, ends calls that take too long, and decides whether the peer answers. mu
// guards that decision. A [Host] reads and writes, or goroutines that end with the connection.
type link struct {
	o       *PoolOptions
	timeout *timeout // shared by all links
	id      ID
	addr    string
	ctx     context.Context // ends with the link
	end     context.CancelFunc
	wake    chan struct{} // not empty: check the peer now
	calls   *calls
	out     *outbox
	room    []byte // memory for gathered requests; belongs to the writer of out

	began    time.Time
	waiting  atomic.Int64 // time of clock since which a ping has no answer; 0: all are answered
	rtt      atomic.Int64
	told     atomic.Int64 // the peer's timeout; 0: not known
	age      callerAge
	received atomic.Uint64

	answers atomic.Bool // a copy of up that needs no lock

	mu    sync.Mutex
	known bool // the watcher was told at least once
	up    bool
	cause error
	since time.Time
}

func newLink(o *PoolOptions, t *timeout, id ID, addr string) *link {
	out := newOutbox(o.MaxQueued)
	ctx, end := context.WithCancel(context.Background())
	return &link{
		o: o, timeout: t, id: id, addr: addr, ctx: ctx, end: end, wake: make(chan struct{}, 1),
		calls: newCalls(o.MaxQueue, out), out: out, since: time.Now(), began: time.Now(),
	}
}

func (l *link) start(since time.Duration, request []byte, done func([]byte, error)) {
	id, err := l.calls.begin(time.Now(), done)
	if err != nil {
		done(nil, err)
		return
	}
	p := wrap(frame{kindCall, id, since, request})
	if !l.calls.send(id, &p) {
		l.calls.end(id, nil, ErrFull)
	}
}

// gather is start for a request that is created when it is about to be sent.
func (l *link) gather(request func([]byte) (time.Duration, []byte), done func([]byte, error)) {
	id, err := l.calls.begin(time.Now(), done)
	if err != nil {
		done(nil, err)
		return
	}
	l.out.soon(func() {
		since, b := request(l.room[:0])
		l.room = b
		if cap(b) > largestBuffer {
			l.room = nil
		}
		p := wrap(frame{kindCall, id, since, b})
		p.due = true
		switch {
		case len(b) > l.o.MaxFrame:
			l.calls.end(id, nil, ErrTooLarge)
		case !l.calls.send(id, &p):
			l.calls.end(id, nil, ErrFull)
		}
	})
}

// run connects until the link ends.
func (l *link) run() {
	defer func() {
		l.answers.Store(false)
		l.calls.shut(notSent{ErrClosed})
		l.calls.fail(ErrClosed)
	}()
	for failures := 0; ; {
		c, err := l.connect()
		began := time.Now()
		if err == nil {
			l.verdict(nil)
			err = l.serve(c)
			l.calls.fail(err) // it is not known whether they have arrived
		} else {
			failures++
		}
		lasted := time.Since(began) > longestPause
		if lasted {
			failures = 0
		}
		// A broken connection does not mean that the peer is down, because the peer may only have closed it. The next
		// attempt, which follows at once, will show. Silence does mean it, and so does a connection that broke soon
		// after it began.
		if l.ctx.Err() != nil {
			return
		}
		if lasted && !errors.Is(err, ErrTimeout) {
			continue
		}
		failures = max(failures, 1)
		l.verdict(err)
		if !l.pause(failures) {
			return
		}
	}
}

// pause waits before the next attempt, longer after more failures. Pool.Check ends the pause. It returns false at the
// end of the link.
func (l *link) pause(failures int) bool {
	d := min(shortestPause<<min(failures-1, 10), longestPause)
	d -= rand.N(d / 4) // so that nodes do not connect at the same moments
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-l.ctx.Done():
		return false
	case <-l.wake:
	case <-timer.C:
	}
	return true
}

// verdict records whether the peer answers, and tells the watcher. cause is nil if it does. Otherwise calls fail at
// once. Then there is no connection, and the calls of the last one have ended, so those that wait now have reached
// nobody.
func (l *link) verdict(cause error) {
	l.mu.Lock()
	if !l.known || l.up != (cause == nil) {
		l.since = time.Now()
	}
	l.known, l.up, l.cause = true, cause == nil, cause
	l.answers.Store(l.up)
	l.mu.Unlock()
	switch {
	case cause == nil:
		l.calls.shut(nil)
		l.o.Watcher.Up(l.id)
	default:
		down := notSent{fmt.Errorf("peer: %s does not answer: %w", l.addr, cause)}
		l.calls.shut(down)
		l.calls.fail(down)
		if l.ctx.Err() == nil {
			l.o.Watcher.Down(l.id, cause)
		}
	}
}

// connect opens a connection and does the handshake.
func (l *link) connect() (net.Conn, error) {
	limit, _ := l.timeout.limit(time.Now())
	ctx, cancel := context.WithTimeout(l.ctx, limit)
	defer cancel()
	c, err := l.o.Dial(ctx, "tcp", l.addr)
	if err != nil {
		return nil, timedOut(err)
	}
	// The system must not go on sending requests after their calls have failed: a forwarded command would take effect late.
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // if it fails, the connection is broken anyway
	}
	if l.o.TLS != nil {
		c = tls.Client(c, l.tls())
	}
	deadline, _ := ctx.Deadline()
	c.SetDeadline(deadline)
	stop := context.AfterFunc(ctx, func() { c.SetDeadline(time.Unix(1, 0)) })
	err = call(c, l.o.Self(), l.id, l.o.OtherSecrets...)
	if !stop() && err == nil {
		err = ErrTimeout
	}
	if err != nil {
		c.Close()
		return nil, timedOut(err)
	}
	if err := l.greet(c); err != nil {
		c.Close()
		return nil, timedOut(err)
	}
	c.SetDeadline(time.Time{})
	return c, nil
}

// greet sends the first ping before any call, because it has the base for ages.
func (l *link) greet(c net.Conn) error {
	id := uint64(l.clock())
	_, err := c.Write(appendFrame(nil, frame{kind: kindPing, id: id, stamp: l.age.greeted(id, l.o.Now())}))
	return err
}

// tls returns the configuration with the name that the peer's certificate must have.
func (l *link) tls() *tls.Config {
	tc := l.o.TLS
	if tc.GetConfigForClient != nil {
		if present, err := tc.GetConfigForClient(nil); err == nil {
			tc = present
		}
	}
	tc = tc.Clone()
	if tc.ServerName == "" {
		tc.ServerName, _, _ = net.SplitHostPort(l.addr)
	}
	return tc
}

// timedOut wraps every kind of timeout in ErrTimeout.
func timedOut(err error) error {
	var n net.Error
	if errors.Is(err, context.DeadlineExceeded) || errors.As(err, &n) && n.Timeout() {
		return fmt.Errorf("%w: %w", ErrTimeout, err)
	}
	return err
}

// clock returns the time since the link was created. It is never 0.
func (l *link) clock() int64 { return int64(time.Since(l.began)) + 1 }

// batch handles the frames that have arrived, and waits for the first one. Any frame shows that the peer is there.
func (l *link) batch(r *frameReader) error {
	for {
		f, err := r.next()
		if err != nil {
			return err
		}
		l.received.Add(1)
		l.waiting.Store(0)
		switch f.kind {
		case kindAnswer:
			l.calls.end(f.id, f.payload, nil)
		case kindFailure:
			l.calls.end(f.id, nil, RemoteError(f.payload))
		case kindBusy:
			l.calls.end(f.id, nil, ErrBusy)
		case kindPong:
			l.age.ponged(f.id, l.o.Now())
			rtt := max(l.clock()-int64(f.id), 1)
			l.rtt.Store(rtt)
			l.told.Store(int64(f.stamp))
			l.o.Heard(l.id, f.payload, time.Duration(rtt))
			l.o.Watcher.Up(l.id)
		default:
			return fmt.Errorf("%w: kind %d is not an answer", errFrame, f.kind)
		}
		if !r.buffered() {
			return nil
		}
	}
}

// linkConn is a connection of a link. It implements Guest.
type linkConn struct {
	l      *link
	c      Carried
	r      *frameReader
	broken chan error    // why it has ended
	gone   chan struct{} // closed at its end
	probed atomic.Int64  // time of link.clock since which a call of Flush is due; 0: none is
}

// serve uses a connection until it ends, and returns why it did.
func (l *link) serve(c net.Conn) error {
	x := &linkConn{l: l, broken: make(chan error, 1), gone: make(chan struct{})}
	x.c = l.o.Host.carry(c, x)
	x.r = newFrameReader(x.c, l.o.MaxFrame)
	l.out.attach(x.c)
	x.c.Begin()
	err := x.attend()
	x.c.Close()
	<-x.gone // nobody writes any more
	l.out.attach(nil)
	return err
}

// Ready implements Guest.
func (x *linkConn) Ready() error {
	if err := x.l.batch(x.r); !isEmpty(err) {
		return err
	}
	return nil
}

// Flush implements Guest.
func (x *linkConn) Flush() error {
	if x.probed.Load() != 0 {
		x.noteStall(x.probed.Swap(0))
	}
	return x.l.out.push(x.c)
}

// Gone implements Guest.
func (x *linkConn) Gone(err error) {
	x.broken <- err
	close(x.gone)
}

func (l *link) describe() Link {
	l.mu.Lock()
	defer l.mu.Unlock()
	return Link{
		Peer: l.id, Address: l.addr, Up: l.up, Cause: l.cause, Since: l.since,
		RTT: time.Duration(l.rtt.Load()), Calls: l.calls.waiting(), Queued: l.out.bytes.Load(),
		Sent: l.out.sent.Load(), Received: l.received.Load(),
	}
}
