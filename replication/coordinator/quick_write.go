package coordinator

import (
	"sync"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
)

// quickWrite writes one key in the usual case: all owners are reachable, the value is small, and W owners hold nothing
// greater. It makes its record, stores it here and sends it as an overwrite does. In any other case an overwrite takes
// its place: in the same turn, if nothing is stored yet; otherwise when all owners have replied, with the same record,
// as if it started over by a newer ring.
type quickWrite struct {
	route
	x       *Call
	written *Written
	number  uint64 // of the write, for written
	ticket  ticket
	keys    [1]engine.Key
	records replica.Records
	pass    replica.Pass
	made    bool // the record is made: the command needs nothing unusual
	logged  bool // the key is in this node's log
	request WriteRequest
	entry   [1]Entry
	others  [maxPeers]Node
	n       int // of them
	replies [maxPeers]func(WriteAnswer, error)
	turn    func() // begin

	mu struct {
		sync.Mutex
		left     int  // parts to come: the replies, and this node's own part
		clean    int  // replicas that hold the record, and nothing greater
		replied  int  // other owners that have replied
		copies   int  // other owners that hold the record
		sent     bool // to all others
		answered bool
		held     [maxPeers][]HeldAnswer // what the others held of the key; nil: they may not have the record
	}
}

const (
	maxPeers = 4       // other owners
	maxQuick = 4 << 10 // bytes of the value, because it is sent together with others
)

func newQuickWrite() *quickWrite {
	q := new(quickWrite)
	q.turn = q.begin
	for i := range q.replies {
		q.replies[i] = func(a WriteAnswer, err error) { q.reply(i, &a, err) }
	}
	return q
}

// startQuickWrite returns false, and does nothing, if a quick write is not possible.
func (c *Coordinator) startQuickWrite(x *Call, r route) bool {
	n := len(r.owners)
	if c.o.General || x.beside || r.away || x.Txn.Len() != 1 || r.second != nil || 2*r.W <= n || r.W > n || n > maxPeers+1 {
		return false
	}
	q, _ := c.quickWrites.Get().(*quickWrite)
	if q == nil {
		q = newQuickWrite()
	}
	q.n = 0
	for _, n := range r.owners {
		if n == r.self {
			continue
		}
		if c.o.Peers.State(n) == quorum.Down {
			c.quickWrites.Put(q)
			return false
		}
		q.others[q.n] = n
		q.n++
	}
	q.route, q.x, q.keys[0] = r, x, x.Txn.KeyAt(0)
	q.written, q.number = x.Written, x.Written.enter()
	c.counts.Writes.Add(1)
	c.begin()
	if !c.turns.take(&q.ticket, q.keys[:], q.turn) {
		q.written.leave()
		x.Txn.Finish(errWaiting, 0, 0)
		c.end()
	}
	return true
}

// begin stores the record here, in the key's turn.
func (q *quickWrite) begin() {
	if q.c.follows(q.keys[:]) {
		q.divert()
		return
	}
	pass, ok := q.c.store.RingGate().Enter(q.ring)
	if !ok {
		q.startOver()
		return
	}
	q.pass, q.made, q.logged = pass, false, false
	q.records.Reset(q.c.store, replica.Write, q)
	q.records.Key(q.keys[0])
	q.records.TouchFor(q.x.Txn)
	q.records.Origin = q.x.Txn.Origin
	if q.c.store.TryRecords(&q.records) {
		q.Done(&q.records)
	} else {
		q.c.store.StartRecords(&q.records, q)
	}
}

// Decide implements replica.RecordStep.
func (q *quickWrite) Decide(r *replica.Records) {
	old, err := r.Versioned(0)
	if q.logged = r.Logged(0); err != nil || q.logged {
		return
	}
	t := q.x.Txn
	t.Load(0, old, false)
	t.RunStep()
	result, data, expireAt := t.Outcome(0)
	if result != replica.Changed || len(data) > maxQuick {
		return
	}
	e := &q.entry[0]
	e.Key = q.keys[0]
	e.Versioned.SetPut(old, q.c.dot(e.Key.Slot, old.Floor(nil)), record.NewValue(data, expireAt))
	r.Put(0, &e.Versioned)
	q.made = true
	q.request = WriteRequest{Ring: q.ring, Since: q.c.o.Ages(), Records: q.entry[:]}
}

