package command

import (
	"bytes"
	"iter"
	"math"
	"math/big"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// Some commands wait until a collection has elements: BLPOP, BZPOPMIN, XREAD and others. Their rows
// have the flag blocking. The handler looks for elements under the keys that awaited returns. If it
// finds none, it calls wait instead of replying:
//
//	func cmdBLPop(c *call) {
//		timeout := c.secondsArg(len(c.args) - 1)
//		if c.failed {
//			return
//		}
//		for i := range c.awaited() {
//			if l := c.list(i); l.Len() > 0 {
//				… // removes an element and replies it
//				return
//			}
//		}
//		c.wait(waitFor{kind: record.List, timeout: timeout})
//	}
//
// The client is blocked then. Commands that add elements call added. After their transaction, the
// handlers of the clients that wait for the key run again, in the order in which the clients came.
// awaited returns only this key then. A handler that finds nothing calls wait again.
//
// In a transaction or a script, wait replies a null array at once.

// waitFor is what a command waits for.
type waitFor struct {
	kind    record.Type   // of the collections; keys with other types are ignored
	timeout time.Duration // 0: none
	first   int           // the command waits only for so many of its keys, the first ones; 0: for all
	// args are the words with which the handler runs again, if they differ from the original ones:
	// XREAD replaces $ by an ID. They are copied.
	args [][]byte
	// gone is the error that ends the wait when the key is deleted or gets another type. "": the
	// wait goes on.
	gone string
}

// added must be called after elements were added to the collection under the i-th key, for which
// clients may wait.
func (c *call) added(i int) {
	if c.srv.waits.awaited.Load() > 0 || c.txn.Unlocked() { // without locks, clients may come meanwhile
		c.txn.Mark(c.keys[i])
	}
}

// replaced is called before the value of the i-th key is deleted or replaced. Clients that wait for a
// stream may have to know: see waitFor.gone.
func (c *call) replaced(i int) {
	if c.txn.Type(c.keys[i]) == record.Stream {
		c.added(i)
	}
}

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

// awaited returns the numbers of the keys under which a blocking command must look for elements.
func (c *call) awaited() iter.Seq[int] {
	return func(yield func(int) bool) {
		if c.woken != nil {
			yield(c.woken.key)
			return
		}
		for i := 0; i < len(c.keys) && yield(i); i++ {
		}
	}
}

// wait blocks the client until one of the command's keys has elements. The handler must have
// replied nothing, and must return then.
func (c *call) wait(f waitFor) {
	switch {
	case c.woken != nil:
		c.woken.idle = true
	case c.inExec:
		c.w.NullArray()
	case c.served != nil: // the client waits at its own node
		copied := f
		_, copied.args = copyWords(nil, nil, f.args)
		c.served.waits = &copied
	default:
		c.blocked = &waiting{cl: c.cl, row: c.row, timedOut: (*resp.Writer).NullArray, again: c.repeatable(f)}
		c.srv.waits.join(c.blocked)
	}
}

// repeatable returns a copy of the command that can run again after the client was blocked.
func (c *call) repeatable(f waitFor) *repeated {
	x := &repeated{waitFor: f, call: *c, keys: make([]engine.Key, len(c.keys))}
	if f.args == nil {
		f.args = c.args
	}
	_, x.call.args = copyWords(nil, make([][]byte, 0, len(f.args)), f.args)
	for i, k := range c.keys {
		x.keys[i] = c.txn.KeyAt(k)
		x.keys[i].Name = bytes.Clone(x.keys[i].Name)
	}
	if f.first == 0 {
		x.first = len(c.keys)
	}
	if f.kind == record.Stream {
		x.wishes = x.call.streamWishes()
	}
	x.waitFor.args = nil
	x.call.w, x.call.txn, x.call.key = nil, nil, engine.Key{}
	x.call.keys = nil
	x.call.pos = nil
	x.call.opened = nil
	x.call.versions = nil
	x.proto = c.w.Proto()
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
	if c.blocked != nil && c.failed { // in the store, after wait
		w.srv.wakeAt(w.srv.waits.forget(c.cl), nil)
		return false
	}
	return c.blocked != nil
}

// block makes the session wait after a command that has called wait. later is for its reply.
func (w *worker) block(c *call, later *resp.Later) {
	x := c.blocked
	later.Then(func() bool {
		w.begin()
		w.dependsOn(x.cl, x.again.upTo, true)
		return true
	})
	missed := w.srv.waits.block(x, later, x.again.timeout)
	if len(missed) > 0 {
		k := w.srv.newWaker(nil)
		k.addMissed(x, missed)
		k.run()
	}
}

// secondsArg returns argument i, a timeout in seconds with a fraction. 0 means no timeout. As in
// Redis, a fraction of a millisecond is rounded up, and the error of a number that is too large is
// the same as that of a negative one.
func (c *call) secondsArg(i int) time.Duration {
	f, ok := parseLongDouble(c.args[i])
	if !ok {
		c.fail("ERR timeout is not a float or out of range")
		return 0
	}
	f.Mul(f, big.NewFloat(1000))
	ms, rounded := f.Int64()
	switch {
	case ms < 0, ms == math.MaxInt64 && rounded == big.Below:
		c.fail("ERR timeout is negative")
	case rounded == big.Below:
		ms++
	}
	return time.Duration(min(ms, maxPause.Milliseconds())) * time.Millisecond
}
