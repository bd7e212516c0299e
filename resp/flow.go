package resp

import (
	"sync"
	"sync/atomic"
)

// flow counts the reads or the writes of all clients, and their bytes. Both figures share one word, so
// that counting takes a single atomic addition.
type flow struct {
	// recent has the calls above flowBits, and the bytes below. It has room for 64 GB and 268 million
	// calls. The cron empties it once a second.
	recent atomic.Uint64

	mu           sync.Mutex // guards the fields below
	bytes, calls int64
}

const flowBits = 36

// add counts a call that has moved n bytes, unless n is 0.
func (f *flow) add(n int) {
	if n > 0 {
		f.recent.Add(1<<flowBits + uint64(n))
	}
}

// totals empties recent, and returns the figures since the start.
func (f *flow) totals() (bytes, calls int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	recent := f.recent.Swap(0)
	f.bytes += int64(recent & (1<<flowBits - 1))
	f.calls += int64(recent >> flowBits)
	return f.bytes, f.calls
}

// traffic returns the bytes received and sent since the start.
func (s *Server) traffic() int64 {
	in, _ := s.netIn.totals()
	out, _ := s.netOut.totals()
	return in + out
}
