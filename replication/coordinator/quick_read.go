package coordinator

import (
	"slices"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
)

// quickRead reads one key in the usual case: its owners are reachable and hold the same record. The command decides
// over this node's record, in the engine's memory, and the outcome counts once as many other owners as the quorum needs
// have reported the same hash. In any other case the general read starts from the beginning; the client has not been
// told anything yet.
//
// The general read would ask the same owners, and return the same: see quorum.Read.
type quickRead struct {
	route
	x       *Call
	keys    [1]engine.Key
	records replica.Records
	hash    uint64
	nothing bool
	logged  bool         // this node has the key in its log
	unusual atomic.Bool  // the general read is needed
	left    atomic.Int32 // replies to come, and this node's own part
	reply   func(HashAnswer, error)
}

// startQuickRead returns false, and does nothing, if a quick read is not possible.
func (c *Coordinator) startQuickRead(x *Call, r route) bool {
	if c.o.General || x.beside || r.away || x.Txn.Len() != 1 || r.second != nil || r.newest() > r.ring {
		return false
	}
	k := x.Txn.KeyAt(0)
	if c.turns.queued(k) {
		return false
	}
	q, _ := c.quickReads.Get().(*quickRead)
	if q == nil {
		q = new(quickRead)
		q.reply = q.replied
	}
	q.route, q.x, q.keys[0] = r, x, k
	q.unusual.Store(false)
	q.logged = false
	q.left.Store(1)
	c.begin()
	q.records.Reset(c.store, replica.Read, q)
	q.records.Key(k)
	q.records.TouchFor(x.Txn)
	if c.store.TryRecords(&q.records) {
		q.Done(&q.records)
	} else {
		c.store.StartRecords(&q.records, q)
	}
	return true
}

// Decide implements replica.RecordStep.
func (q *quickRead) Decide(r *replica.Records) {
	w, err := r.Versioned(0)
	if q.logged = r.Logged(0); err != nil || q.logged {
		q.unusual.Store(true)
		return
	}
	q.hash, q.nothing = r.Hash(0), w.IsZero()
	q.x.Txn.Load(0, w, false)
	if q.x.Txn.RunStep(); q.x.Txn.NeedsLog() {
		q.unusual.Store(true)
	}
}

// Done implements replica.RecordStep. It asks the other owners.
func (q *quickRead) Done(r *replica.Records) {
	// Whether this node is current is checked after its copy was read, because the process may have been paused before.
	if r.Err() != nil || !q.c.status.Current() {
		q.unusual.Store(true)
	}
	if need := q.need(); !q.unusual.Load() && need > 0 {
		q.ask(need)
	}
	q.partDone()
}

// need returns how many other owners must hold the same record. If there is none, W owners need not hold it.
func (q *quickRead) need() int {
	if q.x.Known == (Found{Hash: q.hash, Enough: true}) {
		return 0
	}
	if q.nothing {
		return q.R - 1
	}
	return max(q.R, q.W) - 1
}

// ask asks the owners that follow this node in the order of their IDs. For the keys of one pipeline these are mostly
// the same, so that its replies arrive together and leave in one write.
func (q *quickRead) ask(need int) {
	var to [5]Node
	peers := to[:0]
	for _, n := range q.owners {
		if n != q.self && q.c.o.Peers.State(n) == quorum.Up {
			peers = append(peers, n)
		}
	}
	if len(peers) < need {
		q.unusual.Store(true)
		return
	}
	next := 0
	if len(peers) > need {
		slices.SortFunc(peers, Node.Compare)
		next, _ = slices.BinarySearchFunc(peers, q.self, Node.Compare)
	}
	q.left.Add(int32(need))
	for i := range need {
		q.c.o.Peers.Hash(peers[(next+i)%len(peers)], q.ring, q.keys[:], q.reply)
	}
}

// replied takes another owner's reply, on any goroutine.
func (q *quickRead) replied(a HashAnswer, err error) {
	if err != nil || !a.Current || a.Logged || len(a.Hashes) != 1 || a.Hashes[0] != q.hash {
		q.unusual.Store(true)
	}
	q.partDone()
}

// partDone ends the read after its last part. q may be in use again then.
func (q *quickRead) partDone() {
	if q.left.Add(-1) > 0 {
		return
	}
	x, r, pos := q.x, q.route, q.records.Pos()
	logged, unusual, found := q.logged, q.unusual.Load(), Found{Hash: q.hash, Enough: true}
	q.records.Trim()
	q.x, q.route, q.keys[0] = nil, route{}, engine.Key{}
	r.c.quickReads.Put(q)
	switch {
	case logged:
		r.c.startLogged(x)
	case unusual:
		r.c.startGeneralRead(x, r)
	default:
		r.c.counts.Reads.Add(1)
		x.Found = found
		x.Txn.Finish(nil, pos, 0)
	}
	r.c.end()
}
