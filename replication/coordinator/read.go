package coordinator

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
)

// If R current owners cannot be reached, a node with sloppy quorums accepts the replies of other members instead.
// But after a pause of its process it may only believe that it cannot reach them. So while it is not informed, it
// repeats the read, maxLooks times. If it is still not informed then, no member answers that could know better.
const (
	lookPause = 10 * time.Millisecond
	maxLooks  = 100
)

// read reads keys by quorum, and returns as soon as there is a verdict on each of them. The memory of the keys must not
// change.
func (r route) read(keys []engine.Key, now int64) (result, error) {
	for looks := 0; ; {
		a, err := r.readOnce(keys, now, looks)
		switch {
		case err == nil:
			return a.result, nil
		case a.newer > r.ring:
			r, err = r.reroute(a.newer, true)
			if err != nil {
				return a.result, err
			}
		case a.uninformed:
			looks++
			_ = task.Pause(context.Background(), r.tasks, lookPause)
		default:
			return a.result, err
		}
	}
}

// readOnce makes one attempt at a read. Replies that arrive after the verdicts are handled, too, because they may show
// that a replica lacks a record.
func (r route) readOnce(keys []engine.Key, now int64, looks int) (attempt, error) {
	x := &reading{
		attempt: attempt{
			result: result{route: r, keys: keys, found: make([]found, len(keys)), since: r.c.o.Ages()},
			newer:  r.newest(),
		},
		now: now, reads: make([]*quorum.Read, len(keys)), calls: task.NewCalls[*readReply](r.tasks),
		undecided: len(keys), looks: looks,
	}
	err := x.run()
	a := x.attempt
	if x.calls.Open() > 0 {
		r.c.begin()
		x.calls.Rest(x.handle, r.c.end)
	}
	return a, err
}

// attempt is the outcome of one attempt at a read.
type attempt struct {
	result
	uninformed bool   // the read could have succeeded if this node had been informed
	newer      uint64 // the newest decision that a replica has reported
}

// reading is one attempt at a read. Each key gets a verdict of its own. If all replicas hold the same records, as they
// mostly do, the keys are read in one state, because this node's copies are read at once. Otherwise other writes may
// arrive between the hashes and the fetch, and the result may show an MSET or EXEC for some of its keys only.
// (Conditional commands are safe, because the replicas reject a write over such a result.)
type reading struct {
	attempt
	now       int64
	reads     []*quorum.Read
	calls     *task.Calls[*readReply]
	undecided int  // keys without a verdict
	looks     int  // earlier attempts that were uninformed
	fetched   int  // bytes of fetched records
	tooMuch   bool // more had to be fetched than may be kept
}

// readReply is the end of a call for some of the keys.
type readReply struct {
	*batch
	err     error
	length  int                // of the reply: one item for each key
	hashes  HashAnswer         // of an Ask
	records []record.Versioned // of a Fetch
	sent    []Entry            // of a Repair
	held    []HeldAnswer
	pos     engine.Position
}

// batches are effects on several keys, those of one kind and node together.
type batches []batch

type batch struct {
	kind quorum.Kind
	node Node
	at   []int // keys
}

func (b *batches) add(key int, effects []quorum.Effect) {
	for _, e := range effects {
		i := slices.IndexFunc(*b, func(x batch) bool { return x.kind == e.Kind && x.node == e.Target.Node })
		if i < 0 {
			i = len(*b)
			*b = append(*b, batch{kind: e.Kind, node: e.Target.Node})
		}
		(*b)[i].at = append((*b)[i].at, key)
	}
}

// run reads until there is a verdict on each key.
func (r *reading) run() error {
	if r.newer > r.ring {
		return errBehind
	}
	own, err := r.readOwn()
	if err != nil {
		return err
	}
	r.begin(own)
	for r.undecided > 0 {
		r.handle(r.calls.Next())
	}
	return r.failure()
}

// readOwn returns this node's records, nil for damaged ones.
func (r *reading) readOwn() (own []*record.Versioned, err error) {
	own = make([]*record.Versioned, len(r.keys))
	r.pos, err = r.c.local(r.tasks, replica.Read, r.keys, func(x *replica.Records) {
		for i := range own {
			own[i], r.logged = nil, r.logged || x.Logged(i)
			if w, err := x.Versioned(i); err == nil {
				w := cloned(w)
				own[i], r.found[i].own = &w, w.Vector.Hash()
			}
		}
	})
	return own, err
}

