package sim

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/rldb/rldb/replication/remote"
)

// link is a process's connection to another node. It does what package peer does in a real node: it
// carries calls and pings, and decides whether the other node is up. The node counts as down if it
// does not answer a ping, or refuses a connection.
type link struct {
	p         *process
	to        int
	up        bool          // the other node counts as up
	connected bool          // a connection is open
	conn      uint64        // number of the newest connection
	other     uint64        // number of the process at its other end
	trying    bool          // a connection is being opened
	since     time.Duration // when the connection, or the attempt, began
	next      time.Duration // when to try again
	failures  int
	waiting   time.Duration // when the unanswered ping was sent, or -1
	pinged    time.Duration
	looked    time.Duration
	calls     []*pending // in the order in which they began
}

// pending is a call that was not answered yet.
type pending struct {
	id       uint64
	deadline time.Duration
	request  []byte
	about    string
	since    time.Duration
	sent     bool
	done     func([]byte, error)
}

// These times are those of package peer.
const (
	timeout      = 500 * time.Millisecond
	beat         = 150 * time.Millisecond
	lookEvery    = 50 * time.Millisecond
	shortestWait = 50 * time.Millisecond
	longestWait  = 500 * time.Millisecond
)

// The errors of calls. errUnsent means that nothing was sent.
var (
	errUnsent  = errors.New("sim: the node does not answer, nothing was sent")
	errTimeout = errors.New("sim: no answer in time")
	errBroken  = errors.New("sim: the connection broke")
)

// newLinks returns a link to each node, by its number. The process has none to itself.
func newLinks(p *process, nodes int) []*link {
	all := make([]*link, nodes)
	for i := range all {
		if i != p.node.number {
			all[i] = &link{p: p, to: i, waiting: -1}
		}
	}
	return all
}

// lookAtLinks lets the links to all members do what is due.
func (p *process) lookAtLinks() {
	for _, l := range p.links {
		if l != nil && (l.up || slices.Contains(p.news.members, p.node.net.nodes[l.to].id)) {
			l.look()
		}
	}
}

// nextID returns a number for a call or a connection.
func (l *link) nextID() uint64 {
	l.p.lastID++
	return l.p.number<<32 | l.p.lastID
}

func (l *link) send(m message) {
	m.from, m.to, m.conn = l.p.node.number, l.to, l.conn
	l.p.node.net.send(m)
}

// start begins a call. It is sent at once, or as soon as there is a connection.
func (l *link) start(since time.Duration, request []byte, done func([]byte, error)) {
	if !l.up {
		done(nil, errUnsent)
		return
	}
	c := &pending{
		id: l.nextID(), deadline: l.p.now() + timeout, since: since, done: done,
		request: bytes.Clone(request), about: nameOf(request),
	}
	l.calls = append(l.calls, c)
	if l.connected {
		l.carry(c)
	}
}

func (l *link) carry(c *pending) {
	c.sent = true
	l.send(message{kind: call, process: l.other, id: c.id, about: c.about, since: c.since, data: c.request})
}

// nameOf returns the name of a request for the trace.
func nameOf(request []byte) string {
	if len(request) == 0 {
		return "nothing"
	}
	return cmp.Or(map[byte]string{
		remote.KindWrite: "write", remote.KindHash: "hash", remote.KindFetch: "fetch", remote.KindPeerStatus: "standing",
		remote.KindDigests: "digests", remote.KindPage: "page", remote.KindConfirm: "confirm", remote.KindReap: "reap",
	}[request[0]], "other")
}

// look does what is due.
func (l *link) look() {
	now := l.p.now()
	// A process that was stopped itself cannot tell whether the other node was late.
	stopped := now-l.looked > timeout/2
	l.looked = now
	if !l.connected {
		switch {
		case l.trying && now-l.since > timeout && !stopped:
			l.failed(errTimeout)
		case l.trying && stopped:
			l.since = now
		case !l.trying && now >= l.next:
			l.connect()
		}
		l.expire(now)
		return
	}
	if l.waiting >= 0 && stopped {
		l.waiting = now
	}
	if l.expire(now) {
		l.ping()
	}
	if l.waiting >= 0 && now-l.waiting > timeout {
		l.broken(errTimeout)
		l.failed(errTimeout)
		return
	}
	if now-l.pinged >= beat {
		l.pinged = now
		l.ping()
	}
}

