package coordinator

import (
	"slices"
	"sync"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
)

// quickWrite writes keys in the usual case: all owners are reachable, the values are not huge, and W owners hold nothing
// greater. It makes the records, stores them here and sends them as an overwrite does. In any other case an overwrite
// takes its place for a key: without releasing it, if nothing is stored yet; otherwise when all owners have replied,
// with the same record, as if it started over by a newer ring.
type quickWrite struct {
	route
	x          *Call
	parts      Parts // of x, which may be in use again before this write ends
	written    *Written
	number     uint64 // of the write, for written
	records    replica.Records
	pass       replica.Pass
	since      time.Duration // see WriteRequest
	onAcquired func()        // begin

	keys     []quickKey
	acquired keySet // the keys that it has acquired
	logged   keySet // that must go to the log
	made     keySet // whose records are made, because they need nothing unusual
	unsure   bool   // see WriteAnswer
	spent    bool   // an overwrite has one of its tickets, so it cannot be used again

	contacts contacts
	replies  []func(WriteAnswer, error) // for each contact; they are allocated once
	request  WriteRequest               // memory for one

	mu struct {
		sync.Mutex
		left     int    // replies to come, and 1 for this node's own work
		open     keySet // fewer than W replicas hold these records, and nothing greater
		copies   int    // the number of other owners that hold each record, as written knows it
		sent     bool   // to all others
		answered bool
		held     [][]HeldAnswer // what each contact held of its keys; nil: it may not have the records
	}
}

// quickKey is a key of a quickWrite. mu guards its counts.
type quickKey struct {
	key    [1]engine.Key
	record record.Versioned
	ticket ticket
	clean  int // replicas that hold the record and nothing greater, and do not have the key in their logs
	unsure int // those of them that may have forgotten something; they count only if all owners are clean
	copies int // other owners that hold the record
}

const (
	maxPeers = 4 // other owners
	// MaxQuick is the size up to which a value is sent together with others.
	MaxQuick = 4 << 10
	// maxQuickRecord bounds the key and the value together. Only an overwrite checks MaxBytes.
	maxQuickRecord = 1 << 20
)

// startQuickWrite returns false, and does nothing, if a quick write is not possible.
func (c *Coordinator) startQuickWrite(x *Call, r route) bool {
	n, t := len(r.owners), x.Txn
	if c.o.General || x.beside || t.Len() != 1 && x.Parts == nil || 2*r.W <= n || r.W > n || n > maxPeers+1 {
		return false
	}
	q, _ := c.quickWrites.Get().(*quickWrite)
	if q == nil {
		q = new(quickWrite)
		q.onAcquired = q.begin
	}
	q.route, q.contacts, q.acquired = r, q.contacts[:0], 0
	q.keys = slices.Grow(q.keys[:0], t.Len())[:t.Len()]
	for i := range q.keys {
		q.keys[i].key[0] = t.KeyAt(i)
		if q.address(i) && (x.Parts == nil || c.queues.tryAcquire(&q.keys[i].ticket, q.keys[i].key[:])) {
			q.acquired |= 1 << i
		}
	}
	if q.acquired == 0 {
		q.recycle()
		return false
	}
	q.x = x
	q.parts = x.Parts
	q.written = x.Written
	q.number = x.enter()
	c.counts.Writes.Add(int64(q.acquired.len()))
	c.begin()
	if x.Parts != nil {
		q.begin()
	} else if !c.queues.acquire(&q.keys[0].ticket, q.keys[0].key[:], q.onAcquired) {
		q.written.leave()
		t.Finish(errWaiting, 0, 0)
		c.end()
	}
	return true
}

// address notes the other owners of key i, and reports whether all of them can be reached.
func (q *quickWrite) address(i int) bool {
	var few [maxPeers]int
	others, ok := q.contacts.others(&q.route, &q.keys[i].key[0], few[:0])
	for _, n := range others {
		q.contacts[n].keys |= 1 << i
		ok = ok && q.contacts[n].state != quorum.Down
	}
	return ok
}

