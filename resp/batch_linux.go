package resp

import (
	"syscall"

	"github.com/rldb/rldb/uring"
)

// batch reads the sockets of a round with one system call, and writes them with another one. It takes only
// the usual case: short requests, and replies that wait for nothing. It belongs to a runner.
type batch struct {
	queue  *uring.Queue // nil if the system has none
	input  []byte
	queued []*fdConn
}

const (
	// batchFrom is the number of sockets from which one call for all is cheaper.
	batchFrom = 2
	// mostCalls is the number of sockets of a batch. Further ones of the round have calls of their own.
	mostCalls = 2 * maxEvents
	// batchInput is the memory for the requests of a round. Each connection gets twice what it has sent last
	// time, between leastInput and mostInput. One that needs more is read by itself.
	batchInput = mostCalls * leastInput
	leastInput = 2 << 10
	mostInput  = 32 << 10
)

// arrival is what a batch has read for a connection.
type arrival struct {
	done  bool
	bytes []byte
	errno syscall.Errno
}

func (b *batch) open() { b.queue = uring.New(mostCalls) }

func (b *batch) close() {
	if b.queue != nil {
		b.queue.Close()
	}
}

// receive reads from those of the connections for which that is simple, and sets their arrivals.
func (b *batch) receive(conns []*fdConn) {
	if b.queue == nil || len(conns) < batchFrom {
		return
	}
	if b.input == nil {
		b.input = make([]byte, batchInput)
	}
	room := b.input
	for _, c := range conns[:min(len(conns), mostCalls)] {
		n := max(2*c.lastRead, leastInput)
		if c.ready == syscall.EPOLLIN && len(c.s.in) == 0 && c.s.ready() && n <= min(mostInput, len(room)) {
			c.arrival.bytes, room = room[:n:n], room[n:]
			b.queue.Receive(c.fd, c.arrival.bytes)
			b.queued = append(b.queued, c)
		}
	}
	b.run(func(c *fdConn, n int) {
		a := &c.arrival
		a.done, a.bytes, a.errno = n != uring.NotMade, a.bytes[:max(n, 0)], syscall.Errno(max(-n, 0))
	})
}

// send writes the replies that the connections could write at once. settle does the rest, and meets the
// error if a write has failed.
func (b *batch) send(conns []*fdConn) {
	if b.queue == nil || len(conns) < batchFrom {
		return
	}
	for _, c := range conns[:min(len(conns), mostCalls)] {
		if replies := c.s.sendable(); len(replies) > 0 {
			b.queue.Send(c.fd, replies)
			b.queued = append(b.queued, c)
		}
	}
	b.run(func(c *fdConn, n int) { c.s.sent(max(n, 0)) })
}

// run makes the queued calls, and calls f with the result of each.
func (b *batch) run(f func(c *fdConn, n int)) {
	for i, n := range b.queue.Run() {
		f(b.queued[i], n)
	}
	clear(b.queued)
	b.queued = b.queued[:0]
}
