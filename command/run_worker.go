package command

import (
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// worker executes the commands of one connection loop, one after another.
type worker struct {
	srv     *Server
	call    call
	txn     *replica.Txn
	began   time.Time     // start of this batch; zero if it has not started
	spent   time.Duration // from then until the end of its last command
	samples []sample      // of this batch
	frame   []byte        // memory for a message that is being encoded
	spare   []spare       // at most keepStarted
	ahead   ahead         // what is known about the next commands
	local   localBatch    // the command and those after it, if they run together
	batch   batch         // the same in a cluster
	series  series        // the same, if this node leads their slots
	events  events        // of the current command

	changed int64 // number of keys changed by its sessions that was not yet reported to the store

	upTo    engine.Position // the replies of its sessions depend on data up to this position
	gate    *resp.Gate      // the last gate for replies
	gatePos engine.Position // the position that the gate waits for
}

func newWorker(s *Server) *worker { return &worker{srv: s, txn: new(replica.Txn)} }

// Open implements resp.Worker.
func (w *worker) Open(s *resp.Session) {
	cl := newClient(s)
	cl.login(w.srv.users.Default, w.srv.users.Open())
	cl.renumber(w.srv.numbering())
	s.State = cl
	w.srv.clients.add(cl)
}

// Close implements resp.Worker.
func (w *worker) Close(s *resp.Session) {
	cl := clientOf(s)
	w.srv.clients.remove(cl)
	cl.countPipeline(w.srv, false)
	w.srv.hub.unsubscribeAll(cl)
	w.srv.monitors.remove(cl)
	w.srv.tracking.stop(cl)
	w.srv.evictor.writers.forget(s)
	w.srv.pause.forget(s)
	w.srv.starting.forget(s)
	w.srv.seeking.forget(s)
	w.srv.swapping.forget(s)
	w.srv.comparison.first.forget(s)
	w.srv.wakeAt(w.srv.waits.leave(cl), nil)
}

// Flush implements resp.Worker. It starts a sequenced batch that has been growing, publishes the statistics, and
// returns the gate that the session's replies must wait for, or nil.
func (w *worker) Flush(s *resp.Session) *resp.Gate {
	clientOf(s).inflight.startSequenced()
	now := w.now()
	w.began = time.Time{}
	w.noteChanges()
	if len(w.samples) > 0 {
		w.srv.admin.observe(w.srv, now)
		w.srv.stats.add(w.samples)
		w.samples = w.samples[:0]
	}
	return w.gateFor(clientOf(s).readUpTo)
}

// Do implements resp.Worker.
func (w *worker) Do(s *resp.Session, args [][]byte) resp.Verdict {
	w.begin()
	if cl := clientOf(s); cl.inflight.growing != nil && w.growSequenced(cl) {
		return resp.Done
	}
	c := w.newCall(clientOf(s), args)
	c.cl.renumber(w.srv.numbering())
	c.W, c.Wall, c.Database = s.Writer(), w.now(), c.cl.database()
	if a := &w.ahead; a.next >= a.ready && a.next < len(a.hints) {
		w.prefetch()
	}
	hint := w.ahead.take(args, c.Database)
	r, ok := hint.row, true
	if r == nil {
		r, ok = w.srv.table.lookup(args)
	}
	c.key = hint.key
	if w.srv.Settings().Events != "" {
		c.collectEvents(&w.events)
	}
	if c.cl.last.Load() != r { // a store is more expensive than a load
		c.cl.last.Store(r)
	}
	if c.cl.unconfirmed.suspends(r) {
		return resp.Stall
	}
	if r == nil || !ok || !r.arityOK(len(args)) {
		w.malformed(c, r, ok)
		return resp.Done
	}
	c.row = w.srv.rowToRun(r)
	if f := &c.cl.inflight; len(f.keys) > 0 && f.mustDrain(w.srv.overlapOf(r), w.srv.coordinator != nil) {
		return f.wait(0)
	}
	if c.view != nil && c.view.placeholder {
		if w.srv.starting.suspends(c) {
			return resp.Stall
		}
		c.view = w.srv.topology.Load()
	}
	if c.view != nil && c.view.Seeking && (r.first != 0 || r.keys != nil) {
		if w.srv.seeking.suspends(c) {
			return resp.Stall
		}
		c.view = w.srv.topology.Load()
	}
	if c.Database != 0 && w.srv.comparison.first.suspends(c) {
		return resp.Stall
	}
	if w.srv.Settings().evicts() && w.srv.evictor.suspends(c) {
		return resp.Stall
	}
	if t := c.cl.tracker.Load(); t != nil {
		return w.doTracked(c, t)
	}
	return w.run(c)
}

// newCall resets the worker's call to a command of a client.
func (w *worker) newCall(cl *client, args [][]byte) *call {
	c := &w.call
	keys, pos, opened := c.Keys[:0], c.pos[:0], c.Opened[:0]
	*c = call{} // then set each field, because a literal would be built elsewhere and copied
	c.Args = args
	c.s = cl.s
	c.cl = cl
	c.wk = w
	c.srv = w.srv
	c.Env = &w.srv.env
	c.view = w.srv.topology.Load()
	c.Keys = keys
	c.pos = pos
	c.Opened = opened
	return c
}

// run refuses a well-formed command, suspends it, queues it or executes it.
func (w *worker) run(c *call) resp.Verdict {
	if refusal := w.refuse(c); refusal != "" {
		w.reject(c, refusal)
		return resp.Done
	}
	if w.srv.pause.suspends(c) || w.srv.swapping.suspends(c) || c.row.has(usesShared) && c.suspendsForMembers() {
		return resp.Stall
	}
	if c.cl.multi && !c.row.has(queueless) {
		c.enqueue()
		return resp.Done
	}
	return w.execute(c)
}

// malformed replies the error for a command that is not in the table or has the wrong number of
// words.
func (w *worker) malformed(c *call, r *row, subKnown bool) {
	switch {
	case r == nil && (c.Is(0, "POST") || c.Is(0, "HOST:")):
		// A browser was tricked into connecting to this port, as in Redis's protection against
		// cross-protocol scripting.
		w.srv.log.Warn("closing a connection that speaks HTTP: possibly a cross-protocol attack",
			"addr", c.s.Remote())
		c.s.Hangup()
		return
	case r == nil:
		w.reject(c, unknownCommand(c.Args))
	case !subKnown:
		w.reject(c, "ERR unknown subcommand '"+datatype.Excerpt(c.Args[1], 128)+"'. Try "+upper(r.name)+" HELP.")
	default:
		c.row = r
		w.reject(c, datatype.WrongArity(r.full))
	}
}

// unknownCommand returns Redis's error for an unknown command. It contains the start of the
// arguments.
func unknownCommand(args [][]byte) string {
	var rest []byte
	for _, a := range args[1:] {
		if len(rest) >= 128 {
			break
		}
		rest = append(rest, "'"+datatype.Excerpt(a, 128-len(rest))+"' "...)
	}
	return "ERR unknown command '" + datatype.Excerpt(args[0], 128) + "', with args beginning with: " + string(rest)
}

// refuse returns the reason why a well-formed command must not run now, or "".
func (w *worker) refuse(c *call) string {
	r, cl := c.row, c.cl
	if !cl.authed {
		// If the password was removed, unauthenticated clients may do everything.
		open := w.srv.users.Open()
		c.s.SetTrusted(open)
		if !open && !r.has(noAuth) {
			return "NOAUTH Authentication required."
		}
	}
	if !cl.unrestricted() {
		if refusal := c.noPermission(); refusal != "" {
			return refusal
		}
	}
	if cl.multi && r.has(noMulti) {
		return "ERR Command not allowed inside a transaction"
	}
	if c.view != nil {
		if where := c.route(); where != "" {
			return where
		}
	}
	if cl.wantsMemory(r) && w.srv.outOfMemory(0) {
		return datatype.ErrOOM
	}
	if cl.subscriptions() > 0 && c.W.Proto() == 2 && !r.has(subscribed) {
		return "ERR Can't execute '" + r.full + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET " +
			"are allowed in this context"
	}
	if cl.monitor && r.any(write|readonly|mayReplicate) {
		return "ERR Replica can't interact with the keyspace"
	}
	return ""
}

// reject replies an error to a command that is not executed. Inside MULTI it makes EXEC fail. A
// rejected EXEC ends the transaction.
func (w *worker) reject(c *call, text string) {
	if c.row != nil && c.row.full == "exec" && !c.ended {
		text = c.abortExec(text)
	}
	c.W.Error(text)
	if c.cl.multi {
		c.cl.doomed = true
	}
	w.sample(sample{row: c.row, code: errorCode(text), rejected: true})
}

// execute runs a command and measures its time.
func (w *worker) execute(c *call) resp.Verdict {
	if w.runLocalBatch(c) {
		return resp.Done
	}
	r := c.row
	mark := c.W.Len()
	if r.onValues() {
		if w.onKeys(c) == resp.Stall {
			return resp.Stall
		}
	} else {
		w.noteChanges() // the command may read the number of changes
		c.Now = w.srv.store.Now(c.Wall)
		r.run(c)
	}
	if took := w.lap(); !c.pending {
		w.executed(c, took, mark)
	}
	return resp.Done
}

// lap reads the clock at the end of a command, and returns the time since the end of the previous one.
func (w *worker) lap() time.Duration {
	before := w.spent
	w.spent = time.Since(w.began)
	return w.spent - before
}

// noteChanges reports the number of changed keys to the store.
func (w *worker) noteChanges() {
	if w.changed > 0 {
		w.srv.store.Changed(w.changed)
		w.changed = 0
	}
}

// begin reads the clock at the start of a batch.
func (w *worker) begin() {
	if w.began.IsZero() {
		w.began, w.spent = time.Now(), 0
	}
}

// now returns the end time of the last command of the batch, or the start time of the batch. Only
// the first reading in a batch gets the wall clock's time from the system, because that doubles the
// cost.
func (w *worker) now() time.Time { return w.began.Add(w.spent) }

// executed records a command and its time. Its reply starts at mark.
func (w *worker) executed(c *call, took time.Duration, mark int) {
	r := c.row
	w.samples = append(w.samples, sample{})
	x := &w.samples[len(w.samples)-1] // filled there, because a copy would cost as much as the rest
	x.row = r
	x.took = took
	x.hits = c.hits
	x.misses = c.misses
	if c.Failed {
		x.failed, x.code = true, errorCodeAt(c.W, mark)
		if c.called != nil && c.called.counted(c.W.Bytes()[mark:]) {
			x.code = ""
		}
	}
	if w.srv.monitors.any() {
		w.srv.monitors.feed(c)
	}
	if c.called != nil {
		w.calledByScript(c)
	}
	w.noteSlow(c, took)
}

// noteSlow records a command if it was slow.
func (w *worker) noteSlow(c *call, took time.Duration) {
	if set := w.srv.Settings(); !c.row.has(skipSlowlog) && (set.logsSlow(took) || set.tracksLatency(took)) {
		w.srv.slow(slowEntryOf(c), c.row, took)
	}
}

// onKeys runs a command while its keys are locked. If that would have to wait for other nodes, for
// a disk or for a large value, it starts the command, which ends later.
func (w *worker) onKeys(c *call) resp.Verdict {
	if w.srv.coordinator != nil && w.addToRound(c) {
		return resp.Done
	}
	c.Now, c.Txn = w.srv.store.Now(c.Wall), w.txn
	if w.srv.coordinator != nil && !w.gatherSequenced(c) {
		if w.runSeries(c) {
			return resp.Done
		}
		w.gather(c)
	}
	c.claim()
	if c.Txn.Len() == 0 {
		c.row.run(c) // the arguments are invalid, and the handler replies the error
		return resp.Done
	}
	var at turn
	if w.srv.coordinator != nil || len(c.cl.inflight.keys) > 0 {
		var verdict resp.Verdict
		at, verdict = w.turnOf(c)
		if verdict == resp.Stall {
			return verdict
		}
	}
	c.from = c.W.Len()
	if w.srv.coordinator == nil && !at.ordered {
		if !c.large() && w.srv.store.Try(c.Txn) {
			w.tried(c, c.from)
			return resp.Done
		}
		c.W.Truncate(c.from) // the handler may have replied before it had to wait
		at, _ = w.turnOf(c)  // the verdict is the same, or no command is running
	}
	w.start(c, at)
	return resp.Done
}

// tried finishes a command whose transaction Store.Try has run. Its reply starts at mark.
func (w *worker) tried(c *call, mark int) {
	c.sendEvents(c.Txn)
	w.ended(c, mark)
	if w.blocks(c) {
		w.block(c, c.s.Later(true))
	}
	w.srv.wake(c.Txn, nil)
}

// ended finishes a command in the session's turn, after its transaction has ended. Its reply starts
// at mark.
func (w *worker) ended(c *call, mark int) {
	w.dependsOn(c.cl, c.Txn.Pos(), c.Txn.Writes())
	w.changed += int64(c.Txn.Changes())
	if err := c.Txn.Err(); err != nil {
		c.FailInstead(mark, c.srv.unmet(err, c.Txn, c.s.TLS()))
		if c.called != nil {
			c.called.messages = nil
		}
		return
	}
	if c.row.after != nil && !c.Failed {
		c.row.after(c)
	}
}

func (w *worker) sample(x sample) { w.samples = append(w.samples, x) }
