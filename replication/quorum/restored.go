package quorum

import (
	"slices"

	"github.com/rldb/rldb/record"
)

// This file keeps names of version 0.1.0 working.

// Remint is the effect that applies a record again with a later timestamp.
//
// Deprecated: Use [Reissue].
const Remint = Reissue

// Whole takes the record that a Fetch returned.
//
// Deprecated: Use [Read.Fetched].
func (q *Read) Whole(n Node, w record.Versioned) []Effect { return q.Fetched(n, w) }

// Deadline ends a read that has waited long enough.
//
// Deprecated: Give each call a timeout, and report it with [Read.Failed].
func (q *Read) Deadline() []Effect {
	if q.verdict != Pending {
		return nil
	}
	for i := range q.nodes {
		if q.nodes[i].state <= fetching {
			q.nodes[i].state = lost
		}
	}
	q.spares = nil
	if effects := q.next(); q.verdict != Pending {
		return effects
	}
	return q.end(NoQuorum)
}

// Deadline ends a write that has waited long enough.
//
// Deprecated: Give each call a timeout, and pass the outcome Unknown to [Write.Reply].
func (q *Write) Deadline() []Effect {
	if q.verdict != Pending {
		return nil
	}
	return q.end(NoQuorum)
}

// Deadline ends a command that has waited long enough.
//
// Deprecated: Give each call a timeout, and pass the outcome Unknown to [Conditional.Reply].
func (q *Conditional) Deadline() []Effect {
	if q.verdict != Pending {
		return nil
	}
	q.unknown = q.unknown || q.pending()
	return q.fail()
}

// AddSecond adds the owners in the second ring to targets, which are the reachable owners in the first. absent is the
// number of them that cannot be reached.
//
// Deprecated: Use [Targets].
func AddSecond(targets []Target, owners, second []Node, state func(Node) State) (_ []Target, absent int) {
	for _, m := range second {
		if i := targetIndex(targets, m); i >= 0 {
			targets[i].Count = Both
		} else if s := state(m); s == Down || slices.Contains(owners, m) { // such an owner was down a moment ago
			absent++
		} else {
			targets = append(targets, Target{Node: m, Count: Second, Current: s != CatchingUp})
		}
	}
	return targets, absent
}

// Fallbacks appends a member of others to targets for each owner that is not among them. spares are the members of
// others that could stand in, but were not needed.
//
// Deprecated: Use [Targets].
func Fallbacks(targets []Target, owners, others []Node, state func(Node) State) (_ []Target, spares []Node) {
	spares = usableFallbacks(others, state)
	for _, m := range notTargeted(targets, owners) {
		if len(spares) == 0 {
			break
		}
		targets = append(targets, Target{Node: spares[0], For: m})
		spares = spares[1:]
	}
	return targets, spares
}

// FallbacksOfTwo is Fallbacks for two rings. A member that stands in for an owner in each ring counts in both.
//
// Deprecated: Use [Targets].
func FallbacksOfTwo(targets []Target, owners, second, others []Node, state func(Node) State) []Target {
	a, b := notTargeted(targets, owners), notTargeted(targets, second)
	for _, m := range usableFallbacks(others, state) {
		if len(a)+len(b) == 0 {
			break
		}
		t := Target{Node: m, Count: CountIn(len(a) > 0, len(b) > 0)}
		if len(b) > 0 {
			t.For, b = b[0], b[1:]
		}
		if len(a) > 0 {
			t.For, a = a[0], a[1:]
		}
		targets = append(targets, t)
	}
	return targets
}

func targetIndex(targets []Target, m Node) int {
	return slices.IndexFunc(targets, func(t Target) bool { return t.Node == m })
}

func notTargeted(targets []Target, owners []Node) []Node {
	return slices.DeleteFunc(slices.Clone(owners), func(m Node) bool { return targetIndex(targets, m) >= 0 })
}

func usableFallbacks(others []Node, state func(Node) State) []Node {
	return slices.DeleteFunc(slices.Clone(others), func(m Node) bool {
		s := state(m)
		return s != Up && s != CatchingUp
	})
}