// begin starts the quorum's values, and the calls that they ask for.
func (r *reading) begin(own []*record.Versioned) {
	self, others := r.readers()
	options := quorum.ReadOptions{
		R: r.R, W: r.W, Two: r.second != nil, Now: r.now,
		Others: r.acceptsOthers, Hints: func() []quorum.Target { return r.hints(others) },
	}
	var next batches
	for i := range r.keys {
		q, effects := quorum.NewRead(options, self, own[i], others)
		r.reads[i], r.found[i].damaged = q, own[i] == nil
		next.add(i, effects)
	}
	r.carryOut(next)
}

// acceptsOthers is quorum.ReadOptions.Others.
func (r *reading) acceptsOthers() bool {
	if !r.c.o.Sloppy || r.newer > r.ring { // an owner that counts uses a newer ring
		return false
	}
	if r.looks == maxLooks || r.c.status.Informed() {
		return true
	}
	r.uninformed = true
	return false
}

func (r *reading) carryOut(next batches) {
	for i := range next {
		b := &next[i]
		switch b.kind {
		case quorum.Ask:
			r.calls.Start(func(done func(*readReply)) {
				r.c.o.Peers.Hash(b.node, r.ring, r.keysOf(b), func(a HashAnswer, err error) {
					done(&readReply{batch: b, hashes: a, length: len(a.Hashes), err: err})
				})
			})
		case quorum.Fetch:
			r.calls.Start(func(done func(*readReply)) { r.fetch(b, done) })
		case quorum.Repair:
			r.calls.Start(func(done func(*readReply)) { r.repair(b, done) })
		}
	}
	for i := range next {
		if next[i].kind == quorum.Answer {
			for _, k := range next[i].at {
				r.decided(k)
			}
		}
	}
}

func (r *reading) keysOf(b *batch) []engine.Key {
	keys := make([]engine.Key, 0, len(b.at))
	for _, k := range b.at {
		keys = append(keys, r.keys[k])
	}
	return keys
}

// fetch fetches records. If the logs are in use, it asks afterwards whether the keys have been moved there meanwhile.
func (r *reading) fetch(b *batch, done func(*readReply)) {
	peers, log := r.c.o.Peers, r.c.o.Log
	keys, ring := r.keysOf(b), r.ring
	peers.Fetch(b.node, ring, keys, func(ws []record.Versioned, err error) {
		reply := &readReply{batch: b, records: ws, length: len(ws), err: err}
		if err != nil || log == nil || !log.On() {
			done(reply)
			return
		}
		peers.Hash(b.node, ring, keys, func(a HashAnswer, err error) {
			reply.hashes.Logged, reply.err = a.Logged, err
			done(reply)
		})
	})
}

// repair sends merged records to a replica that lacks them.
func (r *reading) repair(b *batch, done func(*readReply)) {
	r.c.counts.Repairs.Add(int64(len(b.at)))
	reply := &readReply{batch: b}
	for _, k := range b.at {
		reply.sent = append(reply.sent, Entry{r.keys[k], *r.reads[k].Record()})
	}
	if b.node != r.self {
		request := &WriteRequest{Ring: r.ring, Since: r.since, Records: reply.sent}
		r.c.o.Peers.Write(b.node, request, func(a WriteAnswer, err error) {
			reply.held, reply.length, reply.err = a.Held, len(a.Held), err
			done(reply)
		})
		return
	}
	pass, ok := r.c.store.RingGate().Enter(r.ring)
	if !ok {
		reply.err = &OldRing{r.newest()}
		done(reply)
		return
	}
	r.c.merge(reply.sent, r.since, func(held []HeldAnswer, pos engine.Position, err error) {
		pass.Leave()
		reply.held = held
		reply.length = len(held)
		reply.pos = pos
		reply.err = err
		done(reply)
	})
}

// handle passes a reply to the quorum's value of each of its keys, and carries out what follows.
func (r *reading) handle(a *readReply) {
	r.newer = max(r.newer, newerRing(a.err))
	r.pos = max(r.pos, a.pos)
	r.logged = r.logged || a.hashes.Logged || slices.ContainsFunc(a.held, func(h HeldAnswer) bool { return h.Logged })
	if a.err == nil && a.length != len(a.at) {
		a.err = errAnswer
	}
	if a.err == nil && a.kind == quorum.Fetch {
		a.err = r.keep(a.records)
	}
	r.tooMuch = r.tooMuch || errors.Is(a.err, ErrTooMuch)
	var next batches
	for j, k := range a.at {
		next.add(k, r.feed(r.reads[k], a, j))
	}
	r.carryOut(next)
}

