package command

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

func cmdExec(c *call) {
	cl := c.cl
	if !cl.multi {
		c.Fail("ERR EXEC without MULTI")
		return
	}
	queue, watched, doomed := cl.queue, cl.watched, cl.doomed
	cl.dropQueue()
	cl.dropWatches()
	if doomed {
		c.Fail(errExecAbort)
		return
	}
	x := &exec{call: *c, queue: queue, watched: watched, mark: c.W.Len()}
	x.call.Txn, x.call.InExec, x.call.Opened = c.wk.txn, true, nil
	x.call.exec = x
	if c.events != nil {
		x.call.collectEvents(&x.events)
	}
	x.run()
	c.Failed = x.err
	if x.later != nil {
		c.pending = true
		x.outer, x.began = *c, c.wk.now()
		_, x.outer.Args = copyWords(nil, nil, c.Args)
	}
}

// exec executes a queue. Commands on keys, and those between them that may run anywhere, are a
// segment: one transaction of the store. A command that needs more of the store than its keys (KEYS,
// FLUSHALL, DBSIZE, …) splits the queue. The commands before it and after it are then atomic only
// among themselves.
//
// If a segment has to wait, exec suspends itself and promises the replies. The session's next
// commands wait. resume continues in a later turn of the session.
type exec struct {
	call    call // the current command of the queue
	queue   []queued
	watched map[watchedKey]uint64
	mark    int  // where the reply starts
	begun   bool // the header of the array of replies was written
	aborted bool // a watched key has changed
	err     bool
	wrote   bool    // an earlier segment has changed something, or may have
	added   []place // where clients wait for what the segments so far have added

	// The current segment.
	segment []queued
	further int      // commands after it, if another node has them
	keys    [][]int  // for each of its commands, the indexes of the keys in the transaction
	checks  []check  // the watched keys, in the first segment
	from    int      // where it starts to write
	body    int      // where its replies start, after the header of the array
	results []result // of its commands on keys
	events  events
	shared  datatype.Shared

	panicked error // one of its commands has panicked, so the segment has changed nothing

	// The fields below are for an EXEC that had to wait.
	later    *resp.Later
	onResume func() // the rest of the work, for the session's turn after the wait
	outer    call   // the EXEC command
	began    time.Time
	request  coordinator.Call // in a cluster
}

// check is the index of a watched key in the transaction, and the version that it must have.
type check struct {
	key     int
	version uint64
}

// result is the result of a command on keys.
type result struct {
	end          int // of its reply
	took         time.Duration
	failed       bool
	hits, misses int32
	called       *called
}

// run continues until the queue is done or exec has to wait.
func (x *exec) run() {
	for first := !x.begun; x.onResume == nil && (first || len(x.queue) > 0) && !x.aborted && !x.err; first = false {
		n := 0
		for n < len(x.queue) && x.queue[n].row.inTurn() {
			n++
		}
		segment := x.queue[:max(n, bit(!first))]
		x.queue = x.queue[len(segment):]
		x.call.recheck(segment)
		if n > 0 || first {
			x.runSegment(segment)
		} else {
			x.runOne(&segment[0])
		}
	}
	x.call.srv.wakeAt(x.added, nil)
	x.added = nil
	x.awaitReceipts()
}

// inTurn reports whether a queued command may run while keys are locked.
func (r *row) inTurn() bool { return r.keyed() || r.has(anywhere) }

// mayUseKeys reports whether a command can use keys. A script can, although it declares none.
func (q queued) mayUseKeys() bool { return q.row.keyed() }

// runOne runs a command without keys, in the session's turn.
func (x *exec) runOne(q *queued) {
	q.database = x.call.cl.database()
	c, began := x.next(q, nil), time.Now()
	mark := c.W.Len()
	q.row.run(c)
	x.wrote = x.wrote || q.row.has(write)
	if x.onResume == nil { // otherwise the command has to wait
		c.wk.executed(c, time.Since(began), mark)
	}
}

// next returns the call of a queued command.
func (x *exec) next(q *queued, keys []int) *call {
	c := &x.call
	c.row = q.row
	c.Args = q.args
	c.Keys = keys
	c.Failed = false
	c.hits = 0
	c.misses = 0
	c.called = nil
	c.Database = q.database
	return c
}

