package coordinator

import (
	"cmp"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
)

// overwrite is a plain write: its outcome does not depend on the old values. It is made over what this node holds, or
// over what a quorum read has found:
//
//	with the keys acquired: store the records here, send them to all replicas
//	until W replicas hold them, and nothing greater:
//		take a reply
//		if too many replicas hold greater dots: acquire the keys, reissue the records with a greater dot, send them
//		if replicas use a newer ring: wait for it, send the records to its replicas
//
// Only the first of these steps may fail with an error which says that nothing was written.
type overwrite struct {
	operation
	readFirst bool    // a quorum read precedes the write
	read      []found // its result, or nil; then the records are never reissued
	// decide returns what to do with which keys, given their records. An error ends the write before anything is
	// stored.
	decide  func(old []found) ([]change, error)
	changes []change // parallel to records
	err     error    // of decide
	stored  bool     // the records are stored here, and perhaps elsewhere

	batch        *Batch     // in which another node has sent it; may be nil
	diverts      bool       // it goes to the log instead if a key is there
	beside       bool       // it stays beside the log, because that has no majority
	clears       bool       // it belongs to a Clear, which deletes the logged values by itself
	logged       bool       // a replica has a key in its log
	replaces     record.HLC // the version of the logged value that it deletes
	sure, unsure []Node     // owners that have replied: see WriteAnswer.Unsure

	q         *quorum.Write
	dirty     []Node // replicas that held greater dots when the records arrived
	sightings []sighting
	replaced  int // records that a later write of this node replaced before they could be reissued
}

// startWrite starts a plain write.
func (c *Coordinator) startWrite(x *Call, r route) {
	if !c.startQuickWrite(x, r) {
		c.counts.Writes.Add(1)
		x.Txn.TouchNow()
		w := newOverwrite(r, ownKeys(x.Txn), x.decide)
		w.diverts, w.beside = !x.beside, x.beside
		w.batch = x.Batch
		w.start(x, w.run)
	}
}

func newOverwrite(r route, keys []engine.Key, decide func(old []found) ([]change, error)) *overwrite {
	return &overwrite{operation: operation{route: r, keys: keys}, decide: decide}
}

// run carries out the write, and returns as soon as the outcome is known. If the records are not stored yet, the write
// must have acquired its keys.
func (w *overwrite) run() error {
	var sends []quorum.Effect
	if w.stored {
		sends = w.chooseTargets()
	} else {
		var err error
		sends, err = w.store()
		if err != nil || len(w.records) == 0 {
			return err
		}
	}
	w.stored = true
	if err := w.complete(sends); err != nil {
		return err
	}
	return w.sync()
}

// runAlone carries out a write that is not the last step of a command: it acquires the keys, and counts the
// write.
func (w *overwrite) runAlone(written *Written) error {
	w.c.counts.Writes.Add(1)
	w.runIn(w.tasks)
	w.copies.enter(written)
	err := error(errWaiting)
	if w.acquire(w.keys) {
		err = w.run()
		w.release()
	}
	w.copies.answer(err == nil && len(w.records) > 0, w.elsewhere(), w.pos)
	return err
}

// store stores the records here, and returns to which replicas to send them.
func (w *overwrite) store() ([]quorum.Effect, error) {
	if w.diverts && (w.c.follows(w.keys) || refused(w.batch)) {
		return nil, errLogged
	}
	if w.beside {
		if _, err := w.ownLogged(w.keys); err != nil {
			return nil, err
		}
	}
	for {
		if w.read == nil && (w.readFirst || 2*w.W <= len(w.owners)) {
			r, err := w.route.read(w.keys, w.c.milli())
			if err != nil {
				return nil, err
			}
			w.route, w.read, w.since = r.route, r.found, r.since
		}
		sends := w.chooseTargets()
		if v, reachable := w.q.Verdict(); v == quorum.ClusterDown {
			w.c.failed(v)
			return nil, &Error{v.Error(reachable, w.W)}
		}
		if pass, ok := w.c.store.RingGate().Enter(w.ring); ok {
			pos, err := w.c.local(w.tasks, replica.Write, w.keys, w.decideHere)
			pass.Leave()
			w.pos = pos
			return sends, cmp.Or(w.err, err)
		}
		var err error
		w.route, err = w.reroute(w.newest(), true)
		if err != nil {
			return nil, err
		}
	}
}

// chooseTargets starts a new count of replies, from the replicas of the current route.
func (w *overwrite) chooseTargets() []quorum.Effect {
	w.copies.again()
	targets := w.targets()
	spares := func() []Node { return w.spares(targets) }
	o := quorum.WriteOptions{W: w.W, Two: w.second != nil, Once: w.read != nil, Spares: spares}
	q, sends := quorum.NewWrite(o, targets)
	w.q = q
	return sends
}

