package command

import (
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
)

// A blocking command on several slots runs whole only the first time. While its client waits, it looks at one key at a
// time, in that key's slot. So waiting needs no sequencer, and locks no slot.
//
// A command that moves an element needs both its keys. It runs whole again when a probe has found elements in the source.

// spansSlots reports whether the keys of a blocked command are in several slots.
func (a *repeated) spansSlots() bool {
	return slices.ContainsFunc(a.keys, func(k engine.Key) bool { return k.Slot != a.keys[0].Slot })
}

// movesElement reports whether a blocking command needs a key for which it does not wait.
func (r *row) movesElement() bool { return r.full == "blmove" || r.full == "brpoplpush" }

// narrow leaves only the key that has woken a command in its transaction, if the keys are in several slots. The handler uses
// no other key then.
func (c *call) narrow(step replica.Step) {
	t := c.Txn
	if t.InOneSlot() || c.row.movesElement() || c.Woken.Key >= len(c.Keys) {
		return
	}
	k := t.KeyAt(c.Keys[c.Woken.Key])
	t.Reset(c.srv.store, c.mode(), c.Now, step)
	t.Key(k)
	clear(c.Keys)
}

var llenWord = []byte("LLEN")

// probe replaces the waker's command by one that only looks at the source of a move. Its leader notes this node if it finds
// nothing, as for any woken command.
func (k *waker) probe() {
	c, source := &k.call, k.x.again.keys[0]
	c.row, c.Args = k.srv.table.all["llen"], [][]byte{llenWord, source.Name}
	k.txn.Reset(k.srv.store, replica.Read, c.Now, k)
	c.Keys = append(c.Keys[:0], k.txn.Key(source))
	c.tracks = false
}

// probed continues after a run that may have been a probe. It returns true if it has started the whole command.
func (k *waker) probed() bool {
	if !k.probing || k.Idle || k.late || k.txn.Err() != nil {
		return false
	}
	k.txn.Trim()
	k.prepare(false)
	k.startInCluster()
	return true
}

// ranWhole follows a run on several slots. No leader has noted this node by it, so another look at the source must follow.
func (k *waker) ranWhole() {
	k.Drained = false
	if k.Idle && k.txn.Err() == nil {
		k.todo = append(k.todo, visit{at: k.at, why: lookAgain})
	}
}
