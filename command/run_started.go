package command

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/prefetch"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// started is a command that has to wait for other nodes, for a disk, or for a large value to be
// copied. The coordinator or the engine's pool runs its transaction while the connection loop
// continues.
//
// It has copies of everything that its handler needs, or keeps the session's input. The handler may
// run on another goroutine, and writes to a promised reply. It does not touch the state of the
// session or of its worker. finish does that in the session's turn.
type started struct {
	call      call
	txn       *replica.Txn
	later     *resp.Later
	buf       []byte     // memory of the arguments
	kept      *resp.Kept // the session's input, if the arguments are not copied
	args      [][]byte
	keys      []int
	startedAt time.Time
	endedAt   time.Time // when the transaction ended
	events    events
	overlaps  bool                    // the session continues meanwhile with commands that may overlap
	request   coordinator.Call        // in a cluster
	next      atomic.Pointer[started] // the command that follows this one; the command itself after its end
	arrival   uint64                  // number of the session's input that contained the command
	reuses    bool                    // this read may use the result of the previous one
	ended     func() bool             // the method value of finish, created once
	batch     *batch                  // memory for that of the call; may be nil
	message   *message                // memory for the request to another node; may be nil
	parts     parts                   // of a multi-slot batch
	parent    *started                // the batch that this command is a part of, or nil
	read      orderedRead
	split     *split        // nil unless the command is split
	whole     *started      // the split command that this batch is a piece of, or nil
	entries   []*batchEntry // of a cross-client batch; nil for those that are parts
	replies   resp.Writer   // of these entries
	uncounted atomic.Bool   // the cross-client batch no longer counts in Server.inFlight
	index     int           // its index in the parent
	wakers    atomic.Int32  // that Decided has begun and that have not ended; 1 less after Done
	mayDelay  atomic.Bool   // startBlocking is running, and Decided has not asked for a delay yet

	// The first memory of buf, args and keys, and of the open collections.
	few struct {
		bytes  [128]byte
		words  [4][]byte
		keys   [1]int
		opened [1]datatype.Opened
	}
}

// spare is a started command that can be reused. Its transaction can be prefetched without a look at it.
type spare struct {
	x   *started
	txn *replica.Txn
}

// prefetchSpare loads the memory for the next n commands that will be started. It was last used a round trip ago.
func (w *worker) prefetchSpare(n int) {
	var lines [2 * prefetch.Items]prefetch.Lines
	some := w.spare[max(len(w.spare)-min(n, prefetch.Items), 0):]
	for i, s := range some {
		lines[2*i], lines[2*i+1] = prefetch.Of(s.x), prefetch.Of(s.txn)
	}
	prefetch.ForWriting(lines[:2*len(some)])
}

// Bounds for the memory that is kept for reuse: commands of a worker, bytes of a command's
// arguments, and the number of its arguments.
const (
	keepStarted = 8 * maxInflight // some clients have this many running commands with deep pipelines
	keepArgs    = 4 << 10
	keepCopied  = maxArgBytes // a batch has that many
	keepWords   = 128
)

// start starts a command that Store.Try refused, or that Copies must run, in its turn.
func (w *worker) start(c *call, at turn) {
	x := w.newStarted(c)
	x.reuses = at.reuses
	x.overlaps = c.cl.admit(x, at.before != nil)
	if at.ordered {
		c.cl.inflight.order.enter(x, &at)
	}
	x.later = c.s.Later(!x.overlaps)
	x.later.Then(x.ended)
	x.call.W = x.later.Writer()
	c.pending = true
	w.srv.inFlight.Add(1)
	if w.srv.coordinator == nil {
		x.launch()
		return
	}
	if b := c.batch; b != nil {
		c.s.Skip(len(b.commands) - 1)
		w.ahead.next += len(b.commands) - 1
		c.cl.last.Store(b.commands[len(b.commands)-1].row)
	}
	if c.isSequenced() {
		c.cl.inflight.growing = x
		return
	}
	x.prepare()
	if c.row.has(blocking) {
		x.startBlocking()
		return
	}
	if x.split != nil && x.txn.Writes() {
		x.later.ToTheEnd()
	}
	if !x.follow(at.before) {
		x.launch()
	}
}

