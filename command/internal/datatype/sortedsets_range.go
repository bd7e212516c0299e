package datatype

import (
	"bytes"
	"iter"

	"github.com/rldb/rldb/collection"
)

// cut is a place between two members of a sorted set. A range of scores or names lies between two
// cuts.
type cut interface {
	// position returns the number of members before the cut.
	position(z *collection.SortedSet) int64
}

// scoreCut is before the members with a score, or after them.
type scoreCut struct {
	score float64
	after bool
}

func (x scoreCut) position(z *collection.SortedSet) int64 {
	return z.Search(func(_ []byte, score float64) bool { return score < x.score || x.after && score == x.score })
}

// nameCut is before a member, or after it. All members of the sorted set must have the same score.
type nameCut struct {
	member []byte
	after  bool
}

func (x nameCut) position(z *collection.SortedSet) int64 {
	return z.Search(func(member []byte, _ float64) bool {
		order := bytes.Compare(member, x.member)
		return order < 0 || x.after && order == 0
	})
}

// endCut is before all members, or after them.
type endCut struct{ after bool }

func (x endCut) position(z *collection.SortedSet) int64 {
	if x.after {
		return z.Len()
	}
	return 0
}

// order is what the bounds of a range refer to.
type order int

const (
	byAny order = iota
	byRank
	byScore
	byLex
)

// cuts returns the cuts for the bounds of a range by score or name.
func (c *Call) cuts(by order, least, most int) (from, to cut) {
	parse, wrong := scoreBound, "ERR min or max is not a float"
	if by == byLex {
		parse, wrong = nameBound, "ERR min or max not valid string range item"
	}
	from, to = parse(c.Args[least], false), parse(c.Args[most], true)
	if from == nil || to == nil {
		c.Fail(wrong)
	}
	return from, to
}

// scoreBound parses the lower or upper bound of a range of scores, or returns nil. It is as lenient
// as Redis: a zero byte ends the number, spaces may precede it, an empty text is 0, and a number that
// is too large is infinite.
func scoreBound(b []byte, upper bool) cut {
	b = beforeNUL(b)
	open := len(b) > 0 && b[0] == '('
	if open {
		b = b[1:]
	}
	if len(b) == 0 {
		return scoreCut{0, upper != open}
	}
	score, _, ok := parseFloat(string(bytes.TrimLeft(b, " \t\n\v\f\r")))
	if !ok {
		return nil
	}
	return scoreCut{score, upper != open}
}

// nameBound parses the lower or upper bound of a range of names, or returns nil.
func nameBound(b []byte, upper bool) cut {
	switch text := string(beforeNUL(b)); {
	case text == "-", text == "+":
		return endCut{text == "+"}
	case text == "":
		return nil
	case text[0] == '[', text[0] == '(':
		return nameCut{b[1:], upper != (text[0] == '(')}
	}
	return nil
}

// span is a part of a sorted set: its members from a position up to, but not including, another.
type span struct{ from, to int64 }

func spanBetween(z *collection.SortedSet, from, to cut) span {
	s := span{from.position(z), to.position(z)}
	s.to = max(s.from, s.to)
	return s
}

// rankSpan returns the span from rank first to rank last. Negative ranks count from the end.
func rankSpan(size, first, last int64) span {
	if first < 0 {
		first = max(first+size, 0)
	}
	if last < 0 {
		last += size
	}
	last = min(last, size-1)
	if first > last {
		return span{}
	}
	return span{first, last + 1}
}

func (s span) len() int64 { return s.to - s.from }

// reversed returns the same span of a sorted set with size members, counted from its other end.
func (s span) reversed(size int64) span { return span{size - s.to, size - s.from} }

// limited returns the part of the span that the option LIMIT selects. rev says that it counts from
// the end. A negative count is no limit.
func (s span) limited(offset, count int64, rev bool) span {
	if offset < 0 || offset >= s.len() {
		return span{}
	}
	n := s.len() - offset
	if count >= 0 {
		n = min(n, count)
	}
	if rev {
		return span{s.to - offset - n, s.to - offset}
	}
	return span{s.from + offset, s.from + offset + n}
}

// members returns the members of a span, the last one first if rev is set.
func (s span) members(z *collection.SortedSet, rev bool) iter.Seq2[[]byte, float64] {
	all := z.From(s.from)
	if rev {
		all = z.Back(s.to - 1)
	}
	return func(yield func([]byte, float64) bool) {
		left := s.len()
		if left == 0 {
			return
		}
		for member, score := range all {
			left--
			if !yield(member, score) || left == 0 {
				return
			}
		}
	}
}

func cmdZCount(c *Call) { countBetween(c, byScore) }

func cmdZLexCount(c *Call) { countBetween(c, byLex) }

func countBetween(c *Call, by order) {
	if from, to := c.cuts(by, 2, 3); !c.Failed {
		c.W.Int(spanBetween(c.sortedSet(0), from, to).len())
	}
}

func cmdZRemRangeByScore(c *Call) { removeBetween(c, byScore, "zremrangebyscore") }

func cmdZRemRangeByLex(c *Call) { removeBetween(c, byLex, "zremrangebylex") }

func removeBetween(c *Call, by order, event string) {
	if from, to := c.cuts(by, 2, 3); !c.Failed {
		z := c.sortedSet(0)
		removeSpan(c, z, spanBetween(z, from, to), event)
	}
}

func cmdZRemRangeByRank(c *Call) {
	if first, last := c.IntArg(2), c.IntArg(3); !c.Failed {
		z := c.sortedSet(0)
		removeSpan(c, z, rankSpan(z.Len(), first, last), "zremrangebyrank")
	}
}

func removeSpan(c *Call, z *collection.SortedSet, s span, event string) {
	if s.len() > 0 {
		z.Delete(s.from, s.len())
		c.Notify('z', event, 0)
	}
	c.W.Int(s.len())
}
