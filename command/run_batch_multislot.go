package command

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// The commands of a multi-slot batch have keys in any slots, and do not depend on each other. They are all reads of
// strings, all overwrites, or all read-modify-writes. The coordinator sends them to the other owners together. A command
// that needs more than that becomes a part: it is started by itself, and its reply replaces the one from the batch.

// multiSlotKind says which multi-slot batches a command may be in.
type multiSlotKind uint8

const (
	notMultiSlot multiSlotKind = iota
	plainRead
	plainWrite
	exactWrite
	sequenced // not a multi-slot batch, and no command has this kind: see run_batch_sequenced.go
)

// classify sets the kind of command i, which has one key, unless that is above most. Plain commands on a key that occurs
// again run alone, because the later one would have to wait for the batch.
func (a *ahead) classify(i int, most multiSlotKind) {
	h, args := &a.hints[i], a.cmds[i]
	if h.isReadModifyWrite() && most == exactWrite {
		return
	}
	if kind := h.plainKind(args); kind <= most {
		h.multiSlot = kind
	}
	for n := i - 1; n >= 0; n-- {
		if before := &a.hints[n]; before.key.Hash == h.key.Hash {
			before.multiSlot, h.multiSlot = notMultiSlot, notMultiSlot
			return
		}
	}
}

// beginsMultiSlot reports whether command i and the next one may be in one multi-slot batch.
func (a *ahead) beginsMultiSlot(i int) bool {
	return a.hints[i].multiSlot != notMultiSlot && i+1 < len(a.hints) && a.hints[i+1].multiSlot == a.hints[i].multiSlot
}

// unbatchedCommands is how many of a client's commands run alone after a multi-slot batch has done more harm than good.
const unbatchedCommands = 1024

// gatherMultiSlot adds the call and the commands after it to the worker's batch, as far as they fit.
func (w *worker) gatherMultiSlot(c *call) {
	a, b, f := &w.ahead, &w.batch, &c.cl.inflight
	b.multiSlot, b.touch = a.hints[a.next-1].multiSlot, c.touches(c.row)
	if c.view != nil && !w.srv.Settings().Forward && c.cl.nudging.settled != c.view.mapped+1 { // a command may have to be redirected
		return
	}
	if b.multiSlot == plainWrite && c.keepsOrder() && !w.inBulkLoad(c) {
		return
	}
	most, size := min(coordinator.MaxParts, maxReplyBytes/f.expectedReply()), 0
	for i := a.next - 1; i < len(a.hints) && len(b.commands) < most; i++ {
		h := &a.hints[i]
		here := c.view == nil || c.view.advertised(h.key.Slot) || c.view.serves(h.key.Slot)
		size += wordBytes(a.cmds[i])
		if h.multiSlot != b.multiSlot || !h.batchable || size > maxArgBytes || !here ||
			h.row.has(noTouch) != c.row.has(noTouch) || h.row.has(denyoom) && !c.row.has(denyoom) ||
			f.conflicts(h.key.Hash, noOverlap, false) {
			break
		}
		b.add(h.row, a.cmds[i], &h.key)
	}
}

// Len implements coordinator.Parts.
func (x *started) Len() int { return len(x.batch.commands) }

// Prepare implements coordinator.ExactBatch. The commands run with the worker's call and transaction.
func (x *started) Prepare(i int) (*replica.Txn, replica.Step) {
	b, w := x.batch, x.call.wk
	cmd, c := &b.commands[i], &w.call
	c.row = cmd.row
	c.Args = b.words[cmd.from:cmd.to]
	c.Keys = append(c.Keys[:0], 0)
	c.batch = nil
	c.W, c.Txn, c.from = x.call.W, w.txn, x.call.W.Len()
	k := b.keyOf(i, c.Database)
	c.Txn.ResetFor(&k, w.srv.store, replica.Write, c.Now, (*batchStep)(c))
	c.own(b.touch)
	return c.Txn, (*batchStep)(c)
}

// Tried implements coordinator.ExactBatch.
func (x *started) Tried(i int, ok bool) {
	cmd, c := &x.batch.commands[i], &x.call.wk.call
	if !ok {
		c.W.Truncate(c.from)
	} else if len(c.Txn.Marked()) > 0 { // clients have begun to wait after unobserved has looked
		x.parts.wake = append(x.parts.wake, c.srv.waits.placesOf(c.Txn)...)
	}
	cmd.end, cmd.failed, cmd.idle = c.W.Len(), c.Failed, c.Txn.Changes() == 0
	if i == x.Len()-1 {
		c.Txn.Trim()
	}
}

