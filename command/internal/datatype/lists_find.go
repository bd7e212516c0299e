package datatype

import (
	"bytes"
	"math"

	"github.com/rldb/rldb/collection"
)

// search says which elements of a list are wanted.
type search struct {
	element []byte
	from    side
	skip    int64 // the number of equal elements to skip
	count   int64 // the number of positions wanted; 0: all
	most    int64 // the number of elements to look at; 0: all
}

// find returns the positions of elements, in the order of the search.
func (s search) find(l *collection.List) (found []int64) {
	seen := int64(0)
	for i, e := range s.from.elements(l) {
		switch {
		case !bytes.Equal(e, s.element):
		case s.skip > 0:
			s.skip--
		default:
			found = append(found, i)
		}
		seen++
		if seen == s.most || s.count > 0 && int64(len(found)) == s.count {
			break
		}
	}
	return found
}

func cmdLPos(c *Call) {
	s, rank, all := search{element: c.Args[2], count: 1}, int64(1), false
	c.Options(3, "RANK", func(i int) { rank = c.rankArg(i) },
		"COUNT", func(i int) { s.count, all = c.IntIn(i, 0, math.MaxInt64, "ERR COUNT can't be negative"), true },
		"MAXLEN", func(i int) { s.most = c.IntIn(i, 0, math.MaxInt64, "ERR MAXLEN can't be negative") })
	if c.Failed {
		return
	}
	s.skip = rank - 1
	if rank < 0 {
		s.from, s.skip = right, -rank-1
	}
	found := s.find(c.list(0))
	switch {
	case all:
		c.W.Array(len(found))
		for _, i := range found {
			c.W.Int(i)
		}
	case len(found) == 0:
		c.W.Null()
	default:
		c.W.Int(found[0])
	}
}

// rankArg parses the rank of LPOS, which counts equal elements from 1, or from -1 backwards.
func (c *Call) rankArg(i int) int64 {
	rank := c.IntArg(i)
	switch rank {
	case 0:
		c.Fail("ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... " +
			"or use negative to start from the end of the list")
	case math.MinInt64:
		c.Fail("ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807")
	}
	return rank
}

func cmdLRem(c *Call) {
	s := search{element: c.Args[3], count: c.IntArg(2)}
	if c.Failed {
		return
	}
	if s.count < 0 {
		s.from, s.count = right, max(-s.count, 0) // the lowest count has no opposite: it means all, as in Redis
	}
	l := c.list(0)
	found := s.find(l)
	for i := range found {
		at := found[i]
		if s.from == left {
			at = found[len(found)-1-i]
		}
		l.Delete(at, 1) // from the last position to the first, so that the others stay valid
	}
	if len(found) > 0 {
		c.Notify('l', "lrem", 0)
	}
	c.W.Int(int64(len(found)))
}
