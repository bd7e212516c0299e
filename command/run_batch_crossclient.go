package command

import (
	"slices"
	"time"

	"github.com/rldb/rldb/acl"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/resp"
)

// A cross-client batch has commands of different clients, each of which waits for one simple command. They are collected
// during a round of the front end. At its end the batch starts as a command of the first client. A command that becomes a
// part goes back to its own client, so the others do not wait for it.

// batchEntry is a client's command in a cross-client batch. Only the session's turn may use it, except between its start
// and the Done of its Later.
type batchEntry struct {
	cl    *client
	wk    *worker
	row   *row
	args  [][]byte
	buf   []byte // memory of args
	key   engine.Key
	terms batchTerms
	wall  time.Time
	later *resp.Later
	ended func() bool // the method value of finish, created once

	// The results. If the command has become a part, that has them instead.
	part         *started
	batch        *started // for the worker to reuse; may be nil
	err          error
	pos          engine.Position
	took         time.Duration
	failed       bool
	waited       bool // see coordinator.Call.Waited
	hits, misses int32
}

// batchTerms are what the entries of a cross-client batch have in common.
type batchTerms struct {
	account  *acl.Account
	quorum   coordinator.Quorum
	kind     multiSlotKind
	proto    uint8
	database uint8
	touch    bool
	denyoom  bool
}

const (
	// maxEntryBytes bounds the arguments of an entry, and the recent replies of its client, in bytes.
	maxEntryBytes = coordinator.MaxQuick
	// keepEntryBytes bounds the memory that a client keeps for the arguments of its next entry, in bytes.
	keepEntryBytes = 512
	// aloneCommands is how many of a client's commands run alone after an entry has done more harm than good.
	aloneCommands = 64
)

// collector collects the entries of a round. It belongs to a runner of the front end.
type collector struct {
	waiting  []*batchEntry
	selected []*batchEntry // memory for those of one batch
}

// addToRound makes a command wait for the end of the round. It returns false if the command must run by itself.
func (w *worker) addToRound(c *call) bool {
	round, f := c.s.Round(), &c.cl.inflight
	if round == nil || len(w.ahead.cmds) != 1 || len(f.keys) > 0 || f.expectedReply() > maxEntryBytes {
		return false
	}
	if f.alone > 0 {
		f.alone--
		return false
	}
	kind := w.crossClientKind(c)
	if kind == notMultiSlot {
		return false
	}
	col, _ := round.State.(*collector)
	if col == nil {
		col = new(collector)
		round.State = col
	}
	if len(col.waiting) == coordinator.MaxParts || kind != exactWrite && col.has(c.key.Hash) {
		return false
	}
	col.waiting = append(col.waiting, c.newEntry(kind))
	return true
}

// has reports whether an entry has a key with this hash.
func (col *collector) has(hash uint64) bool {
	return slices.ContainsFunc(col.waiting, func(e *batchEntry) bool { return e.key.Hash == hash })
}

// newEntry copies a call, and reserves the place of its reply.
func (c *call) newEntry(kind multiSlotKind) *batchEntry {
	cl := c.cl
	if cl.entry == nil {
		cl.entry = &batchEntry{cl: cl, wk: c.wk}
		cl.entry.ended = cl.entry.finish
	}
	e := cl.entry
	e.buf, e.args = copyWords(e.buf[:0], e.args[:0], c.Args)
	e.row, e.key, e.wall = c.row, c.key, c.Wall
	e.key.Name = e.args[c.row.first]
	e.terms = batchTerms{cl.account.Load(), cl.quorum, kind, uint8(c.W.Proto()), c.Database, c.touches(c.row), c.row.has(denyoom)}
	if kind != plainRead {
		cl.writes()
	}
	e.later = c.s.Later(false)
	e.later.Then(e.ended)
	cl.inflight.keys, cl.inflight.inRound, c.pending = append(cl.inflight.keys, pendingKey{}), true, true
	return e
}

// End starts the entries of a round. Read-modify-writes in the same slot are one transaction.
func (col *collector) End() {
	for i := 0; i < len(col.waiting); {
		first := col.waiting[i]
		inSlot := func(e *batchEntry) bool { // strings may do without the log where collections cannot
			return e.key.Slot == first.key.Slot && e.terms == first.terms && e.row.has(typed) == first.row.has(typed)
		}
		if first.terms.kind == exactWrite && (!first.isLedHere() || slices.ContainsFunc(col.waiting[i+1:], inSlot)) {
			col.start(notMultiSlot, inSlot)
		} else {
			i++
		}
	}
	for len(col.waiting) > 0 {
		first := col.waiting[0]
		col.start(first.terms.kind, func(e *batchEntry) bool { return e.terms == first.terms })
	}
}

// isLedHere reports whether an entry can be in a multi-slot batch of read-modify-writes.
func (e *batchEntry) isLedHere() bool {
	v := e.wk.srv.topology.Load()
	return e.terms.database == 0 && (v == nil || v.advertised(e.key.Slot))
}

