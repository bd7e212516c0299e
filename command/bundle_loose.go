package command

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// The members of a loose bundle have keys in any slots, and do not depend on each other. They are all reads of strings,
// all overwrites, or all writes that look first. The coordinator takes them to the other owners together. A member that
// needs more than that becomes a part: a started command of its own, whose reply takes the place of the member's.

// looseKind says which loose bundles a command may be a member of.
type looseKind uint8

const (
	notLoose looseKind = iota
	plainRead
	plainWrite
	exactWrite
)

// looseKinds returns the greatest kind of loose bundles that the next n commands of a client may be.
func (w *worker) looseKinds(cl *client, n int) looseKind {
	switch f := &cl.inflight; {
	case w.srv.coordinator == nil || cl.database() != 0 || cl.tracker.Load() != nil || !w.unobserved():
		return notLoose
	case f.unbundled > 0:
		f.unbundled -= n
		return notLoose
	case w.srv.Settings().evicts():
		return plainRead
	case !w.srv.coordinator.Logs():
		return plainWrite
	}
	return exactWrite
}

// sort sets the kind of command i, which has one key, unless that is above most. Plain commands on a key that occurs again
// run alone, because the later one would have to wait for the bundle.
func (a *ahead) sort(i int, most looseKind) {
	h, args := &a.hints[i], a.cmds[i]
	if h.bundles() && most == exactWrite {
		h.loose = exactWrite
		return
	}
	if kind := h.plainKind(args); kind <= most {
		h.loose = kind
	}
	for n := i - 1; n >= 0; n-- {
		if before := &a.hints[n]; before.key.Hash == h.key.Hash {
			before.loose, h.loose = notLoose, notLoose
			return
		}
	}
}

// plainKind returns the kind of a command that does not look before it writes.
func (h *hint) plainKind(args [][]byte) looseKind {
	switch r := h.row; {
	case !h.joins || r.has(typed):
	case r.has(readonly):
		return plainRead
	case r.isOverwrite(args) && wordBytes(args) <= coordinator.MaxQuick:
		return plainWrite
	}
	return notLoose
}

// beginsLoose reports whether command i and the next one may be members of a loose bundle.
func (a *ahead) beginsLoose(i int) bool {
	return a.hints[i].loose != notLoose && i+1 < len(a.hints) && a.hints[i+1].loose == a.hints[i].loose
}

// unbundledCommands is how many of a client's commands run alone after a loose bundle has done more harm than good.
const unbundledCommands = 1024

// gatherLoose adds the call and the commands after it to the worker's bundle, as far as they can be members.
func (w *worker) gatherLoose(c *call) {
	a, b, f := &w.ahead, &w.bundle, &c.cl.inflight
	b.loose, b.touch = a.hints[a.next-1].loose, c.touches(c.row)
	if c.view != nil && !w.srv.Settings().Forward && c.cl.nudging.settled != c.view.mapped+1 { // a member may have to be redirected
		return
	}
	most, size, after := min(coordinator.MaxParts, maxReplyBytes/f.expectedReply()), 0, noOverlap
	if b.loose == exactWrite {
		most, after = min(most, prefetchKeys), writing
	}
	for i := a.next - 1; i < len(a.hints) && len(b.members) < most; i++ {
		h := &a.hints[i]
		here := c.view == nil || c.view.advertised(h.key.Slot) || b.loose != exactWrite && c.view.serves(h.key.Slot)
		size += wordBytes(a.cmds[i])
		if h.loose != b.loose || !h.joins || size > maxArgBytes || !here ||
			h.row.has(noTouch) != c.row.has(noTouch) || h.row.has(denyoom) && !c.row.has(denyoom) ||
			f.conflicts(h.key.Hash, after, false, false) {
			break
		}
		b.add(h.row, a.cmds[i], &h.key)
	}
}

// Len implements coordinator.Parts.
func (x *started) Len() int { return len(x.bundle.members) }

// Prepare implements coordinator.Series. The members run with the worker's call and transaction.
func (x *started) Prepare(i int) (*replica.Txn, replica.Step) {
	b, w := x.bundle, x.call.wk
	m, c := &b.members[i], &w.call
	c.row = m.row
	c.Args = b.words[m.from:m.to]
	c.Keys = append(c.Keys[:0], 0)
	c.bundle = nil
	c.W, c.Txn, c.from = x.call.W, w.txn, x.call.W.Len()
	k := b.keyOf(i, c.Database)
	c.Txn.ResetFor(&k, w.srv.store, replica.Write, c.Now, (*memberStep)(c))
	c.own(b.touch)
	return c.Txn, (*memberStep)(c)
}