// launch gives a prepared command to the coordinator, or on a standalone node to the store.
func (x *started) launch() {
	srv, f := x.call.srv, &x.call.cl.inflight
	x.count()
	switch {
	case x.split != nil:
		x.beginSplit()
	case srv.coordinator != nil:
		srv.coordinator.Start(&x.request)
	case x.read.queued && (f.order.reads.first != x || x.read.reruns > 0) && srv.store.TryWith(x.txn, x):
		f.release(x) // it is only here to be checked
		x.Done(x.txn)
	default:
		srv.store.Start(x.txn, x)
	}
}

// startBlocking starts a command that may block, in a cluster. If that finds nothing at once, its end may be delayed. The
// session must notice meanwhile that its client goes, or the next push would serve a closed connection.
func (x *started) startBlocking() {
	x.mayDelay.Store(true)
	x.call.srv.coordinator.Start(&x.request)
	if !x.mayDelay.Swap(false) {
		x.later.UntilClosed()
	}
}

// prepare sets the request for the coordinator.
func (x *started) prepare() {
	c := &x.call
	c.inCluster(&x.request, x, x, c.flags())
	x.request.Overwrite = c.row.isOverwrite(c.Args)
	x.request.Skims = c.skims()
	if c.batch != nil && c.batch.multiSlot != notMultiSlot && !c.isSequenced() {
		x.request.Parts = x
		x.parts.open.Store(1)
	}
}

// skims reports whether the call's commands read only parts of values, or none.
func (c *call) skims() bool {
	if c.batch == nil {
		return c.row.skims()
	}
	return !slices.ContainsFunc(c.batch.commands, func(b batchCommand) bool { return !b.row.skims() })
}

func (r *row) skims() bool {
	return r.has(readonly) && (r.has(partial) || r.has(metaOnly) && r.reads == nil)
}

// flags returns those of the call's commands.
func (c *call) flags() flag {
	if c.batch != nil {
		return c.batch.flags()
	}
	return c.row.flags
}

// follow lets a command start after the previous one has ended. So a client never sees an
// older value after a newer one. If both are reads that arrived before the first one started, they share
// its result. It returns false if the previous command has ended or does not exist.
func (x *started) follow(before *started) bool {
	if before == nil {
		return false
	}
	x.reuses = x.reuses && before.arrival == x.arrival && before.request.Quorum == x.request.Quorum
	return before.next.CompareAndSwap(nil, x)
}

// proceed starts a command after the one that it follows has ended at a time.
func (x *started) proceed(found coordinator.Found, at time.Time) {
	prefetch.ForWriting([]prefetch.Lines{prefetch.Of(x.txn), prefetch.Of(x.next.Load())}) // they were last used a round trip ago
	if x.reuses {
		x.request.Known = found
	}
	x.startedAt = at
	x.launch()
}

// takeStarted returns an unused started command.
func (w *worker) takeStarted() (x *started) {
	if n := len(w.spare); n > 0 {
		x, w.spare = w.spare[n-1].x, w.spare[:n-1]
		return x
	}
	x = &started{txn: new(replica.Txn)}
	x.ended = x.finish
	x.buf = x.few.bytes[:]
	x.args = x.few.words[:]
	x.keys = x.few.keys[:]
	return x
}

