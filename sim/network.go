package sim

import (
	"cmp"
	"time"

	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/remote"
)

// network carries messages between nodes. Nodes are known by their numbers.
type network struct {
	w     *world
	nodes []*node
	cut   [][]bool // cut[from][to]: messages in this direction are lost

	// These settings affect all messages. A number n means one message in n.
	drop, dup, late int
	fail            int                 // the call ends with an error at once, as if its connection had broken
	holds           func(*message) bool // if not nil, these calls wait in held
	held            []message
	lateBy          time.Duration // the longest delay of a late message; 0: latest
	spread          time.Duration // the longest extra delay, by which messages overtake each other

	takes func(*message) bool // if not nil, it sees each call. If it returns true, it delivers that itself
}

// The delays of messages.
const (
	fastest  = 200 * time.Microsecond
	fast     = 900 * time.Microsecond
	latest   = 400 * time.Millisecond // of a late message, at most
	slowness = 120 * time.Millisecond // of a slow node, at most, in each direction
)

func newNetwork(w *world, n int) *network {
	net := &network{w: w, cut: make([][]bool, n)}
	for i := range net.cut {
		net.cut[i] = make([]bool, n)
	}
	return net
}

// heal ends all faults of the network.
func (n *network) heal() {
	n.drop = 0
	n.dup = 0
	n.late = 0
	n.fail = 0
	n.spread = 0
	for i := range n.cut {
		clear(n.cut[i])
	}
	held := n.held
	n.holds, n.held = nil, nil
	for _, m := range held {
		n.send(m)
	}
}

// kind is the kind of a message.
type kind uint8

const (
	hello   kind = iota // opens a connection
	welcome             // accepts it
	ping
	pong
	call
	answer
	failure // an error instead of an answer
	reset   // the connection does not exist any more
	gossip  // the number of the newest news that a process knows
)

func (k kind) String() string {
	return [...]string{"hello", "welcome", "ping", "pong", "call", "answer", "failure", "reset", "gossip"}[k]
}

// message is a message from one process to another.
type message struct {
	kind     kind
	from, to int
	process  uint64        // number of the receiving process; 0: whichever runs on the node
	conn     uint64        // number of the connection, given by the side that opened it
	id       uint64        // number of the call
	about    string        // for the trace
	since    time.Duration // of a call: when the data that it carries was read
	data     []byte
}

// send sends a message, which may be lost, or arrive twice.
func (n *network) send(m message) {
	w := n.w
	quiet := m.kind == ping || m.kind == pong || m.kind == gossip
	if n.cut[m.from][m.to] || w.one(n.drop) {
		if !quiet {
			w.tell("n%d>n%d %v %s #%d is lost", m.from, m.to, m.kind, m.about, m.id)
		}
		return
	}
	if m.kind == call && n.holds != nil && n.holds(&m) {
		n.held = append(n.held, m)
		return
	}
	if m.kind == call && n.takes != nil && n.takes(&m) {
		return
	}
	d := n.delay(&m)
	if m.kind == call && w.one(n.fail) {
		w.tell("n%d>n%d %v %s #%d fails", m.from, m.to, m.kind, m.about, m.id)
		w.after(n.delay(&m), func() {
			n.arrive(message{kind: failure, from: m.to, to: m.from, conn: m.conn, id: m.id, data: []byte(errBroken.Error())})
		})
		d += w.between(0, 4*d)
		if w.one(2) {
			return
		}
	}
	if !quiet {
		w.tell("n%d>n%d %v %s #%d %d bytes, takes %v", m.from, m.to, m.kind, m.about, m.id, len(m.data), d)
	}
	w.after(d, func() { n.arrive(m) })
	if w.one(n.dup) && m.kind >= call && m.kind != reset && !m.conditional() && !m.forwards() {
		w.after(d+n.delay(&m), func() { n.arrive(m) })
	}
}

// conditional reports whether a message is a conditional write. These are never duplicated, because
// no connection does that. If a copy were accepted after the original was refused, a command that
// was decided again in between would take effect twice.
func (m *message) conditional() bool {
	const at = 10 // after the kind, the version and the number of the ring
	return m.kind == call && len(m.data) > at && m.data[0] == remote.KindWrite && m.data[at] == 1
}

// forwards reports whether a message has commands for another node. They are never duplicated either.
func (m *message) forwards() bool { return m.kind == call && exact.Forwards(m.data) }

func (n *network) delay(m *message) time.Duration {
	w := n.w
	d := w.between(fastest, fast)
	if n.spread > 0 {
		d += w.between(0, n.spread)
	}
	if w.one(n.late) {
		d += w.between(0, cmp.Or(n.lateBy, latest))
	}
	if n.nodes[m.from].slow || n.nodes[m.to].slow {
		d += w.between(slowness/4, slowness)
	}
	return d
}

// arrive delivers a message, unless its direction was cut since it was sent.
func (n *network) arrive(m message) {
	to := n.nodes[m.to]
	if n.cut[m.from][m.to] || !to.powered {
		return
	}
	p := to.process
	if p == nil || m.process != 0 && m.process != p.number {
		if m.kind != reset && m.kind != gossip {
			n.send(message{kind: reset, from: m.to, to: m.from, conn: m.conn, about: m.about, id: m.id})
		}
		return
	}
	p.do(func() { p.receive(m) })
}
