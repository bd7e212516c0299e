package collection

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
)

// Member is a member of a set or a sorted set. In a set, its score is 1.
type Member struct {
	Name  []byte
	Score float64
}

// Scores returns all members with their scores. The set must not change meanwhile.
func (s *Set) Scores() iter.Seq2[[]byte, float64] {
	return func(yield func([]byte, float64) bool) {
		s.members.walk(0, func(member, _ []byte) bool { return yield(member, 1) })
	}
}

// Scores is Set.Scores for sorted sets.
func (z *SortedSet) Scores() iter.Seq2[[]byte, float64] { return z.From(0) }

// Match calls f for those of the members that the set has, in any order, with their indexes and score.
func (s *Set) Match(members []Member, f func(i int, score float64)) {
	s.members.match(members, func(i int, _ []byte) { f(i, 1) })
}

// Match is Set.Match for sorted sets.
func (z *SortedSet) Match(members []Member, f func(i int, score float64)) {
	z.Settle()
	t := &z.scores
	if z.large() {
		t = &z.members
	}
	t.match(members, func(i int, value []byte) { f(i, readScore(value)) })
}

// match calls f for those of the members that are keys of a tree by hash or of a single leaf. It looks for each of
// them or, if they are many, for each key.
func (t *tree) match(members []Member, f func(i int, value []byte)) {
	if int64(len(members)) < max(t.n/16, 8) {
		for i := range members {
			if t.find(members[i].Name) {
				f(i, t.at.leaf.valueAt(t.at.off))
			}
		}
		return
	}
	x := newNames(members)
	for i := range members {
		s, hash := x.slot(members[i].Name)
		set(s, hash, i)
	}
	t.walk(0, func(key, value []byte) bool {
		if s, _ := x.slot(key); *s != 0 {
			f(indexIn(*s), value)
		}
		return true
	})
}

// hashed returns the hashes of members in ascending order.
func (t *tree) hashed(members []Member) []ranked {
	all := make([]ranked, len(members))
	for i := range members {
		all[i] = ranked{t.pages.hash(members[i].Name), i}
	}
	return sortRanked(all)
}

// Unite returns members without those that come again after the first one of the same name. combine returns
// the score of two such members. The result uses the memory of all, and keeps the order.
func Unite(all []Member, combine func(a, b float64) float64) []Member {
	x, n := newNames(all), 0
	for _, m := range all {
		s, hash := x.slot(m.Name)
		if *s != 0 {
			first := &all[indexIn(*s)]
			first.Score = combine(first.Score, m.Score)
			continue
		}
		all[n] = m
		set(s, hash, n)
		n++
	}
	return all[:n]
}

// SortMembers puts members into the order of a sorted set: by score, then by name.
func SortMembers(members []Member) {
	compare := func(a, b Member) int {
		if n := cmp.Compare(a.Score, b.Score); n != 0 {
			return n
		}
		return bytes.Compare(a.Name, b.Name)
	}
	if len(members) < fewRanked {
		slices.SortFunc(members, compare)
		return
	}
	if slices.IsSortedFunc(members, compare) {
		return
	}
	order, all := make([]ranked, len(members)), slices.Clone(members)
	for i := range all {
		order[i] = ranked{sortable(all[i].Score), i}
	}
	from := 0
	for i, x := range sortRanked(order) {
		members[i] = all[x.i]
		if members[from].Score != members[i].Score {
			slices.SortFunc(members[from:i], compare)
			from = i
		}
	}
	slices.SortFunc(members[from:], compare)
}

// Fill adds members with different names to an empty set that was just opened.
func (s *Set) Fill(members []Member) {
	for i := range members {
		s.Add(members[i].Name)
		if s.members.root.has(branches) { // build it page by page instead
			_ = s.open(nil)
			s.fill(members)
			return
		}
	}
}

func (s *Set) fill(members []Member) {
	width := 1
	for i := range members {
		x, ok := parseInteger(members[i].Name)
		if !ok {
			width = 0
			break
		}
		width = max(width, integerSize(x))
	}
	s.converted = width == 0 || int64(len(members)) > s.maxItems
	hashes := s.members.hashed(members)
	s.members.fill(len(members), width, func(i int) item {
		return item{key: members[hashes[i].i].Name, hash: hashes[i].key}
	})
}

// Fill adds members with different names to an empty sorted set that was just opened. It sorts them.
func (z *SortedSet) Fill(members []Member) {
	if len(members) <= sizes.scored {
		for _, m := range members {
			z.Set(m.Name, m.Score)
		}
		return
	}
	SortMembers(members)
	values, longest := make([][8]byte, len(members)), 0
	entry := func(i int) item { return item{key: members[i].Name, value: putScore(&values[i], members[i].Score)} }
	z.scores.fill(len(members), 0, entry)
	hashes := z.members.hashed(members)
	z.members.fill(len(members), 0, func(i int) item {
		x := entry(hashes[i].i)
		x.hash = hashes[i].key
		return x
	})
	for i := range members {
		longest = max(longest, len(members[i].Name))
	}
	z.added(z.Len(), longest)
}

// fill builds an empty tree page by page from n items in its order, at least two. If width is not 0, a page needs
// only that many bytes for an item.
func (t *tree) fill(n, width int, at func(i int) item) {
	size := 0
	for i := range n {
		x := at(i)
		size += x.size()
	}
	bytes := size
	if width > 0 {
		bytes = n * width
	}
	size /= max(bytes/(sizes.leaf*3/4)+1, 2) // of the items of a page
	parts, items, sum := make([]part, 1), []item(nil), 0
	for i := range n {
		x := at(i)
		if len(items) > 0 && sum+x.size()/2 > size {
			if s, ok := t.separator(t.flags, &items[len(items)-1], &x); ok {
				parts[len(parts)-1].fill(&t.pages.mem, t.flags, items)
				parts, items, sum = append(parts, part{separator: s}), items[:0], 0
			}
		}
		items, sum = append(items, x), sum+x.size()
	}
	parts[len(parts)-1].fill(&t.pages.mem, t.flags, items)
	t.n, t.pages.edited = int64(n), true
	t.grow(parts)
}
