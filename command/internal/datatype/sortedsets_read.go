package datatype

import (
	"iter"
	"math"
	"math/rand/v2"
	"strconv"

	"github.com/rldb/rldb/collection"
)

func cmdZCard(c *Call) { c.W.Int(c.sortedSet(0).Len()) }

func cmdZScore(c *Call) { c.replyScore(c.sortedSet(0), c.Args[2]) }

func cmdZMScore(c *Call) {
	z := c.sortedSet(0)
	c.W.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		c.replyScore(z, member)
	}
}

// replyScore replies the score of a member, or null.
func (c *Call) replyScore(z *collection.SortedSet, member []byte) {
	if score, ok := z.Score(member); ok {
		c.replyFloat(score)
		return
	}
	c.W.Null()
}

func cmdZRank(c *Call) { rank(c, false) }

func cmdZRevRank(c *Call) { rank(c, true) }

func rank(c *Call, rev bool) {
	withScore := len(c.Args) > 3
	if len(c.Args) > 4 {
		c.arityError()
	} else if withScore && !c.Is(3, "WITHSCORE") {
		c.Fail(ErrSyntax)
	}
	if c.Failed {
		return
	}
	z := c.sortedSet(0)
	i, ok := z.Rank(c.Args[2])
	if ok && rev {
		i = z.Len() - 1 - i
	}
	switch {
	case ok && withScore:
		c.W.Array(2)
		c.W.Int(i)
		c.replyScore(z, c.Args[2])
	case ok:
		c.W.Int(i)
	case withScore:
		c.W.NullArray()
	default:
		c.W.Null()
	}
}

// replyScored replies the first n members of all. Each score follows its member; in RESP3 the two
// are an array of their own.
func (c *Call) replyScored(n int64, all iter.Seq2[[]byte, float64], withScores bool) {
	r := c.beginScored(n, withScores)
	if n > 0 {
		all(r.add)
	}
}

// scoredReply is an array of members that is being replied.
type scoredReply struct {
	c                 *Call
	left              int64
	withScores, pairs bool
}

// beginScored replies the head of an array of n members.
func (c *Call) beginScored(n int64, withScores bool) scoredReply {
	r := scoredReply{c, n, withScores, withScores && c.W.Proto() == 3}
	if withScores && !r.pairs {
		n *= 2
	}
	c.W.Array(int(n))
	return r
}

// add replies a member, and reports whether more must follow.
func (r *scoredReply) add(member []byte, score float64) bool {
	if r.pairs {
		r.c.W.Array(2)
	}
	r.c.W.Bulk(member)
	if r.withScores {
		r.c.replyFloat(score)
	}
	r.left--
	return r.left > 0
}

func cmdZRandMember(c *Call) {
	count, withScores := c.randomCount("WITHSCORES")
	z := c.sortedSet(0)
	reply := func(member []byte, score float64) {
		c.W.Bulk(member)
		if withScores {
			c.replyFloat(score)
		}
	}
	switch {
	case c.Failed:
	case len(c.Args) > 2:
		replyRandom(c, z.Len(), count, withScores, func(yield func([]byte, float64) bool) {
			for i := range randomPositions(z.Len(), count) {
				if !yield(z.At(i)) {
					return
				}
			}
		}, reply)
	case z.Len() == 0:
		c.W.Null()
	default:
		reply(z.At(rand.Int64N(z.Len())))
	}
}

func cmdZScan(c *Call) {
	cursor, z := c.CursorArg(2), c.sortedSet(0)
	c.scanItems(cursor, func(cursor uint64, count int64, add func(...[]byte)) uint64 {
		return z.Scan(cursor, count, func(member []byte, score float64) { add(member, scannedScore(score)) })
	})
}

// scannedScore returns a score as ZSCAN shows it: for integers without an exponent.
func scannedScore(score float64) []byte {
	if math.Abs(score) < 1<<62 && score == math.Trunc(score) {
		return strconv.AppendInt(nil, int64(score), 10)
	}
	return AppendFloat(nil, score)
}
