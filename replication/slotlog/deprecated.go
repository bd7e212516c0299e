package slotlog

// Whole is the former name of AllAnswered.
//
// Deprecated: Use [Voters.AllAnswered].
func (all Voters) Whole(o *Owners) bool { return all.AllAnswered(o) }
