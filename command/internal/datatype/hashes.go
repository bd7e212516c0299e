package datatype

import (
	"strconv"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
)

// hashRows returns the rows of the commands on hashes.
func hashRows() []Row {
	const (
		fields = "O(N) with N fields."
		size   = "O(N) with a hash of N fields."
	)
	return []Row{
		{Name: "hset", Arity: -4, Member: 2, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW update", Run: cmdHSet,
			Since: "2.0.0", Complexity: fields, Syntax: "key data{field value}...",
			Summary: "Sets fields of a hash, and returns how many are new."},
		{Name: "hmset", Arity: -4, Member: 2, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW update", Run: cmdHMSet,
			Since: "2.0.0", Complexity: fields, Syntax: "key data{field value}...",
			Summary: "Sets fields of a hash, like HSET, but returns OK."},
		{Name: "hsetnx", Arity: 4, Member: 2, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW insert", Run: cmdHSetNX,
			Since: "2.0.0", Complexity: "O(1)", Syntax: "key field value",
			Summary: "Sets a field of a hash if it does not exist."},
		{Name: "hget", Arity: 3, Member: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO access", Run: cmdHGet,
			Since: "2.0.0", Complexity: "O(1)", Syntax: "key field",
			Summary: "Returns the value of a field of a hash."},
		{Name: "hmget", Arity: -3, Member: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO access", Run: cmdHMGet,
			Since: "2.0.0", Complexity: fields, Syntax: "key field...",
			Summary: "Returns the values of fields of a hash."},
		{Name: "hgetall", Arity: 2, Flags: ReadOnly, Access: "RO access", Run: cmdHGetAll,
			Since: "2.0.0", Complexity: size, Syntax: "key",
			Summary: "Returns all fields of a hash with their values."},
		{Name: "hkeys", Arity: 2, Flags: ReadOnly, Access: "RO access", Run: cmdHKeys,
			Since: "2.0.0", Complexity: size, Syntax: "key",
			Summary: "Returns all fields of a hash."},
		{Name: "hvals", Arity: 2, Flags: ReadOnly, Access: "RO access", Run: cmdHVals,
			Since: "2.0.0", Complexity: size, Syntax: "key",
			Summary: "Returns the values of all fields of a hash."},
		{Name: "hdel", Arity: -3, Member: 2, Flags: Write | Fast | Batchable, Access: "RW delete", Run: cmdHDel,
			Since: "2.0.0", Complexity: fields, Syntax: "key field...",
			Summary: "Deletes fields of a hash, and returns how many existed."},
		{Name: "hexists", Arity: 3, Member: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO", Run: cmdHExists,
			Since: "2.0.0", Complexity: "O(1)", Syntax: "key field",
			Summary: "Returns whether a hash has a field."},
		{Name: "hlen", Arity: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO", Run: cmdHLen,
			Since: "2.0.0", Complexity: "O(1)", Syntax: "key",
			Summary: "Returns the number of fields of a hash."},
		{Name: "hstrlen", Arity: 3, Member: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO", Run: cmdHStrLen,
			Since: "3.2.0", Complexity: "O(1)", Syntax: "key field",
			Summary: "Returns the length of the value of a field, or 0 if the field does not exist."},
		{Name: "hincrby", Arity: 4, Member: 2, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW access update", Run: cmdHIncrBy,
			Since: "2.0.0", Complexity: "O(1)", Syntax: "key field increment:integer",
			Summary: "Adds to the integer value of a field. A missing field counts as 0."},
		{Name: "hincrbyfloat", Arity: 4, Member: 2, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW access update", Run: cmdHIncrByFloat,
			Since: "2.6.0", Complexity: "O(1)", Syntax: "key field increment:double",
			Summary: "Adds to the floating-point value of a field. A missing field counts as 0."},
		{Name: "hrandfield", Arity: -2, Flags: ReadOnly, Access: "RO access", Run: cmdHRandField,
			Since: "6.2.0", Complexity: fields, Syntax: "key [count:integer [WITHVALUES]]",
			Summary: "Returns random fields of a hash. With a negative count, a field may occur several times."},
		{Name: "hscan", Arity: -3, Flags: ReadOnly, Access: "RO access", Run: cmdHScan,
			Since: "2.8.0", Complexity: "O(1) for each step, O(N) with N fields for all of them.",
			Syntax:  "key cursor:integer [MATCH=pattern:pattern] [COUNT=count:integer]",
			Summary: "Lists the fields of a hash with their values in steps."},
	}
}

// setFields sets the fields in the arguments, and returns how many are new. It returns false if a
// value is missing.
func (c *Call) setFields() (added int64, ok bool) {
	if len(c.Args)%2 != 0 {
		c.arityError()
		return 0, false
	}
	h := c.hash(0)
	for i := 2; i < len(c.Args); i += 2 {
		added += int64(bit(h.Set(c.Args[i], c.Args[i+1])))
	}
	c.Notify('h', "hset", 0)
	return added, true
}

