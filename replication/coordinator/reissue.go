package coordinator

import (
	"context"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
)

// reissue gives the records a greater dot than everything that this node holds and that replies have reported, and
// returns to which replicas to send them. It acquires the keys for this, because a conditional command that has
// acquired them may be about to store its outcome.
func (w *overwrite) reissue(sends []quorum.Effect) ([]quorum.Effect, error) {
	w.c.counts.Reissues.Add(1)
	w.dirty = nil
	w.copies.again()
	keys := keysOf(w.records)
	if !w.acquire(keys) {
		return nil, w.unmet(0)
	}
	pass, ok := w.c.store.RingGate().Enter(w.ring)
	for ; !ok; pass, ok = w.c.store.RingGate().Enter(w.ring) {
		next, err := w.reroute(w.newest(), false)
		if err != nil {
			return nil, w.unmet(0)
		}
		w.route = next
		sends = w.chooseTargets()
	}
	w.since = w.c.o.Ages()
	pos, err := w.c.local(w.tasks, replica.Write, keys, w.renewRecords)
	pass.Leave()
	w.pos = max(w.pos, pos)
	if err != nil {
		return nil, w.c.inDoubt(err) // other nodes have the previous version of the write
	}
	return sends, nil
}

// unread reports whether no read has returned the write, and none will. The owners that count for reads have reported
// something greater, but others have not: emptied ones, or those of the next ring. These may have begun to count since,
// for example while this process was paused.
//
// A read first brings the greater records to W owners of each ring. If the others do not count even after that, no reader
// has had them to itself.
func (w *overwrite) unread() bool {
	keys := keysOf(w.records)
	if !w.outranked(keys) || w.second != nil && !w.outranked(keys) { // the second read shows that the change goes on
		return false
	}
	return !slices.ContainsFunc(w.unsure, func(n Node) bool { return w.mayBeCurrent(n, keys[:1]) })
}

// outranked reads the keys by the write's ring, and reports whether what the write has met still takes precedence.
func (w *overwrite) outranked(keys []engine.Key) bool {
	r, err := w.covering().read(keys, w.c.milli())
	if err != nil || r.ring != w.ring || r.logged && w.syncs() {
		return false
	}
	for j, y := range w.changes {
		if len(y.seen) > 0 && r.found[j].record.Shows(y.dot) {
			return false
		}
	}
	return true
}

// mayBeCurrent reports whether an owner says that it is current, or does not answer.
func (w *overwrite) mayBeCurrent(n Node, keys []engine.Key) bool {
	if n == w.self {
		return w.c.status.Current()
	}
	a, err := task.Await(context.Background(), w.tasks, func(done func(HashAnswer, error)) {
		w.c.o.Peers.Hash(n, w.ring, keys, done)
	})
	return err != nil || a.Current
}

// renewRecords makes new records for all changes, except where a later write of this node has replaced this one.
func (w *overwrite) renewRecords(x *replica.Records) {
	x.Origin = w.origin
	w.records, w.replaced = slices.Clone(w.records), 0 // earlier sightings refer to the previous ones
	for j := range w.changes {
		y, r := &w.changes[j], &w.records[j].Versioned
		old, err := x.Versioned(j)
		w.logged = w.logged || x.Logged(j)
		if err != nil {
			old = &record.Versioned{}
		}
		// If W is more than a majority, the log may have taken the value without the replicas that have asked for this.
		if x.Logged(j) && w.syncs() && w.W > len(w.owners)/2+1 {
			w.replaced++
			continue
		}
		if err == nil && y.replacedBy(old) {
			*r = cloned(old)
			y.dot = slices.MaxFunc(old.Vector, record.Dot.Compare)
			w.replaced++
			continue
		}
		// The new record replaces all values, so the old ones are not needed.
		seen := record.Versioned{Vector: old.Vector.Union(y.seen)}
		y.own = w.c.dot(w.slot, seen.Floor(nil))
		y.dot = y.own
		*r = y.apply(&seen, y.dot)
		x.Put(j, r)
	}
}

// replacedBy reports whether a later write of this node, which has seen this one, has taken its place in record w. That
// write then has to be reissued if necessary. Reissuing this one would undo the later one.
func (y *change) replacedBy(w *record.Versioned) bool {
	for i := range w.Values {
		d := w.Values[i].Dot
		if d == y.dot {
			return false
		}
		if d.Actor == y.dot.Actor && d.HLC > y.dot.HLC {
			return true
		}
	}
	return !y.deletes && w.Vector.Has(y.dot)
}

