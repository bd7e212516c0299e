package command

import (
	"bytes"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// This file blocks the client of a command that has asked for a wait. run_blocking_clients.go holds the blocked clients, and
// run_blocking_wake.go runs their commands again.

// markLapsed is called at the start of a transaction. If it writes, it removes those of its keys that
// have expired, for which clients may wait.
func (w *waits) markLapsed(t *replica.Txn) {
	if w.awaited.Load() == 0 || !t.Writes() {
		return
	}
	for i := range t.Len() {
		if t.Lapsed(i) {
			t.Mark(i)
		}
	}
}

// wakesIn returns a function that wakes the clients which wait for a key of some databases. The
// command calls it when the keys there are no longer the same, also in the background.
func (c *call) wakesIn(databases ...uint8) func() {
	srv := c.srv
	return func() { srv.wakeAt(srv.waits.placesIn(databases...), nil) }
}

// beginWait adds the client to those that wait. A forwarded command only notes the wait, because its client waits at its
// own node.
func (c *call) beginWait(f datatype.WaitFor) {
	if c.forwarded != nil {
		copied := f
		_, copied.Args = copyWords(nil, nil, f.Args)
		c.forwarded.waits = &copied
		return
	}
	c.blocked = &waiting{cl: c.cl, row: c.row, timedOut: (*resp.Writer).NullArray, again: c.repeatable(f)}
	c.srv.waits.join(c.blocked)
}

// repeatable returns a copy of the command that can run again after the client was blocked.
func (c *call) repeatable(f datatype.WaitFor) *repeated {
	x := &repeated{WaitFor: f, call: *c, keys: make([]engine.Key, len(c.Keys))}
	if f.Args == nil {
		f.Args = c.Args
	}
	_, x.call.Args = copyWords(nil, make([][]byte, 0, len(f.Args)), f.Args)
	for i, k := range c.Keys {
		x.keys[i] = c.Txn.KeyAt(k)
		x.keys[i].Name = bytes.Clone(x.keys[i].Name)
	}
	if f.First == 0 {
		x.First = len(c.Keys)
	}
	if f.Kind == record.Stream {
		x.call.Row = c.row.spec // not set if the command has run on another node
		x.wishes = x.call.StreamWishes()
	}
	x.WaitFor.Args = nil
	x.call.W, x.call.Txn, x.call.key = nil, nil, engine.Key{}
	x.call.Keys = nil
	x.call.pos = nil
	x.call.Opened = nil
	x.call.versions = nil
	x.proto = c.W.Proto()
	return x
}

// unwait ends the wait that a run of Decide has begun which does not count.
func (c *call) unwait() {
	if c.blocked != nil {
		c.missed, c.blocked = append(c.missed, c.srv.waits.forget(c.cl)...), nil
	}
}

// blocks reports whether a command that has ended blocks its client.
func (w *worker) blocks(c *call) bool {
	w.srv.wakeAt(c.missed, nil)
	if c.blocked != nil && c.Failed { // in the store, after wait
		w.srv.wakeAt(w.srv.waits.forget(c.cl), nil)
		return false
	}
	return c.blocked != nil
}

// block makes the session wait after a command that has asked for a wait. later is for its reply.
func (w *worker) block(c *call, later *resp.Later) {
	x := c.blocked
	later.Then(func() bool {
		w.begin()
		w.dependsOn(x.cl, x.again.upTo, true)
		return true
	})
	if w.srv.coordinator != nil && x.again.spansSlots() { // no leader of these slots has noted this node
		w.srv.waits.miss(x)
	}
	missed := w.srv.waits.block(x, later, x.again.Timeout)
	if len(missed) > 0 {
		k := w.srv.newWaker(nil)
		k.addMissed(x, missed)
		k.run()
	}
}
