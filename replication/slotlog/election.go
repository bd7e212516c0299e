package slotlog

import (
	"slices"

	"github.com/rldb/rldb/ring"
)

// Voter is an owner and its state of a slot.
type Voter struct {
	ID ring.ID
	State
}

// Voters are the owners that have answered.
type Voters []Voter

// votes returns the votes of the voters whose state meets a condition.
func (all Voters) votes(counts func(*Voter) bool) func(ring.ID) Vote {
	return func(id ring.ID) Vote {
		for i := range all {
			if v := &all[i]; v.ID == id && counts(v) {
				return v.Vote()
			}
		}
		return None
	}
}

func anybody(*Voter) bool { return true }

// AllAnswered reports whether all owners have answered.
func (all Voters) AllAnswered(o *Owners) bool {
	vote := all.votes(anybody)
	silent := func(id ring.ID) bool { return vote(id) == None && !slices.Contains(o.Gone, id) }
	return !slices.ContainsFunc(o.First, silent) && !slices.ContainsFunc(o.Second, silent)
}

// Quorum reports whether the voters are a quorum of the owners in the first ring.
func (all Voters) Quorum(o *Owners) bool { return o.enough(o.First, all.votes(anybody)) }

// Elect returns who can lead after the voters have promised a term to the first of them, the candidate. ok is false if
// more promises are needed.
//
// The candidate leads if a quorum has no greater version than its own. Otherwise another voter has writes that the
// candidate lacks. That voter must then ask for a term itself, so that nobody has to wait for a copy. If the owners
// are stranded, all must answer, and the one with the greatest version leads.
func (all Voters) Elect(o *Owners) (leader ring.ID, ok bool) {
	best, stranded := all[0], o.Stranded()
	if !stranded && o.Enough(all.votes(best.covers)) {
		return best.ID, true
	}
	for _, v := range all[1:] {
		if best.Incomplete && !v.Incomplete || best.Incomplete == v.Incomplete && v.Version.Compare(best.Version) > 0 {
			best = v
		}
	}
	return best.ID, !stranded && o.Enough(all.votes(best.covers)) || all.AllAnswered(o)
}

// covers reports whether v has all committed writes that w has ever accepted.
func (v Voter) covers(w *Voter) bool { return !v.Incomplete && v.Version.Compare(w.Version) >= 0 }
