package command

import (
	"slices"

	"github.com/rldb/rldb/eviction"
)

// genericRows returns the commands on keys with any type of value. Most topics have a file
// generic_*.go.
func genericRows() []row {
	return slices.Concat(keyRows(), databaseRows(), expiryRows(), keyspaceRows(), dumpRows(), []row{objectRow(), waitRow(), waitAOFRow()})
}

// keyRows returns the commands on single keys.
func keyRows() []row {
	return []row{
		{name: "del", arity: -2, flags: write | metaOnly, first: 1, last: -1, access: "RM delete", run: cmdDel,
			since: "1.0.0", complexity: "O(N) with N keys.", syntax: "key...",
			summary: "Deletes keys and returns how many existed."},
		{name: "unlink", arity: -2, flags: write | fast | metaOnly, first: 1, last: -1, access: "RM delete",
			run:   cmdDel,
			since: "4.0.0", complexity: "O(N) with N keys.", syntax: "key...",
			summary: "Deletes keys and returns how many existed, like DEL."},
		{name: "exists", arity: -2, flags: noTouch | readonly | fast | metaOnly, first: 1, last: -1, access: "RO", run: cmdExists,
			since: "1.0.0", complexity: "O(N) with N keys.", syntax: "key...",
			summary: "Returns how many of the keys exist. A key that is named twice counts twice."},
		{name: "touch", arity: -2, flags: readonly | fast | metaOnly, first: 1, last: -1, access: "RO", run: cmdExists,
			since: "3.2.1", complexity: "O(N) with N keys.", syntax: "key...",
			summary: "Counts as an access to keys, and returns how many of them exist."},
		{name: "type", arity: 2, flags: noTouch | readonly | fast | metaOnly, access: "RO", run: cmdType,
			since: "1.0.0", complexity: "O(1)", syntax: "key",
			summary: "Returns the type of a key's value, or none if the key does not exist."},
		{name: "rename", arity: 3, flags: write, first: 1, last: 2, access: "RW access delete;OW update",
			run:   cmdRename,
			since: "1.0.0", complexity: "O(N) with a value of N bytes.", syntax: "key newkey:key",
			summary: "Renames a key. It overwrites the new key if that exists."},
		{name: "renamenx", arity: 3, flags: write | fast, first: 1, last: 2, access: "RW access delete;OW insert",
			run:   cmdRenameNX,
			since: "1.0.0", complexity: "O(N) with a value of N bytes.", syntax: "key newkey:key",
			summary: "Renames a key if the new key does not exist."},
		{name: "copy", arity: -3, flags: write | denyoom, first: 1, last: 2, access: "RO access;OW update",
			run: cmdCopy, target: copyTarget,
			since: "6.2.0", complexity: "O(N) with a value of N bytes.",
			syntax:  "source:key destination:key [DB=destination-db:integer] [REPLACE]",
			summary: "Copies the value and expiry of a key to another key."},
	}
}

const errSameObject = "ERR source and destination objects are the same"

func cmdDel(c *call) {
	n := int64(0)
	for i := range c.keys {
		if c.exists(i) {
			c.del(i)
			c.notify('g', "del", i)
			n++
		}
	}
	c.w.Int(n)
}

func cmdExists(c *call) { c.w.Int(int64(c.countExisting())) }

// countExisting returns how many of the command's keys exist.
func (c *call) countExisting() (n int) {
	for i := range c.keys {
		n += bit(c.exists(i))
	}
	return n
}

func cmdType(c *call) {
	if c.exists(0) {
		c.w.Status(typeNames[c.txn.Type(c.keys[0])])
		return
	}
	c.w.Status("none")
}

// sameKey reports whether the command's two keys are the same.
func (c *call) sameKey() bool { return c.keys[0] == c.keys[1] }

// copyValue copies a value and the expiry of the first key to the second key.
func (c *call) copyValue(v []byte) {
	c.willGrow(1, len(v))
	b := c.scratch(len(v))
	copy(b, v)
	c.txn.SetAs(c.txn.Type(c.keys[0]), c.keys[1], b, c.expireAt(0))
	c.notify('n', "new", 1)
	c.added(1)
}

