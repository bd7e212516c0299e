package datatype

import (
	"math"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
)

// setCombineRows returns the rows of the commands that combine several sets.
func setCombineRows() []Row {
	const (
		smallest = "O(N*M) with a smallest set of N members, and M sets."
		total    = "O(N) with N members in all sets."
	)
	return []Row{
		{Name: "sinter", Arity: -2, Flags: ReadOnly, First: 1, Last: -1, Access: "RO access",
			Run:   func(c *Call) { c.replyMembers(c.sets(0).inter()) },
			Since: "1.0.0", Complexity: smallest, Syntax: "key...",
			Summary: "Returns the members that all of the sets have."},
		{Name: "sinterstore", Arity: -3, Flags: Write | DenyOOM, First: 1, Last: -1, Access: "RW update;RO access",
			Run:   func(c *Call) { c.storeMembers(c.sets(1).inter(), "sinterstore") },
			Since: "1.0.0", Complexity: smallest, Syntax: "destination:key key...",
			Summary: "Stores the members that all of the sets have, and returns their number."},
		{Name: "sintercard", Arity: -3, Flags: ReadOnly | Movable, Keys: NumKeysAt(1), Access: "RO access",
			Run:   cmdSInterCard,
			Since: "7.0.0", Complexity: smallest, Syntax: "numkeys:integer key... [LIMIT=limit:integer]",
			Summary: "Returns the number of members that all of the sets have. It stops to count at the limit."},
		{Name: "sunion", Arity: -2, Flags: ReadOnly, First: 1, Last: -1, Access: "RO access",
			Run:   func(c *Call) { c.replySet(c.newSet(c.sets(0).union())) },
			Since: "1.0.0", Complexity: total, Syntax: "key...",
			Summary: "Returns the members that any of the sets has."},
		{Name: "sunionstore", Arity: -3, Flags: Write | DenyOOM, First: 1, Last: -1, Access: "OW update;RO access",
			Run:   func(c *Call) { c.storeMembers(c.sets(1).union(), "sunionstore") },
			Since: "1.0.0", Complexity: total, Syntax: "destination:key key...",
			Summary: "Stores the members that any of the sets has, and returns their number."},
		{Name: "sdiff", Arity: -2, Flags: ReadOnly, First: 1, Last: -1, Access: "RO access",
			Run:   func(c *Call) { c.replyMembers(c.sets(0).diff()) },
			Since: "1.0.0", Complexity: total, Syntax: "key...",
			Summary: "Returns the members that only the first of the sets has."},
		{Name: "sdiffstore", Arity: -3, Flags: Write | DenyOOM, First: 1, Last: -1, Access: "OW update;RO access",
			Run:   func(c *Call) { c.storeMembers(c.sets(1).diff(), "sdiffstore") },
			Since: "1.0.0", Complexity: total, Syntax: "destination:key key...",
			Summary: "Stores the members that only the first of the sets has, and returns their number."},
	}
}

// sets returns the sets under the command's keys from the i-th on.
func (c *Call) sets(i int) *combination {
	x := &combination{aggregate: lowerScore}
	for ; i < len(c.Keys); i++ {
		x.inputs = append(x.inputs, input{members: c.members(i), weight: 1})
	}
	return x
}

// newSet returns a set of different members.
func (c *Call) newSet(members []collection.Member) *collection.Set {
	s, _ := collection.OpenSet(nil)
	c.limit(s)
	s.Fill(members)
	return s
}

// replyMembers replies different members.
func (c *Call) replyMembers(members []collection.Member) {
	c.W.Set(len(members))
	for i := range members {
		c.W.Bulk(members[i].Name)
	}
}

// storeMembers stores a set of different members under the command's first key, and replies their number.
func (c *Call) storeMembers(members []collection.Member, event string) {
	c.replace(0, record.Set, c.newSet(members))
	if len(members) > 0 {
		c.Notify('s', event, 0)
	}
	c.W.Int(int64(len(members)))
}

func cmdSInterCard(c *Call) {
	n, limit := c.IntIn(1, 1, math.MaxInt64, "ERR numkeys should be greater than 0"), int64(0)
	if n > int64(len(c.Args)-2) {
		c.Fail("ERR Number of keys can't be greater than number of args")
	}
	c.Options(2+int(n), "LIMIT", func(i int) { limit = c.IntIn(i, 0, math.MaxInt64, "ERR LIMIT can't be negative") })
	if c.Failed {
		return
	}
	x := c.sets(0)
	x.limit = limit
	c.W.Int(x.commonMembers())
}

// commonMembers returns the number of members that all inputs have, or the limit if that is less. inter may
// find more.
func (x *combination) commonMembers() int64 {
	n := int64(len(x.inter()))
	if x.limit > 0 {
		n = min(n, x.limit)
	}
	return n
}