// runSegment runs commands as one transaction. The first segment also checks the watched keys.
func (x *exec) runSegment(segment []queued) {
	c, t := &x.call, x.call.Txn
	x.claim(segment)
	x.from = c.W.Len()
	if t.Len() == 0 && (c.srv.coordinator != nil || !slices.ContainsFunc(segment, queued.mayUseKeys)) {
		x.Decide(t)
	} else if c.srv.coordinator != nil || x.large() || !c.srv.store.Try(t) {
		c.W.Truncate(x.from) // Decide may have replied before it had to wait
		x.suspend(x.finish)
		x.from = c.W.Len()
		c.srv.inFlight.Add(1)
		if c.srv.coordinator == nil {
			c.srv.store.Start(t, x)
			return
		}
		c.inCluster(&x.request, x, x, x.flags())
		c.srv.coordinator.Start(&x.request)
		return
	}
	c.sendEvents(t)
	x.added = append(x.added, c.srv.waits.placesOf(t)...)
	x.finish()
}

// claim starts the transaction of a segment and adds its keys.
func (x *exec) claim(segment []queued) {
	t := x.call.Txn
	t.Reset(x.call.srv.store, x.mode(segment), x.call.Now, x)
	x.segment, x.keys, x.checks = segment, x.keys[:0], x.checks[:0]
	if !x.begun {
		for _, k := range slices.SortedFunc(maps.Keys(x.watched), watchedKey.compare) {
			x.checks = append(x.checks, check{t.Key(replica.KeyIn(k.database, []byte(k.name))), x.watched[k]})
		}
	}
	database := x.call.cl.database()
	for i := range segment {
		var keys []int
		if q := &segment[i]; q.row.keyed() {
			if x.call.forwarded == nil { // otherwise the client's own node has said so
				q.database = database
			}
			database = q.database
			x.call.pos, keys = q.row.addKeys(&x.call, database, q.args, x.call.pos[:0], nil)
			x.call.anchor(q.row.flags, database)
		} else {
			database = x.call.selects(q, database)
		}
		x.keys = append(x.keys, keys)
		if x.call.tracks {
			x.call.track(segment[i].row, keys)
		}
	}
	x.call.own(slices.ContainsFunc(segment, func(q queued) bool { return q.row.keyed() && x.call.touches(q.row) }))
}

// flags returns the flags of the segment's commands, as if it had a WATCH for its checks.
func (x *exec) flags() (has flag) {
	for _, q := range x.segment {
		has |= q.row.flags
	}
	if len(x.checks) > 0 {
		has |= watches
	}
	return has
}

// mode returns the mode for a segment. Only in a cluster is there a difference between reading and
// writing.
func (x *exec) mode(segment []queued) engine.Mode {
	writes := func(q queued) bool { return q.row.keyed() && q.row.any(write|mayReplicate) }
	if x.call.srv.coordinator == nil || slices.ContainsFunc(segment, writes) {
		return replica.Write
	}
	return replica.Read
}

// Decide implements replica.Step. It runs the commands of a segment that have keys. Like
// started.Decide, it may run on another goroutine, and again.
func (x *exec) Decide(t *replica.Txn) {
	w := x.call.W
	w.Truncate(x.from)
	x.results, x.panicked = x.results[:0], nil
	x.shared.Reset()
	x.call.Shared = &x.shared
	x.call.beginEvents(t)
	defer x.call.orderEvents(t)
	if !x.begun {
		changed := func(k check) bool { return t.Version(k.key) != k.version }
		x.aborted = slices.ContainsFunc(x.checks, changed)
		if x.aborted {
			w.NullArray()
			return
		}
		w.Array(len(x.segment) + len(x.queue) + x.further)
	}
	x.body = w.Len()
	last := time.Now()
	for i := range x.segment {
		c := x.next(&x.segment[i], x.keys[i])
		switch {
		case !c.row.keyed():
		case x.later != nil || c.forwarded != nil:
			if err := c.decideLate(t); err != nil {
				x.panicked = err
			}
		default:
			c.decide(t)
		}
		if isLeaving(t) || x.panicked != nil || t.NeedsLog() {
			return
		}
		now := time.Now()
		x.results = append(x.results, result{w.Len(), now.Sub(last), c.Failed, c.hits, c.misses, c.called})
		last = now
	}
	x.storeShared()
}

// Done implements replica.Step. It may run on any goroutine.
func (x *exec) Done(t *replica.Txn) {
	srv := x.call.srv
	x.call.sendEvents(t)
	t.Trim()
	places := append(srv.waits.placesOf(t), x.call.missed...)
	x.call.missed = nil
	srv.wakeAt(places, func() {
		x.later.Done()
		srv.inFlight.Done()
	})
}

