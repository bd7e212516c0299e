package command

import (
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/resp"
)

// batch is several simple commands that the coordinator gets as one request. It is a slot batch, a multi-slot batch or a
// sequenced batch. The first two may be cross-client batches.
type batch struct {
	commands  []batchCommand
	words     [][]byte      // of all of them
	keys      []int         // the index of each one's key in the transaction
	expected  [][]byte      // memory for expect
	multiSlot multiSlotKind // notMultiSlot in a slot batch
	touch     bool          // the commands of a multi-slot batch count as accesses

	mostEntries int // the bound of replica.Txn.DraftEntries while the commands run
}

// batchCommand is a command of a batch.
type batchCommand struct {
	row          *row
	from, to     int    // its words
	end          int    // of its reply
	hash         uint64 // of its key
	slot         uint16
	failed       bool
	idle         bool // it is known to have changed nothing
	hits, misses int32
	called       *called // by a script of a series
}

// gather makes the call stand for a batch, if the next commands can form one with it.
func (w *worker) gather(c *call) {
	a, b := &w.ahead, &w.batch
	if a.next == 0 || a.next >= len(a.hints) || c.key.Name == nil {
		return
	}
	first, second := &a.hints[a.next-1], &a.hints[a.next]
	inOneSlot := c.fitsInSlot(first) && c.fitsInSlot(second) && w.srv.coordinator.Logs()
	if !inOneSlot && (c.Database != 0 || !a.beginsMultiSlot(a.next-1)) || !w.mayBatchInCluster(c) {
		return
	}
	if !c.cl.unrestricted() {
		a.stopAtDenied(c.cl.user())
	}
	b.commands, b.words, b.multiSlot = b.commands[:0], b.words[:0], notMultiSlot
	if inOneSlot {
		w.gatherInSlot(c)
	} else {
		w.gatherMultiSlot(c)
	}
	if len(b.commands) > 1 {
		c.batch, c.key.Name = b, nil
	} else {
		clear(b.words) // they would keep an input buffer alive
	}
}

func (b *batch) add(r *row, args [][]byte, k *engine.Key) {
	b.commands = append(b.commands, batchCommand{row: r, from: len(b.words), to: len(b.words) + len(args), hash: k.Hash, slot: k.Slot})
	b.words = append(b.words, args...)
}

// claim adds the keys to the call's transaction.
func (b *batch) claim(c *call) {
	if b.multiSlot == sequenced { // WAIT follows the slot of the first key, and must follow the last write
		c.Txn.Key(b.keyOf(len(b.commands)-1, c.Database))
	}
	for i := range b.commands {
		cmd := &b.commands[i]
		c.pos, c.Keys = append(c.pos, cmd.from+cmd.row.first), append(c.Keys, c.Txn.Key(b.keyOf(i, c.Database)))
	}
}

// keyOf returns the key of command i.
func (b *batch) keyOf(i int, database uint8) engine.Key {
	cmd := &b.commands[i]
	return engine.Key{Slot: cmd.slot, Space: database, Hash: cmd.hash, Name: b.words[cmd.from+cmd.row.first]}
}

// flags returns the flags of the commands.
func (b *batch) flags() (has flag) {
	for i := range b.commands {
		has |= b.commands[i].row.flags
	}
	return has
}

// next sets the call to command i.
func (b *batch) next(c *call, i int) *batchCommand {
	cmd := &b.commands[i]
	c.row, c.Args, c.Keys = cmd.row, b.words[cmd.from:cmd.to], b.keys[i:i+1]
	return cmd
}

// fail gives each command the error that the call has replied.
func (b *batch) fail(w *resp.Writer) {
	size := w.Len()
	for i := range b.commands {
		if i > 0 {
			w.Raw(w.Bytes()[:size])
		}
		b.commands[i].end, b.commands[i].failed = w.Len(), true
	}
}

// executed records the commands after the end of the transaction.
func (b *batch) executed(c *call, took time.Duration) {
	if c.Failed {
		b.fail(c.W)
	}
	mark := 0
	for i := range b.commands {
		cmd := &b.commands[i]
		c.row, c.Args = cmd.row, b.words[cmd.from:cmd.to]
		c.called, cmd.called = cmd.called, nil
		c.Failed, c.hits, c.misses = cmd.failed && mark < c.W.Len(), cmd.hits, cmd.misses
		c.wk.executed(c, took, mark)
		mark = cmd.end
	}
}

// startOf returns where the reply of command i starts.
func (b *batch) startOf(i int) int {
	if i == 0 {
		return 0
	}
	return b.commands[i-1].end
}
