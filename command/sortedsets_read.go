package command

import (
	"iter"
	"math"
	"math/rand/v2"
	"strconv"

	"github.com/rldb/rldb/collection"
)

func cmdZCard(c *call) { c.w.Int(c.sortedSet(0).Len()) }

func cmdZScore(c *call) { c.replyScore(c.sortedSet(0), c.args[2]) }

func cmdZMScore(c *call) {
	z := c.sortedSet(0)
	c.w.Array(len(c.args) - 2)
	for _, member := range c.args[2:] {
		c.replyScore(z, member)
	}
}

// replyScore replies the score of a member, or null.
func (c *call) replyScore(z *collection.SortedSet, member []byte) {
	if score, ok := z.Score(member); ok {
		c.replyFloat(score)
		return
	}
	c.w.Null()
}

func cmdZRank(c *call) { rank(c, false) }

func cmdZRevRank(c *call) { rank(c, true) }

func rank(c *call, rev bool) {
	withScore := len(c.args) > 3
	if len(c.args) > 4 {
		c.arityError()
	} else if withScore && !c.is(3, "WITHSCORE") {
		c.fail(errSyntax)
	}
	if c.failed {
		return
	}
	z := c.sortedSet(0)
	i, ok := z.Rank(c.args[2])
	if ok && rev {
		i = z.Len() - 1 - i
	}
	switch {
	case ok && withScore:
		c.w.Array(2)
		c.w.Int(i)
		c.replyScore(z, c.args[2])
	case ok:
		c.w.Int(i)
	case withScore:
		c.w.NullArray()
	default:
		c.w.Null()
	}
}

// replyScored replies the first n members of all. Each score follows its member; in RESP3 the two
// are an array of their own.
func (c *call) replyScored(n int64, all iter.Seq2[[]byte, float64], withScores bool) {
	pairs := withScores && c.w.Proto() == 3
	if withScores && !pairs {
		c.w.Array(int(2 * n))
	} else {
		c.w.Array(int(n))
	}
	if n <= 0 {
		return
	}
	for member, score := range all {
		if pairs {
			c.w.Array(2)
		}
		c.w.Bulk(member)
		if withScores {
			c.replyFloat(score)
		}
		n--
		if n == 0 {
			return
		}
	}
}

func cmdZRandMember(c *call) {
	count, withScores := c.randomCount("WITHSCORES")
	z := c.sortedSet(0)
	reply := func(member []byte, score float64) {
		c.w.Bulk(member)
		if withScores {
			c.replyFloat(score)
		}
	}
	switch {
	case c.failed:
	case len(c.args) > 2:
		replyRandom(c, z.Len(), count, withScores, func(yield func([]byte, float64) bool) {
			for i := range randomPositions(z.Len(), count) {
				if !yield(z.At(i)) {
					return
				}
			}
		}, reply)
	case z.Len() == 0:
		c.w.Null()
	default:
		reply(z.At(rand.Int64N(z.Len())))
	}
}

func cmdZScan(c *call) {
	cursor, z := c.cursorArg(2), c.sortedSet(0)
	c.scanItems(cursor, func(cursor uint64, count int64, add func(...[]byte)) uint64 {
		return z.Scan(cursor, count, func(member []byte, score float64) { add(member, scannedScore(score)) })
	})
}

// scannedScore returns a score as ZSCAN shows it: for integers without an exponent.
func scannedScore(score float64) []byte {
	if math.Abs(score) < 1<<62 && score == math.Trunc(score) {
		return strconv.AppendInt(nil, int64(score), 10)
	}
	return appendFloat(nil, score)
}
