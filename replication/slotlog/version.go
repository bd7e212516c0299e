package slotlog

import (
	"cmp"
	"slices"

	"github.com/rldb/rldb/ring"
)

// Term is the period of one leader. Its upper half is the decision on the ring by which the leader was elected. So
// a promise to a leader of a newer ring shuts out all leaders of older ones.
type Term uint64

// Decision returns the decision on the ring that a term belongs to.
func (t Term) Decision() uint64 { return uint64(t >> 32) }

// Next returns the lowest term above t that belongs to a decision, or to a later one.
func (t Term) Next(decision uint64) Term { return max(t, Term(decision)<<32) + 1 }

// Version is a position in a slot's log: the term of a write, and the number of writes up to it.
type Version struct {
	Term Term
	N    uint64
}

// Compare orders versions by their terms, and then by their numbers.
func (v Version) Compare(w Version) int {
	return cmp.Or(cmp.Compare(v.Term, w.Term), cmp.Compare(v.N, w.N))
}

// State is what an owner knows of a slot's log.
type State struct {
	Version  Version
	Promised Term // the owner accepts nothing of lower terms
	// Incomplete says that the entries are being replaced by those of a leader. Version is the one that they had before.
	Incomplete bool
	// Lost says that the owner may have forgotten promises and writes. It is kept in memory only.
	Lost bool
}

// History has the last version of each of the previous terms that the log contains, the oldest first. A former leader
// learns from it which of its writes have taken effect.
type History []Version

// historyLen is the number of terms that a History keeps.
const historyLen = 16

// Add returns the history after a term that has ended at v.
func (h History) Add(v Version) History {
	if v.Term == 0 {
		return h
	}
	return append(slices.Clone(h[max(len(h)+1-historyLen, 0):]), v)
}

// End returns the number of the last write of a term that is part of the log, or 0 if there is none. known is false
// if the term is too old.
func (h History) End(t Term) (n uint64, known bool) {
	if i := slices.IndexFunc(h, func(v Version) bool { return v.Term == t }); i >= 0 {
		return h[i].N, true
	}
	return 0, len(h) < historyLen || h[0].Term < t
}

// Owners are the owners of a slot by one decision on the ring.
type Owners struct {
	First  []ring.ID
	Second []ring.ID // those in the ring that a change leads to; nil: there is no change
	Gone   []ring.ID // members that will not return
}

// Vote is what an owner contributes to a quorum.
type Vote uint8

// The votes of an owner.
const (
	None Vote = iota
	Weak      // it agrees, but it may have forgotten what it has agreed to before
	Full
)

// Vote returns the vote of an owner that agrees.
func (s *State) Vote() Vote {
	if s.Lost {
		return Weak
	}
	return Full
}

// All returns the owners of both rings that are not gone.
func (o *Owners) All() (all []ring.ID) {
	for _, id := range slices.Concat(o.First, o.Second) {
		if !slices.Contains(all, id) && !slices.Contains(o.Gone, id) {
			all = append(all, id)
		}
	}
	return all
}

// Has reports whether a member owns the slot in one of the rings.
func (o *Owners) Has(id ring.ID) bool {
	return slices.Contains(o.First, id) || slices.Contains(o.Second, id)
}

// Stranded reports whether the first ring has lost its majority for good, while a change leads to a second one. Any
// owner of either ring may then have the last copy of a committed write.
func (o *Owners) Stranded() bool {
	if o.Second == nil {
		return false
	}
	left := 0
	for _, id := range o.First {
		if !slices.Contains(o.Gone, id) {
			left++
		}
	}
	return 2*left <= len(o.First)
}

// Leaders returns the owners that may lead: those of the first ring, and all others if that is stranded.
func (o *Owners) Leaders() []ring.ID {
	if o.Stranded() {
		return o.All()
	}
	return o.First
}

// Enough reports whether the votes are a quorum in each ring: a majority of full votes, or votes of all owners that
// are not gone. In the second case nobody is left who could know more.
func (o *Owners) Enough(vote func(ring.ID) Vote) bool {
	return o.enough(o.First, vote) && (o.Second == nil || o.enough(o.Second, vote))
}

func (o *Owners) enough(owners []ring.ID, vote func(ring.ID) Vote) bool {
	full, missing := 0, 0
	for _, id := range owners {
		switch v := vote(id); {
		case v == Full:
			full++
		case v == None && !slices.Contains(o.Gone, id):
			missing++
		}
	}
	return 2*full > len(owners) || missing == 0 && len(owners) > 0
}
