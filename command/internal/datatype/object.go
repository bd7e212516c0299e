package datatype

import "github.com/rldb/rldb/eviction"

// objectRow returns the row of OBJECT, which shows how Redis would store a value. For a string, the
// answer depends only on its bytes. Redis also stores whether a string was changed in place (it then
// remains "raw", however short it is), and who shares it. This server
// does not store these.
func objectRow() Row {
	sub := func(name, since string, run Handler, f Flag, summary string) Row {
		return Row{Name: name, Arity: 3, Flags: ReadOnly | NoTouch | f, First: 2, Access: "RO", Run: run, Since: since,
			Complexity: "O(1)", Syntax: "key", Summary: summary}
	}
	return Row{Name: "object", Arity: -2, Since: "2.2.3",
		Complexity: "Depends on the subcommand.", Summary: "Shows how the value of a key is stored.",
		Sub: []Row{
			sub("encoding", "2.2.3", cmdObjectEncoding, 0,
				"Returns the encoding that Redis would use for the value, such as int or listpack."),
			sub("freq", "4.0.0", cmdObjectFreq, MetaOnly, "Returns the logarithmic counter of accesses to a key, with an LFU policy."),
			sub("idletime", "2.2.3", cmdObjectIdleTime, MetaOnly,
				"Returns the seconds since the last access to a key, without an LFU policy."),
			sub("refcount", "2.2.3", cmdObjectRefCount, MetaOnly, "Returns 1 for every key, because values are not shared."),
			helpOf("6.2.0"),
		}}
}

const switchingPolicies = " Please note that when switching between policies at runtime LRU and LFU data will take " +
	"some time to adjust."

func cmdObjectEncoding(c *Call) {
	if c.Txn.Paged(c.Keys[0]) {
		c.W.BulkString("raw")
		return
	}
	if v, ok := c.Txn.Get(c.Keys[0]); ok {
		c.W.BulkString(EncodingOf(c.Txn.Type(c.Keys[0]), v))
		return
	}
	c.W.Null()
}

func cmdObjectFreq(c *Call) {
	switch p := &c.settings().Eviction; {
	case !c.Exists(0):
		c.W.Null()
	case p.Order != eviction.LeastFrequent:
		c.Fail("ERR An LFU maxmemory policy is not selected, access frequency not tracked." + switchingPolicies)
	default:
		c.W.Int(int64(p.Count(c.Txn.UseOf(c.Keys[0]), c.Now)))
	}
}

func cmdObjectIdleTime(c *Call) {
	switch {
	case !c.Exists(0):
		c.W.Null()
	case c.settings().Eviction.Order == eviction.LeastFrequent:
		c.Fail("ERR An LFU maxmemory policy is selected, idle time not tracked." + switchingPolicies)
	case !c.Env.KeepsUse():
		c.W.Int(0)
	default:
		c.W.Int(eviction.Idle(c.Txn.UseOf(c.Keys[0]), c.Now))
	}
}

func cmdObjectRefCount(c *Call) {
	if c.Exists(0) {
		c.W.Int(1)
		return
	}
	c.W.Null()
}
