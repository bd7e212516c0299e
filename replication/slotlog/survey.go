package slotlog

import "slices"

// Finding is what the states of a slot's owners call for.
type Finding struct {
	Lead    bool // a leader must bring the owners to the same version
	Renew   bool // it must ask all owners for a new term first, so that those that have lost data count again
	Unused  bool // no owner has ever promised anything, so nothing can have been lost
	Behind  bool // the first voter lacks writes that another one has
	Arrived bool // the owners in the second ring can do without those in the first
}

// Survey judges the states of the owners that have answered, the first of which is this node. All of them must use
// the same decision on the ring, and must never use an older one again.
func (all Voters) Survey(o *Owners, decision uint64) (f Finding) {
	own, everyone := all[0], all.AllAnswered(o)
	if !slices.ContainsFunc(all, func(v Voter) bool { return v.Promised != 0 }) {
		return Finding{Unused: everyone, Arrived: all.Quorum(o)}
	}
	for _, v := range all {
		f.Lead = f.Lead || v.Version != own.Version || v.Incomplete || v.Version.Term == 0
		f.Renew = f.Renew || v.Lost && everyone
		f.Behind = f.Behind || !own.covers(&v)
	}
	if o.Second != nil {
		arrived := func(v *Voter) bool { return v.Version.Term.Decision() >= decision && !v.Incomplete }
		f.Arrived = arrived(&own) && o.enough(o.Second, all.votes(arrived))
		f.Lead = f.Lead || !arrived(&own)
	}
	f.Lead = f.Lead || f.Renew
	return f
}