// begin stores the records here. The keys are acquired.
func (q *quickWrite) begin() {
	q.made, q.logged = 0, 0
	q.records.Reset(q.c.store, replica.Write, q)
	for i := range q.keys {
		q.records.Key(q.keys[i].key[0])
		if q.c.follows(q.keys[i].key[:]) || refused(q.x.Batch) {
			q.logged |= 1 << i
		}
	}
	ok := q.acquired&^q.logged != 0
	if ok {
		q.pass, ok = q.c.store.RingGate().Enter(q.ring)
	}
	if !ok {
		q.send()
		return
	}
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
	t, plain := q.x.Txn, q.acquired&^q.logged
	for i := range plain.each {
		old, err := r.Versioned(i)
		if r.Logged(i) {
			q.logged |= 1 << i
		}
		if err != nil || r.Logged(i) {
			plain &^= 1 << i
		} else {
			t.Load(i, old, false)
		}
	}
	if plain == 0 {
		return
	}
	t.RunStep()
	now, unsure := q.c.o.Wall(), 0
	q.unsure = q.c.unsure()
	if q.unsure {
		unsure = 1
	}
	for i := range plain.each {
		k := &q.keys[i]
		if result, data, expireAt := t.Outcome(i); result == replica.Changed && len(k.key[0].Name)+len(data) <= maxQuickRecord {
			old, _ := r.Versioned(i)
			k.record.SetPut(old, q.c.store.Mint(k.key[0].Slot, old.Floor(nil), now), record.NewValue(data, expireAt))
			r.Put(i, &k.record)
			k.clean, k.unsure, k.copies = 1, unsure, 0
			q.made |= 1 << i
		}
	}
	q.since = q.c.o.Ages()
}

// Done implements replica.RecordStep.
func (q *quickWrite) Done(r *replica.Records) {
	q.pass.Leave()
	if r.Err() != nil {
		q.made = 0
	}
	q.send()
}

// send sends the records before it releases the keys, so that they arrive before later writes. It passes the
// other keys on.
func (q *quickWrite) send() {
	m := &q.mu
	m.left = 1
	m.open = q.made
	m.copies = 0
	m.sent = false
	m.answered = false
	m.held = slices.Grow(m.held[:0], len(q.contacts))[:len(q.contacts)]
	for n := range q.contacts {
		q.contacts[n].keys &= q.made
		if q.contacts[n].keys != 0 {
			m.left++
		}
		if n == len(q.replies) {
			q.replies = append(q.replies, func(a WriteAnswer, err error) { q.reply(n, &a, err) })
		}
	}
	for n := range q.contacts {
		q.sendTo(n)
	}
	for i := range (allOf(q.x.Txn) &^ q.made).each {
		q.passOn(i)
	}
	if q.made == 0 && q.parts == nil {
		q.free()
		return
	}
	m.Lock()
	m.sent = true
	if q.W == 1 {
		m.open = 0
	}
	met := q.met()
	m.Unlock()
	if met {
		q.answer()
	}
	for i := range q.made.each {
		q.c.queues.release(&q.keys[i].ticket)
	}
	q.countDown()
}

// sendTo sends contact n its records, if it has any.
func (q *quickWrite) sendTo(n int) {
	to, r := &q.contacts[n], &q.request
	if to.keys == 0 {
		return
	}
	r.Ring, r.Since, r.Records = q.ring, q.since, r.Records[:0]
	for i := range to.keys.each {
		r.Records = append(r.Records, Entry{q.keys[i].key[0], q.keys[i].record})
	}
	q.c.o.Peers.Write(to.node, r, q.replies[n])
	clear(r.Records)
}

// reply takes the reply of contact n, on any goroutine.
func (q *quickWrite) reply(n int, a *WriteAnswer, err error) {
	m, keys, held := &q.mu, q.contacts[n].keys, a.Held
	if outcome(keys.len(), a, err) != quorum.OK {
		keys, held = 0, nil
	}
	for i := range held {
		q.c.observe(held[i].Vector)
	}
	m.Lock()
	m.held[n] = held
	for i := range keys.each {
		k := &q.keys[i]
		k.count(&held[0], a.Unsure)
		held = held[1:]
		if k.clean-k.unsure >= q.W || k.clean == len(q.owners) {
			m.open &^= 1 << i
		}
	}
	gained := m.answered && q.copies() > m.copies
	if gained {
		m.copies++
	}
	met := q.met()
	m.Unlock()
	if gained {
		q.written.late(q.number, true)
	}
	if met {
		q.answer()
	}
	q.countDown()
}

// count counts the answer of another owner that holds the record.
func (k *quickKey) count(held *HeldAnswer, unsure bool) {
	k.copies++
	if k.isClean(held) && !held.Logged {
		k.clean++
		if unsure {
			k.unsure++
		}
	}
}

// isClean reports whether a replica held nothing that takes precedence over the write.
func (k *quickKey) isClean(held *HeldAnswer) bool {
	return !quorum.Meets(k.record.Values[0].Dot, false, held.Unseen)
}