// rename moves the value and expiry of the first key to the second key.
func (c *call) rename() {
	v, _ := c.txn.Get(c.keys[0])
	c.copyValue(v)
	c.txn.SetUse(c.keys[1], c.srv.Settings().Eviction.Touch(c.txn.UseOf(c.keys[0]), c.now))
	c.del(0)
	c.notify('g', "rename_from", 0)
	c.notify('g', "rename_to", 1)
}

func cmdRename(c *call) {
	if !c.exists(0) {
		c.fail(errNoKey)
		return
	}
	if !c.sameKey() {
		c.rename()
	}
	c.w.OK()
}

func cmdRenameNX(c *call) {
	switch {
	case !c.exists(0):
		c.fail(errNoKey)
	case c.exists(1): // also if both keys are the same
		c.w.Int(0)
	default:
		c.rename()
		c.w.Int(1)
	}
}

func cmdCopy(c *call) {
	replace := false
	c.options(3, "REPLACE", &replace, "DB", func(i int) { c.databaseArg(i) })
	switch {
	case c.failed:
	case c.sameKey():
		c.fail(errSameObject)
	case !c.exists(0):
		c.notify('m', "keymiss", 0)
		c.w.Int(0)
	case c.exists(1) && !replace:
		c.w.Int(0)
	case c.leaveToCopy(0):
	default:
		c.copyValue(c.spread(c.txn.Type(c.keys[0]), c.whole(0)))
		c.notify('g', "copy_to", 1)
		c.w.Int(1)
	}
}

// objectRow returns the row of OBJECT, which shows how Redis would store a value. For a string, the
// answer depends only on its bytes. Redis also stores whether a string was changed in place (it then
// remains "raw", however short it is), and who shares it. This server
// does not store these.
func objectRow() row {
	sub := func(name, since string, run handler, f flag, summary string) row {
		return row{name: name, arity: 3, flags: readonly | noTouch | f, first: 2, access: "RO", run: run, since: since,
			complexity: "O(1)", syntax: "key", summary: summary}
	}
	return row{name: "object", arity: -2, since: "2.2.3",
		complexity: "Depends on the subcommand.", summary: "Shows how the value of a key is stored.",
		sub: []row{
			sub("encoding", "2.2.3", cmdObjectEncoding, 0,
				"Returns the encoding that Redis would use for the value, such as int or listpack."),
			sub("freq", "4.0.0", cmdObjectFreq, metaOnly, "Returns the logarithmic counter of accesses to a key, with an LFU policy."),
			sub("idletime", "2.2.3", cmdObjectIdleTime, metaOnly,
				"Returns the seconds since the last access to a key, without an LFU policy."),
			sub("refcount", "2.2.3", cmdObjectRefCount, metaOnly, "Returns 1 for every key, because values are not shared."),
			helpRow("6.2.0", ""),
		}}
}

const switchingPolicies = " Please note that when switching between policies at runtime LRU and LFU data will take " +
	"some time to adjust."

func cmdObjectEncoding(c *call) {
	if v, ok := c.txn.Get(c.keys[0]); ok {
		c.w.BulkString(encodingOf(c.txn.Type(c.keys[0]), v))
		return
	}
	c.w.Null()
}

func cmdObjectFreq(c *call) {
	switch p := &c.srv.Settings().Eviction; {
	case !c.exists(0):
		c.w.Null()
	case p.Order != eviction.LeastFrequent:
		c.fail("ERR An LFU maxmemory policy is not selected, access frequency not tracked." + switchingPolicies)
	default:
		c.w.Int(int64(p.Count(c.txn.UseOf(c.keys[0]), c.now)))
	}
}

func cmdObjectIdleTime(c *call) {
	switch {
	case !c.exists(0):
		c.w.Null()
	case c.srv.Settings().Eviction.Order == eviction.LeastFrequent:
		c.fail("ERR An LFU maxmemory policy is selected, idle time not tracked." + switchingPolicies)
	case !c.srv.store.KeepsUse():
		c.w.Int(0)
	default:
		c.w.Int(eviction.Idle(c.txn.UseOf(c.keys[0]), c.now))
	}
}

func cmdObjectRefCount(c *call) {
	if c.exists(0) {
		c.w.Int(1)
		return
	}
	c.w.Null()
}
