package command

import (
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// A series is consecutive exact commands of a pipeline, in slots that this node leads: reads, writes and scripts. They run
// in the session's turn, as on a standalone node, and only their replies wait for the other owners. So no command waits for
// the round trip of an earlier one. Neighbours with the same key are one transaction. A connection that keeps its order has a
// series with writes in only one slot: see run_order.go.
//
// The series ends before the first command that cannot run at once, as when its key is not logged. If the leader is deposed,
// the commands without an effect become parts, which the log runs again in their order.

// maxSeriesReply is the size of its replies from which a series ends, and the session waits for it.
const maxSeriesReply = maxReplyBytes / maxInflight

// seriesRunner is a Copies that can run a series.
type seriesRunner interface {
	Leads(slot uint16) bool
	NewSeries(*coordinator.Call) *coordinator.ExactSeries
}

// series is a worker's state while it runs a series. It is the step of the transactions.
type series struct {
	call     call           // of the running command
	started  *started       // that stands for the series
	first    int            // index of the transaction's first command among the hints
	commands []batchCommand // of the transaction; after it has run, only those that it has carried out
	base     int            // where the replies begin in the session's output
	holds    bool           // a script has run. It may have used any key of its slot, so later commands must wait
	expected [][]byte       // memory for expect
}

// runSeries runs a command and those after it as a series. If the command cannot be in one, it does nothing and returns false.
func (w *worker) runSeries(c *call) bool {
	a, s := &w.ahead, &w.series
	first := a.next - 1
	runner, ok := w.srv.coordinator.(seriesRunner)
	if !ok || first < 0 || len(a.cmds) == 1 || !w.mayBeginSeries(c) || !w.claimInSeries(c, runner, first, true) {
		return false
	}
	x := w.newSeries(c)
	running := runner.NewSeries(&x.request)
	s.started, s.base, s.holds = x, c.W.Len(), false
	w.fillSeries(c, x, runner, running)
	n := len(x.batch.commands)
	if n == 0 {
		x.txn.Begin(noStep{})
		running.End()
		w.free(x)
		return false
	}
	replies := c.W.Bytes()[s.base:]
	c.W.Truncate(s.base) // the bytes stay valid
	later := c.s.Later(s.holds || len(replies) >= maxSeriesReply)
	later.Then(x.ended)
	later.Writer().Raw(replies)
	x.parts.mu.Lock()
	x.later, x.call.W = later, later.Writer()
	x.parts.mu.Unlock()
	if x.read.counted {
		c.cl.inflight.enterSeries(x)
	}
	c.s.Skip(n - 1)
	c.pending, a.next = true, first+n
	c.cl.last.Store(a.hints[a.next-1].row)
	w.srv.inFlight.Add(1)
	running.End()
	return true
}

// noStep is the step of a series without commands.
type noStep struct{}

func (noStep) Decide(*replica.Txn) {}
func (noStep) Done(*replica.Txn)   {}

// newSeries returns the started command that stands for a series. It has no commands yet.
func (w *worker) newSeries(c *call) *started {
	x := w.takeStarted()
	if x.batch == nil {
		x.batch = new(batch)
	}
	x.buf, x.args = x.buf[:0], x.args[:0]
	x.batch.commands, x.batch.words, x.batch.multiSlot = x.batch.commands[:0], nil, exactWrite
	x.call = *c
	x.call.batch, x.call.Txn = x.batch, x.txn
	x.call.Args, x.call.key.Name = nil, nil
	x.call.Keys, x.call.pos, x.call.Opened = nil, nil, nil
	x.startedAt, x.overlaps = w.now(), true
	x.txn.Reset(w.srv.store, replica.Read, c.Now, x)
	x.txn.Begin(x)
	x.request.Txn = x.txn
	x.request.Parts = x
	x.request.Quorum = c.cl.quorum
	x.request.Written = c.cl.writes()
	x.request.Anywhere = w.srv.Settings().Forward || c.Database != 0
	x.parts.open.Store(1)
	if c.keepsOrder() {
		x.read.begin(c)
		x.count()
	}
	return x
}

// fillSeries runs the transaction that claimInSeries has prepared, and then further ones, until one cannot run at once.
func (w *worker) fillSeries(c *call, x *started, runner seriesRunner, running *coordinator.ExactSeries) {
	s, t := &w.series, w.txn
	defer s.clean(t)
	for size := 0; running.Run(t, s, s.call.isSeparate(s.call.row.flags)); {
		index, n := len(x.batch.commands), len(s.commands)
		size += x.addToSeries(s, w.ahead.cmds[s.first:])
		running.Publish(index, n)
		w.noteInSeries(x)
		if size > maxArgBytes || c.W.Len()-s.base >= maxSeriesReply || !w.claimInSeries(c, runner, s.first+n, false) {
			return
		}
	}
	c.W.Truncate(s.call.from)
}

// clean releases what the last transaction has used.
func (s *series) clean(t *replica.Txn) {
	t.Trim()
	clear(s.commands[:cap(s.commands)])
	clear(s.expected)
	s.started = nil
	s.call.Args, s.call.called, s.call.key.Name = nil, nil, nil
}

// claimInSeries prepares the transaction of command i and its neighbours. It returns false if the series must end before it.
func (w *worker) claimInSeries(from *call, runner seriesRunner, i int, begins bool) bool {
	a, s, f := &w.ahead, &w.series, &from.cl.inflight
	if i == len(a.hints) || !w.fitsInSeries(from, i, begins) || a.beginsSlotBatch(i) {
		return false
	}
	h, c := &a.hints[i], &s.call
	if h.key.Name != nil && !runner.Leads(h.key.Slot) {
		return false
	}
	if i >= a.ready {
		w.prefetchFrom(i)
	}
	if begins {
		keys, pos, opened := c.Keys, c.pos, c.Opened
		*c = *from
		c.Keys, c.pos, c.Opened = keys, pos, opened
	}
	mode := w.gatherSameKey(from, i)
	c.row, c.Args, c.from = h.row, a.cmds[i], c.W.Len()
	if h.key.Name != nil {
		c.Txn.ResetFor(&h.key, w.srv.store, mode, c.Now, s)
		c.Keys = append(c.Keys[:0], 0)
	} else {
		c.Txn.Reset(w.srv.store, mode, c.Now, s)
		c.pos, c.Keys = c.row.addKeys(c, c.Database, c.Args, c.pos[:0], c.Keys[:0])
	}
	if c.row.has(partial) {
		c.Txn.UseParts()
	}
	c.Txn.Origin = c.s.ID()
	c.Txn.TouchOnly(c.touches(c.row))
	if c.row.isScript() {
		w.lap()
		c.Wall = w.now() // the seed of its random numbers
	}
	return c.mayRunHere(runner) && f.admitsToSeries(c) && f.hasRoomFor(c.Txn)
}

// mayRunHere reports whether the keys of the call's transaction are in one slot, which this node leads and advertises.
func (c *call) mayRunHere(runner seriesRunner) bool {
	t := c.Txn
	if t.Len() == 0 || !t.InOneSlot() {
		return false
	}
	slot := t.SlotAt(0)
	return runner.Leads(slot) && (c.view == nil || c.view.advertised(slot))
}

// hasRoomFor reports whether a transaction of a series may run beside the running commands.
func (f *inflight) hasRoomFor(t *replica.Txn) bool {
	for i := range t.Len() {
		if hash, _ := t.HashAt(i); f.conflicts(hash, writing, false) {
			return false
		}
	}
	return len(f.keys)+t.Len() <= maxInflight
}

// gatherSameKey chooses the commands from i on that are one transaction, and returns its mode.
func (w *worker) gatherSameKey(c *call, i int) engine.Mode {
	a, s := &w.ahead, &w.series
	first := &a.hints[i]
	s.first, s.commands = i, append(s.commands[:0], batchCommand{row: first.row})
	mode, words, size := first.row.clusterMode(a.cmds[i]), len(a.cmds[i]), wordBytes(a.cmds[i])
	for n := i + 1; n < len(a.hints) && a.hints[n].repeats && first.sharesTxn(); n++ {
		h := &a.hints[n]
		words, size = words+len(a.cmds[n]), size+wordBytes(a.cmds[n])
		if !h.sharesTxn() || h.row.has(noTouch) != first.row.has(noTouch) || words > maxBatchWords || size > maxArgBytes ||
			!w.fitsInSeries(c, n, false) {
			break
		}
		if !h.row.has(readonly) {
			mode = replica.Write
		}
		s.commands = append(s.commands, batchCommand{})
		s.commands[len(s.commands)-1].row = h.row // a literal would be built elsewhere and copied
	}
	return mode
}

// Decide implements replica.Step. If one of several commands fails, the transaction has only those before it.
func (s *series) Decide(t *replica.Txn) {
	c := &s.call
	cmds := c.wk.ahead.cmds[s.first:]
	c.W.Truncate(c.from)
	for len(s.commands) > 1 {
		ran := 0
		err := c.srv.guarded(c.row.full, func() error {
			s.runShared(t, cmds, &ran)
			return nil
		})
		c.InBatch = false
		if t.Again() || t.Left() {
			return
		}
		if err == nil && !c.Failed && !c.W.TooLong() {
			s.commands = s.commands[:ran]
			return
		}
		t.Revert()
		c.W.Restart(c.from)
		s.commands = s.commands[:max(min(ran, len(s.commands)-1), 1)]
	}
	cmd := &s.commands[0]
	c.row, c.Args = cmd.row, cmds[0]
	c.Failed, c.hits, c.misses = false, 0, 0
	err := c.decideLate(t)
	if err == errReplyTooLong { // it shares the limit with earlier replies here
		t.Leave()
	} else if err != nil {
		c.FailInstead(c.from, storeError(err))
	}
	cmd.end, cmd.failed = c.W.Len(), c.Failed
	cmd.hits, cmd.misses = c.hits, c.misses
}

// runShared runs the commands of the transaction until one fails, or the replies are long. It counts the others in ran.
func (s *series) runShared(t *replica.Txn, cmds [][][]byte, ran *int) {
	c := &s.call
	c.followTime(t)
	c.Opened, c.Failed = c.Opened[:0], t.Corrupt(0)
	for i := 0; !c.Failed; i++ {
		cmd := &s.commands[i]
		c.row, c.Args, c.InBatch = cmd.row, cmds[i], cmd.row.any(anyBatchable)
		if i%prefetchKeys == 1 && len(c.Opened) > 0 {
			s.expect(cmds, i)
		}
		c.handle()
		if c.Failed || t.Again() || t.Left() {
			return
		}
		cmd.end, cmd.hits, cmd.misses = c.W.Len(), 0, 0
		if cmd.row.has(readonly) {
			cmd.hits, cmd.misses = int32(bit(t.Exists(0))), int32(bit(!t.Exists(0)))
		}
		last := i+1 == len(s.commands) || c.W.Len()-c.from >= maxBatchReply
		if len(c.Opened) > 0 && (last || !cmd.row.sharesCollection(s.commands[i+1].row) || c.MustStore()) {
			c.store()
			c.Opened = c.Opened[:0]
		}
		if !c.Failed {
			*ran = i + 1
		}
		if last {
			return
		}
	}
}

// expect is like localBatch.expect.
func (s *series) expect(cmds [][][]byte, i int) {
	c := &s.call
	v, ok := c.Opened[0].Value.(expecter)
	if !ok {
		return
	}
	defer c.recover()
	s.expected = s.expected[:0]
	for end := min(i+prefetchKeys, len(s.commands)); i < end; i++ {
		s.expected = s.commands[i].row.appendMember(s.expected, cmds[i])
	}
	v.Expect(s.expected)
}

// Done implements replica.Step.
func (*series) Done(*replica.Txn) {}

// addToSeries copies the commands of the transaction that has just run, and returns the bytes of their words.
func (x *started) addToSeries(s *series, cmds [][][]byte) (size int) {
	b := x.batch
	s.commands[0].called, s.call.called = s.call.called, nil
	x.parts.mu.Lock()
	defer x.parts.mu.Unlock()
	size = -len(x.buf)
	for i := range s.commands {
		cmd := &s.commands[i]
		cmd.from, cmd.to, cmd.end = len(x.args), len(x.args)+len(cmds[i]), cmd.end-s.base
		x.buf, x.args = copyWords(x.buf, x.args, cmds[i])
	}
	b.commands, b.words = append(b.commands, s.commands...), x.args
	return size + len(x.buf)
}

// noteInSeries notes the keys of the transaction that has just run.
func (w *worker) noteInSeries(x *started) {
	s, t := &w.series, w.txn
	f := &s.call.cl.inflight
	f.kind = writing
	if x.read.counted {
		f.addToSeries(&s.call)
	}
	for i := range t.Len() {
		hash, _ := t.HashAt(i)
		f.keys = append(f.keys, pendingKey{hash: hash, kind: writing, multiSlot: exactWrite, of: x})
	}
	if t.Writes() && !x.txn.Writes() {
		x.txn.Reset(w.srv.store, replica.Write, s.call.Now, x)
		x.txn.Begin(x)
	}
	if len(t.Marked()) > 0 { // clients have begun to wait after unobserved has looked
		x.parts.wake = append(x.parts.wake, w.srv.waits.placesOf(t)...)
	}
	s.holds = s.holds || s.commands[0].row.isScript()
}
