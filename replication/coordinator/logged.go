package coordinator

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
)

// Read-modify-write commands go through the log of their slot (package exact), and so do all commands on keys
// that are there already. Plain reads and writes find that out on their way: each replica says whether it has the key
// in its log. A read then starts again in the log. A write that has reached replicas is completed as a plain one, and
// then has the leader take its value into the log.

// These are those of package exact.
type (
	Command = exact.Command
	Batch   = exact.Batch
)

// ErrElsewhere ends a Call with a Batch that has had no effect, and that its sender must have run elsewhere.
var ErrElsewhere = exact.ErrElsewhere

// ErrSpread has the text of the error for a key of a database that has been spread: see replica.ErrSpread.
var ErrSpread = &Error{exact.ErrSpread.Text}

var (
	errLogged     = errors.New("coordinator: the command must go through the log")
	errNoLog      = &Error{"ERR this node has only strings in database 0"}
	errCollection = &Error{"WRONGTYPE Operation against a key holding the wrong kind of value"}
	errDatabase   = &Error{"ERR only keys of database 0 can have several values"}
	errUnsynced   = &Error{"NOQUORUM the value is stored, but the key's leader has not confirmed it; it may still take effect"}
)

// IsTooLarge reports whether a call has failed because its changes do not fit into one write of the log.
func IsTooLarge(err error) bool {
	e, ok := err.(*Error)
	return ok && e.Text == exact.ErrTooLarge.Text
}

// needsLog reports whether a call goes to the log at once.
func (c *Coordinator) needsLog(x *Call) bool {
	t := x.Txn
	for i := range t.Len() {
		if _, database := t.HashAt(i); database != 0 {
			return true
		}
	}
	looks := x.Looks || t.Writes() && !x.Overwrite && !x.Frees
	return x.Collections && (t.Writes() || x.Looks) || looks && c.o.Log != nil && c.o.Log.TakesStrings()
}

// follows reports whether a write of some keys must go to the log, because an earlier one is on its way there.
func (c *Coordinator) follows(keys []engine.Key) bool {
	for i := range keys {
		if c.o.Log != nil && c.o.Log.Writes(&keys[i]) {
			return true
		}
	}
	return false
}

// refused reports whether a batch must go elsewhere. Its plain writes must not overtake the refused jobs, so they follow these
// into the log. It must be called after follows, because a job may be refused and end at any time. b may be nil.
func refused(b *Batch) bool { return b != nil && b.Refused() }

// startLogged gives a call to the log.
func (c *Coordinator) startLogged(x *Call) {
	switch {
	case c.o.Log == nil:
		x.Txn.Finish(errNoLog, 0, 0)
		return
	case x.beside:
		x.Txn.Finish(c.fromLog(exact.ErrNoMajority), 0, 0)
		return
	}
	c.o.Log.Do(c.jobOf(x))
}

// jobOf returns the job of a call.
func (c *Coordinator) jobOf(x *Call) *exact.Job {
	x.c = c
	if x.Txn.Writes() {
		x.number = x.enter()
	}
	x.job = exact.Job{Txn: x.Txn, Step: x.Step, Command: x.Command, Batch: x.Batch, End: (*loggedCall)(x), Separate: x.Separate,
		AnySlots: x.AnySlots, Receipt: x.receipt}
	x.job.Recoverable = x.Recoverable && x.Batch == nil && (c.needsLog(x) || !x.Txn.InOneSlot())
	return &x.job
}

// loggedCall is a Call in the log.
type loggedCall Call

// Ended implements exact.Ender.
func (y *loggedCall) Ended(err error) {
	x := (*Call)(y)
	c, j, t := x.c, &x.job, x.Txn
	if t.Writes() && x.Written != nil {
		if slot := t.SlotAt(0); err == nil && j.Wrote {
			a := c.inLog(slot, x.number, t.Pos(), j.Copies)
			a.slots = t.ChangedSlots()
			x.Written.wrote(a)
		}
		x.Written.leave()
	}
	if err == exact.ErrNoMajority && c.mayDoWithout(x) {
		x.beside = true
		c.Start(x)
		return
	}
	j.Finish(c.fromLog(err))
}

// inLog returns what Written needs of a write to the log of a slot.
func (c *Coordinator) inLog(slot uint16, number uint64, pos engine.Position, copies int) acknowledged {
	need := len((*c.members.Load()).Owners(slot))/2 + 1
	return acknowledged{number: number, pos: pos, others: copies, need: need, log: c.o.Log, slot: slot}
}

