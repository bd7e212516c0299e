package resp

import (
	"syscall"

	"github.com/rldb/rldb/uring"
)

// batch reads the sockets of a round with one system call, and writes them with another one. It takes only
// the usual case: short requests, and replies that wait for nothing. It belongs to a runner.
type batch struct {
	queue   *uring.Queue // nil if the system has none
	input   []byte
	reading []*socket
	sending []sender
}

const (
	// batchFrom is the number of sockets from which one call for all is cheaper.
	batchFrom = 2
	// mostCalls is the number of sockets of a batch. Further ones of the round have calls of their own.
	mostCalls = 2 * maxEvents
	// batchInput is the memory for the requests of a round. Each connection gets twice its recent
	// reads, between leastInput and mostInput. One that needs more is read by itself.
	batchInput = mostCalls * leastInput
	leastInput = 2 << 10
	mostInput  = 32 << 10
)

// reads is the size of a connection's recent reads. It falls slowly, because a short read is often the rest of a
// pipeline that did not fit. The next one would then be cut, too.
type reads int

func (r *reads) note(n int) { *r = max(reads(n), *r-*r/4) }

// room returns the bytes for the next read.
func (r reads) room(least int) int { return max(2*int(r), least) }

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
func (b *batch) receive(guests []*Carried, conns []*fdConn) {
	if b.queue == nil || len(guests)+len(conns) < batchFrom {
		return
	}
	if b.input == nil {
		b.input = make([]byte, batchInput)
	}
	room := b.input
	add := func(s *socket, least int) {
		n := s.reads.room(least)
		if s.ready == syscall.EPOLLIN && n <= min(mostInput, len(room)) && len(b.reading) < mostCalls {
			s.arrival.bytes, room = room[:n:n], room[n:]
			b.queue.Receive(s.fd, s.arrival.bytes)
			b.reading = append(b.reading, s)
		}
	}
	for _, c := range guests {
		add(&c.socket, mostInput)
	}
	for _, c := range conns {
		if len(c.s.in) == 0 && c.s.ready() {
			add(&c.socket, leastInput)
		}
	}
	for i, n := range b.queue.Run() {
		a := &b.reading[i].arrival
		a.done, a.bytes, a.errno = n != uring.NotMade, a.bytes[:max(n, 0)], syscall.Errno(max(-n, 0))
	}
	b.reading = emptied(b.reading)
}

// sender is a connection whose output a batch can send.
type sender interface{ sent(n int) }

// send writes the output of guests, and then the replies that clients could write at once. Their settle methods do
// the rest, and meet the error if a write has failed.
func (b *batch) send(guests []*Carried, conns []*fdConn) {
	if b.queue == nil || len(guests)+len(conns) < batchFrom {
		return
	}
	add := func(s sender, fd int, output []byte) {
		if len(output) > 0 && len(b.sending) < mostCalls {
			b.queue.Send(fd, output)
			b.sending = append(b.sending, s)
		}
	}
	for _, c := range guests {
		if !c.closed {
			add(c, c.fd, c.out)
		}
	}
	for _, c := range conns[:min(len(conns), mostCalls)] {
		add(&c.s, c.fd, c.s.sendable())
	}
	for i, n := range b.queue.Run() {
		b.sending[i].sent(max(n, 0))
	}
	b.sending = emptied(b.sending)
}
