package command

import (
	"bytes"

	"math"
)

// expiryRows returns the rows of the commands that set, remove or return the expiry of keys.
func expiryRows() []row {
	const (
		condition = " [condition(NX|XX|GT|LT)]"
		constant  = "O(1)"
		rewrites  = "O(N) with a value of N bytes."
	)
	return []row{
		{name: "expire", arity: -3, flags: write | fast, access: "RW update",
			run:   func(c *call) { c.expire(1000, false) },
			since: "1.0.0", complexity: rewrites, syntax: "key seconds:integer" + condition,
			summary: "Sets the expiry of a key in seconds from now."},
		{name: "pexpire", arity: -3, flags: write | fast, access: "RW update",
			run:   func(c *call) { c.expire(1, false) },
			since: "2.6.0", complexity: rewrites, syntax: "key milliseconds:integer" + condition,
			summary: "Sets the expiry of a key in milliseconds from now."},
		{name: "expireat", arity: -3, flags: write | fast, access: "RW update",
			run:   func(c *call) { c.expire(1000, true) },
			since: "1.2.0", complexity: rewrites, syntax: "key unix-time-seconds:unix-time" + condition,
			summary: "Sets the expiry of a key as a Unix time in seconds."},
		{name: "pexpireat", arity: -3, flags: write | fast, access: "RW update",
			run:   func(c *call) { c.expire(1, true) },
			since: "2.6.0", complexity: rewrites, syntax: "key unix-time-milliseconds:unix-time" + condition,
			summary: "Sets the expiry of a key as a Unix time in milliseconds."},
		{name: "persist", arity: 2, flags: write | fast, access: "RW update", run: cmdPersist,
			since: "2.2.0", complexity: rewrites, syntax: "key",
			summary: "Removes the expiry of a key."},
		{name: "ttl", arity: 2, flags: noTouch | readonly | fast | metaOnly, access: "RO access",
			run:   func(c *call) { c.expiry(1000, false) },
			since: "1.0.0", complexity: constant, syntax: "key",
			summary: "Returns the remaining time of a key in seconds."},
		{name: "pttl", arity: 2, flags: noTouch | readonly | fast | metaOnly, access: "RO access",
			run:   func(c *call) { c.expiry(1, false) },
			since: "2.6.0", complexity: constant, syntax: "key",
			summary: "Returns the remaining time of a key in milliseconds."},
		{name: "expiretime", arity: 2, flags: noTouch | readonly | fast | metaOnly, access: "RO access",
			run:   func(c *call) { c.expiry(1000, true) },
			since: "7.0.0", complexity: constant, syntax: "key",
			summary: "Returns the expiry of a key as a Unix time in seconds."},
		{name: "pexpiretime", arity: 2, flags: noTouch | readonly | fast | metaOnly, access: "RO access",
			run:   func(c *call) { c.expiry(1, true) },
			since: "7.0.0", complexity: constant, syntax: "key",
			summary: "Returns the expiry of a key as a Unix time in milliseconds."},
	}
}

// expire executes EXPIRE and its variants. unit is the length of the argument's unit in
// milliseconds. unix says that the argument is a Unix time, and not a time from now.
func (c *call) expire(unit int64, unix bool) {
	from := c.now
	if unix {
		from = 0
	}
	cond, n := c.expireCondition(), c.intArg(2)
	if n > math.MaxInt64/unit || n < math.MinInt64/unit || n*unit > math.MaxInt64-from {
		c.fail("ERR invalid expire time in '" + c.row.full + "' command")
	}
	if c.failed {
		return
	}
	at := n*unit + from
	if unix {
		at = c.fromUnix(at)
	}
	if !c.exists(0) || !cond.allows(c.expireAt(0), at) {
		c.w.Int(0)
		return
	}
	if at <= c.now {
		c.del(0) // not c.set, for which 0 means never
	} else {
		c.txn.SetExpiry(c.keys[0], at)
	}
	c.notifyMoved(at, 0)
	c.w.Int(1)
}

// expireCondition says when EXPIRE may change a key: only without an expiry, only with one, or only
// to make it later or earlier.
type expireCondition struct{ nx, xx, gt, lt bool }

// expireCondition parses the arguments after the third.
func (c *call) expireCondition() (e expireCondition) {
	for i := 3; i < len(c.args); i++ {
		if c.option(i, []any{"NX", &e.nx, "XX", &e.xx, "GT", &e.gt, "LT", &e.lt}) == 0 {
			c.fail("ERR Unsupported option " + string(bytes.TrimRight(beforeNUL(c.args[i]), "\r\n")))
		}
	}
	switch {
	case e.nx && (e.xx || e.gt || e.lt):
		c.fail("ERR NX and XX, GT or LT options at the same time are not compatible")
	case e.gt && e.lt:
		c.fail("ERR GT and LT options at the same time are not compatible")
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

func cmdPersist(c *call) {
	if c.expireAt(0) == 0 { // or there is no key
		c.w.Int(0)
		return
	}
	c.txn.SetExpiry(c.keys[0], 0)
	c.notify('g', "persist", 0)
	c.w.Int(1)
}

// expiry replies with the expiry of a key, as a Unix time or as the remaining time, in units of the
// given number of milliseconds. The reply is -1 if the key never expires, and -2 if there is no
// key.
func (c *call) expiry(unit int64, unix bool) {
	at := c.expireAt(0)
	switch {
	case !c.exists(0):
		c.w.Int(-2)
	case at == 0:
		c.w.Int(-1)
	default:
		n := at - c.now
		if unix {
			n = shifted(at, c.srv.store.Ahead())
		}
		c.w.Int(n/unit + n%unit*2/unit) // rounded to the nearest unit
	}
}

// fromUnix converts a Unix time in ms from a client to an expiry as records store it: see
// [replica.Store.Ahead].
func (c *call) fromUnix(at int64) int64 { return shifted(at, -c.srv.store.Ahead()) }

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

// toUnix is the inverse of fromUnix.
func (c *call) toUnix(at int64) int64 { return shifted(at, c.srv.store.Ahead()) }