// settle ends a write that W replicas hold, or whose successor they hold, although it is not clear yet whether the
// write is complete:
//
//   - Too many replicas reported greater dots. Perhaps a later write of this node only arrived there first.
//   - A later write of this node replaced this one before it could be reissued. The later write has to be reissued
//     itself before it takes precedence over what this one has met.
//
// settle asks a quorum for the current records. If these hold something greater that was not complete when this write
// began, this write came before it, and is complete. That is so if more than N−W owners lacked the greater write when
// they were first heard. If a later write of this node still has to be reissued, settle waits for it first. Otherwise a
// reader could spread that write, and then it could not be reissued any more.
func (w *overwrite) settle(copies int) error {
	keys := keysOf(w.records)
	for checks := 0; ; checks++ {
		waits := false
		_, err := w.c.local(w.tasks, replica.Read, keys, func(x *replica.Records) { waits = w.successorWaits(x) })
		if err != nil || waits && checks == maxChecks || w.away && !w.standsIn() {
			return w.unmet(copies)
		}
		if !waits {
			break
		}
		_ = task.Pause(context.Background(), w.tasks, checkPause)
		w.takeReady()
	}
	some := w.covering()
	if w.isComplete(some, keys) {
		return nil
	}
	all := some
	all.R = len(w.owners) // one of the other owners may have a deletion of what is greater
	if all.R > some.R && w.isComplete(all, keys) {
		return nil
	}
	return w.unmet(copies)
}

// isComplete reads the keys by a route, and reports whether the write precedes what is found.
func (w *overwrite) isComplete(by route, keys []engine.Key) bool {
	r, err := by.read(keys, w.c.milli())
	w.takeReady()
	if err != nil {
		return false
	}
	w.pos, w.logged = max(w.pos, r.pos), w.logged || r.logged
	for j := range w.changes {
		if !w.precedes(j, &r.found[j].record) {
			return false
		}
	}
	return true
}

// takeReady takes the replies that have arrived, because they may be further sightings.
func (w *overwrite) takeReady() {
	for reply, ok := w.calls.Ready(); ok; reply, ok = w.calls.Ready() {
		w.take(reply)
	}
}

// successorWaits reports whether a later write of this node still has to be reissued, as far as this node's records
// show.
func (w *overwrite) successorWaits(x *replica.Records) bool {
	for j := range w.changes {
		y := &w.changes[j]
		r, err := x.Versioned(j)
		if err != nil {
			r = &record.Versioned{}
		}
		later := func(v record.Value) bool { return v.Dot.Actor == y.own.Actor && v.Dot.HLC > y.own.HLC }
		if slices.ContainsFunc(r.Values, later) && !(w.precedes(j, r) && r.Vector.Covers(y.seen)) {
			return true
		}
	}
	return false
}

// precedes reports whether the value of r, the record of change j, is this write itself, a later write of this node, or
// a write that was not complete when this one began.
func (w *overwrite) precedes(j int, r *record.Versioned) bool {
	own := w.changes[j].own
	d := own
	switch {
	case !r.Vector.Has(own):
		return false
	case w.logged && !w.clears: // the log has removed the values that it has taken
		for _, x := range r.Vector {
			if x.Actor != exact.Mover && x.Compare(d) > 0 {
				d = x
			}
		}
	case len(r.Values) > 0:
		d = r.Values[0].Dot
	}
	if d.Actor == own.Actor && d.HLC >= own.HLC {
		return true
	}
	return d.Compare(own) > 0 && w.lacked(j, d) > len(w.owners)-min(w.W, w.c.o.W)
}

// sighting is what an owner had seen of the changed keys at one moment since the write began: at most the vectors of
// the records, and what it reported in held.
type sighting struct {
	node    Node
	records []Entry
	held    []HeldAnswer // nil: this node's own records, which held nothing else
}

// lacked returns the number of owners that had not seen d, a greater write than change j, at some moment since this
// write began. If they are more than N−W, d was on fewer than W owners then. An owner that may have forgotten d does not
// count.
func (w *overwrite) lacked(j int, d record.Dot) (n int) {
	for _, owner := range w.owners {
		if !slices.Contains(w.unsure, owner) && slices.ContainsFunc(w.sightings, func(s sighting) bool {
			return s.node == owner && !s.records[j].Versioned.Vector.Has(d) &&
				(s.held == nil || !s.held[j].Vector.Has(d))
		}) {
			n++
		}
	}
	return n
}
