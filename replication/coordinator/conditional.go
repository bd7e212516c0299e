package coordinator

import (
	"context"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
)

// maxTries is how often a conditional command reads and decides: with the pauses between, for half a second or so.
const maxTries = 30

// conditional is a command whose result depends on the old values. It holds its keys on this node until it
// ends. Replicas notice writes of other nodes: they reject a record that does not cover theirs.
type conditional struct {
	operation
	call   *Call
	checks []Check // the keys that the step does not change
	err    error   // of this node's engine
}

func (c *Coordinator) startConditional(x *Call, r route) {
	c.counts.Conditionals.Add(1)
	x.Txn.TouchNow()
	d := &conditional{operation: operation{route: r, keys: ownKeys(x.Txn)}, call: x}
	d.start(x, d.run)
}

// run reads and decides until the replicas accept the outcome.
func (d *conditional) run() error {
	for tries := 1; ; tries++ {
		r, err := d.decide()
		if err != nil || len(d.records) == 0 {
			return err
		}
		d.c.queues.decides(d.ticket, true)
		retry, err := d.overtaken(&r)
		if err == nil && !retry {
			retry, err = d.send()
		}
		if !retry {
			return err
		}
		d.c.queues.decides(d.ticket, false)
		if tries == maxTries {
			d.c.failed(quorum.Retry)
			return errGaveUp
		}
		d.c.counts.Retries.Add(1)
		pause := time.Millisecond + time.Duration(d.c.o.Random(2*int64(tries)*int64(time.Millisecond)))
		_ = task.Pause(context.Background(), d.tasks, pause)
	}
}

// decide reads the keys, and runs the command's step over the result.
func (d *conditional) decide() (result, error) {
	d.records, d.checks = nil, nil
	hlc := d.c.dot(d.slot, 0).HLC // from before the read
	now := d.call.Txn.Now()
	r, err := d.covering().read(d.keys, now)
	switch {
	case (r.logged || d.c.follows(d.keys)) && d.call.Frees: // its logged value is evicted by itself
		return r, err
	case r.logged || d.c.follows(d.keys):
		return r, errLogged
	case err != nil:
		return r, err
	}
	d.route, d.since, d.pos = r.route, r.since, r.pos
	d.call.Txn.Begin(d.call.Step)
	changes, err := d.call.decide(r.found)
	if err != nil {
		return r, err
	}
	nothing := func(y change) bool {
		f := &r.found[y.key]
		return y.deletes && !f.damaged && f.record.Reapable(now) && (!d.call.Frees || len(f.record.Values) == 0)
	}
	changes = slices.DeleteFunc(changes, nothing)
	if len(changes) == 0 && d.c.o.Log != nil && !d.weak() && !d.call.Frees { // the others may have switched the logs on
		if err := r.unwitnessed(d.call, now); err != nil {
			return r, err
		}
	}
	if len(changes) == 0 {
		return r, r.uncertain(now)
	}
	// The other keys must still be as they were read: an EXEC has watched them, or the outcome depends on them.
	for i, key := range d.keys {
		if !slices.ContainsFunc(changes, func(y change) bool { return y.key == i }) {
			d.checks = append(d.checks, Check{key, slices.Clone(r.found[i].record.Vector)})
		}
	}
	return r, d.makeRecords(changes, r.found, hlc)
}

// overtaken reports whether this node has accepted something since the keys were read. Then no replica has the outcome
// of this command yet, and it decides again. (From now on, this node rejects conditional writes of other nodes to the
// keys. Without both, two nodes could accept each other's outcome and reject their own, and neither would get W
// acceptances.)
func (d *conditional) overtaken(r *result) (yes bool, err error) {
	_, err = d.c.local(d.tasks, replica.MetaOnly, d.keys, func(x *replica.Records) {
		for i := range d.keys {
			f, h := &r.found[i], x.Hash(i) // 0 also for a damaged one
			yes = yes || h != 0 && h != f.record.Vector.Hash() && h != f.own
		}
	})
	return yes, err
}

