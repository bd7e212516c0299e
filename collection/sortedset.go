package collection

import (
	"iter"
)

// SortedSet is a set whose members are ordered by a score, and members with the same score by their
// bytes. Positions (ranks) count from 0, the lowest score.
type SortedSet struct {
	common
	scores  tree    // members with their scores, by score
	members tree    // the same by the hash of the member, once scores has several pages
	buffer  [8]byte // for an encoded score
	pending pending
	fingers fingers
}

// OpenSortedSet opens the sorted set with a body. nil is the body of an empty one.
func OpenSortedSet(body []byte) (*SortedSet, error) {
	z := new(SortedSet)
	return z, z.Reset(body)
}

// Reset is Hash.Reset for sorted sets.
func (z *SortedSet) Reset(body []byte) error {
	if z.trees == nil {
		z.trees = []*tree{&z.scores, &z.members}
		z.scores.order, z.scores.flags = byScore, hasValues
		z.members.order, z.members.flags = byHash, hasValues
	}
	z.Limit(128, 64)
	z.pending.reset()
	z.fingers.added.leaf, z.fingers.removed.leaf = nil, nil
	return z.open(body)
}

// Encoding returns what OBJECT ENCODING returns.
func (z *SortedSet) Encoding() string { return z.encoding("listpack", "skiplist") }

// large reports whether the tree by member exists.
func (z *SortedSet) large() bool { return z.scores.root.has(branches) }

// Expect is Hash.Expect for members.
func (z *SortedSet) Expect(members [][]byte) {
	z.settleMembers()
	if z.large() {
		z.members.expect(members)
	}
}

// Rank returns the position of a member.
func (z *SortedSet) Rank(member []byte) (i int64, ok bool) {
	score, ok := z.Score(member)
	if !ok {
		return -1, false
	}
	z.settleScores()
	z.seekLeaf(member, score)
	z.scores.at.off = z.scores.at.leaf.findScore(pageHead, member, score)
	return z.scores.rank(&z.scores.at), true
}

// Score returns the score of a member.
func (z *SortedSet) Score(member []byte) (score float64, ok bool) {
	p, off := &z.scores.root, 0
	z.settleMembers()
	if z.large() {
		ok = z.members.find(member)
		p, off = z.members.at.leaf, z.members.at.off
	} else {
		off, ok = p.find(member)
	}
	if !ok {
		return 0, false
	}
	_, v, next := p.bounds(off)
	return readScore(p.b[v:next]), true
}

// Set sets the score of a member, which must not be NaN, and reports whether the member is new.
func (z *SortedSet) Set(member []byte, score float64) (added bool) {
	z.Update(member, func(_ float64, exists bool) (float64, bool) {
		added = !exists
		return score, true
	})
	return added
}

// Update sets the score of a member to what f returns for its old one. The new one must not be NaN. If ok is
// false, nothing changes. Like those of Set and Remove, the member must not change until the transaction ends.
func (z *SortedSet) Update(member []byte, f func(old float64, exists bool) (score float64, ok bool)) {
	old, found := z.Score(member)
	score, ok := f(old, found)
	if !ok || found && old == score {
		return
	}
	if z.large() {
		z.members.put(member, z.members.pad(member, putScore(&z.buffer, score)), found)
	}
	if found {
		z.changeScores(member, old, true)
	}
	z.changeScores(member, score, false)
	switch t := &z.members; {
	case z.large() && t.n == 0:
		t.clear()
		z.scores.walk(0, func(member, value []byte) bool {
			t.put(member, value, t.find(member))
			return true
		})
	case !z.large() && t.n > 0: // the only member has moved, so the other tree has a single page again
		t.find(member)
		t.remove(1)
	}
	if !found {
		z.added(z.Len(), len(member))
	}
}

// Remove removes a member, and reports whether it was there.
func (z *SortedSet) Remove(member []byte) bool {
	score, found := z.Score(member)
	if !found {
		return false
	}
	if z.large() {
		z.members.remove(1)
	}
	z.changeScores(member, score, true)
	return true
}

// Delete removes n members from position i on.
func (z *SortedSet) Delete(i, n int64) {
	z.settleScores()
	if z.large() {
		left := n
		z.scores.walk(i, func(member, _ []byte) bool {
			if left > 0 {
				z.dropMember(member)
			}
			left--
			return left > 0
		})
	}
	for n > 0 {
		z.scores.seek(&z.scores.at, i)
		n -= z.scores.remove(n)
	}
	if !z.scores.many() {
		z.settleMembers()
	}
}

// Pop removes the member at a position. First it calls f with the member, which f must not keep.
func (z *SortedSet) Pop(i int64, f func(member []byte, score float64)) {
	z.settleScores()
	t := &z.scores
	t.seek(&t.at, i)
	member, value, _ := t.at.leaf.view(t.at.off)
	f(member, readScore(value))
	if z.large() {
		z.dropMember(member)
	}
	t.remove(1)
}

// At returns the member at a position.
func (z *SortedSet) At(i int64) (member []byte, score float64) {
	z.settleScores()
	member, value := z.scores.item(i)
	return member, readScore(value)
}

// seekLeaf moves to the leaf to which a member with a score belongs.
func (z *SortedSet) seekLeaf(member []byte, score float64) {
	t := &z.scores
	t.top(&t.at)
	t.down(&t.at, func(p *page) int { return p.childOfScore(member, score) })
}

// Search returns the number of members for which before is true. These must be the first ones. before
// is also called for members that do not exist, so it must depend on the order only.
func (z *SortedSet) Search(before func(member []byte, score float64) bool) int64 {
	z.settleScores()
	t := &z.scores
	t.top(&t.at)
	t.down(&t.at, func(p *page) int {
		return p.childFor(func(s []byte) bool { return !before(cutSortable(s)) })
	})
	t.at.off = t.at.leaf.searchScore(before)
	return t.rank(&t.at)
}

// From returns the members from position i to the end. The sorted set must not change meanwhile.
func (z *SortedSet) From(i int64) iter.Seq2[[]byte, float64] {
	return func(yield func([]byte, float64) bool) {
		z.settleScores()
		z.scores.walk(i, func(member, value []byte) bool { return yield(member, readScore(value)) })
	}
}

// Back returns the members from position i back to the first one. The sorted set must not change
// meanwhile.
func (z *SortedSet) Back(i int64) iter.Seq2[[]byte, float64] {
	return func(yield func([]byte, float64) bool) {
		z.settleScores()
		z.scores.walkBack(i, func(member, value []byte) bool { return yield(member, readScore(value)) })
	}
}

// Scan is Hash.Scan for members and their scores.
func (z *SortedSet) Scan(cursor uint64, count int64, f func(member []byte, score float64)) (next uint64) {
	z.Settle()
	t := &z.scores
	if z.large() {
		t = &z.members
	}
	return t.scan(cursor, count, func(member, value []byte) { f(member, readScore(value)) })
}
