package resp

import (
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/prefetch"
	"golang.org/x/sys/unix"
)

// runner is a goroutine that serves the loops that have it as their owner. Its epoll has the sockets of all of them.
// When a loop gets another owner, the runner hands it over between two rounds.
type runner struct {
	ep      int
	events  []unix.EpollEvent
	loops   []*loop       // used only by the goroutine
	turns   []*fdConn     // connections that have a turn in this round, each once
	guests  []*Carried    // those with an event in this round, and later those with output
	peeks   []Peek        // memory for prefetch
	busy    bool          // the last wait returned immediately, because something was ready
	yielded time.Duration // when it last called the Go scheduler, as returned by sinceStart

	waits   time.Duration // the average of the last waits
	parking parking
	batch   batch
	round   Round
	gather  gathering
	began   time.Duration // start of the last round, if it has served a request; otherwise 0

	rounds atomic.Int64 // number of rounds since the start
	slept  atomic.Int64 // total time asleep before since, in ns
	since  atomic.Int64 // when the present sleep began, as returned by sinceStart; 0 if it is awake

	waker

	inbox []*loop // mu guards the fields from here on
	quit  bool    // end after the last loop has ended
}

func newRunner() (*runner, error) {
	ep, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, err
	}
	r := &runner{ep: ep, events: make([]unix.EpollEvent, maxEvents)}
	if err := r.open(); err != nil {
		unix.Close(ep)
		return nil, err
	}
	if err := control(ep, unix.EPOLL_CTL_ADD, r.wakeFD, unix.EPOLLIN, noLoop); err != nil {
		r.release()
		return nil, err
	}
	return r, nil
}

func (r *runner) release() {
	r.waker.release()
	unix.Close(r.ep)
}

// serve is the runner's goroutine. Each round handles the sockets that are ready, then what was posted to the
// loops, and sends all output at its end. While there is likely to be more work, it asks for ready sockets without
// waiting, because this is cheaper.
func (r *runner) serve() {
	r.batch.open()
	defer r.batch.close()
	r.parking.open(r.ep)
	defer r.parking.close()
	for r.take() {
		r.endRound()
		if r.began != 0 {
			r.pause()
		}
		if !r.busy || !r.poll() {
			r.sleep()
		}
	}
	r.release()
}

// endRound handles what was posted to the loops, and sends the output of the round. Then loops can leave.
func (r *runner) endRound() {
	var ending []*loop
	for _, l := range r.loops {
		if !l.collect(r) {
			ending = append(ending, l)
		}
	}
	r.settle()
	for i := len(r.loops) - 1; i >= 0; i-- {
		switch l := r.loops[i]; {
		case slices.Contains(ending, l):
			r.loops = slices.Delete(r.loops, i, i+1)
			l.end()
		case l.owner.Load() != r:
			r.handOver(i, l.owner.Load())
		}
	}
}

// pause lets requests arrive for the next round, if that is worthwhile: see gathering.
func (r *runner) pause() {
	began, now := r.began, sinceStart()
	r.began = 0
	if len(r.loops) == 0 {
		return
	}
	if d := r.gather.next(began, now, r.loops[0].srv.Limits().Gather); d > 0 {
		r.yield(now, d)
		nap(d - timerSlack)
		r.slept.Add(int64(sinceStart() - now))
		r.busy = true
	}
}

// poll serves what is ready. It returns false if there was nothing.
func (r *runner) poll() bool {
	n := epollPoll(r.ep, r.events)
	r.handle(n)
	return n > 0
}

// handle serves the first n events as one round. Clients have their turns in the order in which their requests have
// arrived.
func (r *runner) handle(n int) {
	if n <= 0 {
		return
	}
	r.rounds.Add(1)
	now := sinceStart()
	for i := range r.events[:n] {
		ev := &r.events[i]
		if ev.Pad == noLoop {
			drain(int(ev.Fd))
		} else if at := slices.IndexFunc(r.loops, func(l *loop) bool { return l.number == ev.Pad }); at >= 0 {
			r.loops[at].ready(r, ev, now)
		}
	}
	r.batch.receive(r.guests, r.turns)
	for _, c := range r.guests {
		c.event()
	}
	r.guests = emptied(r.guests)
	r.giveTurns()
}

// giveTurns lets the clients of a round run their requests.
func (r *runner) giveTurns() {
	if len(r.turns) > 1 {
		r.setRound(&r.round)
	}
	for some := range slices.Chunk(r.turns, prefetch.Items) {
		r.prefetch(some)
		for _, c := range some {
			c.event(c.ready)
		}
	}
	r.setRound(nil)
	if r.round.State != nil {
		r.round.State.End()
	}
}

func (r *runner) setRound(round *Round) {
	for _, l := range r.loops {
		l.win.round = round
	}
}

