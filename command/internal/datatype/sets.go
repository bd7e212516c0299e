package datatype

import (
	"math"

	"github.com/rldb/rldb/collection"
)

// setRows returns the rows of the commands on sets. Those that combine sets are in sets_combine.go.
func setRows() []Row {
	const (
		members = "O(N) with N members."
		size    = "O(N) with a set of N members."
	)
	return append([]Row{
		{Name: "sadd", Arity: -3, Member: 2, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW insert", Run: cmdSAdd,
			Since: "1.0.0", Complexity: members, Syntax: "key member...",
			Summary: "Adds members to a set, and returns how many are new."},
		{Name: "srem", Arity: -3, Member: 2, Flags: Write | Fast | Batchable, Access: "RW delete", Run: cmdSRem,
			Since: "1.0.0", Complexity: members, Syntax: "key member...",
			Summary: "Removes members from a set, and returns how many it had."},
		{Name: "sismember", Arity: 3, Member: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO", Run: cmdSIsMember,
			Since: "1.0.0", Complexity: "O(1)", Syntax: "key member",
			Summary: "Returns whether a set has a member."},
		{Name: "smismember", Arity: -3, Member: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO access", Run: cmdSMIsMember,
			Since: "6.2.0", Complexity: members, Syntax: "key member...",
			Summary: "Returns for each member whether a set has it."},
		{Name: "scard", Arity: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO", Run: cmdSCard,
			Since: "1.0.0", Complexity: "O(1)", Syntax: "key",
			Summary: "Returns the number of members of a set."},
		{Name: "smembers", Arity: 2, Flags: ReadOnly, Access: "RO access", Run: cmdSMembers,
			Since: "1.0.0", Complexity: size, Syntax: "key",
			Summary: "Returns all members of a set."},
		{Name: "smove", Arity: 4, Flags: Write | Fast, First: 1, Last: 2, Access: "RW access delete;RW insert",
			Run:   cmdSMove,
			Since: "1.0.0", Complexity: "O(1)", Syntax: "source:key destination:key member",
			Summary: "Moves a member from one set to another."},
		{Name: "spop", Arity: -2, Flags: Write | Fast | Batchable, Access: "RW access delete", Run: cmdSPop,
			Since: "1.0.0", Complexity: members, Syntax: "key [count:integer]",
			Summary: "Removes random members from a set, and returns them."},
		{Name: "srandmember", Arity: -2, Flags: ReadOnly, Access: "RO access", Run: cmdSRandMember,
			Since: "1.0.0", Complexity: members, Syntax: "key [count:integer]",
			Summary: "Returns random members of a set. With a negative count, a member may occur several times."},
		{Name: "sscan", Arity: -3, Flags: ReadOnly, Access: "RO access", Run: cmdSScan,
			Since: "2.8.0", Complexity: "O(1) for each step, O(N) with N members for all of them.",
			Syntax:  "key cursor:integer [MATCH=pattern:pattern] [COUNT=count:integer]",
			Summary: "Lists the members of a set in steps."},
	}, setCombineRows()...)
}

func cmdSAdd(c *Call) {
	s, added := c.members(0), 0
	for _, member := range c.Args[2:] {
		added += bit(s.Add(member))
	}
	if added > 0 {
		c.Notify('s', "sadd", 0)
	}
	c.W.Int(int64(added))
}

func cmdSRem(c *Call) {
	s, removed := c.members(0), 0
	for _, member := range c.Args[2:] {
		removed += bit(s.Remove(member))
	}
	if removed > 0 {
		c.Notify('s', "srem", 0)
	}
	c.W.Int(int64(removed))
}

func cmdSIsMember(c *Call) { c.W.Int(int64(bit(c.members(0).Has(c.Args[2])))) }

func cmdSMIsMember(c *Call) {
	s := c.members(0)
	c.W.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		c.W.Int(int64(bit(s.Has(member))))
	}
}

func cmdSCard(c *Call) { c.W.Int(c.members(0).Len()) }

func cmdSMembers(c *Call) { c.replySet(c.members(0)) }

// replySet replies all members of a set.
func (c *Call) replySet(s *collection.Set) {
	c.W.Set(int(s.Len()))
	for member := range s.All() {
		c.W.Bulk(member)
	}
}

func cmdSMove(c *Call) {
	if !c.Exists(0) { // then the type of the destination does not matter
		c.W.Int(0)
		return
	}
	from, to, member := c.members(0), c.members(1), c.Args[3]
	switch {
	case from == to:
		c.W.Int(int64(bit(from.Has(member))))
	case !from.Remove(member):
		c.W.Int(0)
	default:
		c.Notify('s', "srem", 0)
		if to.Add(member) {
			c.Notify('s', "sadd", 1)
		}
		c.W.Int(1)
	}
}

func cmdSPop(c *Call) {
	switch len(c.Args) {
	case 2:
		if s := c.members(0); s.Len() > 0 {
			s.Pop(c.W.Bulk)
			c.Notify('s', "spop", 0)
			return
		}
		c.W.Null()
	case 3:
		c.popMembers(c.IntIn(2, 0, math.MaxInt64, "ERR value is out of range, must be positive"))
	default:
		c.Fail(ErrSyntax)
	}
}

// popMembers removes up to count random members from the first key's set, and replies them.
func (c *Call) popMembers(count int64) {
	c.separate()
	s := c.members(0)
	if c.Failed {
		return
	}
	all := count >= s.Len()
	if all {
		c.replySet(s)
	} else {
		c.W.Set(int(count))
		for range count {
			s.Pop(c.W.Bulk)
		}
	}
	if count == 0 || !c.Exists(0) {
		return
	}
	c.Notify('s', "spop", 0)
	if all {
		c.Del(0)
		c.Notify('g', "del", 0)
	}
}

func cmdSRandMember(c *Call) {
	if len(c.Args) > 3 {
		c.Fail(ErrSyntax)
		return
	}
	count, _ := c.randomCount("")
	s := c.members(0)
	switch {
	case c.Failed:
	case len(c.Args) == 3:
		all := func(yield func(member, _ []byte) bool) {
			for member := range s.All() {
				if !yield(member, nil) {
					return
				}
			}
		}
		pick := func() (member, _ []byte) { return s.Random(), nil }
		replyRandom(c, s.Len(), count, false, randomItems(s.Len(), count, all, pick),
			func(member, _ []byte) { c.W.Bulk(member) })
	case s.Len() == 0:
		c.W.Null()
	default:
		c.W.Bulk(s.Random())
	}
}

func cmdSScan(c *Call) {
	cursor, s := c.CursorArg(2), c.members(0)
	c.scanItems(cursor, func(cursor uint64, count int64, add func(...[]byte)) uint64 {
		return s.Scan(cursor, count, func(member []byte) { add(member) })
	})
}
