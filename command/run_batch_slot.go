package command

import (
	"bytes"
	"slices"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
)

// A slot batch runs consecutive read-modify-writes on keys of one slot as one transaction, and so as one write of the
// slot's log. Each command has its own reply, but if the transaction fails, they all fail. If another node leads the
// slot, the whole batch is forwarded.
//
// Consecutive quick reads of one collection are a slot batch, too. They need one confirmation of the leader's term, where
// each would otherwise wait for the previous one.

// fitsInSlot reports whether a command may be in the slot batch that the call begins.
func (c *call) fitsInSlot(h *hint) bool {
	if !c.row.has(readonly) {
		return h.isReadModifyWrite() && h.key.Slot == c.key.Slot
	}
	led := c.view == nil || c.view.advertised(c.key.Slot) // the results of a forwarded batch lack its hits and misses
	return led && h.batchable && h.row.has(readonly) && h.row.has(typed) && h.row.has(datatype.Fast) &&
		bytes.Equal(h.key.Name, c.key.Name)
}

// gatherInSlot adds the call and the commands after it to the worker's batch, as far as they fit.
func (w *worker) gatherInSlot(c *call) {
	a, b := &w.ahead, &w.batch
	most, size := maxReplyBytes/c.cl.inflight.expectedReply(), 0
	for i := a.next - 1; i < len(a.hints) && len(b.commands) < most; i++ {
		h, args := &a.hints[i], a.cmds[i]
		size += wordBytes(args)
		if !c.fitsInSlot(h) || size > maxArgBytes ||
			len(b.words)+len(args) > maxBatchWords || h.row.has(denyoom) != c.row.has(denyoom) {
			break
		}
		b.add(h.row, args, &h.key)
	}
}

// decide runs the commands. They share the open collections, unless one of them fails. After an error, the transaction must
// be abandoned.
func (b *batch) decide(c *call, t *replica.Txn) error {
	row, args := c.row, c.Args
	b.keys, b.mostEntries = c.Keys, t.DraftEntries()+len(b.commands)/commandsPerPage
	defer func() {
		c.row = row
		c.Args = args
		c.Keys = b.keys
		c.Failed = false
		c.InBatch = false
	}()
	if t.Logged() && t.Writes() {
		c.followTime(t)
		if b.runShared(c, t) || t.Again() {
			return nil
		}
		t.Revert()
		c.W.Truncate(0)
		c.InBatch = false
	}
	for i := 0; i < len(b.commands) && !t.Again(); i++ {
		if t.DraftEntries() > b.mostEntries {
			return errManyPages
		}
		cmd := b.next(c, i)
		c.Failed, c.hits, c.misses = false, 0, 0
		c.decide(t)
		cmd.end = c.W.Len()
		cmd.failed = c.Failed
		cmd.hits = c.hits
		cmd.misses = c.misses
	}
	return nil
}

// runShared runs the commands, and stores a collection only after the last consecutive one that uses it. It returns
// false if one has failed, or if the sequencer has fetched too many pages.
func (b *batch) runShared(c *call, t *replica.Txn) (ok bool) {
	c.Opened, c.InBatch = c.Opened[:0], true
	for i, inRow := 0, 0; i < len(b.commands); i, inRow = i+1, inRow+1 {
		cmd := b.next(c, i)
		if inRow%prefetchKeys == 1 && len(c.Opened) > 0 {
			b.expect(c, i)
		}
		c.Failed = c.Failed || t.Corrupt(b.keys[i])
		if !c.Failed {
			c.handle()
		}
		cmd.end, cmd.failed = c.W.Len(), false
		goesOn := i+1 < len(b.commands) && b.keys[i+1] == b.keys[i] && b.commands[i+1].row.has(typed) && !c.MustStore()
		if !c.Failed && !goesOn && len(c.Opened) > 0 {
			c.store()
			c.Opened, inRow = c.Opened[:0], -1
		}
		if c.Failed || t.DraftEntries() > b.mostEntries {
			return false
		}
	}
	return true
}

// expect is like localBatch.expect.
func (b *batch) expect(c *call, i int) {
	v, ok := c.Opened[0].Value.(expecter)
	if !ok {
		return
	}
	defer c.recover()
	b.expected = b.expected[:0]
	for n := i; n < min(i+prefetchKeys, len(b.commands)) && b.keys[n] == b.keys[i]; n++ {
		cmd := &b.commands[n]
		b.expected = cmd.row.appendMember(b.expected, b.words[cmd.from:cmd.to])
	}
	v.Expect(b.expected)
}

// put adds the commands to a request.
func (b *batch) put(msg *message) {
	msg.words = slices.Grow(msg.words, len(b.words))
	msg.put(len(b.commands))
	for _, cmd := range b.commands {
		msg.putWords(b.words[cmd.from:cmd.to])
	}
}

// read reads what put has written.
func (b *batch) read(s *Server, database uint8, msg *message) {
	b.commands, b.words = b.commands[:0], b.words[:0]
	var r *row
	var k engine.Key
	var last [][]byte
	for range msg.upTo(len(msg.words)) {
		args := msg.someWords()
		if len(args) == 0 || len(args) != len(last) || !bytes.Equal(args[0], last[0]) { // usually it is the same, and so is the key
			r = s.rowOf(args)
		}
		last = args
		if r == nil || !r.oneKey() || !r.any(anyBatchable) {
			msg.bad = true
			continue
		}
		if name := args[r.first]; len(b.commands) == 0 || !bytes.Equal(name, k.Name) {
			replica.SetKey(&k, database, name)
		}
		b.add(r, args, &k)
	}
	if len(b.commands) == 0 {
		msg.bad = true
		b.add(s.table.all["ping"], ping, &engine.Key{})
	}
}

// putResults adds where the replies end. size is that of all replies, or of the error of the whole batch.
func (b *batch) putResults(msg *message, size int) {
	for _, cmd := range b.commands {
		msg.put(min(cmd.end, size), bit(cmd.failed))
	}
}

// takeResults reads what putResults has written. size is that of all replies.
func (b *batch) takeResults(msg *message, size int) {
	for i := range b.commands {
		b.commands[i].end, b.commands[i].failed = msg.upTo(size), msg.flag()
	}
}