// prefetch lets the requests of some connections wait for memory together.
func (r *runner) prefetch(conns []*fdConn) {
	for _, c := range conns {
		if !c.arrival.done {
			continue
		}
		if p, ok := peek(c.arrival.bytes); ok {
			r.peeks = append(r.peeks, p)
		}
	}
	if len(r.peeks) > 1 {
		r.loops[0].worker.Glance(r.peeks)
	}
	r.peeks = r.peeks[:0]
}

// emptied returns an empty slice in the memory of s, which then refers to nothing.
func emptied[T any](s []T) []T {
	clear(s)
	return s[:0]
}

// settle ends the turns of a round. Replies are sent only now, so that one Flush of a worker is enough
// for all of them.
func (r *runner) settle() {
	for _, l := range r.loops {
		l.flush()
	}
	for _, l := range r.loops {
		r.guests, l.written = append(r.guests, l.written...), emptied(l.written)
	}
	r.batch.send(r.guests, r.turns)
	for _, c := range r.guests {
		c.settle()
	}
	r.guests = emptied(r.guests)
	for i, c := range r.turns {
		c.posted, r.turns[i] = false, nil
		c.s.settle()
	}
	r.turns = r.turns[:0]
}

// served notes that a connection has a request in the round that began at a time.
func (r *runner) served(i *interval, began time.Duration) {
	r.gather.request(i.request(began))
	r.began = began
}

// take begins to serve the loops in the inbox. It returns false if the runner must end.
func (r *runner) take() bool {
	r.mu.Lock()
	inbox := r.inbox
	r.inbox = nil
	r.ended = r.quit && len(inbox) == 0 && len(r.loops) == 0
	ended := r.ended
	r.mu.Unlock()
	for _, l := range inbox {
		r.add(l)
	}
	return !ended
}

// add begins to serve a loop.
func (r *runner) add(l *loop) {
	r.loops = append(r.loops, l)
	l.ep = r.ep
	l.controlAll(unix.EPOLL_CTL_ADD)
}

// handOver hands loop i over to another runner. If that one has ended, the loop stays, as the last
// in the list.
func (r *runner) handOver(i int, to *runner) {
	l := r.loops[i]
	r.loops = slices.Delete(r.loops, i, i+1)
	l.controlAll(unix.EPOLL_CTL_DEL)
	to.mu.Lock()
	ended := to.ended
	if !ended {
		to.inbox = append(to.inbox, l)
	}
	to.mu.Unlock()
	if ended {
		l.owner.Store(r)
		r.add(l)
		return
	}
	to.wake()
}

// sleep waits until there is something to do.
func (r *runner) sleep() {
	began := sinceStart()
	if r.waits <= parkAfter {
		r.yield(began, r.waits)
	}
	r.awake.Store(false)
	for _, l := range r.loops {
		l.awake.Store(false)
	}
	n := 0
	r.busy = r.pending()
	if !r.busy {
		r.since.Store(int64(began))
		if r.waits > parkAfter {
			n = r.parking.wait(r.events)
		}
		if n == 0 {
			r.parking.watch(false)
			n, _ = unix.EpollWait(r.ep, r.events, -1)
		}
		slept := sinceStart() - began
		r.slept.Add(int64(slept))
		r.since.Store(0)
		r.busy, r.waits = slept < immediate, r.waits+(min(slept, 8*parkAfter)-r.waits)/4
	}
	r.awake.Store(true)
	for _, l := range r.loops {
		l.awake.Store(true)
	}
	r.handle(n)
}

// yield calls the Go scheduler if yieldEvery would pass during the expected wait. After 10 ms without such a call, a
// goroutine is due for preemption: sysmon then takes its processor away whenever it is in a system call, and
// checks for this every 20 µs. On two cores this used 14 % of a cluster's CPU time.
func (r *runner) yield(now, wait time.Duration) {
	if now+wait-r.yielded > yieldEvery {
		r.yielded = now
		runtime.Gosched()
	}
}

const yieldEvery = 8 * time.Millisecond

// immediate is the longest duration of a wait that found something ready.
const immediate = 3 * time.Microsecond

func (r *runner) pending() bool {
	r.mu.Lock()
	pending := len(r.inbox) > 0 || r.quit && len(r.loops) == 0
	r.mu.Unlock()
	for _, l := range r.loops {
		pending = pending || l.owner.Load() != r || l.pending()
	}
	return pending
}

// halt makes the runner end once it has no loops.
func (r *runner) halt() {
	r.mu.Lock()
	r.quit = true
	r.mu.Unlock()
	r.wake()
}

// sleptUntil returns the total time that the runner has slept, in ns. now is a time returned by
// sinceStart.
func (r *runner) sleptUntil(now int64) int64 {
	slept := r.slept.Load()
	if since := r.since.Load(); since != 0 {
		slept += max(now-since, 0)
	}
	return slept
}

var started = time.Now()

// sinceStart returns the time since the process started, from a monotonic clock. It is never 0.
func sinceStart() time.Duration { return time.Since(started) + 1 }