func (l *link) connect() {
	l.trying, l.since, l.conn = true, l.p.now(), l.nextID()
	l.send(message{kind: hello})
}

func (l *link) ping() {
	if l.waiting < 0 && l.connected {
		l.waiting = l.p.now()
		l.send(message{kind: ping, process: l.other, id: uint64(l.waiting)})
	}
}

// expire ends the calls whose deadline has passed, and reports whether there were any.
func (l *link) expire(now time.Duration) (some bool) {
	for len(l.calls) > 0 && l.calls[0].deadline <= now {
		c := l.calls[0]
		l.calls = l.calls[1:]
		some = true
		c.done(nil, errTimeout)
	}
	return some
}

// end ends all calls with an error.
func (l *link) end(err error) {
	calls := l.calls
	l.calls = nil
	for _, c := range calls {
		c.done(nil, err)
	}
}

// broken ends the connection and its calls.
func (l *link) broken(err error) {
	l.connected, l.waiting = false, -1
	l.end(err)
}

// failed marks the other node as down.
func (l *link) failed(err error) {
	l.trying = false
	l.failures++
	l.next = l.p.now() + min(shortestWait<<min(l.failures-1, 5), longestWait)
	if l.up {
		l.p.node.w.tell("n%d takes n%d for down: %v", l.p.node.number, l.to, err)
	}
	l.up = false
	l.end(errUnsent) // these calls were waiting for a connection
	l.p.replication.MemberDown(l.p.node.net.nodes[l.to].id)
}

// drop ends the connection, and marks the other node as down.
func (l *link) drop() {
	l.broken(errBroken)
	l.failed(errBroken)
}

func (l *link) answered() { l.p.replication.MemberUp(l.p.node.net.nodes[l.to].id) }

// receive handles a reply of the other node.
func (l *link) receive(m message) {
	switch {
	case m.conn != l.conn: // of an older connection
	case m.kind == welcome:
		l.welcomed(m)
	case m.kind == reset:
		l.wasReset()
	case !l.connected:
	case m.kind == pong:
		l.waiting = -1
		l.p.time.heard(l.to, m.data, l.p.now()-time.Duration(m.id))
		l.answered()
	default:
		l.waiting = -1
		i := slices.IndexFunc(l.calls, func(c *pending) bool { return c.id == m.id })
		if i < 0 {
			return // the call has timed out, or this is a copy of the answer
		}
		c := l.calls[i]
		l.calls = slices.Delete(l.calls, i, i+1)
		if m.kind == failure {
			c.done(nil, errors.New(string(m.data)))
			return
		}
		c.done(m.data, nil)
	}
}

func (l *link) welcomed(m message) {
	if !l.trying {
		return
	}
	l.trying = false
	l.connected = true
	l.since = l.p.now()
	l.other = m.id
	l.failures = 0
	l.waiting, l.pinged = -1, l.p.now()
	if !l.up {
		l.p.node.w.tell("n%d has reached n%d", l.p.node.number, l.to)
	}
	l.up = true
	l.answered()
	for _, c := range l.calls {
		if !c.sent {
			l.carry(c)
		}
	}
}

// wasReset handles the end of a connection. After a connection that lasted, the result of a new
// attempt decides whether the other node is down. Otherwise the node counts as down at once.
func (l *link) wasReset() {
	switch {
	case l.trying:
		l.failed(errBroken)
	case l.connected && l.p.now()-l.since > longestWait:
		l.broken(errBroken)
		l.connect()
	case l.connected:
		l.drop()
	}
}