// lenient reports whether plain reads and writes of logged keys go on without a majority.
func (r *route) lenient() bool { return r.c.o.Sloppy || r.weak() }

// weak reports whether writes need no majority, so that they may conflict in any case.
func (r *route) weak() bool { return 2*r.W <= len(r.owners) }

// mayDoWithout reports whether a call may go on without the log, because that has no majority.
func (c *Coordinator) mayDoWithout(x *Call) bool {
	t := x.Txn
	r, err := c.routeOf(t.SlotAt(0), x.Quorum, true)
	if err != nil || x.Collections || t.KeyAt(0).Space != 0 || x.Batch != nil || !t.InOneSlot() {
		return false
	}
	return r.weak() || r.lenient() && (x.Overwrite || !t.Writes() && !x.readsExactly())
}

// fromLog converts and counts an error of the log.
func (c *Coordinator) fromLog(err error) error {
	reply, ok := err.(interface{ Reply() string })
	_, converted := err.(*Error)
	switch {
	case !ok || converted:
		return err
	case err == exact.ErrInDoubt:
		c.counts.NoQuorum.Add(1)
	case err == exact.ErrNoMajority:
		c.counts.ClusterDown.Add(1)
	}
	return &Error{reply.Reply()}
}

// ReadPlain reads plain records for the log: see exact.Options.Read.
func (c *Coordinator) ReadPlain(t task.Tasks, keys []engine.Key, strict bool) ([]record.Versioned, error) {
	r, err := c.routeOf(keys[0].Slot, Quorum{}, true)
	if err != nil {
		return nil, toLog(err)
	}
	r.tasks = t
	found, err := r.covering().read(keys, c.milli())
	if err != nil {
		return nil, toLog(err)
	}
	records := make([]record.Versioned, len(keys))
	for i := range records {
		switch f := &found.found[i]; {
		case f.damaged:
			return nil, toLog(f.err)
		case strict && f.current < found.R:
			return nil, exact.ErrNoMajority
		default:
			records[i] = f.record
		}
	}
	return records, nil
}

// toLog converts the error of a read. The command that waits for it has had no effect.
func toLog(err error) error {
	if _, ok := errors.AsType[*Error](err); ok {
		return exact.ErrNoMajority
	}
	return err
}

// hear notes what a replica that has stored the write says about the log.
func (w *overwrite) hear(a *writeReply) {
	w.heardFrom(a.Target.Node, a.answer.Unsure)
	for i := range a.answer.Held {
		w.logged = w.logged || a.answer.Held[i].Logged
	}
}

// unsure returns WriteAnswer.Unsure for this node.
func (c *Coordinator) unsure() bool { return c.status.Unsure() || c.status.Lost() }

func (w *overwrite) heardFrom(n Node, unsure bool) {
	switch {
	case !slices.Contains(w.owners, n) || slices.Contains(w.sure, n) || slices.Contains(w.unsure, n):
	case unsure:
		w.unsure = append(w.unsure, n)
	default:
		w.sure = append(w.sure, n)
	}
}

// mayBeLogged reports whether a key may be logged although no replica has said so. That is so if a majority may consist
// of owners that have forgotten it, and of others that have not answered.
func (w *overwrite) mayBeLogged() bool {
	var sure, unsure int
	for _, n := range w.owners {
		if slices.Contains(w.sure, n) {
			sure++
		} else if slices.Contains(w.unsure, n) {
			unsure++
		}
	}
	return !w.logged && unsure > 0 && !w.weak() && 2*sure < len(w.owners) && sure+unsure < len(w.owners)
}

// syncs reports whether the log must take the values of keys that are there.
func (w *overwrite) syncs() bool { return !w.beside && !w.clears }