// decideHere decides over this node's records, and stores the new ones.
func (w *overwrite) decideHere(x *replica.Records) {
	w.records, w.err, x.Origin = nil, nil, w.origin
	if w.read == nil {
		w.since = w.c.o.Ages()
	} else if w.c.old(w.since) {
		w.err = errLate
		return
	}
	old := make([]found, len(w.keys))
	for i := range old {
		w.logged = w.logged || x.Logged(i)
		if w.logged && w.diverts {
			w.err = errLogged
			return
		}
		if v, err := x.Versioned(i); err != nil {
			old[i].damaged = true
		} else {
			old[i].record = *v
		}
		if w.read != nil {
			old[i].record = record.Merge(&old[i].record, &w.read[i].record)
		}
	}
	w.changes, w.err = w.decide(old)
	if w.err != nil || len(w.changes) == 0 {
		return
	}
	w.err = w.makeRecords(w.changes, old, 0)
	if w.err != nil {
		return
	}
	for j, y := range w.changes {
		x.Put(y.key, &w.records[j].Versioned)
	}
	w.sightings = []sighting{{w.self, w.records, nil}}
	w.heardFrom(w.self, w.c.unsure() || slices.ContainsFunc(old, func(f found) bool { return f.damaged }))
}

// complete sends the records until the outcome of the write is known.
func (w *overwrite) complete(effects []quorum.Effect) error {
	for {
		if len(effects) > 0 && effects[0].Kind == quorum.Reissue {
			if effects[0].Verify && !w.clears && !w.unread() {
				return w.settle(w.W)
			}
			var err error
			effects, err = w.reissue(effects[1:])
			if err != nil {
				return err
			}
		}
		if w.replaced == len(w.records) { // if they were sent, the later write could not be reissued any more
			w.release()
			return w.settle(w.W)
		}
		effects = w.sendAll(effects)
		w.release() // only now, so that a later write of the keys does not arrive before this one
		if len(effects) > 0 {
			continue
		}
		v, copies := w.q.Verdict()
		switch {
		case v == quorum.Pending:
			effects = w.take(w.calls.Next())
		case v == quorum.Met && w.replaced == 0:
			return nil
		case v != quorum.Met && w.newer > w.ring && w.restarts < maxRestarts:
			// The dots stay the same, so this is one write, whichever replicas hold it already. A node that does not
			// own the slot any more completes it too, because its copies may have been read.
			next, err := w.reroute(w.newer, false)
			if err != nil {
				return w.unmet(copies)
			}
			w.route = next
			effects = w.chooseTargets()
		case copies >= w.W:
			return w.settle(copies)
		default:
			return w.unmet(copies)
		}
	}
}

// unmet returns the error of a write that may still take effect.
func (w *overwrite) unmet(copies int) error {
	w.c.failed(quorum.NoQuorum)
	return &Error{quorum.NoQuorum.Error(copies, w.W)}
}

// sendAll sends the records as the effects say, and returns what follows from this node's own copy.
func (w *overwrite) sendAll(effects []quorum.Effect) (next []quorum.Effect) {
	request := &WriteRequest{Ring: w.ring, Since: w.since, Records: w.records}
	for _, e := range effects {
		switch {
		case e.Kind != quorum.Send:
		case e.Target.Node == w.self: // the records are stored here, over everything that was here
			next = w.q.Reply(quorum.WriteReply{Node: w.self, Round: e.Round, Unsure: slices.Contains(w.unsure, w.self)})
		default:
			w.sendTo(e, request)
		}
	}
	return next
}

// take passes a reply to the quorum's value, and returns what follows.
func (w *overwrite) take(a *writeReply) []quorum.Effect {
	if !w.count(a) {
		return nil
	}
	r := quorum.WriteReply{Node: a.Target.Node, Round: a.Round, Outcome: a.outcome, Known: true, Unsure: a.answer.Unsure}
	if a.outcome != quorum.OK {
		r.Up = w.c.state(r.Node) != quorum.Down
		if r.Up && a.Target.Owner() && a.outcome == quorum.Unknown && a.checks < maxChecks {
			w.checkLater(a)
			return nil
		}
		return w.q.Reply(r)
	}
	if slices.Contains(w.owners, r.Node) { // an owner in the second ring may not have received the slot's data yet
		w.sightings = append(w.sightings, sighting{r.Node, w.records, a.answer.Held})
	}
	w.hear(a)
	for j := range w.changes {
		y, held := &w.changes[j], &a.answer.Held[j]
		if quorum.Meets(y.dot, y.deletes, held.Unseen) {
			y.seen = y.seen.Union(held.Vector)
			r.Met, r.Known = true, r.Known && w.mayBeRead(held)
		}
	}
	// If the records arrive again by a newer ring, the replica knows them, but not from a reader.
	if r.Met && slices.Contains(w.dirty, r.Node) {
		r.Known = false
	} else if r.Met && !r.Known {
		w.dirty = append(w.dirty, r.Node)
	}
	return w.q.Reply(r)
}

// mayBeRead reports whether somebody may read the write although a replica holds something greater. The log of a slot
// takes any value that it has not seen, so a reissued write could take effect twice.
func (w *overwrite) mayBeRead(held *HeldAnswer) bool { return held.Known || held.Logged && w.syncs() }

// If a call to an owner ends without an answer, the write checks every checkPause whether that owner is down, maxChecks
// times. A broken connection is replaced at once, and a silent member is noticed after the node timeout. Mostly the
// other replicas complete the write first.
const (
	checkPause = 10 * time.Millisecond
	maxChecks  = 50
)

func (w *overwrite) checkLater(a *writeReply) {
	a.checks++
	w.calls.Start(func(done func(*writeReply)) { w.tasks.After(checkPause, func() { done(a) }) })
}
