package command

import (
	"math"

	"github.com/rldb/rldb/collection"
)

// setRows returns the rows of the commands on sets. Those that combine sets are in sets_combine.go.
func setRows() []row {
	const (
		members = "O(N) with N members."
		size    = "O(N) with a set of N members."
	)
	return append([]row{
		{name: "sadd", arity: -3, member: 2, flags: write | denyoom | fast | joins, access: "RW insert", run: cmdSAdd,
			since: "1.0.0", complexity: members, syntax: "key member...",
			summary: "Adds members to a set, and returns how many are new."},
		{name: "srem", arity: -3, member: 2, flags: write | fast | joins, access: "RW delete", run: cmdSRem,
			since: "1.0.0", complexity: members, syntax: "key member...",
			summary: "Removes members from a set, and returns how many it had."},
		{name: "sismember", arity: 3, member: 2, flags: readonly | fast | joins, access: "RO", run: cmdSIsMember,
			since: "1.0.0", complexity: "O(1)", syntax: "key member",
			summary: "Returns whether a set has a member."},
		{name: "smismember", arity: -3, member: 2, flags: readonly | fast | joins, access: "RO access", run: cmdSMIsMember,
			since: "6.2.0", complexity: members, syntax: "key member...",
			summary: "Returns for each member whether a set has it."},
		{name: "scard", arity: 2, flags: readonly | fast | joins, access: "RO", run: cmdSCard,
			since: "1.0.0", complexity: "O(1)", syntax: "key",
			summary: "Returns the number of members of a set."},
		{name: "smembers", arity: 2, flags: readonly, access: "RO access", run: cmdSMembers,
			since: "1.0.0", complexity: size, syntax: "key",
			summary: "Returns all members of a set."},
		{name: "smove", arity: 4, flags: write | fast, first: 1, last: 2, access: "RW access delete;RW insert",
			run:   cmdSMove,
			since: "1.0.0", complexity: "O(1)", syntax: "source:key destination:key member",
			summary: "Moves a member from one set to another."},
		{name: "spop", arity: -2, flags: write | fast | joins, access: "RW access delete", run: cmdSPop,
			since: "1.0.0", complexity: members, syntax: "key [count:integer]",
			summary: "Removes random members from a set, and returns them."},
		{name: "srandmember", arity: -2, flags: readonly, access: "RO access", run: cmdSRandMember,
			since: "1.0.0", complexity: members, syntax: "key [count:integer]",
			summary: "Returns random members of a set. With a negative count, a member may occur several times."},
		{name: "sscan", arity: -3, flags: readonly, access: "RO access", run: cmdSScan,
			since: "2.8.0", complexity: "O(1) for each step, O(N) with N members for all of them.",
			syntax:  "key cursor:integer [MATCH=pattern:pattern] [COUNT=count:integer]",
			summary: "Lists the members of a set in steps."},
	}, setCombineRows()...)
}

func cmdSAdd(c *call) {
	s, added := c.members(0), 0
	for _, member := range c.args[2:] {
		added += bit(s.Add(member))
	}
	if added > 0 {
		c.notify('s', "sadd", 0)
	}
	c.w.Int(int64(added))
}

func cmdSRem(c *call) {
	s, removed := c.members(0), 0
	for _, member := range c.args[2:] {
		removed += bit(s.Remove(member))
	}
	if removed > 0 {
		c.notify('s', "srem", 0)
	}
	c.w.Int(int64(removed))
}

func cmdSIsMember(c *call) { c.w.Int(int64(bit(c.members(0).Has(c.args[2])))) }

func cmdSMIsMember(c *call) {
	s := c.members(0)
	c.w.Array(len(c.args) - 2)
	for _, member := range c.args[2:] {
		c.w.Int(int64(bit(s.Has(member))))
	}
}

func cmdSCard(c *call) { c.w.Int(c.members(0).Len()) }

func cmdSMembers(c *call) { c.replySet(c.members(0)) }

// replySet replies all members of a set.
func (c *call) replySet(s *collection.Set) {
	c.w.Set(int(s.Len()))
	for member := range s.All() {
		c.w.Bulk(member)
	}
}

func cmdSMove(c *call) {
	if !c.exists(0) { // then the type of the destination does not matter
		c.w.Int(0)
		return
	}
	from, to, member := c.members(0), c.members(1), c.args[3]
	switch {
	case from == to:
		c.w.Int(int64(bit(from.Has(member))))
	case !from.Remove(member):
		c.w.Int(0)
	default:
		c.notify('s', "srem", 0)
		if to.Add(member) {
			c.notify('s', "sadd", 1)
		}
		c.w.Int(1)
	}
}

func cmdSPop(c *call) {
	switch len(c.args) {
	case 2:
		if s := c.members(0); s.Len() > 0 {
			s.Pop(c.w.Bulk)
			c.notify('s', "spop", 0)
			return
		}
		c.w.Null()
	case 3:
		c.popMembers(c.intIn(2, 0, math.MaxInt64, "ERR value is out of range, must be positive"))
	default:
		c.fail(errSyntax)
	}
}

// popMembers removes up to count random members from the first key's set, and replies them.
func (c *call) popMembers(count int64) {
	c.separate()
	s := c.members(0)
	if c.failed {
		return
	}
	all := count >= s.Len()
	if all {
		c.replySet(s)
	} else {
		c.w.Set(int(count))
		for range count {
			s.Pop(c.w.Bulk)
		}
	}
	if count == 0 || !c.exists(0) {
		return
	}
	c.notify('s', "spop", 0)
	if all {
		c.del(0)
		c.notify('g', "del", 0)
	}
}

func cmdSRandMember(c *call) {
	if len(c.args) > 3 {
		c.fail(errSyntax)
		return
	}
	count, _ := c.randomCount("")
	s := c.members(0)
	switch {
	case c.failed:
	case len(c.args) == 3:
		all := func(yield func(member, _ []byte) bool) {
			for member := range s.All() {
				if !yield(member, nil) {
					return
				}
			}
		}
		pick := func() (member, _ []byte) { return s.Random(), nil }
		replyRandom(c, s.Len(), count, false, randomItems(s.Len(), count, all, pick),
			func(member, _ []byte) { c.w.Bulk(member) })
	case s.Len() == 0:
		c.w.Null()
	default:
		c.w.Bulk(s.Random())
	}
}

func cmdSScan(c *call) {
	cursor, s := c.cursorArg(2), c.members(0)
	c.scanItems(cursor, func(cursor uint64, count int64, add func(...[]byte)) uint64 {
		return s.Scan(cursor, count, func(member []byte) { add(member) })
	})
}
