package datatype

import (
	"iter"
	"math"

	"github.com/rldb/rldb/collection"
)

func cmdZPopMin(c *Call) { zpop(c, false) }

func cmdZPopMax(c *Call) { zpop(c, true) }

// zpop removes the members with the lowest scores, or with the highest ones if rev is set.
func zpop(c *Call, rev bool) {
	counted, n := len(c.Args) > 2, int64(1)
	if len(c.Args) > 3 {
		c.Fail(ErrSyntax)
	} else if counted {
		n = c.IntIn(2, 0, math.MaxInt64, "ERR value is out of range, must be positive")
	}
	if c.Failed {
		return
	}
	z := c.sortedSet(0)
	n = min(n, z.Len())
	if counted || n == 0 {
		c.replyScored(n, ends(z, rev), true)
		c.popped(0, z, n, rev)
		return
	}
	c.W.Array(2)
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
func (c *Call) popScored(i int, z *collection.SortedSet, rev bool) {
	at, event := int64(0), "zpopmin"
	if rev {
		at, event = z.Len()-1, "zpopmax"
	}
	z.Pop(at, func(member []byte, score float64) {
		c.W.Bulk(member)
		c.replyFloat(score)
	})
	c.Notify('z', event, i)
}

// popped removes the first n members of ends from the sorted set under the i-th key.
func (c *Call) popped(i int, z *collection.SortedSet, n int64, rev bool) {
	if n == 0 {
		return
	}
	from, event := int64(0), "zpopmin"
	if rev {
		from, event = z.Len()-n, "zpopmax"
	}
	z.Delete(from, n)
	c.Notify('z', event, i)
}

func cmdZMPop(c *Call) {
	if n, rev := c.zmpopArgs(1); !c.Failed && !c.zmpop(n, rev) {
		c.W.NullArray()
	}
}

// zmpopArgs parses the arguments of ZMPOP. Argument i is the number of keys.
func (c *Call) zmpopArgs(i int) (n int64, rev bool) {
	keys := c.IntIn(i, 1, math.MaxInt64, "ERR numkeys should be greater than 0")
	if !c.Failed && keys > int64(len(c.Args)-i-2) {
		c.Fail(ErrSyntax)
	}
	if c.Failed {
		return 0, false
	}
	i += 1 + int(keys)
	rev = c.Choice(i, ErrSyntax, "MIN", "MAX") == 1
	const wrong = "ERR count should be greater than 0"
	c.Options(i+1, "COUNT", func(i int) {
		if n != 0 {
			c.Fail(ErrSyntax)
		}
		n = c.IntIn(i, 1, math.MaxInt64, wrong)
	})
	return max(n, 1), rev
}

// zmpop removes up to n members from the first sorted set that is not empty, and replies them with
// its key. It returns false if there is none.
func (c *Call) zmpop(n int64, rev bool) bool {
	for i := range c.awaited() {
		z := c.sortedSet(i)
		if z.Len() == 0 {
			continue
		}
		n = min(n, z.Len())
		c.W.Array(2)
		c.W.Bulk(c.Txn.Name(c.Keys[i]))
		c.W.Array(int(n))
		left := n
		for member, score := range ends(z, rev) {
			c.W.Array(2)
			c.W.Bulk(member)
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
