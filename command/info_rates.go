package command

import (
	"sync"
	"sync/atomic"
	"time"
)

// rates measures recent activity. It needs no goroutine: when a worker ends a batch and rateEvery
// has passed, it stores the totals before it adds its batch. While no batch ends, nothing happens,
// so nothing is missed.
type rates struct {
	due    atomic.Int64 // Unix ns: time of the next measurement
	peak   atomic.Int64 // highest memory use so far
	excess atomic.Int64 // average bytes that an entry takes beyond its content: see excessOf

	mu    sync.Mutex // guards the fields below
	ring  [rateMoments]moment
	taken int // number of moments so far; the latest is ring[(taken-1)%rateMoments]
}

const (
	rateEvery   = 100 * time.Millisecond
	rateWindow  = 1600 * time.Millisecond
	rateMoments = int(rateWindow/rateEvery) + 1
)

// moment holds the totals at one time.
type moment struct {
	at       time.Time
	commands int64
	in, out  int64
	rounds   int64
	busy     time.Duration
}

// observe is called by a worker. now is the time at which its batch ended.
func (a *adminState) observe(s *Server, now time.Time) {
	ns, due := now.UnixNano(), a.rates.due.Load()
	if ns < due || !a.rates.due.CompareAndSwap(due, ns+int64(rateEvery)) {
		return
	}
	a.rates.seen(s.usedMemory())
	a.rates.excess.Store(excessOf(s.store.Stats()))
	a.rates.note(s.moment(now))
}

func (s *Server) moment(now time.Time) moment {
	n := s.front.Counters()
	return moment{at: now, commands: s.stats.commands(), in: n.In, out: n.Out, rounds: n.Rounds, busy: n.Busy}
}

// seen updates the highest memory use, and returns it.
func (r *rates) seen(used int64) int64 {
	for {
		peak := r.peak.Load()
		if used <= peak {
			return peak
		}
		if r.peak.CompareAndSwap(peak, used) {
			return used
		}
	}
}

func (r *rates) note(m moment) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ring[r.taken%rateMoments] = m
	r.taken++
}

func (r *rates) reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.taken = 0
}

// rate returns the averages per second for the window that ends now.
func (r *rates) rate(now moment) (commands, in, out float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	from, span := r.begin(now.at)
	if from == nil {
		return 0, 0, 0
	}
	per := func(a, b int64) float64 { return max(0, float64(b-a)/span.Seconds()) }
	return per(from.commands, now.commands), per(from.in, now.in), per(from.out, now.out)
}

// loops returns the rounds of the connection loops per second, and the average time of one, for the window that
// ends now.
func (r *rates) loops(now moment) (perSecond float64, each time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	from, span := r.begin(now.at)
	if from == nil || now.rounds <= from.rounds {
		return 0, 0
	}
	rounds := now.rounds - from.rounds
	return float64(rounds) / span.Seconds(), max(0, now.busy-from.busy) / time.Duration(rounds)
}

// begin returns the first moment of the window, and the time to divide the growth since then by. If
// the moments follow each other without a gap, this is the time since the first one. Otherwise it
// is the whole window, because most of it was idle.
func (r *rates) begin(now time.Time) (*moment, time.Duration) {
	for i := max(0, r.taken-rateMoments); i < r.taken; i++ {
		m := &r.ring[i%rateMoments]
		age := now.Sub(m.at)
		if age > rateWindow {
			continue
		}
		if before := i - 1; before >= max(0, r.taken-rateMoments) &&
			m.at.Sub(r.ring[before%rateMoments].at) < 2*rateEvery {
			return m, age
		}
		return m, rateWindow
	}
	return nil, 0
}
