package replica

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/engine"
)

// Status tells how far the data of this node can be trusted, and which keys the node is deciding
// about. Repair and the coordinator set it. The coordinator and the server for other members read
// it, without a lock.
//
// Without repair a node is always current and has lost nothing.
type Status struct {
	now      func() time.Duration
	current  atomic.Int64 // until when
	informed atomic.Int64 // until when
	lost     atomic.Bool
	unsure   atomic.Bool
	// forgotten is the number of damaged records that other versions have replaced, and that repair has not noted yet.
	forgotten atomic.Int64

	decisions atomic.Int64 // number of entries in deciding
	deciding  sync.Map     // hashes of keys
}

// Ends of periods. The clock never reaches them.
const (
	Never   = time.Duration(math.MinInt64 / 2)
	Forever = time.Duration(math.MaxInt64)
)

// Start makes this the status of a node that repair has just begun to look after. now is the clock
// for the times of Set. Nobody may use the Status meanwhile.
func (s *Status) Start(now func() time.Duration, lost bool) {
	s.now = now
	s.Set(Never, Never, lost)
}

// Set sets until when Current and Informed return true, and what Lost returns.
func (s *Status) Set(current, informed time.Duration, lost bool) {
	s.current.Store(int64(current))
	s.informed.Store(int64(informed))
	s.lost.Store(lost)
}

// Current reports whether the copies of this node count for reads.
func (s *Status) Current() bool {
	return s.forgotten.Load() == 0 && s.before(&s.current) && !s.unsure.Load()
}

// Unsure returns what SetUnsure has set.
func (s *Status) Unsure() bool { return s.unsure.Load() }

// SetUnsure says whether this node may have forgotten which keys are logged. It is not current then.
func (s *Status) SetUnsure(unsure bool) { s.unsure.Store(unsure) }

// Informed reports whether this node knows the state of the cluster: each member has answered it
// lately or is known to be down. A node that was paused without noticing it is not informed.
func (s *Status) Informed() bool { return s.before(&s.informed) }

// Lost reports whether this node lacks records that it, or a previous owner of its slots, has
// acknowledged. If so, a missing record does not mean that there was none.
func (s *Status) Lost() bool { return s.forgotten.Load() > 0 || s.lost.Load() }

// forget notes that a damaged record is replaced by another version, which may be an older one. The node has lost data
// from now on.
func (s *Status) forget() {
	if s.now != nil { // without repair it would stay so
		s.forgotten.Add(1)
	}
}

// TakeForgotten calls f if records were lost like that since the last call. f must say with Set that the node has lost data.
// Calls must not overlap.
func (s *Status) TakeForgotten(f func()) {
	if n := s.forgotten.Load(); n > 0 {
		f()
		s.forgotten.Add(-n)
	}
}

func (s *Status) before(end *atomic.Int64) bool {
	switch t := time.Duration(end.Load()); t {
	case Never:
		return false
	case Forever:
		return true
	default:
		return s.now() < t
	}
}

// Decide sets whether this node has sent, or is about to send, the outcome of its own conditional
// command on some keys to other nodes. At most one command may be deciding about a key.
//
// Meanwhile this node must reject conditional writes of other nodes to the keys. Otherwise two
// coordinators could accept each other's write and reject their own, and both would have too few
// copies. Other writes should wait a moment, because this node would have to reject what others have
// accepted.
func (s *Status) Decide(keys []engine.Key, deciding bool) {
	for i := range keys {
		if !deciding {
			if _, found := s.deciding.LoadAndDelete(keys[i].Hash); found {
				s.decisions.Add(-1)
			}
		} else if _, found := s.deciding.LoadOrStore(keys[i].Hash, nil); !found {
			s.decisions.Add(1)
		}
	}
}

// Deciding reports whether this node is deciding about a key.
func (s *Status) Deciding(k engine.Key) bool {
	if s.decisions.Load() == 0 {
		return false
	}
	_, found := s.deciding.Load(k.Hash)
	return found
}

// Status returns the status of this store.
func (s *Store) Status() *Status { return &s.status }
