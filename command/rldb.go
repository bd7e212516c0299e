package command

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// rldbRows returns the commands that show concurrent values. Writes that did not know of each other
// can leave several values in a key. Other commands resolve these by themselves.
func rldbRows() []row {
	const flags = wholeRecord | extension
	return []row{
		{name: "rldb.get", arity: 2, flags: flags | readonly | fast, access: "RO access", run: cmdRldbGet,
			since: "7.0.0", complexity: "O(N) with N values.", syntax: "key",
			summary: "Returns all values of a key, and the context that identifies them in RLDB.PUT and RLDB.DEL."},
		{name: "rldb.put", arity: -3, flags: flags | write | denyoom, access: "OW update", run: cmdRldbPut,
			since: "7.0.0", complexity: "O(1)",
			syntax:  "key value [CONTEXT=context] [expiration(" + datatype.ExpiryOptions + ")]",
			summary: "Replaces the values of a key that the context covers, and returns the new context."},
		{name: "rldb.del", arity: 4, flags: flags | write, access: "RW delete", run: cmdRldbDel,
			since: "7.0.0", complexity: "O(1)", syntax: "key CONTEXT=context",
			summary: "Deletes the values of a key that the context covers, and returns their number."},
		{name: "rldb.quorum", arity: -1, flags: noMulti | extension | loading | stale | fast | anywhere, run: cmdRldbQuorum,
			group: "connection", since: "7.0.0", complexity: "O(1)", cats: "connection",
			syntax:  "[r:integer w:integer]",
			summary: "Returns the quorums of reads and writes, or sets them for this connection."},
	}
}

const errContext = "ERR not a context: it must be what RLDB.GET or RLDB.PUT has answered, unchanged"

// recordCommand is a command on a whole record. It runs while the connection loop continues, and
// the client's next command waits for it. It has copies of its arguments, or keeps the session's
// input.
type recordCommand struct {
	call           call
	key            engine.Key
	later          *resp.Later
	kept           *resp.Kept
	began, endedAt time.Time
	changed        int64 // number of changed keys
}

// begin makes the command continue outside of the session's turn.
func (c *call) begin() *recordCommand {
	x := &recordCommand{call: *c, began: c.wk.now()}
	x.kept, _, x.call.Args = c.keepArgs(nil, nil)
	x.key = replica.KeyIn(c.Database, x.call.Args[1])
	x.later = c.s.Later(true)
	x.later.Then(x.finish)
	x.call.W = x.later.Writer()
	c.pending = true
	c.srv.inFlight.Add(1)
	return x
}

// follow returns the object that tracks the copies of the command's write, for WAIT.
func (c *call) follow() *coordinator.Written {
	if c.srv.coordinator == nil {
		return nil
	}
	return c.cl.writes()
}

// done replies an error or calls reply. It may run on any goroutine.
func (x *recordCommand) done(err error, reply func(w *resp.Writer)) {
	srv := x.call.srv
	if err != nil {
		x.call.Fail(srv.unmetIn(err, x.key.Slot, x.call.s.TLS()))
	} else {
		reply(x.call.W)
	}
	x.endedAt = time.Now()
	if x.kept != nil {
		x.kept.Release()
	}
	x.later.Done()
	srv.inFlight.Done()
}

// finish does the rest of the command in the session's turn.
func (x *recordCommand) finish() bool {
	wk := x.call.wk
	wk.begin()
	wk.changed += x.changed
	wk.executed(&x.call, x.endedAt.Sub(x.began), 0)
	if x.kept != nil {
		x.call.s.Forget(x.kept)
	}
	return true
}

func cmdRldbGet(c *call) {
	x := c.begin()
	if c.tracks {
		c.remember(x.key)
	}
	c.srv.records.Get(x.key, c.cl.quorum, func(got coordinator.Got) {
		x.done(got.Err, func(w *resp.Writer) { x.call.values(&got.Record) })
	})
}

