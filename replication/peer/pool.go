package peer

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/clock"
)

// Watcher learns whether peers answer. The pool calls it without holding a lock. It must not wait.
type Watcher interface {
	// Down is called when a peer does not answer, and again after each further attempt.
	Down(peer ID, cause error)
	// Up is called when a peer has answered the handshake or a ping.
	Up(peer ID)
}

// PoolOptions are the parameters of NewPool. Zero numbers mean their defaults.
type PoolOptions struct {
	Self    func() Identity // called at each handshake
	Watcher Watcher
	TLS     *tls.Config // nil: plain TCP; if it has GetConfigForClient, that returns the one for each connection
	Host    Host        // may be nil

	OtherSecrets []string // what a peer may prove in place of this node's secret; "" stands for no secret

	Timeout   time.Duration // of a call, a connection attempt, and of silence: 500 ms; see also Pool.Slowness
	Beat      time.Duration // between pings: 150 ms, or a third of the timeout if that is less
	MaxFrame  int           // bytes of a payload: 16 MiB
	MaxQueue  int           // calls to one peer that wait to be sent or answered: 65,536
	MaxQueued int64         // bytes of their frames that wait to be sent: 64 MiB

	Now func() time.Duration // the clock of ages; nil: a clock.Steady
	// Heard gets the content of each pong (see ServerOptions.Tell), and how long after its ping it came. It must not
	// wait. It may be nil.
	Heard func(from ID, told []byte, rtt time.Duration)
	Dial  func(ctx context.Context, network, address string) (net.Conn, error) // nil: the system's
}

// The defaults of PoolOptions, and the bounds of the pause between two attempts to reach a peer.
const (
	defaultTimeout   = 500 * time.Millisecond
	defaultBeat      = 150 * time.Millisecond
	defaultMaxFrame  = 16 << 20
	defaultMaxQueue  = 65_536
	defaultMaxQueued = 64 << 20

	shortestPause = 50 * time.Millisecond
	longestPause  = 500 * time.Millisecond
)

// Pool calls other nodes. It keeps one connection to each of its peers: see [link].
//
// mu guards changes of links, which are made on a copy. It is never held while anything waits.
type Pool struct {
	o       PoolOptions
	timeout timeout
	running sync.WaitGroup // the goroutines of links
	links   atomic.Pointer[map[ID]*link]

	mu     sync.Mutex
	closed bool
	ended  frames // of links that have ended
}

// frames counts what was sent and received.
type frames struct{ sent, received uint64 }

// NewPool makes a pool without peers.
func NewPool(o PoolOptions) *Pool {
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	o.MaxFrame = cmp.Or(o.MaxFrame, defaultMaxFrame)
	o.MaxQueue = cmp.Or(o.MaxQueue, defaultMaxQueue)
	o.MaxQueued = cmp.Or(o.MaxQueued, int64(defaultMaxQueued))
	if o.Now == nil {
		o.Now = clock.NewSteady().Now
	}
	if o.Dial == nil {
		o.Dial = new(net.Dialer).DialContext
	}
	if o.Heard == nil {
		o.Heard = func(ID, []byte, time.Duration) {}
	}
	p := &Pool{o: o, timeout: timeout{set: o.Timeout}}
	p.links.Store(&map[ID]*link{})
	return p
}

// SetPeers sets the peers, and the host:port at which each listens. Links to other nodes end, with their calls, and
// so do those with another address.
func (p *Pool) SetPeers(peers map[ID]string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		peers = nil
	}
	links := maps.Clone(*p.links.Load())
	for id, l := range links {
		if addr, still := peers[id]; !still || addr != l.addr {
			l.end()
			delete(links, id)
			p.ended.sent += l.out.sent.Load()
			p.ended.received += l.received.Load()
		}
	}
	for id, addr := range peers {
		if links[id] == nil {
			links[id] = newLink(&p.o, &p.timeout, id, addr)
			p.running.Go(links[id].run)
		}
	}
	p.links.Store(&links)
}

func (p *Pool) link(id ID) *link { return (*p.links.Load())[id] }

// Up reports whether a peer answers at present. It needs no lock.
func (p *Pool) Up(id ID) bool {
	l := p.link(id)
	return l != nil && l.answers.Load()
}

// Start sends a call. It never waits, and copies the request. done is called once, from any goroutine or before Start
// returns, with the answer, which it may keep, or an error. It must not wait. [NotSent] reports whether the error
// means that the call was not carried out.
//
// since is when the oldest record in the request was read, by the clock of ages, so that the other node learns its
// age. 0 means that it has none.
func (p *Pool) Start(to ID, since time.Duration, request []byte, done func(answer []byte, err error)) {
	l := p.link(to)
	switch {
	case l == nil:
		done(nil, ErrUnknown)
	case len(request) > p.o.MaxFrame:
		done(nil, ErrTooLarge)
	default:
		l.start(since, request, done)
	}
}

// Gather is Start for a request that can grow until it is sent. Then request is called, which appends it to b and
// returns its since. It must not wait. It is called at most once, and possibly after done was called with an error.
// Requests leave in the order of the calls of Start and Gather.
func (p *Pool) Gather(to ID, request func(b []byte) (since time.Duration, _ []byte), done func([]byte, error)) {
	if l := p.link(to); l != nil {
		l.gather(request, done)
		return
	}
	done(nil, ErrUnknown)
}

// Call sends a call and waits for its answer.
func (p *Pool) Call(ctx context.Context, to ID, request []byte) ([]byte, error) {
	type result struct {
		answer []byte
		err    error
	}
	got := make(chan result, 1)
	p.Start(to, 0, request, func(answer []byte, err error) { got <- result{answer, err} })
	select {
	case r := <-got:
		return r.answer, r.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Check finds out at once whether a peer answers, with a ping or another attempt to connect. The [Watcher] learns the
// result.
func (p *Pool) Check(id ID) {
	if l := p.link(id); l != nil {
		select {
		case l.wake <- struct{}{}:
		default: // it is about to do so anyway
		}
	}
}

// Frames returns the number of all frames that were sent and received, including those of previous peers.
func (p *Pool) Frames() (sent, received uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	sent, received = p.ended.sent, p.ended.received
	for _, l := range *p.links.Load() {
		sent += l.out.sent.Load()
		received += l.received.Load()
	}
	return sent, received
}

// Links returns descriptions of the links, in the order of their IDs.
func (p *Pool) Links() (all []Link) {
	for _, l := range *p.links.Load() {
		all = append(all, l.describe())
	}
	slices.SortFunc(all, func(a, b Link) int { return bytes.Compare(a.Peer[:], b.Peer[:]) })
	return all
}

// Close ends all links and waits for their goroutines. Calls under way fail with [ErrClosed].
func (p *Pool) Close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.SetPeers(nil)
	p.running.Wait()
}