// newStarted copies a call and takes over its transaction. The worker gets a new one.
func (w *worker) newStarted(c *call) *started {
	x := w.takeStarted()
	x.txn, w.txn = w.txn, x.txn
	x.call = *c
	x.startedAt, x.arrival = w.now(), c.s.Arrivals()
	switch {
	case c.batch != nil:
		x.takeBatch(c.batch)
	case c.splits(): // it would keep the input for ever if the session ended between its rounds
		x.split = new(split)
		x.buf, x.args = copyWords(x.buf[:0], x.args[:0], c.Args)
	default:
		x.kept, x.buf, x.args = c.keepArgs(x.buf[:0], x.args[:0])
	}
	x.keys = append(x.keys[:0], c.Keys...)
	if c.key.Name != nil { // its only key, whose position was already known
		x.txn.Rename(0, x.args[c.row.first])
	}
	for i, p := range c.pos {
		x.txn.Rename(x.keys[i], x.args[p])
	}
	x.call.Args = x.args[:len(c.Args)]
	x.call.Keys = x.keys
	x.call.pos = nil
	x.call.Txn = x.txn
	x.call.key.Name = nil
	x.call.Opened = x.few.opened[:0]
	if c.events != nil {
		x.events, w.events = w.events, events{}
		x.call.collectEvents(&x.events)
	}
	return x
}

// takeBatch copies a batch.
func (x *started) takeBatch(b *batch) {
	if x.batch == nil {
		x.batch = new(batch)
	}
	x.buf, x.args = copyWords(x.buf[:0], x.args[:0], b.words)
	x.batch.commands, x.batch.words, x.call.batch = append(x.batch.commands[:0], b.commands...), x.args, x.batch
	x.batch.multiSlot, x.batch.touch = b.multiSlot, b.touch
	clear(b.words) // they would keep an input buffer alive
}

// keepArgs makes the arguments valid until the end of a command that continues outside of the
// session's turn. It copies them to buf. If they are large, and much of the session's input, it keeps that.
func (c *call) keepArgs(buf []byte, args [][]byte) (*resp.Kept, []byte, [][]byte) {
	if n := c.s.Input(); n > maxArgBytes && wordBytes(c.Args) > max(maxArgBytes, min(n/2, engine.Large)) {
		if kept := c.s.Keep(); kept != nil {
			return kept, buf, append(args, c.Args...)
		}
	}
	buf, args = copyWords(buf, args, c.Args)
	return nil, buf, args
}

// copyWords copies words to buf.
func copyWords(buf []byte, to, words [][]byte) ([]byte, [][]byte) {
	buf = slices.Grow(buf, wordBytes(words))
	to = slices.Grow(to, len(words))
	for _, word := range words {
		from := len(buf)
		buf = append(buf, word...)
		to = append(to, buf[from:len(buf):len(buf)])
	}
	return buf, to
}

func wordBytes(words [][]byte) (n int) {
	for _, word := range words {
		n += len(word)
	}
	return n
}

// Decide implements replica.Step. It may run on another goroutine. In a cluster it may run again: if
// no node accepted the decision, or if the value is too large for a quick write. The results of the
// previous run are dropped then.
func (x *started) Decide(t *replica.Txn) {
	x.call.decideAlone(t)
	if x.read.counted {
		x.found()
		x.call.sighting = t.Sighting()
	}
}

// decideAlone is the Decide of a command that has a writer of its own.
func (c *call) decideAlone(t *replica.Txn) {
	c.unwait()
	c.W.Truncate(0)
	c.Failed = false
	c.hits = 0
	c.misses = 0
	c.versions = c.versions[:0]
	c.beginEvents(t)
	if err := c.decideLate(t); err != nil {
		c.FailInstead(0, storeError(err))
	}
	c.orderEvents(t)
}

// decideLate is Decide outside of the session's turn. It checks the memory again, because other
// clients may have used it meanwhile, and so may earlier commands of the same transaction, which the
// store does not know of yet. It returns an error if the command has panicked, or has exceeded a bound of
// a cluster. The whole transaction changes nothing then.
func (c *call) decideLate(t *replica.Txn) error {
	mark := c.W.Len()
	err := c.srv.guarded(c.row.full, func() error {
		switch {
		case c.row.has(denyoom) && c.srv.outOfMemory(t.Scratched()):
			c.Fail(datatype.ErrOOM)
		case c.batch != nil:
			return c.batch.decide(c, t)
		default:
			c.decide(t)
		}
		return nil
	})
	if c.W.TooLong() && c.srv.coordinator != nil { // the writer may not be the client's, which would close it
		c.W.Restart(mark)
		err = errReplyTooLong
	}
	if err != nil {
		t.Abandon()
		c.dropEvents()
	}
	return err
}