// values replies a record: its context, and the values that have not expired. The first value is
// the one that GET returns.
func (c *call) values(of *record.Versioned) {
	values := arrayOf{}
	for i := range of.Values {
		v := &of.Values[i]
		if v.Expired(c.Now) {
			continue
		}
		ttl := int64(-1)
		if v.ExpireAt != 0 {
			ttl = v.ExpireAt - c.Now
		}
		values = append(values, mapOf{"value", v.Value, "crc32c", fmt.Sprintf("%08x", v.CRC),
			"dot", dotText(v.Dot), "ttl", ttl})
	}
	c.reply(mapOf{"context", of.Vector.Context(), "values", values})
	if len(values) > 0 {
		c.hits = 1
	} else {
		c.misses = 1
	}
}

// dotText formats a dot: the writer, the time in Unix milliseconds, and the counter within that
// millisecond.
func dotText(d record.Dot) string {
	return fmt.Sprintf("%016x:%d.%d", d.Actor, d.HLC.Milli(), uint16(d.HLC))
}

// context returns the context in argument i.
func (c *call) context(i int) record.Vector {
	v, err := record.ParseContext(string(c.Args[i]))
	if err != nil {
		c.Fail(errContext)
	}
	return v
}

func cmdRldbPut(c *call) {
	var life datatype.Lifetime
	at := 0 // position of the context
	c.Options(3, "CONTEXT", func(i int) {
		if at != 0 {
			c.Fail(datatype.ErrSyntax)
		}
		at = i
	}, &life)
	if !life.IsNoneOrTimed() {
		c.Fail(datatype.ErrSyntax)
	}
	expireAt, seen := life.End(&c.Call, c.row.full), record.Vector(nil)
	if at != 0 {
		seen = c.context(at)
	}
	if c.Failed {
		return
	}
	x := c.begin()
	done := func(v record.Vector, err error) {
		x.changed = int64(bit(err == nil))
		x.done(err, func(w *resp.Writer) { w.BulkString(v.Context()) })
	}
	c.srv.records.Put(x.key, seen, at != 0, x.call.Args[2], expireAt, c.cl.quorum, c.follow(), done)
}

func cmdRldbDel(c *call) {
	c.Choice(2, datatype.ErrSyntax, "CONTEXT")
	seen := c.context(3)
	if c.Failed {
		return
	}
	x := c.begin()
	c.srv.records.Delete(x.key, seen, c.cl.quorum, c.follow(), func(removed int, err error) {
		x.changed = int64(bit(removed > 0))
		x.done(err, func(w *resp.Writer) { w.Int(int64(removed)) })
	})
}

// cmdRldbQuorum returns the connection's quorums and the number of owners, or sets the quorums.
func cmdRldbQuorum(c *call) {
	q, own := c.srv.quorums, &c.cl.quorum
	switch len(c.Args) {
	case 1:
		if own.R != 0 {
			q.R, q.W = own.R, own.W
		}
		c.reply(mapOf{"n", q.N, "r", q.R, "w", q.W})
	case 3:
		wrong := fmt.Sprintf("ERR R and W must be between 1 and N, which is %d", q.N)
		r, w := c.IntIn(1, 1, int64(q.N), wrong), c.IntIn(2, 1, int64(q.N), wrong)
		if !c.Failed {
			*own = coordinator.Quorum{R: int(r), W: int(w)}
			c.W.OK()
		}
	default:
		c.Fail(datatype.WrongArity(c.row.full))
	}
}

// records is what the RLDB.* commands need. It is Copies in a cluster, and the node's own store
// otherwise.
type records interface {
	Get(k engine.Key, q coordinator.Quorum, done func(coordinator.Got))
	Put(k engine.Key, context record.Vector, hasContext bool, value []byte, expireAt int64,
		q coordinator.Quorum, w *coordinator.Written, done func(record.Vector, error))
	Delete(k engine.Key, context record.Vector, q coordinator.Quorum, w *coordinator.Written,
		done func(removed int, err error))
}

