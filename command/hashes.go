package command

import (
	"strconv"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
)

// hashRows returns the rows of the commands on hashes.
func hashRows() []row {
	const (
		fields = "O(N) with N fields."
		size   = "O(N) with a hash of N fields."
	)
	return []row{
		{name: "hset", arity: -4, member: 2, flags: write | denyoom | fast | joins, access: "RW update", run: cmdHSet,
			since: "2.0.0", complexity: fields, syntax: "key data{field value}...",
			summary: "Sets fields of a hash, and returns how many are new."},
		{name: "hmset", arity: -4, member: 2, flags: write | denyoom | fast | joins, access: "RW update", run: cmdHMSet,
			since: "2.0.0", complexity: fields, syntax: "key data{field value}...",
			summary: "Sets fields of a hash, like HSET, but returns OK."},
		{name: "hsetnx", arity: 4, member: 2, flags: write | denyoom | fast | joins, access: "RW insert", run: cmdHSetNX,
			since: "2.0.0", complexity: "O(1)", syntax: "key field value",
			summary: "Sets a field of a hash if it does not exist."},
		{name: "hget", arity: 3, member: 2, flags: readonly | fast | joins, access: "RO access", run: cmdHGet,
			since: "2.0.0", complexity: "O(1)", syntax: "key field",
			summary: "Returns the value of a field of a hash."},
		{name: "hmget", arity: -3, member: 2, flags: readonly | fast | joins, access: "RO access", run: cmdHMGet,
			since: "2.0.0", complexity: fields, syntax: "key field...",
			summary: "Returns the values of fields of a hash."},
		{name: "hgetall", arity: 2, flags: readonly, access: "RO access", run: cmdHGetAll,
			since: "2.0.0", complexity: size, syntax: "key",
			summary: "Returns all fields of a hash with their values."},
		{name: "hkeys", arity: 2, flags: readonly, access: "RO access", run: cmdHKeys,
			since: "2.0.0", complexity: size, syntax: "key",
			summary: "Returns all fields of a hash."},
		{name: "hvals", arity: 2, flags: readonly, access: "RO access", run: cmdHVals,
			since: "2.0.0", complexity: size, syntax: "key",
			summary: "Returns the values of all fields of a hash."},
		{name: "hdel", arity: -3, member: 2, flags: write | fast | joins, access: "RW delete", run: cmdHDel,
			since: "2.0.0", complexity: fields, syntax: "key field...",
			summary: "Deletes fields of a hash, and returns how many existed."},
		{name: "hexists", arity: 3, member: 2, flags: readonly | fast | joins, access: "RO", run: cmdHExists,
			since: "2.0.0", complexity: "O(1)", syntax: "key field",
			summary: "Returns whether a hash has a field."},
		{name: "hlen", arity: 2, flags: readonly | fast | joins, access: "RO", run: cmdHLen,
			since: "2.0.0", complexity: "O(1)", syntax: "key",
			summary: "Returns the number of fields of a hash."},
		{name: "hstrlen", arity: 3, member: 2, flags: readonly | fast | joins, access: "RO", run: cmdHStrLen,
			since: "3.2.0", complexity: "O(1)", syntax: "key field",
			summary: "Returns the length of the value of a field, or 0 if the field does not exist."},
		{name: "hincrby", arity: 4, member: 2, flags: write | denyoom | fast | joins, access: "RW access update", run: cmdHIncrBy,
			since: "2.0.0", complexity: "O(1)", syntax: "key field increment:integer",
			summary: "Adds to the integer value of a field. A missing field counts as 0."},
		{name: "hincrbyfloat", arity: 4, member: 2, flags: write | denyoom | fast | joins, access: "RW access update", run: cmdHIncrByFloat,
			since: "2.6.0", complexity: "O(1)", syntax: "key field increment:double",
			summary: "Adds to the floating-point value of a field. A missing field counts as 0."},
		{name: "hrandfield", arity: -2, flags: readonly, access: "RO access", run: cmdHRandField,
			since: "6.2.0", complexity: fields, syntax: "key [count:integer [WITHVALUES]]",
			summary: "Returns random fields of a hash. With a negative count, a field may occur several times."},
		{name: "hscan", arity: -3, flags: readonly, access: "RO access", run: cmdHScan,
			since: "2.8.0", complexity: "O(1) for each step, O(N) with N fields for all of them.",
			syntax:  "key cursor:integer [MATCH=pattern:pattern] [COUNT=count:integer]",
			summary: "Lists the fields of a hash with their values in steps."},
	}
}

// setFields sets the fields in the arguments, and returns how many are new. It returns false if a
// value is missing.
func (c *call) setFields() (added int64, ok bool) {
	if len(c.args)%2 != 0 {
		c.arityError()
		return 0, false
	}
	h := c.hash(0)
	for i := 2; i < len(c.args); i += 2 {
		added += int64(bit(h.Set(c.args[i], c.args[i+1])))
	}
	c.notify('h', "hset", 0)
	return added, true
}

