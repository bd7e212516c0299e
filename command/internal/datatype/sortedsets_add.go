package datatype

import (
	"math"
	"slices"

	"github.com/rldb/rldb/collection"
)

func cmdZAdd(c *Call) { new(zadd).run(c) }

func cmdZIncrBy(c *Call) { (&zadd{incr: true}).run(c) }

// zadd holds the options of ZADD and GEOADD.
type zadd struct {
	nx, xx bool // only add members, only change them
	gt, lt bool // only raise scores, only lower them
	ch     bool // count changed members too
	incr   bool // add to the score, and reply the sum
}

// run runs ZADD and ZINCRBY.
func (o *zadd) run(c *Call) {
	first := c.leadingOptions(2, "NX", &o.nx, "XX", &o.xx, "GT", &o.gt, "LT", &o.lt, "CH", &o.ch, "INCR", &o.incr)
	pairs := c.Args[first:]
	switch {
	case len(pairs) == 0 || len(pairs)%2 != 0:
		c.Fail(ErrSyntax)
	case o.nx && o.xx:
		c.Fail("ERR XX and NX options at the same time are not compatible")
	case o.gt && o.lt || o.nx && (o.gt || o.lt):
		c.Fail("ERR GT, LT, and/or NX options at the same time are not compatible")
	case o.incr && len(pairs) > 2:
		c.Fail("ERR INCR option supports a single increment-element pair")
	}
	members := slices.Grow(make([]collection.Member, 0, 1), len(pairs)/2) // one needs no allocation
	for i := first; i < len(c.Args) && !c.Failed; i += 2 {
		members = append(members, collection.Member{Name: c.Args[i+1], Score: c.floatArg(i)})
	}
	if !c.Failed {
		o.apply(c, members)
	}
}

// apply adds members to the sorted set under the first key, and replies the result.
func (o *zadd) apply(c *Call, members []collection.Member) {
	z := c.sortedSet(0)
	var counts [zaddFailed + 1]int64
	var last float64
	for _, m := range members {
		score, result := o.set(z, m)
		last = score
		counts[result]++
	}
	if counts[zaddFailed] > 0 {
		c.Fail("ERR resulting score is not a number (NaN)")
		return
	}
	added, changed := counts[zaddAdded], counts[zaddChanged]
	if added+changed > 0 {
		event := "zadd"
		if o.incr {
			event = "zincr"
		}
		c.Notify('z', event, 0)
	}
	if added > 0 {
		c.added(0)
	}
	switch {
	case o.incr && counts[zaddSkipped] > 0:
		c.W.Null()
	case o.incr:
		c.replyFloat(last)
	case o.ch:
		c.W.Int(added + changed)
	default:
		c.W.Int(added)
	}
}

// zaddResult is what ZADD has done to a member.
type zaddResult int

const (
	zaddAdded   zaddResult = iota
	zaddChanged            // it has a new score
	zaddSame               // it already had this score
	zaddSkipped            // because of an option
	zaddFailed             // the sum is not a number
)

// set adds a member or changes its score, if the options allow it. It returns the new score.
func (o *zadd) set(z *collection.SortedSet, m collection.Member) (score float64, result zaddResult) {
	z.Update(m.Name, func(old float64, exists bool) (float64, bool) {
		score, result = o.decide(m.Score, old, exists)
		return score + 0, result == zaddAdded || result == zaddChanged // like Redis, it stores -0 as 0
	})
	return score, result
}

// decide returns the new score of a member for which the command has a score.
func (o *zadd) decide(score, old float64, exists bool) (float64, zaddResult) {
	if exists && o.nx || !exists && o.xx {
		return 0, zaddSkipped
	}
	if !exists {
		return score, zaddAdded
	}
	if o.incr {
		score += old
	}
	switch {
	case math.IsNaN(score):
		return 0, zaddFailed
	case o.gt && score <= old, o.lt && score >= old:
		return 0, zaddSkipped
	case score == old:
		return score, zaddSame
	}
	return score, zaddChanged
}

func cmdZRem(c *Call) {
	z, removed := c.sortedSet(0), int64(0)
	for _, member := range c.Args[2:] {
		if z.Remove(member) {
			removed++
		}
	}
	if removed > 0 {
		c.Notify('z', "zrem", 0)
	}
	c.W.Int(removed)
}
