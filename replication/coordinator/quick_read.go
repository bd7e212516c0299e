package coordinator

import (
	"slices"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
)

// quickRead reads keys in the usual case: their owners are reachable and hold the same records. The command decides
// over this node's records, in the engine's memory, and the outcome for a key counts once as many other owners as the
// quorum needs have reported the same hash. In any other case the general read starts from the beginning; the client has
// not been told anything yet.
//
// The general read would ask the same owners, and return the same: see quorum.Read.
//
// The keys of one command, such as MGET, have the same owners and one outcome. In a keySet, the first stands for them all.
type quickRead struct {
	route
	x        *Call
	records  replica.Records
	contacts contacts
	replies  []func(HashAnswer, error) // for each contact; they are allocated once
	asked    []engine.Key              // memory for a request
	nothing  keySet                    // keys without a record
	logged   keySet                    // keys that this node has in its log
	unusual  atomic.Uint32             // the keySet that needs the general read
	left     atomic.Int32              // replies to come, and 1 for this node's own read
	hashes   []uint64                  // of all keys
}

// maxQuickKeys is the number of keys up to which one command is a quick read.
const maxQuickKeys = 512

// commands returns the set of all commands of the call.
func (q *quickRead) commands() keySet {
	if q.x.Parts == nil {
		return 1
	}
	return allOf(q.x.Txn)
}

// commandOf returns the set with the command of key i.
func (q *quickRead) commandOf(i int) keySet {
	if q.x.Parts == nil {
		return 1
	}
	return 1 << i
}

// startQuickRead returns false, and does nothing, if a quick read is not possible.
func (c *Coordinator) startQuickRead(x *Call, r route) bool {
	t := x.Txn
	if c.o.General || x.beside || r.away || t.Len() > maxQuickKeys || r.second != nil || r.newest() > r.ring {
		return false
	}
	q, _ := c.quickReads.Get().(*quickRead)
	if q == nil {
		q = new(quickRead)
	}
	q.route = r
	q.x = x
	q.nothing = 0
	q.logged = 0
	q.contacts = q.contacts[:0]
	q.hashes = slices.Grow(q.hashes[:0], t.Len())[:t.Len()]
	q.left.Store(1)
	c.begin()
	q.records.Reset(c.store, replica.Read, q)
	q.records.KeysOf(t)
	if x.Skims {
		q.records.Skim()
	}
	var queued keySet
	for i := range t.Len() {
		if c.queues.queued(t.KeyAt(i)) {
			queued |= q.commandOf(i)
		}
	}
	q.unusual.Store(uint32(queued))
	q.records.TouchFor(t)
	if c.store.TryRecords(&q.records) {
		q.Done(&q.records)
	} else {
		x.Waited = true
		c.store.StartRecords(&q.records, q)
	}
	return true
}

// giveUp leaves some keys to the general read.
func (q *quickRead) giveUp(keys keySet) {
	if keys != 0 {
		q.unusual.Or(uint32(keys))
	}
}

// Decide implements replica.RecordStep.
func (q *quickRead) Decide(r *replica.Records) {
	t := q.x.Txn
	q.nothing = q.commands()
	for i := range r.Len() {
		w, err := r.Versioned(i)
		command := q.commandOf(i)
		if r.Logged(i) && keySet(q.unusual.Load())&command == 0 { // otherwise earlier writes must end first
			q.logged |= command
		}
		if err != nil || r.Logged(i) {
			q.giveUp(command)
			continue
		}
		q.hashes[i] = r.Hash(i)
		if !w.IsZero() {
			q.nothing &^= command
		}
		t.Load(i, w, false)
	}
	if keySet(q.unusual.Load()) == q.commands() {
		return
	}
	t.RunStep()
	if t.NeedsLog() {
		q.giveUp(q.commands())
	}
}