// finish ends a segment in the session's turn. It runs the commands without keys, because these may
// use the state of the session, and puts their replies between the others.
func (x *exec) finish() {
	c := &x.call
	if !x.ended() || x.aborted {
		return
	}
	x.begun = true
	at, replies := x.body, []byte(nil)
	if slices.ContainsFunc(x.segment, func(q queued) bool { return !q.row.keyed() }) {
		replies = bytes.Clone(c.W.Bytes()[x.body:])
		c.W.Truncate(x.body)
	}
	for i, r := range x.results {
		if !x.segment[i].row.keyed() {
			x.runOne(&x.segment[i])
			continue
		}
		mark := at
		if replies != nil {
			mark = c.W.Len()
			c.W.Raw(replies[at-x.body : r.end-x.body])
		}
		at = r.end
		x.next(&x.segment[i], nil)
		c.Failed = r.failed
		c.hits = r.hits
		c.misses = r.misses
		c.called = r.called
		c.wk.executed(c, r.took, mark)
	}
}

// ended records the end of a segment's transaction. It returns false after an error.
func (x *exec) ended() bool {
	x.call.wk.dependsOn(x.call.cl, x.call.Txn.Pos(), x.call.Txn.Writes())
	x.call.wk.changed += int64(x.call.Txn.Changes())
	err := cmp.Or(x.call.Txn.Err(), x.panicked)
	if err != nil {
		x.call.W.Truncate(x.mark)
		x.call.W.Error(x.failure(err))
		x.err = true
	}
	x.wrote = x.wrote || x.call.Txn.Changes() > 0
	return err == nil
}

// failure returns the error reply for an EXEC with a failed segment. Some errors tell clients that
// nothing was done, so that they send the transaction again. These must not be used if an earlier
// segment has taken effect.
func (x *exec) failure(err error) string {
	srv := x.call.srv
	if ended, ok := err.(endedScript); ok {
		return string(ended)
	}
	text := srv.unmet(err, x.call.Txn, x.call.s.TLS())
	switch {
	case !x.wrote:
		return text
	case srv.coordinator != nil:
		return "NOQUORUM a part of the transaction took effect before it failed: " + text
	}
	return storeError(srv.inDoubt(err))
}

// suspend makes EXEC wait until later.Done is called. Then onResume runs in the session's turn. The
// replies so far become the start of a promised reply.
func (x *exec) suspend(onResume func()) {
	x.onResume = onResume
	if x.later != nil {
		return
	}
	c := &x.call
	said := bytes.Clone(c.W.Bytes()[x.mark:])
	c.W.Truncate(x.mark)
	x.mark = 0
	x.later = c.s.Later(true)
	x.later.ToTheEnd()
	x.later.Then(x.resume)
	c.W = x.later.Writer()
	c.W.Raw(said)
	c.wk.txn = new(replica.Txn) // this EXEC keeps its own transaction
}

// resume continues in the session's turn. It returns false if EXEC has to wait again.
func (x *exec) resume() bool {
	wk, onResume := x.call.wk, x.onResume
	wk.begin()
	x.onResume = nil
	onResume()
	x.run()
	if x.onResume != nil {
		return false
	}
	x.outer.W, x.outer.Failed = x.call.W, x.err
	wk.executed(&x.outer, time.Since(x.began), 0)
	return true
}

// runInBackground runs the job of a queued command in the background. Its reply follows the replies
// so far.
func (x *exec) runInBackground(start func(func()), job job) {
	c, began, mark := &x.call, time.Now(), 0
	var err error
	x.suspend(func() {
		if err != nil {
			c.FailInstead(mark, storeError(err))
		}
		c.wk.executed(c, time.Since(began), mark)
	})
	mark = c.W.Len()
	start(func() {
		defer x.later.Done()
		err = c.srv.guarded(c.row.full, func() error { return job(c.W, true) })
	})
}

// sleep makes EXEC wait, and then replies OK to the queued command.
func (x *exec) sleep(d time.Duration) {
	if x.call.s.Broken() {
		d = 0
	}
	c, began := &x.call, time.Now()
	x.suspend(func() {
		mark := c.W.Len()
		c.W.OK()
		c.wk.executed(c, time.Since(began), mark)
	})
	time.AfterFunc(d, x.later.Done)
}
