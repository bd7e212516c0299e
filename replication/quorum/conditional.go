package quorum

import "slices"

// Conditional is the write of a conditional command (INCR, SET NX, EXEC …). Its outcome was decided
// from what a quorum read. A replica accepts the write only if the write covers everything that the
// replica holds. The coordinator applies it last, so that it never holds a write that the other
// replicas refused. A Conditional is not safe for concurrent use.
type Conditional struct {
	w          int
	two        bool
	accepted   [2]int  // acceptances in each ring
	weak       [2]int  // acceptances by replicas that have lost their data, in each ring
	lenient    bool    // weak acceptances may count
	selfWeak   bool    // this node has lost its data
	refused    bool    // at least one replica refused
	ownersOnly [2]bool // only owners' acceptances count in the ring
	self       Count
	others     []conditionalTarget
	local      localState
	applied    bool // this node accepted
	decision
	unknown   bool // a replica may have accepted without an answer
	reachable int  // replicas that could have accepted, if the verdict is ClusterDown
}

type localState int

const (
	notAsked localState = iota
	applying            // ApplyLocal was returned
	ended               // Local was called
)

type conditionalTarget struct {
	Target
	replied bool
}

// ConditionalOptions are the parameters of NewConditional.
type ConditionalOptions struct {
	N, W int
	// NSecond is the number of owners in the second ring, or 0 if there is only one ring.
	NSecond int
	// Self is the rings in which this node's acceptance counts.
	Self Count
	// Lenient lets acceptances of replicas that have lost their data count, although those replicas
	// do not know what else they held. They count only after all other replicas have answered or
	// failed, and none has refused. Sloppy quorums need this: a cluster that keeps nothing on disk
	// accepts writes again after a power loss even if one node does not return.
	Lenient bool
	// SelfWeak says that this node has lost its data.
	SelfWeak bool
	// Sent says that the write was sent before, and that a replica may have accepted it.
	Sent bool
}

// NewConditional starts the write. others are all targets except this node, which is an owner.
// Where 2W > N only owners' acceptances count, so that W replicas can never accept two commands
// that have not seen each other.
func NewConditional(o ConditionalOptions, others []Target) (*Conditional, []Effect) {
	q := &Conditional{
		w: o.W, two: o.NSecond > 0, self: o.Self, unknown: o.Sent, lenient: o.Lenient, selfWeak: o.SelfWeak,
	}
	q.ownersOnly = [2]bool{o.W+o.W > o.N, o.W+o.W > o.NSecond}
	effects := make([]Effect, 0, len(others)+1)
	for _, t := range others {
		if q.counts(t, 0) || q.two && q.counts(t, 1) {
			q.others = append(q.others, conditionalTarget{Target: t})
			effects = append(effects, Effect{Kind: Send, Target: t})
		}
	}
	for ring := range rings(q.two) {
		q.reachable = q.waiting(ring) + q.localVote(ring, q.lenient)
		if q.reachable >= q.w {
			continue
		}
		if q.unknown {
			return q, q.fail()
		}
		return q, q.end(ClusterDown)
	}
	return q, append(effects, q.next()...)
}

// counts reports whether t's acceptance counts in a ring.
func (q *Conditional) counts(t Target, ring int) bool {
	return t.Count.in(ring) && (t.Owner() || !q.ownersOnly[ring])
}

// Verdict returns the state of the command, and the number of acceptances in the ring with fewer of
// them. For ClusterDown it is the number of replicas that could have accepted.
func (q *Conditional) Verdict() (v Verdict, accepted int) {
	if q.verdict == ClusterDown {
		return q.verdict, q.reachable
	}
	accepted = q.accepted[0]
	if q.two {
		accepted = min(accepted, q.accepted[1])
	}
	return q.verdict, accepted
}

// Reply takes the outcome of the call to a node. Only the first reply of each node counts.
func (q *Conditional) Reply(n Node, o Outcome) []Effect {
	if q.verdict != Pending {
		return nil
	}
	for i := range q.others {
		t := &q.others[i]
		if t.Node != n || t.replied {
			continue
		}
		t.replied = true
		switch o {
		case OK:
			q.accept(t.Target, &q.accepted)
		case Weak:
			q.accept(t.Target, &q.weak)
		case Refused:
			q.refused = true
		}
		q.unknown = q.unknown || o == Unknown
		return q.next()
	}
	return nil
}

// Local takes the result of ApplyLocal: whether this node accepted the record.
func (q *Conditional) Local(accepted bool) []Effect {
	if q.verdict != Pending || q.local != applying {
		return nil
	}
	switch {
	case !accepted:
		q.refused = true
	case q.selfWeak:
		q.accept(Target{Count: q.self}, &q.weak)
	default:
		q.accept(Target{Count: q.self}, &q.accepted)
	}
	q.applied = accepted
	q.local = ended
	return q.next()
}

func (q *Conditional) accept(t Target, into *[2]int) {
	for ring := range into {
		if q.counts(t, ring) {
			into[ring]++
		}
	}
}

// pending reports whether a node has not replied yet.
func (q *Conditional) pending() bool {
	return slices.ContainsFunc(q.others, func(t conditionalTarget) bool { return !t.replied })
}

// waiting returns the number of nodes that have not replied and whose acceptance counts in a ring.
func (q *Conditional) waiting(ring int) (n int) {
	for i := range q.others {
		if t := &q.others[i]; !t.replied && q.counts(t.Target, ring) {
			n++
		}
	}
	return n
}

func (q *Conditional) next() []Effect {
	met, withLocal, possible := true, true, true // W acceptances: now, with this node's, at all
	may := q.lenient && !q.refused               // weak acceptances may count in the end
	now := may && !q.pending()
	for ring := range rings(q.two) {
		n, own := q.accepted[ring], q.localVote(ring, now)
		if now {
			n += q.weak[ring]
		}
		met, withLocal = met && n >= q.w, withLocal && n+own >= q.w
		most := q.accepted[ring] + q.waiting(ring) + q.localVote(ring, may)
		if may {
			most += q.weak[ring]
		}
		possible = possible && most >= q.w
	}
	switch {
	case met && q.applied:
		return q.end(Met)
	case met:
		return append([]Effect{{Kind: MergeLocal}}, q.end(Met)...)
	case q.local == notAsked && withLocal:
		q.local = applying
		return []Effect{{Kind: ApplyLocal}}
	case q.local == applying:
		return nil
	case !possible && q.noneAccepted() && q.pending():
		return nil // if those replicas refuse it too, the command can be decided again
	case !possible:
		q.unknown = q.unknown || q.pending()
		return q.fail()
	}
	return nil
}

// localVote returns 1 if this node counts in a ring and may still accept. weak says whether a node
// that has lost its data counts.
func (q *Conditional) localVote(ring int, weak bool) int {
	if q.local != ended && q.self.in(ring) && (weak || !q.selfWeak) {
		return 1
	}
	return 0
}

// noneAccepted reports whether certainly no replica has accepted the write so far.
func (q *Conditional) noneAccepted() bool {
	return q.accepted == [2]int{} && q.weak == [2]int{} && !q.unknown
}

// fail ends a command that can no longer succeed. If another node holds its dot, or may hold it,
// this node merges the record too, because it must not issue another dot for the key without having
// seen this one.
func (q *Conditional) fail() []Effect {
	if q.noneAccepted() {
		return q.end(Retry)
	}
	return append([]Effect{{Kind: MergeLocal}}, q.end(NoQuorum)...)
}