func cmdHSet(c *call) {
	if added, ok := c.setFields(); ok {
		c.w.Int(added)
	}
}

func cmdHMSet(c *call) {
	if _, ok := c.setFields(); ok {
		c.w.OK()
	}
}

func cmdHSetNX(c *call) {
	h := c.hash(0)
	if _, ok := h.Get(c.args[2]); ok {
		c.w.Int(0)
		return
	}
	h.Set(c.args[2], c.args[3])
	c.notify('h', "hset", 0)
	c.w.Int(1)
}

func cmdHGet(c *call) { c.replyField(c.hash(0), c.args[2]) }

func cmdHMGet(c *call) {
	h := c.hash(0)
	c.w.Array(len(c.args) - 2)
	mark, measured := c.w.Len(), false
	for i, field := range c.args[2:] {
		if !measured && c.w.Len()-mark >= engine.Large { // it may name a large field many times
			measured = true
			c.w.Expect(valueBytes(h, c.args[2+i:]))
		}
		c.replyField(h, field)
	}
}

// valueBytes returns the length of the values of some fields together.
func valueBytes(h *collection.Hash, fields [][]byte) (n int) {
	for _, field := range fields {
		v, _ := h.Get(field)
		n += len(v)
	}
	return n
}

// replyField replies the value of a field, or null.
func (c *call) replyField(h *collection.Hash, field []byte) {
	if v, ok := h.Get(field); ok {
		c.w.Bulk(v)
		return
	}
	c.w.Null()
}

func cmdHGetAll(c *call) {
	h := c.hash(0)
	c.w.Map(int(h.Len()))
	for field, value := range h.All() {
		c.w.Bulk(field)
		c.w.Bulk(value)
	}
}

func cmdHKeys(c *call) {
	h := c.hash(0)
	c.w.Array(int(h.Len()))
	for field := range h.All() {
		c.w.Bulk(field)
	}
}

func cmdHVals(c *call) {
	h := c.hash(0)
	c.w.Array(int(h.Len()))
	for _, value := range h.All() {
		c.w.Bulk(value)
	}
}

func cmdHDel(c *call) {
	h, deleted := c.hash(0), 0
	for _, field := range c.args[2:] {
		deleted += bit(h.Delete(field))
	}
	if deleted > 0 {
		c.notify('h', "hdel", 0)
	}
	c.w.Int(int64(deleted))
}

func cmdHExists(c *call) {
	_, ok := c.hash(0).Get(c.args[2])
	c.w.Int(int64(bit(ok)))
}

func cmdHLen(c *call) { c.w.Int(c.hash(0).Len()) }

func cmdHStrLen(c *call) {
	v, _ := c.hash(0).Get(c.args[2])
	c.w.Int(int64(len(v)))
}

func cmdHIncrBy(c *call) {
	by, h, old := c.intArg(3), c.hash(0), int64(0)
	if v, ok := h.Get(c.args[2]); ok {
		old, ok = parseInt(v)
		if !ok {
			c.fail("ERR hash value is not an integer")
		}
	}
	sum, ok := addInt64(old, by)
	if !ok {
		c.fail(errOverflow)
	}
	if c.failed {
		return
	}
	h.Set(c.args[2], strconv.AppendInt(c.scratch(20)[:0], sum, 10))
	c.notify('h', "hincrby", 0)
	c.w.Int(sum)
}

func cmdHIncrByFloat(c *call) {
	by := toFloat(c, c.args[3], errNotFloat)
	if by.IsInf() {
		c.fail("ERR value is NaN or Infinity")
	}
	h, sum := c.hash(0), by
	if v, ok := h.Get(c.args[2]); ok {
		sum = addLongDouble(toFloat(c, v, "ERR hash value is not a float"), by)
	}
	if sum == nil {
		c.fail("ERR increment would produce NaN or Infinity")
	}
	if c.failed {
		return
	}
	text := appendLongDouble(nil, sum)
	h.Set(c.args[2], text)
	c.notify('h', "hincrbyfloat", 0)
	c.w.Bulk(text)
}

func cmdHRandField(c *call) {
	count, both := c.randomCount("WITHVALUES")
	h := c.hash(0)
	reply := func(field, value []byte) {
		c.w.Bulk(field)
		if both {
			c.w.Bulk(value)
		}
	}
	switch {
	case c.failed:
	case len(c.args) > 2:
		replyRandom(c, h.Len(), count, both, randomItems(h.Len(), count, h.All(), h.Random), reply)
	case h.Len() == 0:
		c.w.Null()
	default:
		reply(h.Random())
	}
}

func cmdHScan(c *call) {
	cursor, h := c.cursorArg(2), c.hash(0)
	c.scanItems(cursor, func(cursor uint64, count int64, add func(...[]byte)) uint64 {
		return h.Scan(cursor, count, func(field, value []byte) { add(field, value) })
	})
}