// send sends the records until the outcome is known. If it returns retry, no replica has accepted them.
func (d *conditional) send() (retry bool, err error) {
	for sent := false; ; sent = true {
		v, accepted := d.exchange(sent)
		switch {
		case v == quorum.Met:
			return false, nil
		case d.newer > d.ring && d.restarts < maxRestarts && (v == quorum.NoQuorum || d.err == nil):
		case v != quorum.NoQuorum && d.err != nil: // otherwise other nodes may have the records
			return false, d.err
		case v == quorum.Retry:
			return true, nil
		default:
			return false, d.unmet(v, accepted)
		}
		// A newer ring is in use. If no replica has the records, the command decides again. If some have them, or may
		// have them, the same records are sent again: those replicas accept them, and so do all that hold nothing else.
		// That is so even if this node does not own the slot any more, because the command could take effect twice if
		// another node decided it again.
		d.c.queues.decides(d.ticket, false) // other nodes need not wait as long
		next, err := d.reroute(d.newer, v != quorum.NoQuorum)
		switch {
		case err != nil && v == quorum.NoQuorum:
			return false, d.unmet(v, accepted)
		case err != nil:
			return false, err
		}
		d.route = next
		if v != quorum.NoQuorum {
			return true, nil
		}
		d.c.queues.decides(d.ticket, true)
	}
}

func (d *conditional) unmet(v quorum.Verdict, accepted int) error {
	d.c.failed(v)
	return &Error{v.Error(accepted, d.W)}
}

// exchange sends the records to the replicas once. sent says that some may have accepted them before.
func (d *conditional) exchange(sent bool) (v quorum.Verdict, accepted int) {
	others := slices.DeleteFunc(d.targets(), func(t quorum.Target) bool { return t.Node == d.self })
	request := &WriteRequest{Ring: d.ring, Since: d.since, Conditional: true, Records: d.records, Checks: d.checks}
	d.copies.again()
	q, effects := quorum.NewConditional(quorum.ConditionalOptions{
		N: len(d.owners), W: d.W, Lenient: d.c.o.Sloppy, SelfWeak: d.c.status.Lost(),
		NSecond: len(d.second), Self: quorum.CountIn(!d.away, slices.Contains(d.second, d.self)), Sent: sent,
	}, others)
	for {
		for i := 0; i < len(effects); i++ {
			switch e := effects[i]; e.Kind {
			case quorum.Send:
				d.sendTo(e, request)
			case quorum.ApplyLocal:
				effects = append(effects, q.Local(d.storeHere())...)
			case quorum.MergeLocal:
				d.mergeHere()
			}
		}
		v, accepted = q.Verdict()
		if v != quorum.Pending {
			return v, accepted
		}
		effects = nil
		if reply := d.calls.Next(); d.count(reply) {
			effects = q.Reply(reply.Target.Node, reply.outcome)
		}
	}
}

// storeHere stores the records here if they cover what is here, and reports whether they do.
func (d *conditional) storeHere() (accepted bool) {
	var keys []engine.Key
	var seen []record.Vector
	for i := range d.records {
		keys, seen = append(keys, d.records[i].Key), append(seen, d.records[i].Versioned.Vector)
	}
	for _, x := range d.checks {
		keys, seen = append(keys, x.Key), append(seen, x.Vector)
	}
	pass, ok := d.c.store.RingGate().Enter(d.ring)
	if !ok {
		d.newer = max(d.newer, d.newest())
		return false
	}
	d.pos, d.err = d.c.local(d.tasks, replica.Write, keys, func(x *replica.Records) {
		accepted, x.Origin = !d.c.old(d.since), d.origin
		for i, seen := range seen {
			w, err := x.Versioned(i)
			accepted = accepted && !x.Logged(i) && (err != nil || w.Accepts(seen))
		}
		for i := range d.records {
			if accepted {
				x.Put(i, &d.records[i].Versioned)
			}
		}
	})
	pass.Leave()
	return accepted && d.err == nil
}

// mergeHere merges the records into what is here, because other replicas have accepted them.
func (d *conditional) mergeHere() {
	pos, err := task.Await(context.Background(), d.tasks, func(done func(engine.Position, error)) {
		d.c.merge(d.records, d.since, func(_ []HeldAnswer, pos engine.Position, err error) { done(pos, err) })
	})
	d.pos = max(d.pos, pos)
	if err != nil {
		d.err = err
	}
	if err == ErrTooOld {
		d.c.store.NewActor() // the present actor must not write again without having seen what it has written
	}
}