// copies returns how many other owners hold each of the records. The caller must hold mu.
func (q *quickWrite) copies() int {
	least := len(q.owners) - 1
	for i := range q.made.each {
		least = min(least, q.keys[i].copies)
	}
	return least
}

// met returns true once, when the client is to be answered. That is not before the records were sent to all others,
// because the command uses the values' memory again after the answer. The caller must hold mu.
func (q *quickWrite) met() bool {
	m := &q.mu
	if m.answered || !m.sent || m.open != 0 {
		return false
	}
	m.answered, m.copies = true, q.copies()
	if q.made != 0 {
		q.number += uint64(q.made.last())
		q.written.wrote(acknowledged{
			number: q.number, pos: q.records.Pos(), others: m.copies, pending: len(q.owners) - 1 - m.copies, need: q.W,
		})
	}
	return true
}

func (q *quickWrite) answer() {
	q.written.leave()
	q.x.Txn.Finish(nil, q.records.Pos(), q.made.len())
}

// countDown counts a reply or this node's own work. After the last one q may be in use again.
func (q *quickWrite) countDown() {
	m := &q.mu
	m.Lock()
	m.left--
	last := m.left == 0
	m.Unlock()
	if !last {
		return
	}
	for i := range m.open.each {
		q.sendAgain(i)
	}
	q.made &^= m.open
	if m.open != 0 && q.parts != nil {
		m.open = 0
		q.met()
		q.answer()
	}
	for ; m.answered && m.copies < len(q.owners)-1; m.copies++ {
		q.written.late(q.number, false)
	}
	q.free()
}

// free ends the operation. q may be in use again then.
func (q *quickWrite) free() {
	c := q.c
	q.records.Trim()
	if !q.spent {
		q.recycle()
	}
	c.end()
}

func (q *quickWrite) recycle() {
	for i := range q.keys {
		q.keys[i].key[0].Name = nil
		clear(q.keys[i].record.Values)
	}
	clear(q.mu.held)
	c := q.c
	q.x = nil
	q.parts = nil
	q.written = nil
	q.route = route{}
	c.quickWrites.Put(q)
}

// passOn gives key i, of which nothing is stored, to the log or to an overwrite. An overwrite keeps the key acquired.
func (q *quickWrite) passOn(i int) {
	x, k := q.x.part(i), &q.keys[i]
	switch {
	case !q.acquired.has(i):
		q.c.Start(x)
	case q.logged.has(i):
		if q.parts == nil {
			q.written.leave()
		}
		q.c.startLogged(x)
		q.c.queues.release(&k.ticket)
	default:
		x.Txn.TouchNow()
		w := q.overwrite(x)
		w.ticket, q.spent = &k.ticket, true
		w.carryOut(x, w.run)
	}
}

// overwrite returns the overwrite that takes the place of this write for a call of one key.
func (q *quickWrite) overwrite(x *Call) *overwrite {
	q.c.begin()
	w := newOverwrite(q.at(x.Txn.KeyAt(0).Slot), ownKeys(x.Txn), x.decide)
	w.diverts, w.batch = true, x.Batch
	w.copies.written, w.copies.number = x.Written, q.number
	if q.parts != nil {
		w.copies.number = x.enter()
	}
	return w
}

// sendAgain continues with an overwrite that sends the stored record of key i to all replicas once more. The dot stays
// the same, so it is one write.
func (q *quickWrite) sendAgain(i int) {
	x, k := q.x.part(i), &q.keys[i]
	w := q.overwrite(x)
	r := cloned(&k.record)
	w.records = []Entry{{w.keys[0], r}}
	w.changes = []change{{value: r.Values[0], own: r.Values[0].Dot, dot: r.Values[0].Dot}}
	w.since, w.pos, w.stored = q.since, q.records.Pos(), true
	w.sightings = []sighting{{w.self, w.records, nil}}
	w.heardFrom(w.self, q.unsure)
	for n, to := range q.contacts {
		if q.mu.held[n] == nil || !to.keys.has(i) {
			continue
		}
		held := q.mu.held[n][(to.keys & (1<<i - 1)).len():][:1]
		w.sightings = append(w.sightings, sighting{to.node, w.records, held})
		if !k.isClean(&held[0]) && !w.mayBeRead(&held[0]) {
			w.dirty = append(w.dirty, to.node)
		}
	}
	w.carryOut(x, w.run)
}
