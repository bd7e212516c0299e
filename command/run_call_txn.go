package command

import (
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
)

// claim starts the transaction of a command and adds its keys.
func (c *call) claim() {
	c.Txn.Reset(c.srv.store, c.mode(), c.Now, c)
	if c.row.has(partial) {
		c.Txn.UseParts()
	}
	switch {
	case c.key.Name != nil:
		c.Keys = append(c.Keys, c.Txn.Key(c.key))
	case c.batch != nil:
		c.batch.claim(c)
	default:
		c.pos, c.Keys = c.row.addKeys(c, c.Database, c.Args, c.pos, c.Keys)
		c.anchor(c.row.flags, c.Database)
		if c.Woken != nil {
			c.narrow(c)
		}
	}
	c.own(c.touches(c.row))
	if c.tracks {
		c.track(c.row, c.Keys)
	}
}

// mode returns the mode of the call's transaction.
func (c *call) mode() engine.Mode {
	if c.srv.coordinator != nil {
		return c.row.clusterMode(c.Args)
	}
	return c.row.mode(c.Args)
}

// anchor gives a script without declared keys one of its database, so that a cluster knows the slot.
func (c *call) anchor(has flag, database uint8) {
	if has&noMandatoryKeys != 0 && c.srv.coordinator != nil && c.Txn.Len() == 0 && (database != 0 || !c.srv.keepsToSlot()) {
		c.Txn.Key(replica.KeyIn(database, nil))
	}
}

// own says that the transaction, which has its keys, is the client's, and whether it counts as an access.
func (c *call) own(touch bool) {
	c.Txn.Origin = c.s.ID()
	if (c.row.has(batchable) || c.row.full == "mget") && !c.InExec {
		c.Txn.TouchOnly(touch)
	} else {
		c.Txn.NoteUse(touch)
	}
}

// touches reports whether a command of the client counts as an access to its keys.
func (c *call) touches(r *row) bool {
	return !r.has(noTouch) && (!c.cl.marked(markNoTouch) || r.full == "touch")
}

// mode returns the mode of the transaction for a command with these words.
func (r *row) mode(args [][]byte) engine.Mode {
	switch {
	case r.isMetaOnly(args):
		return replica.MetaOnly
	case r.has(write), r.has(mayReplicate):
		return replica.Write
	}
	return replica.Read
}

// Decide implements replica.Step. If it runs again, the results of the previous run are dropped.
func (c *call) Decide(t *replica.Txn) {
	c.unwait()
	c.W.Truncate(c.from)
	c.hits, c.misses, c.versions = 0, 0, c.versions[:0]
	c.beginEvents(t)
	c.decide(t)
	c.orderEvents(t)
}

// decide runs the handler of a command on keys, which may be one of several in a transaction.
func (c *call) decide(t *replica.Txn) {
	c.followTime(t)
	for _, k := range c.Keys {
		if t.Corrupt(k) && !c.row.isMetaOnly(c.Args) {
			c.Fail("ERR the value of a key is damaged: it does not match its checksum")
			return
		}
	}
	if c.events != nil {
		c.events.Own = len(c.events.List)
	}
	c.runHandler()
	switch {
	case c.Failed && c.events != nil:
		c.events.List = c.events.List[:c.events.Own]
	case c.row.has(readonly) && !c.Failed && c.called == nil:
		c.countLookups(t)
	}
}

// countLookups counts how many of the command's keys exist.
func (c *call) countLookups(t *replica.Txn) {
	for i, k := range c.Keys {
		if t.Exists(k) {
			c.hits++
		} else {
			c.misses++
			c.Notify('m', "keymiss", i)
		}
	}
}

// Done implements replica.Step.
func (c *call) Done(*replica.Txn) {}