// Done implements replica.RecordStep. It asks the other owners.
func (q *quickRead) Done(r *replica.Records) {
	all := q.commands()
	// Whether this node is current is checked after its copy was read, because the process may have been paused before.
	if r.Err() != nil || !q.c.status.Current() {
		q.giveUp(all)
	}
	for i := range (all &^ keySet(q.unusual.Load())).each {
		if !q.choose(i) {
			q.giveUp(1 << i)
		}
	}
	for n := len(q.replies); n < len(q.contacts); n++ {
		q.replies = append(q.replies, func(a HashAnswer, err error) { q.replied(n, &a, err) })
	}
	for n := range q.contacts {
		q.ask(n)
	}
	q.countDown()
}

// need returns how many other owners must hold the same record of key i. If there is none, W owners need not hold it.
func (q *quickRead) need(i int) int {
	if len(q.hashes) == 1 && q.x.Known == (Found{Hash: q.hashes[i], Enough: true}) {
		return 0
	}
	if q.nothing.has(i) {
		return q.R - 1
	}
	return max(q.R, q.W) - 1
}

// choose chooses the owners to ask for key i, and reports whether there are enough. It takes those that follow this node
// in the order of their IDs. For the keys of one pipeline these are mostly the same, so that its replies arrive together
// and leave in one write.
func (q *quickRead) choose(i int) bool {
	var few [maxPeers]int
	need := q.need(i)
	if need == 0 && q.x.Parts == nil { // the route has checked the owners of its slot
		return true
	}
	k := q.records.KeyAt(i)
	others, ok := q.contacts.others(&q.route, &k, few[:0])
	all := q.contacts
	others = slices.DeleteFunc(others, func(n int) bool { return all[n].state != quorum.Up })
	if !ok || len(others) < need {
		return false
	}
	for range need {
		first := 0
		for at, n := range others {
			if all[n].order < all[others[first]].order {
				first = at
			}
		}
		all[others[first]].keys |= 1 << i
		others[first], others = others[0], others[1:]
	}
	return true
}

// ask asks contact n for the hashes of its keys, if it has any.
func (q *quickRead) ask(n int) {
	to := &q.contacts[n]
	if to.keys == 0 {
		return
	}
	q.asked = q.asked[:0]
	for i := range q.hashes {
		if to.keys&q.commandOf(i) != 0 {
			q.asked = append(q.asked, q.records.KeyAt(i))
		}
	}
	q.left.Add(1)
	q.c.o.Peers.Hash(to.node, q.ring, q.asked, q.replies[n])
	clear(q.asked)
}

// replied takes the reply of contact n, on any goroutine.
func (q *quickRead) replied(n int, a *HashAnswer, err error) {
	keys, hashes := q.contacts[n].keys, a.Hashes
	switch {
	case err != nil || !a.Current || a.Logged:
	case q.x.Parts == nil:
		if slices.Equal(hashes, q.hashes) {
			keys = 0
		}
	case len(hashes) == keys.len():
		for i := range keys.each {
			if hashes[0] == q.hashes[i] {
				keys &^= 1 << i
			}
			hashes = hashes[1:]
		}
	}
	q.giveUp(keys)
	q.countDown()
}

// countDown counts a reply or this node's own read, and ends the read after the last one. q may be in use again then.
func (q *quickRead) countDown() {
	if q.left.Add(-1) > 0 {
		return
	}
	x, r, pos := q.x, q.route, q.records.Pos()
	logged, unusual, found := q.logged, keySet(q.unusual.Load()), Found{Hash: q.hashes[0], Enough: len(q.hashes) == 1}
	usual := q.commands() &^ unusual
	q.records.Trim()
	q.x, q.route = nil, route{}
	r.c.quickReads.Put(q)
	ends := x.Parts != nil || usual != 0 // otherwise x is not this read's any more after the loop
	for i := range unusual.each {
		switch part := x.part(i); {
		case logged.has(i):
			r.c.startLogged(part)
		case part != x:
			r.c.Start(part)
		default:
			r.c.startGeneralRead(x, r)
		}
	}
	if ends {
		r.c.counts.Reads.Add(int64(usual.len()))
		x.Found = found
		x.Txn.Finish(nil, pos, 0)
	}
	r.c.end()
}