func cmdHSet(c *Call) {
	if added, ok := c.setFields(); ok {
		c.W.Int(added)
	}
}

func cmdHMSet(c *Call) {
	if _, ok := c.setFields(); ok {
		c.W.OK()
	}
}

func cmdHSetNX(c *Call) {
	h := c.hash(0)
	if _, ok := h.Get(c.Args[2]); ok {
		c.W.Int(0)
		return
	}
	h.Set(c.Args[2], c.Args[3])
	c.Notify('h', "hset", 0)
	c.W.Int(1)
}

func cmdHGet(c *Call) { c.replyField(c.hash(0), c.Args[2]) }

func cmdHMGet(c *Call) {
	h := c.hash(0)
	c.W.Array(len(c.Args) - 2)
	mark, measured := c.W.Len(), false
	for i, field := range c.Args[2:] {
		if !measured && c.W.Len()-mark >= engine.Large { // it may name a large field many times
			measured = true
			c.W.Expect(valueBytes(h, c.Args[2+i:]))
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
func (c *Call) replyField(h *collection.Hash, field []byte) {
	if v, ok := h.Get(field); ok {
		c.W.Bulk(v)
		return
	}
	c.W.Null()
}

func cmdHGetAll(c *Call) {
	h := c.hash(0)
	c.W.Map(int(h.Len()))
	for field, value := range h.All() {
		c.W.Bulk(field)
		c.W.Bulk(value)
	}
}

func cmdHKeys(c *Call) {
	h := c.hash(0)
	c.W.Array(int(h.Len()))
	for field := range h.All() {
		c.W.Bulk(field)
	}
}

func cmdHVals(c *Call) {
	h := c.hash(0)
	c.W.Array(int(h.Len()))
	for _, value := range h.All() {
		c.W.Bulk(value)
	}
}

func cmdHDel(c *Call) {
	h, deleted := c.hash(0), 0
	for _, field := range c.Args[2:] {
		deleted += bit(h.Delete(field))
	}
	if deleted > 0 {
		c.Notify('h', "hdel", 0)
	}
	c.W.Int(int64(deleted))
}

func cmdHExists(c *Call) {
	_, ok := c.hash(0).Get(c.Args[2])
	c.W.Int(int64(bit(ok)))
}

func cmdHLen(c *Call) { c.W.Int(c.hash(0).Len()) }

func cmdHStrLen(c *Call) {
	v, _ := c.hash(0).Get(c.Args[2])
	c.W.Int(int64(len(v)))
}

func cmdHIncrBy(c *Call) {
	by, h, old := c.IntArg(3), c.hash(0), int64(0)
	if v, ok := h.Get(c.Args[2]); ok {
		old, ok = ParseInt(v)
		if !ok {
			c.Fail("ERR hash value is not an integer")
		}
	}
	sum, ok := addInt64(old, by)
	if !ok {
		c.Fail(errOverflow)
	}
	if c.Failed {
		return
	}
	h.Set(c.Args[2], strconv.AppendInt(c.scratch(20)[:0], sum, 10))
	c.Notify('h', "hincrby", 0)
	c.W.Int(sum)
}

func cmdHIncrByFloat(c *Call) {
	by := toFloat(c, c.Args[3], errNotFloat)
	if by.IsInf() {
		c.Fail("ERR value is NaN or Infinity")
	}
	h, sum := c.hash(0), by
	if v, ok := h.Get(c.Args[2]); ok {
		sum = addLongDouble(toFloat(c, v, "ERR hash value is not a float"), by)
	}
	if sum == nil {
		c.Fail("ERR increment would produce NaN or Infinity")
	}
	if c.Failed {
		return
	}
	text := appendLongDouble(nil, sum)
	h.Set(c.Args[2], text)
	c.Notify('h', "hincrbyfloat", 0)
	c.W.Bulk(text)
}

func cmdHRandField(c *Call) {
	count, both := c.randomCount("WITHVALUES")
	h := c.hash(0)
	reply := func(field, value []byte) {
		c.W.Bulk(field)
		if both {
			c.W.Bulk(value)
		}
	}
	switch {
	case c.Failed:
	case len(c.Args) > 2:
		replyRandom(c, h.Len(), count, both, randomItems(h.Len(), count, h.All(), h.Random), reply)
	case h.Len() == 0:
		c.W.Null()
	default:
		reply(h.Random())
	}
}

func cmdHScan(c *Call) {
	cursor, h := c.CursorArg(2), c.hash(0)
	c.scanItems(cursor, func(cursor uint64, count int64, add func(...[]byte)) uint64 {
		return h.Scan(cursor, count, func(field, value []byte) { add(field, value) })
	})
}
