package datatype

import (
	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
)

// zrange holds the arguments of ZRANGE and its relatives.
type zrange struct {
	by            order
	rev           bool
	turned        bool // rev is decided
	store         bool
	withScores    bool
	offset, count int64 // LIMIT

	first, last int64 // the bounds by rank
	from, to    cut   // the bounds by score or name
}

func cmdZRange(c *Call)           { (&zrange{}).run(c) }
func cmdZRevRange(c *Call)        { (&zrange{by: byRank, rev: true, turned: true}).run(c) }
func cmdZRangeByScore(c *Call)    { (&zrange{by: byScore, turned: true}).run(c) }
func cmdZRevRangeByScore(c *Call) { (&zrange{by: byScore, rev: true, turned: true}).run(c) }
func cmdZRangeByLex(c *Call)      { (&zrange{by: byLex, turned: true}).run(c) }
func cmdZRevRangeByLex(c *Call)   { (&zrange{by: byLex, rev: true, turned: true}).run(c) }

func (r *zrange) run(c *Call) {
	r.parse(c, 2)
	if c.Failed {
		return
	}
	z := c.sortedSet(0)
	s := r.span(z)
	reply := c.beginScored(s.len(), r.withScores)
	switch { // replyScored would allocate the iterators
	case s.len() == 0:
	case r.rev:
		z.Back(s.to - 1)(reply.add)
	default:
		z.From(s.from)(reply.add)
	}
}

func cmdZRangeStore(c *Call) {
	r := zrange{store: true}
	r.parse(c, 3)
	if c.Failed {
		return
	}
	z := c.sortedSet(1)
	s := r.span(z)
	members := make([]collection.Member, 0, s.len())
	for name, score := range s.members(z, false) {
		members = append(members, collection.Member{Name: name, Score: score})
	}
	c.storeScored(0, members, "zrangestore")
}

// parse parses the arguments. The first bound is argument i.
func (r *zrange) parse(c *Call, i int) {
	r.count = -1
	r.options(c, i+2)
	switch {
	case c.Failed:
	case r.count != -1 && r.by == byRank:
		c.Fail("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")
	case r.withScores && r.by == byLex:
		c.Fail("ERR syntax error, WITHSCORES not supported in combination with BYLEX")
	case r.by == byRank:
		r.first, r.last = c.IntArg(i), c.IntArg(i+1)
	case r.rev:
		r.from, r.to = c.cuts(r.by, i+1, i)
	default:
		r.from, r.to = c.cuts(r.by, i, i+1)
	}
}

// options parses the options from argument i on.
func (r *zrange) options(c *Call, i int) {
	for ; i < len(c.Args) && !c.Failed; i++ {
		switch {
		case !r.store && c.Is(i, "WITHSCORES"):
			r.withScores = true
		case c.Is(i, "LIMIT") && i+2 < len(c.Args):
			r.offset, r.count = c.IntArg(i+1), c.IntArg(i+2)
			i += 2
		case !r.turned && c.Is(i, "REV"):
			r.rev, r.turned = true, true
		case r.by == byAny && c.Is(i, "BYSCORE"):
			r.by = byScore
		case r.by == byAny && c.Is(i, "BYLEX"):
			r.by = byLex
		default:
			c.Fail(ErrSyntax)
		}
	}
	if r.by == byAny {
		r.by = byRank
	}
}

// span returns the members in the range.
func (r *zrange) span(z *collection.SortedSet) span {
	if r.by != byRank {
		return spanBetween(z, r.from, r.to).limited(r.offset, r.count, r.rev)
	}
	s := rankSpan(z.Len(), r.first, r.last)
	if r.rev {
		s = s.reversed(z.Len())
	}
	return s
}

// storeScored stores different members as a sorted set under the i-th key, in place of whatever is there, and
// replies their number.
func (c *Call) storeScored(i int, members []collection.Member, event string) {
	z, _ := collection.OpenSortedSet(nil)
	c.limit(z)
	for i := range members {
		members[i].Score += 0 // stores -0 as 0
	}
	z.Fill(members)
	c.replace(i, record.SortedSet, z)
	if len(members) > 0 {
		c.Notify('z', event, i)
		c.added(i)
	}
	c.W.Int(int64(len(members)))
}