// Done implements replica.RecordStep. It sends the record before the next write of the key gets its turn, so that this
// one arrives first.
func (q *quickWrite) Done(r *replica.Records) {
	if q.pass.Leave(); q.logged {
		q.divert()
		return
	}
	if !q.made || r.Err() != nil {
		q.startOver()
		return
	}
	m := &q.mu
	m.left, m.clean, m.replied, m.copies, m.sent, m.answered = 1+q.n, 1, 0, 0, false, false
	for i, n := range q.others[:q.n] {
		q.c.o.Peers.Write(n, &q.request, q.replies[i])
	}
	m.Lock()
	m.sent = true
	met := q.met()
	m.Unlock()
	if met {
		q.answer()
	}
	q.c.turns.give(&q.ticket)
	q.partDone()
}

// reply takes another owner's reply, on any goroutine.
func (q *quickWrite) reply(i int, a *WriteAnswer, err error) {
	stored, clean := outcome(1, a, err) == quorum.OK, false
	if stored {
		q.c.observe(a.Held[0].Vector)
		clean = q.clean(a.Held) && !a.Held[0].Logged
	}
	m := &q.mu
	m.Lock()
	m.replied++
	if stored {
		m.copies++
		m.held[i] = a.Held
	}
	if clean {
		m.clean++
	}
	late := m.answered
	met := q.met()
	m.Unlock()
	if late {
		q.written.late(q.number, stored)
	}
	if met {
		q.answer()
	}
	q.partDone()
}

// clean reports whether a replica held nothing that takes precedence over the write.
func (q *quickWrite) clean(held []HeldAnswer) bool {
	return !quorum.Meets(q.entry[0].Versioned.Values[0].Dot, false, held[0].Unseen)
}

// met returns true once, when the client is to be answered. That is not before the record was sent to all others,
// because the command uses the value's memory again after the answer. The caller must hold mu.
func (q *quickWrite) met() bool {
	m := &q.mu
	if m.answered || !m.sent || m.clean < q.W {
		return false
	}
	m.answered = true
	q.written.wrote(acknowledged{
		number: q.number, pos: q.records.Pos(), others: m.copies, pending: q.n - m.replied, need: q.W,
	})
	return true
}

func (q *quickWrite) answer() {
	q.written.leave()
	q.x.Txn.Finish(nil, q.records.Pos(), 1)
}

// partDone ends one part. After the last one q may be in use again.
func (q *quickWrite) partDone() {
	q.mu.Lock()
	q.mu.left--
	last := q.mu.left == 0
	q.mu.Unlock()
	if !last {
		return
	}
	if !q.mu.answered {
		q.sendAgain()
	}
	q.free()
}

// divert gives the write to the log, in the turn that it has.
func (q *quickWrite) divert() {
	q.written.leave()
	q.c.startLogged(q.x)
	q.c.turns.give(&q.ticket)
	q.free()
}

// free ends the operation. q may be in use again then.
func (q *quickWrite) free() {
	c := q.c
	q.records.Trim()
	q.x, q.written, q.route, q.keys[0], q.entry[0].Key = nil, nil, route{}, engine.Key{}, engine.Key{}
	clear(q.entry[0].Versioned.Values)
	clear(q.mu.held[:])
	c.quickWrites.Put(q)
	c.end()
}

// overwrite returns the overwrite that takes the place of this write.
func (q *quickWrite) overwrite() *overwrite {
	w := newOverwrite(q.route, ownKeys(q.x.Txn), q.x.decide)
	w.diverts = true
	w.copies.written, w.copies.number = q.written, q.number
	return w
}

// startOver continues with an overwrite, in the turn that this write has.
func (q *quickWrite) startOver() {
	w := q.overwrite()
	w.ticket = &q.ticket // so q is not used again
	w.carryOut(q.x, w.run)
}

// sendAgain continues with an overwrite that sends the stored record to all replicas once more. The dot stays the same,
// so it is one write.
func (q *quickWrite) sendAgain() {
	q.c.begin()
	w := q.overwrite()
	r := cloned(&q.entry[0].Versioned)
	w.records = []Entry{{w.keys[0], r}}
	w.changes = []change{{value: r.Values[0], own: r.Values[0].Dot, dot: r.Values[0].Dot}}
	w.since, w.pos, w.stored = q.request.Since, q.records.Pos(), true
	w.sightings = []sighting{{w.self, w.records, nil}}
	for i, held := range q.mu.held[:q.n] {
		if held == nil {
			continue
		}
		w.sightings = append(w.sightings, sighting{q.others[i], w.records, held})
		if !q.clean(held) && !held[0].Known {
			w.dirty = append(w.dirty, q.others[i])
		}
	}
	w.carryOut(q.x, w.run)
}
