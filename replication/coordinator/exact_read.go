package coordinator

// A read begins with the plain records, and each owner that it asks says whether the key is in its log. An acknowledged
// write of the log is on a majority of the owners. So only owners that share one with every majority can show that a key
// is not there. They are called witnesses here.
//
// An exact read (one of a collection, TYPE, EXISTS, TTL) needs that many current owners. With fewer it asks the log,
// which answers or says that it has no majority. A plain read of a string goes on without them.

var errNoWitnesses = &Error{"CLUSTERDOWN too few of the nodes that own the key can be reached, and the others may have a newer value"}

// readsExactly reports whether a call that changes nothing must see every acknowledged write of the log.
func (x *Call) readsExactly() bool { return x.Exact || x.Collections || x.Looks }

// witnesses returns the number of owners of which one is part of every majority.
func (r *route) witnesses() int { return (len(r.owners) + 1) / 2 }

// needsWitnesses reports whether the read of a call may only be answered by witnesses. Where 2W ≤ N, commands on strings
// are not exact without a majority, or without the logs.
func (r *route) needsWitnesses(x *Call) bool {
	switch {
	case r.c.o.Log == nil || !x.readsExactly():
		return false
	case x.Collections || !r.weak():
		return true
	}
	return r.c.o.Log.TakesStrings() && !(x.beside && x.Looks)
}

// askWitnesses raises R to the number of witnesses, if the read is exact or R + W > N promises it the last write.
func (r *route) askWitnesses(x *Call) {
	if r.R >= r.witnesses() || x.beside || r.c.o.Log == nil {
		return
	}
	if r.R+r.W > len(r.owners) || r.needsWitnesses(x) {
		r.R = r.witnesses()
		r.asked.R = r.R
		x.Known = Found{} // that read may have asked fewer
	}
}

// unwitnessed returns an error unless the result shows that no key of an exact read is in the log. It is errLogged if
// the log must be asked.
func (r *result) unwitnessed(x *Call, now int64) error {
	log := r.c.o.Log
	for i := range r.found {
		switch f := &r.found[i]; {
		case f.current >= r.witnesses():
		case log.On() && !x.beside:
			return errLogged
		case x.beside && f.record.Winner(now) != nil: // a string, and 2W ≤ N
		case !log.On() && r.heardWitnesses(f):
		case r.weak() && !x.Collections && !x.beside:
			return errLogged
		default:
			r.c.counts.ClusterDown.Add(1)
			return errNoWitnesses
		}
	}
	return nil
}

// heardWitnesses reports whether enough owners have replied, current or not. That suffices while this node knows of no
// log, and a read must not switch the logs on. If this node has lost its data, it may have forgotten them, too.
func (r *result) heardWitnesses(f *found) bool {
	heard := f.heard
	if !r.away && r.c.status.Lost() && heard < len(r.owners) {
		heard--
	}
	return heard >= r.witnesses()
}