// sync has the leader take the values of a write into the log, if a replica has said that a key is there.
func (w *overwrite) sync() error {
	if !w.syncs() {
		return nil
	}
	for w.mayBeLogged() && w.calls.Open() > 0 {
		if a := w.calls.Next(); (w.count(a) || w.replaced == len(w.records)) && a.outcome == quorum.OK {
			w.hear(a)
		}
	}
	if w.mayBeLogged() && !w.lenient() {
		w.c.counts.NoQuorum.Add(1)
		return errUnsynced
	}
	if !w.logged {
		return nil
	}
	_, err := task.Await(context.Background(), w.tasks, func(done func(struct{}, error)) {
		w.c.o.Log.Sync(keysOf(w.records), w.replaces, func(err error) { done(struct{}{}, err) })
	})
	if err == nil || err == exact.ErrNoMajority && w.lenient() {
		return nil
	}
	w.c.counts.NoQuorum.Add(1)
	return errUnsynced
}

// ownLogged returns this node's copies of the logged values of some keys. It fails if one of them is a collection, with
// which nothing can be done without a majority.
func (r *route) ownLogged(keys []engine.Key) ([]record.Value, error) {
	values, err := task.Await(context.Background(), r.tasks, func(done func([]record.Value, error)) {
		r.c.store.Logged().Look(keys, r.c.milli(), done)
	})
	if slices.ContainsFunc(values, func(v record.Value) bool { return v.Type != record.String }) {
		err = r.c.fromLog(exact.ErrNoMajority)
	}
	return values, err
}

// show adds the logged strings to the records that were found.
func (r *result) show(logged []record.Value) {
	for i, v := range logged {
		w := &r.found[i].record
		at, known := slices.BinarySearchFunc(w.Values, v.Dot, func(x record.Value, d record.Dot) int { return d.Compare(x.Dot) })
		if v.Dot.HLC != 0 && v.Type == record.String && !known {
			w.Vector, w.Values = w.Vector.Union(record.Vector{v.Dot}), slices.Insert(slices.Clone(w.Values), at, v)
		}
	}
}

// withLogged reads a logged key again, and returns its value in the log, too.
func (r *result) withLogged() (_ result, logged record.Value, err error) {
	values, err := task.Await(context.Background(), r.tasks, func(done func([]record.Value, error)) {
		r.c.o.Log.Look(r.keys, done)
	})
	if err == exact.ErrNoMajority && r.lenient() {
		values, err = r.ownLogged(r.keys)
	}
	if err != nil {
		return *r, logged, r.c.fromLog(err)
	}
	again, err := r.route.read(r.keys, r.c.milli()) // the leader may have taken its value into the log
	if err == nil {
		again.show(values)
	}
	return again, values[0], err
}

// Logs reports whether the logs are in use. Until then there are only plain strings.
func (c *Coordinator) Logs() bool { return c.o.Log != nil && c.o.Log.On() }

// Prefetch announces the keys of the next calls.
func (c *Coordinator) Prefetch(keys []engine.Key) {
	if c.Logs() {
		c.o.Log.Prefetch(keys)
	}
}

// Evict deletes logged keys of one slot, and returns their number.
func (c *Coordinator) Evict(keys []engine.Key, done func(int, error)) { c.o.Log.Delete(keys, done) }

// ClearDatabase deletes all keys of a database other than 0, as Clear does.
func (c *Coordinator) ClearDatabase(d uint8) (int64, error) {
	if c.o.Log == nil {
		return 0, nil
	}
	n, err := c.o.Log.Clear(replica.KeyIn(d, nil).Slot, d)
	return n, c.fromLog(err)
}

// ClearSpread deletes the keys that a spread database has in some slots, which must be in ascending order.
func (c *Coordinator) ClearSpread(database uint8, slots []uint16) (int64, error) {
	return c.clearLogged(database, slots)
}

// clearLogged deletes the logged keys that a database has in some slots.
func (c *Coordinator) clearLogged(database uint8, slots []uint16) (n int64, err error) {
	if c.o.Log == nil || !c.o.Log.TakesStrings() {
		return 0, nil
	}
	for _, slot := range slots { // owners that cannot be reached may have a log that this node has missed
		if r, err := c.routeOf(slot, Quorum{}, false); err == nil && !r.weak() && !c.o.Log.Reaches(slot) {
			return 0, c.fromLog(exact.ErrNoMajority)
		}
	}
	if err := c.o.Log.Discover(slots); err != nil {
		return 0, c.fromLog(err)
	}
	var deleted atomic.Int64
	err = task.Each(context.Background(), c.o.Tasks, clearAhead, slots, func(_ context.Context, slot uint16) error {
		n, err := c.o.Log.Clear(slot, database)
		deleted.Add(n)
		return err
	})
	return deleted.Load(), c.fromLog(err)
}
