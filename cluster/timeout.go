package cluster

import (
	"sync"
	"time"

	"github.com/rldb/rldb/replication/peer"
)

// liveTimeout is the node's timeout, which a client may change before the connections to the members exist.
type liveTimeout struct {
	mu    sync.Mutex // guards the fields below; taken before the pool's own locks
	value time.Duration
	pool  *peer.Pool // nil until Start
}

// attach passes the timeout to the pool, now and at each change.
func (t *liveTimeout) attach(pool *peer.Pool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pool = pool
	pool.SetTimeout(t.value)
}

func (t *liveTimeout) set(d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.value = d
	if t.pool != nil {
		t.pool.SetTimeout(d)
	}
}

// own returns this node's setting.
func (t *liveTimeout) own() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.value
}

// shortest returns the shortest setting of this node and of the members that answer. Replication goes by that one, so
// the members may differ while an operator changes them one by one.
func (t *liveTimeout) shortest() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.pool == nil {
		return t.value
	}
	return t.pool.ShortestTimeout()
}

// SetTimeout replaces Options.Timeout.
func (n *Node) SetTimeout(d time.Duration) { n.timeout.set(d) }

// SetRates replaces Options.RepairRate and Options.RebalanceRate, also for the work under way.
func (n *Node) SetRates(repair, rebalance int64) { n.replication.SetRates(repair, rebalance) }
