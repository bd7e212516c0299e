package command

import (
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/replication/replica"
)

// localBatch runs consecutive simple commands of a pipeline on a standalone node. The checks of the first command hold
// for all, and the clock is read once.
//
// Consecutive commands on the same key are one transaction. Finding the value, storing it and writing it to a log is most
// of the work of commands such as LPUSH and INCR, and is done once for all of them. If one of them fails, nothing has
// changed. Those before it then run again without it.
type localBatch struct {
	call     *call
	hints    []hint     // of the commands of the transaction
	cmds     [][][]byte // their words
	ran      int        // number of them that have run
	found    bool       // their key has a value
	samples  []sample   // of the commands of all transactions
	expected [][]byte   // memory for expect
}

// Bounds for the time that other clients wait for the locks of a transaction: the words of its
// commands, and the bytes of its replies.
const (
	maxBatchWords = 1024
	maxBatchReply = 64 << 10
)

// runLocalBatch runs a command and those after it as a local batch. If there is no such batch, it does nothing and
// returns false.
func (w *worker) runLocalBatch(c *call) bool {
	a := &w.ahead
	row := c.row
	args := c.Args
	key := c.key
	if a.next >= len(a.hints) || !a.hints[a.next].batchable || !a.hints[a.next-1].batchable || key.Name == nil || !w.mayBatchLocally(c) {
		return false
	}
	if !c.cl.unrestricted() {
		a.stopAtDenied(c.cl.user())
	}
	first, mark := a.next-1, c.W.Len()
	c.Now = w.srv.store.Now(c.Wall)
	c.Txn = w.txn
	c.InBatch = true
	w.local.call = c
	for a.next = first; a.next < len(a.hints) && c.W.Len()-mark < maxBatchReply && !c.W.TooLong() && w.unobserved(); {
		if a.next >= a.ready {
			w.prefetch()
		}
		if !w.runSameKey(c) {
			break
		}
	}
	c.row, c.Args, c.InBatch = row, args, false
	c.Keys, c.Failed, c.Opened = c.Keys[:0], false, c.Opened[:0]
	n := a.next - first
	if n == 0 {
		a.next++
		return false
	}
	c.s.Skip(n - 1)
	c.row, c.Args = a.hints[a.next-1].row, a.cmds[a.next-1]
	w.noteLocalBatch(c, n)
	return true
}

// runSameKey runs the next commands that use the same key. It returns false if the first of them must run
// by itself.
func (w *worker) runSameKey(c *call) bool {
	a, j := &w.ahead, &w.local
	h := &a.hints[a.next]
	set, n := w.srv.Settings(), 1
	if !h.batchable || set.MaxMemory > 0 && h.row.has(denyoom) && !w.srv.hasRoom() {
		return false
	}
	if set.Eviction.Order != eviction.LeastFrequent { // a transaction is one access
		n = a.sameKey()
	}
	for ; ; n = j.ran {
		j.hints, j.cmds, j.ran = a.hints[a.next:a.next+n], a.cmds[a.next:a.next+n], 0
		c.from, c.Keys = c.W.Len(), append(c.Keys[:0], 0)
		c.Txn.ResetFor(&h.key, w.srv.store, h.mode, c.Now, j)
		c.own(c.touches(h.row))
		if w.srv.store.Try(c.Txn) && c.Txn.Err() == nil && !c.Failed {
			break
		}
		c.W.Truncate(c.from)
		if j.ran == 0 || j.ran == n { // all have run, but they cannot be stored, or not now
			return false
		}
	}
	w.dependsOn(c.cl, c.Txn.Pos(), c.Txn.Writes())
	w.changed += int64(j.ran * c.Txn.Changes())
	if len(c.Txn.Marked()) > 0 {
		w.srv.wake(c.Txn, nil) // clients have begun to wait after unobserved has looked
	}
	for i := range j.ran {
		j.count(j.hints[i].row)
	}
	a.next += j.ran
	return true
}

// sameKey returns the number of commands from the next one on that can be one transaction.
func (a *ahead) sameKey() int {
	first, words := &a.hints[a.next], len(a.cmds[a.next])
	for i := a.next + 1; i < len(a.hints); i++ {
		h := &a.hints[i]
		words += len(a.cmds[i])
		if !h.repeats || !h.batchable || h.mode != first.mode || h.row.has(denyoom) && !first.row.has(denyoom) ||
			words > maxBatchWords {
			return i - a.next
		}
	}
	return len(a.hints) - a.next
}

// Decide implements replica.Step.
func (j *localBatch) Decide(t *replica.Txn) {
	c := j.call
	c.W.Truncate(c.from)
	c.Opened = c.Opened[:0]
	c.Failed = t.Corrupt(0)
	j.ran = 0
	j.found = t.Exists(0)
	if c.Failed {
		return
	}
	j.handle()
	if !c.Failed && len(c.Opened) > 0 {
		c.store()
	}
	if c.Failed {
		t.Abandon()
	}
}

// handle runs the handlers until one fails, or until the transaction is large.
func (j *localBatch) handle() {
	c := j.call
	defer c.recover()
	for i := range j.cmds {
		c.row, c.Args, c.Mark = j.hints[i].row, j.cmds[i], c.W.Len()
		if len(c.Opened) > 0 && !c.row.has(typed) { // other handlers do not see collections that are open
			c.Save()
			c.Opened = c.Opened[:0]
		}
		if i%prefetchKeys == 1 && len(c.Opened) > 0 {
			j.expect(c.Opened[0], i)
		}
		c.row.run(c)
		if c.Failed {
			return
		}
		j.ran++
		if c.W.Len()-c.from >= maxBatchReply {
			return
		}
		if c.MustStore() {
			return
		}
	}
}

// expecter is a collection that can prepare for the members of the next commands.
type expecter interface{ Expect(members [][]byte) }

// appendMember appends the member that a command names, if it does.
func (r *row) appendMember(to, args [][]byte) [][]byte {
	if r.member == 0 {
		return to
	}
	return append(to, args[(r.member+len(args))%len(args)])
}

// expect tells a collection which members the commands from the i-th on will use, so that it waits for the
// memory of all of them at once.
func (j *localBatch) expect(o datatype.Opened, i int) {
	v, ok := o.Value.(expecter)
	if !ok {
		return
	}
	for end := min(i+prefetchKeys, len(j.cmds)); i < end; i++ {
		j.expected = j.hints[i].row.appendMember(j.expected, j.cmds[i])
	}
	members := j.expected
	j.expected = j.expected[:0]
	defer clear(members) // they would keep an input buffer alive
	v.Expect(members)
}

// Done implements replica.Step.
func (j *localBatch) Done(*replica.Txn) {}

// count counts a command of the transaction.
func (j *localBatch) count(r *row) {
	n := len(j.samples)
	if n == 0 || j.samples[n-1].row != r {
		j.samples, n = append(j.samples, sample{row: r, more: -1}), n+1
	}
	x := &j.samples[n-1]
	x.more++
	if r.has(readonly) {
		x.hits, x.misses = x.hits+int32(bit(j.found)), x.misses+int32(bit(!j.found))
	}
}

// noteLocalBatch records n commands, which have taken an equal part of the time. c is the last one. If they were slow
// together, the slow log shows that one, because a command with a long reply is always the last.
func (w *worker) noteLocalBatch(c *call, n int) {
	j, took := &w.local, w.lap()
	for _, x := range j.samples {
		x.took = took / time.Duration(n)
		w.sample(x)
	}
	if c.cl.last.Load() != c.row {
		c.cl.last.Store(c.row)
	}
	j.samples = j.samples[:0]
	w.noteSlow(c, took)
}