// Decided implements exact.Listener. It wakes clients at once, so that their commands are committed together with this one. A
// command that has found nothing need not hurry, because its client waits anyway.
func (x *started) Decided() bool {
	c := &x.call
	if places := c.srv.waits.placesOf(x.txn); len(places) > 0 {
		x.wakers.Add(1)
		c.srv.wakeAt(places, x.leaveLast)
	}
	return c.blocked != nil && x.mayDelay.Swap(false)
}

// leaveLast is called after Done and after each waker. The last call leaves.
func (x *started) leaveLast() {
	if x.wakers.Add(-1) < 0 {
		x.leave()
	}
}

// Done implements replica.Step. It may run on any goroutine. It frees the memory of values at once,
// because the session's turn may come much later. After later.Done, x may already be in use again.
func (x *started) Done(t *replica.Txn) {
	x.call.sendEvents(t)
	t.Trim()
	c := &x.call
	var added []place
	if !t.Logged() { // otherwise Decided has woken them
		added = c.srv.waits.placesOf(t)
	}
	if len(added) > 0 || len(c.missed) > 0 || x.parts.wake != nil {
		places := slices.Concat(added, c.missed, x.parts.wake)
		c.missed = nil
		c.srv.wakeAt(places, x.leaveLast)
		return
	}
	x.leaveLast()
}

// leave gives the command back to the session's turn.
func (x *started) leave() {
	if len(x.entries) > 0 {
		x.leaveCrossClient()
		return
	}
	if x.parent != nil {
		x = x.parent
	}
	if x.request.Parts != nil && x.parts.open.Add(-1) > 0 {
		return
	}
	if x.call.isSequenced() && x.startNextPart() {
		return
	}
	if x.whole != nil {
		x.whole.pieceEnded()
		return
	}
	srv := x.call.srv
	x.endedAt = time.Now()
	if x.kept != nil {
		x.kept.Release()
	}
	next, found, at := x.next.Swap(x), x.request.Found, x.endedAt
	x.later.Done()
	srv.inFlight.Done()
	if next != nil {
		next.proceed(found, at)
	}
}

// finish does the rest of the command in the session's turn.
func (x *started) finish() bool {
	c, w := &x.call, x.call.wk
	w.begin()
	if x.split != nil && !x.advance() || x.read.queued && !x.inOrder() {
		return false
	}
	w.ended(c, 0)
	x.endParts()
	if x.overlaps {
		c.cl.complete(x, c.W.Len())
	} else if c.row.has(readonly) { // it may have run alone because the size was unknown
		c.cl.inflight.replied(c.W.Len())
	}
	if len(c.cl.inflight.keys) == 0 {
		c.cl.countPipeline(w.srv, false)
	}
	if took := x.endedAt.Sub(x.startedAt); c.batch != nil {
		c.batch.executed(c, took)
	} else {
		w.executed(c, took, 0)
	}
	if x.kept != nil {
		c.s.Forget(x.kept)
	}
	blocks := w.blocks(c)
	if blocks {
		w.block(c, x.later)
	}
	w.free(x)
	return !blocks
}

// free keeps x for reuse, unless it refers to much memory.
func (w *worker) free(x *started) {
	if len(w.spare) == keepStarted || x.kept != nil || cap(x.buf) > keepCopied || cap(x.args) > keepWords ||
		cap(x.replies.Bytes()) > keepArgs {
		return
	}
	clear(x.args)
	clear(x.entries)
	txn := x.txn
	buf := x.buf
	args := x.args
	keys := x.keys
	ended := x.ended
	b := x.batch
	entries, replies, msg := x.entries[:0], x.replies, x.message
	if msg != nil {
		msg.reset()
	}
	*x = started{} // then set each field, because a literal would be built elsewhere and copied
	x.txn = txn
	x.buf = buf
	x.args = args
	x.keys = keys
	x.ended = ended
	x.batch = b
	x.entries, x.replies, x.message = entries, replies, msg
	w.spare = append(w.spare, spare{x, txn})
}
