package datatype

import (
	"bytes"

	"math"
)

// expiryRows returns the rows of the commands that set, remove or return the expiry of keys.
func expiryRows() []Row {
	const (
		condition = " [condition(NX|XX|GT|LT)]"
		constant  = "O(1)"
	)
	return []Row{
		{Name: "expire", Arity: -3, Flags: Write | Fast | BatchableLocally, Access: "RW update",
			Run:   func(c *Call) { c.expire(1000, false) },
			Since: "1.0.0", Complexity: constant, Syntax: "key seconds:integer" + condition,
			Summary: "Sets the expiry of a key in seconds from now."},
		{Name: "pexpire", Arity: -3, Flags: Write | Fast | BatchableLocally, Access: "RW update",
			Run:   func(c *Call) { c.expire(1, false) },
			Since: "2.6.0", Complexity: constant, Syntax: "key milliseconds:integer" + condition,
			Summary: "Sets the expiry of a key in milliseconds from now."},
		{Name: "expireat", Arity: -3, Flags: Write | Fast | BatchableLocally, Access: "RW update",
			Run:   func(c *Call) { c.expire(1000, true) },
			Since: "1.2.0", Complexity: constant, Syntax: "key unix-time-seconds:unix-time" + condition,
			Summary: "Sets the expiry of a key as a Unix time in seconds."},
		{Name: "pexpireat", Arity: -3, Flags: Write | Fast | BatchableLocally, Access: "RW update",
			Run:   func(c *Call) { c.expire(1, true) },
			Since: "2.6.0", Complexity: constant, Syntax: "key unix-time-milliseconds:unix-time" + condition,
			Summary: "Sets the expiry of a key as a Unix time in milliseconds."},
		{Name: "persist", Arity: 2, Flags: Write | Fast | BatchableLocally, Access: "RW update", Run: cmdPersist,
			Since: "2.2.0", Complexity: constant, Syntax: "key",
			Summary: "Removes the expiry of a key."},
		{Name: "ttl", Arity: 2, Flags: NoTouch | ReadOnly | Fast | MetaOnly, Access: "RO access",
			Run:   func(c *Call) { c.expiry(1000, false) },
			Since: "1.0.0", Complexity: constant, Syntax: "key",
			Summary: "Returns the remaining time of a key in seconds."},
		{Name: "pttl", Arity: 2, Flags: NoTouch | ReadOnly | Fast | MetaOnly, Access: "RO access",
			Run:   func(c *Call) { c.expiry(1, false) },
			Since: "2.6.0", Complexity: constant, Syntax: "key",
			Summary: "Returns the remaining time of a key in milliseconds."},
		{Name: "expiretime", Arity: 2, Flags: NoTouch | ReadOnly | Fast | MetaOnly, Access: "RO access",
			Run:   func(c *Call) { c.expiry(1000, true) },
			Since: "7.0.0", Complexity: constant, Syntax: "key",
			Summary: "Returns the expiry of a key as a Unix time in seconds."},
		{Name: "pexpiretime", Arity: 2, Flags: NoTouch | ReadOnly | Fast | MetaOnly, Access: "RO access",
			Run:   func(c *Call) { c.expiry(1, true) },
			Since: "7.0.0", Complexity: constant, Syntax: "key",
			Summary: "Returns the expiry of a key as a Unix time in milliseconds."},
	}
}

// expire executes EXPIRE and its variants. unit is the length of the argument's unit in
// milliseconds. unix says that the argument is a Unix time, and not a time from now.
func (c *Call) expire(unit int64, unix bool) {
	from := c.Now
	if unix {
		from = 0
	}
	cond, n := c.expireCondition(), c.IntArg(2)
	if n > math.MaxInt64/unit || n < math.MinInt64/unit || n*unit > math.MaxInt64-from {
		c.Fail("ERR invalid expire time in '" + c.Row.Full + "' command")
	}
	if c.Failed {
		return
	}
	at := n*unit + from
	if unix {
		at = c.fromUnix(at)
	}
	if !c.Exists(0) || !cond.allows(c.ExpireAt(0), at) {
		c.W.Int(0)
		return
	}
	if at <= c.Now {
		c.Del(0) // not c.set, for which 0 means never
	} else {
		c.Txn.SetExpiry(c.Keys[0], at)
	}
	c.notifyMoved(at, 0)
	c.W.Int(1)
}

// expireCondition says when EXPIRE may change a key: only without an expiry, only with one, or only
// to make it later or earlier.
type expireCondition struct{ nx, xx, gt, lt bool }

// expireCondition parses the arguments after the third.
func (c *Call) expireCondition() (e expireCondition) {
	for i := 3; i < len(c.Args); i++ {
		if c.Option(i, []any{"NX", &e.nx, "XX", &e.xx, "GT", &e.gt, "LT", &e.lt}) == 0 {
			c.Fail("ERR Unsupported option " + string(bytes.TrimRight(beforeNUL(c.Args[i]), "\r\n")))
		}
	}
	switch {
	case e.nx && (e.xx || e.gt || e.lt):
		c.Fail("ERR NX and XX, GT or LT options at the same time are not compatible")
	case e.gt && e.lt:
		c.Fail("ERR GT and LT options at the same time are not compatible")
	}
	return e
}

// allows reports whether an expiry may change from one time to another. 0 means never.
func (e expireCondition) allows(from, to int64) bool {
	switch {
	case e.nx && from != 0,
		e.xx && from == 0,
		e.gt && (from == 0 || to <= from),
		e.lt && from != 0 && to >= from:
		return false
	}
	return true
}

func cmdPersist(c *Call) {
	if c.ExpireAt(0) == 0 { // or there is no key
		c.W.Int(0)
		return
	}
	c.Txn.SetExpiry(c.Keys[0], 0)
	c.Notify('g', "persist", 0)
	c.W.Int(1)
}

// expiry replies with the expiry of a key, as a Unix time or as the remaining time, in units of the
// given number of milliseconds. The reply is -1 if the key never expires, and -2 if there is no
// key.
func (c *Call) expiry(unit int64, unix bool) {
	at := c.ExpireAt(0)
	switch {
	case !c.Exists(0):
		c.W.Int(-2)
	case at == 0:
		c.W.Int(-1)
	default:
		n := at - c.Now
		if unix {
			n = shifted(at, c.Env.ClockAhead())
		}
		c.W.Int(n/unit + n%unit*2/unit) // rounded to the nearest unit
	}
}

// fromUnix converts a Unix time in ms from a client to an expiry as records store it: see
// [replica.Store.Ahead].
func (c *Call) fromUnix(at int64) int64 { return shifted(at, -c.Env.ClockAhead()) }

// shifted returns at+by, limited to the range of int64.
func shifted(at, by int64) int64 {
	switch {
	case by > 0 && at > math.MaxInt64-by:
		return math.MaxInt64
	case by < 0 && at < math.MinInt64-by:
		return math.MinInt64
	}
	return at + by
}

// ToUnix is the inverse of fromUnix.
func (c *Call) ToUnix(at int64) int64 { return shifted(at, c.Env.ClockAhead()) }