// feed passes the part of a reply that is about one key to the quorum's value of that key.
func (r *reading) feed(q *quorum.Read, a *readReply, j int) []quorum.Effect {
	switch {
	case a.kind == quorum.Repair && a.err != nil:
		return q.Repaired(a.node, a.sent[j].Versioned.Vector.Hash(), false, nil)
	case a.kind == quorum.Repair:
		r.c.observe(a.held[j].Vector)
		return q.Repaired(a.node, a.sent[j].Versioned.Vector.Hash(), true, a.held[j].Unseen)
	case a.err != nil:
		return q.Failed(a.node)
	case a.kind == quorum.Ask:
		return q.Hash(a.node, a.hashes.Hashes[j], a.hashes.Current)
	}
	r.c.observe(a.records[j].Vector)
	return q.Fetched(a.node, a.records[j])
}

// keep counts fetched records, and rejects those that are too much. A single key can always be read, whatever its size.
func (r *reading) keep(ws []record.Versioned) error {
	size := 0
	for i := range ws {
		size += sizeOf(&ws[i])
	}
	if len(r.keys) > 1 && r.fetched+size > r.c.maxFetched {
		return ErrTooMuch
	}
	r.fetched += size
	return nil
}

// decided records the verdict on a key.
func (r *reading) decided(k int) {
	r.undecided--
	q, f := r.reads[k], &r.found[k]
	f.record = *q.Record()
	f.heard, f.current = q.Owners()
	v := q.Verdict()
	if v == quorum.Met {
		f.damaged = false
		return
	}
	if f.damaged {
		f.record = record.Versioned{}
	}
	have, holders := q.Heard()
	need := r.R
	if v == quorum.NoQuorum {
		have, need = holders, r.W
	}
	f.err = (&Error{v.ReadError(have, need)})
	if r.tooMuch {
		f.err = errFetched
	}
	if !f.damaged && !r.uninformed && r.newer <= r.ring {
		r.c.failed(v)
	}
}

// failure returns the error of the first key that could not be read. A damaged copy that no quorum replaced is not a
// failure: the command is told of it.
func (r *reading) failure() error {
	for i := range r.found {
		if f := &r.found[i]; f.err != nil && !f.damaged {
			return f.err
		}
	}
	return nil
}

// startRead starts a command that changes nothing.
func (c *Coordinator) startRead(x *Call, r route) {
	r.askWitnesses(x)
	if !c.startQuickRead(x, r) {
		c.startGeneralRead(x, r)
	}
}

func (c *Coordinator) startGeneralRead(x *Call, r route) {
	c.counts.Reads.Add(1)
	x.Txn.TouchNow()
	now := x.Txn.Now()
	witnessed, weak := r.needsWitnesses(x), r.weak()
	r.readAfterWrites(ownKeys(x.Txn), now, func(r result, err error) {
		switch {
		case r.logged && !x.beside:
			err = errLogged
		case r.logged && err == nil:
			var logged []record.Value
			logged, err = r.ownLogged(r.keys)
			r.show(logged)
		case err != nil && err != errWaiting && witnessed && weak && !x.Collections && !x.beside:
			err = errLogged // without a majority it comes back, and then needs only R owners
		}
		if err == nil && witnessed {
			err = r.unwitnessed(x, now)
		}
		if err == nil {
			err = r.uncertain(now)
		}
		if err == nil {
			_, err = x.decide(r.found) // it changes nothing
		}
		switch {
		case err == errLogged:
			c.startLogged(x)
		case err != nil:
			x.Txn.Finish(err, 0, 0)
		default:
			x.Txn.Finish(nil, r.pos, 0)
		}
	})
}

// readAfterWrites reads keys after the earlier writes of them, and calls f in the task that has read them.
func (r route) readAfterWrites(keys []engine.Key, now int64, f func(result, error)) {
	if !r.c.queues.behind(keys, func() {
		r.c.runInline(func(t task.Tasks) {
			r.tasks = t
			f(r.read(keys, now))
		})
	}) {
		f(result{found: make([]found, len(keys))}, errWaiting)
	}
}