// batchStep is the call of a command that runs by Prepare.
type batchStep call

// Decide implements replica.Step.
func (m *batchStep) Decide(t *replica.Txn) {
	c := (*call)(m)
	c.W.Truncate(c.from)
	c.Failed = false
	if err := c.decideLate(t); err != nil {
		c.FailInstead(c.from, storeError(err))
	}
}

// Done implements replica.Step.
func (*batchStep) Done(*replica.Txn) {}

// parts are those of a started batch.
type parts struct {
	wake []place      // where clients wait for what the commands have added
	open atomic.Int32 // the batch, and the parts that have not ended
	mu   sync.Mutex   // guards all until open is 0, and the batch and the call while a series grows
	all  []*started
}

// Part implements coordinator.Parts.
func (x *started) Part(i int) *coordinator.Call { return &x.newPart(i).request }

// newPart returns command i of a batch as a command of its own, which must be started next.
func (x *started) newPart(i int) *started {
	b, p := x.batch, &started{txn: new(replica.Txn), parent: x, index: i}
	c := &p.call
	x.parts.mu.Lock()
	cmd := &b.commands[i]
	*c = x.call
	c.Args = b.words[cmd.from:cmd.to]
	x.parts.mu.Unlock()
	c.row = cmd.row
	c.Keys, c.pos, c.key.Name = p.few.keys[:0], nil, nil
	c.batch = nil
	c.Txn = p.txn
	c.Opened, c.Failed, c.sighting = nil, false, 0
	c.collectEvents(nil)
	from, written := &x.request, x.request.Written
	if len(x.entries) == 0 {
		c.W = resp.NewWriter(c.W.Proto(), nil)
		x.parts.add(p)
	} else {
		x.handOver(i, p)
		if written != nil {
			written = c.cl.written
		}
	}
	c.claim()
	p.txn.Begin(p)
	p.request = coordinator.Call{
		Txn: p.txn, Step: p, Command: p, Quorum: from.Quorum, Overwrite: from.Overwrite, Written: written, Anywhere: from.Anywhere,
	}
	c.describe(&p.request, c.row.flags)
	if from.Overwrite && !x.call.Failed { // an overwrite that only sends the record again does not decide
		c.W.Raw(x.call.W.Bytes()[b.startOf(i):cmd.end])
	}
	p.read.counted = x.read.counted
	p.count()
	return p
}

func (x *parts) add(p *started) {
	x.open.Add(1)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.all = append(x.all, p)
}

// endParts takes the results of the parts, if there are any. It needs the session's turn.
func (x *started) endParts() {
	if x.parts.all == nil {
		return
	}
	switch f := &x.call.cl.inflight; {
	case x.call.isSequenced():
		f.unsequenced = unsequencedCommands
	case 4*len(x.parts.all) > x.Len() && x.read.reruns == 0:
		f.unbatched = unbatchedCommands
	}
	x.takeParts()
}

func byIndex(p, q *started) int { return p.index - q.index }

// takeParts replaces the replies of the commands that have become parts. It needs the session's turn.
func (x *started) takeParts() {
	c, b, parts := &x.call, x.batch, x.parts.all
	if c.Failed {
		b.fail(c.W)
		c.Failed = false
	}
	x.parts.all = nil
	slices.SortFunc(parts, byIndex)
	replies, from := slices.Clone(c.W.Bytes()), 0
	c.W.Truncate(0)
	for i := range b.commands {
		cmd := &b.commands[i]
		reply := replies[min(from, len(replies)):min(cmd.end, len(replies))]
		from = cmd.end
		if len(parts) > 0 && parts[0].index == i {
			p := &parts[0].call
			c.wk.ended(p, 0)
			reply = p.W.Bytes()
			cmd.failed = p.Failed
			cmd.called = p.called
			cmd.hits = p.hits
			cmd.misses = p.misses
			parts = parts[1:]
		}
		c.W.Raw(reply)
		cmd.end = c.W.Len()
	}
}