// Tried implements coordinator.Series.
func (x *started) Tried(i int, ok bool) {
	m, c := &x.bundle.members[i], &x.call.wk.call
	if !ok {
		c.W.Truncate(c.from)
	} else if len(c.Txn.Marked()) > 0 { // clients have begun to wait after unobserved has looked
		x.parts.wake = append(x.parts.wake, c.srv.waits.placesOf(c.Txn)...)
	}
	m.end, m.failed, m.idle = c.W.Len(), c.Failed, c.Txn.Changes() == 0
	if i == x.Len()-1 {
		c.Txn.Trim()
	}
}

// memberStep is the call of a member that runs by Prepare.
type memberStep call

// Decide implements replica.Step.
func (m *memberStep) Decide(t *replica.Txn) {
	c := (*call)(m)
	c.W.Truncate(c.from)
	c.Failed = false
	if err := c.decideLate(t); err != nil {
		c.FailInstead(c.from, storeError(err))
	}
}

// Done implements replica.Step.
func (*memberStep) Done(*replica.Txn) {}

// parts are those of a started bundle.
type parts struct {
	wake []place      // where clients wait for what the members have added
	open atomic.Int32 // the bundle, and the parts that have not ended
	mu   sync.Mutex   // guards all until open is 0
	all  []*started
}

// Part implements coordinator.Parts.
func (x *started) Part(i int) *coordinator.Call {
	b, p := x.bundle, &started{txn: new(replica.Txn), whole: x, member: i}
	m, c := &b.members[i], &p.call
	*c = x.call
	c.row = m.row
	c.Args = b.words[m.from:m.to]
	c.Keys = p.few.keys[:]
	c.bundle = nil
	c.Txn = p.txn
	c.Opened, c.Failed = nil, false
	c.collectEvents(nil)
	from, written := &x.request, x.request.Written
	if len(x.shares) == 0 {
		c.W = resp.NewWriter(c.W.Proto(), nil)
		x.parts.add(p)
	} else {
		x.handOver(i, p)
		if written != nil {
			written = c.cl.written
		}
	}
	k := b.keyOf(i, c.Database)
	k.Name = c.Args[c.row.first]
	p.txn.Reset(c.srv.store, c.mode(), c.Now, p)
	p.txn.Key(k)
	p.txn.Origin = c.s.ID()
	p.txn.TouchOnly(b.touch)
	p.txn.Begin(p)
	p.request = coordinator.Call{
		Txn: p.txn, Step: p, Command: p, Quorum: from.Quorum, Overwrite: from.Overwrite, Written: written, Anywhere: from.Anywhere,
		Collections: c.row.has(typed), Exact: c.row.has(anyType), Separate: true,
	}
	if from.Overwrite && !x.call.Failed { // an overwrite that only sends the record again does not decide
		c.W.Raw(x.call.W.Bytes()[b.startOf(i):m.end])
	}
	return &p.request
}

func (x *parts) add(p *started) {
	x.open.Add(1)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.all = append(x.all, p)
}

// startOf returns where the reply of member i starts.
func (b *bundle) startOf(i int) int {
	if i == 0 {
		return 0
	}
	return b.members[i-1].end
}

// takeParts puts the replies of the parts in the place of those of their members. It needs the session's turn.
func (x *started) takeParts() {
	c, b, parts := &x.call, x.bundle, x.parts.all
	if c.Failed {
		b.fail(c.W)
		c.Failed = false
	}
	if 4*len(parts) > len(b.members) {
		c.cl.inflight.unbundled = unbundledCommands
	}
	slices.SortFunc(parts, func(p, q *started) int { return p.member - q.member })
	replies, from := slices.Clone(c.W.Bytes()), 0
	c.W.Truncate(0)
	for i := range b.members {
		m := &b.members[i]
		reply := replies[min(from, len(replies)):min(m.end, len(replies))]
		from = m.end
		if len(parts) > 0 && parts[0].member == i {
			p := &parts[0].call
			c.wk.ended(p, 0)
			reply = p.W.Bytes()
			m.failed = p.Failed
			m.hits = p.hits
			m.misses = p.misses
			parts = parts[1:]
		}
		c.W.Raw(reply)
		m.end = c.W.Len()
	}
}
