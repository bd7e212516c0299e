package peer

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// session is a connection that a peer has opened. It implements Guest. While it handles a batch of calls, the outbox
// is held, so that their answers leave in one write.
type session struct {
	s     *Server
	who   ID
	since time.Time
	age   serverAge
	r     *frameReader
	out   *outbox
	ended chan error

	calls   atomic.Int64 // under way
	bytes   atomic.Int64 // of their requests
	running sync.WaitGroup
	asked   []asked // memory for the next calls; belongs to the goroutine that reads
	repeats repeats // belongs to it too

	conn    net.Conn   // until it is carried, and for its address
	mu      sync.Mutex // guards the fields below
	carried Carried    // nil: not yet
	closed  bool
}

func newSession(s *Server, c net.Conn, who ID, base time.Duration) *session {
	return &session{
		s: s, conn: c, who: who, since: time.Now(), age: serverAge{last: base},
		out: newOutbox(s.o.MaxAnswers), ended: make(chan error, 1),
	}
}

func (p *session) describe() Inbound {
	return Inbound{
		Peer: p.who, Address: p.conn.RemoteAddr().String(), Since: p.since,
		Calls: int(p.calls.Load()), Queued: p.out.bytes.Load(),
	}
}

// run serves the connection, or the TLS connection over it, until it ends and all calls are answered.
func (p *session) run(rw net.Conn) {
	c := p.s.o.Host.carry(rw, p)
	p.r = newFrameReader(c, p.s.o.MaxFrame)
	p.r.lends = true
	p.mu.Lock()
	p.carried = c
	if p.closed {
		c.Close()
	}
	p.mu.Unlock()
	p.out.attach(c)
	c.Begin()
	err := p.await()
	p.s.o.Handler.Idle()
	p.running.Wait()
	p.s.o.Log.Debug("a peer's connection ended", "peer", p.who.String(), "err", err)
}

// close ends the connection.
func (p *session) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	if p.carried != nil {
		p.carried.Close()
	} else {
		p.conn.Close()
	}
}

// readTimeout is how long a peer may read none of the answers that wait for it.
const readTimeout = 10 * time.Second

// await waits for the end of the connection. It ends the connection itself after readTimeout, or up to twice that.
func (p *session) await() error {
	tick := time.NewTicker(readTimeout)
	defer tick.Stop()
	last, stuck := p.out.sent.Load(), false
	for {
		select {
		case err := <-p.ended:
			return err
		case <-tick.C:
			now := p.out.sent.Load()
			waits := now == last && p.out.bytes.Load() > 0
			if waits && stuck {
				p.close()
			}
			last, stuck = now, waits
		}
	}
}

// Ready implements Guest.
func (p *session) Ready() error {
	err := p.batch()
	if isEmpty(err) {
		return nil
	}
	if err == nil && p.out.release() {
		return p.Flush()
	}
	return err
}

// Flush implements Guest.
func (p *session) Flush() error { return p.out.push(p.carried) }

// Gone implements Guest.
func (p *session) Gone(err error) { p.ended <- err }

// errSlow ends a connection whose peer does not read its answers.
var errSlow = errors.New("peer: too many answers wait to be read")

// batch handles the frames that have arrived, and waits for the first one. The outbox is held meanwhile, and
// afterwards until the caller releases it.
func (p *session) batch() error {
	for held, called := false, false; ; {
		f, err := p.r.next()
		if err != nil {
			return err
		}
		if !held {
			p.out.hold()
			held = true
		}
		switch f.kind {
		case kindPing:
			p.age.pinged(f.stamp, p.s.o.Now())
			if !p.out.add(frame{kind: kindPong, id: f.id, stamp: p.s.o.Timeout(), payload: p.s.o.Tell(nil)}) {
				return errSlow
			}
		case kindCall:
			if !p.repeats.note(f.id) {
				break // the first frame gets the answer
			}
			if !p.call(f) {
				return errSlow
			}
			called = true
		default:
			return errFrame
		}
		if p.r.buffered() {
			continue
		}
		if called {
			p.s.o.Handler.Idle()
		}
		return nil
	}
}

// call passes a call to the handler, or rejects it if there are too many. It returns false if there is no room for
// the answer.
func (p *session) call(f frame) bool {
	size := int64(len(f.payload))
	n, sum := p.calls.Add(1), p.bytes.Add(size)
	if n > int64(p.s.o.MaxCalls) || sum > p.s.o.MaxRequests && sum > size {
		p.finish(size)
		return p.out.add(frame{kind: kindBusy, id: f.id})
	}
	p.running.Add(1)
	if len(p.asked) == 0 {
		p.asked = make([]asked, askedTogether)
	}
	a := &p.asked[0]
	p.asked = p.asked[1:]
	a.p = p
	a.id = f.id
	a.size = size
	a.request = p.r.lent
	p.s.o.Handler.Handle(p.who, p.age.born(f.stamp, p.s.o.Now()), f.payload, a.answer)
	return true
}

func (p *session) finish(size int64) {
	p.calls.Add(-1)
	p.bytes.Add(-size)
}

// askedTogether is the number of calls that share an allocation.
const askedTogether = 32

// asked is a call that the handler has to answer.
type asked struct {
	p        *session
	id       uint64
	size     int64
	request  *[]byte // may be nil
	answered atomic.Bool
}

// answer sends the answer of the handler. If there is no room for it, the connection ends.
func (a *asked) answer(payload []byte, err error) {
	if a.answered.Swap(true) {
		return
	}
	p := a.p
	f := frame{kind: kindAnswer, id: a.id, payload: payload}
	switch {
	case err != nil:
		f.kind, f.payload = kindFailure, []byte(err.Error())
	case len(payload) > p.s.o.MaxFrame:
		f.kind, f.payload = kindFailure, []byte(ErrTooLarge.Error())
	}
	p.finish(a.size)
	if !p.out.add(f) {
		p.close()
	}
	giveBuffer(a.request)
	a.request = nil
	p.running.Done()
}
