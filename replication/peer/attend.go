package peer

import (
	"cmp"
	"fmt"
	"time"
)

// attend sends pings and checks timeouts until the connection ends.
func (x *linkConn) attend() error {
	l := x.l
	l.waiting.Store(0)
	last := time.Now()
	pinged := last
	x.ping()
	rest := l.rest(0)
	timer := time.NewTimer(rest)
	defer timer.Stop()
	for {
		select {
		case <-l.ctx.Done():
			return ErrClosed
		case err := <-x.broken:
			return fmt.Errorf("the connection broke: %w", err)
		case <-l.wake:
			x.ping()
		case <-timer.C:
			now := time.Now()
			l.timeout.stalled(last.Add(rest), now)
			if err := x.check(last, now); err != nil {
				return err
			}
			if now.Sub(pinged) >= l.beat() {
				pinged = now
				x.ping()
			}
			last, rest = now, l.rest(now.Sub(pinged))
			timer.Reset(rest)
		}
	}
}

// check ends the calls that are late. It returns ErrTimeout if the peer is silent. last is the time of the previous check.
func (x *linkConn) check(last, now time.Time) error {
	l := x.l
	if l.silence() > l.beat()/2 {
		x.probe()
	}
	limit, _ := l.timeout.limit(now)
	// If this process was stopped itself, the time says nothing about the peer.
	if since := l.waiting.Load(); since != 0 && now.Sub(last) > limit/2 {
		l.waiting.CompareAndSwap(since, l.clock()) // unless the answer has just come
	}
	if l.calls.expire(now.Add(-limit)) > 0 {
		x.ping()
	}
	if l.silence() > limit {
		return ErrTimeout
	}
	return nil
}

// silence returns for how long a ping has had no answer, or 0.
func (l *link) silence() time.Duration {
	since := l.waiting.Load()
	if since == 0 {
		return 0
	}
	return time.Duration(l.clock() - since)
}

// beat returns the time between two pings.
func (l *link) beat() time.Duration {
	return cmp.Or(l.o.Beat, min(defaultBeat, l.timeout.value()/3))
}

// rest returns for how long attend need not check the time. If nothing is late or could be soon, that is until the
// next ping, because an idle node should wake rarely.
func (l *link) rest(sincePing time.Duration) time.Duration {
	timeout, beat := l.timeout.value(), l.beat()
	look := max(min(timeout, time.Second)/20, time.Millisecond)
	if l.calls.waiting() > 0 || l.silence() > beat/2 {
		return look
	}
	return max(look, min(beat-sincePing, timeout/4))
}

// ping sends a ping, unless the previous one has no answer yet.
func (x *linkConn) ping() {
	l, now := x.l, x.l.clock()
	if l.waiting.CompareAndSwap(0, now) {
		// If there is no room, the answers that are due will show whether the peer is there.
		l.out.add(frame{kind: kindPing, id: uint64(now), stamp: l.age.ping(uint64(now))})
		x.probe()
	}
}

// probe measures how long the Host takes to call Flush. A connection with its own goroutines is not measured, because
// its Flush waits for the peer.
func (x *linkConn) probe() {
	if _, own := x.c.(*ownConn); own {
		return
	}
	x.noteStall(x.probed.Load())
	if x.probed.CompareAndSwap(0, x.l.clock()) {
		x.c.Soon()
	}
}

// noteStall records that the Host has not served the connection since a time of link.clock, unless that is 0.
func (x *linkConn) noteStall(since int64) {
	if since != 0 {
		x.l.timeout.stalled(x.l.began.Add(time.Duration(since)), time.Now())
	}
}