// ownRecords implements records for the store of a standalone node. There only the RLDB.* commands
// create siblings, and a record without values is really deleted.
type ownRecords struct{ store *replica.Store }

// recordStep is one command on one record.
type recordStep struct {
	recs  replica.Records
	store *replica.Store
	put   *record.Value // nil for a delete or a read
	reads bool
	seen  record.Vector
	check bool // fail if the record has values that seen does not cover
	end   func(x *recordStep)

	found   record.Versioned // the old record, or the new one after a write
	removed int
	err     error
}

func (o ownRecords) Get(k engine.Key, _ coordinator.Quorum, done func(coordinator.Got)) {
	o.start(replica.Read, k, &recordStep{reads: true, end: func(x *recordStep) {
		done(coordinator.Got{Record: x.found, Err: x.err})
	}})
}

func (o ownRecords) Put(k engine.Key, context record.Vector, hasContext bool, value []byte, expireAt int64,
	_ coordinator.Quorum, _ *coordinator.Written, done func(record.Vector, error)) {
	v := record.NewValue(value, expireAt)
	o.start(replica.Write, k, &recordStep{put: &v, seen: context, check: hasContext, end: func(x *recordStep) {
		done(x.found.Vector, x.err)
	}})
}

func (o ownRecords) Delete(k engine.Key, context record.Vector, _ coordinator.Quorum, _ *coordinator.Written,
	done func(removed int, err error)) {
	o.start(replica.Write, k, &recordStep{seen: context, end: func(x *recordStep) { done(x.removed, x.err) }})
}

// start runs a step, at once if that needs no disk.
func (o ownRecords) start(mode engine.Mode, k engine.Key, x *recordStep) {
	x.store = o.store
	x.recs.Reset(o.store, mode, x)
	x.recs.Key(k)
	if (x.put == nil || len(x.put.Value) < engine.Large) && o.store.TryRecords(&x.recs) {
		x.Done(&x.recs)
		return
	}
	o.store.StartRecords(&x.recs, x)
}

// Decide implements replica.RecordStep.
func (x *recordStep) Decide(r *replica.Records) {
	old, err := r.Versioned(0)
	x.found, x.removed, x.err = record.Versioned{}, 0, err
	switch {
	case err != nil:
		return
	case x.reads:
		x.found.Vector, x.found.Values = slices.Clone(old.Vector), slices.Clone(old.Values)
		for i := range x.found.Values {
			x.found.Values[i].Value = bytes.Clone(x.found.Values[i].Value)
		}
		return
	case x.check && old.Overtaken(x.seen):
		x.err = coordinator.ErrStale
		return
	}
	dot := record.Dot{Actor: x.store.Actor(), HLC: x.store.Clock().After(old.Floor(x.seen), x.store.Now(time.Now()))}
	if x.put != nil {
		x.found, _ = old.PutContext(x.seen, dot, *x.put, record.MaxSiblings)
	} else {
		x.found, _ = old.DeleteContext(x.seen, dot, record.MaxSiblings)
		x.removed = len(old.Values) - len(x.found.Values)
	}
	switch {
	case len(x.found.Values) > 0:
		r.Put(0, &x.found)
	case len(old.Values) > 0:
		r.Drop(0)
	}
}

// Done implements replica.RecordStep. It calls end when the data that was read or written is as
// durable as the settings promise.
func (x *recordStep) Done(r *replica.Records) {
	if err := r.Err(); err != nil {
		x.err = err
	}
	if r.Pos() == 0 {
		x.end(x)
		return
	}
	_ = x.store.Flush() // Await reports the error if it matters to this position
	x.store.Await(r.Pos(), func(err error) {
		if err != nil && x.err == nil && !x.reads {
			x.err = &unsafeWrite{err}
		}
		x.end(x)
	})
}
