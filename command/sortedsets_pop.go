package command

import (
	"iter"
	"math"

	"github.com/rldb/rldb/collection"
)

func cmdZPopMin(c *call) { zpop(c, false) }

func cmdZPopMax(c *call) { zpop(c, true) }

// zpop removes the members with the lowest scores, or with the highest ones if rev is set.
func zpop(c *call, rev bool) {
	counted, n := len(c.args) > 2, int64(1)
	if len(c.args) > 3 {
		c.fail(errSyntax)
	} else if counted {
		n = c.intIn(2, 0, math.MaxInt64, "ERR value is out of range, must be positive")
	}
	if c.failed {
		return
	}
	z := c.sortedSet(0)
	n = min(n, z.Len())
	if counted || n == 0 {
		c.replyScored(n, ends(z, rev), true)
		c.popped(0, z, n, rev)
		return
	}
	c.w.Array(2)
	c.popScored(0, z, rev)
}

// ends returns all members, from the lowest or the highest score on.
func ends(z *collection.SortedSet, rev bool) iter.Seq2[[]byte, float64] {
	if rev {
		return z.Back(z.Len() - 1)
	}
	return z.From(0)
}

// popScored removes the first member of ends from the sorted set under the i-th key, and replies it with its
// score.
func (c *call) popScored(i int, z *collection.SortedSet, rev bool) {
	at, event := int64(0), "zpopmin"
	if rev {
		at, event = z.Len()-1, "zpopmax"
	}
	z.Pop(at, func(member []byte, score float64) {
		c.w.Bulk(member)
		c.replyFloat(score)
	})
	c.notify('z', event, i)
}

// popped removes the first n members of ends from the sorted set under the i-th key.
func (c *call) popped(i int, z *collection.SortedSet, n int64, rev bool) {
	if n == 0 {
		return
	}
	from, event := int64(0), "zpopmin"
	if rev {
		from, event = z.Len()-n, "zpopmax"
	}
	z.Delete(from, n)
	c.notify('z', event, i)
}

func cmdZMPop(c *call) {
	if n, rev := c.zmpopArgs(1); !c.failed && !c.zmpop(n, rev) {
		c.w.NullArray()
	}
}

// zmpopArgs parses the arguments of ZMPOP. Argument i is the number of keys.
func (c *call) zmpopArgs(i int) (n int64, rev bool) {
	keys := c.intIn(i, 1, math.MaxInt64, "ERR numkeys should be greater than 0")
	if !c.failed && keys > int64(len(c.args)-i-2) {
		c.fail(errSyntax)
	}
	if c.failed {
		return 0, false
	}
	i += 1 + int(keys)
	rev = c.choice(i, errSyntax, "MIN", "MAX") == 1
	const wrong = "ERR count should be greater than 0"
	c.options(i+1, "COUNT", func(i int) {
		if n != 0 {
			c.fail(errSyntax)
		}
		n = c.intIn(i, 1, math.MaxInt64, wrong)
	})
	return max(n, 1), rev
}

// zmpop removes up to n members from the first sorted set that is not empty, and replies them with
// its key. It returns false if there is none.
func (c *call) zmpop(n int64, rev bool) bool {
	for i := range c.awaited() {
		z := c.sortedSet(i)
		if z.Len() == 0 {
			continue
		}
		n = min(n, z.Len())
		c.w.Array(2)
		c.w.Bulk(c.txn.Name(c.keys[i]))
		c.w.Array(int(n))
		left := n
		for member, score := range ends(z, rev) {
			c.w.Array(2)
			c.w.Bulk(member)
			c.replyFloat(score)
			left--
			if left == 0 {
				break
			}
		}
		c.popped(i, z, n, rev)
		return true
	}
	return false
}
