package resp

import "time"

// A runner that keeps up with many clients wakes for each of their requests. That costs more than the
// commands, and the sender of the request pays for it, too. So such a runner pauses between two rounds, and
// then serves all requests that have arrived. Network cards moderate their interrupts in the same way.
//
// A pause delays requests. Therefore it is short compared with the time between two requests of each
// client, and a single client that sends one request right after another prevents it.

const (
	// gatherWindow is the time after which the pause is chosen again.
	gatherWindow = 4 * time.Millisecond
	// gatherShare is the part of the shortest interval that a pause may take: one eighth.
	gatherShare = 8
	// gatherRequests is the number of requests that must arrive during a pause to make it worthwhile.
	gatherRequests = 2
	// timerSlack is the time that Linux adds to each sleep, and so the shortest pause.
	timerSlack = 50 * time.Microsecond
)

// interval is the average time between the last requests of a connection.
type interval struct {
	last    time.Duration // when the last request was served, or 0
	average time.Duration
}

// request notes a request that is served now, and returns the new average.
func (i *interval) request(now time.Duration) time.Duration {
	if i.last == 0 {
		i.average = gatherWindow
	} else {
		i.average += (min(now-i.last, gatherWindow) - i.average) / 4
	}
	i.last = now
	return i.average
}

// gathering decides how long a runner pauses. It only computes. Times count from any fixed moment.
type gathering struct {
	from     time.Duration // start of the window
	requests int           // in the window
	shortest time.Duration // of the intervals of their connections
	pause    time.Duration // as the previous window has decided
}

// request notes a request of a connection with an interval.
func (g *gathering) request(interval time.Duration) {
	if g.requests == 0 || interval < g.shortest {
		g.shortest = interval
	}
	g.requests++
}

// next returns the pause after a round that has lasted from began until now. It is at most limit.
func (g *gathering) next(began, now, limit time.Duration) time.Duration {
	if span := now - g.from; span >= gatherWindow {
		pause := min(g.shortest/gatherShare, limit)
		if pause < timerSlack || time.Duration(g.requests)*pause < gatherRequests*span {
			pause = 0
		}
		*g = gathering{from: now, pause: pause}
	}
	if now-began >= g.pause {
		return 0 // enough requests have arrived during the round
	}
	return g.pause
}
