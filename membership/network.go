package membership

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/rldb/rldb/ring"
)

// background runs functions that wait for the network. Each has a name, and two with the same name never
// run at once. So there are a few for each member and each address of the join list, and at most
// maxBackground in all.
type background struct {
	mu      sync.Mutex // guards running and closed
	running map[string]bool
	closed  bool
	wg      sync.WaitGroup
}

const maxBackground = 8 * maxEntries

// start runs fn in a goroutine, unless a function with this name is running.
func (e *background) start(name string, fn func()) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed || e.running[name] || len(e.running) >= maxBackground {
		return false
	}
	e.running[name] = true
	e.wg.Go(func() {
		defer func() {
			e.mu.Lock()
			delete(e.running, name)
			e.mu.Unlock()
		}()
		fn()
	})
	return true
}

func (e *background) wait() {
	e.mu.Lock()
	e.closed = true
	e.mu.Unlock()
	e.wg.Wait()
}

// tell sends a message to members as packets, and makes gossip spread it too.
func (n *Node) tell(e tell) {
	b := e.msg.encode()
	if len(e.to) > 1 {
		n.gossip.broadcast(b)
	}
	for _, id := range e.to {
		n.send("packet", id, n.address(id), b, false)
	}
}

// vote sends a message of this node's party, also to this node itself, once all votes are saved. A
// message that is lost is sent again.
func (n *Node) vote(e vote) {
	self, addr := e.to == n.core.snap.self, n.address(e.to)
	n.keep.after(func() {
		if self {
			n.input(func(time.Time) { n.core.voted(e.msg) })
		} else {
			n.send("vote", e.to, addr, e.msg.encode(), false)
		}
	})
}

// address returns the gossip address of a member. Only the loop may call it.
func (n *Node) address(id ring.ID) string { return n.core.snap.state.entries[id].info.Gossip }

// send sends a message to one member. The message is lost if the previous one of its kind is still
// under way, for instance because the member's name is being resolved; beacons make up for that.
func (n *Node) send(kind string, to ring.ID, addr string, b []byte, reliably bool) {
	if addr == "" || !reliably && n.gossip.sendNow(addr, b) {
		return
	}
	n.background.start(kind+" "+to.String(), func() {
		ctx, cancel := context.WithTimeout(n.ctx, n.o.timing.reconnectTimeout)
		defer cancel()
		if err := n.gossip.send(ctx, addr, b, reliably); err != nil {
			n.o.Log.Debug("a message was not sent", "to", to, "addr", addr, "error", err)
		}
	})
}

func (n *Node) connect(e connect) {
	n.background.start("connect "+e.to.String(), func() {
		ctx, cancel := context.WithTimeout(n.ctx, n.o.timing.reconnectTimeout)
		defer cancel()
		if err := n.gossip.connect(ctx, e.addr); err != nil {
			n.o.Log.Debug("a member cannot be reached", "id", e.to, "addr", e.addr, "error", err)
		}
		n.gossip.again(e.to) // this node may have learned only now that it is a member
	})
}

// tellAll sends a message to all addresses at once, and reports whether any has received it.
func (n *Node) tellAll(ctx context.Context, addrs []string, m message) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*n.o.timing.reconnectTimeout)
	defer cancel()
	b := m.encode()
	sent := make(chan bool, len(addrs))
	for _, addr := range addrs {
		if !n.background.start("tell "+addr, func() { sent <- n.gossip.send(ctx, addr, b, true) == nil }) {
			sent <- false
		}
	}
	told := false
	for range addrs {
		select {
		case ok := <-sent:
			told = told || ok
		case <-ctx.Done():
			return told
		}
	}
	return told
}

// goodbye tells the others that this node has left.
func (n *Node) goodbye(e goodbye) {
	if !n.background.start("leave", func() {
		told := n.tellAll(n.ctx, e.to, e.msg)
		n.do(n.ctx, func(time.Time) { n.core.left(told) })
	}) {
		n.core.left(false)
	}
}

// greet greets the node at a client address.
func (n *Node) greet(ctx context.Context, addr string, a ask) (g greeting, err error) {
	if n.o.Call == nil {
		return g, fmt.Errorf("%w: this node cannot call others", ErrUnreachable)
	}
	ctx, cancel := context.WithTimeout(ctx, n.o.timing.greetTimeout)
	defer cancel()
	words := a.fields()
	if a.cluster.IsZero() { // a node that wants a password says so only to a command of ten words at most
		words = slices.DeleteFunc(words, func(f field) bool { return slices.Contains(optionalFields, f.name) })
	}
	fields, err := n.o.Call(ctx, addr, formatFields(words))
	switch {
	case errors.Is(err, ErrNotRldb), errors.Is(err, ErrUnreachable):
		return g, err
	case err != nil:
		return g, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	if err := parseFields(fields, g.fields()); err != nil {
		return g, fmt.Errorf("%w: %w", ErrNotRldb, err)
	}
	return g, nil
}

// greetListed greets an address of the join list.
func (n *Node) greetListed(addr string) {
	a, asked := n.core.ask(), time.Now()
	if !n.background.start("greet "+addr, func() {
		g, err := n.greet(n.ctx, addr, a)
		n.do(n.ctx, func(now time.Time) { n.core.greeted(asked, now, addr, g, a, err) })
	}) {
		n.core.forming.busy[addr] = false
	}
}

// remind greets the client address of a member, and ignores the reply.
func (n *Node) remind(member Info) {
	port := member.Port
	if n.o.CallsWithTLS {
		port = member.TLSPort
	}
	addr := net.JoinHostPort(member.Host, strconv.Itoa(port))
	a := n.core.reminder()
	n.background.start("remind "+addr, func() { _, _ = n.greet(n.ctx, addr, a) })
}

// joinListed joins the cluster of an address of the join list.
func (n *Node) joinListed(addr string) {
	if !n.background.start("join", func() {
		err := n.Join(n.ctx, addr, false)
		n.do(n.ctx, func(time.Time) { n.core.joinTried(addr, err) })
	}) {
		n.core.joinTried(addr, ErrBusy)
	}
}
