package coordinator

import (
	"context"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
)

// operation is what plain writes and conditional commands have in common. A task carries it out from beginning to end.
type operation struct {
	origin int64 // of the command's transaction
	route
	copies
	ticket  *ticket         // nil: the operation has not acquired its keys
	keys    []engine.Key    // their memory must not change
	records []Entry         // to be stored
	since   time.Duration   // when the oldest record was read on which they are based, on the clock of ages
	pos     engine.Position // the reply must wait until this node's engine is durable up to here
	calls   *task.Calls[*writeReply]
	newer   uint64 // the newest decision that a replica has reported
}

// writeReply is the end of a call to a replica.
type writeReply struct {
	quorum.Effect // that asked for the call
	attempt       int
	answer        WriteAnswer
	err           error
	outcome       quorum.Outcome
	checks        int // see overwrite.checkLater
}

// runIn has the operation use the tasks of the one that carries it out.
func (o *operation) runIn(t task.Tasks) { o.tasks, o.calls = t, task.NewCalls[*writeReply](t) }

// start carries out a command when it has acquired its keys. run returns as soon as the outcome is known.
func (o *operation) start(x *Call, run func() error) {
	o.c.begin()
	o.copies.written, o.copies.number = x.Written, x.enter()
	o.ticket = new(ticket)
	if !o.c.queues.acquire(o.ticket, o.keys, func() { o.carryOut(x, run) }) {
		o.answer(x, errWaiting)
		o.c.end()
	}
}

// carryOut carries out a command that has acquired its keys, or need not.
func (o *operation) carryOut(x *Call, run func() error) {
	o.origin = x.Txn.Origin
	o.c.o.Tasks.Inline(func(t task.Tasks) {
		o.runIn(t)
		o.answer(x, run())
		o.release()
		o.countRest()
		o.c.end()
	})
}

func (o *operation) answer(x *Call, err error) {
	if err != nil {
		o.records, o.pos = nil, 0
	}
	o.copies.answer(len(o.records) > 0, o.elsewhere(), o.pos)
	if err == errLogged {
		o.c.startLogged(x) // before the keys are released, so that later writes follow
		return
	}
	x.Txn.Finish(err, o.pos, len(o.records))
}

// acquire waits until the operation has acquired some keys. It returns false if too many calls wait already.
func (o *operation) acquire(keys []engine.Key) bool {
	t, acquired := new(ticket), o.tasks.NewSignal()
	if !o.c.queues.acquire(t, keys, acquired.Set) {
		return false
	}
	o.ticket = t
	return acquired.Wait(context.Background(), -1)
}

func (o *operation) release() {
	if o.ticket != nil {
		o.c.queues.release(o.ticket)
		o.ticket = nil
	}
}

// change is what becomes of a key.
type change struct {
	key     int // its index
	deletes bool
	value   record.Value // unless the change deletes
	// merge returns the new record if the change keeps some of the old values. nil: it replaces all of them.
	merge func(old *record.Versioned, dot record.Dot) record.Versioned
	floor record.HLC    // the dot must be greater, as it must be greater than those of the old record
	own   record.Dot    // of the write
	dot   record.Dot    // own, or the greatest dot of the record that replaced this write
	seen  record.Vector // what replies have reported
}

// apply returns the record that takes the place of old.
func (y *change) apply(old *record.Versioned, dot record.Dot) record.Versioned {
	switch {
	case y.merge != nil:
		return y.merge(old, dot)
	case y.deletes:
		return old.Delete(dot)
	}
	return old.Put(dot, y.value)
}

// decide runs the command's step over some records, and returns what it changes.
func (x *Call) decide(old []found) (changes []change, _ error) {
	t := x.Txn
	for i := range old {
		t.Load(i, &old[i].record, old[i].damaged)
	}
	t.RunStep()
	if t.NeedsLog() {
		x.Collections = true
		return nil, errLogged
	}
	for i := range old {
		switch result, data, expireAt := t.Outcome(i); result {
		case replica.Changed:
			changes = append(changes, change{key: i, value: ownValue(data, expireAt)})
		case replica.Removed:
			changes = append(changes, change{key: i, deletes: true})
		}
	}
	return changes, nil
}

// makeRecords makes the records of the changed keys, all with one dot: that of hlc, unless old records have greater
// ones.
func (o *operation) makeRecords(changes []change, old []found, hlc record.HLC) error {
	var floor record.HLC
	for _, y := range changes {
		floor = max(floor, y.floor, old[y.key].record.Floor(nil))
	}
	dot := record.Dot{Actor: o.c.store.Actor(), HLC: hlc}
	if hlc <= floor {
		dot = o.c.dot(o.slot, floor)
	}
	o.records = make([]Entry, len(changes))
	size := 0
	for j := range changes {
		y := &changes[j]
		y.own, y.dot = dot, dot
		o.records[j] = Entry{o.keys[y.key], y.apply(&old[y.key].record, dot)}
		size += len(o.keys[y.key].Name) + entryRoom + sizeOf(&o.records[j].Versioned)
	}
	if size > MaxBytes && len(o.owners) > 1 {
		return errTooLarge
	}
	return nil
}

// sendTo sends a request to the target of an effect.
func (o *operation) sendTo(e quorum.Effect, request *WriteRequest) {
	if !e.Target.Owner() {
		o.c.counts.Fallbacks.Add(1)
	}
	reply := &writeReply{Effect: e, attempt: o.copies.sent()}
	o.calls.Start(func(done func(*writeReply)) {
		o.c.o.Peers.Write(e.Target.Node, request, func(a WriteAnswer, err error) {
			reply.answer, reply.err, reply.outcome = a, err, outcome(len(request.Records), &a, err)
			done(reply)
		})
	})
}

// count takes note of a reply. It returns false if the reply belongs to an earlier attempt.
func (o *operation) count(a *writeReply) bool {
	if a.checks > 0 { // it was counted before
		return a.attempt == o.attempt
	}
	o.newer = max(o.newer, newerRing(a.err))
	for i := range a.answer.Held {
		o.c.observe(a.answer.Held[i].Vector)
	}
	return o.copies.ended(a.attempt, a.outcome == quorum.OK || a.outcome == quorum.Weak)
}

// countRest counts the replies that arrive after the outcome is known. The operation must not be used any more.
func (o *operation) countRest() {
	if o.calls.Open() > 0 {
		o.c.begin()
		o.calls.Rest(func(reply *writeReply) { o.count(reply) }, o.c.end)
	}
}