// start starts the waiting entries that meet a condition as one batch. A panic closes their clients.
func (col *collector) start(kind multiSlotKind, meets func(*batchEntry) bool) {
	col.waiting = slices.DeleteFunc(col.waiting, func(e *batchEntry) bool {
		ok := meets(e)
		if ok {
			col.selected = append(col.selected, e)
		}
		return ok
	})
	w := col.selected[0].wk
	err := w.srv.guarded(col.selected[0].row.full, func() error {
		w.startCrossClient(col.selected, kind)
		return nil
	})
	if err != nil { // the outcome is unknown, as after a panic in a session's turn
		for _, e := range col.selected {
			e.cl.s.Kill()
		}
	}
	clear(col.selected)
	col.selected = col.selected[:0]
}

// startCrossClient starts a cross-client batch. w is the worker of its first entry.
func (w *worker) startCrossClient(entries []*batchEntry, kind multiSlotKind) {
	first, b := entries[0], &w.batch
	b.commands = b.commands[:0]
	b.words = b.words[:0]
	b.multiSlot = kind
	b.touch = first.terms.touch
	for _, e := range entries {
		b.add(e.row, e.args, &e.key)
	}
	w.begin()
	c := first.call()
	c.Now, c.Txn, c.batch = w.srv.store.Now(c.Wall), w.txn, b
	c.claim()
	x := w.newStarted(c)
	x.entries = append(x.entries, entries...)
	x.replies = *resp.NewWriter(int(first.terms.proto), x.replies.Bytes()[:0])
	x.call.W = &x.replies
	w.srv.inFlight.Add(1)
	panicked := true
	defer func() {
		if panicked && !x.uncounted.Swap(true) { // it may never end, and the node must be able to stop
			w.srv.inFlight.Done()
		}
	}()
	x.prepare()
	if x.request.Written != nil {
		x.request.Written = new(coordinator.Written)
	}
	w.srv.coordinator.Start(&x.request)
	panicked = false
}

// call resets the worker's call to this command.
func (e *batchEntry) call() *call {
	c := e.wk.newCall(e.cl, e.args)
	c.row = e.row
	c.W = e.later.Writer()
	c.Wall = e.wall
	c.Database = e.terms.database
	return c
}

// handOver gives the part p back to the client of entry i.
func (x *started) handOver(i int, p *started) {
	e, c := x.entries[i], &p.call
	c.s = e.cl.s
	c.cl = e.cl
	c.wk = e.wk
	c.Args = e.args
	c.W = e.later.Writer()
	p.parent = nil
	p.later = e.later
	p.ended = p.finish
	p.startedAt = x.startedAt
	e.part, x.entries[i] = p, nil
	c.srv.inFlight.Add(1)
}

// leaveCrossClient gives each entry back to its session's turn, except those that have become parts.
func (x *started) leaveCrossClient() {
	c, b, t := &x.call, x.batch, x.txn
	srv, took := c.srv, time.Since(x.startedAt)
	if !x.uncounted.Swap(true) {
		defer srv.inFlight.Done()
	}
	if len(x.entries) > 1 && (coordinator.IsTooLarge(t.Err()) || t.Err() == nil && c.Failed) {
		for i, e := range x.entries { // nothing was applied, perhaps because of only one entry
			if e != nil {
				srv.coordinator.Start(x.Part(i))
			}
		}
	}
	if c.Failed {
		b.fail(c.W)
	}
	srv.store.Changed(int64(t.Changes()))
	for i, e := range slices.Backward(x.entries) { // x may be in use again after the first one
		if e == nil {
			continue
		}
		cmd := &b.commands[i]
		e.err = t.Err()
		e.pos = t.Pos()
		e.took = took
		e.failed = cmd.failed
		e.hits = cmd.hits
		e.misses = cmd.misses
		if e.err == nil {
			e.later.Writer().Raw(c.W.Bytes()[b.startOf(i):cmd.end])
		}
		e.waited = x.request.Waited
		if e.err == nil && !cmd.failed && !cmd.idle {
			e.cl.written.Follow(x.request.Written, e.key.Slot)
		}
		if i == 0 {
			e.batch = x
		}
		e.later.Done()
	}
}

// finish does the rest of the command in the session's turn.
func (e *batchEntry) finish() bool {
	w, f, size := e.wk, &e.cl.inflight, e.later.Writer().Len()
	if f.queued || e.part != nil || e.waited {
		f.alone = aloneCommands
	}
	w.begin()
	if e.part != nil {
		e.part.finish()
	} else {
		c := e.call()
		c.Failed, c.hits, c.misses = e.failed, e.hits, e.misses
		if e.err != nil {
			c.FailInstead(0, w.srv.unmetIn(e.err, e.key.Slot, c.s.TLS()))
		}
		w.dependsOn(e.cl, e.pos, e.terms.kind != plainRead)
		w.executed(c, e.took, 0)
	}
	if e.batch != nil {
		w.free(e.batch)
	}
	e.part = nil
	e.batch = nil
	e.later = nil
	e.err = nil
	if cap(e.buf) > keepEntryBytes {
		e.buf, e.args, e.key.Name = nil, nil, nil
	}
	f.inRound = false
	e.cl.complete(nil, size)
	return true
}
