package datatype

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/rldb/rldb/collection"
)

// combination is several sets or sorted sets of which a command wants the union, the intersection or the
// difference. union, inter and diff return each member once, in any order.
type combination struct {
	inputs     []input
	aggregate  func(a, b float64) float64
	withScores bool
	limit      int64 // of the intersection; 0: none
}

// input is a set, whose members have the score 1, or a sorted set.
type input struct {
	members
	weight float64
}

type members interface {
	Len() int64
	Scores() iter.Seq2[[]byte, float64]
	Match(members []collection.Member, f func(i int, score float64))
}

// appendTo appends all members with their weighted scores.
func (in *input) appendTo(all []collection.Member) []collection.Member {
	all = slices.Grow(all, int(in.Len()))
	for name, score := range in.Scores() {
		all = append(all, collection.Member{Name: name, Score: orZero(score * in.weight)})
	}
	return all
}

// filter returns those of some members that the input has or, if has is false, those that it lacks. It calls
// found for those that it has. The result uses the memory of all.
func (in *input) filter(all []collection.Member, has bool, found func(m *collection.Member, score float64)) []collection.Member {
	marks := make([]bool, len(all))
	in.Match(all, func(i int, score float64) {
		marks[i] = true
		found(&all[i], score)
	})
	n := 0
	for i := range all {
		if marks[i] == has {
			all[n] = all[i]
			n++
		}
	}
	return all[:n]
}

// bySize puts the smallest input first. This also decides the order in which scores are added.
func (x *combination) bySize() {
	slices.SortStableFunc(x.inputs, func(a, b input) int { return cmp.Compare(a.Len(), b.Len()) })
}

// total returns the number of members of some inputs.
func total(inputs []input) (n int64) {
	for i := range inputs {
		n += inputs[i].Len()
	}
	return n
}

func (x *combination) union() []collection.Member {
	x.bySize()
	all := make([]collection.Member, 0, total(x.inputs))
	for i := range x.inputs {
		all = x.inputs[i].appendTo(all)
	}
	return collection.Unite(all, x.aggregate)
}

// inter takes more and more members of the smallest input at once, until it has found as many as the limit.
func (x *combination) inter() (found []collection.Member) {
	x.bySize()
	first := &x.inputs[0]
	if x.limit == 0 {
		return x.common(first.appendTo(nil))
	}
	size := min(first.Len(), x.limit)
	next := make([]collection.Member, 0, size)
	for name, score := range first.Scores() {
		next = append(next, collection.Member{Name: name, Score: orZero(score * first.weight)})
		if int64(len(next)) < size {
			continue
		}
		found = append(found, x.common(next)...)
		if int64(len(found)) >= x.limit {
			return found[:x.limit]
		}
		next, size = next[:0], 2*size
	}
	return append(found, x.common(next)...)
}

// common returns those of some members of the first input that all others have.
func (x *combination) common(members []collection.Member) []collection.Member {
	for i := 1; i < len(x.inputs); i++ {
		in := &x.inputs[i]
		members = in.filter(members, true, func(m *collection.Member, score float64) {
			m.Score = x.aggregate(m.Score, score*in.weight)
		})
	}
	return members
}

// diff looks for the members of the first input in each of the others or, if these are many and small, collects
// the members of all.
func (x *combination) diff() []collection.Member {
	members, others := x.inputs[0].appendTo(nil), x.inputs[1:]
	n := len(members)
	if int64(n*len(others)) <= int64(n)+total(others) {
		for i := range others {
			members = others[i].filter(members, false, func(*collection.Member, float64) {})
		}
		return members
	}
	for i := range others {
		members = others[i].appendTo(members)
	}
	members = collection.Unite(members, func(_, _ float64) float64 { return math.NaN() })
	return slices.DeleteFunc(members[:n], func(m collection.Member) bool { return math.IsNaN(m.Score) })
}
