package collection

// A change of a large sorted set finds its place in one tree, and then changes the other one, too. That
// second change is only noted at first. The noted ones are made together, before their tree is used or
// encoded, so that they wait for memory together: see expected.

// pending are the changes that a sorted set has noted.
type pending struct {
	scores  []scoreChange // of the tree by score, in their order
	members [][]byte      // to remove from the tree by member
	names   []byte        // memory for those of them that were popped
}

// scoreChange adds a member to the tree by score, or removes it.
type scoreChange struct {
	Member
	remove bool
}

func (x *pending) reset() {
	clear(x.scores)
	clear(x.members)
	x.scores, x.members, x.names = x.scores[:0], x.members[:0], x.names[:0]
	if cap(x.names) > maxSpare {
		x.names = nil
	}
}

// Len returns the number of members.
func (z *SortedSet) Len() int64 {
	if len(z.pending.scores) > 0 {
		return z.members.n
	}
	return z.scores.n
}

// changeScores adds a member to the tree by score, or removes it. The tree by member is up to date.
func (z *SortedSet) changeScores(member []byte, score float64, remove bool) {
	x := &z.pending
	x.scores = append(x.scores, scoreChange{Member{member, score}, remove})
	if len(x.scores) == mostExpected || !z.members.many() {
		z.settleScores()
	}
}

// dropMember removes a member from the tree by member. It does not keep the name.
func (z *SortedSet) dropMember(member []byte) {
	x := &z.pending
	x.names = append(x.names, member...)
	x.members = append(x.members, x.names[len(x.names)-len(member):])
	if len(x.members) == mostExpected || !z.scores.many() {
		z.settleMembers()
	}
}

// Settle makes the noted changes. Encoding the sorted set does this, too.
func (z *SortedSet) Settle() {
	z.settleScores()
	z.settleMembers()
}

func (z *SortedSet) settleScores() {
	all, t := z.pending.scores, &z.scores
	if len(all) == 0 {
		return
	}
	t.expected.forget()
	if len(all) > 1 && z.large() {
		t.descend(len(all), func(i int, p *page) int { return p.childOfScore(all[i].Name, all[i].Score) })
	}
	for i := range all {
		z.applyScore(&all[i], t.resume(i))
	}
	z.pending.reset()
}

func (z *SortedSet) settleMembers() {
	all, t := z.pending.members, &z.members
	if len(all) == 0 {
		return
	}
	t.expect(all)
	for _, member := range all {
		if t.find(member) {
			t.remove(1)
		}
	}
	z.pending.reset()
}

// The methods that follow are those of other collections. They need the trees as the sorted set is.

// Append implements Value.
func (z *SortedSet) Append(b []byte) []byte { return z.base().Append(b) }

// Body is Append without a copy if the sorted set is small. The result is valid until the next Reset.
func (z *SortedSet) Body() []byte { return z.base().Body() }

// Inline moves all pages into the body, so that it can be stored under another key too.
func (z *SortedSet) Inline() { z.base().Inline() }

// Check implements Value.
func (z *SortedSet) Check(used func(page uint64)) error { return z.base().Check(used) }

func (z *SortedSet) base() *common {
	z.Settle()
	return &z.common
}
